import { fstatSync, ftruncateSync, writeSync } from 'node:fs';
import type { FileHandle } from 'node:fs/promises';
import { messageOf } from '../../../support/errors.ts';
import type { Logger } from '../../../support/logger.ts';
import { EngineError, whileAway } from '../../docker-engine.ts';
import { noteInSandbox, openOutput } from '../sandbox/folders.ts';
import { readNote, writeNote } from '../sandbox/notes.ts';
import { outputNames as names } from '../sandbox/trim.ts';
import type { Engine } from './engine.ts';
import { createMessageParser, type LogMessage } from './log-messages.ts';
import { formatPosition, type LogPosition, parsePosition, skipTo } from './log-position.ts';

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
 * Writes a container's output to the sandbox's `stdout` and `stderr`. After a restart of the agent or the engine, all
 * that the engine still has is read again, and skipped up to the stored position: nothing is repeated. This is also done
 * once at the end, since a busy engine (20.10) may end the stream early.
 * @param start the sizes of the files before the container wrote anything
 */
export function followLogs(
  engine: Engine,
  container: string,
  options: { sandbox: string; start: LogSizes; terminal: boolean; log: Logger },
): LogFollower {
  const { sandbox, start, log } = options;
  const stopped = new AbortController();
  const following = new AbortController();

  let positions: Copy['positions'] | undefined;

  /** Appends what is missing in the files. */
  const read = async (files: Files, follow: boolean, signal: AbortSignal): Promise<void> => {
    const load = (name: Stream) => loadPosition(sandbox, name, files[name], start[name]);
    positions ??= { stdout: load('stdout'), stderr: load('stderr') };
    const appendNew = createAppender({ sandbox, files, positions });
    const parse = createMessageParser(options.terminal);
    for await (const chunk of await engine.logs(container, follow, signal)) {
      // The next agent may be writing already.
      signal.throwIfAborted();
      appendNew(parse(chunk as Buffer));
    }
    appendNew(parse());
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

type Files = Record<Stream, FileHandle>;

/** A container's output on its way into the sandbox. */
interface Copy {
  sandbox: string;
  files: Files;
  positions: Record<Stream, LogPosition>;
}

const missingOutput =
  "devcluster: older output may be missing: Docker dropped it for the budget before the node's agent had read it";

/** Without a stored position, all that the file has got since the container's start is from the container. */
function loadPosition(sandbox: string, name: Stream, file: FileHandle, start: number): LogPosition {
  const { size } = fstatSync(file.fd);
  const stored = parsePosition(readNote(sandbox, `${name}-copied`), size);
  if (stored) return stored;
  const position = { time: '', bytes: Math.max(0, size - start) };
  writeNote(sandbox, `${name}-copied`, formatPosition(position, position, size));
  return position;
}

/** @returns a function for one reading of the engine's logs, which appends what is new of the messages */
function createAppender(copy: Copy): (messages: readonly LogMessage[]) => void {
  const { positions } = copy;
  const skip = { stdout: skipTo(positions.stdout), stderr: skipTo(positions.stderr) };
  let isFirst = true;
  return (messages) => {
    const [first] = messages;
    if (!first) return;
    const times = names.map((name) => positions[name].time).filter((time) => time !== '');
    if (isFirst && times.length > 0 && times.every((time) => time < first.time))
      append(copy, 'stderr', Buffer.from(`${missingOutput}\n`), positions.stderr);
    isFirst = false;
    for (const name of names) {
      const parts = messages.filter(({ stream }) => stream === name).map(skip[name]);
      const fresh = Buffer.concat(parts.map((part) => part.fresh));
      if (fresh.length > 0) append(copy, name, fresh, parts.at(-1)!.position);
    }
  };
}

/** It is synchronous, so that neither trimming nor the agent's end comes between its steps. @throws system errors */
function append({ sandbox, files, positions }: Copy, name: Stream, data: Buffer, position: LogPosition): void {
  const { fd } = files[name];
  const { size } = fstatSync(fd);
  writeNote(sandbox, `${name}-copied`, formatPosition(positions[name], position, size + data.length));
  try {
    for (let at = 0; at < data.length; ) at += writeSync(fd, data, at);
  } catch (error) {
    // A full disk may have taken a part, which the next attempt would repeat.
    ftruncateSync(fd, size);
    throw error;
  }
  positions[name] = position;
}

async function withFiles(sandbox: string, use: (files: Files) => Promise<void>): Promise<void> {
  const stdout = await openOutput(sandbox, 'stdout');
  try {
    const stderr = await openOutput(sandbox, 'stderr');
    await use({ stdout, stderr }).finally(() => stderr.close());
  } finally {
    await stdout.close();
  }
}
