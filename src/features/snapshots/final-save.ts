// Saves as much as it can of a cluster that `down` is about to remove, and reports what it couldn't save. Most clusters
// have no data, so the steps of the save are only loaded once the inventory shows some.

import { settlesWithin } from '#support/async/deadline';
import { untilAborted } from '#support/async/promises';
import type { ClusterContext, OpenCluster } from '../../cluster/context.ts';
import { readDataToDelete } from '../../cluster/data/inventory.ts';
import {
  type ClusterData,
  mayGetFiles,
  mayHaveData,
  mayHaveFiles,
  mayHaveVolumes,
} from '../../cluster/data/stored-data.ts';
import { mayHaveUnrecordedData } from '../../cluster/data/unrecorded-data.ts';
import { findClusterFolder } from '../../cluster/state/checkouts.ts';
import type { ClusterRecord } from '../../cluster/state/record.ts';
import { statePaths } from '../../runtime/paths.ts';
import type { OperationContext } from '../context.ts';
import {
  createFailedSave,
  type FinalSnapshotKind,
  isTerminated,
  listSavedSnapshots,
  type SavedData,
  type SaveOutcome,
} from './down-snapshots.ts';
import { type FinalSave, firstLineOf } from './internal/down/save-state.ts';
import { openExpiringStore, openSnapshotStore } from './store.ts';

/** After SIGTERM, a step that waits for a killed node is left behind after this time. */
const windDownMs = 1000;

export interface FinalSnapshots extends SaveOutcome {
  saved: SavedData;
  /** The project's folder, in which `up` brings the apps back. */
  folder?: string | undefined;
  /** Removes the new snapshots. */
  discard(): void;
  /** Removes the earlier snapshots of `down` that the new ones displace. */
  removeOlderSnapshots(): Promise<void>;
}

const createEmptyData = (): SavedData => ({ snapshot: undefined, trashSnapshots: [], bytes: 0 });

function withoutSnapshots(outcome: SaveOutcome): FinalSnapshots {
  return { ...outcome, saved: createEmptyData(), discard() {}, async removeOlderSnapshots() {} };
}

/** Without a plan, nothing can be saved, so any data is a failure. */
export async function reportUnrecordedData(
  { signal }: OperationContext,
  clusters: ClusterContext,
  name: string,
): Promise<FinalSnapshots> {
  if (!(await mayHaveUnrecordedData(clusters, name)))
    return withoutSnapshots({ hasSnapshot: false, gaps: [], failures: [] });
  const outcome = createFailedSave('Its record is missing or damaged');
  return withoutSnapshots({ ...outcome, isTerminated: isTerminated(signal) });
}

/**
 * The caller holds the cluster's lock. Ctrl-C undoes the save. SIGTERM and SIGHUP kill the nodes, and drop the copy.
 * @throws only after Ctrl-C
 */
export async function saveFinalSnapshots(
  context: OperationContext,
  cluster: OpenCluster,
  kind: FinalSnapshotKind,
): Promise<FinalSnapshots> {
  const { env, signal } = context;
  const { name, worktreeOf } = cluster.record;
  const store = kind === 'expiring' ? openExpiringStore(env, name) : openSnapshotStore(env, worktreeOf ?? name);
  const saved = createEmptyData();
  const save: FinalSave = { context, cluster, kind, store, stoppedUnits: [], disks: [], saved, failures: [] };
  const saving = saveAnyData(save).catch((error: unknown) => {
    save.failures.push({ data: 'the rest of the data', reason: firstLineOf(error) });
  });
  await untilAborted(saving, signal).catch(async () => {
    if (!isTerminated(signal)) return saving;
    await killNodes(cluster);
    await settlesWithin(saving, windDownMs);
  });
  if (!signal.aborted) return summarizeSave(save);
  discardSnapshots(save);
  await Promise.all(save.disks.map((disk) => disk.close()));
  if (isTerminated(signal))
    return withoutSnapshots({ ...createFailedSave(firstLineOf(signal.reason)), isTerminated: true });
  await (await import('./internal/down/stop-writers.ts')).restartWriters(save);
  throw signal.reason;
}

/** The removal that follows ends a node that can't be killed here. */
async function killNodes({ record: { plan, phase }, runtime }: OpenCluster): Promise<void> {
  if (phase !== 'kept') await Promise.allSettled(plan.nodes.map((node) => runtime.kill(plan, node)));
}

async function saveAnyData(save: FinalSave): Promise<void> {
  const { context, cluster, kind } = save;
  const data = await readDataToDelete(cluster, { paths: statePaths(context.env), signal: context.signal });
  if (!needsSave(cluster.record, kind, data)) return;
  const { runSaveSteps } = await import('./internal/down/save-steps.ts');
  await runSaveSteps(save, data);
}

function needsSave({ phase, runtime }: ClusterRecord, kind: FinalSnapshotKind, data: ClusterData): boolean {
  const isDown = phase === 'stopped' || phase === 'kept';
  if (mayHaveData(data, isDown ? mayHaveFiles : mayGetFiles)) return true;
  // Another checkout's scripts rely on a snapshot of empty volumes and on kept data, unless local nodes are stopped.
  if (kind !== 'shared' || (isDown && runtime === 'process')) return false;
  return phase === 'kept' || mayHaveVolumes(data.nodes);
}

function summarizeSave(save: FinalSave): FinalSnapshots {
  const { context, cluster, kind, store, header, saved, coverage } = save;
  const failures = [...(coverage?.failures ?? []), ...save.failures];
  return {
    hasSnapshot: listSavedSnapshots(saved).length > 0,
    gaps: coverage?.gaps ?? [],
    failures,
    hasNoAppData: save.hasNoAppData === true,
    saved,
    folder: findClusterFolder(cluster.record),
    discard: () => discardSnapshots(save),
    async removeOlderSnapshots() {
      // An earlier snapshot may have the only copy of what a failed one lacks.
      if (!header || failures.length > 0 || kind === 'expiring') return;
      await (await import('./internal/down/obsolete-snapshots.ts')).removeObsoleteSnapshots(context, store, header);
    },
  };
}

function discardSnapshots({ store, saved }: FinalSave): void {
  for (const name of listSavedSnapshots(saved)) store.remove(name);
}
