/**
 * Decides when a task's check probes next. *Regular* probes are those that production sends. With development timing, a
 * task that hasn't passed its check yet also gets *extra* probes between them, so that nobody waits for an interval.
 *
 * An extra probe only reports success. It neither ends the grace period nor resets the count of failures, since a task
 * that responds briefly while it starts could otherwise be killed here, but not in production.
 */

const firstPauseMs = 50;
/** Each pause is a quarter longer than the last, so a task is noticed at most about a quarter of its startup time late. */
const pauseGrowth = 1.25;
export const longestExtraPauseMs = 1000;

/** The next probe of a check. Times are milliseconds of the monotonic clock. */
export interface PlannedProbe {
  readonly at: number;
  readonly isExtra: boolean;
  /** When the next regular probe is due. */
  readonly regularAt: number;
  /** The pause before the next extra probe that is planned after this one. */
  readonly extraPauseMs: number;
  /** When the check's first probe was planned. */
  readonly since: number;
}

/** @param delayMs the time until the first regular probe */
export function planFirstProbe(
  now: number,
  delayMs: number,
  allowsExtra: boolean,
  extraPauseMs: number = firstPauseMs,
): PlannedProbe {
  return { ...planProbe(now, now + delayMs, allowsExtra, Math.max(firstPauseMs, extraPauseMs)), since: now };
}

/**
 * Plans the probe that follows `last`, which has just ended. Probes never overlap, so an extra probe that runs a slow
 * command postpones a regular one. Aborting it instead would kill that command before its timeout.
 */
export function planNextProbe(last: PlannedProbe, now: number, intervalMs: number, allowsExtra: boolean): PlannedProbe {
  const regularAt = last.isExtra ? last.regularAt : now + intervalMs;
  return { ...planProbe(now, regularAt, allowsExtra, last.extraPauseMs), since: last.since };
}

/**
 * Returns the timeout of a probe over the network. A starting server may accept a request and never respond, so an extra
 * probe only waits as long as the check has run so far, and never beyond the next regular one.
 */
export function chooseProbeTimeout({ at, isExtra, regularAt, since }: PlannedProbe, timeoutMs: number): number {
  if (!isExtra) return timeoutMs;
  return Math.ceil(Math.min(timeoutMs, Math.max(longestExtraPauseMs, at - since), regularAt - at));
}

function planProbe(now: number, regularAt: number, allowsExtra: boolean, pauseMs: number): Omit<PlannedProbe, 'since'> {
  if (!allowsExtra || now + pauseMs >= regularAt)
    return { at: Math.max(now, regularAt), isExtra: false, regularAt, extraPauseMs: pauseMs };
  const extraPauseMs = Math.min(pauseMs * pauseGrowth, longestExtraPauseMs);
  return { at: now + pauseMs, isExtra: true, regularAt, extraPauseMs };
}
