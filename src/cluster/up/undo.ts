// Works out what existed before an `up`, and removes only what a failed or interrupted `up` has added.

import { adaptCommands } from '#support/command-lines';
import { DevclusterError, messageOf, valueOr } from '#support/errors';
import { listFolderIfExists } from '#support/files/file-io';
import { fallBackTo } from '#support/ignored-errors';
import { runStep } from '#support/steps/run-steps';
import { valueAt } from '#support/values/value-at';
import type { ClusterContext } from '../context.ts';
import { down } from '../down.ts';
import { removeKeepingData } from '../nodes/stop-nodes.ts';
import type { ClusterRecord } from '../state/record.ts';

/**
 * What existed of a cluster before an `up`, and therefore stays if that `up` fails or is interrupted: nothing, only its
 * data, or the whole cluster.
 */
export type ExistingState = 'nothing' | 'data' | 'cluster';

/** @param record the record with which `up` begins, before it has changed anything */
export function findExistingState(record: ClusterRecord): ExistingState {
  if (record.phase !== 'creating') return 'cluster';
  if (record.hasData) return 'data';
  // The nodes of an earlier `up` that failed or was killed may have been used since.
  return record.plan ? 'cluster' : 'nothing';
}

/**
 * Whether an earlier cluster of this name, whose record is lost, has left files or Docker volumes.
 * @throws if Docker fails to list its volumes, which a failed `up` would otherwise delete as its own
 */
export async function hasDataWithoutRecord(
  context: ClusterContext,
  { name, runtime }: Pick<ClusterRecord, 'name' | 'runtime'>,
): Promise<boolean> {
  const files = valueOr(() => listFolderIfExists(context.records.paths.cluster(name).folder), undefined);
  if (!files || files.some((file) => !file.endsWith('.tmp'))) return true;
  return runtime === 'docker' && hasDockerVolumes(context, name);
}

/** @throws if Docker fails to list its volumes */
export async function hasDockerVolumes(context: ClusterContext, name: string): Promise<boolean> {
  const dockerClusters = await (await context.runtime('docker')).clusters().catch((error: unknown) => {
    // A daemon that forbids the listing can't run clusters, and `up` may still fall back to local processes.
    if (error instanceof DevclusterError && valueAt(error.details, ['status']) === 403) return [];
    throw error;
  });
  return dockerClusters.some((cluster) => cluster.name === name && cluster.hasVolumes);
}

/**
 * Rolls back a failed `up` if the cluster is new and `keepFailed` isn't set. The caller still holds the cluster's lock.
 * @param record the record with which `up` began
 */
export async function cleanUpAfterFailure(
  context: ClusterContext,
  record: ClusterRecord,
  { keepFailed }: { keepFailed: boolean },
): Promise<void> {
  const existing = findExistingState(record);
  if (existing !== 'cluster' && !keepFailed) await rollBack(context, record, existing);
  else if (record.phase === 'creating')
    context.progress.warn(
      adaptCommands`kept as it is: see \`devcluster status\` and \`devcluster logs\`, then \`${downCommand(record.name, existing)}\``,
    );
}

/** Removes what a failed `up` has created. Whatever can't be removed is reported, and left for `down`. */
async function rollBack(context: ClusterContext, record: ClusterRecord, existing: 'nothing' | 'data'): Promise<void> {
  const keepData = existing === 'data';
  const latestRecord = await context.records.read(record.name).catch(fallBackTo(undefined));
  const title = `Removing the failed cluster${keepData ? ', except for its data' : ''}`;
  const remove = async () => {
    const failedRecord = latestRecord ?? record;
    if (!keepData) {
      await (await context.runtime(failedRecord.runtime)).remove(record.name, { keepData });
      return context.records.remove(record.name);
    }
    await removeKeepingData(context, failedRecord);
    // The kept data is where it was before, even if this `up` has tried another Docker daemon.
    await context.records.write({ ...failedRecord, dockerDaemon: record.dockerDaemon, phase: 'kept' });
  };
  try {
    await runStep(context.progress, latestRecord?.plan && title, remove, { describeError: messageOf });
  } catch {
    context.progress.warn(`something may be left; run \`${downCommand(record.name, existing)}\``);
  }
}

/** Removes what a successful `up` has created, unless another command has replaced the cluster since. */
export async function undoUp(
  context: ClusterContext,
  { record, existing }: { record: ClusterRecord; existing: ExistingState },
): Promise<void> {
  if (existing === 'cluster') return;
  const onlyIf = async () => {
    const latestRecord = await context.records.read(record.name);
    return latestRecord?.id === record.id && latestRecord.phase === 'up';
  };
  await down(context, record.name, { keepData: existing === 'data', wait: true, onlyIf });
}

/** Says what `undoUp` does, as the end of a sentence. It returns undefined if that leaves the cluster as it is. */
export function describeUndo(existing: ExistingState): string | undefined {
  if (existing === 'cluster') return undefined;
  return existing === 'data' ? 'removes the cluster, but keeps its data' : 'removes the new cluster';
}

/** The command that removes what an `up` has created, and no data from before. */
function downCommand(name: string, existing: ExistingState): string {
  return adaptCommands`devcluster down${existing === 'nothing' ? '' : ' --keep-data'} -c ${name}`;
}
