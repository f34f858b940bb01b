import { join } from 'node:path';
import { readRegularFile } from '#support/files/file-io';
import { listTree } from '#support/files/list-tree';

/** Reads the values of the cluster's secrets, so that a server can mask them. A folder that can't be read has none. */
export async function readStoredSecrets(folder: string): Promise<string[]> {
  const entries = await listTree(folder).catch(() => []);
  return Promise.all(entries.map(({ path }) => readRegularFile(join(folder, path)).then(String, () => '')));
}
