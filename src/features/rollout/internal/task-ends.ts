// Remembers from Marathon's events how the tasks of a deployment have ended.

import type { MarathonEvent } from '#protocols/marathon/types';
import { isTerminal, type TaskState } from '#protocols/mesos/types';
import type { FindPastEnd, PastEnd } from '../../diagnosis/past-ends.ts';

export interface EndRecorder {
  observe(event: MarathonEvent): void;
  /** Tells how a task of the deployment's apps ended, if it ended after the stream was opened. */
  endOf: FindPastEnd;
  /** Whether a task that has ended began before another deployment's success, which may have removed the cause. */
  isExcused(taskId: string): boolean;
  /**
   * Lists the apps and pods that have started such a task during the deployment.
   * @param isNeededActive whether a deployment that they may need is under way, which excuses all ends so far
   */
  listExcusedApps(isNeededActive?: boolean): string[];
}

/** Recorded running times are capped at this value, because a task that ran so long didn't fail to start. */
const longestStartMs = 10_000;

export function createEndRecorder(
  isOurs: (app: string) => boolean,
  readExcusedUntil: () => number | undefined = () => undefined,
): EndRecorder {
  const starts = new Map<string, { app: string; at: number }>();
  const ends = new Map<string, PastEnd & { at: number }>();
  const isExcused = (taskId: string) => {
    const until = readExcusedUntil();
    // A task of which no event has told is from before the deployment.
    return until !== undefined && ((starts.get(taskId) ?? ends.get(taskId))?.at ?? -Infinity) <= until;
  };
  return {
    isExcused,
    endOf(taskId) {
      const end = ends.get(taskId);
      return end && { state: end.state, ranMs: end.ranMs, ...(isExcused(taskId) && { isExcused: true }) };
    },
    listExcusedApps(isNeededActive) {
      const excused = [...starts].filter(([id]) => ends.has(id) && (isNeededActive || isExcused(id)));
      return [...new Set(excused.map(([, { app }]) => app))];
    },
    observe(event) {
      if (event.eventType !== 'status_update_event' || !isOurs(event.appId)) return;
      const { taskId, appId: app, taskStatus: state } = event;
      const at = performance.now();
      if (state === 'TASK_RUNNING') starts.getOrInsert(taskId, { app, at });
      else if (isTerminal(state as TaskState))
        ends.set(taskId, { state, at, ranMs: Math.min(at - (starts.get(taskId)?.at ?? at), longestStartMs) });
    },
  };
}
