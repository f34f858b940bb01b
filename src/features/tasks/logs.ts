import { maxReadBytes } from '#protocols/mesos/files';
import { sleep } from '#support/async/retry';
import { ifFound } from '#support/errors';
import { isUnreachable } from '../../clients/http.ts';
import type { MasterState, MesosClient, Sandbox, TaskState } from '../../clients/mesos.ts';
import type { FoundTask } from './app-tasks.ts';
import { lastCheckFailure, lastLines, type TaskLines } from './files.ts';
import { createOutputWaiter } from './internal/output-waiter.ts';
import {
  createStreamReader,
  type OnLines,
  readerOf,
  readSome,
  readToEnd,
  type StreamReader,
} from './internal/stream-reader.ts';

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
  /** Whether to leave out the routine lines of upstream executors. `tail` then counts only the other lines. */
  hidesRoutineLines?: boolean | undefined;
  /** Whether the agents are embedded ones, which can be asked to wait for new output. */
  hasEmbeddedAgents?: boolean | undefined;
  streams: readonly ('stdout' | 'stderr')[];
  signal: AbortSignal;
  /** The tasks to follow; called again while following, so that new ones are included. */
  tasks: () => Promise<readonly FoundTask[]>;
  /** Called with the tasks whose output is about to be read for the first time. A task may be among them repeatedly. */
  onNewTasks?: ((taskIds: readonly string[]) => Promise<void>) | undefined;
  /**
   * Called once for each task whose agent can't be reached. Without this callback, an unreachable agent is an error.
   */
  onUnreachable?(error: unknown): void;
}

/** The files API can't push new data, so it is polled, as the upstream `mesos tail` does. */
const pollMs = 400;
/** How often an ended task's file is polled before it is dropped. Output may be late, or the agent may be restarting. */
const finalPolls = { empty: 8, failed: 150 };

/**
 * Reads the output of tasks through the agents' files API like every other client.
 * @param onLines called with whole lines, in order for each file
 */
export async function readTaskLogs(mesos: MesosClient, options: TaskLogOptions, onLines: OnLines): Promise<void> {
  const addedIds = new Set<string>();
  const readers = new Set<StreamReader>();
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
    // A task without a sandbox will have one in a later round, unless it has ended.
    if (sandbox || (hasEnded && !unreachable.has(id))) addedIds.add(id);
    if (!sandbox) return;
    const { showsUnfinished, hidesRoutineLines } = options;
    const streamOptions = { tail, since, showsUnfinished, hidesRoutineLines };
    for (const stream of options.streams)
      readers.add({ ...createStreamReader({ mesos, sandbox, stream }, streamOptions, onLines), isComplete: hasEnded });
  };
  const refreshTasks = async () => {
    const liveness = new Map((await options.tasks()).map(({ id, isLive }) => [id, isLive]));
    const newIds = [...liveness.keys()].filter((id) => !addedIds.has(id));
    initialTaskIds ??= new Set(newIds);
    const mayHaveEnded = [...readers].filter(
      ({ sandbox: { taskId }, pending, isComplete }) =>
        !isComplete && !(liveness.has(taskId) && (liveness.get(taskId) ?? pending === '')),
    );
    if (newIds.length === 0 && mayHaveEnded.length === 0) return;
    const [state] = await Promise.all([mesos.state(), newIds.length > 0 && options.onNewTasks?.(newIds)]);
    for (const reader of mayHaveEnded) {
      const { hasEnded, isKnown } = findTaskLifecycle(state, reader.sandbox.taskId);
      // Mesos forgets the tasks of a lost agent, and ended ones when its leader changes.
      reader.isComplete = hasEnded || (!isKnown && !liveness.get(reader.sandbox.taskId));
    }
    for (const id of newIds) await addTask(id, state);
  };
  await refreshTasks();
  // Read the files one by one, so that ended tasks appear in order. A running task may never stop writing, so it only
  // gets one read here.
  for (const reader of readers)
    if (!options.follow) await readToEnd(reader);
    else if (!reader.isComplete) await readSome(reader, maxReadBytes);
    else while ((await readSome(reader)) && !options.signal.aborted);
  if (options.follow) await follow(mesos, readers, refreshTasks, options);
}

/** Each file is read at its own pace, so that neither a fast writer nor an agent that hangs delays the others. */
async function follow(
  mesos: MesosClient,
  readers: Set<StreamReader>,
  refreshTasks: () => Promise<void>,
  { signal, hasEmbeddedAgents }: TaskLogOptions,
) {
  const activeReads = new Map<StreamReader, Promise<unknown>>();
  const quietPolls = new WeakMap<StreamReader, number>();
  const catchUp = async (reader: StreamReader) => {
    const { offset, isComplete } = reader;
    let hasMore: boolean | undefined = true;
    while (hasMore && !signal.aborted) hasMore = await readSome(reader).catch(() => undefined);
    const polls = isComplete && reader.offset === offset ? (quietPolls.get(reader) ?? 0) + 1 : 0;
    quietPolls.set(reader, polls);
    if (polls >= finalPolls[hasMore === undefined ? 'failed' : 'empty']) readers.delete(reader);
    activeReads.delete(reader);
  };
  const isInactive = (reader: StreamReader) => readers.has(reader) && !activeReads.has(reader);
  const startRead = (reader: StreamReader) => {
    if (isInactive(reader)) activeReads.set(reader, catchUp(reader));
  };
  const waiter = hasEmbeddedAgents ? createOutputWaiter(mesos, startRead, signal) : undefined;
  while (!signal.aborted) {
    const inactive = [...readers].filter(isInactive);
    for (const reader of waiter?.waitForIdle(inactive) ?? inactive) startRead(reader);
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
  return { startedAt: (task?.statuses[0]?.timestamp ?? 0) * 1000, hasEnded: ended !== undefined, isKnown: !!task };
}

/** The last lines that a task wrote to stderr or, if there are none, to stdout. */
export async function lastTaskLines(
  mesos: Pick<MesosClient, 'sandbox' | 'read'>,
  taskId: string,
  count: number,
): Promise<string[]> {
  return lastLines(readerOf(mesos, await mesos.sandbox(taskId)), count);
}

/** Returns the last failure of a health check that Mesos runs, if the task's agent has recorded it. */
export async function lastTaskCheckFailure(mesos: MesosClient, taskId: string): Promise<string | undefined> {
  return lastCheckFailure(readerOf(mesos, await mesos.sandbox(taskId)));
}
