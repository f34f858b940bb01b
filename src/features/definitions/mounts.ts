// Lists and replaces what an app or pod mounts from outside its cluster. The definition needn't have been validated.
import { posix } from 'node:path';
import { parseDockerParameters } from '#protocols/docker/parameters';
import type { ContainerRequest } from '#protocols/docker/request';
import { isObject } from '#support/values/is-object';
import { listObjects, type RawDefinition } from './shape.ts';

/** Storage that outlives the cluster, and that other clusters can mount too. */
export interface MountSource {
  kind: 'hostPath' | 'dockerVolume';
  /** An absolute path, a volume's name, or `container:NAME` for the volumes that `volumes-from` takes from NAME. */
  source: string;
}

interface Mount extends MountSource {
  isWritable: boolean;
}

/** The name of a Docker volume can't contain a colon, so this prefix is unambiguous. */
const containerPrefix = 'container:';

/** Lists the host paths and Docker volumes that an app or pod can write to, each once. */
export function listWritableMounts(definition: RawDefinition): MountSource[] {
  return listUniqueSources(readMounts(definition).filter(({ isWritable }) => isWritable));
}

/** Lists the host paths and Docker volumes of an app or pod, each once, including the read-only ones. */
export function listMounts(definition: RawDefinition): MountSource[] {
  return listUniqueSources(readMounts(definition));
}

/** Lists the absolute paths at which an app's container has a volume of any kind. */
export function listContainerPaths(definition: RawDefinition): string[] {
  const { HostConfig, Volumes = {} } = readDockerParameters(definition);
  const { Binds, Mounts, Tmpfs = {} } = HostConfig;
  return [
    ...listObjects(definition.container?.volumes).map(({ containerPath }) => containerPath),
    ...Binds.map((bind) => bind.split(':')[1]),
    ...Mounts.map(({ Target }) => Target),
    ...Object.keys({ ...Tmpfs, ...Volumes }),
  ].filter((path): path is string => typeof path === 'string' && path.startsWith('/'));
}

/**
 * Replaces the host paths that an app or pod mounts.
 * @param replace receives a path as `listMounts` has it, and returns undefined to keep it
 */
export function replaceHostPaths<D extends RawDefinition>(
  definition: D,
  replace: (path: string) => string | undefined,
): D {
  const replacePath = (path: unknown) => toHostMount(path, true).map(({ source }) => replace(source))[0];
  const replaceField = (list: unknown[], field: string, change: (item: Record<string, unknown>) => unknown) =>
    list.map((item) => {
      const value = isObject(item) && change(item);
      return value ? { ...item, [field]: value } : item;
    });
  const { container, volumes } = definition;
  const docker = Array.isArray(container?.docker?.parameters) && {
    ...container.docker,
    parameters: replaceField(container.docker.parameters, 'value', (each) => replaceParameterPath(each, replacePath)),
  };
  const appVolumes =
    Array.isArray(container?.volumes) &&
    replaceField(container.volumes, 'hostPath', ({ hostPath }) => replacePath(hostPath));
  return {
    ...definition,
    ...(Array.isArray(volumes) && { volumes: replaceField(volumes, 'host', ({ host }) => replacePath(host)) }),
    ...((docker || appVolumes) && {
      container: { ...container, ...(docker && { docker }), ...(appVolumes && { volumes: appVolumes }) },
    }),
  };
}

/** Returns the value of a Docker parameter with its host path replaced, or undefined if it has none. */
function replaceParameterPath(
  { key, value }: Record<string, unknown>,
  replace: (path: string) => string | undefined,
): string | undefined {
  if (typeof value !== 'string') return undefined;
  const replaceMatch = (path: string) => replace(path) ?? path;
  if (key === 'mount') return value.replace(/(?<=(?:^|,)(?:source|src)=)[^,]+/, replaceMatch);
  return key === 'volume' || key === 'v' ? value.replace(/^[^:]+(?=:)/, replaceMatch) : undefined;
}

