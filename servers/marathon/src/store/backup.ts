/**
 * Backs up and restores Marathon's whole state. A backup is a gzipped file with one JSON document a line. The format is
 * devcluster's own, like the layout in ZooKeeper, so upstream Marathon's archives can't be read.
 */
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { gunzip, gzip } from 'node:zlib';
import type { StateReader } from '#protocols/zookeeper/state/access';
import type { StateWriter } from '#protocols/zookeeper/state/writer';
import { messageOf } from '#support/errors';
import { readRegularFile, writeFileAtomic } from '#support/files/file-io';
import type { Logger } from '#support/logging/logger';
import { type Build, thisBuild } from '#support/package/build-info';
import { type RuntimeConfiguration, stateFolders } from './state.ts';

interface StoredDocument {
  /** The build that wrote the backup. Only the first line has it, and backups of the first two releases lack it. */
  readonly writtenBy?: Build;
  /** Relative to the base of the state. */
  readonly path: string;
  readonly document: unknown;
}

/** The path in a `file://` URI. @throws RangeError for other URIs */
export function parseBackupUri(uri: string): string {
  try {
    return fileURLToPath(uri);
  } catch {
    throw new RangeError(`'${uri}' is not supported for backups: use file:///absolute/path`);
  }
}

/** The paths of the documents in all folders. */
async function listStoredPaths(reader: StateReader): Promise<string[]> {
  const paths: string[] = [];
  for (const folder of stateFolders)
    for (const name of await reader.children(folder)) {
      const below = await reader.children(`${folder}/${name}`);
      if (below.length === 0) paths.push(`${folder}/${name}`);
      else paths.push(...below.map((each) => `${folder}/${name}/${each}`));
    }
  return paths;
}

/** Writes all documents; the file appears when it is complete. @returns the number of documents */
async function writeBackup(reader: StateReader, uri: string): Promise<number> {
  const lines: string[] = [];
  for (const path of ['framework', ...(await listStoredPaths(reader))]) {
    const data = await reader.data(path);
    // Folders have no content.
    if (!data || data.length === 0) continue;
    // These two bytes mark a gzipped document.
    const text = data[0] === 0x1f && data[1] === 0x8b ? await promisify(gunzip)(data) : data;
    // The build is added to the first document, because releases without a stamp would reject a line of its own.
    const stamp = lines.length === 0 ? { writtenBy: thisBuild() } : {};
    lines.push(
      JSON.stringify({ ...stamp, path, document: JSON.parse(text.toString('utf8')) } satisfies StoredDocument),
    );
  }
  await writeFileAtomic(parseBackupUri(uri), await promisify(gzip)(`${lines.join('\n')}\n`));
  return lines.length;
}

/** Reads a whole backup. @throws when it can't be read or isn't a backup */
async function readBackup(uri: string): Promise<StoredDocument[]> {
  const data = await readRegularFile(parseBackupUri(uri));
  try {
    const text = (await promisify(gunzip)(data)).toString('utf8');
    return text
      .split('\n')
      .filter((line) => line !== '')
      .map((line) => {
        const { path, document } = JSON.parse(line) as StoredDocument;
        const [folder] = String(path).split('/');
        const isStatePath = path === 'framework' || stateFolders.some((name) => name === folder);
        if (!isStatePath || document === undefined) throw new Error(`'${path}' is not a document of the state`);
        return { path, document };
      });
  } catch (error) {
    throw new Error(`${uri} is not a backup of this Marathon: ${messageOf(error)}`);
  }
}

/**
 * Runs the backup and the restore that DELETE /v2/leader requested from the next leader, and closes the writer. A
 * failure is logged and not retried, because leading with the existing state is better than not leading.
 */
export async function runBackupAndRestore(
  { backup, restore }: RuntimeConfiguration,
  reader: StateReader,
  writer: StateWriter,
  log: Logger,
): Promise<void> {
  let succeeded = true;
  const attempt = async (what: string, uri: string, act: () => Promise<number>) => {
    try {
      log.info(`${what} done`, { uri, documents: await act() });
    } catch (error) {
      succeeded = false;
      log.error(`${what} failed`, { uri, error: messageOf(error) });
    }
  };
  try {
    if (backup !== undefined) await attempt('backup', backup, () => writeBackup(reader, backup));
    // Nothing is overwritten if the requested backup failed.
    if (restore !== undefined && succeeded)
      await attempt('restore', restore, () => replaceState(reader, writer, restore));
    writer.remove('runtime');
    await writer.flushed();
  } finally {
    writer.close();
  }
}

async function replaceState(reader: StateReader, writer: StateWriter, uri: string): Promise<number> {
  const documents = await readBackup(uri);
  const pathsInBackup = new Set(documents.map(({ path }) => path));
  // A znode whose name is one hexadecimal digit is a bucket, not a document.
  for (const path of await listStoredPaths(reader))
    if (!pathsInBackup.has(path) && !/\/[0-9a-f]$/.test(path)) writer.remove(path);
  for (const { path, document } of documents) writer.put(path, document);
  return documents.length;
}
