// Writes a snapshot's file under a temporary name, and gives it its real name once it is complete.
import { existsSync, linkSync, renameSync } from 'node:fs';
import { statfs } from 'node:fs/promises';
import { dirname } from 'node:path';
import type { Journal } from '../../../cluster/state/snapshot-journal.ts';
import { DevclusterError, messageOf, systemCode, valueOr, withOutcome } from '../../../support/errors.ts';
import { findNearestExisting, makeFolder } from '../../../support/files/file-io.ts';
import { assertFreeSpace, type Session } from '../session.ts';
import { createSnapshotWriter, type SnapshotWriter } from './file.ts';
import { finishJournal, runToEnd, runUndoably, withLockedApps } from './recovery.ts';

export interface SnapshotTarget {
  path: string;
  /** Is called if the file exists, before it is replaced. It may throw. */
  onExisting?: () => void;
}

export const savedOutcome = 'The snapshot is saved.';

/**
 * @param content `apps` are locked meanwhile, and `bytes` is the expected size
 * @param fill writes the whole content, and returns the file's size
 */
export async function writeSnapshot(
  session: Session,
  target: SnapshotTarget,
  content: { apps: readonly string[]; bytes: number },
  fill: (writer: SnapshotWriter, journal: Journal) => Promise<number>,
): Promise<number> {
  const { path } = target;
  const folder = findNearestExisting(dirname(path));
  const { bavail, bsize } = await statfs(folder);
  assertFreeSpace(content.bytes, bavail * bsize, `the disk of ${folder}`);
  // The clusters of several worktrees may save under the same name at once.
  const partialFile = `${path}.${session.destination.name}.partial`;
  const journal: Journal = { command: 'save', apps: [], partialFile };
  let publishedBytes: number | undefined;
  const write = async () => {
    await makeFolder(dirname(path));
    const writer = createSnapshotWriter(partialFile);
    const bytes = await fill(writer, journal).finally(writer.close);
    publishFile(partialFile, target);
    publishedBytes = bytes;
  };
  await withLockedApps(session, 'save', content.apps, async () => {
    await runUndoably(session, journal, () =>
      write().catch((error: unknown) => Promise.reject(toWriteError(error, path))),
    );
    await runToEnd(session, valueOr(session.journal.read, undefined) ?? journal, finishJournal);
  }).catch((error: unknown) => {
    throw publishedBytes === undefined ? error : withOutcome(error, savedOutcome);
  });
  return publishedBytes!;
}

/** Unlike a rename, a link can't replace a file that has appeared meanwhile. Not every file system has links. */
function publishFile(partialFile: string, { path, onExisting }: SnapshotTarget): void {
  if (valueOr(() => linkSync(partialFile, path), false) !== false) return;
  if (existsSync(path)) onExisting?.();
  renameSync(partialFile, path);
}

export function toWriteError(error: unknown, path: string): unknown {
  const code = error instanceof DevclusterError ? undefined : systemCode(error);
  if (code === undefined) return error;
  const isFull = code === 'ENOSPC' || code === 'EDQUOT';
  return new DevclusterError(
    isFull ? 'missing' : 'usage',
    isFull ? 'DISK_FULL' : 'FILE_NOT_WRITABLE',
    `Can't write ${path}: ${isFull ? 'the disk is full' : messageOf(error)}`,
    {
      hint: `${isFull ? 'Free some space' : "Check the folder's permissions"}, or save to another place with --file.`,
      cause: error,
    },
  );
}
