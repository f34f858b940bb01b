import { makePlan } from '../../topology/plan.ts';
import type { ClusterContext, OpenCluster } from '../context.ts';
import type { DaemonMismatch } from '../daemon/mismatch.ts';
import { usesOwnMounts } from '../data/own-mounts.ts';
import type { PlannedRecord } from '../state/record.ts';
import { buildAllocationRequest } from '../up/allocate.ts';
import { pullImages } from '../up/pull-images.ts';
import { reportMissingParts, reportSubnetChange } from './missing-parts.ts';

/**
 * Replaces parts of a cluster that were removed without devcluster, so that it can be started, and reports them.
 * @returns the cluster to start: its nodes may have new addresses
 * @throws DevclusterError when a part can't be replaced
 */
export async function repairMissingParts(
  context: ClusterContext,
  cluster: OpenCluster,
  mismatch?: DaemonMismatch,
): Promise<OpenCluster> {
  const { record, runtime } = cluster;
  if (!(await reportMissingParts(context, runtime, record.plan, mismatch)))
    return recordCurrentDaemon(context, cluster);
  const { config, engine } = record;
  const allocation = await runtime.reserve(buildAllocationRequest(config, engine, record), record.allocation);
  await pullImages(context, runtime, record);
  // In the same subnet, the nodes keep their addresses, so the stored plan is still right.
  if (allocation.subnet === record.allocation.subnet) return recordCurrentDaemon(context, cluster);
  reportSubnetChange(context.progress, record.allocation, allocation);
  const movedRecord: PlannedRecord = {
    ...record,
    allocation,
    dockerDaemon: runtime.docker?.daemons.current,
    plan: makePlan({ ...record, allocation, usesOwnMounts: usesOwnMounts(record) }),
  };
  await context.records.write(movedRecord);
  return { ...cluster, record: movedRecord };
}

/** The daemon is stored before any node starts in it, since the start may be interrupted. */
async function recordCurrentDaemon({ records }: ClusterContext, cluster: OpenCluster): Promise<OpenCluster> {
  const dockerDaemon = cluster.runtime.docker?.daemons.current;
  if (dockerDaemon?.resolvedAddress === cluster.record.dockerDaemon?.resolvedAddress) return cluster;
  const record = { ...cluster.record, dockerDaemon };
  await records.write(record);
  return { ...cluster, record };
}
