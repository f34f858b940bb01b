// Adds the refused connections of an isolated cluster to its status.
import { isPlanned } from '../../cluster/state/record.ts';
import type { StatusDocument } from '../../cluster/status.ts';
import type { Incident } from '../../features/incidents/types.ts';
import { toClusterContext } from '../cluster/open-cluster.ts';
import type { CommandContext } from '../table/spec.ts';

/** Adds `incidents` to the status of an isolated cluster. They are only those of the kind `refused`. */
export async function withRefusals<Status extends StatusDocument>(
  context: CommandContext,
  status: Status,
): Promise<Status & { incidents?: readonly Incident[] }> {
  // Without diagnoses, Marathon hasn't responded.
  if (status.router?.state !== 'running' || !status.troubles) return status;
  const clusterContext = toClusterContext(context);
  const record = await clusterContext.records.read(status.name);
  if (!isPlanned(record)) return status;
  const [{ fetchRefusalIncidents }, { createClusterDestination }] = await Promise.all([
    import('../../features/incidents/follow.ts'),
    import('../../features/targets/destination.ts'),
  ]);
  const runtime = await clusterContext.runtime(record.plan.runtime);
  const incidents = await fetchRefusalIncidents(createClusterDestination(context, { record, runtime }));
  return incidents ? { ...status, incidents } : status;
}
