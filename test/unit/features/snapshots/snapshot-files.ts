// Snapshot files for tests.
import { Readable } from 'node:stream';
import { endOfArchive } from '#support/tar/header';
import { createSnapshotWriter } from '../../../../src/features/snapshots/internal/file.ts';
import {
  createManifestHeader,
  type ManifestHeader,
  type SavedApp,
} from '../../../../src/features/snapshots/internal/manifest.ts';
import { volumeOf } from '../fake-data-cluster.ts';

/** Writes a snapshot with the id `saved`, in which each app has one empty volume. */
export async function writeSnapshotFile(
  path: string,
  ids: readonly string[],
  header: Partial<ManifestHeader> = {},
): Promise<string> {
  const writer = createSnapshotWriter(path);
  const apps: SavedApp[] = [];
  for (const id of ids) {
    const member = await writer.addVolume(Readable.from([endOfArchive]));
    apps.push({ id, running: 1, instances: [{ volumes: [{ ...member, id: volumeOf(id), name: 'data', bytes: 0 }] }] });
  }
  await writer
    .finish({ ...createManifestHeader({ cluster: 'demo', id: 'saved', ...header }), apps })
    .finally(writer.close);
  return path;
}
