/** Polls the output files of tasks through their agent's files API, for the console's activity stream. */

import type { OutputChunk } from '#protocols/devcluster/console-activity';
import { maxReadBytes } from '#protocols/mesos/files';
import { type OutputTimes, outputTimesPath, type SizeMark } from '#protocols/mesos/output-times';
import { createTimeoutSignal } from '#support/async/timeout-signal';
import { readJsonResponse, type ServiceClient } from './service-client.ts';

/** A task's stdout or stderr that is being followed. Times are in ms since 1970. */
export interface OutputFile extends Pick<OutputChunk, 'agent' | 'task' | 'stream'> {
  path: string;
  /** When the file was last known to be empty. */
  emptyAt: number;
  endedAt?: number | undefined;
  /** The offset up to which the file was sent; undefined before the first chunk. */
  offset?: number;
  size: number;
  checkedAt: number;
  changedAt: number;
}

interface PollRound {
  services: ServiceClient;
  signal: AbortSignal;
  /** Whether the stream is about a single app, which may then have more lines. */
  isScoped: boolean;
  now(): number;
  send(chunk: OutputChunk): void;
}

/**
 * The files of one agent share this many bytes in each round of polling. A file with more new output than its share
 * skips ahead to its last lines.
 */
const roundBytes = 2 * maxReadBytes;
const minShareBytes = 2048;
/** A file may send one line for each of these bytes in its share, which limits floods of very short lines. */
const bytesPerLine = { all: 128, scoped: 16 };
/**
 * The files API can't announce new data, so files are polled. Those that were idle for this long take turns,
 * `idlePerRound` at a time.
 */
const idleMs = 5000;
const idlePerRound = 16;
const timeoutMs = 5000;

/** Sends what is new in the files of one agent, and removes those of ended tasks from the set. */
export async function pollOutputFiles(files: Set<OutputFile>, round: PollRound): Promise<void> {
  const isIdle = (file: OutputFile) => file.endedAt === undefined && round.now() - file.changedAt > idleMs;
  const all = [...files].sort((a, b) => a.checkedAt - b.checkedAt);
  const changedFiles: { file: OutputFile; isComplete: boolean }[] = [];
  for (const file of [...all.filter((each) => !isIdle(each)), ...all.filter(isIdle).slice(0, idlePerRound)]) {
    const hasEnded = file.endedAt !== undefined;
    if (hasEnded) files.delete(file);
    file.checkedAt = round.now();
    // For the offset -1, the files API returns the file's size as `offset`.
    const { offset: size } = (await readFileRange(round, file, { offset: '-1' })) ?? {};
    if (!size) file.emptyAt = file.checkedAt;
    if (size === undefined) continue;
    // The task may have truncated it.
    if (size === 0 || size < (file.offset ?? 0)) file.offset = 0;
    // An unfinished last line is only sent once the task has ended, or the file has stopped growing.
    if (size > (file.offset ?? 0)) changedFiles.push({ file, isComplete: hasEnded || size === file.size });
    if (size !== file.size) file.changedAt = round.now();
    file.size = size;
  }
  const shareBytes = Math.min(maxReadBytes, Math.max(minShareBytes, Math.floor(roundBytes / changedFiles.length)));
  for (const { file, isComplete } of changedFiles) await sendNewOutput(round, file, shareBytes, isComplete);
}

/** @param isComplete whether a last line without a newline is sent too */
async function sendNewOutput(
  round: PollRound,
  file: OutputFile,
  shareBytes: number,
  isComplete: boolean,
): Promise<void> {
  const { agent, task, stream, size, offset: sentOffset = 0 } = file;
  const from = Math.max(sentOffset, size - shareBytes);
  const range = { offset: String(from), length: String(size - from) };
  const { offset = from, data = '' } = (await readFileRange(round, file, range)) ?? {};
  // The API replaces invalid UTF-8, which hides the length of the text in bytes.
  const isValidUtf8 = !data.includes('\ufffd');
  const hasSkipped = offset > sentOffset;
  const sendable = isComplete || !isValidUtf8 || hasSkipped ? data : data.slice(0, data.lastIndexOf('\n') + 1);
  if (sendable === '') return;
  const lines = sendable.split(/(?<=\n)/);
  // After a skip, the first line lacks its beginning.
  if (hasSkipped && lines.length > 1) lines.shift();
  const text = lines.slice(-Math.floor(shareBytes / bytesPerLine[round.isScoped ? 'scoped' : 'all'])).join('');
  const next = offset + (isValidUtf8 ? Buffer.byteLength(sendable) : size - from);
  const start = text === sendable ? offset : Math.max(offset, next - Buffer.byteLength(text));
  const first = file.offset === undefined ? { since: file.emptyAt, marks: await fetchMarks(round, file, start) } : {};
  file.offset = next;
  round.send({ agent, task, stream, offset: start, next, text, ...first, at: file.endedAt ?? round.now() });
}

/** Fetches the marks that concern the bytes from an offset on. Upstream agents have none. */
async function fetchMarks(
  { services }: PollRound,
  { agent, task, stream }: OutputFile,
  offset: number,
): Promise<SizeMark[]> {
  const times = await services
    .agent(agent, `${outputTimesPath}?${new URLSearchParams({ task })}`, { signal: createTimeoutSignal(timeoutMs) })
    .then(readJsonResponse<OutputTimes>)
    .catch(() => undefined);
  return times?.[stream]?.filter(([size]) => size > offset) ?? [];
}

async function readFileRange(
  { services, signal }: PollRound,
  { agent, path }: OutputFile,
  range: Record<string, string>,
) {
  signal.throwIfAborted();
  const call = { signal: createTimeoutSignal(timeoutMs) };
  const response = await services.agent(agent, `/files/read?${new URLSearchParams({ path, ...range })}`, call);
  if (response.statusCode !== 404 && response.statusCode !== 400)
    return readJsonResponse<{ offset: number; data: string }>(response);
  // The file doesn't exist yet, or no longer.
  response.resume();
  return undefined;
}
