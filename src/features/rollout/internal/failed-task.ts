import type { MarathonEvent } from '#protocols/marathon/types';
import { cutLine } from '#support/text/cut-line';

/** A task that failed or was lost, rather than being stopped on request. */
export interface FailedTask {
  /** The task's id in Mesos. */
  taskId: string;
  /** The id of the app that the task belongs to. */
  appId: string;
  /** A sentence that says where the task ran, how it ended, and why if that is known. */
  what: string;
}

const failures = new Set(['TASK_FAILED', 'TASK_ERROR', 'TASK_LOST', 'TASK_DROPPED', 'TASK_GONE']);

/** Returns the failed task that an event reports, or undefined for any other event. */
export function failedTaskIn(event: MarathonEvent): FailedTask | undefined {
  if (event.eventType !== 'status_update_event' || !failures.has(event.taskStatus)) return undefined;
  const { taskId, appId, host, taskStatus, message } = event;
  return { taskId, appId, what: `${appId} on ${host}: ${taskStatus}${message ? `, ${cutLine(message)}` : ''}` };
}
