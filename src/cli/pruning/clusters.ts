// The clusters that `prune` removes: orphaned ones, and with --test those of tests that have ended.

import { messageOf } from '#support/errors';
import {
  findClustersOfEndedJobs,
  type OrphanedCluster,
  removeOrphanedCluster,
} from '../../cluster/cleanup/orphaned-clusters.ts';
import { type PrunedClusters, pruneTemporaryClusters } from '../../cluster/cleanup/temporary-clusters.ts';
import { endRunProcesses } from '../../features/temporary/run-processes.ts';
import { toClusterContext } from '../cluster/open-cluster.ts';
import type { Context } from '../commands.ts';

export async function pruneTests(context: Context<'prune'>): Promise<PrunedClusters> {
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

export async function pruneOrphans(
  context: Context<'prune'>,
  orphans: readonly OrphanedCluster[],
): Promise<PrunedClusters> {
  const clusterContext = toClusterContext(context);
  const result: PrunedClusters = { removed: [], failed: [] };
  for (const orphan of orphans)
    try {
      if (await removeOrphanedCluster(clusterContext, orphan)) result.removed.push(orphan.name);
    } catch (error) {
      result.failed.push({ name: orphan.name, reason: messageOf(error) });
    }
  return result;
}
