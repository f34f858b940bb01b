const timed = /^\d{4}-\d{2}-\d{2}T[\d:.]+Z /;
const unhandled = /^(\S+) ERROR host: (?:unhandled error|unhandled rejection|the node could not be started): (.*)$/;
/** What Node.js prints before it aborts, as when its heap is full. */
const fatal = /^FATAL ERROR: (.*)$/;

/**
 * Finds the error at the end of a node host's log. The log is the only trace of errors that a host can't handle, and of
 * all errors of earlier versions.
 */
export function findFinalErrorInLog(lines: readonly string[]): { error: string; time?: string } | undefined {
  const last = lines.findLastIndex((line) => timed.test(line) && !line.includes('restarting the node'));
  const aborted = lines.slice(last + 1).flatMap((line) => fatal.exec(line)?.[1] ?? [])[0];
  if (aborted !== undefined) return { error: aborted };
  const [, time, stack] = unhandled.exec(lines[last] ?? '') ?? [];
  return time && stack ? { error: stack.replace(/\\n.*/, ''), time } : undefined;
}
