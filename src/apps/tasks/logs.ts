import { isUnreachable } from '../../clients/http.ts';
import type { MasterState, MesosClient, Sandbox } from '../../clients/mesos.ts';
import type { Task } from '../../protocols/marathon/types.ts';
import { maxReadBytes, type ReadFile } from '../../protocols/mesos/files.ts';
import { ifFound } from '../../support/errors.ts';
import { sleep } from '../../support/retry.ts';
import { droppedNotice, lastLines, readPiece, withoutAgentLines } from './files.ts';
import { timeOfLine } from './line-time.ts';

export interface TaskLine {
  taskId: string;
  stream: 'stdout' | 'stderr';
  text: string;
  /** Set if the task didn't write this line: it says that so many bytes of older output were dropped. */
  dropped?: number;
}

export interface TaskLogOptions {
  /** How many of the last lines of each file to begin with, for all tasks or by task; default: all. */
  tail?: number | ((taskId: string) => number | undefined) | undefined;
  /**
   * Only lines written since this time, in milliseconds since 1970, according to the times in the lines. If a task's
   * lines have no times, all of them are shown if it has written anything since.
   */
  since?: number | undefined;
  follow: boolean;
  streams: readonly ('stdout' | 'stderr')[];
  signal: AbortSignal;
  /** The tasks to follow; called again while following, so that new ones are included. */
  tasks: () => Promise<readonly Pick<Task, 'id'>[]>;
  /** Called once for each task whose agent can't be reached; without it, the first one is an error. */
  onUnreachable?(error: unknown): void;
}

/**
 * Reads the output of tasks through the agents' files API like every other client.
 * @param onLine called with whole lines, in order for each file
 */
export async function readTaskLogs(
  mesos: MesosClient,
  options: TaskLogOptions,
  onLine: (line: TaskLine) => void,
): Promise<void> {
  const readers = new Map<string, TaskReader[]>();
  const away = new Set<string>();
  const leaveOut = (id: string) => (error: unknown) => {
    if (!isUnreachable(error) || !options.onUnreachable) throw error;
    if (!away.has(id)) options.onUnreachable(error);
    away.add(id);
    return undefined;
  };
  const addNew = async () => {
    const fresh = (await options.tasks()).filter((task) => !readers.has(task.id));
    if (fresh.length === 0) return;
    const state = await mesos.state();
    for (const { id } of fresh) {
      const tail = typeof options.tail === 'function' ? options.tail(id) : options.tail;
      const since = (startTimeOf(state, id) ?? 0) < (options.since ?? 0) ? options.since : undefined;
      const sandbox = await ifFound(mesos.sandbox(id, state)).catch(leaveOut(id));
      // A task without a sandbox will have one in a later round.
      if (!sandbox) continue;
      const create = (stream: TaskLine['stream']) => createReader(mesos, sandbox, stream, { tail, since }, onLine);
      readers.set(id, options.streams.map(create));
    }
  };
  const readAll = () => Promise.all([...readers.values()].flat().map((reader) => reader.read(false)));
  await addNew();
  // One after the other, so that runs that have ended are in their order.
  for (const reader of [...readers.values()].flat()) await reader.read(!options.follow);
  if (!options.follow) return;
  for (;;) {
    // The files API can't report new data; the real `mesos tail` polls, too.
    await sleep(400, options.signal).catch(() => {});
    if (options.signal.aborted) return;
    await addNew().catch(() => {});
    await readAll().catch(() => {});
  }
}

/** The last lines of one stream in a sandbox. */
export async function lastLinesOfStream(
  mesos: MesosClient,
  sandbox: Sandbox,
  stream: TaskLine['stream'],
  tail: number,
): Promise<string[]> {
  const lines: string[] = [];
  await createReader(mesos, sandbox, stream, { tail, since: undefined }, ({ text }) => lines.push(text)).read(true);
  return lines;
}

/** In characters; longer lines are shown in pieces of this length. */
const longestLine = 1 << 20;

type Line = Pick<TaskLine, 'text' | 'dropped'>;

interface TaskReader {
  read(toTheEnd: boolean): Promise<void>;
}

