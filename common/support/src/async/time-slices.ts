import { setImmediate as immediate } from 'node:timers/promises';
import type { Interruptible } from './interruptible.ts';

export type { Interruptible };

/** How long the work may block everything else in this process, in milliseconds. */
export const timeSliceMs = 5;

/** Runs interruptible work to its end without yielding to the event loop. */
export function runToCompletion<T>(work: Interruptible<T>): T {
  for (;;) {
    const step = work.next();
    if (step.done) return step.value;
  }
}

/**
 * Runs long work in time slices, and yields to the event loop in between, since a server that doesn't respond to a ping
 * for a second counts as dead. After work of several slices, the caller continues in a new turn.
 */
export async function runInTimeSlices<T>(work: Interruptible<T>): Promise<T> {
  let sliceStart = performance.now();
  for (let hasYielded = false; ;) {
    const step = work.next();
    const isSliceOver = performance.now() - sliceStart >= timeSliceMs;
    if (isSliceOver || (step.done && hasYielded)) {
      hasYielded = true;
      await immediate();
      sliceStart = performance.now();
    }
    if (step.done) return step.value;
  }
}
