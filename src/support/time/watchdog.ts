// Timeouts for peers that tolerate event-loop lag: time in which this process couldn't run isn't held against a peer.

import type { Cancel, Clock } from './clock.ts';
import { lateTimerMs } from './lag-aware-clock.ts';

/** The servers' periodic work runs at multiples of this, so checks at these times wake no idle process. */
const beatMs = 500;

/** Watches for messages from a peer. */
export interface Watchdog {
  /** Call it for every message of the peer. Cheap: it doesn't touch a timer. */
  recordMessage(): void;
  close(): void;
}

/**
 * Calls `onSilence` once when no message was recorded for `ms` plus the clock's lag allowance. Time in which this
 * process itself wasn't running doesn't count, since the peer's messages may still be waiting to be read.
 */
export function createWatchdog(clock: Clock, ms: number, onSilence: () => void): Watchdog {
  let lastSeen = clock.monotonic();
  let cancel: Cancel;
  const arm = (wait: number) => {
    const end = clock.monotonic() + wait;
    const lastBeat = Math.floor(end / beatMs) * beatMs;
    const due = lastBeat > clock.monotonic() + 1 ? lastBeat : end;
    cancel = clock.after(due - clock.monotonic(), () => {
      const now = clock.monotonic();
      const late = now - due;
      if (late > lateTimerMs) lastSeen = Math.min(now, lastSeen + late);
      const left = lastSeen + ms + clock.lagAllowanceMs() - now;
      // Timers may fire a fraction of a millisecond early.
      if (left < 1 && late <= lateTimerMs) onSilence();
      else arm(Math.max(left, lateTimerMs));
    });
  };
  arm(ms);
  return {
    recordMessage() {
      lastSeen = clock.monotonic();
    },
    close: () => cancel(),
  };
}

/**
 * Calls `fn` once after `ms` plus the clock's lag allowance. If the timer fires late, it waits for at least `graceMs`
 * more, so that pending messages are read first.
 */
export function startLagAwareTimer(clock: Clock, ms: number, graceMs: number, fn: () => void): Cancel {
  const started = clock.monotonic();
  let cancel: Cancel;
  const arm = (wait: number) => {
    const due = clock.monotonic() + wait;
    cancel = clock.after(wait, () => {
      const now = clock.monotonic();
      const left = started + ms + clock.lagAllowanceMs() - now;
      if (now - due > lateTimerMs) arm(Math.max(left, graceMs));
      else if (left >= 1) arm(left);
      else fn();
    });
  };
  arm(ms);
  return () => cancel();
}
