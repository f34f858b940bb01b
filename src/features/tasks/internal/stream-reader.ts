// Reads one task's stdout or stderr line by line, applying `tail` and `since`. It copes with partial lines, truncated
// files, and output that the agent has dropped.

import {
  droppedNotice,
  lengthOfCompleteUtf8,
  maxRawReadBytes,
  maxReadBytes,
  type ReadFile,
} from '#protocols/mesos/files';
import type { MesosClient, Sandbox } from '../../../clients/mesos.ts';
import { isAgentLine, readTextChunk, type TaskLines, type TextChunk, withoutAgentLines } from '../files.ts';
import { parseLineTime, type StatedTime, timeOfLine } from '../line-time.ts';
import { inferZoneOffset } from '../log-zone.ts';
import { createRoutineLineMatcher, type RoutineLineMatcher } from './routine-lines.ts';
import { findTail, longestLine } from './tail.ts';

/** Receives lines. If it returns a promise, reading waits for it, so that a slow consumer doesn't cost memory. */
export type OnLines = (lines: TaskLines) => unknown;

export interface StreamOptions {
  /** How many of the last lines to begin with; default: all. */
  tail?: number | undefined;
  since?: number | undefined;
  /** Whether to emit a line that the task is slow to finish, such as a row of dots. */
  showsUnfinished?: boolean | undefined;
  hidesRoutineLines?: boolean | undefined;
}

/** The position in a task's `stdout` or `stderr`, and the text that has been read but not yet emitted. */
export interface StreamReader extends StreamOptions {
  readonly mesos: MesosClient;
  readonly sandbox: Sandbox;
  readonly stream: TaskLines['stream'];
  readonly onLines: OnLines;
  readonly isHidden: RoutineLineMatcher;
  hasStarted: boolean;
  /** Whether no more output is expected, so that an unfinished line or character is emitted as it is. */
  isComplete: boolean;
  /** Whether the last read found nothing new. */
  isIdle: boolean;
  offset: number;
  /** The beginning of a line whose end hasn't been read. */
  pending: string;
  /** The part of `pending` that was already emitted as an unfinished line. */
  emitted: string;
  /** How many lines to leave out before the tail begins. */
  skip: number;
  /** How many more lines to emit. */
  left: number;
  /** Whether the reader is still skipping lines from before `since`. */
  isOld: boolean;
  /** The offset from which on lines are recent, whatever times they state, since they were written while following. */
  recentFrom?: number | undefined;
  /** How far the times without a zone are ahead of UTC; undefined if they are this machine's. */
  zoneOffsetMs?: number | undefined;
  /** Dropped bytes, which are only mentioned if the line after them isn't too old. */
  dropped: number;
}

interface ReadLine {
  text: string;
  isHidden: boolean;
}

export function createStreamReader(
  { mesos, sandbox, stream }: Pick<StreamReader, 'mesos' | 'sandbox' | 'stream'>,
  options: StreamOptions,
  onLines: OnLines,
): StreamReader {
  const position = {
    hasStarted: false,
    isIdle: false,
    offset: 0,
    pending: '',
    emitted: '',
    skip: 0,
    left: Number.POSITIVE_INFINITY,
  };
  const file = { mesos, sandbox, stream, ...options };
  const isHidden = createHiddenLineMatcher(file);
  return { ...file, onLines, isHidden, ...position, isComplete: false, isOld: false, dropped: 0 };
}

/** Emits the lines that the file has now. Later lines are left out, because a task may write faster than this reads. */
export async function readToEnd(reader: StreamReader): Promise<void> {
  reader.left = reader.tail ?? reader.left;
  reader.isComplete = true;
  let { chunk, size } = await seekToStart(reader, maxRawReadBytes);
  while (chunk.next > reader.offset) {
    await consumeChunk(reader, chunk);
    const lineStart = reader.offset - Buffer.byteLength(reader.pending);
    if (lineStart >= size || reader.left === 0) return;
    chunk = await readNextChunk(reader, reader.offset, Math.max(maxReadBytes, size - reader.offset));
  }
  await flush(reader);
}

/**
 * Emits the next complete lines of a file that is being followed.
 * @param length about how many bytes to read at most
 * @returns whether more may be waiting
 */
