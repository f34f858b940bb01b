/**
 * The first delay between probes of a new task that doesn't respond yet. Each further delay is a quarter longer, so a
 * task is noticed at most about a quarter of its startup time late.
 */
export const firstPauseMs = 50;

export function longerPause(pauseMs: number): number {
  return pauseMs * 1.25;
}
