import type { ComponentChildren } from 'preact';
import type { PatchedFields } from '../../protocols/console.ts';
import type { PodDefinition } from '../../protocols/marathon/pods.ts';
import type { AppDefinition } from '../../protocols/marathon/types.ts';
import { getJson } from '../data/requests.ts';
import { apps, cluster, pods } from '../data/store.ts';
import { listAliases, listVips } from '../model/app-names.ts';
import { Copyable } from '../parts/copyable.tsx';
import { DescriptionList } from '../parts/description-list.tsx';
import { useResource } from '../parts/use-resource.ts';

/** Shows an app's aliases and VIPs, and the fields that differ from its file because of `patches`. */
export function LocalFacts({ id }: { id: string }) {
  const specs = [...pods.value.values()].map(({ spec }) => spec);
  const definitions = [...apps.value.values(), ...specs] as (AppDefinition | PodDefinition)[];
  const version = definitions.find((each) => each.id === id)?.version;
  const { value: patches } = useResource((signal) => getJson<PatchedFields>('patches', signal), [id, version]);
  if (!cluster.value) return null;
  const ids = definitions.map((each) => each.id);
  const aliases = listAliases(id, ids, cluster.value).map((name) => <Copyable key={name} text={name} />);
  const vips = listVips(id, definitions, cluster.value).map(({ address, problem }) => (
    <span key={address}>
      <Copyable text={address} />
      {problem && <span class="soft"> Not served: {problem}.</span>}
    </span>
  ));
  const fields = (patches?.[id] ?? []).map((path) => <code key={path}>{path}</code>);
  const entries = Object.entries<ComponentChildren[]>({ Aliases: aliases, VIPs: vips, Patched: fields }).filter(
    ([, values]) => values.length > 0,
  );
  return entries.length > 0 ? <DescriptionList kind="local-facts" entries={entries} /> : null;
}
