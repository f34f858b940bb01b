import { DevclusterError, messageOf } from '#support/errors';
import { fallBackTo } from '#support/ignored-errors';
import { noProgress } from '#support/logging/progress';
import type { ClusterContext } from '../context.ts';
import { type DaemonMismatch, formatMismatch } from '../daemon/mismatch.ts';
import { down } from '../down.ts';
import { probeOwner } from '../state/owner.ts';

/**
 * Removes the temporary clusters whose owner was killed together with its reaper, as when a CI job is cancelled. The
 * user hasn't asked for this, so a cluster stays if there is any doubt, and a failure is only a warning.
 * @param neededName the name of the cluster that starts next; only the lock of that name is waited for
 */
export async function removeClustersOfKilledRuns(context: ClusterContext, neededName: string): Promise<void> {
  // The start that follows reports a state folder that can't be read.
  const names = await context.records.names().catch(fallBackTo([]));
  await Promise.all(names.map((name) => removeIfAbandoned(context, name, name === neededName)));
}

async function removeIfAbandoned(context: ClusterContext, name: string, wait: boolean): Promise<void> {
  const onlyIf = () => isAbandoned(context, name);
  if (!(await onlyIf())) return;
  const onLeftBehind = (mismatch: DaemonMismatch) => context.progress.warn(formatMismatch(mismatch));
  const options = { keepData: false, wait, onlyIf, onLeftBehind };
  try {
    if (await down({ ...context, progress: noProgress }, name, options))
      context.progress.note(`Removed the cluster '${name}', which an earlier run left behind`);
  } catch (error) {
    if (context.signal.aborted || (error instanceof DevclusterError && error.code === 'CLUSTER_LOCKED')) return;
    context.progress.warn(`'${name}', which an earlier run left behind, was not removed: ${messageOf(error)}`);
  }
}

async function isAbandoned({ records }: ClusterContext, name: string): Promise<boolean> {
  const record = await records.read(name).catch(fallBackTo(undefined));
  // A cluster that a failed test has kept has no owner, and `down --keep-data` sets the phase.
  if (!record?.owner || record.phase === 'kept') return false;
  return (await probeOwner(record.owner, records.paths.cluster(name).folder)) === 'ended';
}
