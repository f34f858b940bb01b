// Records the requests that the load balancer and the console pass to apps: each as a line of the log, and those that
// fail also as counts.

import type { GatewayFailure } from '#protocols/devcluster/failed-requests';
import type { ServiceContext } from '#protocols/devcluster/service';
import { systemCode } from '#support/errors';
import type { Exchange } from '#support/http/relay/exchange';
import { listValues } from '#support/http/relay/headers';
import type { FailedRequestCounts } from './failed-requests.ts';

export interface RequestRecorder extends Pick<ServiceContext, 'log' | 'clock'> {
  failedRequests: FailedRequestCounts;
}

/** The task that a request was last sent to. */
export interface ServingTask {
  /** The id of the task, or of the pod's instance. */
  taskId: string;
  portIndex: number;
  /** Before this time, a refused connection or a 503 may only mean that the task is starting. In milliseconds since 1970. */
  startingUntil: number;
}

/** What is known about a request. A proxy fills it in while it serves the request. */
export interface RequestRecord {
  readonly exchange: Exchange;
  /** The monotonic time of its arrival. */
  readonly startedAt: number;
  app?: string | undefined;
  task?: ServingTask | undefined;
  /** Why the proxy has responded itself. */
  reason?: string | undefined;
  /** What the task has done wrong, if the proxy has responded in its place. */
  gatewayFailure?: GatewayFailure | undefined;
  isLogged?: boolean;
}

/** A few requests with very long paths must not push all others out of the log. */
const maxLoggedLength = 500;
const maxShownLength = 200;

export function recordRequest(recorder: RequestRecorder, record: RequestRecord): void {
  const { exchange, task, gatewayFailure } = record;
  const { status, appHeaders } = exchange;
  if (status === undefined) {
    recordClientLeaving(recorder, record);
    return;
  }
  if (exchange.isCutOff) writeLine(recorder, record, 'aborted', `The app's response (${status}) was cut off.`);
  else writeLine(recorder, record, status, status >= 500 ? record.reason : undefined);
  if (!task) return;
  if (status < 500) {
    if (appHeaders && !exchange.isCutOff)
      recorder.failedRequests.addSuccess(task, status, () => formatRequest(exchange));
    return;
  }
  // An app often fails because its client is gone, and nobody sees that response.
  if (exchange.isAbandoned) return;
  if (record.reason !== undefined && !gatewayFailure) return;
  const isStarting = recorder.clock.now() < task.startingUntil;
  if (isStarting && (gatewayFailure || status === 503)) return;
  const { taskId, portIndex } = task;
  const request = formatRequest(exchange);
  const durationMs = Math.ceil(recorder.clock.monotonic() - record.startedAt);
  const hasRetryAfter = (status === 503 && listValues(appHeaders ?? [], 'retry-after').length > 0) || undefined;
  recorder.failedRequests.add({ taskId, portIndex, status, gatewayFailure, hasRetryAfter, request, durationMs });
}

/** Whether a connection has failed because of the task's node, which is no fault of the task. */
export function isNodeFailure(error: Error): boolean {
  return ['EHOSTUNREACH', 'ENETUNREACH', 'ETIMEDOUT'].includes(systemCode(error) ?? '');
}

/** Writes the line of a request whose client has stopped waiting, since the app may never respond. */
export function recordClientLeaving(recorder: RequestRecorder, record: RequestRecord): void {
  writeLine(recorder, record, 'aborted', 'The client left before the app responded.');
}

/** A request gets one line, even if the app responds after its client has left. */
function writeLine(
  { log, clock }: RequestRecorder,
  record: RequestRecord,
  status: number | 'aborted',
  reason: string | undefined,
): void {
  if (record.isLogged) return;
  record.isLogged = true;
  const { exchange, startedAt, app, task } = record;
  const { method, host } = exchange.request;
  log.info('request', {
    method: shorten(method),
    host: host && toPrintable(host),
    path: formatPath(exchange),
    app,
    task: task?.taskId,
    status,
    time: `${Math.round(clock.monotonic() - startedAt)}ms`,
    reason: reason && toPrintable(reason),
  });
}

const formatRequest = (exchange: Exchange): string =>
  `${shorten(exchange.request.method)} ${dropLongEnd(formatPath(exchange))}`;

/** The query is left out, since queries often hold tokens. */
const formatPath = ({ request }: Exchange): string => shorten(request.path.replace(/[?#].*/, ''));

/** Whole segments are dropped, since a part of a secret couldn't be masked. */
const dropLongEnd = (path: string): string =>
  path.length > maxShownLength ? `${path.slice(0, path.lastIndexOf('/', maxShownLength) + 1)}…` : path;

const toPrintable = (text: string): string => shorten(text).replace(/[^ -~]/g, '?');

const shorten = (text: string): string => (text.length > maxLoggedLength ? `${text.slice(0, maxLoggedLength)}…` : text);
