// Finds the files that jobs have created in the project's folder, such as SQLite's, whether git ignores them or not.
import { existsSync, lstatSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { valueOr } from '#support/errors';

/** Both limits leave out the deepest files. */
const [maxFolders, maxFiles] = [20_000, 1000];
const skippedFolders = ['.git', 'node_modules'];
/** Python, SQLite, editors and running apps create and delete these by themselves. */
const temporaryName = /^(__pycache__|\.DS_Store)$|^\.?#|(-(journal|wal|shm)|\.(sw[a-p]|tmp|lock|pid|sock|log)|~)$/;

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
      if (hasNews && (readStats(path)?.birthtimeMs ?? 0) >= sinceMs && existsSync(join(root, path))) created.add(path);
      if (entry.isDirectory() && !skippedFolders.includes(entry.name) && folders.length < maxFolders)
        folders.push(path);
    }
  }
  return [...created].slice(0, maxFiles);
}

export function isAnyGone(root: string, paths: readonly string[]): boolean {
  return paths.some((path) => !existsSync(join(root, path)));
}