export async function readSome(reader: StreamReader, length = maxRawReadBytes): Promise<boolean> {
  const { hasStarted, isComplete } = reader;
  if (reader.isIdle && !(await hasNewOutput(reader))) {
    if (isComplete) await flush(reader);
    return false;
  }
  const wasUnfinished = reader.pending !== '';
  const chunk = hasStarted
    ? await readNextChunk(reader, reader.offset, length)
    : (await seekToStart(reader, length)).chunk;
  const bytes = chunk.next - reader.offset;
  if (reader.offset >= (reader.recentFrom ?? Infinity)) reader.isOld = false;
  await consumeChunk(reader, chunk);
  reader.isIdle = bytes === 0;
  if (isComplete && bytes === 0) await flush(reader);
  else if (wasUnfinished && !chunk.text.includes('\n')) await emitUnfinished(reader);
  // After a short read of a running task's file, the reader has caught up. An ended task's file is read until it is
  // empty.
  return bytes > (isComplete ? 0 : maxReadBytes / 2);
}

/** Compares the file's size with the position, and starts again if the task has truncated it, as `>/dev/stdout` does. */
async function hasNewOutput(reader: StreamReader): Promise<boolean> {
  const { offset: size } = await reader.mesos.read(reader.sandbox, reader.stream, -1);
  // A file that the agent doesn't serve at the moment has the size 0, too.
  if (size > 0 && size < reader.offset) {
    await flush(reader);
    reader.offset = 0;
  }
  return size > reader.offset;
}

async function emitUnfinished(reader: StreamReader): Promise<void> {
  const { sandbox, stream, pending } = reader;
  if (!reader.showsUnfinished || pending === reader.emitted || reader.skip > 0 || reader.isOld) return;
  reader.emitted = pending;
  await reader.onLines({ taskId: sandbox.taskId, stream, lines: [pending], isUnfinished: true });
}

/** The agent may drop the lines of a very fast writer between the search for them and their reading. */
const tailAttempts = 5;

/**
 * Seeks to the first line to emit.
 * @returns the chunk from there on, and the file's size at that time
 */
async function seekToStart(reader: StreamReader, length: number): Promise<{ chunk: TextChunk; size: number }> {
  const { mesos, sandbox, stream, tail, since, isComplete: countsUnfinished } = reader;
  const read = readerOf(mesos, sandbox);
  const selectHidden = (lines: readonly string[]) => lines.filter(createHiddenLineMatcher(reader));
  for (let attempt = 1; ; attempt++) {
    const { offset: size } = await read(stream, -1);
    let start = { offset: 0, skip: 0 };
    if (since !== undefined && !(await prepareTimeFilter(reader, since, size))) start.offset = size;
    else if (tail !== undefined)
      start = await findTail(read, stream, { size, count: tail, countsUnfinished, selectHidden });
    const chunk = await readNextChunk(
      reader,
      start.offset,
      Math.min(length, Math.max(maxReadBytes, size - start.offset)),
    );
    if (chunk.dropped > 0 && start.offset > 0 && attempt < tailAttempts) continue;
    Object.assign(reader, start, { hasStarted: true });
    return { chunk, size };
  }
}

/**
 * Makes the reader skip older lines, if the file's last lines have times.
 * @returns false if the whole file is older
 */
async function prepareTimeFilter(reader: StreamReader, since: number, size: number): Promise<boolean> {
  const { mesos, sandbox, stream } = reader;
  const modifiedAt = (await mesos.modifiedAt(sandbox, stream)) ?? 0;
  // Agents report whole seconds.
  if (modifiedAt + 1000 <= since) return false;
  const times = await readLastTimes(readerOf(mesos, sandbox), stream, size);
  reader.isOld = times.length > 0;
  reader.recentFrom = since <= Date.now() ? size : undefined;
  reader.zoneOffsetMs = inferZoneOffset(times, modifiedAt, since);
  return true;
}

async function readLastTimes(read: ReadFile, file: string, size: number): Promise<StatedTime[]> {
  const { data } = await read(file, Math.max(0, size - maxReadBytes));
  return withoutAgentLines(data)
    .split('\n')
    .flatMap((line) => parseLineTime(line) ?? []);
}

