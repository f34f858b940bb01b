/** How a task ended that Marathon no longer lists, since its instance has a newer one. */
export interface PastEnd {
  /** By its Mesos name. */
  state: string;
  /** Milliseconds. */
  ranMs: number;
}

/** Returns undefined for tasks that nobody remembers. */
export type EndOf = (taskId: string) => PastEnd | undefined;

/**
 * How earlier tasks ended, according to Mesos: Marathon keeps only the last failure of an app.
 * @param tasks as a master lists them in `/state` and `/tasks`
 */
export function pastEnds(
  tasks: readonly { id: string; state: string; statuses: readonly { state: string; timestamp: number }[] }[],
): EndOf {
  const byId = new Map(tasks.map((task) => [task.id, task]));
  return (taskId) => {
    const task = byId.get(taskId);
    const began = task?.statuses.find(({ state }) => state === 'TASK_RUNNING')?.timestamp;
    const ended = task?.statuses.at(-1)?.timestamp ?? 0;
    return task && { state: task.state, ranMs: began === undefined ? 0 : (ended - began) * 1000 };
  };
}

/** Marathon numbers the tasks of an instance. */
export function startsOf(taskId: string): number {
  return Number(/\.(\d+)$/.exec(taskId)?.[1] ?? 1);
}

/** The id of the instance's task before this one. */
export function taskBefore(taskId: string): string | undefined {
  const starts = startsOf(taskId);
  return starts > 1 ? taskId.replace(/\d+$/, String(starts - 1)) : undefined;
}

const crashes = new Set(['TASK_FAILED', 'TASK_ERROR', 'TASK_FINISHED']);

/** How many tasks of the instance ended by themselves in a row, up to this one. */
export function crashesUpTo(taskId: string, endOf: EndOf): number {
  let count = 0;
  for (let id: string | undefined = taskId; id && crashes.has(endOf(id)?.state ?? ''); id = taskBefore(id)) count++;
  return count;
}
