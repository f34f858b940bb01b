import { constants } from 'node:os';

/** What a shell reports for a program that has written to a pipe without a reader. */
export const brokenPipeExitCode = 128 + constants.signals.SIGPIPE;

/** The signal aborts `graceMs` after a write has shown that the stream's reader is gone. */
export function watchReader(stream: NodeJS.WriteStream, graceMs: number): { signal: AbortSignal; close(): void } {
  const gone = new AbortController();
  let timer: NodeJS.Timeout | undefined;
  const startGrace = () => {
    timer = setTimeout(() => gone.abort(), graceMs);
  };
  stream.once('error', startGrace);
  return {
    signal: gone.signal,
    close() {
      stream.off('error', startGrace);
      clearTimeout(timer);
    },
  };
}
