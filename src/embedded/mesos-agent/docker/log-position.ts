import type { LogMessage } from './log-messages.ts';

/**
 * How much of one of a container's streams is in the sandbox: all messages before `time`, and so many bytes of those
 * with that time. Without a time, the bytes count from the stream's beginning.
 */
export interface LogPosition {
  time: string;
  bytes: number;
}

/**
 * For one reading of a stream, from the oldest message that the engine still has.
 * @returns a function to call with each message; it returns what of it is new, and the position after it
 */
export function skipTo(copied: LogPosition): (message: LogMessage) => { fresh: Buffer; position: LogPosition } {
  let position: LogPosition = { time: '', bytes: 0 };
  let left = copied.bytes;
  // From then on times aren't compared, since the engine's clock may be set back.
  let hasCaughtUp = false;
  return ({ time, data }) => {
    position = { time, bytes: data.length + (time === position.time ? position.bytes : 0) };
    if (copied.time !== '' && time > copied.time) hasCaughtUp = true;
    if (hasCaughtUp) return { fresh: data, position };
    if (time < copied.time) return { fresh: data.subarray(0, 0), position };
    const fresh = data.subarray(left);
    left -= data.length - fresh.length;
    hasCaughtUp = left === 0;
    return { fresh, position };
  };
}

/**
 * The stored form of a position. It is stored before each write, with the file's size after that, so that it is right
 * whenever the agent is killed.
 */
export function formatPosition(before: LogPosition, after: LogPosition, size: number): string {
  return [before.time, before.bytes, after.time, after.bytes, size].join();
}

/** @param size of the file now */
export function parsePosition(text: string | undefined, size: number): LogPosition | undefined {
  const [, beforeTime = '', before, afterTime = '', after, expected] =
    /^([^,]*),(\d+),([^,]*),(\d+),(\d+)$/.exec(text ?? '') ?? [];
  if (expected === undefined) return undefined;
  if (size >= Number(expected)) return { time: afterTime, bytes: Number(after) };
  return { time: beforeTime, bytes: Number(before) };
}
