import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { allApps, toDefinitions } from './definition.ts';
import { readDefinitionFiles } from './files.ts';

/** Whether `deploy` would find an app in the folder. One that can't be read has none. */
export function hasDefinitions(folder: string): Promise<boolean> {
  return readDefinitionFiles([folder])
    .then((files) => files.some(({ path, document }) => allApps(toDefinitions(path, document)).length > 0))
    .catch(() => false);
}

/** Lists the direct subfolders that have definitions; none if the path is a file. */
export async function listSubfoldersWithDefinitions(path: string): Promise<string[]> {
  const entries = await readdir(path, { withFileTypes: true }).catch(() => []);
  const folders = entries.filter((entry) => entry.isDirectory()).map(({ name }) => join(path, name));
  const found: string[] = [];
  for (const folder of folders) if (await hasDefinitions(folder)) found.push(folder);
  return found;
}
