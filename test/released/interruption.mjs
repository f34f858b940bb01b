// Ends a script on Ctrl-C, after its present work has cleaned up.
import { constants } from 'node:os';

const interruption = new AbortController();
let isWorking = false;

/** Makes signals end the process with `process.exit`, so that listeners of `exit` run. */
export function exitOnSignals() {
  for (const name of ['SIGINT', 'SIGTERM', 'SIGHUP'])
    process.on(name, () => {
      process.exitCode = 128 + constants.signals[name];
      if (!isWorking) process.exit();
      if (!interruption.signal.aborted) console.error('Interrupted: cleaning up when the running commands have ended');
      interruption.abort();
    });
  // Ctrl-C also ends the reader of a pipe, and a failed write must not cut the clean-up short.
  for (const stream of [process.stdout, process.stderr]) stream.on('error', () => {});
}

/** Runs work that takes an AbortSignal. If the script is interrupted meanwhile, it exits once the work has settled. */
export async function runInterruptibly(work) {
  isWorking = true;
  try {
    return await work(interruption.signal);
  } finally {
    isWorking = false;
    if (interruption.signal.aborted) process.exit();
  }
}
