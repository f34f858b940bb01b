import { randomBytes } from 'node:crypto';
import {
  accessSync,
  appendFileSync,
  closeSync,
  constants,
  existsSync,
  fchmodSync,
  fstatSync,
  opendirSync,
  openSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmdirSync,
  rmSync,
  statSync,
  writeFileSync,
  writeSync,
} from 'node:fs';
import {
  type FileHandle,
  mkdir,
  open,
  readdir,
  readFile,
  realpath,
  rename,
  rm,
  stat,
  writeFile,
} from 'node:fs/promises';
import { dirname } from 'node:path';
import { systemCode, valueOr } from '../errors.ts';

/** Writes a file atomically: readers see either the old or the new content. `mode` defaults to 0600. */
export async function writeFileAtomic(path: string, content: string | Buffer, mode = 0o600): Promise<void> {
  const temporary = `${path}.${randomBytes(4).toString('hex')}.tmp`;
  try {
    await writeFile(temporary, content, { flag: 'wx', mode });
    await rename(temporary, path);
  } catch (error) {
    await rm(temporary, { force: true });
    throw error;
  }
}

/** Like `writeFileAtomic`, but synchronous. With `flush`, the content is synced to disk. */
export function writeFileAtomicSync(path: string, content: string, { mode = 0o600, flush = false } = {}): void {
  const temporary = `${path}.${process.pid}.tmp`;
  try {
    writeFileSync(temporary, content, { mode, flush });
    renameSync(temporary, path);
  } catch (error) {
    rmSync(temporary, { force: true });
    throw error;
  }
}

/**
 * Overwrites a world-readable file in place, so that bind mounts of it show the new text. It uses a single write,
 * padded with empty lines to the old length, so that readers always find whole lines.
 */
export function overwriteText(path: string, text: string): void {
  const file = openSync(path, constants.O_WRONLY | constants.O_CREAT);
  try {
    fchmodSync(file, 0o644);
    const bytes = Buffer.from(text);
    const rest = Math.max(0, fstatSync(file).size - bytes.length);
    writeSync(file, Buffer.concat([bytes, Buffer.alloc(rest, '\n')]), 0, null, 0);
  } finally {
    closeSync(file);
  }
}

/**
 * Overwrites a JSON file in place, which needs no free inode. The file first grows by spaces, so that a full disk leaves
 * its old content valid.
 */
export function overwriteJson(path: string, json: string): void {
  const bytes = Buffer.from(json);
  const { size } = statSync(path);
  appendFileSync(path, Buffer.alloc(Math.max(0, bytes.length - size), ' '));
  writeFileSync(path, Buffer.concat([bytes, Buffer.alloc(Math.max(0, size - bytes.length), ' ')]), { flag: 'r+' });
}

/** Other processes may remove a parent folder while it is being created, so creating is retried this often. */
const maxTries = 20;

/**
 * Creates a folder and its missing parents, if it doesn't exist. Node's own `recursive` tries forever if the system
 * refuses new folders with ENOENT, as /proc does.
 */
export async function makeFolder(path: string, mode = 0o700, triesLeft = maxTries): Promise<void> {
  try {
    await mkdir(path, { mode });
  } catch (error) {
    let code = systemCode(error);
    if (code === 'EEXIST') {
      const statsOrCode = await stat(path).catch((gone: unknown) => systemCode(gone));
      if (typeof statsOrCode === 'object' && statsOrCode.isDirectory()) return;
      if (statsOrCode === 'ENOENT') code = statsOrCode;
    }
    if (code !== 'ENOENT' || dirname(path) === path || triesLeft === 0) throw error;
    if (!existsSync(dirname(path))) await makeFolder(dirname(path), mode, triesLeft);
    await makeFolder(path, mode, triesLeft - 1);
  }
}

/** Removes a folder and its parents up to and including `top`, as far as they are empty. Others are left alone. */
export function removeEmptyFolders(folder: string, top: string): void {
  try {
    for (let each = folder; `${each}/`.startsWith(`${top}/`); each = dirname(each)) rmdirSync(each);
  } catch {
    // The folder has files, or is gone.
  }
}

/** Whether this process may use a path in the given way, such as `constants.X_OK`. */
export function hasAccess(path: string, mode: number): boolean {
  try {
    accessSync(path, mode);
    return true;
  } catch {
    return false;
  }
}

/** The file's text, or undefined if it doesn't exist. */
export async function readTextIfExists(path: string): Promise<string | undefined> {
  try {
    return await readFile(path, 'utf8');
  } catch (error) {
    if (systemCode(error) === 'ENOENT' || systemCode(error) === 'ENOTDIR') return undefined;
    throw error;
  }
}

export function readTextIfExistsSync(path: string): string | undefined {
  try {
    return readFileSync(path, 'utf8');
  } catch (error) {
    if (systemCode(error) === 'ENOENT') return undefined;
    throw error;
  }
}

/**
 * Opens an untrusted file for reading. Links are refused, and so is anything but a regular file: a pipe without a
 * writer would block one of the few threads for files forever.
 * @throws system errors; ELOOP for a link, EINVAL for anything else that isn't a file
 */
export async function openRegularFile(path: string): Promise<FileHandle> {
  const { O_NOFOLLOW, O_NONBLOCK, O_RDONLY } = constants;
  const handle = await open(path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK);
  try {
    if ((await handle.stat()).isFile()) return handle;
  } catch (error) {
    await handle.close();
    throw error;
  }
  await handle.close();
  throw Object.assign(new Error(`${path} is not a file`), { code: 'EINVAL' });
}

/** Secrets, credentials and backups of a state are far smaller. */
const maxFileBytes = 256 << 20;

/**
 * Reads an untrusted file, following links.
 * @throws system errors; EINVAL for anything but a regular file, EFBIG for one that is too large
 */
export async function readRegularFile(path: string): Promise<Buffer> {
  await using file = await openRegularFile(await realpath(path));
  if ((await file.stat()).size > maxFileBytes)
    throw Object.assign(new Error(`${path} is too large`), { code: 'EFBIG' });
  return await file.readFile();
}

/** Lists the folders in `path`, without links to folders. A path that can't be read has none. */
export async function listSubfolderNames(path: string): Promise<string[]> {
  const entries = await readdir(path, { withFileTypes: true }).catch(() => []);
  return entries.filter((entry) => entry.isDirectory()).map(({ name }) => name);
}

/** The path itself, or its nearest parent that exists. */
export function findNearestExisting(path: string): string {
  return existsSync(path) || dirname(path) === path ? path : findNearestExisting(dirname(path));
}

/** Lists the names in a folder, or none if there is no such folder. @throws if the folder can't be read */
export function listFolderIfExists(path: string): string[] {
  try {
    return readdirSync(path);
  } catch (error) {
    if (systemCode(error) === 'ENOENT' || systemCode(error) === 'ENOTDIR') return [];
    throw error;
  }
}

/** Reads only the first entry, since a folder may have millions. One that can't be read doesn't count as empty. */
export function isEmptyFolder(path: string): boolean {
  const folder = valueOr(() => opendirSync(path, { bufferSize: 1 }), undefined);
  try {
    return valueOr(() => folder?.readSync() === null, false);
  } finally {
    folder?.closeSync();
  }
}
