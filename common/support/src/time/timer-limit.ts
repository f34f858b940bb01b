/** The longest delay that Node.js' timers support. A timer with a longer one fires at once. */
export const maxTimerMs = 2 ** 31 - 1;

/** Makes a computed delay valid for a timer, which would end a fraction early and warn of a negative number. */
export function toTimerDelay(ms: number): number {
  return Math.min(Math.max(0, Math.ceil(ms)), maxTimerMs);
}
