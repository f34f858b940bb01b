import { crashMarkers } from '#protocols/devcluster/markers';

const timestampPattern = /^\d{4}-\d{2}-\d{2}T[\d:.]+Z /;
const unhandledErrorPattern = new RegExp(
  `^(\\S+) ERROR host: (?:${crashMarkers.error}|${crashMarkers.rejection}|${crashMarkers.failedStart}): (.*)$`,
);
/** What Node.js prints before it aborts, as when its heap is full. */
const fatalErrorPattern = /^FATAL ERROR: (.*)$/;

/** Finds the error at the end of a node host's log, which is the only trace of errors that a host can't handle. */
export function findFinalErrorInLog(lines: readonly string[]): { error: string; time?: string } | undefined {
  const lastTimedIndex = lines.findLastIndex(
    (line) => timestampPattern.test(line) && !line.includes(crashMarkers.restart),
  );
  const fatalError = lines.slice(lastTimedIndex + 1).flatMap((line) => fatalErrorPattern.exec(line)?.[1] ?? [])[0];
  if (fatalError !== undefined) return { error: fatalError };
  const [, time, stack] = unhandledErrorPattern.exec(lines[lastTimedIndex] ?? '') ?? [];
  return time && stack ? { error: stack.replace(/\\n.*/, ''), time } : undefined;
}
