/** Proposes aliases for names that no check can prove to be needed, because images may call them too. */
import { findAlias } from '#protocols/devcluster/aliases';
import { maxAliases } from '../../../config/rules.ts';
import type { ClusterConfig } from '../../../config/types.ts';
import { createFinding, setting } from '../findings.ts';
import { indexTaskNames, listRegisteredNames } from '../service-names.ts';
import type { Finding, ParsedDefinition } from '../types.ts';
import { appOf, podContainersOf } from '../workloads.ts';

/**
 * Proposes the names that apps have in production, as many as `network.aliases` has room for.
 * @returns `omitted` reports the names for which there is no room
 */
export function proposeAliases(
  workloads: readonly ParsedDefinition[],
  { network: { aliases = {} } }: ClusterConfig,
): { proposed: Finding[]; omitted: Finding[] } {
  const registeredNames = workloads
    .flatMap((workload) => listRegisteredNames(workload).map((name) => [`${name}.service.consul`, workload] as const))
    // A service's own name matters more than the names with its tags.
    .toSorted(([a], [b]) => a.split('.').length - b.split('.').length);
  const findings = [...listShortNames(workloads), ...registeredNames]
    .filter(([name]) => !findAlias(aliases, name))
    .map(([name, workload]) => {
      const fix = setting(['network', 'aliases', name], workload.id);
      return createFinding(workload, { kind: 'address', field: 'id', problem: 'apps may call it by this name', fix });
    });
  const room = Math.max(0, maxAliases - Object.keys(aliases).length);
  const problem = `${findings.length - room} names of this app and others get no alias, since at most ${maxAliases} are allowed`;
  const remedy = 'If apps call one of these names, put it in the place of an unused one in `network.aliases`.';
  const omitted = findings.slice(room, room + 1).map((first) => ({ ...first, problem, remedy, fix: undefined }));
  return { proposed: findings.slice(0, room), omitted };
}

/**
 * Lists the names that resolve in production through a search domain such as `marathon.mesos`. One use of a name such
 * as `db-shop` for /shop/db shows that there is such a domain, so all apps then get their short names. A single word
 * such as `db` may mean anything, and counts only for its own app.
 */
function listShortNames(workloads: readonly ParsedDefinition[]): (readonly [string, ParsedDefinition])[] {
  const tasks = indexTaskNames(workloads);
  const usedNames = new Map<string, ParsedDefinition>();
  for (const caller of workloads)
    for (const word of listWords(caller)) {
      const target = tasks.get(word.replace(/\.marathon$/, ''));
      if (target && target !== caller) usedNames.set(word, target);
    }
  const hasSearchDomain = [...usedNames].some(([name, { id }]) => `/${name}` !== id && !name.endsWith('.marathon'));
  const dashedNames = hasSearchDomain ? [...tasks].filter(([name]) => !name.includes('.')) : [];
  return [...new Map([...usedNames, ...dashedNames])];
}

/** Lists the words of an app's commands and variables that could be host names. Parts of paths are left out. */
function listWords(workload: ParsedDefinition): string[] {
  const app = appOf(workload);
  const containers = podContainersOf(workload).map(({ exec, environment }) => [exec, Object.values(environment ?? {})]);
  const text = JSON.stringify([app?.cmd, app?.args, Object.values(workload.spec.env), containers]).toLowerCase();
  return text.match(/(?<=[\s"'=,@]|:\/\/)[a-z0-9][a-z0-9.-]*(?![\w.=-])/g) ?? [];
}
