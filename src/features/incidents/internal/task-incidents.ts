// Turns the crashes and failed health checks in Marathon's activity log into incidents.

import { type CrashActivity, killedByCheckMessage } from '#protocols/marathon/activity';
import { definitionOf, isAboutCurrent, isPodStatus, type Workload } from '#protocols/marathon/workload';
import { isMessage } from '#support/text/output-lines';
import {
  classifyCheckResponse,
  describeCheck,
  describeCheckFailure,
  describePodCheck,
} from '../../diagnosis/check-failure.ts';
import { describeStop, isExpectedEntry, type TaskEntry } from '../../diagnosis/expected.ts';
import { classifyTaskEnd, describeEnd, describeSuspicion } from '../../diagnosis/task-end.ts';
import { describeTask } from '../../diagnosis/task-profile.ts';
import type { Incident } from '../types.ts';
import { isIntercepted } from './running.ts';

export function findTaskIncidents(workload: Workload, entries: readonly TaskEntry[], now: number): Incident[] {
  const own = entries.filter((entry) => entry.app === workload.id && isAboutCurrent(definitionOf(workload), entry));
  return own.flatMap((entry): Incident | [] => {
    const { id, app, taskId, count, firstAt, at: lastAt } = entry;
    const intent = isExpectedEntry(entry, now) && { isExpected: true as const };
    const common = { id: `${entry.type} ${app} ${id}`, app, taskId, count, firstAt, lastAt, ...intent };
    if (entry.type === 'crash') return { ...common, ...describeCrash(workload, entry, own) };
    if (isIntercepted(workload)) return [];
    const { recoveredAt } = entry;
    const sentence = `unhealthy: ${describeFailedCheck(workload, entry.message)}${describeStop(entry.whileStopped)}`;
    return { ...common, kind: 'unhealthy', sentence, ...(recoveredAt && { recoveredAt }) };
  });
}

function describeCrash(
  workload: Workload,
  { message, line, taskId, at, whileStopped, mayBeOutOfMemory }: CrashActivity & { at: string },
  entries: readonly TaskEntry[],
) {
  const reason = classifyTaskEnd(message);
  if (message === killedByCheckMessage) {
    const response = entries.findLast(({ type, firstAt }) => type === 'unhealthy' && firstAt <= at)?.message ?? '';
    const sentence = `killed for failing its health check: ${describeFailedCheck(workload, response)}${describeStop(whileStopped)}`;
    return { kind: 'ended', reason, wasUnhealthy: true, sentence } as const;
  }
  const task = describeTask(workload, taskId);
  const subject = task?.container ? `container ${task.container} ` : '';
  const end = `${subject}${describeEnd(message, task?.mem)}${describeSuspicion({ mayBeOutOfMemory })}${describeStop(whileStopped)}`;
  // A task that the kernel kills writes no error.
  // A stored entry may have any last line.
  if (!line || !isMessage([line], 0) || reason.isOutOfMemory) return { kind: 'ended', reason, sentence: end } as const;
  return { kind: 'ended', reason, line, sentence: `${end}: \`${line}\`` } as const;
}

/** The activity log doesn't say which of several checks has failed. */
function describeFailedCheck(workload: Workload, response: string): string {
  const checks = isPodStatus(workload)
    ? workload.spec.containers.flatMap(({ name, healthCheck }) =>
        healthCheck ? `${describePodCheck(healthCheck, workload.spec)} of ${name}` : [],
      )
    : (workload.healthChecks ?? []).map((check) => describeCheck(check, workload));
  const check = checks.join(' or ');
  return response ? describeCheckFailure(check, classifyCheckResponse(response)) : `${check} fails`;
}
