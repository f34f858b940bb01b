// What stopping, starting and restarting share: the apps that the ids name, and the locks.

import { isIdInGroup, rootPath } from '#protocols/marathon/definition/path-id';
import { countDesiredInstances, definitionOf, type Workload } from '#protocols/marathon/workload';
import { createLimiter } from '#support/async/limiter';
import { settleAll } from '#support/async/promises';
import { adaptCommands, verbatim } from '#support/command-lines';
import { DevclusterError } from '#support/errors';
import { withLock } from '#support/files/lock';
import { fetchWorkloads } from '../../../clients/workloads.ts';
import { waitTimeoutMs, withClusterLock } from '../../../cluster/state/lock.ts';
import { statePaths } from '../../../runtime/paths.ts';
import { toAppDefinition, toGroupDefinition } from '../../definitions/responses.ts';
import { volumesOf } from '../../definitions/volumes.ts';
import { finishCommandThatStopped, warnOfInterruptedCommand } from '../../recovery/interrupted.ts';
import { indexIds, resolveId } from '../../tasks/resolve-id.ts';
import type { AppsRequest } from '../types.ts';
import { buildDependencyGraph, type DependencyGraph, sortIntoLevels } from './dependency-levels.ts';

/** `up` runs as many deployments at once. */
const maxParallelDeployments = 32;

export interface Selection {
  /** The apps and pods that the ids name. Each level depends only on earlier ones. */
  levels: Member[][];
  /** All apps and pods of the cluster. */
  deployed: Member[];
  graph: DependencyGraph;
}

export type Member = ReturnType<typeof toMember>;

export function toMember(workload: Workload) {
  return {
    id: workload.id,
    instances: countDesiredInstances(workload),
    current: definitionOf(workload),
    definition: toAppDefinition(workload),
    holderCount: volumesOf(workload).length,
  };
}

/**
 * Runs `work` with the apps that the request names, while no other command changes the cluster. The commands of this
 * feature always wait for each other. A snapshot command that has stopped one of the apps is finished first, since
 * only it knows the app's number of instances, and whether its data is whole.
 * @throws DevclusterError notFound; conflict / CLUSTER_LOCKED
 */
export async function withSelection<T>(
  request: AppsRequest,
  action: 'stop' | 'start' | 'restart',
  work: (selection: Selection) => Promise<T>,
): Promise<T> {
  const { context, destination, ids } = request;
  const { signal, progress } = context;
  const paths = statePaths(context.env);
  const command = verbatim`devcluster ${action} ${ids.join(' ')}`;
  const runInTurn = async () => {
    for (const member of (await fetchSelection(request)).levels.flat())
      await finishCommandThatStopped(context, destination.cluster, member.id);
    await warnOfInterruptedCommand(context, destination.cluster.record);
    const lock = { command, wait: request.waitsForLock, signal };
    return withClusterLock(paths, destination.name, lock, async () => work(await fetchSelection(request)));
  };
  return withLock(paths.locksDir, `stopped apps of ${destination.name}`, runInTurn, {
    holder: `${command}, pid ${process.pid}`,
    timeoutMs: waitTimeoutMs,
    signal,
    onWait: (holder) => progress.note(`waiting for another command (${holder})`),
  });
}

async function fetchSelection({ destination: { marathon }, ids: namedIds }: AppsRequest): Promise<Selection> {
  const [workloads, root] = await Promise.all([fetchWorkloads(marathon), marathon.group(rootPath)]);
  const deployed = workloads.map(toMember).sort((a, b) => a.id.localeCompare(b.id));
  const ids = deployed.map((each) => each.id);
  const unknownId = namedIds.find((named) => !ids.some((id) => isIdInGroup(id, named)));
  if (unknownId !== undefined) throw createUnknownIdError(unknownId, ids);
  const members = deployed.filter(({ id }) => namedIds.some((named) => isIdInGroup(id, named)));
  const graph = buildDependencyGraph(toGroupDefinition({ ...root }), ids);
  return { levels: sortIntoLevels(members, graph), deployed, graph };
}

/** Earlier levels may have taken minutes, so a level is read again before it changes. Removed members are left out. */
export async function refreshLevel<M extends Member>({ destination }: AppsRequest, level: readonly M[]): Promise<M[]> {
  const workloads = await fetchWorkloads(destination.marathon);
  return level.flatMap((member) => {
    const workload = workloads.find(({ id }) => id === member.id);
    return workload ? { ...member, ...toMember(workload) } : [];
  });
}

function createUnknownIdError(id: string, deployedIds: readonly string[]): DevclusterError {
  const { suggestion } = resolveId(indexIds(deployedIds), id);
  return new DevclusterError('notFound', 'MARATHON_NOT_FOUND', `No app or pod is deployed as ${id}, or in that group`, {
    hint: suggestion ? `Did you mean ${suggestion}?` : adaptCommands('See `devcluster apps`.'),
  });
}

/** Changes the apps of one level at once. After a failure, the others finish before its error is thrown. */
export function changeTogether<App, T>(apps: readonly App[], change: (app: App) => Promise<T>): Promise<T[]> {
  const limit = createLimiter(maxParallelDeployments);
  return settleAll(apps.map((app) => limit(() => change(app))));
}
