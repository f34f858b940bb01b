import { vi } from 'vitest';
import { sleep } from '../../src/support/async/retry.ts';

/** Resolves once `check` no longer throws; a busy machine gets its time. Rejects with the last error after half a minute. */
export function eventually<T>(check: () => T | Promise<T>): Promise<T> {
  return vi.waitFor(check, { timeout: 30_000, interval: 20 });
}

/**
 * Repeats the question until the answer is as expected, with pauses that leave the machine to others: longer ones after
 * a question that took long, such as a command. The test's time limit ends it.
 */
export async function until<T>(ask: () => Promise<T>, satisfied: (answer: T) => boolean): Promise<T> {
  for (;;) {
    const begun = performance.now();
    const answer = await ask();
    if (satisfied(answer)) return answer;
    await sleep(Math.min(1000, 100 + 2 * (performance.now() - begun)));
  }
}
