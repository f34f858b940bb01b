import { readdirSync, statSync } from 'node:fs';
import { open, readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { valueOr } from '#support/errors';

/** A log with its rotated files: `<name>.log.3` … `<name>.log.1`, `<name>.log`. */
export interface LogFileSet {
  name: string;
  /** Oldest first. */
  paths: string[];
}

/** The logs in a folder: those of the host and of each of its services. */
export function listLogs(folder: string): LogFileSet[] {
  const sets = new Map<string, { path: string; age: number }[]>();
  for (const file of valueOr(() => readdirSync(folder), [])) {
    const match = /^(.+)\.log(?:\.(\d+))?$/.exec(file);
    if (!match?.[1]) continue;
    sets.getOrInsert(match[1], []).push({ path: join(folder, file), age: Number(match[2] ?? 0) });
  }
  return [...sets].map(([name, files]) => ({
    name,
    paths: files.sort((a, b) => b.age - a.age).map(({ path }) => path),
  }));
}

const chunkBytes = 64 << 10;

/** The last `count` lines of a file, read from its end; by default all. Also returns how far it was read. */
export async function readTail(
  path: string,
  count = Number.POSITIVE_INFINITY,
): Promise<{ lines: string[]; end: number; inode: number }> {
  await using file = await open(path, 'r').catch(() => undefined);
  if (!file) return { lines: [], end: 0, inode: 0 };
  const { size, ino } = await file.stat();
  let begin = size;
  let newlines = 0;
  const chunks: Buffer[] = [];
  while (begin > 0 && newlines <= count) {
    const length = Math.min(chunkBytes, begin);
    const chunk = Buffer.alloc(length);
    await file.read(chunk, 0, length, begin - length);
    begin -= length;
    chunks.unshift(chunk);
    for (let at = chunk.indexOf(0x0a); at >= 0; at = chunk.indexOf(0x0a, at + 1)) newlines++;
  }
  const bytes = Buffer.concat(chunks);
  // A line that is still being written is left for the next call.
  const wholeLinesBytes = bytes.lastIndexOf(0x0a) + 1;
  const lines = bytes.toString('utf8', 0, wholeLinesBytes).split('\n');
  lines.pop();
  // Unless the beginning of the file was reached, the first line may be incomplete.
  if (begin > 0) lines.shift();
  return {
    lines: Number.isFinite(count) ? lines.slice(Math.max(0, lines.length - count)) : lines,
    end: size - (bytes.length - wholeLinesBytes),
    inode: ino,
  };
}

/** Reads the last `tail` lines of a log with its rotated files, or else all, and returns a cursor for later lines. */
export async function readPast(
  set: LogFileSet,
  tail: number | undefined,
): Promise<{ lines: string[]; cursor: LogCursor }> {
  let lines: string[] = [];
  let cursor: LogCursor | undefined;
  for (const path of [...set.paths].reverse()) {
    if (tail !== undefined && cursor && lines.length >= tail) break;
    const read = await readTail(path, tail === undefined ? undefined : tail - lines.length);
    lines = [...read.lines, ...lines];
    cursor ??= createLogCursor(path.replace(/\.log\.\d+$/, '.log'), read);
  }
  return { lines, cursor: cursor ?? createLogCursor(set.paths.at(-1) ?? '') };
}

/** The last lines of a log, including its rotated files. */
export async function lastLines(folder: string, name: string, count: number): Promise<string[]> {
  const set = listLogs(folder).find((entry) => entry.name === name);
  return set ? (await readPast(set, count)).lines : [];
}

/** Reads what was appended to a log since the last call, even if it was rotated. */
export interface LogCursor {
  next(): Promise<string[]>;
}

/** @param position where to continue: byte and file, as returned by `readTail`; default: the beginning */
export function createLogCursor(path: string, position?: { end: number; inode: number }): LogCursor {
  let offset = position?.end ?? 0;
  let inode = position?.inode ?? 0;
  return {
    async next() {
      const lines: string[] = [];
      const current = inodeOf(path);
      if (current === undefined) return lines;
      if (inode !== 0 && current !== inode) {
        const rotatedPath = await findRotatedFile(path, inode);
        if (rotatedPath) lines.push(...(await readFrom(rotatedPath, offset)).lines);
        offset = 0;
      }
      inode = current;
      const read = await readFrom(path, offset);
      offset = read.end;
      return [...lines, ...read.lines];
    },
  };
}

function inodeOf(path: string): number | undefined {
  return valueOr(() => statSync(path).ino, undefined);
}

async function findRotatedFile(path: string, inode: number): Promise<string | undefined> {
  const folder = join(path, '..');
  for (const name of await readdir(folder).catch(() => [])) {
    const candidate = join(folder, name);
    if (candidate.startsWith(`${path}.`) && inodeOf(candidate) === inode) return candidate;
  }
  return undefined;
}

async function readFrom(path: string, begin: number): Promise<{ lines: string[]; end: number }> {
  await using file = await open(path, 'r').catch(() => undefined);
  if (!file) return { lines: [], end: begin };
  const { size } = await file.stat();
  // A file that has shrunk was truncated.
  const from = size < begin ? 0 : begin;
  const bytes = Buffer.alloc(size - from);
  const { bytesRead } = await file.read(bytes, 0, bytes.length, from);
  const wholeLinesBytes = bytes.subarray(0, bytesRead).lastIndexOf(0x0a) + 1;
  const lines = bytes.toString('utf8', 0, wholeLinesBytes).split('\n');
  lines.pop();
  return { lines, end: from + wholeLinesBytes };
}
