import { fstatSync, ftruncateSync, writeSync } from 'node:fs';
import type { FileHandle } from 'node:fs/promises';
import { messageOf } from '../../../support/errors.ts';
import type { Logger } from '../../../support/logger.ts';
import { EngineError, whileAway } from '../../docker-engine.ts';
import { noteInSandbox, openOutput } from '../sandbox/folders.ts';
import { readNote, writeNote } from '../sandbox/notes.ts';
import { outputNames as names } from '../sandbox/trim.ts';
import type { Engine } from './engine.ts';
import { fileMsOf } from './log-limits.ts';
import { createMessageParser, type LogMessage } from './log-messages.ts';
import { formatPosition, type LogPosition, parsePosition } from './log-position.ts';
import { beginReading, newestTime, type ReadingStep } from './log-reading.ts';

/** The sizes of `stdout` and `stderr` in bytes. */
export interface LogSizes {
  stdout: number;
  stderr: number;
}

export interface LogFollower {
  /** Resolves when the output has ended, or can't be read. */
  readonly quiet: Promise<void>;
  /** Call it when the container has ended: resolves when all of its output is in the sandbox. */
  finish(): Promise<void>;
  stop(): void;
}

type Stream = (typeof names)[number];

/** The current sizes of the sandbox's files; zero if they don't exist. */
export async function logSizes(sandbox: string): Promise<LogSizes> {
  const [stdout, stderr] = await Promise.all(
    names.map(async (name) => {
      const file = await openOutput(sandbox, name);
      try {
        return (await file.stat()).size;
      } finally {
        await file.close();
      }
    }),
  );
  return { stdout: stdout!, stderr: stderr! };
}

/**
 * Writes a container's output to the sandbox's `stdout` and `stderr`. After a restart of the agent or the engine, the
 * engine's logs are read again, and skipped up to the stored position: nothing is repeated. This is also done
 * once at the end, since a busy engine (20.10) may end the stream early.
 * @param budget for the engine's logs, in bytes
 * @param start the sizes of the files before the container wrote anything
 */
export function followLogs(
  engine: Engine,
  container: string,
  options: { sandbox: string; start: LogSizes; terminal: boolean; budget: number; log: Logger },
): LogFollower {
  const { sandbox, start, log } = options;
  const fileMs = fileMsOf(options.budget);
  const stopped = new AbortController();
  const following = new AbortController();

  let positions: Copy['positions'] | undefined;

  /** Appends what is missing in the files. */
  const read = async (files: Files, follow: boolean, signal: AbortSignal): Promise<void> => {
    const load = (name: Stream) => loadPosition(sandbox, name, files[name], start[name]);
    positions ??= { stdout: load('stdout'), stderr: load('stderr') };
    const copy = { sandbox, files, positions };
    for (let wanted: ReadingStep['again'] = 'last'; wanted; ) {
      const isWhole: boolean = wanted === 'all' || newestTime(positions) === '';
      const take = beginReading({ copied: { ...positions }, isWhole, fileMs, now: Date.now });
      const response = await engine.logs(container, { follow, tail: isWhole ? 'all' : lastMessages }, signal);
      wanted = undefined;
      for await (const messages of messagesOf(response, options.terminal)) {
        // After an abort, the agent's next run may be writing to the files already.
        signal.throwIfAborted();
        const step = take(messages);
        appendAll(copy, step);
        wanted = step.again;
        if (wanted) break;
      }
    }
  };

  const bring = async (follow: boolean, signal: AbortSignal): Promise<void> => {
    try {
      await withFiles(sandbox, (files) => whileAway(() => read(files, follow, signal), signal));
    } catch (error) {
      if (signal.aborted || (error instanceof EngineError && error.status === 404)) return;
      log.warn("the output of a container can't be read", { container, error: messageOf(error) });
      // With some log drivers the engine can't read the output.
      if (follow && error instanceof EngineError)
        await noteInSandbox(sandbox, `The output of the container can't be read: ${error.message}`);
    }
  };

  const quiet = bring(true, AbortSignal.any([stopped.signal, following.signal]));
  return {
    quiet,
    async finish() {
      following.abort(new Error('the container has ended'));
      await quiet;
      await bring(false, stopped.signal);
    },
    stop: () => stopped.abort(new Error("the output isn't needed any more")),
  };
}

/**
 * A read that continues an earlier one first requests only this many messages, which is far cheaper than requesting
 * all.
 */
const lastMessages = 2000;

async function* messagesOf(response: AsyncIterable<Buffer>, terminal: boolean): AsyncIterable<LogMessage[]> {
  const parse = createMessageParser(terminal);
  for await (const chunk of response) yield parse(chunk);
  yield parse();
}

type Files = Record<Stream, FileHandle>;

/** A container's output on its way into the sandbox. */
interface Copy {
  sandbox: string;
  files: Files;
  positions: Record<Stream, LogPosition>;
}

const missingOutput =
  'devcluster: older output may be missing: Docker rotated its log (budgets.output) before the agent had read it';

/**
 * Without a stored position, everything that was added to the file since the container's start counts as copied output.
 */
function loadPosition(sandbox: string, name: Stream, file: FileHandle, start: number): LogPosition {
  const { size } = fstatSync(file.fd);
  const stored = parsePosition(readNote(sandbox, `${name}-copied`), size);
  if (stored) return stored;
  const position = { time: '', bytes: Math.max(0, size - start) };
  writeNote(sandbox, `${name}-copied`, formatPosition(position, position, size));
  return position;
}

function appendAll(copy: Copy, { fresh, hasGap }: ReadingStep): void {
  if (hasGap) append(copy, 'stderr', Buffer.from(`${missingOutput}\n`), copy.positions.stderr);
  for (const name of names) {
    const parts = fresh.filter(({ stream }) => stream === name);
    const position = parts.at(-1)?.position;
    if (position) append(copy, name, Buffer.concat(parts.map(({ data }) => data)), position);
  }
}

/**
 * This function is synchronous, so that neither trimming nor the agent's shutdown can come between its steps. @throws
 * system errors
 */
function append({ sandbox, files, positions }: Copy, name: Stream, data: Buffer, position: LogPosition): void {
  const { fd } = files[name];
  const { size } = fstatSync(fd);
  writeNote(sandbox, `${name}-copied`, formatPosition(positions[name], position, size + data.length));
  try {
    for (let at = 0; at < data.length; ) at += writeSync(fd, data, at);
  } catch (error) {
    // On a full disk, a part may have been written, which the next attempt would repeat.
    ftruncateSync(fd, size);
    throw error;
  }
  positions[name] = position;
}

export async function withFiles(sandbox: string, use: (files: Files) => Promise<void>): Promise<void> {
  const stdout = await openOutput(sandbox, 'stdout');
  try {
    const stderr = await openOutput(sandbox, 'stderr');
    await use({ stdout, stderr }).finally(() => stderr.close());
  } finally {
    await stdout.close();
  }
}
