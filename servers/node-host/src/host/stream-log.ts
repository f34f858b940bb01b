import { write, writeSync } from 'node:fs';
import { systemCode } from '#support/errors';
import type { LogFile } from './log-file.ts';

/** At most this many characters are buffered while the reader doesn't read. */
const maxPendingLength = 4 << 20;

/** The common destination of several logs. */
export interface LogStream {
  /** A log whose lines are prefixed with its name: `marathon | 2026-01-02T03:04:05.678Z INFO  …`. */
  open(name: string): LogFile;
  /** Writes a whole line without a prefix. */
  write(line: string): void;
}

/**
 * Creates a log that writes to a file descriptor that another process reads, such as Docker for a container. While
 * nobody reads, for instance during a restart of Docker, the node's services continue: only a worker thread is blocked,
 * and lines beyond the limit are dropped and counted.
 */
export function createLogStream(fd: number): LogStream {
  let pendingText = '';
  let bytesInFlight: Buffer | undefined;
  let droppedLines = 0;
  let isScheduled = false;

  const writePending = () => {
    isScheduled = false;
    if (bytesInFlight || pendingText === '') return;
    bytesInFlight = Buffer.from(pendingText);
    pendingText = '';
    const writeFrom = (from: number) => {
      const bytes = bytesInFlight!;
      write(fd, bytes, from, bytes.length - from, null, (error, count) => {
        if (error && systemCode(error) !== 'EAGAIN') bytesInFlight = undefined;
        else if (error) setTimeout(() => writeFrom(from), 10);
        else if (from + count < bytes.length) return writeFrom(from + count);
        else bytesInFlight = undefined;
        if (!bytesInFlight) writePending();
      });
    };
    writeFrom(0);
  };

  const enqueue = (line: string) => {
    if (pendingText.length + line.length > maxPendingLength) {
      droppedLines++;
      return;
    }
    if (droppedLines > 0)
      pendingText += `host | ${new Date().toISOString()} WARN  log: ${droppedLines} lines were dropped\n`;
    droppedLines = 0;
    pendingText += line;
    if (!isScheduled) setImmediate(writePending);
    isScheduled = true;
  };

  /** Writes pending lines before the process ends, as far as the reader accepts them. */
  const flush = () => {
    try {
      for (let bytes = Buffer.from(pendingText); bytes.length > 0;) bytes = bytes.subarray(writeSync(fd, bytes));
    } catch {
      // The reader is gone or slow; the process ends anyway.
    }
    pendingText = '';
  };

  return {
    write: enqueue,
    open: (name) => ({
      write: (line) => enqueue(`${name} | ${line}`),
      flush,
      close: flush,
    }),
  };
}
