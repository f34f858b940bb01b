// Finds out what `down` could save, for its countdown.

import type { OpenCluster } from '../../cluster/context.ts';
import type { ClusterData } from '../../cluster/data/stored-data.ts';
import { statePaths } from '../../runtime/paths.ts';
import type { OperationContext } from '../context.ts';
import { createFailedSave, type SaveOutcome } from './down-snapshots.ts';
import { sumBytes } from './internal/copy-apps.ts';
import { fetchClusterState, isFreeOfAppData } from './internal/down/cluster-state.ts';
import { assessCoverage } from './internal/down/coverage.ts';
import { firstLineOf } from './internal/down/save-state.ts';
import { assertSpaceForFile } from './internal/publish.ts';

/** It changes nothing, and never throws. */
export async function predictFinalSave(
  { env }: OperationContext,
  cluster: OpenCluster,
  data: ClusterData,
): Promise<SaveOutcome> {
  try {
    const state = await fetchClusterState(cluster, data);
    const { apps, hasFiles, removals, gaps, failures } = assessCoverage(data, state.marathon);
    const hasSnapshot = hasFiles || removals.length > 0;
    if (hasSnapshot) assertSpaceForFile(statePaths(env).snapshotsDir(cluster.record.name), sumBytes(apps));
    return { hasSnapshot, gaps, failures, hasNoAppData: isFreeOfAppData(cluster, data, state) };
  } catch (error) {
    return createFailedSave(firstLineOf(error));
  }
}
