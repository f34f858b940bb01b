// Hashes the files that git has no diff for, as a part of a source folder's version.
import { createHash, type Hash } from 'node:crypto';
import { closeSync, lstatSync, openSync, readlinkSync, readSync, type Stats } from 'node:fs';
import { join } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import { valueOr } from '#support/errors';

/** Above this number of files, each file's hash is cached, so that `deploy --watch` only reads the changed ones. */
export const manyFiles = 5000;

/** File systems round times, so a file that changed this recently may change again without getting another time. */
const timePrecisionMs = 2000;

const batchSize = 500;

interface Digest {
  /** The cache uses the change time because, unlike the modification time, programs can't set it back. */
  ctimeMs: number;
  ino: number;
  hash: string;
}

/** Caches the digests for folders with many files, by folder and file name. */
const digests = new Map<string, Map<string, Digest>>();

/**
 * Adds the names and contents of untracked files to a hash. It reads synchronously, which is several times as fast for
 * small files, and lets the event loop run in between.
 * @param warn called once for a folder with many files
 */
export async function addFiles(
  hash: Hash,
  folder: string,
  names: readonly string[],
  warn: (text: string) => void,
): Promise<void> {
  const buffer = Buffer.allocUnsafe(1 << 18);
  if (names.length > manyFiles) {
    if (!digests.has(folder)) warn(describeMany(folder, names));
    return addDigests(hash, folder, names, buffer);
  }
  for (const [i, name] of names.entries()) {
    if (i % batchSize === 0) await setImmediate();
    await addContent(hash.update(`\0${name}\0`), `${folder}/${name}`, statsOf(folder, name), buffer);
  }
}

async function addDigests(hash: Hash, folder: string, names: readonly string[], buffer: Buffer): Promise<void> {
  const folderDigests = digests.getOrInsert(folder, new Map());
  // Clear the cache when it has many entries for deleted files, so that it doesn't grow forever.
  if (folderDigests.size > 2 * names.length) folderDigests.clear();
  const settledBefore = Date.now() - timePrecisionMs;
  for (let start = 0; start < names.length; start += batchSize) {
    let batch = '';
    for (const name of names.slice(start, start + batchSize)) {
      const path = `${folder}/${name}`;
      const stats = statsOf(folder, name);
      if (!stats) continue;
      const { ctimeMs, ino } = stats;
      let digest = folderDigests.get(name);
      if (digest?.ctimeMs !== ctimeMs || digest.ino !== ino) {
        digest = { ctimeMs, ino, hash: (await addContent(createHash('sha256'), path, stats, buffer)).digest('base64') };
        if (ctimeMs < settledBefore) folderDigests.set(name, digest);
      }
      batch += `\0${name}\0${digest.hash}`;
    }
    hash.update(batch);
    await setImmediate();
  }
}

export const statsOf = (folder: string, name: string) =>
  valueOr(() => lstatSync(`${folder}/${name}`, { throwIfNoEntry: false }), undefined);

async function addContent(hash: Hash, path: string, stats: Stats | undefined, buffer: Buffer): Promise<Hash> {
  let file: number | undefined;
  try {
    if (stats?.isSymbolicLink()) return hash.update(readlinkSync(path));
    if (!stats?.isFile()) return hash;
    file = openSync(path, 'r');
    for (let bytesLeft = stats.size; bytesLeft > 0;) {
      const length = readSync(file, buffer);
      hash.update(buffer.subarray(0, length));
      bytesLeft = length === 0 ? 0 : bytesLeft - length;
      if (bytesLeft > 0) await setImmediate();
    }
  } catch {
    // The file was deleted meanwhile or isn't readable, so it can't be part of a build either.
  } finally {
    if (file !== undefined) closeSync(file);
  }
  return hash;
}

/**
 * Formats the warning about many files. It names the deepest folder that holds over 90% of them, or else the fullest
 * folder.
 */
function describeMany(folder: string, names: readonly string[]): string {
  const counts = new Map<string, number>();
  for (const name of names)
    for (let end = name.indexOf('/'); end > 0; end = name.indexOf('/', end + 1)) {
      const path = name.slice(0, end);
      counts.set(path, (counts.get(path) ?? 0) + 1);
    }
  const sorted = [...counts].sort(([a, inA], [b, inB]) => inB - inA || b.length - a.length);
  const [path, count] = sorted.findLast(([, each]) => each > names.length * 0.9) ?? sorted[0] ?? ['.', names.length];
  return (
    `Comparing ${names.length} untracked files slows deployments down; ${count} of them are in ${join(folder, path)}. ` +
    'List them in .gitignore, unless a change there should replace tasks.'
  );
}
