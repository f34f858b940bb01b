import type { Crash } from '../../protocols/control.ts';

/** The delay before each restart in a row. They are short, since masters replace the tasks of an agent that is away. */
const restartDelaysMs = [0, 100, 500, 1_000, 2_000];
/** A host that ran for this long has all restarts again. */
const steadyMs = 60_000;
/** A record with the error has to fit into one block of a disk. */
const longestError = 400;

/**
 * Counts an internal error.
 * @param before the crash after which this host was started
 * @param ranMs how long this host ran
 */
export function nextCrash(before: Crash | undefined, error: string, ranMs: number, now: Date): Crash {
  return {
    error: error.replace(/\s+/g, ' ').slice(0, longestError),
    time: now.toISOString(),
    count: before && ranMs < steadyMs ? before.count + 1 : 1,
  };
}

/** How long to wait before the node is restarted; undefined: it has crashed too often. */
export function restartDelay({ count }: Crash): number | undefined {
  return restartDelaysMs[count - 1];
}
