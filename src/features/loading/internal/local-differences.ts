import { existsSync } from 'node:fs';
import { ownUserName } from '../../../support/processes/user.ts';
import { allApps, type Definitions } from '../../definitions/definition.ts';
import { listObjects } from '../../definitions/shape.ts';
import type { Destination } from '../../targets/destination.ts';

type Cluster = Pick<NonNullable<Destination['cluster']>, 'plan' | 'runtime'>;

/** Returns warnings about fields that this cluster can't honour, though a production cluster would. */
export async function describeLocalDifferences(
  cluster: Cluster,
  definitions: readonly Definitions[],
): Promise<string[]> {
  const users = process.getuid?.() === 0 ? [] : describeIgnoredUsers(cluster.plan.runtime, definitions, ownUserName());
  return [...users, ...(await describeInvisibleFolders(cluster, definitions))];
}

/**
 * Returns a warning for each `user` that is ignored, since only clusters that root owns can switch users.
 * @param ownerName the user who owns the cluster
 */
export function describeIgnoredUsers(
  runtime: Cluster['plan']['runtime'],
  definitions: readonly Definitions[],
  ownerName: string,
): string[] {
  const actualUser = runtime === 'docker' ? 'root' : ownerName;
  return definitions.flatMap(allApps).flatMap(({ id, definition }) => {
    const { user, container, containers = [] } = definition;
    // Docker's own containers have the user of their image, here as elsewhere.
    if (container?.type === 'DOCKER') return [];
    const requestedUsers = new Set([user, ...containers.map((each) => each.user)].filter((name) => name !== undefined));
    return [...requestedUsers]
      .filter((name) => name !== ownerName && name !== actualUser)
      .map(
        (name) =>
          `${id} runs as ${actualUser}, not as '${name}': only clusters that root made run tasks as other users`,
      );
  });
}

/** Returns a warning for each host volume below a definition's folder that the Docker engine can't see. */
async function describeInvisibleFolders(
  { plan, runtime }: Cluster,
  definitions: readonly Definitions[],
): Promise<string[]> {
  const appIdsByFolder = new Map<string, string>();
  for (const each of definitions)
    for (const { id, definition } of allApps(each)) {
      const paths = [
        ...listObjects(definition.container?.volumes).map(({ hostPath }) => hostPath),
        ...listObjects(definition.volumes).map(({ host }) => host),
      ];
      for (const path of paths)
        if (typeof path === 'string' && each.sources && `${path}/`.startsWith(`${each.sources}/`) && existsSync(path))
          appIdsByFolder.set(path, id);
    }
  const sentences = [...appIdsByFolder].map(async ([folder, id]) =>
    (await runtime.seesFolder?.(plan, folder).catch(() => undefined)) === false
      ? `${id} won't find your files: the Docker engine can't see ${folder}, since it is on another machine or doesn't share that folder`
      : '',
  );
  return (await Promise.all(sentences)).filter(Boolean);
}
