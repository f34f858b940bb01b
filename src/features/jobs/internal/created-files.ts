// Finds the files that jobs have created in the project's folder, such as SQLite's, whether git ignores them or not.
import { existsSync, lstatSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { valueOr } from '#support/errors';
import { withoutIgnoreMatches } from '../../checkout/ignored.ts';

/** Both limits leave out the deepest files. */
const [maxFolders, maxFiles] = [20_000, 1000];
const skippedFolders = ['.git', 'node_modules'];
/** Python, SQLite, editors and running apps create and delete these by themselves. */
const temporaryName = /^(__pycache__|\.DS_Store)$|^\.?#|(-(journal|wal|shm)|\.(sw[a-p]|tmp|lock|pid|sock|log)|~)$/;
/** A migration doesn't write to a database that is up to date, although an earlier cluster's job has created it. */
const databaseName = /\.(db|sqlite3?)$/;

/**
 * Lists the files and folders that were created since then, and those of earlier runs that are still there.
 * @returns paths within the folder
 */
export function listCreatedFiles(root: string, sinceMs: number, earlier: readonly string[] = []): string[] {
  const readStats = (path: string) => valueOr(() => lstatSync(join(root, path)), undefined);
  const created = new Set(earlier.filter((path) => existsSync(join(root, path))));
  const folders = [''];
  for (const folder of folders) {
    // A new file changes its folder's time, so the files of the other folders needn't be looked at.
    const hasNews = (readStats(folder)?.mtimeMs ?? 0) >= sinceMs;
    for (const entry of valueOr(() => readdirSync(join(root, folder), { withFileTypes: true }), [])) {
      if (temporaryName.test(entry.name)) continue;
      const path = join(folder, entry.name);
      const isNew = hasNews && (readStats(path)?.birthtimeMs ?? 0) >= sinceMs;
      if ((isNew || databaseName.test(entry.name)) && existsSync(join(root, path))) created.add(path);
      if (entry.isDirectory() && !skippedFolders.includes(entry.name) && folders.length < maxFolders)
        folders.push(path);
    }
  }
  return [...created].slice(0, maxFiles);
}

export function isAnyGone(root: string, paths: readonly string[]): boolean {
  return paths.some((path) => !existsSync(join(root, path)));
}

/** Lists the files that were written since then, even if they have their former content again, as after a `git stash`. */
export function listTouchedFiles(root: string, paths: Iterable<string>, sinceMs: number): string[] {
  const isTouched = (path: string) => valueOr(() => lstatSync(join(root, path)).ctimeMs >= sinceMs, false);
  return withoutIgnoreMatches([...paths].filter(isTouched).map((path) => join(root, path)));
}
