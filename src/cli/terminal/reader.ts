import { constants } from 'node:os';

/** What a shell reports for a program that has written to a pipe without a reader. */
export const brokenPipeExitCode = 128 + constants.signals.SIGPIPE;

/**
 * Writes to a stream at the pace of its reader, and discards the data once that reader has gone.
 * @param onOverflow called when more than `maxDiscardedBytes` have been discarded
 */
export function createPipeWriter(stream: NodeJS.WritableStream, maxDiscardedBytes: number, onOverflow: () => void) {
  let isClosed = false;
  let discarded = 0;
  return async (data: Buffer | string): Promise<void> => {
    isClosed ||= await new Promise<boolean>((resolve) => stream.write(data, (error) => resolve(Boolean(error))));
    if (isClosed) discarded += Buffer.byteLength(data);
    if (discarded > maxDiscardedBytes) onOverflow();
  };
}
