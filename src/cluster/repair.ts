import { makePlan } from '../plan/plan.ts';
import type { ClusterContext, OpenCluster } from './context.ts';
import { pullImages } from './images.ts';
import { reportMissing, reportMove } from './missing-parts.ts';
import type { PlannedRecord } from './record.ts';
import { siteRequest } from './up/allocate.ts';

/**
 * Replaces parts of a cluster that were removed without devcluster, so that it can be started, and reports them.
 * @returns the cluster to start: its nodes may have new addresses
 * @throws DevclusterError when a part can't be replaced
 */
export async function repair(context: ClusterContext, cluster: OpenCluster): Promise<OpenCluster> {
  const { record, runtime } = cluster;
  if (!(await reportMissing(context, runtime, record.plan))) return cluster;
  const { config, engine } = record;
  const site = await runtime.reserve(siteRequest(config, engine), record.site);
  await pullImages(context, runtime, record);
  if (site.subnet === record.site.subnet) return cluster;
  reportMove(context.progress, record.site, site);
  const moved: PlannedRecord = { ...record, site, plan: makePlan({ config, site, runtime: record.runtime, engine }) };
  await context.records.write(moved);
  return { ...cluster, record: moved };
}
