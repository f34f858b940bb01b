// Saves the user's undo of a `down` while nodes are down. It reads the volumes where they lie, so no task starts.

import type { OpenCluster } from '../../cluster/context.ts';
import { findClusterFolder } from '../../cluster/state/checkouts.ts';
import type { UnitStatus } from '../../runtime/types.ts';
import type { OperationContext } from '../context.ts';
import { type DiskInventory, readDiskInventory, withDisks } from './internal/disk-inventory.ts';
import { createManifestHeader } from './internal/manifest.ts';
import {
  assertGapsAccepted,
  chooseFinalName,
  firstLineOf,
  type Rescue,
  removeObsoleteSnapshots,
} from './internal/rescue.ts';
import { type DiskSave, saveDiskRemoval, saveDiskVolumes } from './internal/save-from-disks.ts';
import { restartUnits, selectUnitsToStop, stopUnits } from './internal/stop-writers.ts';
import type { SnapshotStore } from './store.ts';

interface StoppedSaveRequest {
  store: SnapshotStore;
  /** The user has been told that this data won't be saved. */
  gaps: readonly string[];
  /** Is called if the save has failed. @throws if the user interrupts the command to keep the data */
  confirmLoss: (reason: string) => Promise<void>;
}

/** The caller holds the cluster's lock. @throws only if the command is interrupted */
export async function saveStoppedNodes(
  context: OperationContext,
  cluster: OpenCluster,
  { store, gaps, confirmLoss }: StoppedSaveRequest,
): Promise<Rescue> {
  const { record } = cluster;
  const undo = { folder: findClusterFolder(record), isOfStoppedNodes: true };
  const header = createManifestHeader({ cluster: record.name, undo });
  const written: string[] = [];
  let stopped: UnitStatus[] = [];
  let rescue: Rescue;
  try {
    rescue = await withDisks(context, cluster, async (disks) => {
      const before = await readDiskInventory(context, cluster, disks);
      stopped = await selectUnitsToStop(
        cluster,
        before.volumes.map(({ node }) => node),
      );
      context.signal.throwIfAborted();
      await stopUnits(context, cluster, stopped);
      // A task may write its first file when it stops.
      const inventory = stopped.length > 0 ? await readDiskInventory(context, cluster, disks) : before;
      assertGapsAccepted(inventory.gaps, gaps);
      return saveInventory({ context, record, disks, header }, inventory, { store, written });
    });
    context.signal.throwIfAborted();
  } catch (error) {
    try {
      for (const name of written) store.remove(name);
      context.signal.throwIfAborted();
      await confirmLoss(firstLineOf(error));
      return { kind: 'abandoned' };
    } catch (interruption) {
      await restartUnits(context, cluster, stopped);
      throw interruption;
    }
  }
  if (rescue.kind === 'saved') await removeObsoleteSnapshots(context, store, header);
  return rescue;
}

/** @param written collects the names of the snapshots as they are saved */
async function saveInventory(
  save: DiskSave,
  { volumes, removals, gaps }: DiskInventory,
  { store, written }: { store: SnapshotStore; written: string[] },
): Promise<Rescue> {
  const name = chooseFinalName(store, save.record);
  const snapshot = volumes.some(({ hasFiles }) => hasFiles) ? name : undefined;
  let bytes = 0;
  if (snapshot) {
    written.push(snapshot);
    bytes += await saveDiskVolumes(save, volumes, store.pathOf(snapshot));
  }
  for (const removal of removals) {
    const removalName = `${name}-trash-${removal.id}`;
    written.push(removalName);
    bytes += await saveDiskRemoval(save, removal, store.pathOf(removalName));
  }
  if (written.length === 0) return { kind: 'unneeded' };
  return { kind: 'saved', snapshot, trashSnapshots: written.filter((each) => each !== snapshot), bytes, gaps };
}