function createReader(
  mesos: MesosClient,
  sandbox: Sandbox,
  stream: 'stdout' | 'stderr',
  { tail, since }: { tail: number | undefined; since: number | undefined },
  onLine: (line: TaskLine) => void,
): TaskReader {
  let offset = 0;
  let pending = '';
  let first = true;
  /** Whether the next line is still too old. */
  let isOld = false;
  /** Dropped output is only mentioned if the line after it isn't too old. */
  let notice: Line | undefined;
  const emit = (line: Line) => {
    if (isOld && line.dropped === undefined) isOld = (timeOfLine(line.text) ?? 0) < (since ?? 0);
    if (!isOld)
      for (const each of notice ? [notice, line] : [line]) onLine({ taskId: sandbox.taskId, stream, ...each });
    notice = isOld && line.dropped !== undefined ? line : undefined;
  };
  const skipOld = async (time: number) => {
    const [{ offset: size }, changed = 0] = await Promise.all([
      mesos.read(sandbox, stream, -1),
      mesos.modifiedAt(sandbox, stream),
    ]);
    // Agents report whole seconds.
    if (changed + 1000 <= time) offset = size;
    const { data } = await mesos.read(sandbox, stream, Math.max(offset, size - maxReadBytes));
    isOld = withoutAgentLines(data)
      .split('\n')
      .some((line) => timeOfLine(line) !== undefined);
  };
  /** Passes on whole lines piece by piece, since a file may be larger than the memory. */
  const readOn = async (toTheEnd: boolean, take: (line: Line) => void): Promise<void> => {
    // A task may write faster than this reads, so a long reading ends at the size that the file had early on.
    for (let pieces = 0, end = Number.POSITIVE_INFINITY; ; pieces++) {
      if (pieces === 2) end = (await mesos.read(sandbox, stream, -1)).offset;
      // What is pending then is only the beginning of a line.
      if (offset > end) return;
      const piece = await readPiece(readerOf(mesos, sandbox), stream, offset);
      if (piece.next === offset) break;
      offset = piece.next;
      if (piece.dropped > 0) {
        if (pending) flush(take);
        take({ text: droppedNotice(piece.dropped, stream), dropped: piece.dropped });
      }
      const lines = (pending + piece.text).split('\n');
      pending = lines.pop() ?? '';
      for (const text of lines) take({ text });
      if (pending.length > longestLine) flush(take);
    }
    if (toTheEnd && pending) flush(take);
  };
  const flush = (take: (line: Line) => void) => {
    take({ text: pending });
    pending = '';
  };
  return {
    async read(toTheEnd) {
      if (first && since !== undefined) await skipOld(since);
      if (!first || tail === undefined) {
        first = false;
        return readOn(toTheEnd, emit);
      }
      first = false;
      offset = Math.max(offset, await tailOffset(mesos, sandbox, stream, tail));
      const last: Line[] = [];
      await readOn(toTheEnd, (line) => {
        last.push(line);
        if (last.length > tail) last.shift();
      });
      last.forEach(emit);
    },
  };
}

/** When a task started to run, in milliseconds since 1970. */
function startTimeOf(
  { frameworks = [], completed_frameworks = [] }: Partial<MasterState>,
  id: string,
): number | undefined {
  const tasks = [...frameworks, ...completed_frameworks].flatMap((each) => [...each.tasks, ...each.completed_tasks]);
  const begun = tasks.find((task) => task.id === id)?.statuses[0]?.timestamp;
  return begun && begun * 1000;
}

/** An offset with at least `count` whole lines after it, if the file has that many. */
async function tailOffset(
  mesos: Pick<MesosClient, 'read'>,
  sandbox: Sandbox,
  file: string,
  count: number,
): Promise<number> {
  let { offset: begin } = await mesos.read(sandbox, file, -1);
  for (let newlines = 0; begin > 0 && newlines <= count; ) {
    const length = Math.min(maxReadBytes, begin);
    begin -= length;
    const { data, offset } = await mesos.read(sandbox, file, begin, length);
    // All before it was dropped.
    if (offset > begin) return 0;
    newlines += data.split('\n').length - 1;
  }
  return begin;
}

/** The last lines that a task wrote to stderr or, if there are none, to stdout. */
export async function lastTaskLines(
  mesos: Pick<MesosClient, 'sandbox' | 'read'>,
  taskId: string,
  count: number,
): Promise<string[]> {
  return lastLines(readerOf(mesos, await mesos.sandbox(taskId)), count);
}

export function readerOf(mesos: Pick<MesosClient, 'read'>, sandbox: Sandbox): ReadFile {
  return (file, offset, length) => mesos.read(sandbox, file, offset, length);
}
