import { readdir, rm, rmdir, statfs } from 'node:fs/promises';
import { dirname } from 'node:path';
import type { Cancel, Clock } from '../../../support/clock.ts';
import type { Logger } from '../../../support/logger.ts';
import { removeTreeCommand } from '../../../support/remove-tree.ts';
import { runProgram } from '../processes/programs.ts';

/** Removes the sandboxes of ended executors after a time, or earlier when the disk fills up. */
export interface SandboxGc {
  /** @param endedAt milliseconds since 1970 */
  add(directory: string, containerId: string, endedAt: number): void;
  readonly counts: { pending: number; succeeded: number; failed: number };
  /** The maximum age of a sandbox at the current disk usage, in milliseconds. */
  readonly maxAgeMs: number;
  close(): void;
}

export interface SandboxGcOptions {
  workDir: string;
  delayMs: number;
  headroom: number;
  diskWatchIntervalMs: number;
  clock: Clock;
  log: Logger;
  onRemoved: (containerId: string) => void;
}

/** Longer timers aren't possible. */
const longestTimerMs = 2 ** 31 - 1;

/** Source: Slave::age and gc.cpp of Apache Mesos. */
export function createSandboxGc(options: SandboxGcOptions): SandboxGc {
  const { clock, log } = options;
  const left = new Map<string, { containerId: string; endedAt: number }>();
  const counts = { pending: 0, succeeded: 0, failed: 0 };
  let maxAgeMs = options.delayMs;
  let cancelNext: Cancel | undefined;
  let busy = false;
  const closing = new AbortController();

  const collect = async () => {
    cancelNext?.();
    cancelNext = undefined;
    if (busy) return;
    busy = true;
    for (const [directory, { containerId, endedAt }] of left) {
      if (closing.signal.aborted || endedAt + maxAgeMs > clock.now()) continue;
      left.delete(directory);
      await removeRun(directory, closing.signal).then(
        () => counts.succeeded++,
        (error) => {
          if (closing.signal.aborted) return;
          counts.failed++;
          log.warn('a sandbox could not be removed', { directory, error });
        },
      );
      if (!closing.signal.aborted) options.onRemoved(containerId);
    }
    counts.pending = left.size;
    busy = false;
    schedule();
  };

  const schedule = () => {
    if (closing.signal.aborted || left.size === 0) return;
    const oldest = Math.min(...[...left.values()].map(({ endedAt }) => endedAt));
    const wait = Math.min(longestTimerMs, Math.max(0, oldest + maxAgeMs - clock.now()) + 1000);
    cancelNext?.();
    cancelNext = clock.after(wait, () => void collect());
  };

  const cancelWatch = clock.every(options.diskWatchIntervalMs, () => {
    if (left.size === 0) return;
    statfs(options.workDir).then(
      ({ blocks, bavail }) => {
        maxAgeMs = maxAge(options.delayMs, options.headroom, blocks === 0 ? 0 : 1 - bavail / blocks);
        void collect();
      },
      () => {},
    );
  });

  return {
    counts,
    get maxAgeMs() {
      return maxAgeMs;
    },
    add(directory, containerId, endedAt) {
      left.set(directory, { containerId, endedAt });
      counts.pending = left.size;
      // All have the same delay, so a new one is never due first.
      if (!cancelNext) schedule();
    },
    close() {
      closing.abort(new Error('the agent stops'));
      cancelNext?.();
      cancelWatch();
    },
  };
}

/** @param usage share of the disk in use, from 0 to 1 */
export function maxAge(delayMs: number, headroom: number, usage: number): number {
  return delayMs * Math.max(0, 1 - headroom - usage);
}

/** Removes the folder of a run, and parent folders that are empty then. */
async function removeRun(directory: string, signal: AbortSignal): Promise<void> {
  // A task may leave millions of files, whose removal would block this process's threads.
  await runProgram(removeTreeCommand([directory]), signal);
  const runs = dirname(directory);
  try {
    // `latest` is a broken link exactly when there is no newer run.
    if ((await readdir(runs)).some((name) => name !== 'latest')) return;
    await rm(runs, { recursive: true });
    const executors = dirname(dirname(runs));
    await rmdir(dirname(runs));
    await rmdir(executors);
    await rmdir(dirname(executors));
  } catch {
    // The folder isn't empty.
  }
}
