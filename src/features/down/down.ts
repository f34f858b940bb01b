// The rule of `down`: it saves a snapshot first. If it can't save everything, it keeps the data and fails. --yes skips
// the snapshot. The rule is the same in a terminal, in a pipe and in CI.
//
// Keeping the data would be simpler, but scripts rely on `down` and `up` giving an empty cluster. Ctrl-C comes from a
// person who wants the cluster back, so it starts the nodes again. SIGTERM and SIGHUP come from a program that may soon
// send SIGKILL, so they kill the nodes, and keep the data in place.

import { withOutcome } from '#support/errors';
import { isTerminated } from '#support/processes/aborting-signal';
import { type ClusterContext, connectToCluster } from '../../cluster/context.ts';
import type { DaemonMismatch } from '../../cluster/daemon/mismatch.ts';
import { listAgents } from '../../cluster/data/agents/choose.ts';
import { readDataToDelete } from '../../cluster/data/inventory.ts';
import { mayGetFiles, mayHaveData, mayHaveFiles } from '../../cluster/data/stored-data.ts';
import { mayHaveUnrecordedData } from '../../cluster/data/unrecorded-data.ts';
import { down, isSavedForRemoval } from '../../cluster/down.ts';
import { findOwnerFolder } from '../../cluster/state/checkouts.ts';
import { assertOwnStateFolder, type ClusterRecord, isPlanned } from '../../cluster/state/record.ts';
import { awaitOnInterrupt, type OperationContext } from '../context.ts';
import type { SavedData } from '../snapshots/final-save.ts';
import { openHandover } from './handover.ts';
import { keepUnsourcedSecrets, type ReadSecretSources } from './keep-secrets.ts';

export interface DownRequest {
  name: string;
  keepsData: boolean;
  /** Whether --yes is given. */
  isConfirmed: boolean;
  /** Whether another checkout uses the cluster. Nobody there has agreed to lose its data, so --yes doesn't count. */
  isShared: boolean;
  /** Whether -c or --all has selected the cluster, which the way back then does too. */
  isNamed: boolean;
  /** Whether -c itself has named the cluster. With --yes, that deletes a cluster whose owner is unknown. */
  isNamedAlone?: boolean;
  /** Whether to wait for another command that is changing the cluster. */
  wait: boolean;
  readSecretSources?: ReadSecretSources | undefined;
  /** Words the message for a removal that fails or is interrupted once the data is saved. */
  describeWayBack(saved: SavedData): string;
}

export interface Removal {
  name: string;
  /** Whether there was a cluster, and not only kept data. */
  removed: boolean;
  /** Whether only the data of an earlier `down --keep-data` was left. */
  wasKept?: boolean;
  /** Whether the data stays in place for the next `up`. */
  isDataKept: boolean;
  /** Is set if the data is kept because it couldn't be saved. */
  failure?: { cause: unknown };
  saved?: SavedData | undefined;
  /** The secrets that the next `up` gets. */
  keptSecrets?: string[];
  /** Whether --yes has deleted the secrets that an earlier `down` had kept. */
  deletesKeptSecrets?: boolean;
  /** Is set if another Docker daemon has, or may have, parts of the cluster. */
  leftBehind?: DaemonMismatch;
  /** Whether Docker may still have the cluster, since it was unavailable. */
  isUnconfirmed?: boolean;
}

/** Removes a cluster. If its data can't be saved, the result has a `failure`, and the data is kept. */
export async function runDown(
  context: OperationContext,
  clusters: ClusterContext,
  request: DownRequest,
): Promise<Removal> {
  const { name, keepsData, wait } = request;
  const removal: Removal = { name, removed: false, isDataKept: keepsData };
  let wayBack: string | undefined;
  const beforeDeletingData = async (record: ClusterRecord | undefined) => {
    Object.assign(removal, { wasKept: record?.phase === 'kept' }, await rescue(context, clusters, request, record));
    wayBack = removal.saved && request.describeWayBack(removal.saved);
    // From here on, Ctrl-C can't keep the data any more.
    if (wayBack) context.interruptMessages?.add(wayBack);
    return { keepData: removal.isDataKept };
  };
  const removing = down(clusters, name, {
    keepData: keepsData,
    isNamed: request.isNamedAlone === true && request.isConfirmed && !keepsData,
    wait,
    beforeDeletingData,
    onLeftBehind: (mismatch) => Object.assign(removal, { leftBehind: mismatch }),
    onDockerSkipped: () => Object.assign(removal, { isUnconfirmed: true }),
  });
  try {
    // Ctrl-C lets the tasks finish writing, and the removal end.
    return Object.assign(removal, { removed: await awaitOnInterrupt(context, removing) });
  } catch (error) {
    throw wayBack ? withOutcome(error, wayBack) : error;
  } finally {
    if (wayBack) context.interruptMessages?.delete(wayBack);
  }
}

