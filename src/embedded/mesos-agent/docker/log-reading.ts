/**
 * One reading of a container's logs. Following them isn't reliable when the engine rotates them (seen with 20.10): it
 * may send the beginning of the new file twice, and skips whole files for a reader that has fallen behind. Only what it
 * has at the time of a request is sent without gaps.
 */
import type { LogMessage } from './log-messages.ts';
import { type LogPosition, skipTo } from './log-position.ts';

type Stream = LogMessage['stream'];

export interface ReadingOptions {
  /** What is in the sandbox when the reading begins. */
  copied: Readonly<Record<Stream, LogPosition>>;
  /** Whether all that the engine has was requested, not only the last messages. */
  isWhole: boolean;
  /** The least time in which the engine can fill a file of its logs. */
  fileMs: number;
  /** Milliseconds since 1970, on the engine's machine. */
  now: () => number;
}

export interface ReadingStep {
  /** What is new, and the position after it. */
  fresh: { stream: Stream; data: Buffer; position: LogPosition }[];
  /** Whether the engine has dropped output that the sandbox may lack. */
  hasGap: boolean;
  /** Set if the reading has to end here; which messages to request next. */
  again?: 'last' | 'all';
}

/** The time of the newest message in the sandbox; empty if only a reading of all messages can tell what is new. */
export function newestTime({ stdout, stderr }: ReadingOptions['copied']): string {
  if ([stdout, stderr].some(({ time, bytes }) => time === '' && bytes > 0)) return '';
  return stdout.time > stderr.time ? stdout.time : stderr.time;
}

/** @returns a function to call with the messages of each chunk */
export function beginReading(options: ReadingOptions): (messages: readonly LogMessage[]) => ReadingStep {
  const { copied, isWhole, fileMs, now } = options;
  const requestedAt = now();
  const newest = newestTime(copied);
  const skip = { stdout: skipTo(copied.stdout, now), stderr: skipTo(copied.stderr, now) };
  let last: { writtenAt: number; isLate: boolean } | undefined;
  return (messages) => {
    const [first] = last ? [] : messages;
    if (first && !isWhole && first.time >= newest) return { fresh: [], hasGap: false, again: 'all' };
    const step: ReadingStep = { fresh: [], hasGap: first !== undefined && newest !== '' && first.time > newest };
    const receivedAt = now();
    for (const message of messages) {
      const writtenAt = Date.parse(message.time);
      // The container has paused, or the engine has skipped a file.
      if (last?.isLate && writtenAt > requestedAt && writtenAt - last.writtenAt > fileMs)
        return { ...step, again: 'last' };
      last = { writtenAt, isLate: receivedAt - writtenAt > fileMs };
      const { fresh: data, position } = skip[message.stream](message);
      if (data.length > 0) step.fresh.push({ stream: message.stream, data, position });
    }
    return step;
  };
}
