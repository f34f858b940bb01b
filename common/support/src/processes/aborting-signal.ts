import { DevclusterError } from '../errors.ts';

/** Returns the name of the process signal that has aborted a command, if one has. */
export function findAbortingSignal({ reason }: AbortSignal): NodeJS.Signals | undefined {
  const details = reason instanceof DevclusterError ? (reason.details as { signal?: NodeJS.Signals }) : undefined;
  return details?.signal;
}

/** Ctrl-C comes from a person, who may want the work undone. The other signals come from a program that wants it ended. */
export const isTerminated = (signal: AbortSignal): boolean => (findAbortingSignal(signal) ?? 'SIGINT') !== 'SIGINT';
