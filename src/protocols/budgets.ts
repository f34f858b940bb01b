import type { TaskInfo } from './mesos/types.ts';

/** Limits for the disk space that tasks use. Sizes are in MB. */
export interface Budgets {
  /** For each of a task's `stdout` and `stderr`, and for Docker's copy of both. */
  output: number;
  /** For the sandboxes of ended tasks on one node. */
  endedSandboxes: number;
  /** The most of those on one node. */
  endedSandboxCount: number;
  /** For the destroyed persistent volumes on one node. */
  trash: number;
  /** How long those are kept. */
  trashDays: number;
}

export const defaultBudgets: Readonly<Budgets> = {
  output: 100,
  endedSandboxes: 2000,
  endedSandboxCount: 1000,
  trash: 5000,
  trashDays: 7,
};

/** In bytes, as in Mesos' resources. */
export const megabyte = 2 ** 20;

/** Marks the task of `job run`, whose output is a result that its client may still have to read. */
export const jobLabel = 'devcluster.job';

/** Begins the message of the last status of a job that succeeded, but whose agent may lack a part of its output. */
export const lostOutputPrefix = 'Container exited with status 0, but its output may be incomplete: ';

export function isJobTask({ labels }: TaskInfo): boolean {
  return labels?.labels?.some(({ key }) => key === jobLabel) === true;
}

/** How many bytes of a task's `stdout` or `stderr` are kept. A job's may be as large as an ended sandbox. */
export function outputBytesOf(task: TaskInfo, { output, endedSandboxes }: Budgets): number {
  return (isJobTask(task) ? Math.max(output, endedSandboxes) : output) * megabyte;
}

/**
 * A route of devcluster's own agent. GET counts the sandboxes of ended tasks; DELETE removes those that had ended by
 * the time `until` of its query, or else all. Both answer with `EndedSandboxes`.
 */
export const endedSandboxesPath = '/devcluster/ended-sandboxes';

export interface EndedSandboxes {
  count: number;
  bytes: number;
  /** The agent's time when it began to count, in milliseconds since 1970. */
  until: number;
  /** Why some could not be removed. */
  failure?: string;
}
