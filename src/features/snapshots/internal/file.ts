/**
 * Reads and writes a snapshot's file. It is a plain tar archive whose members are the volumes' archives, followed by
 * the manifest. So a file that was cut off has no manifest.
 */
import { closeSync, fsync, openSync, rmSync, statSync, writeFileSync, writeSync } from 'node:fs';
import { type FileHandle, realpath } from 'node:fs/promises';
import { posix } from 'node:path';
import { promisify } from 'node:util';
import { crc32 } from 'node:zlib';
import { adaptCommands } from '#support/command-lines';
import { DevclusterError, messageOf, systemCode, valueOr } from '#support/errors';
import { openRegularFile } from '#support/files/file-io';
import {
  ArchiveError,
  blockBytes,
  decodeHeader,
  encodeHeader,
  endOfArchive,
  entryTypes,
  paddingOf,
} from '#support/tar/header';
import { listSavedVolumes, type Manifest, manifestSchema, type SavedVolume, snapshotFormat } from './manifest.ts';

const manifestName = 'manifest.json';
const maxManifestBytes = 8 << 20;
const maxMembers = 10_000;
const chunkBytes = 1 << 20;
const flushBytes = 64 << 20;

/** The first bytes of compressed files, in hexadecimal, and the programs that unpack them. */
const compressions = [
  { magic: '1f8b', format: 'gzip', program: 'gunzip' },
  { magic: '425a68', format: 'bzip2', program: 'bunzip2' },
  { magic: 'fd377a585a00', format: 'xz', program: 'unxz' },
  { magic: '28b52ffd', format: 'zstd', program: 'unzstd' },
  { magic: '04224d18', format: 'lz4', program: 'unlz4' },
  { magic: '504b0304', format: 'zip', program: 'unzip' },
];

export interface SnapshotWriter {
  /** It has written each chunk before it requests the next one. */
  addVolume(archive: AsyncIterable<Buffer>): Promise<Pick<SavedVolume, 'member' | 'crc32'>>;
  /** Adds the manifest, and waits until everything is on the disk. @returns the file's size */
  finish(manifest: Manifest): Promise<number>;
  close(): Promise<void>;
}

/** Creates a file that only its owner can read. All methods throw the system's errors. */
export function createSnapshotWriter(path: string): SnapshotWriter {
  rmSync(path, { force: true });
  const file = openSync(path, 'wx', 0o600);
  let [position, volumeCount] = [0, 0];
  // Flushing during the copy leaves little for the end. The system reports a failed write only to the first flush.
  let [flushed, flushedPosition] = [Promise.resolve(), 0];
  const flush = () => {
    flushedPosition = position;
    flushed = flushed.then(() => promisify(fsync)(file));
    flushed.catch(() => {});
    return flushed;
  };
  const append = (data: Buffer) => {
    writeFileSync(file, data);
    position += data.length;
    if (position - flushedPosition > flushBytes) void flush();
  };
  const addMember = async (name: string, content: AsyncIterable<Buffer> | Iterable<Buffer>) => {
    const headerPosition = position;
    // The header needs the size, so it is filled in afterwards.
    append(Buffer.alloc(blockBytes));
    let checksum = 0;
    for await (const chunk of content) {
      checksum = crc32(chunk, checksum);
      append(chunk);
    }
    const size = position - headerPosition - blockBytes;
    append(Buffer.alloc(paddingOf(size)));
    const mtime = Math.floor(Date.now() / 1000);
    const header = encodeHeader({ name, type: entryTypes.file, size, mode: 0o600, mtime });
    writeSync(file, header, 0, blockBytes, headerPosition);
    return { member: name, crc32: checksum };
  };
  return {
    addVolume: (archive) => addMember(`volume-${++volumeCount}.tar`, archive),
    async finish(manifest) {
      await addMember(manifestName, [Buffer.from(`${JSON.stringify(manifest, undefined, 2)}\n`)]);
      append(endOfArchive);
      await flush();
      return position;
    },
    close: () => flushed.catch(() => {}).then(() => closeSync(file)),
  };
}

export interface SnapshotReader {
  manifest: Manifest;
  /** The file's size. */
  bytes: number;
  sizeOf(volume: SavedVolume): number;
  /** Yields a volume's archive. @throws ArchiveError at the end if its checksum is wrong */
  readVolume(volume: SavedVolume): AsyncGenerator<Buffer>;
}

type Members = Map<string, { position: number; size: number }>;

/**
 * Opens a snapshot's file for the duration of `work`.
 * @throws DevclusterError FILE_NOT_READABLE, SNAPSHOT_TOO_NEW, or SNAPSHOT_DAMAGED, also for an ArchiveError of `work`
 */
