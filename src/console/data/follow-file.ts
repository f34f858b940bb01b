import { droppedNotice, readTextChunk } from '../../apps/tasks/files.ts';
import { maxReadBytes, type ReadFile } from '../../protocols/mesos/files.ts';
import { retryRequest } from './requests.ts';

export interface FollowOptions {
  signal: AbortSignal;
  /** Whether more may still be written. */
  live(): boolean;
  /** Called with the number of bytes that the file still has before the first text. */
  onSkipped(bytes: number): void;
  /** Called with new text. An empty text means that the file's initial content has been read completely. */
  onText(text: string): void;
  /** Called when a read has failed. The read is then retried. */
  onFailure(error: unknown): void;
}

/** How much of a long file's end is read at first. */
const tailBytes = 16 * maxReadBytes;
const pollMs = 500;

/** Reads the end of a file, and then what is added to it, until the signal aborts or the writer has ended. */
export async function followFile(readOnce: ReadFile, file: string, options: FollowOptions): Promise<void> {
  const { signal, live, onSkipped, onText, onFailure } = options;
  const read: ReadFile = (...request) => retryRequest(() => readOnce(...request), signal, onFailure);
  const tail = await findTail(read, file);
  let { offset, size } = tail;
  onSkipped(tail.skippedBytes);
  const emit = createChunkEmitter(file, offset > 0, onText);
  while (!signal.aborted) {
    const chunk = await readTextChunk(read, file, offset);
    if (chunk.next > offset) {
      offset = chunk.next;
      emit(chunk);
      // Report that the initial content was read, since a busy program may never let the page reach the end.
      if (offset >= size) onText('');
      continue;
    }
    onText('');
    if (!live()) return;
    size = await waitForSizeChange(read, file, offset, options);
    // The file was truncated, as by a program that rotates its logs.
    if (size < offset) offset = 0;
  }
}

/** Finds the offset at which to start reading. The agent may have dropped the beginning of a long file. */
async function findTail(read: ReadFile, file: string): Promise<{ offset: number; size: number; skippedBytes: number }> {
  const { offset: size } = await read(file, -1);
  const offset = Math.max(0, size - tailBytes);
  const firstKeptOffset = offset > 0 ? (await read(file, 0, 0)).offset : 0;
  // When reading starts at 0, the first chunk reports how much was dropped.
  if (firstKeptOffset >= offset) return { offset: 0, size, skippedBytes: 0 };
  return { offset, size, skippedBytes: offset - firstKeptOffset };
}

/** Returns a function that passes each chunk's text on, after a notice on a line of its own if output was dropped. */
function createChunkEmitter(file: string, startsMidFile: boolean, onText: FollowOptions['onText']) {
  let mayStartMidLine = startsMidFile;
  let isInLine = false;
  return ({ text, dropped }: { text: string; dropped: number }): void => {
    if (dropped > 0) onText(`${isInLine ? '\n' : ''}${droppedNotice(dropped, file)}\n`);
    // A first line without its beginning is left out, unless it is the only one.
    onText(mayStartMidLine && dropped === 0 ? text.slice(text.indexOf('\n') + 1) : text);
    mayStartMidLine = false;
    isInLine = !text.endsWith('\n');
  };
}

/** Polls the file's size, since the files API can't report new bytes. Also returns when following ends. */
async function waitForSizeChange(
  read: ReadFile,
  file: string,
  knownSize: number,
  { signal, live }: FollowOptions,
): Promise<number> {
  for (;;) {
    await waitForNextPoll(signal);
    const { offset: size } = await read(file, -1);
    if (size !== knownSize || !live() || signal.aborted) return size;
  }
}

/** Waits for one polling interval and, if the tab is hidden, until it is visible again. */
function waitForNextPoll(signal: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    const done = () => {
      clearTimeout(timer);
      document.removeEventListener('visibilitychange', check);
      signal.removeEventListener('abort', done);
      resolve();
    };
    const check = () => {
      if (document.visibilityState === 'hidden' && !signal.aborted)
        document.addEventListener('visibilitychange', check);
      else done();
    };
    const timer = setTimeout(check, pollMs);
    signal.addEventListener('abort', done);
  });
}
