// A task's time zone depends on its image, its variables and its logger, so it is inferred from what the task wrote.
import type { StatedTime } from './line-time.ts';

const minuteMs = 60_000;
/** The offsets of all time zones are multiples of 15 minutes, between -12 and +14 hours. */
const offsets = { stepMs: 15 * minuteMs, minMs: -12 * 60 * minuteMs, maxMs: 14 * 60 * minuteMs };
/** How far a line's time may be from the moment at which it was written. */
const toleranceMs = 30_000;
/** A logger's times may be this many columns apart, as after `INFO` and `CRITICAL`. */
const columnTolerance = 4;

/**
 * Infers how far a file's times without a zone are ahead of UTC. The last of them was usually written when the file
 * last changed. If other output has followed it, UTC and this machine's zone are preferred, unless they would hide all
 * lines. Of several possible offsets, the smallest hides the fewest lines.
 * @param times those of the file's last lines
 * @param since the time from which lines are shown
 * @returns undefined for this machine's zone, whose offset changes with the seasons
 */
export function inferZoneOffset(times: readonly StatedTime[], modifiedAt: number, since: number): number | undefined {
  const local = -new Date(modifiedAt).getTimezoneOffset() * minuteMs;
  const fitsUsualZone = ({ time }: StatedTime) =>
    [0, local].some((each) => Math.abs(time - each - modifiedAt) <= toleranceMs);
  const last = findLastLoggerTime(
    times.filter(({ hasZone }) => !hasZone),
    fitsUsualZone,
  );
  if (!last) return undefined;
  const lead = last.time - modifiedAt;
  // With a smaller offset, the line would be newer than its file.
  const smallest = Math.ceil((lead - toleranceMs) / offsets.stepMs) * offsets.stepMs;
  const isExact = smallest - lead <= toleranceMs;
  const usual = [0, local].filter((each) => each >= smallest && last.time - each >= since);
  const withoutMatch = usual.length === 0 ? [smallest, 0, local] : usual;
  const likely = isExact ? [smallest, ...usual] : withoutMatch;
  const offset = Math.min(...likely.filter((each) => each >= offsets.minMs && each <= offsets.maxMs));
  return offset === local || !Number.isFinite(offset) ? undefined : offset;
}

/**
 * A logger's times are in the leftmost column if the last one there fits the file's time, and otherwise in the fullest.
 * Others are part of a message, as in "valid until …", or come from another program, such as an entrypoint.
 */
function findLastLoggerTime(times: readonly StatedTime[], fits: (time: StatedTime) => boolean): StatedTime | undefined {
  const columns = [...new Set(times.map(({ column }) => column))].sort((a, b) => a - b);
  const groups = columns.map((start) =>
    times.filter(({ column }) => column >= start && column <= start + columnTolerance),
  );
  const leftmost = groups[0]?.at(-1);
  return leftmost && fits(leftmost) ? leftmost : groups.sort((a, b) => b.length - a.length)[0]?.at(-1);
}
