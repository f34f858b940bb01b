import { existsSync } from 'node:fs';
import { nameOwnVolume } from '#protocols/docker/own-volume-settings';
import { ownUserName } from '#support/processes/user';
import { ownFoldersVolume } from '../../../components/own-folders.ts';
import { allApps, type Definitions } from '../../definitions/definition.ts';
import { listObjects } from '../../definitions/shape.ts';
import type { AppWarning } from '../../preflight/types.ts';
import type { Destination } from '../../targets/destination.ts';

type Cluster = Pick<NonNullable<Destination['cluster']>, 'plan' | 'runtime'>;

/** Returns warnings about fields that this cluster can't honour, though a production cluster would. */
export async function describeLocalDifferences(
  cluster: Cluster,
  definitions: readonly Definitions[],
): Promise<AppWarning[]> {
  const users = process.getuid?.() === 0 ? [] : describeIgnoredUsers(cluster.plan.runtime, definitions, ownUserName());
  return [...users, ...(await describeHostPaths(cluster, definitions))];
}

/**
 * Returns a warning for each `user` that is ignored, since only clusters that root owns can switch users.
 * @param ownerName the user who owns the cluster
 */
export function describeIgnoredUsers(
  runtime: Cluster['plan']['runtime'],
  definitions: readonly Definitions[],
  ownerName: string,
): AppWarning[] {
  const actualUser = runtime === 'docker' ? 'root' : ownerName;
  return definitions.flatMap(allApps).flatMap(({ id, definition }) => {
    const { user, container, containers = [] } = definition;
    // Docker's own containers have the user of their image, here as elsewhere.
    if (container?.type === 'DOCKER') return [];
    const requestedUsers = new Set([user, ...containers.map((each) => each.user)].filter((name) => name !== undefined));
    return [...requestedUsers]
      .filter((name) => name !== ownerName && name !== actualUser)
      .map((name) => ({
        app: id,
        text: `${id} runs as ${actualUser}, not as '${name}': only clusters that root made run tasks as other users`,
      }));
  });
}

/** Returns a warning for each host volume that the Docker engine can't see, or looks up on another machine. */
async function describeHostPaths(
  { plan, runtime }: Cluster,
  definitions: readonly Definitions[],
): Promise<AppWarning[]> {
  const mountsByPath = new Map(definitions.flatMap(listHostMounts).map((mount) => [mount.path, mount]));
  const warnings = [...mountsByPath.values()].map(async ({ id, path, isInSources }) => {
    if (isInSources && (await runtime.docker?.seesFolder(plan, path).catch(() => undefined)) === false)
      return {
        app: id,
        text: `${id} won't find your files: the Docker engine can't see ${path}, since it is on another machine or doesn't share that folder`,
      };
    const isOwnFolder = path.includes(nameOwnVolume(plan.name, ownFoldersVolume));
    return plan.portForwarder?.isTunneled && !plan.portForwarder.hasLocalDaemon && !isOwnFolder
      ? { app: id, text: `${id} mounts ${path} of the Docker daemon's machine, which may differ from that path here` }
      : [];
  });
  return (await Promise.all(warnings)).flat();
}

/** @returns with `isInSources` set for an existing path below the definition's folder */
function listHostMounts(file: Definitions): { id: string; path: string; isInSources: boolean }[] {
  const isInSources = (path: string) =>
    Boolean(file.sources) && `${path}/`.startsWith(`${file.sources}/`) && existsSync(path);
  return allApps(file).flatMap(({ id, definition }) =>
    [
      ...listObjects(definition.container?.volumes).map(({ hostPath }) => hostPath),
      ...listObjects(definition.volumes).map(({ host }) => host),
    ].flatMap((path) =>
      typeof path === 'string' && path.startsWith('/') ? { id, path, isInSources: isInSources(path) } : [],
    ),
  );
}
