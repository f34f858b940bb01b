// Finds out whether a live folder is still the one that a task has mounted. A mount stays with the folder that it was made
// of, whatever takes that folder's path later. Nothing records which folder that was, so this compares the file system's
// times with the task's start. It misses an older folder that was renamed into place and has got or lost a file since.
import { lstatSync, realpathSync, type Stats, statSync } from 'node:fs';
import { dirname } from 'node:path';
import { valueOr } from '#support/errors';

export type LiveFolderState = 'mounted' | 'gone' | 'replaced' | 'possibly-replaced';

/** The times of a folder or a link, in milliseconds since 1970. */
interface PathTimes {
  isLink: boolean;
  /** Is undefined if the file system has no birth times. */
  birthtimeMs: number | undefined;
  ctimeMs: number;
  mtimeMs: number;
  parentMtimeMs: number;
}

export interface LiveFolderTimes {
  folder: PathTimes;
  /** All folders and links on the way to the folder. */
  route: readonly PathTimes[];
}

/**
 * @param times undefined if there is no such folder
 * @param startedMs the start of the app's oldest task, or Infinity without a task
 */
export function judgeLiveFolder(times: LiveFolderTimes | undefined, startedMs: number): LiveFolderState {
  if (!times) return 'gone';
  const { folder, route } = times;
  if (folder.birthtimeMs !== undefined && folder.birthtimeMs > startedMs) return 'replaced';
  // Whatever takes a path changes both its own ctime and its parent's mtime.
  const mayBeNew = ({ ctimeMs, parentMtimeMs }: PathTimes) => ctimeMs > startedMs && parentMtimeMs > startedMs;
  if (folder.birthtimeMs === undefined && mayBeNew(folder)) return 'possibly-replaced';
  // A save in a folder changes its mtime along with its ctime, whereas a rename changes only its ctime.
  const mayBeSwapped = (each: PathTimes) => mayBeNew(each) && (each.isLink || each.ctimeMs > each.mtimeMs);
  return [folder, ...route].some(mayBeSwapped) ? 'possibly-replaced' : 'mounted';
}

/** @returns undefined if the path doesn't lead to a folder */
export function readLiveFolderTimes(path: string): LiveFolderTimes | undefined {
  return valueOr(() => {
    const realPath = realpathSync(path);
    if (!statSync(realPath).isDirectory()) return undefined;
    const route = new Set([...listPrefixes(path), ...listPrefixes(realPath)]);
    return { folder: readPathTimes(realPath), route: [...route].map(readPathTimes) };
  }, undefined);
}

const listPrefixes = (path: string): string[] => (dirname(path) === path ? [] : [path, ...listPrefixes(dirname(path))]);

function readPathTimes(path: string): PathTimes {
  const stats = lstatSync(path);
  return {
    isLink: stats.isSymbolicLink(),
    birthtimeMs: hasBirthTime(stats) ? stats.birthtimeMs : undefined,
    ctimeMs: stats.ctimeMs,
    mtimeMs: stats.mtimeMs,
    parentMtimeMs: statSync(dirname(path)).mtimeMs,
  };
}

/** Where Node.js can't read birth times, it reports 0, or the ctime for every file including the root folder. */
function hasBirthTime(stats: Stats): boolean {
  return stats.birthtimeMs > 0 && [stats, statSync('/')].some(({ birthtimeMs, ctimeMs }) => birthtimeMs !== ctimeMs);
}