/** Saves what the removal would delete. The caller holds the cluster's lock. @throws only after Ctrl-C */
async function rescue(
  context: OperationContext,
  clusters: ClusterContext,
  request: DownRequest,
  record: ClusterRecord | undefined,
): Promise<Partial<Removal>> {
  if (record?.owner) return {};
  const handover = openHandover(context.env, request.name);
  if (request.isConfirmed && !request.isShared) {
    const deletesKeptSecrets = (await handover.secrets.list()).length > 0;
    await handover.remove();
    return { deletesKeptSecrets };
  }
  try {
    const outcome = await saveVolumes(context, clusters, request, record);
    if (outcome.isDataKept) return outcome;
    const keptSecrets = await keepUnsourcedSecrets(context, request, record, handover.secrets);
    const snapshot = outcome.saved?.snapshot ?? handover.read().snapshot;
    if (outcome.saved || keptSecrets.length > 0)
      await handover.write({
        projectFolder: record && findOwnerFolder(record),
        configFolders: record?.configFolders,
        repository: record?.repository,
        snapshot,
      });
    if (record && outcome.saved) {
      const dockerDaemon = (await clusters.runtime(record.runtime)).docker?.daemons.current;
      await clusters.records.write({ ...record, dockerDaemon, phase: 'kept', isSavedForRemoval: true });
    }
    return { ...outcome, keptSecrets };
  } catch (cause) {
    const { signal } = context;
    if (isTerminated(signal)) await killNodes(clusters, record);
    else if (signal.aborted) throw withOutcome(signal.reason, 'Nothing was removed.');
    return { isDataKept: true, failure: { cause } };
  }
}

/** @throws if anything can't be saved */
async function saveVolumes(
  context: OperationContext,
  clusters: ClusterContext,
  { name, isShared, isNamed }: DownRequest,
  record: ClusterRecord | undefined,
): Promise<Pick<Partial<Removal>, 'saved' | 'isDataKept'>> {
  // An earlier `down` was killed during the deletion, so only its snapshot is whole.
  if (await isSavedForRemoval(clusters, record)) return {};
  if (!isPlanned(record)) {
    if (await mayHaveUnrecordedData(clusters, name)) throw new Error('Its record is missing or damaged');
    return {};
  }
  const cluster = await connectToCluster(clusters, record);
  const { paths } = clusters.records;
  const data = await readDataToDelete(cluster, { paths, signal: clusters.signal });
  if (!mayHaveData(data, record.phase === 'stopped' || record.phase === 'kept' ? mayHaveFiles : mayGetFiles)) return {};
  // The other checkout's next `up` finds kept data, and the volumes of upstream agents, where it has left them.
  const isUpstream = !listAgents({ ...cluster, plan: record.plan }).every((agent) => agent.keepsDestroyedVolumes);
  if (isShared && (record.phase === 'kept' || isUpstream)) return { isDataKept: true };
  await assertOwnStateFolder(paths);
  // Most clusters have no data, so the save is only loaded now.
  const { saveFinalSnapshots } = await import('../snapshots/final-save.ts');
  return { saved: await saveFinalSnapshots(context, cluster, { data, isShared, isNamed }) };
}

/** SIGKILL may follow SIGTERM before tasks have had their time. The removal ends a node that can't be killed here. */
async function killNodes(clusters: ClusterContext, record: ClusterRecord | undefined): Promise<void> {
  if (!isPlanned(record) || record.phase === 'kept') return;
  const runtime = await clusters.runtime(record.runtime);
  await Promise.allSettled(record.plan.nodes.map((node) => runtime.kill(record.plan, node)));
}
