/** The route of the load balancer and of the console that lists their {@link FailedRequests}. */
export const failedRequestsPath = '/devcluster/failed-requests';

/** Why a proxy has responded in the place of a task: no connection opened, no valid response came, or none came in time. */
export type GatewayFailure = 'unreachable' | 'invalid-response' | 'timeout';

/** The requests to one task and route that got the same 5xx for the same reason. Times are in milliseconds since 1970. */
export interface FailedRequests {
  /** The id of the task, or of the pod's instance. */
  taskId: string;
  status: number;
  /** It is absent if the task has sent the status itself. */
  gatewayFailure?: GatewayFailure | undefined;
  /** The position of the port among those of the app, from 0. */
  portIndex: number;
  count: number;
  firstAt: number;
  lastAt: number;
  /** How long the last request took until `lastAt`. */
  durationMs: number;
  /** The method and the path of the last request, without its query. */
  request: string;
  /** The request without the ids in its path. It is empty where the path doesn't tell failures apart. */
  route: string;
  /** Set if the task has sent a 503 with `Retry-After`. */
  hasRetryAfter?: true | undefined;
  /** When the failures occurred, oldest first. */
  spans: readonly FailureSpan[];
}

/** Failures that followed each other closely. */
export interface FailureSpan {
  count: number;
  firstAt: number;
  lastAt: number;
  /** When the instance first served such a request again, if it did so before the next span. */
  succeededAt?: number;
}

/** A failure is forgotten when it hasn't occurred for this long. */
export const incidentWindowMs = 600_000;
