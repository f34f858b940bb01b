import { write, writeSync } from 'node:fs';
import { systemCode } from '../../support/errors.ts';
import type { LogFile } from './log-file.ts';

/** At most this many characters are buffered while the reader doesn't read. */
const maxPendingLength = 4 << 20;

/** The common destination of several logs. */
export interface LogStream {
  /** A log whose lines are prefixed with its name: `marathon | 2026-01-02T03:04:05.678Z INFO  …`. */
  open(name: string): LogFile;
  /** Writes a whole line without a prefix. */
  write(line: string): void;
  /** Writes pending lines, as far as the reader accepts them; call it before the process ends. */
  flush(): void;
}

/**
 * Creates a log that writes to a file descriptor that another process reads, such as Docker for a container. While
 * nobody reads, for instance during a restart of Docker, the node's services continue: only a worker thread is blocked,
 * and lines beyond the limit are dropped and counted.
 */
export function createLogStream(fd: number): LogStream {
  let pending = '';
  let writing: Buffer | undefined;
  let lost = 0;
  let scheduled = false;

  const writePending = () => {
    scheduled = false;
    if (writing || pending === '') return;
    writing = Buffer.from(pending);
    pending = '';
    const writeFrom = (from: number) => {
      const bytes = writing!;
      write(fd, bytes, from, bytes.length - from, null, (error, count) => {
        if (error && systemCode(error) !== 'EAGAIN') writing = undefined;
        else if (error) setTimeout(() => writeFrom(from), 10);
        else if (from + count < bytes.length) return writeFrom(from + count);
        else writing = undefined;
        if (!writing) writePending();
      });
    };
    writeFrom(0);
  };

  const enqueue = (line: string) => {
    if (pending.length + line.length > maxPendingLength) {
      lost++;
      return;
    }
    if (lost > 0) pending += `host | ${new Date().toISOString()} WARN  log: ${lost} lines were dropped\n`;
    lost = 0;
    pending += line;
    if (!scheduled) setImmediate(writePending);
    scheduled = true;
  };

  const flush = () => {
    try {
      for (let bytes = Buffer.from(pending); bytes.length > 0; ) bytes = bytes.subarray(writeSync(fd, bytes));
    } catch {
      // The reader is gone or slow; the process ends anyway.
    }
    pending = '';
  };

  return {
    write: enqueue,
    flush,
    open: (name) => ({
      write: (line) => enqueue(`${name} | ${line}`),
      flush,
      close: flush,
    }),
  };
}
