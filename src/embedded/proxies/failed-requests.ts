import { type FailedRequests, failedRequestsPath, incidentWindowMs } from '../../protocols/failed-requests.ts';
import type { Route } from '../../support/http/server.ts';
import type { Clock } from '../../support/time/clock.ts';

/** Counts a proxy's failed requests in a fixed amount of memory. */
export interface FailedRequestCounts {
  add(failure: Omit<FailedRequests, 'count' | 'firstAt' | 'lastAt'>): void;
  /** Lists the recent failures, oldest first. */
  list(): FailedRequests[];
}

/** Beyond this number of entries, the one that failed longest ago is forgotten. */
const maxEntries = 500;

export function createFailedRequestCounts(clock: Pick<Clock, 'now'>): FailedRequestCounts {
  const entries = new Map<string, FailedRequests>();
  const isRecent = ({ lastAt }: FailedRequests) => clock.now() - lastAt < incidentWindowMs;
  return {
    add(failure) {
      const key = `${failure.taskId} ${failure.portIndex} ${failure.status} ${failure.gatewayFailure}`;
      const lastAt = clock.now();
      const known = entries.get(key);
      const { count, firstAt } = known && isRecent(known) ? known : { count: 0, firstAt: lastAt };
      entries.delete(key);
      entries.set(key, { ...failure, count: count + 1, firstAt, lastAt });
      if (entries.size > maxEntries) entries.delete(entries.keys().next().value!);
    },
    list: () => [...entries.values()].filter(isRecent),
  };
}

export function createFailedRequestsRoute(counts: FailedRequestCounts): Route {
  const path = new RegExp(`^${failedRequestsPath}$`);
  return { method: 'GET', path, handler: () => ({ status: 200, body: counts.list() }) };
}
