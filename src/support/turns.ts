import { setImmediate as immediate } from 'node:timers/promises';
import type { InParts } from './in-parts.ts';

export type { InParts };

/** How long the work may block everything else in this process, in milliseconds. */
export const turnMs = 5;

/** Runs interruptible work to its end without yielding to the event loop. */
export function atOnce<T>(work: InParts<T>): T {
  for (;;) {
    const part = work.next();
    if (part.done) return part.value;
  }
}

/**
 * Runs long work in time slices, and yields to the event loop in between, since a server that doesn't respond to a ping
 * for a second counts as dead. After work of several slices, the caller continues in a new turn.
 */
export async function inTurns<T>(work: InParts<T>): Promise<T> {
  let since = performance.now();
  for (let isLong = false; ; ) {
    const part = work.next();
    const isOver = performance.now() - since >= turnMs;
    if (isOver || (part.done && isLong)) {
      isLong = true;
      await immediate();
      since = performance.now();
    }
    if (part.done) return part.value;
  }
}
