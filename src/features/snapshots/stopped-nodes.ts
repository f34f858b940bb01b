// Saves the user's undo of a `down` while nodes are down. It reads the volumes where they lie, so no task starts.

import type { OpenCluster } from '../../cluster/context.ts';
import { findClusterFolder } from '../../cluster/state/checkouts.ts';
import type { UnitStatus } from '../../runtime/types.ts';
import type { OperationContext } from '../context.ts';
import { type Disks, locateVolumes, readDiskInventory, withDisks } from './internal/disk-inventory.ts';
import { createManifestHeader } from './internal/manifest.ts';
import { describeGaps, firstLineOf, type Rescue, removeObsoleteSnapshots } from './internal/rescue.ts';
import { findRetiredVolumes } from './internal/retired-volumes.ts';
import { type InventoryCopy, saveInventory } from './internal/save-inventory.ts';
import { restartUnits, selectUnitsToStop, stopUnits } from './internal/stop-writers.ts';
import type { SnapshotStore } from './store.ts';

export interface FailedSave {
  reason: string;
  /** Names the missing data if the rest is saved. */
  unsaved?: readonly string[];
}

interface StoppedSaveRequest {
  store: SnapshotStore;
  /** The user has been told that this data won't be saved. */
  gaps: readonly string[];
  /** Is called if any other data isn't saved. @throws if the user interrupts the command to keep the data */
  confirmLoss: (failure: FailedSave) => Promise<void>;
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
  const copy: InventoryCopy = { snapshot: undefined, trashSnapshots: [], bytes: 0, failures: [] };
  const stopped: UnitStatus[] = [];
  const copyDisks = async (disks: Disks) => {
    const volumes = await locateVolumes(disks);
    const retiredIds = await findRetiredVolumes(cluster, [...volumes.keys()]);
    const writers = await selectUnitsToStop(cluster, [...volumes.values()]);
    context.signal.throwIfAborted();
    stopped.push(...writers);
    await stopUnits(context, cluster, writers);
    const inventory = await readDiskInventory(context, cluster, disks);
    for (const volume of inventory.volumes) if (retiredIds.includes(volume.id)) volume.isActive = false;
    const newGaps = inventory.gaps.filter((gap) => !gaps.includes(gap));
    copy.failures.push(...newGaps.map((data) => ({ data, reason: describeGaps([data]) })));
    await saveInventory({ context, record, disks, header, store, copy }, inventory);
  };
  try {
    await withDisks(context, cluster, copyDisks).catch((error: unknown) =>
      copy.failures.push({ data: "the nodes' disks", reason: firstLineOf(error) }),
    );
    context.signal.throwIfAborted();
    if (copy.failures.length > 0) await confirmLoss(summarizeFailures(copy));
  } catch (interruption) {
    for (const name of listSnapshots(copy)) store.remove(name);
    await restartUnits(context, cluster, stopped);
    throw interruption;
  }
  const { failures, ...saved } = copy;
  if (listSnapshots(copy).length === 0) return { kind: failures.length > 0 ? 'abandoned' : 'unneeded' };
  // An earlier snapshot may have the only copy of what this one lacks.
  if (failures.length === 0) await removeObsoleteSnapshots(context, store, header);
  return { kind: 'saved', ...saved, gaps: [...gaps, ...failures.map(({ data }) => data)] };
}

function listSnapshots({ snapshot, trashSnapshots }: InventoryCopy): string[] {
  return snapshot ? [snapshot, ...trashSnapshots] : trashSnapshots;
}

function summarizeFailures(copy: InventoryCopy): FailedSave {
  const reason = copy.failures.map((failure) => failure.reason).join('. ');
  return listSnapshots(copy).length > 0 ? { reason, unsaved: copy.failures.map(({ data }) => data) } : { reason };
}
