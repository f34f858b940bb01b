import { settlesWithin } from './deadline.ts';

/** A run that hangs, as a request to a frozen server does, holds the next one back for only this long. */
const maxWaitMs = 1000;

/**
 * Returns a function that runs `read`, one run at a time. The calls during a run share the next one, so no caller gets a
 * result from before its call. Callers must not modify the result.
 */
export function shareRuns<T>(read: () => Promise<T>): () => Promise<T> {
  let current: Promise<unknown> | undefined;
  let next: Promise<T> | undefined;
  const runNext = async () => {
    await (current && settlesWithin(current, maxWaitMs));
    next = undefined;
    const run = read();
    current = run;
    try {
      return await run;
    } finally {
      if (current === run) current = undefined;
    }
  };
  return () => (next ??= runNext());
}
