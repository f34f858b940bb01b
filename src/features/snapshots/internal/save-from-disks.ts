// Writes snapshots of the volumes and the trash that lie on the nodes' disks. No task may write to them meanwhile.

import { randomUUID } from 'node:crypto';
import { renameSync } from 'node:fs';
import { dirname } from 'node:path';
import type { PlannedRecord } from '../../../cluster/state/record.ts';
import { openJournal, removePartialSnapshot } from '../../../cluster/state/snapshot-journal.ts';
import { statePaths } from '../../../runtime/paths.ts';
import { messageOf } from '../../../support/errors.ts';
import { makeFolder } from '../../../support/files/file-io.ts';
import { runStep } from '../../../support/steps/run-steps.ts';
import { endOfArchive } from '../../../support/tar/header.ts';
import { groupBy } from '../../../support/values/group-by.ts';
import { readEntryDataInfo } from '../../catalog/data-info.ts';
import type { OperationContext } from '../../context.ts';
import type { Removal } from '../../trash/removals.ts';
import { type Disks, type DiskVolume, inWorkFolder } from './disk-inventory.ts';
import { createSnapshotWriter, type SnapshotWriter } from './file.ts';
import type { ManifestHeader, SavedApp, SavedVolume } from './manifest.ts';
import { toWriteError } from './publish.ts';
import { copyRemoval, describeRemovalStep } from './save-removal.ts';

export interface DiskSave {
  context: OperationContext;
  record: PlannedRecord;
  disks: Disks;
  header: ManifestHeader;
}

export class UnreadableDataError extends Error {
  readonly app: string;

  constructor(app: string, node: string, cause: unknown) {
    super(`Reading the data of ${app} on ${node} failed: ${messageOf(cause)}`, { cause });
    this.app = app;
  }
}

/** @returns the file's size */
export function saveDiskVolumes(save: DiskSave, volumes: readonly DiskVolume[], path: string): Promise<number> {
  return writeFile(save, { path, title: 'copy the volumes' }, async (writer) => {
    const apps: SavedApp[] = [];
    for (const own of groupBy(volumes, ({ app }) => app).values()) apps.push(await copyApp(save, own, writer));
    return apps.sort((a, b) => a.id.localeCompare(b.id));
  });
}

/** @returns the file's size */
export function saveDiskRemoval(save: DiskSave, removal: Removal, path: string): Promise<number> {
  return writeFile(save, { path, title: describeRemovalStep(removal) }, async (writer) => [
    await copyRemoval(removal, writer, async ({ node, id, bytes }) =>
      packFolder(save.disks, { app: removal.app, node, folder: `trash/${id}/data`, hasFiles: bytes !== 0 }),
    ),
  ]);
}

async function copyApp(
  { context, record, disks }: DiskSave,
  appVolumes: readonly DiskVolume[],
  writer: SnapshotWriter,
): Promise<SavedApp> {
  // Of the stopped instances, Marathon first starts the one that ran last.
  const sorted = [...appVolumes].sort((a, b) => Number(b.isActive) - Number(a.isActive) || b.usedAt - a.usedAt);
  const holders = [...groupBy(sorted, ({ instance }) => instance).values()];
  const instances: SavedApp['instances'] = [];
  for (const holder of holders) {
    const volumes: SavedVolume[] = [];
    // A restore takes the archive's size for a volume that wasn't measured.
    for (const each of holder)
      volumes.push({ id: each.id, name: each.name, bytes: 0, ...(await writer.addVolume(packFolder(disks, each))) });
    instances.push({ volumes });
  }
  const { app: id, lastApp } = sorted[0]!;
  const entry = lastApp && (await readEntryDataInfo(lastApp, { runtime: record.plan.runtime, env: context.env }));
  return { id, running: holders.filter((holder) => holder.some(({ isActive }) => isActive)).length, instances, entry };
}

/** The folder of a volume without files may not exist. */
async function* packFolder(
  disks: Disks,
  { app, node, folder, hasFiles }: Pick<DiskVolume, 'app' | 'node' | 'folder' | 'hasFiles'>,
): AsyncGenerator<Buffer> {
  try {
    yield* hasFiles ? disks.get(node)!.packFolder(inWorkFolder(folder)) : [endOfArchive];
  } catch (error) {
    throw new UnreadableDataError(app, node, error);
  }
}

/** The journal names the partial file in case of a kill, and keeps what an interrupted command has left to do. */
async function writeFile(
  { context, record, header }: DiskSave,
  { path, title }: { path: string; title: string },
  copyApps: (writer: SnapshotWriter) => Promise<SavedApp[]>,
): Promise<number> {
  const paths = statePaths(context.env);
  const journal = openJournal(paths, record.name);
  const earlier = journal.read();
  const partialFile = `${path}.${record.name}.partial`;
  const write = async () => {
    await makeFolder(dirname(path));
    const writer = createSnapshotWriter(partialFile);
    const bytes = await copyApps(writer)
      .then((apps) => writer.finish({ ...header, id: randomUUID(), apps }))
      .finally(writer.close);
    renameSync(partialFile, path);
    return bytes;
  };
  removePartialSnapshot(paths, record.name);
  journal.write({ command: 'save', apps: [], ...earlier, partialFile });
  try {
    return await runStep(context.progress, title, write, { signal: context.signal });
  } catch (error) {
    context.signal.throwIfAborted();
    throw error instanceof UnreadableDataError ? error : toWriteError(error, path);
  } finally {
    removePartialSnapshot(paths, record.name);
    if (!earlier) journal.remove();
  }
}
