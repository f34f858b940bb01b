import { DevclusterError, exitCodes } from '../../support/errors.ts';

const signals = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;

/** One SIGTERM can arrive twice: `timeout` sends it to its command and to the process group, and npm forwards it. */
const duplicateMs = 1_000;

/**
 * Installs the program's only signal handlers. The first signal aborts: with `cleansUp`, the command then undoes or
 * finishes what it began; otherwise, the process ends at once. A second signal ends it at once.
 */
export function ownSignals(options: {
  cleansUp: boolean;
  onFirst: (signal: string) => void;
  onLeave: () => void;
}): AbortSignal {
  const controller = new AbortController();
  let terminatedAt = Number.NEGATIVE_INFINITY;
  for (const name of signals)
    process.on(name, () => {
      if (name === 'SIGTERM') {
        if (performance.now() - terminatedAt < duplicateMs) return;
        terminatedAt = performance.now();
      }
      if (controller.signal.aborted) process.exit(exitCodes.interrupted);
      controller.abort(
        new DevclusterError('interrupted', 'INTERRUPTED', `Interrupted by ${name}`, { details: { signal: name } }),
      );
      if (options.cleansUp) options.onFirst(name);
      else {
        options.onLeave();
        process.exit(exitCodes.interrupted);
      }
    });
  return controller.signal;
}
