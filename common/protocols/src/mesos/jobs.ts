// How `job run` marks its task for the embedded agent, and what that agent reports back.
import type { TaskInfo } from './types.ts';

/** Marks the task of `job run`, whose output is a result that its client may still have to read. */
export const jobLabel = 'devcluster.job';

/** Marks a job of `prepare` with its app's id, by which later commands find it. */
export const prepareLabel = 'devcluster.job.prepare';

/** Marks a job whose client sends its standard input, by ATTACH_CONTAINER_INPUT. */
export const jobInputLabel = 'devcluster.job.stdin';

/** The prefix of a job's last status message if the job succeeded, but the agent may have missed some of its output. */
export const lostOutputPrefix = 'Container exited with status 0, but its output may be incomplete: ';

export function isJobTask({ labels }: TaskInfo): boolean {
  return labels?.labels?.some(({ key }) => key === jobLabel) === true;
}

export function hasJobInput({ labels }: TaskInfo): boolean {
  return labels?.labels?.some(({ key }) => key === jobInputLabel) === true;
}
