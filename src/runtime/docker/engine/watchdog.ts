import { sleep } from '#support/async/retry';

export interface EngineWatchdogOptions {
  /** Resolves with whether the engine responds within the timeout. */
  ping(timeoutMs: number): Promise<boolean>;
  /** Aborts all pending requests. */
  abortRequests(): void;
  /** Creates the error for those who wait. */
  createError(): Error;
  /** How long to wait before checking whether the engine is there, and between checks. */
  everyMs?: number;
  /** The timeout for one ping. */
  timeoutMs?: number;
}

/**
 * Pings the engine while requests are pending, and ends them if the engine stops responding. The requests can't have
 * timeouts of their own, since some rightly take long.
 */
export interface EngineWatchdog {
  /**
   * Runs `work`, and rejects with the result of `error()` if the engine stops responding meanwhile.
   * @throws the error for an engine that doesn't answer any more
   */
  during<T>(work: () => Promise<T>): Promise<T>;
}

/** How many checks in a row must fail; a single failure may only mean that the machine was suspended or busy. */
const maxFailedPings = 3;
const retryPingMs = 1_000;

export function createEngineWatchdog(options: EngineWatchdogOptions): EngineWatchdog {
  const { ping, abortRequests, createError, everyMs = 2_000, timeoutMs = 3_000 } = options;
  const pendingRejects = new Set<(reason: unknown) => void>();
  let pingLoop: AbortController | undefined;
  let isEngineLost = false;

  const failPendingRequests = () => {
    isEngineLost = true;
    for (const reject of pendingRejects) reject(createError());
    abortRequests();
  };
  const pingUntilLost = async (signal: AbortSignal) => {
    let failedPings = 0;
    await sleep(everyMs, signal);
    while (failedPings < maxFailedPings) {
      failedPings = (await ping(timeoutMs)) ? 0 : failedPings + 1;
      signal.throwIfAborted();
      await sleep(failedPings === 0 ? everyMs : Math.min(retryPingMs, everyMs), signal);
    }
    failPendingRequests();
  };

  return {
    async during(work) {
      // Don't wait for a second timeout.
      if (isEngineLost && !(await ping(timeoutMs))) throw createError();
      isEngineLost = false;
      const engineLost = Promise.withResolvers<never>();
      pendingRejects.add(engineLost.reject);
      if (!pingLoop) {
        pingLoop = new AbortController();
        pingUntilLost(pingLoop.signal).catch(() => {});
      }
      try {
        return await Promise.race([work(), engineLost.promise]);
      } finally {
        pendingRejects.delete(engineLost.reject);
        if (pendingRejects.size === 0) {
          pingLoop?.abort();
          pingLoop = undefined;
        }
      }
    },
  };
}
