/** How a task ended that Marathon no longer lists, since its instance has a newer one. */
export interface PastEnd {
  /** The final state in Mesos, such as `TASK_FAILED`. */
  state: string;
  /** How long the task ran. */
  ranMs: number;
  /** Whether it began before another app ran that it may need, so that its end says nothing about its own app. */
  isExcused?: boolean;
}

/** Looks up how a task ended. It returns undefined for an unknown task. */
export type FindPastEnd = (taskId: string) => PastEnd | undefined;

/**
 * Creates the lookup from Mesos' completed tasks, because Marathon keeps only the last failure of an app.
 * @param tasks as a master lists them in `/state` and `/tasks`
 */
export function indexPastEnds(
  tasks: readonly { id: string; state: string; statuses: readonly { state: string; timestamp: number }[] }[],
): FindPastEnd {
  const byId = new Map(tasks.map((task) => [task.id, task]));
  return (taskId) => {
    const task = byId.get(taskId);
    const began = task?.statuses.find(({ state }) => state === 'TASK_RUNNING')?.timestamp;
    const ended = task?.statuses.at(-1)?.timestamp ?? 0;
    return task && { state: task.state, ranMs: began === undefined ? 0 : (ended - began) * 1000 };
  };
}

/** Returns how often the task's instance has been started. Marathon puts that number at the end of the task id. */
export function startsOf(taskId: string): number {
  return Number(/\.(\d+)$/.exec(taskId)?.[1] ?? 1);
}

/** The id of the instance's task before this one. */
export function taskBefore(taskId: string): string | undefined {
  const starts = startsOf(taskId);
  return starts > 1 ? taskId.replace(/\d+$/, String(starts - 1)) : undefined;
}

const crashes = new Set(['TASK_FAILED', 'TASK_ERROR', 'TASK_FINISHED']);

/**
 * A task that ran this long isn't part of a crash loop. Upstream agents report tasks that ended with their node as
 * failed, and the master doesn't keep the reason.
 */
const longestCrashLoopMs = 600_000;

const isCrash = (end: PastEnd | undefined) =>
  end && !end.isExcused && crashes.has(end.state) && end.ranMs < longestCrashLoopMs;

/** How many tasks of the instance ended by themselves in a row, up to this one. */
export function countConsecutiveCrashes(taskId: string, endOf: FindPastEnd): number {
  let count = 0;
  for (let id: string | undefined = taskId; id && isCrash(endOf(id)); id = taskBefore(id)) count++;
  return count;
}

/** A task that has run for this long has recovered, however long the one before it ran. */
export const crashMemoryMs = 60_000;

/** Whether a task has run for longer than the one that crashed. A program doesn't always crash after the same time. */
export function hasOutlastedCrash(upMs: number, crashedAfterMs: number): boolean {
  return upMs > Math.min(1.1 * crashedAfterMs + 1000, crashMemoryMs);
}
