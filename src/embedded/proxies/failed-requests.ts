import { type FailedRequests, failedRequestsPath, incidentWindowMs } from '../../protocols/failed-requests.ts';
import type { Route } from '../../support/http/server.ts';
import type { Clock } from '../../support/time/clock.ts';

/** Counts a proxy's failed requests in a fixed amount of memory. */
export interface FailedRequestCounts {
  add(failure: Omit<FailedRequests, 'route' | 'count' | 'firstAt' | 'lastAt'>): void;
  /** Lists the recent failures. */
  list(): FailedRequests[];
}

/** A group is a task's port with a status. Beyond this number, the one that failed longest ago is forgotten. */
const maxGroups = 200;
/** A group counts this many routes separately, since each may have its own bug, and all others together. */
const maxRoutes = 4;

export function createFailedRequestCounts(clock: Pick<Clock, 'now'>): FailedRequestCounts {
  const groups = new Map<string, FailedRequests[]>();
  const isRecent = ({ lastAt }: FailedRequests) => clock.now() - lastAt < incidentWindowMs;
  return {
    add(failure) {
      const key = `${failure.taskId} ${failure.portIndex} ${failure.status} ${failure.gatewayFailure}`;
      const lastAt = clock.now();
      const group = groups.get(key)?.filter(isRecent) ?? [];
      const ownRoute = failure.gatewayFailure ? '' : toRoute(failure.request);
      const route = group.length < maxRoutes || group.some((each) => each.route === ownRoute) ? ownRoute : '';
      const { count, firstAt } = group.find((each) => each.route === route) ?? { count: 0, firstAt: lastAt };
      const others = group.filter((each) => each.route !== route);
      groups.delete(key);
      groups.set(key, [...others, { ...failure, route, count: count + 1, firstAt, lastAt }]);
      if (groups.size > maxGroups) groups.delete(groups.keys().next().value!);
    },
    list: () => [...groups.values()].flat().filter(isRecent),
  };
}

/** Turns `GET /orders/42/items` into `GET /orders/:id/items`. */
const toRoute = (request: string): string =>
  request
    .split('/')
    .map((segment) => (/\d/.test(segment) ? ':id' : segment))
    .join('/');

export function createFailedRequestsRoute(counts: FailedRequestCounts): Route {
  const path = new RegExp(`^${failedRequestsPath}$`);
  return { method: 'GET', path, handler: () => ({ status: 200, body: counts.list() }) };
}
