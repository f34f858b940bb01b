// Turns the failed requests that the proxies have counted into incidents.

import type { FailedRequests, GatewayFailure } from '../../../protocols/failed-requests.ts';
import { countDesiredInstances, isPodStatus, shortId, type Workload } from '../../../protocols/marathon/workload.ts';
import { groupBy } from '../../../support/values/group-by.ts';
import type { Incident } from '../types.ts';
import { toIdPart } from './id-part.ts';
import { isIntercepted, listRunningInstances } from './running.ts';

const gatewayReasons: Record<GatewayFailure, string> = {
  unreachable: 'the task accepts no connection',
  'invalid-response': 'the task sent no valid response',
  timeout: "the task didn't respond in time",
};

/**
 * A task that is stopped on purpose may cut requests off or answer 503, so those only count if the task still runs or has
 * crashed. Other errors also count for the earlier tasks of the same instance.
 * @param failures the counts of all proxies
 * @param crashedTaskIds the tasks of the current version that are known to have crashed
 */
export function findRequestIncidents(
  workload: Workload,
  failures: readonly FailedRequests[],
  crashedTaskIds: readonly string[],
): Incident[] {
  if (failures.length === 0) return [];
  const taskIds = new Set([...listRunningInstances(workload).map(({ id }) => id), ...crashedTaskIds]);
  const instanceIds = new Set([...taskIds].map(shortId));
  const changedAt = Date.parse(isPodStatus(workload) ? workload.spec.version : workload.versionInfo.lastConfigChangeAt);
  const own = failures.filter(({ taskId, status, gatewayFailure, firstAt }) => {
    if (gatewayFailure && isIntercepted(workload)) return false;
    const mayComeFromStop = gatewayFailure !== undefined || status === 503;
    return taskIds.has(taskId) || (!mayComeFromStop && instanceIds.has(shortId(taskId)) && firstAt >= changedAt);
  });
  const groups = groupBy(own, (each) =>
    ['requests', each.taskId, each.portIndex, each.status, each.gatewayFailure ?? toIdPart(each.route)].join(' '),
  );
  return [...groups].map(([id, group]) => {
    const last = group.reduce((latest, each) => (each.lastAt > latest.lastAt ? each : latest));
    const { firstAt: _, route: _route, lastAt, ...details } = last;
    return {
      id,
      app: workload.id,
      kind: 'requests',
      ...details,
      count: group.reduce((sum, { count }) => sum + count, 0),
      firstAt: new Date(Math.min(...group.map(({ firstAt }) => firstAt))).toISOString(),
      lastAt: new Date(lastAt).toISOString(),
      sentence: describeRequests(workload, last),
    };
  });
}

function describeRequests(workload: Workload, { request, status, gatewayFailure, taskId }: FailedRequests): string {
  const task = countDesiredInstances(workload) > 1 ? ` in task ${shortId(taskId)}` : '';
  return gatewayFailure
    ? `${request} got ${status}${task}: ${gatewayReasons[gatewayFailure]}`
    : `${request} returned ${status}${task}`;
}
