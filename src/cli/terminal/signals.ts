import { DevclusterError, exitCodes } from '../../support/errors.ts';

const signals = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;

/** One SIGTERM can arrive twice: `timeout` sends it to its command and to the process group, and npm forwards it. */
const duplicateWindowMs = 1_000;

/** How a command reacts to the first signal. */
export interface InterruptHandlers {
  /** Whether the command gets time to undo or finish what it began. Otherwise the process exits at once. */
  cleansUp: boolean;
  /** Is called when a command starts to clean up. */
  onCleanUp: () => void;
  /** Is called just before the process exits, for a command that doesn't clean up. */
  onExit: () => void;
}

let divertedSigint: (() => void) | undefined;

/** Passes SIGINT to `handler` instead of interrupting the command. @returns a function that ends the diversion */
export function divertSigint(handler: () => void): () => void {
  divertedSigint = handler;
  return () => {
    divertedSigint = undefined;
  };
}

/**
 * Installs the program's only signal handlers. A second signal always ends the process at once.
 * @returns an `AbortSignal` that the first signal aborts
 */
export function installSignalHandlers({ cleansUp, onCleanUp, onExit }: InterruptHandlers): AbortSignal {
  const controller = new AbortController();
  let terminatedAt = Number.NEGATIVE_INFINITY;
  for (const name of signals)
    process.on(name, () => {
      if (name === 'SIGINT' && divertedSigint && !controller.signal.aborted) return divertedSigint();
      if (name === 'SIGTERM') {
        if (performance.now() - terminatedAt < duplicateWindowMs) return;
        terminatedAt = performance.now();
      }
      if (controller.signal.aborted) process.exit(exitCodes.interrupted);
      controller.abort(
        new DevclusterError('interrupted', 'INTERRUPTED', `Interrupted by ${name}`, { details: { signal: name } }),
      );
      if (cleansUp) onCleanUp();
      else {
        onExit();
        process.exit(exitCodes.interrupted);
      }
    });
  return controller.signal;
}
