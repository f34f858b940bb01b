import { adaptCommands } from '#support/command-lines';
import { exitCodes, messageOf, valueOr } from '#support/errors';
import { fallBackTo } from '#support/ignored-errors';
import { formatByteSize } from '#support/text/byte-size';
import {
  type ClusterSandboxes,
  findEndedSandboxes,
  removeEndedSandboxes,
} from '../../cluster/cleanup/ended-sandboxes.ts';
import {
  describeOrphanedCluster,
  findClustersOfEndedJobs,
  findOrphanedClusters,
  type OrphanedCluster,
  removeOrphanedCluster,
} from '../../cluster/cleanup/orphaned-clusters.ts';
import {
  describeRemovedWorktree,
  findRemovedWorktrees,
  type RemovedWorktree,
} from '../../cluster/cleanup/removed-worktrees.ts';
import { type PrunedClusters, pruneTemporaryClusters } from '../../cluster/cleanup/temporary-clusters.ts';
import { listSnapshots } from '../../features/snapshots/list.ts';
import { listProjectsWithSnapshots, openSnapshotStore } from '../../features/snapshots/store.ts';
import { endRunProcesses } from '../../features/temporary/run-processes.ts';
import { toClusterContext } from '../cluster/open-cluster.ts';
import type { Context } from '../commands.ts';
import { canPrompt, confirm } from '../terminal/user-input.ts';

interface Pruned extends PrunedClusters {
  /** The removed sandboxes of ended tasks by cluster, if there are any; `failures` says why some are left. */
  sandboxes?: { name: string; count: number; bytes: number; failures: string[] }[];
  /** The clusters of removed worktrees, if there are any. They stay, since they may hold the only copy of some data. */
  removedWorktrees?: RemovedWorktree[];
  /** Whether sandboxes were skipped, or left for lack of consent. It isn't part of the JSON. */
  isAnyLeft?: boolean;
}

/**
 * `prune`: removes what crashed commands and tests left behind and the sandboxes of ended tasks, after asking;
 * `prune --test`: removes clusters of tests whose process has ended, without asking.
 */
export async function run(context: Context<'prune'>): Promise<number> {
  const { isAnyLeft, ...result }: Pruned =
    context.options.test === true ? await pruneTests(context) : await pruneAndFindWorktrees(context);
  const { removed, failed, sandboxes = [], removedWorktrees = [] } = result;
  for (const { name, reason } of failed) context.progress.warn(`'${name}' was not removed: ${reason}`);
  const failures = sandboxes.flatMap(({ name, failures }) => failures.map((why) => `'${name}' are left on ${why}`));
  for (const failure of failures) context.progress.warn(`Sandboxes of ${failure}`);
  const lines = [
    ...(removed.length > 0 ? [`Removed ${removed.join(', ')}.`] : []),
    ...sandboxes
      .filter(({ count }) => count > 0)
      .map((each) => `Removed ${formatSandboxCount(each)} from ${each.name}.`),
  ];
  const hasFailed = failed.length + failures.length > 0;
  const hasLeftovers = isAnyLeft || hasFailed || removedWorktrees.length > 0;
  const summary = lines.join('\n') || (hasLeftovers ? 'Nothing was removed.' : 'There was nothing to remove.');
  const snapshotLines = context.options.test === true ? [] : await describeSnapshotsOfRemovedClusters(context);
  context.output.result(
    result,
    [summary, ...removedWorktrees.map(describeRemovedWorktree), ...snapshotLines].join('\n'),
  );
  return hasFailed ? exitCodes.unexpected : exitCodes.ok;
}

/** A snapshot may be the only copy of some data, so `prune` only names those that outlive their cluster. */
async function describeSnapshotsOfRemovedClusters(context: Context<'prune'>): Promise<string[]> {
  const clusters = await toClusterContext(context).records.names();
  const lines: string[] = [];
  for (const project of valueOr(() => listProjectsWithSnapshots(context.env), [])) {
    const snapshots = await listSnapshots(openSnapshotStore(context.env, project)).catch(fallBackTo([]));
    const left = snapshots.filter(({ cluster = project }) => !clusters.includes(cluster));
    if (left.length === 0) continue;
    lines.push(
      adaptCommands`${project}: these snapshots of a removed cluster stay; \`devcluster snapshot remove NAME -c ${project}\` deletes one.`,
      ...left.map(({ name, bytes }) => `  ${name} (${bytes === undefined ? 'damaged' : formatByteSize(bytes)})`),
    );
  }
  return lines;
}