export async function withSnapshotFile<T>(path: string, work: (reader: SnapshotReader) => Promise<T>): Promise<T> {
  await using file = await realpath(path)
    .then(openRegularFile)
    .catch((cause: unknown) => {
      const reason =
        describeIrregularFile(path) ?? (systemCode(cause) === 'ENOENT' ? 'there is no such file' : messageOf(cause));
      throw new DevclusterError('usage', 'FILE_NOT_READABLE', `Can't read ${path}: ${reason}`, {
        hint: adaptCommands('Name a regular file that `devcluster snapshot save --file` has written.'),
        cause,
      });
    });
  try {
    return await work(await createReader(file, path));
  } catch (error) {
    if (!(error instanceof ArchiveError)) throw error;
    throw new DevclusterError('usage', 'SNAPSHOT_DAMAGED', `${path} can't be restored: ${error.message}`, {
      hint: adaptCommands('Nothing was changed. Use an unchanged copy of what `devcluster snapshot save` has written.'),
      cause: error,
    });
  }
}

/** A snapshot isn't read or written in order, so it needs a regular file. @returns why an existing path isn't one */
export function describeIrregularFile(path: string): string | undefined {
  const stats = valueOr(() => statSync(path), undefined);
  if (!stats || stats.isFile()) return undefined;
  return stats.isFIFO() ? 'it is a pipe, and not a regular file' : "it isn't a regular file";
}

async function createReader(file: FileHandle, path: string): Promise<SnapshotReader> {
  const { size: bytes } = await file.stat();
  const members = selectBesideManifest(await listMembers(file, bytes, path));
  const manifest = await readManifest(file, members, path);
  if (manifest.apps.flatMap(listSavedVolumes).some(({ member }) => !members.has(member)))
    throw new ArchiveError('it lacks a volume');
  return {
    manifest,
    bytes,
    sizeOf: ({ member }) => members.get(member)!.size,
    async *readVolume(volume) {
      const { position, size } = members.get(volume.member)!;
      let checksum = 0;
      for (let at = 0; at < size; at += chunkBytes) {
        const chunk = await readBytes(file, position + at, Math.min(chunkBytes, size - at));
        checksum = crc32(chunk, checksum);
        yield chunk;
      }
      if (checksum !== volume.crc32) throw new ArchiveError(`the checksum of its ${volume.member} is wrong`);
    },
  };
}

async function readBytes(file: FileHandle, position: number, length: number): Promise<Buffer> {
  const { buffer, bytesRead } = await file.read(Buffer.allocUnsafe(length), 0, length, position);
  return buffer.subarray(0, bytesRead);
}

async function listMembers(file: FileHandle, fileBytes: number, path: string): Promise<Members> {
  const firstBlock = await readBytes(file, 0, blockBytes);
  if (!valueOr(() => decodeHeader(firstBlock), undefined)) throw createNoArchiveError(firstBlock, path);
  const members: Members = new Map();
  for (let position = 0, count = 0; count <= maxMembers; count++) {
    const header = decodeHeader(await readBytes(file, Math.min(position, fileBytes), blockBytes));
    if (!header) return members;
    if (header.type === entryTypes.file)
      members.set(header.name, { position: position + blockBytes, size: header.size });
    position += blockBytes + header.size + paddingOf(header.size);
  }
  throw new ArchiveError(`it has more than ${maxMembers} members`);
}

function createNoArchiveError(firstBlock: Buffer, path: string): Error {
  const compression = compressions.find(({ magic }) => firstBlock.toString('hex').startsWith(magic));
  if (!compression) return new ArchiveError("it isn't a snapshot, which is an uncompressed tar archive");
  return new DevclusterError('usage', 'SNAPSHOT_DAMAGED', `${path} is compressed with ${compression.format}`, {
    hint: `Unpack it with ${compression.program}, and restore the resulting file.`,
  });
}

/** In a snapshot that was unpacked and packed again, the names begin with a folder, such as `./`. */
function selectBesideManifest(members: Members): Members {
  const manifests = [...members.keys()].filter((name) => posix.basename(name) === manifestName);
  if (manifests.length > 1) throw new ArchiveError(`it has more than one ${manifestName}`);
  const folder = posix.dirname(manifests[0] ?? '');
  const beside = [...members].filter(([name]) => posix.dirname(name) === folder);
  return new Map(beside.map(([name, member]) => [posix.basename(name), member]));
}

async function readManifest(file: FileHandle, members: Members, path: string): Promise<Manifest> {
  const member = members.get(manifestName);
  if (!member) throw new ArchiveError(`it isn't a snapshot, since it has no ${manifestName}`);
  if (member.size > maxManifestBytes) throw new ArchiveError('its manifest is larger than 8 MB');
  const text = (await readBytes(file, member.position, member.size)).toString('utf8');
  const json = valueOr(() => JSON.parse(text) as { format?: unknown } | null, null);
  if (typeof json?.format === 'number' && json.format > snapshotFormat)
    throw new DevclusterError('usage', 'SNAPSHOT_TOO_NEW', `${path} is a snapshot of the format ${json.format}`, {
      hint: `This version reads formats up to ${snapshotFormat}. Upgrade it, or use the version that saved the snapshot.`,
    });
  const { data: manifest } = manifestSchema.safeParse(json);
  if (!manifest || new Set(manifest.apps.map(({ id }) => id)).size < manifest.apps.length)
    throw new ArchiveError('its manifest is invalid');
  return manifest;
}