/** Whether a mount names a Docker volume, of which a test's or a worktree's cluster has its own. */
export function isNamedVolume({ kind, source }: MountSource): boolean {
  return kind === 'dockerVolume' && !source.startsWith(containerPrefix);
}

/** Whether two mounts have files in common: they are the same volume, or one path contains the other. */
export function haveCommonFiles(a: MountSource, b: MountSource): boolean {
  if (a.kind !== b.kind) return false;
  return a.kind === 'hostPath' ? isInside(a.source, b.source) || isInside(b.source, a.source) : a.source === b.source;
}

/** Names a mount within a sentence, as in `/srv/data` or `the Docker volume pgdata`. */
export function describeMount({ kind, source }: MountSource): string {
  if (kind === 'hostPath') return source;
  return source.startsWith(containerPrefix)
    ? `the volumes of the container ${source.slice(containerPrefix.length)}`
    : `the Docker volume ${source}`;
}

function readMounts(definition: RawDefinition): Mount[] {
  return [
    ...readAppMounts(definition),
    ...readPodMounts(definition),
    ...readParameterMounts(readDockerParameters(definition)),
  ];
}

function readAppMounts(definition: RawDefinition): Mount[] {
  return listObjects(definition.container?.volumes).flatMap(({ hostPath, external, mode }) => [
    ...toHostMount(hostPath, mode !== 'RO'),
    ...toVolumeMount(isObject(external) && external.name, mode !== 'RO'),
  ]);
}

function readPodMounts(definition: RawDefinition): Mount[] {
  const mounts = (definition.containers ?? []).flatMap((each) => listObjects(each.volumeMounts));
  return listObjects(definition.volumes).flatMap(({ host, name }) =>
    toHostMount(
      host,
      mounts.some((mount) => mount.name === name && !mount.readOnly),
    ),
  );
}

function readParameterMounts({ HostConfig: { Binds, Mounts, VolumesFrom = [] } }: ContainerRequest): Mount[] {
  const allowsWrites = (options = '') => !options.split(',').includes('ro');
  return [
    ...Binds.map((bind) => bind.split(':')).flatMap(([source = '', , options]) =>
      (source.startsWith('/') ? toHostMount : toVolumeMount)(source, allowsWrites(options)),
    ),
    ...Mounts.filter(({ Type }) => Type !== 'tmpfs').flatMap(({ Type, Source, ReadOnly }) =>
      (Type === 'bind' ? toHostMount : toVolumeMount)(Source, !ReadOnly),
    ),
    ...VolumesFrom.map((value) => value.split(':')).flatMap(([container, options]) =>
      toVolumeMount(container && `${containerPrefix}${container}`, allowsWrites(options)),
    ),
  ];
}

/** Returns what an app's `parameters` ask of Docker. */
export function readDockerParameters(definition: RawDefinition): ContainerRequest {
  return parseDockerParameters(
    listObjects(definition.container?.docker?.parameters).flatMap(({ key, value }) =>
      typeof key === 'string' && typeof value === 'string' ? { key, value } : [],
    ),
  );
}

/** A relative path is in the sandbox or names a persistent volume, so it belongs to the cluster. */
function toHostMount(path: unknown, isWritable: boolean): Mount[] {
  const isAbsolute = typeof path === 'string' && path.startsWith('/');
  return isAbsolute ? [{ kind: 'hostPath', source: posix.resolve(path), isWritable }] : [];
}

/** A volume without a name belongs to its container alone. */
function toVolumeMount(name: unknown, isWritable: boolean): Mount[] {
  return typeof name === 'string' && name !== '' ? [{ kind: 'dockerVolume', source: name, isWritable }] : [];
}

function listUniqueSources(mounts: readonly Mount[]): MountSource[] {
  return [...new Map(mounts.map(({ kind, source }) => [`${kind} ${source}`, { kind, source }])).values()];
}

function isInside(path: string, folder: string): boolean {
  return `${path}/`.startsWith(posix.join(folder, '/'));
}
