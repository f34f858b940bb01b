/** Like `Promise.all`, but rejects only after all have settled, so that nothing continues in the background. */
export async function settleAll<T>(promises: readonly Promise<T>[]): Promise<T[]> {
  const results = await Promise.allSettled(promises);
  return results.map((result) => {
    if (result.status === 'rejected') throw result.reason;
    return result.value;
  });
}

/** An event for one waiter. `set` wakes the waiter; if nobody waits, the next `wait` returns at once. */
export interface AutoResetEvent {
  set(): void;
  reset(): void;
  /** Resolves when the event is set, or after `withinMs`, and resets the event. @returns whether it was set */
  wait(withinMs?: number): Promise<boolean>;
}

export function createAutoResetEvent(): AutoResetEvent {
  let isSet = false;
  let wake = () => {};
  const reset = () => {
    isSet = false;
  };
  return {
    reset,
    set() {
      isSet = true;
      wake();
    },
    async wait(withinMs) {
      let timer: NodeJS.Timeout | undefined;
      if (!isSet)
        await new Promise<void>((resolve) => {
          wake = resolve;
          if (withinMs !== undefined) timer = setTimeout(resolve, withinMs);
        });
      clearTimeout(timer);
      const wasSet = isSet;
      reset();
      return wasSet;
    },
  };
}

/** Waits for a promise, or until the signal aborts: then it rejects with the signal's reason. */
export function untilAborted<T>(promise: Promise<T>, signal: AbortSignal): Promise<T> {
  return new Promise((resolve, reject) => {
    const abort = () => reject(signal.reason);
    if (signal.aborted) abort();
    signal.addEventListener('abort', abort, { once: true });
    promise.then(resolve, reject).finally(() => signal.removeEventListener('abort', abort));
  });
}
