// Reads the files of an image's layers from the output of `docker save`. Its layers are plain archives in the classic
// image store, and usually compressed ones in containerd's. Their names don't tell them from other blobs, and
// `manifest.json` may come last, so each blob is recognised by its first bytes.
import { posix } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { createGunzip, createZstdDecompress } from 'node:zlib';
import { valueOr } from '#support/errors';
import { type ByteReader, createByteReader, readTarEntry, type TarEntry } from '#support/tar/entries';
import { ArchiveError, blockBytes, decodeHeader, endOfArchive, entryTypes, paddingOf } from '#support/tar/header';

type Chunks = AsyncIterable<Buffer>;

/** It needn't read the content. The name is in Latin-1, as in all of `#support/tar`. */
export type FileVisitor = (file: { name: string; size: number }, content: Chunks) => Promise<void>;

const chunkSize = 1 << 18;
const decompressors = [
  { magic: '1f8b', create: () => createGunzip({ chunkSize }) },
  { magic: '28b52ffd', create: () => createZstdDecompress({ chunkSize }) },
];

/**
 * Visits each regular file of each layer, including those that a later layer deletes.
 * @throws Error unless all layers that the archive's manifest lists were read
 */
export async function visitLayerFiles(archive: Chunks, visit: FileVisitor): Promise<void> {
  const readLayers = new Set<string>();
  const links = new Map<string, string>();
  let manifest: { Layers: string[] | null }[] = [];
  await visitEntries(archive, async ({ name, type, size, linkName }, content) => {
    // Before Docker 25, a layer that occurs twice is a link.
    if (type === entryTypes.symbolicLink) links.set(name, posix.join(posix.dirname(name), linkName));
    else if (name === 'manifest.json') manifest = JSON.parse(`${await content.read(size)}`);
    else if (type === entryTypes.file && (await visitBlob(content, size, visit))) readLayers.add(name);
  });
  if (manifest.length === 0) throw new ArchiveError('its archive has no manifest');
  const unread = manifest
    .flatMap(({ Layers }) => Layers ?? [])
    .find((name) => !readLayers.has(links.get(name) ?? name));
  if (unread !== undefined) throw new ArchiveError(`its layer ${unread} is missing, or has an unknown format`);
}

/** @returns whether the blob is a layer */
async function visitBlob(blob: ByteReader, size: number, visit: FileVisitor): Promise<boolean> {
  const start = await blob.read(Math.min(size, blockBytes));
  const bytes = concatenate([start], blob.stream(size - start.length));
  const decompressor = decompressors.find(({ magic }) => start.toString('hex', 0, 4).startsWith(magic));
  if (decompressor) await pipeline(bytes, decompressor.create(), (layer: Chunks) => visitLayer(layer, visit));
  else if (size === 0 || isArchiveStart(start)) await visitLayer(bytes, visit);
  else return false;
  return true;
}

const isArchiveStart = (block: Buffer): boolean => valueOr(() => decodeHeader(block), false) !== false;

function visitLayer(layer: Chunks, visit: FileVisitor): Promise<void> {
  // Some tools end a layer right after its last file, without the padding and the empty blocks. Docker accepts that.
  return visitEntries(concatenate(layer, [endOfArchive]), async (entry, content) => {
    if (entry.type === entryTypes.file) await visit(entry, content.stream(entry.size));
  });
}

/** Skips whatever `visit` leaves of an entry, and reads the stream to its end. */
async function visitEntries(
  archive: Chunks,
  visit: (entry: TarEntry, content: ByteReader) => Promise<void>,
): Promise<void> {
  const chunks = archive[Symbol.asyncIterator]();
  const reader = createByteReader(chunks);
  for (let entry = await readTarEntry(reader); entry; entry = await readTarEntry(reader)) {
    const content = reader.stream(entry.size);
    await visit(entry, createByteReader(content));
    await drain(content);
    await reader.read(paddingOf(entry.size));
  }
  await drain(chunks);
}

async function drain(chunks: AsyncIterator<Buffer>): Promise<void> {
  while (!(await chunks.next()).done);
}

async function* concatenate(...parts: (Chunks | Buffer[])[]): AsyncGenerator<Buffer> {
  for (const part of parts) yield* part;
}
