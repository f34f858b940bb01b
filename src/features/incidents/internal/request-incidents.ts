// Turns the failed requests that the proxies have counted into incidents.

import type { FailedRequests, FailureSpan, GatewayFailure } from '#protocols/devcluster/failed-requests';
import { findCoveringStop, type InterimStop } from '#protocols/marathon/interim-stops';
import { countDesiredInstances, isPodStatus, shortId, type Workload } from '#protocols/marathon/workload';
import { describeStop } from '../../diagnosis/expected.ts';
import type { Incident } from '../types.ts';
import { toIdPart } from './id-part.ts';
import { isIntercepted, listRunningInstances } from './running.ts';

const gatewayReasons: Record<GatewayFailure, string> = {
  unreachable: 'the task accepts no connection',
  'invalid-response': 'the task sent no valid response',
  timeout: "the task didn't respond in time",
};

/** A 503 this soon after a task's start is said to belong to that start. */
const startUpMs = 30_000;

interface RequestContext {
  /** The tasks of the current version that are known to have crashed. */
  crashedTaskIds: readonly string[];
  stops: readonly InterimStop[];
}

/** The failures of one span, with what their proxy knows about them. */
interface Occurrence extends FailureSpan {
  failure: FailedRequests;
  /** The app that devcluster had stopped meanwhile. */
  whileStopped: string | undefined;
}

/**
 * A task that is stopped on purpose may cut requests off or answer 503, so those only count if the task still runs or has
 * crashed. Other errors also count for the earlier tasks of the same instance.
 * @param failures the counts of all proxies
 */
export function findRequestIncidents(
  workload: Workload,
  failures: readonly FailedRequests[],
  { crashedTaskIds, stops }: RequestContext,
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
  const occurrences = own.flatMap((failure) => listOccurrences(failure, workload.id, stops));
  return [...Map.groupBy(occurrences, toIncidentId)].map(([id, group]) => toIncident(id, group, workload));
}

function listOccurrences(failure: FailedRequests, app: string, stops: readonly InterimStop[]): Occurrence[] {
  const { spans } = failure;
  return spans.map((span, i) => {
    // Any later success shows that these failures have ended.
    const succeededAt = spans.slice(i).find((each) => each.succeededAt !== undefined)?.succeededAt;
    const whileStopped = findCoveringStop(stops, app, span)?.app;
    return { ...span, ...(succeededAt !== undefined && { succeededAt }), failure, whileStopped };
  });
}

/** Expected failures get other ids than real ones, so that they don't hide those. */
function toIncidentId({ failure, whileStopped }: Occurrence): string {
  const { taskId, portIndex, status, gatewayFailure, route, hasRetryAfter } = failure;
  const intent = [...(hasRetryAfter ? ['retry-after'] : []), ...(whileStopped ? ['stopped'] : [])];
  return ['requests', taskId, portIndex, status, gatewayFailure ?? toIdPart(route), ...intent].join(' ');
}

function toIncident(id: string, occurrences: readonly Occurrence[], workload: Workload): Incident {
  const last = occurrences.reduce((latest, each) => (each.lastAt >= latest.lastAt ? each : latest));
  const { taskId, portIndex, status, gatewayFailure, request, hasRetryAfter } = last.failure;
  // A proxy only knows the duration of a route's latest failure.
  const durationMs = last.lastAt === last.failure.lastAt ? last.failure.durationMs : undefined;
  const isExpected = hasRetryAfter || status === 501 || last.whileStopped !== undefined;
  return {
    id,
    app: workload.id,
    kind: 'requests',
    taskId,
    portIndex,
    status,
    ...(gatewayFailure && { gatewayFailure }),
    request,
    ...(durationMs !== undefined && { durationMs }),
    count: occurrences.reduce((sum, { count }) => sum + count, 0),
    firstAt: new Date(Math.min(...occurrences.map(({ firstAt }) => firstAt))).toISOString(),
    lastAt: new Date(last.lastAt).toISOString(),
    sentence: describeRequests(workload, last),
    ...(isExpected && { isExpected }),
    ...(last.succeededAt !== undefined && { recoveredAt: new Date(last.succeededAt).toISOString() }),
  };
}

function describeRequests(workload: Workload, last: Occurrence): string {
  const { request, status, gatewayFailure, taskId } = last.failure;
  const task = countDesiredInstances(workload) > 1 ? ` in task ${shortId(taskId)}` : '';
  const time = describeStop(last.whileStopped) || (isFromStartUp(workload, last) ? ' while it started' : '');
  return gatewayFailure
    ? `${request} got ${status}${task}${time}: ${gatewayReasons[gatewayFailure]}`
    : `${request} returned ${status}${task}${time}`;
}

function isFromStartUp(workload: Workload, { failure: { status, taskId }, lastAt }: Occurrence): boolean {
  const startedAt = listRunningInstances(workload).find(({ id }) => id === taskId)?.tasks[0]?.startedAt;
  return status === 503 && startedAt !== undefined && lastAt - Date.parse(startedAt) < startUpMs;
}
