// Rewrites an untrusted tar archive, so that unpacking it only creates ordinary files within one folder. Every header is
// written anew, so that tar can't read anything in it that wasn't checked here.
// `tar-stream` can't do this, since it decodes names as UTF-8 and doesn't check the maps of sparse files.
// Nor can tar's own guards, which differ between GNU tar, bsdtar and BusyBox.
import { posix } from 'node:path';
import { type ByteReader, createByteReader, readTarEntry, type TarEntry } from './entries.ts';
import { ArchiveError, encodeExtendedHeader, encodeHeader, endOfArchive, entryTypes, paddingOf } from './header.ts';
import { readSparseMap } from './sparse-map.ts';

/** Something that the rewritten archive lacks. */
export interface Omission {
  kind: 'device' | 'outsideLink' | 'privilege';
  path: string;
}

/** The paths that an archive has had so far. Files aren't kept, since there can be millions. */
interface SeenPaths {
  kinds: Map<string, 'folder' | 'special'>;
  characters: number;
}

const maxPathBytes = 4096;
const maxSeenCharacters = 256 << 20;
const setIdBits = 0o6000;
const privilegedAttributes = ['security.capability', 'system.posix_acl_access'].map((name) => `SCHILY.xattr.${name}`);
const { file, hardLink, symbolicLink, characterDevice, blockDevice, folder, fifo } = entryTypes;
const knownTypes: readonly string[] = [file, hardLink, symbolicLink, characterDevice, blockDevice, folder, fifo];

/**
 * Leaves out devices, links that lead out of the folder, setuid and setgid bits of files, and all extended attributes
 * outside of `user`, which include capabilities.
 * @throws ArchiveError if the archive is malformed, or has a path outside of the folder or behind a link
 */
export async function* sanitizeArchive(
  input: AsyncIterable<Buffer>,
  onOmission: (omission: Omission) => void,
): AsyncGenerator<Buffer> {
  const chunks = input[Symbol.asyncIterator]();
  const reader = createByteReader(chunks);
  const seen: SeenPaths = { kinds: new Map([['.', 'folder']]), characters: 0 };
  for (let read = await readTarEntry(reader); read; read = await readTarEntry(reader)) {
    const entry = validateEntry(read, seen);
    const omitted = findOmittedKind(entry, seen);
    const report = (kind: Omission['kind']) => onOmission({ kind, path: toText(entry.name) });
    if (entry.type === folder) rememberPath(seen, entry.name, 'folder');
    else if (omitted || entry.type === symbolicLink) rememberPath(seen, entry.name, 'special');
    if (omitted) report(omitted);
    else {
      if (isPrivileged(entry)) report('privilege');
      yield* copyEntry(reader, entry);
    }
  }
  // The input may only notice at its end that it is damaged.
  while (!(await chunks.next()).done);
  yield endOfArchive;
}

/** Decodes a path for messages, without the control characters that a terminal would interpret. */
const toText = (path: string) =>
  Buffer.from(path, 'latin1')
    .toString('utf8')
    .replace(/\p{Cc}/gu, '?');

/** @returns the entry with normalized paths */
function validateEntry(entry: TarEntry, seen: SeenPaths): TarEntry {
  const { type, size } = entry;
  const name = normalizePath(entry.name, seen);
  const earlierKind = seen.kinds.get(name);
  if (!knownTypes.includes(type) || (type !== file && size > 0))
    throw new ArchiveError(`'${toText(name)}' is of an unknown type`);
  if (earlierKind && !(earlierKind === 'folder' && type === folder))
    throw new ArchiveError(`'${toText(name)}' occurs twice`);
  if (type === hardLink) return { ...entry, name, linkName: normalizePath(entry.linkName, seen) };
  return { ...entry, name, linkName: type === symbolicLink ? entry.linkName : '' };
}

/** A path must lie in a folder that the archive has created, so it can't lead through a link. */
function normalizePath(path: string, { kinds }: SeenPaths): string {
  if (path.length > maxPathBytes || path.includes('\0')) throw new ArchiveError('it has an invalid path');
  const steps = path.split('/').filter((step) => step !== '' && step !== '.');
  const normalized = steps.join('/') || '.';
  if (path.startsWith('/') || steps.includes('..') || kinds.get(posix.dirname(normalized)) !== 'folder')
    throw new ArchiveError(`'${toText(path)}' would be outside of the volume's folders`);
  return normalized;
}

function rememberPath(seen: SeenPaths, path: string, kind: 'folder' | 'special'): void {
  seen.characters += path.length + 16;
  if (seen.characters > maxSeenCharacters) throw new ArchiveError('the paths of its folders take more than 256 MB');
  seen.kinds.set(path, kind);
}

function findOmittedKind({ type, name, linkName }: TarEntry, { kinds }: SeenPaths): Omission['kind'] | undefined {
  if (type === characterDevice || type === blockDevice) return 'device';
  // A second name for a symbolic link would change the folder from which its target is resolved.
  if (type === hardLink && kinds.has(linkName)) return 'outsideLink';
  return type === symbolicLink && mayLeaveFolder(name, linkName) ? 'outsideLink' : undefined;
}

/** `..` is only safe at the beginning of a link's target, since any later step may be a link itself. */
function mayLeaveFolder(path: string, target: string): boolean {
  const steps = target.split('/').filter((step) => step !== '' && step !== '.');
  const upwardSteps = steps.lastIndexOf('..') + 1;
  return (
    /^\/|^$|\0/.test(target) ||
    upwardSteps >= path.split('/').length ||
    steps.slice(0, upwardSteps).some((step) => step !== '..')
  );
}

function isPrivileged({ type, mode, records }: TarEntry): boolean {
  return (type !== folder && (mode & setIdBits) !== 0) || privilegedAttributes.some((key) => records.has(key));
}

async function* copyEntry(reader: ByteReader, entry: TarEntry): AsyncGenerator<Buffer> {
  const { type, size, records, linkName } = entry;
  const name = `./${entry.name}`;
  const link = type === hardLink ? `./${linkName}` : linkName;
  const isSparse = type === file && [...records.keys()].some((key) => key.startsWith('GNU.sparse.'));
  const sparseMap = isSparse ? await readSparseMap(reader, entry) : Buffer.alloc(0);
  const isKept = ([key, value]: [string, string]) =>
    /^SCHILY\.xattr\.user\.[^\0]+$/.test(key) ||
    (key === 'mtime' && /^-?\d+(\.\d+)?$/.test(value)) ||
    (isSparse && /^GNU\.sparse\.(major|minor|realsize)$/.test(key));
  const keptRecords = new Map([...records].filter(isKept)).set(isSparse ? 'GNU.sparse.name' : 'path', name);
  if (link) keptRecords.set('linkpath', link);
  // On a folder, setgid only gives new files the folder's group.
  const mode = entry.mode & (type === folder ? 0o3777 : 0o1777);
  // A name that is cut after a slash would turn a file into a folder, so the plain header has a placeholder.
  const header = encodeHeader({ ...entry, name: 'entry', linkName: link && 'target', mode });
  yield Buffer.concat([encodeExtendedHeader(keptRecords), header, sparseMap]);
  yield* reader.stream(size - sparseMap.length + paddingOf(size));
}
