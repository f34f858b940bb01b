// Lists a folder with its subfolders. A link is listed, but never entered. The `recursive` option of Node.js' `readdir`
// enters links to folders, so it repeats the tree in a loop, and returns files from anywhere on the machine.
import { type Dirent, readdirSync } from 'node:fs';
import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { systemCode } from '../errors.ts';

export interface TreeEntry {
  /** The path is relative to the listed folder. */
  path: string;
  dirent: Dirent;
}

/** A folder that is missing, or is removed meanwhile, has no entries. @throws if a folder can't be read */
export async function listTree(root: string): Promise<TreeEntry[]> {
  const entries: TreeEntry[] = [];
  const folders = [''];
  for (const folder of folders) {
    const dirents = await readdir(join(root, folder), { withFileTypes: true }).catch(ignoreMissing);
    addEntries({ entries, folders }, folder, dirents);
  }
  return entries;
}

/** The synchronous form of `listTree`. */
export function listTreeSync(root: string): TreeEntry[] {
  const entries: TreeEntry[] = [];
  const folders = [''];
  for (const folder of folders) addEntries({ entries, folders }, folder, readFolderSync(join(root, folder)));
  return entries;
}

function addEntries(walk: { entries: TreeEntry[]; folders: string[] }, folder: string, dirents: Dirent[]): void {
  for (const dirent of dirents) {
    const path = join(folder, dirent.name);
    walk.entries.push({ path, dirent });
    if (dirent.isDirectory()) walk.folders.push(path);
  }
}

function readFolderSync(path: string): Dirent[] {
  try {
    return readdirSync(path, { withFileTypes: true });
  } catch (error) {
    return ignoreMissing(error);
  }
}

function ignoreMissing(error: unknown): Dirent[] {
  if (systemCode(error) === 'ENOENT') return [];
  throw error;
}
