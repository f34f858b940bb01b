import type { ClusterPlan } from '../topology/types.ts';

/** The user who starts a cluster is its owner. Root is admitted in any case, and a shared cluster has no owner. */
export function findOwnerUid({ portForwarder }: ClusterPlan, starter = process.getuid?.()): number | undefined {
  return portForwarder?.shared ? undefined : (portForwarder?.sudoUid ?? starter);
}
