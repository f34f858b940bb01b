import { droppedNotice, readPiece } from '../../apps/tasks/files.ts';
import { maxReadBytes, type ReadFile } from '../../protocols/mesos/files.ts';
import { untilAnswered } from './requests.ts';

export interface FollowOptions {
  signal: AbortSignal;
  /** Whether more may still be written. */
  live(): boolean;
  /** Called with the number of bytes that the file still has before the first text. */
  onSkipped(bytes: number): void;
  /** The text may be empty: then all was read that the file had at first. */
  onText(text: string): void;
  /** Reading has failed, and is tried again. */
  onFailure(error: unknown): void;
}

/** How much of a long file's end is read at first. */
const tailBytes = 16 * maxReadBytes;
const lookMs = 500;

/** Reads the end of a file, and then what is added to it, until the signal aborts or the writer has ended. */
export async function followFile(readOnce: ReadFile, file: string, options: FollowOptions): Promise<void> {
  const { signal, live, onSkipped, onText, onFailure } = options;
  const read: ReadFile = (...request) => untilAnswered(() => readOnce(...request), signal, onFailure);
  let { offset: size } = await read(file, -1);
  let offset = Math.max(0, size - tailBytes);
  const start = offset > 0 ? (await read(file, 0, 0)).offset : 0;
  // From 0 the first piece says how much was dropped.
  if (start >= offset) offset = 0;
  onSkipped(Math.max(0, offset - start));
  let cut = offset > 0;
  let isInLine = false;
  while (!signal.aborted) {
    const piece = await readPiece(read, file, offset);
    if (piece.next > offset) {
      offset = piece.next;
      if (piece.dropped > 0) onText(`${isInLine ? '\n' : ''}${droppedNotice(piece.dropped, file)}\n`);
      // A first line without its beginning is dropped, unless it is the only one.
      onText(cut && piece.dropped === 0 ? piece.text.slice(piece.text.indexOf('\n') + 1) : piece.text);
      cut = false;
      isInLine = !piece.text.endsWith('\n');
      // A busy program may write faster than the page reads.
      if (offset >= size) onText('');
      continue;
    }
    onText('');
    if (!live()) return;
    // The files API can't report new bytes.
    do {
      await lookAgain(signal);
      ({ offset: size } = await read(file, -1));
    } while (size === offset && live() && !signal.aborted);
    // The file was truncated, as by a program that rotates its logs.
    if (size < offset) offset = 0;
  }
}

/** Waits a moment, or until the page is visible again. */
function lookAgain(signal: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    const done = () => {
      clearTimeout(timer);
      document.removeEventListener('visibilitychange', look);
      signal.removeEventListener('abort', done);
      resolve();
    };
    const look = () => {
      if (document.visibilityState === 'hidden' && !signal.aborted) document.addEventListener('visibilitychange', look);
      else done();
    };
    const timer = setTimeout(look, lookMs);
    signal.addEventListener('abort', done);
  });
}