async function pruneTests(context: Context<'prune'>): Promise<PrunedClusters> {
  const owner = context.options.owner;
  if (owner === undefined) return pruneEndedTests(context);
  await endRunProcesses(owner);
  return pruneTemporaryClusters(toClusterContext(context), ({ id }) => id === owner);
}

async function pruneEndedTests(context: Context<'prune'>): Promise<PrunedClusters> {
  const clusterContext = toClusterContext(context);
  const recorded = await pruneTemporaryClusters(clusterContext);
  // Tests that run as local processes need no working Docker.
  const orphans = await findClustersOfEndedJobs(clusterContext).catch((error: unknown) => {
    context.signal.throwIfAborted();
    context.progress.warn(`The clusters of ended CI jobs can't be listed: ${messageOf(error)}`);
    return [];
  });
  const { removed, failed } = await pruneOrphans(context, orphans);
  return { removed: [...recorded.removed, ...removed].sort(), failed: [...recorded.failed, ...failed] };
}

async function pruneAndFindWorktrees(context: Context<'prune'>): Promise<Pruned> {
  const find = () => findRemovedWorktrees(toClusterContext(context).records);
  const pruned = await pruneLeftovers(context).catch(async (error: unknown) => {
    // A user who declines the removal of other leftovers must still learn of these clusters.
    for (const worktree of await find().catch(() => [])) context.progress.note(describeRemovedWorktree(worktree));
    throw error;
  });
  const removedWorktrees = await find();
  return removedWorktrees.length > 0 ? { ...pruned, removedWorktrees } : pruned;
}

async function pruneLeftovers(context: Context<'prune'>): Promise<Pruned> {
  const clusterContext = toClusterContext(context);
  const orphans = await findOrphanedClusters(clusterContext);
  const names = orphans.map(({ name }) => name);
  const sandboxesByCluster = await findEndedSandboxes(clusterContext, names);
  for (const cluster of sandboxesByCluster) noteSkipped(context, cluster);
  const clustersWithSandboxes = sandboxesByCluster.filter(({ count }) => count > 0);
  const lines = [...orphans.map(describeOrphanedCluster), ...clustersWithSandboxes.map(describeSandboxes)];
  if (lines.length === 0)
    return { removed: [], failed: [], isAnyLeft: sandboxesByCluster.some(({ skipped }) => skipped.length > 0) };
  // Nearly every cluster has ended tasks, so sandboxes alone must not make a script fail for lack of consent.
  if (orphans.length === 0 && !context.globals.yes && !canPrompt(context)) {
    for (const line of [...lines, adaptCommands('`devcluster prune --yes` removes them.')]) context.progress.note(line);
    return { removed: [], failed: [], isAnyLeft: true };
  }
  await confirm(
    context,
    `Remove ${orphans.length === 1 && clustersWithSandboxes.length === 0 ? 'it' : 'them'}?`,
    lines,
  );
  const result = await pruneOrphans(context, orphans);
  const sandboxes = await Promise.all(
    clustersWithSandboxes.map(async (cluster) => ({
      name: cluster.name,
      ...(await removeEndedSandboxes(cluster, context.signal)),
    })),
  );
  return sandboxes.length > 0 ? { ...result, sandboxes } : result;
}

function formatSandboxCount({ count, bytes }: { count: number; bytes: number }): string {
  return `${count === 1 ? '1 sandbox of an ended task' : `${count} sandboxes of ended tasks`} (${formatByteSize(bytes)})`;
}

function describeSandboxes(cluster: ClusterSandboxes): string {
  return `${cluster.name}: ${formatSandboxCount(cluster)} can be removed, with their output; the cluster and its volumes stay`;
}

function noteSkipped({ progress }: Context<'prune'>, { name, skipped }: ClusterSandboxes): void {
  for (const reason of new Set(skipped.map(({ why }) => why))) {
    const nodes = skipped.filter(({ why }) => why === reason).map(({ node }) => node);
    progress.note(`${name}: sandboxes on ${nodes.join(', ')} are skipped: ${reason}.`);
  }
}

async function pruneOrphans(context: Context<'prune'>, orphans: readonly OrphanedCluster[]): Promise<Pruned> {
  const clusterContext = toClusterContext(context);
  const result: Pruned = { removed: [], failed: [] };
  for (const orphan of orphans)
    try {
      if (await removeOrphanedCluster(clusterContext, orphan)) result.removed.push(orphan.name);
    } catch (error) {
      result.failed.push({ name: orphan.name, reason: messageOf(error) });
    }
  return result;
}
