// Finds where the start of a healthy catalog entry ends in its output. A database's start would fill a summary.
import type { AppInfo } from '#protocols/marathon/types';
import type { Variables } from '#support/processes/variables';
import { findHealthyEntryTasks, readStartSizes } from '../../catalog/start-output.ts';
import { isTaskOf } from '../../tasks/app-tasks.ts';
import { isAgentLine } from '../../tasks/files.ts';
import { parseLineTime, timeOfLine } from '../../tasks/line-time.ts';
import { inferZoneOffset } from '../../tasks/log-zone.ts';
import type { TaskOutput } from '../task-output.ts';

/** Sets `linesAfterStart` in the output of healthy entries, which must not be redacted yet. */
export function markEntryStarts(
  env: Variables,
  cluster: string,
  apps: readonly AppInfo[],
  output: readonly TaskOutput[],
): Promise<TaskOutput[]> {
  const healthySince = findHealthyEntryTasks(apps);
  const healthyApps = apps.filter(({ tasks = [] }) => tasks.some(({ id }) => healthySince.has(id)));
  const mark = async (each: TaskOutput): Promise<TaskOutput> => {
    const { taskId, stream, endedAt } = each;
    const healthyAt = healthySince.get(taskId);
    const wasReplaced = endedAt !== undefined && healthyApps.some(({ id }) => isTaskOf(taskId, id));
    if (healthyAt === undefined && !wasReplaced) return each;
    const sizes = await readStartSizes(env, cluster, taskId);
    if (sizes) return { ...each, linesAfterStart: countLinesFrom(each, sizes[stream]) };
    return healthyAt === undefined ? each : { ...each, linesAfterStart: countLinesSince(each, healthyAt) };
  };
  return Promise.all(output.map(mark));
}

/** Counts the lines that end after an offset in their file. */
export function countLinesFrom({ text, size = Infinity }: TaskOutput, offset: number): number {
  const lines = text.split('\n');
  // A file that has shrunk was truncated, so all its lines are new.
  let remainingBytes = size < offset ? Infinity : size - offset;
  let count = 0;
  while (remainingBytes > 0 && count < lines.length) remainingBytes -= Buffer.byteLength(lines.at(-++count)!) + 1;
  return count;
}

/** Counts the lines after the last one that is known to be older, by its timestamp or by that of its file. */
function countLinesSince({ text, writtenAt }: TaskOutput, since: number): number {
  const lines = text.split('\n');
  // Agents report whole seconds, of which `writtenAt` is the end.
  const modifiedAt = writtenAt - 999;
  const stated = lines.flatMap((line) => (isAgentLine(line) ? [] : (parseLineTime(line, writtenAt) ?? [])));
  const zoneOffsetMs = inferZoneOffset(stated, modifiedAt, since);
  // A time without a fraction may stand for any moment of its second.
  const times = lines
    .map((line) => timeOfLine(line, writtenAt, isAgentLine(line) ? 0 : zoneOffsetMs))
    .map((time) => (time !== undefined && time % 1000 === 0 ? time + 999 : time));
  const firstRecent = times.findIndex((time) => time !== undefined && time >= since);
  if (firstRecent < 0 && modifiedAt <= since) return 0;
  const lastOld = times.slice(0, firstRecent < 0 ? undefined : firstRecent).findLastIndex((time) => time !== undefined);
  return lines.length - 1 - lastOld;
}
