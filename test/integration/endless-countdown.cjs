// Preloaded into a command, this script keeps a countdown from ending, so that a test's Ctrl-C is never too late.
// It holds the countdowns that begin once the command has printed the text in DEVCLUSTER_TEST_HOLD_AFTER.
const countdownMs = 5000;
const longestDelayMs = 2 ** 31 - 1;

let printed = '';
const write = process.stderr.write.bind(process.stderr);
process.stderr.write = (text, ...rest) => {
  printed += text;
  return write(text, ...rest);
};

const startTimer = globalThis.setTimeout;
globalThis.setTimeout = Object.assign((callback, ms, ...rest) => {
  const isHeld = ms === countdownMs && printed.includes(process.env.DEVCLUSTER_TEST_HOLD_AFTER);
  return startTimer(callback, isHeld ? longestDelayMs : ms, ...rest);
}, startTimer);
