// Fetches what a task wrote at the time of its failure. Only devcluster's own agents know when a line was written.

import { isPodStatus, type Workload } from '#protocols/marathon/workload';
import type { FailurePeriod } from '#protocols/mesos/task-inspection';
import { withDeadline } from '#support/async/deadline';
import { tailWithErrorLine } from '#support/text/error-line';
import { type Evidence, gather } from '../evidence.ts';
import { hasExecutionFailed } from '../task-end.ts';
import { wasKilledByCheck } from './rules/checks.ts';
import type { Situation } from './rules/types.ts';

const finalLineCount = 10;
/** A deployment's verdict waits for the lines of a crash, so a hanging agent must not delay them for long. */
const timeoutMs = 2000;

/** @param program the first of the task's `args` */
export async function fetchEndOutput(
  taskId: string,
  program: string | undefined,
  evidence: Evidence,
): Promise<{ lines: readonly string[]; finalLines?: readonly string[] }> {
  const createTimeoutError = () => new Error("its agent didn't respond in time");
  const fetchFinal = () =>
    evidence.agents &&
    withDeadline(evidence.agents.failureOutput(taskId), performance.now() + timeoutMs, createTimeoutError);
  const [lines = [], final] = await Promise.all([
    gather(evidence, `the output of ${taskId}`, () => evidence.mesos.lines(taskId)),
    gather(evidence, `the final output of ${taskId}`, fetchFinal),
  ]);
  // The final output only has what the task itself wrote, so it lacks the agent's note that the program can't be run.
  if (!final?.lines || hasExecutionFailed(lines, program)) return { lines };
  return { lines, finalLines: tailWithErrorLine(final.lines, finalLineCount, final.lines) };
}

/**
 * A task that has never worked, or was killed by its check, has failed at no particular time.
 * @returns the situation's own lines if the agent doesn't know better
 */
export async function fetchFailureLines(
  situation: Situation,
  taskId: string,
  evidence: Evidence,
): Promise<readonly string[] | undefined> {
  const { cause, period, failureLines } = situation;
  const hasCrashed = cause.kind === 'ended' && !wasKilledByCheck(situation);
  if (!period && !hasCrashed) return failureLines;
  const fetchOutput = () => evidence.agents?.failureOutput(taskId, period);
  return (await gather(evidence, `the error of ${taskId}`, fetchOutput))?.lines ?? failureLines;
}

/** Returns the time since a task last passed the check that it fails, if it ever has. */
export function findUnhealthyPeriod(workload: Workload, taskId: string): FailurePeriod | undefined {
  const task = isPodStatus(workload) ? undefined : workload.tasks?.find(({ id }) => id === taskId);
  const { lastSuccess, lastFailure } = task?.healthCheckResults?.find(({ alive }) => !alive) ?? {};
  const period = { from: Date.parse(lastSuccess ?? ''), to: Date.parse(lastFailure ?? '') };
  return period.from < period.to ? period : undefined;
}
