import { writeFileSync } from 'node:fs';
import { Socket } from 'node:net';
import { convertProcessSignalToExitCode } from 'node:util';

/** What a shell reports for a program that has written to a pipe without a reader. */
export const brokenPipeExitCode = convertProcessSignalToExitCode('SIGPIPE');

export interface PipeWriter {
  write(data: Buffer | string): Promise<void>;
  /** Set when the stream is a file that couldn't take all data, as on a full disk. */
  fileError?: unknown;
}

/**
 * Writes to a stream at the pace of its reader, and discards the data once that reader has gone or its file is full.
 * @param onOverflow called when more than `maxDiscardedBytes` have been discarded
 */
export function createPipeWriter(
  stream: NodeJS.WritableStream & { fd: number },
  maxDiscardedBytes: number,
  onOverflow: () => void,
): PipeWriter {
  let isClosed = false;
  let discarded = 0;
  const tryWrite = (data: Buffer | string): boolean | Promise<boolean> => {
    if (stream instanceof Socket) return new Promise((resolve) => stream.write(data, (error) => resolve(!error)));
    try {
      // Node's own stream for a file doesn't notice when only a part of the data was written.
      writeFileSync(stream.fd, data);
      return true;
    } catch (error) {
      writer.fileError = error;
      return false;
    }
  };
  const writer: PipeWriter = {
    async write(data) {
      isClosed ||= !(await tryWrite(data));
      if (isClosed) discarded += Buffer.byteLength(data);
      if (discarded > maxDiscardedBytes) onOverflow();
    },
  };
  return writer;
}
