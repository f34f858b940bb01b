// Reads text from a task's stdout and stderr through the agent's files API.

import { checkFailurePrefix, maxReadBytes, type ReadFile } from '#protocols/mesos/files';
import { hideUriCredentials } from '#support/secrets/uri-credentials';
import { dropOutdatedLines, tailWithErrorLine } from '#support/text/error-line';
import { createRoutineLineMatcher } from './internal/routine-lines.ts';

/** Consecutive lines of one stream: at least one, and about 64 kB at most, unless a single line is longer. */
export interface TaskLines {
  taskId: string;
  stream: 'stdout' | 'stderr';
  lines: string[];
  /**
   * Set if the only line is a notice from devcluster. The value is the number of bytes of older output that were
   * dropped.
   */
  dropped?: number;
  /** Set if the only line has no newline yet. The line is emitted again when it has grown, and when it is complete. */
  isUnfinished?: boolean;
}

export interface TextChunk {
  text: string;
  /** The offset of what follows. */
  next: number;
  /** How many bytes between the requested offset and the text the agent has dropped. */
  dropped: number;
}

/**
 * Reads up to about 64 kB of text from the offset `from`. The files API turns invalid UTF-8 into U+FFFD, which hides
 * how many bytes were read, so such a chunk is read again with an explicit length.
 */
export async function readTextChunk(read: ReadFile, file: string, from: number): Promise<TextChunk> {
  const { data, offset: returnedOffset } = await read(file, from);
  const offset = Math.max(from, returnedOffset);
  const chunk = (text: string, bytes: number) => ({ text, next: offset + bytes, dropped: offset - from });
  if (!data.includes('\ufffd')) return chunk(data, byteLength(data));
  const size = (await read(file, -1)).offset;
  const length = Math.min(maxReadBytes, Math.max(0, size - offset));
  if (length === 0) return chunk('', 0);
  const exact = await read(file, offset, length);
  if (exact.offset > offset) return readTextChunk(read, file, from);
  // The end of the chunk may have split a character. Leave that character to the next chunk.
  const whole = exact.data.replace(/\ufffd{1,3}$/, '');
  const missing = length - byteLength(whole);
  if (missing > 0 && missing < 4 && whole !== '') return chunk(whole, length - missing);
  return chunk(exact.data, length);
}

const encoder = new TextEncoder();

function byteLength(text: string): number {
  return encoder.encode(text).length;
}

/**
 * Matches the lines that agents write to a task's stderr: the embedded agent's about fetched files, and the log lines
 * of the upstream agent and its executors, whose dates have a year in clusterd.
 */
const agentLine = /^(Fetching URI '|[IWE](\d{4}){1,2} [\d:.]+ +\d+ \w+\.cpp:\d+\] ).*\n?/;

export const isAgentLine = (line: string): boolean => agentLine.test(line);

export function withoutAgentLines(text: string): string {
  return text.replace(new RegExp(agentLine, 'gm'), '');
}

/** Drops the agent's lines, and the routine ones without its mark, such as the process trees of a stopped task. */
export function selectOwnLines(lines: readonly string[], taskId = ''): string[] {
  const isRoutine = createRoutineLineMatcher(taskId);
  return lines.filter((line) => !isRoutine(line) && !isAgentLine(line) && line.trim() !== '');
}

/** Returns the last lines of stderr, or of stdout if stderr has none. An error message further up is included too. */
export async function lastLines(read: ReadFile, count: number): Promise<string[]> {
  for (const file of ['stderr', 'stdout']) {
    const lines = selectOwnLines(await readEnd(read, file)).filter((line) => !line.startsWith(checkFailurePrefix));
    if (lines.length > 0) return tailWithErrorLine(lines, count, dropOutdatedLines(lines));
  }
  return [];
}

/** Returns the last failure of a task's health check, such as `exited with 127: sh: curl: not found`. */
export async function lastCheckFailure(read: ReadFile): Promise<string | undefined> {
  return (await readEnd(read, 'stderr'))
    .findLast((line) => line.includes(checkFailurePrefix))
    ?.split(checkFailurePrefix)[1];
}

/** Returns only whole lines, since the rest of a secret at the start of one wouldn't be masked. */
async function readEnd(read: ReadFile, file: string): Promise<string[]> {
  const { offset: size } = await read(file, -1);
  const start = Math.max(0, size - maxReadBytes);
  const { data } = await read(file, start);
  return data
    .split('\n')
    .slice(start > 0 ? 1 : 0)
    .map(hideUriCredentials);
}
