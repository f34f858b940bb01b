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
}

/** @param delayMs the time until the first regular probe */
export function planFirstProbe(
  now: number,
  delayMs: number,
  allowsExtra: boolean,
  extraPauseMs: number = firstPauseMs,
): PlannedProbe {
  return planProbe(now, now + delayMs, allowsExtra, Math.max(firstPauseMs, extraPauseMs));
}

/**
 * Plans the probe that follows `last`, which has just ended. Probes never overlap, so a slow extra probe postpones a
 * regular one. Aborting it instead would kill a check's command before its timeout.
 */
export function planNextProbe(last: PlannedProbe, now: number, intervalMs: number, allowsExtra: boolean): PlannedProbe {
  return planProbe(now, last.isExtra ? last.regularAt : now + intervalMs, allowsExtra, last.extraPauseMs);
}

function planProbe(now: number, regularAt: number, allowsExtra: boolean, pauseMs: number): PlannedProbe {
  if (!allowsExtra || now + pauseMs >= regularAt)
    return { at: Math.max(now, regularAt), isExtra: false, regularAt, extraPauseMs: pauseMs };
  const extraPauseMs = Math.min(pauseMs * pauseGrowth, longestExtraPauseMs);
  return { at: now + pauseMs, isExtra: true, regularAt, extraPauseMs };
}
