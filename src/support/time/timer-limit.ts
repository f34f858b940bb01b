/** The longest delay that Node.js' timers support. A timer with a longer one fires at once. */
export const maxTimerMs = 2 ** 31 - 1;
