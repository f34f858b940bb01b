// Saves as much of the nodes' disks as it can, since `down` deletes the rest.

import type { SnapshotStore } from '../store.ts';
import type { DiskInventory, DiskVolume } from './disk-inventory.ts';
import { chooseFinalName, firstLineOf } from './rescue.ts';
import { type DiskSave, saveDiskRemoval, saveDiskVolumes, UnreadableDataError } from './save-from-disks.ts';

export interface InventoryCopy {
  snapshot: string | undefined;
  trashSnapshots: string[];
  bytes: number;
  /** `data` names what is missing, within a sentence. */
  failures: { data: string; reason: string }[];
}

export interface InventorySave extends DiskSave {
  store: SnapshotStore;
  /** Is filled in as the snapshots are written, so that the caller can remove them after Ctrl-C. */
  copy: InventoryCopy;
}

/** @throws only if the command is interrupted */
export async function saveInventory(save: InventorySave, { volumes, removals }: DiskInventory): Promise<void> {
  const { store, copy } = save;
  const name = chooseFinalName(store, save.record);
  await saveReadableApps(save, volumes, name);
  for (const removal of removals) {
    const removalName = `${name}-trash-${removal.id}`;
    try {
      copy.bytes += await saveDiskRemoval(save, removal, store.pathOf(removalName));
      copy.trashSnapshots.push(removalName);
    } catch (error) {
      recordFailure(save, `the trash with the data of ${removal.app}`, error);
    }
  }
}

/** A part of an app's volumes isn't consistent, so an unreadable file leaves out its whole app. */
async function saveReadableApps(save: InventorySave, volumes: readonly DiskVolume[], name: string): Promise<void> {
  if (!volumes.some(({ hasFiles }) => hasFiles)) return;
  try {
    save.copy.bytes += await saveDiskVolumes(save, volumes, save.store.pathOf(name));
    save.copy.snapshot = name;
  } catch (error) {
    const apps = error instanceof UnreadableDataError ? [error.app] : [...new Set(volumes.map(({ app }) => app))];
    recordFailure(save, `the volumes of ${apps.join(', ')}`, error);
    const remaining = volumes.filter(({ app }) => !apps.includes(app));
    await saveReadableApps(save, remaining, name);
  }
}

function recordFailure({ context, copy }: InventorySave, data: string, error: unknown): void {
  context.signal.throwIfAborted();
  copy.failures.push({ data, reason: firstLineOf(error) });
}
