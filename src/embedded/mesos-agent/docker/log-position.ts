import type { LogMessage } from './log-messages.ts';

/**
 * How much of a container's stdout or stderr has been copied to the sandbox: all messages before `time`, and `bytes`
 * bytes of those with exactly that time. If `time` is empty, `bytes` counts from the stream's beginning.
 */
export interface ContainerLogPosition {
  time: string;
  bytes: number;
}

/**
 * Filters out what was copied already, for one read of a stream. The engine may go back to earlier messages at any
 * time.
 * @param now returns milliseconds since 1970
 * @returns a function to call with each message; it returns the message's new bytes, and the position after them
 */
export function createNewOutputFilter(
  start: ContainerLogPosition,
  now: () => number,
): (message: LogMessage) => { fresh: Buffer; position: ContainerLogPosition } {
  let copied = start;
  /** The position after the last message, new or not. */
  let read: ContainerLogPosition = { time: '', bytes: 0 };
  let last: LogMessage | undefined;
  let total = 0;
  return (message) => {
    const { time, data } = message;
    // A whole line that comes again with the same time isn't the next part of a long one.
    const isRepeated = time !== '' && time === last?.time && data.at(-1) === 0x0a && data.equals(last.data);
    // A message can't be from the future, so the clock was set back.
    const wasClockSetBack = read === copied && time < copied.time && now() < Date.parse(copied.time);
    last = message;
    if (!isRepeated) {
      read = { time, bytes: data.length + (time === read.time ? read.bytes : 0) };
      total += data.length;
    }
    let count = time > copied.time || wasClockSetBack ? data.length : 0;
    if (copied.time === '') count = total - copied.bytes;
    else if (time === copied.time) count = read.bytes - copied.bytes;
    const fresh = data.subarray(data.length - Math.max(0, Math.min(count, data.length)));
    if (fresh.length > 0) copied = read;
    return { fresh, position: copied };
  };
}

/**
 * Formats the positions before and after a write, with the file's size after the write. This is stored before writing,
 * so the file's actual size tells which position is right, whenever the agent is killed.
 */
export function formatPosition(before: ContainerLogPosition, after: ContainerLogPosition, size: number): string {
  return [before.time, before.bytes, after.time, after.bytes, size].join();
}

/** @param size of the file now */
export function parsePosition(text: string | undefined, size: number): ContainerLogPosition | undefined {
  const [, beforeTime = '', before, afterTime = '', after, expected] =
    /^([^,]*),(\d+),([^,]*),(\d+),(\d+)$/.exec(text ?? '') ?? [];
  if (expected === undefined) return undefined;
  if (size >= Number(expected)) return { time: afterTime, bytes: Number(after) };
  return { time: beforeTime, bytes: Number(before) };
}
