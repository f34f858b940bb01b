// Reads and writes the headers of tar archives. Source: the description of `pax` in POSIX.1-2017. Texts are Latin-1, so
// that each character is one byte, and file names survive in any encoding.

export const blockBytes = 512;

/** An archive ends with two empty blocks. */
export const endOfArchive: Buffer = Buffer.alloc(2 * blockBytes);

export const entryTypes = {
  file: '0',
  hardLink: '1',
  symbolicLink: '2',
  characterDevice: '3',
  blockDevice: '4',
  folder: '5',
  fifo: '6',
  extendedHeader: 'x',
} as const;

export interface TarHeader {
  name: string;
  type: string;
  size: number;
  mode: number;
  uid: number;
  gid: number;
  /** Seconds since 1970. */
  mtime: number;
  linkName: string;
}

/** An archive is malformed, or isn't allowed. The message is a part of a sentence. */
export class ArchiveError extends Error {}

/** The offset and length of each field. */
const fields = {
  name: [0, 100],
  mode: [100, 8],
  uid: [108, 8],
  gid: [116, 8],
  size: [124, 12],
  mtime: [136, 12],
  checksum: [148, 8],
  type: [156, 1],
  linkName: [157, 100],
  magic: [257, 8],
  prefix: [345, 155],
} as const;

type Field = keyof typeof fields;

const posixMagic = 'ustar\x0000';

const endOf = (field: Field) => fields[field][0] + fields[field][1];
const sliceField = (block: Buffer, field: Field) => block.subarray(fields[field][0], endOf(field));

/** Returns the number of zeros that fill up the last block of an entry's content. */
export function paddingOf(size: number): number {
  return (blockBytes - (size % blockBytes)) % blockBytes;
}

/** @returns undefined for an empty block, which ends the archive @throws ArchiveError */
export function decodeHeader(block: Buffer): TarHeader | undefined {
  if (block.equals(endOfArchive.subarray(blockBytes))) return undefined;
  if (block.length < blockBytes) throw new ArchiveError('it is incomplete');
  // An archive may have millions of headers, and slicing a text is much cheaper than slicing a buffer.
  const text = block.toString('latin1');
  const readField = (field: Field) => text.slice(fields[field][0], endOf(field));
  const readText = (field: Field) => readField(field).split('\0', 1)[0]!;
  const readNumber = (field: Field) => decodeNumber(readField(field));
  if (readNumber('checksum') !== computeChecksum(block) || Number.isNaN(readNumber('size')))
    throw new ArchiveError('it has an invalid header');
  // GNU's own format uses the place of the prefix for other fields.
  const prefix = readField('magic') === posixMagic ? readText('prefix') : '';
  return {
    name: prefix ? `${prefix}/${readText('name')}` : readText('name'),
    type: readText('type') || entryTypes.file,
    size: readNumber('size'),
    mode: readNumber('mode') || 0,
    uid: readNumber('uid') || 0,
    gid: readNumber('gid') || 0,
    mtime: readNumber('mtime') || 0,
    linkName: readText('linkName'),
  };
}

/** Names are cut at 100 bytes, so longer ones need an extended header. */
export function encodeHeader(header: Pick<TarHeader, 'name' | 'type' | 'size'> & Partial<TarHeader>): Buffer {
  const block = Buffer.alloc(blockBytes);
  for (const field of ['name', 'type', 'linkName'] as const)
    sliceField(block, field).write(header[field] ?? '', 'latin1');
  for (const field of ['mode', 'uid', 'gid', 'size', 'mtime'] as const)
    encodeNumber(sliceField(block, field), header[field] ?? 0);
  sliceField(block, 'magic').write(posixMagic, 'latin1');
  encodeNumber(sliceField(block, 'checksum'), computeChecksum(block));
  return block;
}

/** Reads an octal number, or GNU's base 256, which begins with the byte 0x80. Anything else is NaN. */
function decodeNumber(field: string): number {
  const octal = /^ *([0-7]*)[ \0]*$/.exec(field)?.[1];
  if (octal !== undefined) return Number.parseInt(octal || '0', 8);
  const value = Buffer.from(field.slice(1), 'latin1').reduce((sum, byte) => sum * 256 + byte, 0);
  return field[0] === '\x80' && Number.isSafeInteger(value) ? value : Number.NaN;
}

function encodeNumber(field: Buffer, value: number): void {
  const octal = value.toString(8).padStart(field.length - 1, '0');
  if (octal.length < field.length) field.write(octal, 'latin1');
  else field.write(`80${value.toString(16).padStart(2 * (field.length - 1), '0')}`, 'hex');
}

/** The checksum's own field counts as spaces. */
function computeChecksum(block: Buffer): number {
  const [start, length] = fields.checksum;
  let sum = 0;
  for (let i = 0; i < blockBytes; i++) sum += i >= start && i < start + length ? 0x20 : block[i]!;
  return sum;
}

/** Parses the content of an extended header, whose records are `LENGTH KEY=VALUE\n`. @throws ArchiveError */
export function decodeRecords(text: string): Map<string, string> {
  const records = new Map<string, string>();
  for (let at = 0; at < text.length;) {
    const length = Number(/^\d{1,9}(?= )/.exec(text.slice(at, at + 10))?.[0]);
    const [record, key, value] = /^\d+ ([^=]+)=(.*)\n$/s.exec(text.slice(at, at + length)) ?? [];
    if (record?.length !== length) throw new ArchiveError('it has an invalid extended header');
    records.set(key!, value!);
    at += length;
  }
  return records;
}

/** Returns the blocks of an extended header, which applies to the entry that follows it. */
export function encodeExtendedHeader(records: Iterable<readonly [string, string]>): Buffer {
  const lines = [...records].map(([key, value]) => {
    const rest = ` ${key}=${value}\n`;
    // The length counts its own digits.
    return `${rest.length + String(rest.length + String(rest.length).length).length}${rest}`;
  });
  const content = Buffer.from(lines.join(''), 'latin1');
  const header = encodeHeader({ name: 'PaxHeader', type: entryTypes.extendedHeader, size: content.length });
  return Buffer.concat([header, content, Buffer.alloc(paddingOf(content.length))]);
}
