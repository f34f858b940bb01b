import { sleep } from '../../../support/retry.ts';
import { withResolvers } from '../../../support/settle.ts';

export interface LifelineOptions {
  /** Resolves with whether the engine responds within the timeout. */
  ping(timeoutMs: number): Promise<boolean>;
  /** Aborts all pending requests. */
  cut(): void;
  /** Creates the error for those who wait. */
  error(): Error;
  /** How long to wait before checking whether the engine is there, and between checks. */
  everyMs?: number;
  /** The timeout for one ping. */
  timeoutMs?: number;
}

/**
 * Pings the engine while requests are pending, and ends them if the engine stops responding. The requests can't have
 * timeouts of their own, since some rightly take long.
 */
export interface Lifeline {
  /**
   * Runs `work`, and rejects with the result of `error()` if the engine stops responding meanwhile.
   * @throws the error for an engine that doesn't answer any more
   */
  during<T>(work: () => Promise<T>): Promise<T>;
}

/** How many checks in a row must fail; a single failure may only mean that the machine was suspended or busy. */
const mostSilent = 3;
const betweenSilentMs = 1_000;

export function createLifeline(options: LifelineOptions): Lifeline {
  const { ping, cut, error, everyMs = 2_000, timeoutMs = 3_000 } = options;
  const waiting = new Set<(reason: unknown) => void>();
  let watch: AbortController | undefined;
  let lost = false;

  const lose = () => {
    lost = true;
    for (const reject of waiting) reject(error());
    cut();
  };
  const watchOver = async (signal: AbortSignal) => {
    let silent = 0;
    await sleep(everyMs, signal);
    while (silent < mostSilent) {
      silent = (await ping(timeoutMs)) ? 0 : silent + 1;
      signal.throwIfAborted();
      await sleep(silent === 0 ? everyMs : Math.min(betweenSilentMs, everyMs), signal);
    }
    lose();
  };

  return {
    async during(work) {
      // Don't wait for a second timeout.
      if (lost && !(await ping(timeoutMs))) throw error();
      lost = false;
      const silence = withResolvers<never>();
      waiting.add(silence.reject);
      if (!watch) {
        watch = new AbortController();
        watchOver(watch.signal).catch(() => {});
      }
      try {
        return await Promise.race([work(), silence.promise]);
      } finally {
        waiting.delete(silence.reject);
        if (waiting.size === 0) {
          watch?.abort();
          watch = undefined;
        }
      }
    },
  };
}
