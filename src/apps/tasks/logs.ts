import { isUnreachable } from '../../clients/http.ts';
import type { MasterState, MesosClient, Sandbox, TaskState } from '../../clients/mesos.ts';
import type { Task } from '../../protocols/marathon/types.ts';
import { maxReadBytes } from '../../protocols/mesos/files.ts';
import { sleep } from '../../support/async/retry.ts';
import { ifFound } from '../../support/errors.ts';
import { lastLines } from './files.ts';
import {
  createStreamReader,
  type OnLines,
  readerOf,
  readSome,
  readToEnd,
  type StreamReader,
  type TaskLines,
} from './stream-reader.ts';

export interface TaskLogOptions {
  /**
   * How many existing lines of each file to show, by default all. A number only applies to the tasks that exist at the
   * start.
   */
  tail?: number | ((taskId: string) => number | undefined) | undefined;
  /**
   * Skips lines whose timestamps are before this time, in milliseconds since 1970. If a task's lines have no
   * timestamps, all of them are shown, provided that it has written anything since.
   */
  since?: number | undefined;
  follow: boolean;
  /** Whether to also emit a line that has no newline yet. */
  showsUnfinished?: boolean | undefined;
  streams: readonly ('stdout' | 'stderr')[];
  signal: AbortSignal;
  /** The tasks to follow; called again while following, so that new ones are included. */
  tasks: () => Promise<readonly Pick<Task, 'id'>[]>;
  /**
   * Called once for each task whose agent can't be reached. Without this callback, an unreachable agent is an error.
   */
  onUnreachable?(error: unknown): void;
}

/** The files API can't push new data, so it is polled, as the upstream `mesos tail` does. */
const pollMs = 400;

/**
 * Reads the output of tasks through the agents' files API like every other client.
 * @param onLines called with whole lines, in order for each file
 */
export async function readTaskLogs(mesos: MesosClient, options: TaskLogOptions, onLines: OnLines): Promise<void> {
  const tasks = new Map<string, StreamReader[]>();
  const readers = () => [...tasks.values()].flat();
  let initialTaskIds: ReadonlySet<string> | undefined;
  const unreachable = new Set<string>();
  const skipIfUnreachable = (id: string) => (error: unknown) => {
    if (!isUnreachable(error) || !options.onUnreachable) throw error;
    if (!unreachable.has(id)) options.onUnreachable(error);
    unreachable.add(id);
    return undefined;
  };
  const tailOf = (id: string) => {
    if (typeof options.tail === 'function') return options.tail(id);
    return initialTaskIds?.has(id) ? options.tail : undefined;
  };
  const addTask = async (id: string, state: MasterState) => {
    const { startedAt, hasEnded } = findTaskLifecycle(state, id);
    const tail = tailOf(id);
    // A task that started after `since` has no older lines, so it needs no filter.
    const since = startedAt < (options.since ?? 0) ? options.since : undefined;
    const sandbox = await ifFound(mesos.sandbox(id, state)).catch(skipIfUnreachable(id));
    // A task without a sandbox will have one in a later round.
    if (!sandbox) return;
    const streamOptions = { tail, since, showsUnfinished: options.showsUnfinished };
    const taskReaders = options.streams.map((stream) =>
      createStreamReader({ mesos, sandbox, stream }, streamOptions, onLines),
    );
    for (const reader of taskReaders) reader.isComplete = hasEnded;
    tasks.set(id, taskReaders);
  };
  const refreshTasks = async () => {
    const newIds = (await options.tasks()).map(({ id }) => id).filter((id) => !tasks.has(id));
    initialTaskIds ??= new Set(newIds);
    const unfinished = readers().filter(({ pending, isComplete }) => pending !== '' && !isComplete);
    if (newIds.length === 0 && unfinished.length === 0) return;
    const state = await mesos.state();
    for (const reader of unfinished) reader.isComplete = findTaskLifecycle(state, reader.sandbox.taskId).hasEnded;
    for (const id of newIds) await addTask(id, state);
  };
  await refreshTasks();
  // Read the files one by one, so that ended tasks appear in order. A running task may never stop writing, so it only
  // gets one read here.
  for (const reader of readers())
    if (!options.follow) await readToEnd(reader);
    else if (!reader.isComplete) await readSome(reader, maxReadBytes);
    else while ((await readSome(reader)) && !options.signal.aborted);
  if (options.follow) await follow(readers, refreshTasks, options.signal);
}

/** Each file is read at its own pace, so that neither a fast writer nor an agent that hangs delays the others. */
async function follow(
  readers: () => StreamReader[],
  refreshTasks: () => Promise<void>,
  signal: AbortSignal,
): Promise<void> {
  const activeReads = new Map<StreamReader, Promise<unknown>>();
  const catchUp = async (reader: StreamReader) => {
    while ((await readSome(reader).catch(() => false)) && !signal.aborted);
    activeReads.delete(reader);
  };
  while (!signal.aborted) {
    for (const reader of readers()) if (!activeReads.has(reader)) activeReads.set(reader, catchUp(reader));
    await sleep(pollMs, signal)
      .then(refreshTasks)
      .catch(() => {});
  }
  await Promise.all(activeReads.values());
}

/** The last lines of one stream in a sandbox. */
export async function lastLinesOfStream(
  mesos: MesosClient,
  sandbox: Sandbox,
  stream: TaskLines['stream'],
  tail: number,
): Promise<string[]> {
  const batches: string[][] = [];
  await readToEnd(createStreamReader({ mesos, sandbox, stream }, { tail }, ({ lines }) => batches.push(lines)));
  return batches.flat();
}

/** Returns when a task started, in milliseconds since 1970 or 0 if unknown, and whether it has ended. */
function findTaskLifecycle({ frameworks = [], completed_frameworks = [] }: Partial<MasterState>, id: string) {
  const all = [...frameworks, ...completed_frameworks];
  const find = (tasks: TaskState[]) => tasks.find((task) => task.id === id);
  const ended = find(all.flatMap((each) => each.completed_tasks));
  const task = find(all.flatMap((each) => each.tasks)) ?? ended;
  return { startedAt: (task?.statuses[0]?.timestamp ?? 0) * 1000, hasEnded: ended !== undefined };
}

/** The last lines that a task wrote to stderr or, if there are none, to stdout. */
export async function lastTaskLines(
  mesos: Pick<MesosClient, 'sandbox' | 'read'>,
  taskId: string,
  count: number,
): Promise<string[]> {
  return lastLines(readerOf(mesos, await mesos.sandbox(taskId)), count);
}
