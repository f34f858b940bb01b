import type { AgendaTask, Marathon } from './state.ts';

/**
 * Schedules a task to run in `ms` milliseconds. The core's timers are a list sorted by time; loop.ts sets one real
 * timer for the first of them.
 * @param ms from now
 */
export function schedule(marathon: Marathon, ms: number, task: AgendaTask): void {
  const { agenda } = marathon;
  const at = marathon.sources.monotonic() + Math.max(0, ms);
  let [low, high] = [0, agenda.length];
  while (low < high) {
    const middle = (low + high) >> 1;
    if (agenda[middle]!.at <= at) low = middle + 1;
    else high = middle;
  }
  agenda.splice(low, 0, { at, task });
}
