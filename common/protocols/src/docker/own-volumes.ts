/**
 * Gives a test's or a worktree's cluster its own Docker volume in place of each named one that its tasks can write to, so
 * that they don't change the data of another cluster. The embedded agent and the sidecar of an upstream agent apply this to
 * each container, however its task was deployed. The volumes have the cluster's labels, so they are removed with its data.
 */
import { dockerLabels } from '../devcluster/docker-labels.ts';
import { callEngine, type EngineConnection, ignoreNotFound } from './engine.ts';
import { nameOwnVolume, type OwnVolumeSettings } from './own-volume-settings.ts';
import type { Mount } from './request.ts';

/** The fields of a container's `HostConfig` that name volumes. The docker command sends null for an empty list. */
export interface VolumeFields {
  Binds?: string[] | null;
  Mounts?: Mount[] | null;
  VolumeDriver?: string;
}

interface NamedMount {
  name: string;
  isWritable: boolean;
  /** Whether driver options say where the data is, so that the volume has data as soon as it is created. */
  hasOptions?: boolean;
}

/** Returns the body of the request that creates a cluster's own volume. It always has the local driver. */
export function describeOwnVolume(cluster: string, folder: string | undefined, name: string) {
  const Labels: Record<string, string> = { [dockerLabels.cluster]: cluster, [dockerLabels.kind]: 'volume' };
  return { Name: nameOwnVolume(cluster, name), Labels: folder ? { ...Labels, [dockerLabels.folder]: folder } : Labels };
}

/** Creates the cluster's own volumes that a container needs. @returns the fields with those volumes */
export async function useOwnVolumes<Fields extends VolumeFields>(
  engine: EngineConnection,
  { cluster, nodeVolume }: OwnVolumeSettings,
  fields: Fields,
): Promise<Fields> {
  const inspect = (name: string) =>
    callEngine<{ Labels: Record<string, string> | null }>(engine, 'GET', `/volumes/${encodeURIComponent(name)}`).catch(
      ignoreNotFound,
    );
  const names = new Set<string>();
  for (const { name, isWritable, hasOptions } of listNamedMounts(fields)) {
    // A reader follows the cluster's writers. It only gets the shared volume if that may have data, and none writes.
    const isShared =
      !isWritable && !(await inspect(nameOwnVolume(cluster, name))) && (hasOptions || (await inspect(name)));
    if (!isShared) names.add(name);
  }
  if (names.size === 0) return fields;
  const folder = (await inspect(nodeVolume))?.Labels?.[dockerLabels.folder];
  for (const name of names)
    await callEngine(engine, 'POST', '/volumes/create', { json: describeOwnVolume(cluster, folder, name) });
  return replaceVolumes(fields, cluster, names);
}

function listNamedMounts({ Binds, Mounts }: VolumeFields): NamedMount[] {
  return [
    ...(Binds ?? []).flatMap((bind) => {
      const [name = '', target, options = ''] = bind.split(':');
      return target && /^\w/.test(name) ? { name, isWritable: !options.split(',').includes('ro') } : [];
    }),
    ...(Mounts ?? []).flatMap(({ Type, Source: name, ReadOnly, VolumeOptions }) => {
      const hasOptions = Object.keys(VolumeOptions?.DriverConfig?.Options ?? {}).length > 0;
      return Type === 'volume' && name ? { name, isWritable: !ReadOnly, hasOptions } : [];
    }),
  ];
}

/** The drivers are dropped, since the engine rejects a mount whose driver isn't that of the existing volume. */
function replaceVolumes<Fields extends VolumeFields>(
  fields: Fields,
  cluster: string,
  names: ReadonlySet<string>,
): Fields {
  const rename = (name: string) => (names.has(name) ? nameOwnVolume(cluster, name) : name);
  const replaceMount = (mount: Mount) => {
    const { Type, Source = '', VolumeOptions } = mount;
    if (Type !== 'volume' || !names.has(Source)) return mount;
    return { ...mount, Source: rename(Source), VolumeOptions: { ...VolumeOptions, DriverConfig: undefined } };
  };
  return {
    ...fields,
    Binds: fields.Binds?.map((bind) => bind.replace(/^[^:]+/, rename)),
    Mounts: fields.Mounts?.map(replaceMount),
    VolumeDriver: undefined,
  };
}
