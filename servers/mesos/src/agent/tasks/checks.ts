import type { Cancel, Clock } from '#support/time/clock';
import type { ProcessEnvironment } from './environment.ts';
import type { TaskProber } from './probe.ts';

/** A check that runs until it is stopped. */
export interface RunningCheck {
  stop(): void;
}

export interface CheckContext {
  prober: TaskProber;
  clock: Clock;
  /** The environment of COMMAND checks. */
  environment: ProcessEnvironment;
  directory: string;
  /** A process of the task, whose mount namespace COMMAND checks use. */
  pid?: number;
  /** Whether a health check sends the extra probes of probe-schedule.ts. */
  extraProbes?: boolean | undefined;
}

/** Calls `once` after a delay and then repeatedly, with a pause after each run. */
export function repeatWithPauses(
  clock: Clock,
  delayMs: number,
  pauseMs: number | (() => number),
  once: (signal: AbortSignal) => Promise<void>,
): RunningCheck {
  const stopped = new AbortController();
  let cancel: Cancel = clock.after(delayMs, run);
  function run() {
    void once(stopped.signal).then(() => {
      if (!stopped.signal.aborted) cancel = clock.after(typeof pauseMs === 'number' ? pauseMs : pauseMs(), run);
    });
  }
  return {
    stop() {
      stopped.abort(new Error('the check was stopped'));
      cancel();
    },
  };
}
