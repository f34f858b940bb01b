import { fstatSync, ftruncateSync, writeSync } from 'node:fs';
import type { FileHandle } from 'node:fs/promises';
import { noteMarkers } from '#protocols/devcluster/markers';
import { EngineError, retryWhileEngineDown } from '#protocols/docker/engine';
import { messageOf } from '#support/errors';
import type { Logger } from '#support/logging/logger';
import { appendToSandboxStderr, openSandboxOutput } from '../sandbox/folders.ts';
import { readSandboxNote, writeSandboxNote } from '../sandbox/notes.ts';
import { outputNames as names } from '../sandbox/trim.ts';
import type { AgentDockerClient } from './engine.ts';
import { estimateLogFileFillMs } from './log-limits.ts';
import { createMessageParser, type LogMessage } from './log-messages.ts';
import { type ContainerLogPosition, formatPosition, parsePosition } from './log-position.ts';
import { createLogReader, findNewestCopiedTime, type ReadingStep } from './log-reading.ts';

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
export async function readLogSizes(sandbox: string): Promise<LogSizes> {
  const [stdout, stderr] = await Promise.all(
    names.map(async (name) => {
      await using file = await openSandboxOutput(sandbox, name);
      return (await file.stat()).size;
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
export function followContainerLogs(
  engine: AgentDockerClient,
  container: string,
  options: { sandbox: string; start: LogSizes; terminal: boolean; budget: number; log: Logger },
): LogFollower {
  const { sandbox, start, log } = options;
  // This is the least time in which the engine can fill, and then rotate, a log file.
  const fileMs = estimateLogFileFillMs(options.budget);
  const stopAbort = new AbortController();
  const followAbort = new AbortController();

  let positions: Copy['positions'] | undefined;

  /** Appends what is missing in the files. */
  const read = async (files: Files, follow: boolean, signal: AbortSignal): Promise<void> => {
    const load = (name: Stream) => loadPosition(sandbox, name, files[name], start[name]);
    positions ??= { stdout: load('stdout'), stderr: load('stderr') };
    const copy = { sandbox, files, positions };
    for (let nextRequest: ReadingStep['again'] = 'last'; nextRequest;) {
      const isWhole: boolean = nextRequest === 'all' || findNewestCopiedTime(positions) === '';
      const processMessages = createLogReader({ copied: { ...positions }, isWhole, fileMs, now: Date.now });
      const response = await engine.logs(container, { follow, tail: isWhole ? 'all' : tailMessageCount }, signal);
      nextRequest = undefined;
      for await (const messages of parseMessages(response, options.terminal)) {
        // After an abort, the agent's next run may be writing to the files already.
        signal.throwIfAborted();
        const step = processMessages(messages);
        appendAll(copy, step);
        nextRequest = step.again;
        if (nextRequest) break;
      }
    }
  };

  const copyLogs = async (follow: boolean, signal: AbortSignal): Promise<void> => {
    try {
      await withOutputFiles(sandbox, (files) => retryWhileEngineDown(() => read(files, follow, signal), signal));
    } catch (error) {
      if (signal.aborted || (error instanceof EngineError && error.status === 404)) return;
      log.warn("the output of a container can't be read", { container, error: messageOf(error) });
      // With some log drivers the engine can't read the output.
      if (follow && error instanceof EngineError)
        await appendToSandboxStderr(sandbox, `${noteMarkers.unreadableOutput}: ${error.message}`);
    }
  };

  const quiet = copyLogs(true, AbortSignal.any([stopAbort.signal, followAbort.signal]));
  return {
    quiet,
    async finish() {
      followAbort.abort(new Error('the container has ended'));
      await quiet;
      await copyLogs(false, stopAbort.signal);
    },
    stop: () => stopAbort.abort(new Error("the output isn't needed any more")),
  };
}

/**
 * A read that continues an earlier one first requests only this many messages, which is far cheaper than requesting
 * all.
 */
const tailMessageCount = 2000;

async function* parseMessages(response: AsyncIterable<Buffer>, terminal: boolean): AsyncIterable<LogMessage[]> {
  const parse = createMessageParser(terminal);
  for await (const chunk of response) yield parse(chunk);
  yield parse();
}

type Files = Record<Stream, FileHandle>;

/** A container's output on its way into the sandbox. */
interface Copy {
  sandbox: string;
  files: Files;
  positions: Record<Stream, ContainerLogPosition>;
}

const missingOutput =
  'devcluster: older output may be missing: Docker rotated its log (budgets.output) before the agent had read it';

/**
 * Without a stored position, everything that was added to the file since the container's start counts as copied output.
 */
function loadPosition(sandbox: string, name: Stream, file: FileHandle, start: number): ContainerLogPosition {
  const { size } = fstatSync(file.fd);
  const stored = parsePosition(readSandboxNote(sandbox, `${name}-copied`), size);
  if (stored) return stored;
  const position = { time: '', bytes: Math.max(0, size - start) };
  writeSandboxNote(sandbox, `${name}-copied`, formatPosition(position, position, size));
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
 * Appends output to a file of the sandbox, and stores the new position. This function is synchronous, so that neither
 * trimming nor the agent's shutdown can come between its steps.
 * @throws system errors
 */
function append({ sandbox, files, positions }: Copy, name: Stream, data: Buffer, position: ContainerLogPosition): void {
  const { fd } = files[name];
  const { size } = fstatSync(fd);
  writeSandboxNote(sandbox, `${name}-copied`, formatPosition(positions[name], position, size + data.length));
  try {
    for (let at = 0; at < data.length;) at += writeSync(fd, data, at);
  } catch (error) {
    // On a full disk, a part may have been written, which the next attempt would repeat.
    ftruncateSync(fd, size);
    throw error;
  }
  positions[name] = position;
}

/** Opens the sandbox's `stdout` and `stderr` for appending, and closes them when `use` has ended. */
export async function withOutputFiles(sandbox: string, use: (files: Files) => Promise<void>): Promise<void> {
  await using stdout = await openSandboxOutput(sandbox, 'stdout');
  await using stderr = await openSandboxOutput(sandbox, 'stderr');
  await use({ stdout, stderr });
}
