import { closeSync, fstatSync, openSync, renameSync, rmSync, writeSync } from 'node:fs';
import { messageOf } from '#support/errors';

export interface LogFile {
  /** Adds a whole line; it is in the file by the end of this turn of the event loop. */
  write(line: string): void;
  /** Writes pending lines at once; call it before the process ends. */
  flush(): void;
  close(): void;
}

/**
 * A log file that is rotated before it exceeds `maxBytes`: it is renamed to `<path>.1` (and `.1` to `.2`, …, up to
 * `keep`). Write errors never affect the caller: lost lines are counted, and their number is written when that is
 * possible again. @throws if the file can't be opened at first
 */
export function createLogFile(path: string, options: { maxBytes?: number; keep?: number } = {}): LogFile {
  const { maxBytes = 10 << 20, keep = 3 } = options;
  let fd = openSync(path, 'a', 0o600);
  let size = fstatSync(fd).size;
  let pendingText = '';
  let pendingLines = 0;
  let lostLines = 0;
  let lossReason = '';
  let scheduledFlush: NodeJS.Immediate | undefined;

  const rotate = () => {
    rmSync(`${path}.${keep}`, { force: true });
    // The new file is opened before the old ones are renamed. Otherwise each failed attempt would delete one more old
    // file.
    const next = openSync(`${path}.new`, 'a', 0o600);
    for (let i = keep - 1; i >= 0; i--) {
      try {
        renameSync(i === 0 ? path : `${path}.${i}`, `${path}.${i + 1}`);
      } catch {
        // There are fewer than `keep` so far.
      }
    }
    closeSync(fd);
    fd = next;
    size = fstatSync(fd).size;
    renameSync(`${path}.new`, path);
  };

  const flush = () => {
    if (scheduledFlush) clearImmediate(scheduledFlush);
    scheduledFlush = undefined;
    if (pendingLines === 0) return;
    const notice =
      lostLines > 0
        ? `${new Date().toISOString()} WARN  log: ${lostLines} lines could not be written: ${lossReason}\n`
        : '';
    const bytes = Buffer.from(notice + pendingText);
    const lines = pendingLines;
    pendingText = '';
    pendingLines = 0;
    try {
      if (size > 0 && size + bytes.length > maxBytes) rotate();
      for (let at = 0; at < bytes.length;) at += writeSync(fd, bytes, at);
      size += bytes.length;
      lostLines = 0;
    } catch (error) {
      lostLines += lines;
      lossReason = messageOf(error);
    }
  };

  return {
    write(line) {
      pendingText += line;
      pendingLines++;
      scheduledFlush ??= setImmediate(flush);
    },
    flush,
    close() {
      flush();
      closeSync(fd);
    },
  };
}
