import * as fc from 'fast-check';
import { test } from 'vitest';
import { deadlineMs } from '../support/deadline.ts';

/** Set by `npm run fuzz`; without them a short run that is the same each time. */
const { DEVCLUSTER_FUZZ_SECONDS: seconds, DEVCLUSTER_FUZZ_SEED: chosenSeed } = process.env;

/** Which test file `npm run fuzz -- --only` means by this name. */
export type Protocol = 'zookeeper' | 'quorum' | 'mesos' | 'agent' | 'marathon' | 'dns' | 'control';

export interface Fuzzing<T> {
  values: fc.Arbitrary<T>;
  /** Values tried in the ordinary tests. */
  runs: number;
  /** Throws or rejects when a promise is broken. */
  check(value: T): void | Promise<void>;
  /** Checks the state that all values together have left. */
  checkFinalState?(): Promise<void>;
}

/**
 * A test that tries many values. A failing one is reduced to the smallest possible, and the command to repeat it is
 * printed.
 */
export function fuzz<T>(protocol: Protocol, what: string, { values, runs, check, checkFinalState }: Fuzzing<T>): void {
  const seed = Number(chosenSeed ?? process.env.DEVCLUSTER_TEST_SEED ?? 1);
  const limits =
    seconds === undefined
      ? { numRuns: runs }
      : { numRuns: 1e9, plugins: [fc.interruptAfterTimeLimit(+seconds * 1000)] };
  const timeout = Number(seconds ?? 0) * 1000 + deadlineMs;
  test(
    what,
    async () => {
      try {
        await fc.assert(
          fc.property(values, async (value) => check(value)),
          { seed, ...limits },
        );
        await checkFinalState?.();
      } catch (error) {
        const minutes = seconds === undefined ? '' : ` --minutes ${+seconds / 60}`;
        throw new Error(`again: npm run fuzz -- --only ${protocol} --seed ${seed}${minutes}\n${String(error)}`, {
          cause: error,
        });
      }
    },
    timeout,
  );
}
