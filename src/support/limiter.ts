import type { Clock } from './clock.ts';

/** How long a job may wait in the queue, and the error if it would wait longer. */
interface Patience {
  clock: Pick<Clock, 'after'>;
  ms: number;
  error(): Error;
}

/** Runs a job when it is its turn. By default it waits without a limit. */
export type Limiter = <T>(job: () => Promise<T>, patience?: Patience) => Promise<T>;

/** Creates a limiter that runs at most `concurrency` jobs at a time, in order. */
export function createLimiter(width: number): Limiter {
  const waiting = new Set<() => void>();
  let running = 0;
  const turn = (patience: Patience | undefined) =>
    new Promise<void>((resolve, reject) => {
      const cancel = patience?.clock.after(patience.ms, () => {
        waiting.delete(start);
        reject(patience.error());
      });
      const start = () => {
        cancel?.();
        resolve();
      };
      waiting.add(start);
    });
  return async (job, patience) => {
    if (running >= width) await turn(patience);
    else running++;
    try {
      return await job();
    } finally {
      const [next] = waiting;
      if (next) {
        waiting.delete(next);
        next();
      } else running--;
    }
  };
}
