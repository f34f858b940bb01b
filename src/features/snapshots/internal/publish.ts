// Writes a snapshot's file under a temporary name, and gives it its real name once it is complete.
import { existsSync, linkSync, renameSync, statfsSync } from 'node:fs';
import { dirname } from 'node:path';
import { DevclusterError, messageOf, systemCode } from '#support/errors';
import { findNearestExisting, makeFolder } from '#support/files/file-io';
import { openJournal, removePartialSnapshot } from '../../../cluster/state/snapshot-journal.ts';
import type { StatePaths } from '../../../runtime/paths.ts';
import { assertFreeSpace } from './copying.ts';
import { createSnapshotWriter, type SnapshotWriter } from './file.ts';

export interface SnapshotTarget {
  path: string;
  /** Is called if the file exists, before it is replaced. It may throw. */
  onExisting?: () => void;
}

/**
 * The caller holds the cluster's lock. The journal names the partial file in case of a kill, and keeps whatever else it has.
 * @param fill writes the whole content, and returns the file's size
 * @throws DevclusterError DISK_FULL or FILE_NOT_WRITABLE
 */
export async function writeSnapshot(
  { paths, cluster }: { paths: StatePaths; cluster: string },
  target: SnapshotTarget & { expectedBytes: number },
  fill: (writer: SnapshotWriter) => Promise<number>,
): Promise<number> {
  const { path } = target;
  assertSpaceForFile(path, target.expectedBytes);
  // The clusters of several worktrees may save under the same name at once.
  const partialFile = `${path}.${cluster}.partial`;
  const journal = openJournal(paths, cluster);
  const earlier = journal.read();
  removePartialSnapshot(paths, cluster);
  journal.write({ command: 'save', apps: [], ...earlier, partialFile });
  try {
    await makeFolder(dirname(path));
    const writer = createSnapshotWriter(partialFile);
    const bytes = await fill(writer).finally(writer.close);
    publishFile(partialFile, target);
    return bytes;
  } catch (error) {
    throw toWriteError(error, path);
  } finally {
    removePartialSnapshot(paths, cluster);
    if (!earlier) journal.remove();
  }
}

function assertSpaceForFile(path: string, bytes: number): void {
  const folder = findNearestExisting(dirname(path));
  const { bavail, bsize } = statfsSync(folder);
  assertFreeSpace(bytes, bavail * bsize, `the disk of ${folder}`);
}

/** A link is tried first because, unlike a rename, it can't replace a file that has appeared meanwhile. */
function publishFile(partialFile: string, { path, onExisting }: SnapshotTarget): void {
  try {
    linkSync(partialFile, path);
  } catch {
    // Either the name is taken, or the file system has no links.
    if (existsSync(path)) onExisting?.();
    renameSync(partialFile, path);
  }
}

function toWriteError(error: unknown, path: string): unknown {
  const code = error instanceof DevclusterError ? undefined : systemCode(error);
  if (code === undefined) return error;
  const isFull = ['ENOSPC', 'EDQUOT', 'EFBIG'].includes(code);
  return new DevclusterError(
    isFull ? 'missing' : 'usage',
    isFull ? 'DISK_FULL' : 'FILE_NOT_WRITABLE',
    `Can't write ${path}: ${isFull && code !== 'EFBIG' ? 'the disk is full' : messageOf(error)}`,
    {
      hint: `${isFull ? 'Free some space' : "Check the folder's permissions"}, or save to another place with --file.`,
      cause: error,
    },
  );
}
