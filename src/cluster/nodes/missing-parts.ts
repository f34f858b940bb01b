import type { Progress } from '#support/logging/progress';
import type { Runtime } from '../../runtime/types.ts';
import type { Allocation, ClusterPlan } from '../../topology/types.ts';
import type { ClusterContext } from '../context.ts';
import type { DaemonMismatch } from '../daemon/mismatch.ts';

/**
 * Reports parts of a cluster that were removed without devcluster, before they are recreated.
 * @returns whether there were any
 */
export async function reportMissingParts(
  { progress }: Pick<ClusterContext, 'progress'>,
  runtime: Runtime,
  plan: ClusterPlan,
  mismatch?: DaemonMismatch,
): Promise<boolean> {
  const missing = await runtime.docker?.missingParts(plan);
  if (!missing) return false;
  const { parts, nodesWithoutData } = missing;
  if (parts.length > 0) progress.note(`recreating missing parts of '${plan.name}': ${parts.join(', ')}`);
  if (mismatch?.isDataElsewhere) progress.warn(`'${plan.name}' starts without the apps and data of the other daemon`);
  else if (nodesWithoutData.length > 0) {
    const controlNodesWithData = plan.nodes.filter(({ name, control }) => control && !nodesWithoutData.includes(name));
    const effect =
      controlNodesWithData.length > 0
        ? `the cluster's state is still on ${controlNodesWithData[0]!.name}`
        : 'the apps are lost with it';
    progress.warn(`the data of ${nodesWithoutData.join(', ')} was removed: ${effect}`);
  }
  return parts.length + nodesWithoutData.length > 0;
}

/** Warns if the nodes had to move to another subnet. */
export function reportSubnetChange(progress: Progress, before: Allocation, after: Allocation): void {
  if (before.subnet !== undefined && before.subnet !== after.subnet)
    progress.warn(`another network has ${before.subnet} now: the nodes get addresses in ${after.subnet}`);
}