/** An upstream agent adds lines to a task's output, and its container has UTC whatever the task's zone is. */
function isRecent({ since = 0, zoneOffsetMs }: StreamReader, line: string): boolean {
  return (timeOfLine(line, Date.now(), isAgentLine(line) ? 0 : zoneOffsetMs) ?? 0) >= since;
}

async function readNextChunk(reader: StreamReader, from: number, length: number): Promise<TextChunk> {
  const { mesos, sandbox, stream, isComplete } = reader;
  const raw = await mesos.readRaw(sandbox, stream, from, length);
  if (!raw) return readTextChunk(readerOf(mesos, sandbox), stream, from);
  // Buffered output may pause in the middle of a character.
  const bytes = lengthOfCompleteUtf8(raw.data) || (isComplete ? raw.data.length : 0);
  return { text: raw.data.toString('utf8', 0, bytes), next: raw.offset + bytes, dropped: raw.offset - from };
}

async function consumeChunk(reader: StreamReader, { text, next, dropped }: TextChunk): Promise<void> {
  reader.offset = next;
  if (dropped > 0) {
    await flush(reader);
    reader.skip = 0;
    reader.dropped = dropped;
    if (!reader.isOld) await emitDroppedNotice(reader);
  }
  for (let at = 0; at < text.length; at += maxReadBytes) {
    const lines = text.slice(at, at + maxReadBytes).split('\n');
    lines[0] = reader.pending + lines[0];
    reader.pending = lines.pop() ?? '';
    await emitLines(reader, takeTailLines(reader, lines));
  }
  if (reader.pending.length > longestLine) await flush(reader);
}

function createHiddenLineMatcher(
  file: Pick<StreamReader, 'hidesRoutineLines' | 'stream' | 'sandbox'>,
): RoutineLineMatcher {
  return file.hidesRoutineLines && file.stream === 'stderr'
    ? createRoutineLineMatcher(file.sandbox.taskId)
    : () => false;
}

/** Applies `skip` and `left`. Hidden lines pass without being counted, because `since` needs their timestamps. */
function takeTailLines(reader: StreamReader, lines: readonly string[]): ReadLine[] {
  const taken: ReadLine[] = [];
  for (const text of lines) {
    const line = { text, isHidden: reader.isHidden(text) };
    if (line.isHidden) taken.push(line);
    else if (reader.skip > 0) reader.skip--;
    else if (reader.left > 0) {
      reader.left--;
      taken.push(line);
    }
  }
  return taken;
}

/** Emits the pending line although its newline hasn't been read. */
async function flush(reader: StreamReader): Promise<void> {
  const { pending, skip, left } = reader;
  reader.pending = '';
  if (pending !== '' && skip === 0 && left > 0)
    await emitLines(reader, [{ text: pending, isHidden: reader.isHidden(pending) }]);
}

async function emitLines(reader: StreamReader, lines: readonly ReadLine[]): Promise<void> {
  const { sandbox, stream } = reader;
  // While `isOld` is set, lines are skipped up to the first one whose timestamp isn't before `since`.
  const firstRecentIndex = reader.isOld ? lines.findIndex(({ text }) => isRecent(reader, text)) : 0;
  if (lines.length === 0) return;
  reader.emitted = '';
  if (firstRecentIndex !== 0) reader.dropped = 0;
  if (firstRecentIndex < 0) return;
  reader.isOld = false;
  if (reader.dropped > 0) await emitDroppedNotice(reader);
  const visibleLines = lines
    .slice(firstRecentIndex)
    .filter(({ isHidden }) => !isHidden)
    .map(({ text }) => text);
  if (visibleLines.length > 0) await reader.onLines({ taskId: sandbox.taskId, stream, lines: visibleLines });
}

async function emitDroppedNotice(reader: StreamReader): Promise<void> {
  const { sandbox, stream, dropped } = reader;
  reader.dropped = 0;
  await reader.onLines({ taskId: sandbox.taskId, stream, lines: [droppedNotice(dropped, stream)], dropped });
}

export function readerOf(mesos: Pick<MesosClient, 'read'>, sandbox: Sandbox): ReadFile {
  return (file, offset, length) => mesos.read(sandbox, file, offset, length);
}
