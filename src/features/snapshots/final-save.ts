// Saves all data of a cluster that `down` is about to remove, or none.

import { settlesWithin } from '#support/async/deadline';
import { untilAborted } from '#support/async/promises';
import { adaptCommands } from '#support/command-lines';
import { isTerminated } from '#support/processes/aborting-signal';
import { formatByteSize } from '#support/text/byte-size';
import type { OpenCluster } from '../../cluster/context.ts';
import type { ClusterData } from '../../cluster/data/stored-data.ts';
import type { OperationContext } from '../context.ts';
import { listSnapshotsOfDown } from './down-snapshots.ts';
import { type FinalSave, runSaveSteps, type SavedData } from './internal/down/save-steps.ts';
import { restartWriters } from './internal/down/stop-writers.ts';
import { createManifestHeader } from './internal/manifest.ts';
import { openSnapshotStore, type SnapshotStore } from './store.ts';

export type { SavedData };

/** After SIGTERM, a step that waits for a node is left behind after this time. */
const windDownMs = 1000;
/** `down` names `prune` once a project has more of its snapshots than this. */
const unremarkableCount = 3;

/**
 * The caller holds the cluster's lock. Ctrl-C starts the nodes again.
 * @param isShared whether another checkout uses the cluster
 * @returns undefined if no volume has files once the nodes have stopped
 * @throws the reason why something can't be saved, or that of the signal; no snapshot is left then
 */
export async function saveFinalSnapshots(
  context: OperationContext,
  cluster: OpenCluster,
  { data, isShared, isNamed }: { data: ClusterData; isShared: boolean; isNamed: boolean },
): Promise<SavedData | undefined> {
  const { record } = cluster;
  // Once the record is gone, -c alone doesn't tell which project a worktree's cluster belonged to.
  const store = openSnapshotStore(context.env, isNamed ? record.name : (record.worktreeOf ?? record.name), record.name);
  const origin = isShared ? { isAutomatic: true } : { undo: {} };
  const header = createManifestHeader({ cluster: record.name, ...origin });
  const saved: SavedData = { snapshot: undefined, trashSnapshots: [], bytes: 0 };
  const save: FinalSave = { context, cluster, store, header, stoppedUnits: [], disks: [], saved };
  const listNames = () => [...(saved.snapshot ? [saved.snapshot] : []), ...saved.trashSnapshots];
  const saving = runSaveSteps(save, data);
  try {
    await untilAborted(saving, context.signal);
  } catch (error) {
    const { signal } = context;
    await (isTerminated(signal) ? settlesWithin(saving, windDownMs) : saving.catch(() => {}));
    for (const name of listNames()) store.remove(name);
    if (!signal.aborted) throw error;
    await Promise.all(save.disks.map((disk) => disk.close()));
    if (!isTerminated(signal)) await restartWriters(save);
    throw signal.reason;
  }
  if (listNames().length === 0) return undefined;
  await suggestPrune(context, store);
  return saved;
}

async function suggestPrune({ progress }: OperationContext, store: SnapshotStore): Promise<void> {
  const snapshots = await listSnapshotsOfDown(store);
  if (snapshots.length <= unremarkableCount) return;
  const size = formatByteSize(snapshots.reduce((sum, { bytes }) => sum + bytes, 0));
  progress.note(
    adaptCommands`\`down\` has left ${String(snapshots.length)} snapshots (${size}); \`devcluster prune\` offers to remove them.`,
  );
}
