// Finds out which tests reach a fault's place. A probe there logs when it is passed, also in the commands and nodes that
// tests start, though not in containers.

/** Runs inside the probed code, so it may use nothing but globals. It logs once per test, or per second outside of Vitest. */
function logPass(log, index) {
  try {
    const worker = globalThis.__vitest_worker__;
    const timeMs = worker ? undefined : Date.now();
    const period = worker ? worker.current?.id : Math.floor(timeMs / 1000);
    globalThis.probedPeriods ??= new Map();
    if (globalThis.probedPeriods.get(index) === period) return;
    globalThis.probedPeriods.set(index, period);
    const pass = { index, timeMs, file: worker?.filepath, id: worker?.current?.id };
    process.getBuiltinModule('node:fs').appendFileSync(log, `${JSON.stringify(pass)}\n`);
  } catch {
    // Browsers and containers don't have the log.
  }
}

/** Returns the source with a probe around the expression of each fault. */
export function insertProbes(source, faults, log) {
  const insertions = faults.flatMap(({ index, expression }) => [
    { at: expression.start, text: `((${logPass})(${JSON.stringify(log)}, ${index}), ` },
    { at: expression.end, text: ')' },
  ]);
  return insertions
    .sort((a, b) => b.at - a.at)
    .reduce((result, { at, text }) => result.slice(0, at) + text + result.slice(at), source);
}

/**
 * Lists the tests that passed while they reached a probe. Another process doesn't know its test, so all tests that ran at
 * that time are listed. A pass outside of tests, such as in `beforeAll`, counts for each test of the file.
 */
export function findReachingTests(passes, files) {
  const reaching = new Map();
  for (const pass of passes) {
    const spansPass = ({ startMs, endMs }) => startMs <= pass.timeMs && pass.timeMs <= endMs;
    for (const { tests, isQuick } of files.filter((each) => each.file === pass.file || spansPass(each))) {
      const running = tests.filter((test) => test.id === pass.id || spansPass(test));
      for (const test of running.length > 0 ? running : tests) {
        const runsBundle = pass.file === undefined || reaching.get(test)?.runsBundle === true;
        if (test.state === 'passed') reaching.set(test, { ...test, isQuick, runsBundle });
      }
    }
  }
  return [...reaching.values()];
}
