// Reads the entries of a tar archive from a stream, in the formats of GNU tar, bsdtar and BusyBox.
import {
  ArchiveError,
  blockBytes,
  decodeHeader,
  decodeRecords,
  entryTypes,
  paddingOf,
  type TarHeader,
} from './header.ts';

/** Reads exact numbers of bytes from a stream. Both methods throw an ArchiveError if the stream ends early. */
export interface ByteReader {
  read(length: number): Promise<Buffer>;
  /** Yields the next bytes in chunks, without copying them. */
  stream(length: number): AsyncGenerator<Buffer>;
}

/** An entry's header, with the names and the size from its extended headers. Its content follows in the stream. */
export interface TarEntry extends TarHeader {
  records: ReadonlyMap<string, string>;
}

/** An extended header has a path and extended attributes, each of which Linux limits to 64 kB. */
const maxExtensionBytes = 1 << 20;

/** GNU's own format has an entry of these types before an entry with a long name. */
const longNameKeys: Readonly<Record<string, string>> = { L: 'path', K: 'linkpath' };

export function createByteReader(chunks: AsyncIterator<Buffer>): ByteReader {
  let rest: Buffer = Buffer.alloc(0);
  async function* stream(length: number): AsyncGenerator<Buffer> {
    for (let left = length; left > 0;) {
      if (rest.length === 0) {
        const next = await chunks.next();
        if (next.done) throw new ArchiveError('it is incomplete');
        rest = next.value;
      }
      const chunk = rest.subarray(0, left);
      rest = rest.subarray(chunk.length);
      left -= chunk.length;
      yield chunk;
    }
  }
  return {
    stream,
    async read(length) {
      const parts: Buffer[] = [];
      for await (const part of stream(length)) parts.push(part);
      return Buffer.concat(parts);
    },
  };
}

/** @returns undefined at the end of the archive @throws ArchiveError */
export async function readTarEntry(reader: ByteReader): Promise<TarEntry | undefined> {
  const records = new Map<string, string>();
  for (let extensionBytes = 0; ;) {
    const header = decodeHeader(await reader.read(blockBytes));
    if (!header) return undefined;
    const longNameKey = longNameKeys[header.type];
    if (header.type !== 'x' && !longNameKey) return applyRecords(header, records);
    extensionBytes += header.size;
    if (extensionBytes > maxExtensionBytes) throw new ArchiveError('it has an extended header of more than 1 MB');
    const text = (await reader.read(header.size + paddingOf(header.size))).toString('latin1', 0, header.size);
    if (longNameKey) records.set(longNameKey, text.split('\0', 1)[0]!);
    else for (const [key, value] of decodeRecords(text)) records.set(key, value);
  }
}

/**
 * Reads the start of an archive's first regular file, and closes the stream.
 * @returns undefined if the archive has no such file @throws ArchiveError
 */
export async function readFirstFile(
  archive: AsyncIterable<Buffer | string>,
  maxBytes = Number.POSITIVE_INFINITY,
): Promise<Buffer | undefined> {
  const chunks = archive[Symbol.asyncIterator]() as AsyncIterator<Buffer>;
  const reader = createByteReader(chunks);
  try {
    for (let entry = await readTarEntry(reader); entry; entry = await readTarEntry(reader)) {
      if (entry.type === entryTypes.file) return await reader.read(Math.min(entry.size, maxBytes));
      await reader.read(entry.size + paddingOf(entry.size));
    }
    return undefined;
  } finally {
    await chunks.return?.();
  }
}

function applyRecords(header: TarHeader, records: ReadonlyMap<string, string>): TarEntry {
  const readNumber = (key: 'size' | 'uid' | 'gid') => parseDecimal(records.get(key) ?? String(header[key]));
  return {
    ...header,
    name: records.get('GNU.sparse.name') ?? records.get('path') ?? header.name,
    linkName: records.get('linkpath') ?? header.linkName,
    size: readNumber('size'),
    uid: readNumber('uid'),
    gid: readNumber('gid'),
    records,
  };
}

/** @throws ArchiveError */
export function parseDecimal(text: string): number {
  if (/^\d{1,15}$/.test(text)) return Number(text);
  throw new ArchiveError('it has an invalid number');
}
