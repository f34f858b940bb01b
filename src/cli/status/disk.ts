import type { FullDisk } from '../../cluster/state/full-disk.ts';
import type { StatusDocument } from '../../cluster/status.ts';
import type { Incident } from '../../features/incidents/types.ts';
import { findFullClusterDisk } from '../failures/full-disk.ts';
import type { CommandContext } from '../table/spec.ts';

/** What `status` shows, once or with --watch. */
export type StatusWithDisk = StatusDocument & { fullDisk?: FullDisk | undefined; incidents?: readonly Incident[] };

/** Adds `fullDisk` to a status if the cluster's disk is full. */
export async function withDisk(context: CommandContext, status: StatusDocument): Promise<StatusWithDisk> {
  const { runtime, state, troubles: diagnoses = [] } = status;
  // Finding Docker's disk takes a slow request, so it is skipped for a healthy cluster.
  if (runtime === undefined || (runtime === 'docker' && state === 'running' && diagnoses.length === 0)) return status;
  return { ...status, fullDisk: await findFullClusterDisk(context, runtime) };
}
