// Decides whether an app that has crashed works again. A diagnosis sees one moment, and between two crashes an app can
// pass its health check, or run while a new master knows nothing about its earlier tasks.

import { isPodStatus, listInstances, type Workload } from '../../protocols/marathon/workload.ts';
import { isLostWithNode } from '../diagnosis/cause.ts';
import type { Diagnosis } from '../diagnosis/diagnose.ts';
import { type FindPastEnd, startsOf, taskBefore } from '../diagnosis/past-ends.ts';

/** How long a task has to run after a crash, if it isn't known how long the crashed one ran, and at least and at most. */
const uptimeMs = { unknown: 30_000, min: 10_000, max: 60_000 };

export interface CrashHistory {
  /** The diagnosis that the page has shown so far. */
  previous: Diagnosis | undefined;
  endOf: FindPastEnd;
  /** When the app or pod was fetched, in ms since 1970. */
  at: number;
}

/** Whether a task of the current version replaces a crashed one, and hasn't stayed up yet. */
export function hasUnprovenTask(workload: Workload, history: CrashHistory): boolean {
  const crashedTaskIds = listCrashedTaskIds(workload, history);
  const tasks = listInstances(workload).flatMap(({ isCurrent, tasks }) => (isCurrent ? tasks : []));
  return tasks.some(({ id, startedAt }) => {
    const crashedTaskId = taskBefore(id);
    if (crashedTaskId === undefined || !crashedTaskIds.includes(crashedTaskId)) return false;
    const ranMs = history.endOf(crashedTaskId)?.ranMs;
    // One crash isn't a loop, so the diagnosis alone judges it, if it has the facts.
    if (ranMs !== undefined && startsOf(crashedTaskId) === 1) return false;
    return !startedAt || history.at - Date.parse(startedAt) < computeRequiredUptimeMs(ranMs);
  });
}

function computeRequiredUptimeMs(ranMs: number | undefined): number {
  if (ranMs === undefined) return uptimeMs.unknown;
  // A task that ran for longer than the maximum had stayed up, so its crash sets no standard.
  return ranMs > uptimeMs.max ? uptimeMs.min : Math.min(uptimeMs.max, Math.max(uptimeMs.min, 1.5 * ranMs));
}

function listCrashedTaskIds(workload: Workload, { previous, endOf }: CrashHistory): string[] {
  const diagnosed = previous?.kind === 'ended' ? [previous.taskId] : [];
  if (isPodStatus(workload)) {
    const containers = workload.terminationHistory.flatMap((end) => end.containers);
    const failed = containers.filter(({ lastKnownState }) => lastKnownState === 'TASK_FAILED');
    return [...diagnosed, ...failed.map(({ containerId }) => containerId)];
  }
  const { lastTaskFailure: failure, executor } = workload;
  return failure && !isLostWithNode(failure, endOf, executor) ? [...diagnosed, failure.taskId] : diagnosed;
}

/** Lets the last quote stand in while the output of a task that has ended in the same way can't be read. */
export function keepLastQuote(next: Diagnosis, previous: Diagnosis | undefined): Diagnosis {
  if (next.kind !== 'ended' || previous?.kind !== 'ended') return next;
  if (next.lines.length > 0 || next.finalLines?.length || next.end !== previous.end) return next;
  const { lines, finalLines } = previous;
  return { ...next, lines, ...(finalLines && { finalLines }) };
}
