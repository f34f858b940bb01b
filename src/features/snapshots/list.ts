import { messageOf, valueOr } from '#support/errors';
import { fallBackTo } from '#support/ignored-errors';
import { withSnapshotFile } from './internal/file.ts';
import type { Manifest } from './internal/manifest.ts';
import type { SnapshotStore } from './store.ts';

/** A row of `snapshot list`. A snapshot that can't be opened only has a name and a `problem`. */
export interface ListedSnapshot {
  name: string;
  createdAt?: string;
  /** The cluster that it was saved from. */
  cluster?: string;
  bytes?: number;
  apps?: string[];
  /** Whether `down` has saved it. */
  automatic?: boolean;
  file?: string;
  problem?: string;
}

/** Lists the snapshots of a store, the newest first. */
export async function listSnapshots(store: SnapshotStore): Promise<ListedSnapshot[]> {
  const snapshots: ListedSnapshot[] = [];
  for (const name of store.listNames()) {
    const file = store.pathOf(name);
    snapshots.push(
      await withSnapshotFile(file, async ({ manifest, bytes }) => {
        const { createdAt, cluster, apps, isAutomatic, undo } = manifest;
        const automatic = isAutomatic || undo !== undefined;
        return { name, createdAt, cluster, bytes, apps: apps.map(({ id }) => id), automatic, file };
      }).catch((error: unknown) => ({ name, problem: messageOf(error) })),
    );
  }
  return snapshots.sort((a, b) => (b.createdAt ?? '').localeCompare(a.createdAt ?? ''));
}

/** A manifest, with the name and the size of its file. */
export type StoredManifest = Manifest & { name: string; bytes: number };

/** Reads the manifests of the snapshots that can be opened, the newest first. */
export async function readManifests(store: SnapshotStore): Promise<StoredManifest[]> {
  const manifests: StoredManifest[] = [];
  for (const name of valueOr(store.listNames, []))
    await withSnapshotFile(store.pathOf(name), async ({ manifest, bytes }) =>
      manifests.push({ ...manifest, name, bytes }),
    ).catch(fallBackTo(undefined));
  return manifests.sort((a, b) => b.createdAt.localeCompare(a.createdAt));
}
