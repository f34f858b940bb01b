import type { KillCause } from '#protocols/mesos/agent-records';
import type { TaskInfo, TaskStatus, TaskStatusReason } from '#protocols/mesos/types';
import type { Cancel, Clock } from '#support/time/clock';
import type { CheckContext, RunningCheck } from './checks.ts';
import { type CheckStatus, emptyCheckStatus, startCheck } from './generic-check.ts';
import { startHealthCheck } from './health-check.ts';

/** The health check, generic check and time limit of a task, in whatever way it runs. */
export interface TaskChecks {
  /** To be added to every status of a task with a check. */
  readonly attached: { check_status?: CheckStatus };
  /** Takes over the last results of an earlier agent's check. */
  restore(statuses: readonly TaskStatus[]): void;
  /** Starts the checks. @param runningForMs for how many milliseconds the task has been running already */
  start(context: Omit<CheckContext, 'clock'>, lastHealth: boolean | undefined, runningForMs: number): void;
  stop(): void;
}

export function createTaskChecks(
  task: TaskInfo,
  clock: Clock,
  on: { report: (update: { reason: TaskStatusReason; healthy?: boolean }) => void; kill: (cause: KillCause) => void },
): TaskChecks {
  let status: CheckStatus | undefined = task.check ? emptyCheckStatus(task.check) : undefined;
  let runningChecks: RunningCheck[] = [];
  let cancelCompletion: Cancel | undefined;
  return {
    get attached() {
      return status ? { check_status: status } : {};
    },
    restore(statuses) {
      status = statuses.findLast((earlier) => earlier.check_status)?.check_status ?? status;
    },
    start(given, lastHealth, runningForMs) {
      const context = { ...given, clock };
      const started = [
        task.health_check &&
          startHealthCheck(task.health_check, context, { last: lastHealth, runningForMs }, (healthy, shouldKill) => {
            on.report({ reason: 'REASON_TASK_HEALTH_CHECK_STATUS_UPDATED', healthy });
            if (shouldKill) on.kill('unhealthy');
          }),
        task.check &&
          startCheck(task.check, context, status, (newStatus) => {
            status = newStatus;
            on.report({ reason: 'REASON_TASK_CHECK_STATUS_UPDATED' });
          }),
      ];
      runningChecks = started.filter((check) => check !== undefined);
      if (task.max_completion_time) {
        const remainingMs = Number(task.max_completion_time.nanoseconds) / 1e6 - runningForMs;
        cancelCompletion = clock.after(Math.max(0, remainingMs), () => on.kill('completion-time'));
      }
    },
    stop() {
      for (const check of runningChecks) check.stop();
      runningChecks = [];
      cancelCompletion?.();
    },
  };
}
