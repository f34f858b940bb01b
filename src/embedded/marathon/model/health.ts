import type { Health, Timestamp } from '../../../protocols/marathon/types.ts';

/** Returns the state of one health check of one instance before its first result. */
export function initialHealth(instanceId: string): Health {
  return { alive: false, consecutiveFailures: 0, instanceId };
}

export function afterSuccess(health: Health, now: Timestamp): Health {
  return { ...health, alive: true, consecutiveFailures: 0, firstSuccess: health.firstSuccess ?? now, lastSuccess: now };
}

export function afterFailure(health: Health, now: Timestamp, cause: string): Health {
  return {
    ...health,
    alive: false,
    consecutiveFailures: health.consecutiveFailures + 1,
    lastFailure: now,
    lastFailureCause: cause,
  };
}

/** Whether all checks succeed; undefined until every check has a result or one has failed. */
export function combineHealthResults(results: readonly (Health | undefined)[]): boolean | undefined {
  const completed = results.filter((result) => result !== undefined && (result.firstSuccess ?? result.lastFailure));
  if (completed.some((result) => result?.alive === false)) return false;
  return completed.length === results.length && results.length > 0 ? true : undefined;
}
