/**
 * Drops the oldest part of a task's `stdout` or `stderr`. Tasks write to these files directly, so that they don't depend
 * on their agent; therefore the files can't be rotated. Instead they become sparse: every byte keeps its offset, and a
 * note in the sandbox has the offset of the first one that is left.
 */
import { constants, fstatSync, ftruncateSync, readSync, writeSync } from 'node:fs';
import { type FileHandle, open } from 'node:fs/promises';
import { basename, dirname } from 'node:path';
import { punchHole } from './holes.ts';
import { readSandboxNote, writeSandboxNote } from './notes.ts';

export const outputNames = ['stdout', 'stderr'] as const;

/** How far to search for the beginning of a line. */
const searchBytes = 64 << 10;
/** A rewrite keeps at most this much output, since it blocks the process and holds that output in memory. */
const maxRewrittenBytes = 32 << 20;

/** How many files this process has rewritten. */
let rewrites = 0;

/** Changes whenever a file was rewritten. A read that ran meanwhile may have got zeros, and has to be repeated. */
export function rewriteCount(): number {
  return rewrites;
}

/** The offset of the first byte that a file still has; 0 if nothing was dropped, and for all other files. */
export function getFirstKeptOffset(path: string, size: number): number {
  if (!outputNames.some((name) => name === basename(path))) return 0;
  const start = readStoredStart(path);
  // A start beyond the file's end means that the task has truncated the file, as `>/dev/stdout` does on Linux.
  return start <= size ? start : 0;
}

function readStoredStart(path: string): number {
  const start = Number(readSandboxNote(dirname(path), `${basename(path)}-start`));
  return Number.isSafeInteger(start) && start > 0 ? start : 0;
}

function storeStart(path: string, start: number): boolean {
  return writeSandboxNote(dirname(path), `${basename(path)}-start`, String(start));
}

/**
 * If the file has more than `budget` bytes, drops all but the newest half of that. Links are left alone, hard ones too:
 * they may lead into a persistent volume.
 * @returns the offset of the first byte that is left
 * @throws system errors
 */
export async function trimOutput(path: string, budget: number, punch = punchHole): Promise<number> {
  await using file = await open(path, constants.O_RDWR | constants.O_NOFOLLOW | constants.O_NONBLOCK);
  const stats = await file.stat();
  if (!stats.isFile() || stats.nlink > 1) return stats.size;
  const oldStart = getFirstKeptOffset(path, stats.size);
  if (oldStart !== readStoredStart(path)) storeStart(path, oldStart);
  // The note says that output was dropped, but the disk space is still in use: an earlier trim didn't finish.
  const wasInterrupted = oldStart > 0 && stats.blocks * 512 > 2 * budget;
  if (stats.size - oldStart <= budget && !wasInterrupted) return oldStart;
  const half = Math.ceil(budget / 2);
  const start = await findLineStart(file, Math.max(oldStart, stats.size - half), half);
  // The note comes first, so that no reader gets zeros. On a full disk it may only succeed afterwards.
  const isNoted = storeStart(path, start);
  if (await punch(file.fd, start)) {
    if (!isNoted) storeStart(path, start);
    return start;
  }
  const startAfterRewrite = rewrite(file.fd, start, Math.min(half, maxRewrittenBytes));
  storeStart(path, startAfterRewrite);
  return startAfterRewrite;
}

async function findLineStart(file: FileHandle, from: number, kept: number): Promise<number> {
  const length = Math.min(searchBytes, Math.ceil(kept / 2));
  const { buffer, bytesRead } = await file.read(Buffer.alloc(length), 0, length, from);
  return from + firstBoundary(buffer.subarray(0, bytesRead));
}

/** Where the next line begins or, in a very long one, the next character of UTF-8. */
function firstBoundary(data: Buffer): number {
  const newline = data.subarray(0, searchBytes).indexOf(0x0a);
  if (newline >= 0) return newline + 1;
  const character = data.subarray(0, 4).findIndex((byte) => (byte & 0xc0) !== 0x80);
  return Math.max(0, character);
}

/**
 * Trims a file on a system that can't punch holes: empties the file, and writes its end back at the same offset. What a
 * task writes between the last read and the truncation is lost, so all steps are synchronous.
 * @returns the offset of the first byte that is left
 */
function rewrite(fd: number, start: number, maxBytes: number): number {
  const from = Math.max(start, fstatSync(fd).size - maxBytes);
  const buffer = Buffer.allocUnsafe(2 * maxBytes);
  let length = 0;
  for (let read = 1; read > 0 && length < buffer.length; length += read)
    read = readSync(fd, buffer, length, buffer.length - length, from + length);
  rewrites++;
  ftruncateSync(fd, 0);
  ftruncateSync(fd, from + length);
  const skippedBytes = from === start ? 0 : firstBoundary(buffer.subarray(0, length >> 1));
  for (let at = skippedBytes; at < length;) at += writeSync(fd, buffer, at, length - at, from + at);
  return from + skippedBytes;
}
