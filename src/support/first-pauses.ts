/**
 * Pauses between probes of a new task that doesn't answer yet: short at first, each a quarter longer than the last. So
 * its first answer is delayed by at most about a quarter of the time that it took to start.
 */
export const firstPauseMs = 50;

export function longerPause(pauseMs: number): number {
  return pauseMs * 1.25;
}
