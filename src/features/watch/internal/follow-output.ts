/** Shows the output of the tasks that `deploy --watch` has deployed. */

import { isIdInGroup } from '#protocols/marathon/definition/path-id';
import { isTerminal, type TaskState } from '#protocols/mesos/types';
import { retry } from '#support/async/retry';
import { fallBackTo } from '#support/ignored-errors';
import { systemClock } from '#support/time/clock';
import { runsUpstream } from '../../../topology/services.ts';
import { followChanges } from '../../app-state/observe.ts';
import type { OperationContext } from '../../context.ts';
import type { Destination } from '../../targets/destination.ts';
import { createTaskFinder, type FoundTask, isTaskOf } from '../../tasks/app-tasks.ts';
import { readTaskLogs } from '../../tasks/logs.ts';
import { createNewTaskNamer } from '../../tasks/name-new-tasks.ts';
import type { OutputPrinter } from '../front.ts';
import { createRepeatFilter, type RepeatFilter } from './repeated-output.ts';

export interface WatchedOutput {
  /** The apps and groups whose output is shown. */
  followedApps: Set<string>;
  shownTasks: Set<string>;
  /** It is set while output is followed in a terminal. */
  repeatFilter?: RepeatFilter;
}

/** How many lines of earlier output to show. */
const earlierLines = 10;
/** Mesos may learn of a change later than Marathon. This time also spans the pause before a broken stream is reopened. */
const afterEventMs = 3000;
/** A stream may stall without breaking, so the tasks are also listed at this interval. */
const maxListAgeMs = 10_000;

/** Prints the tasks' output until the context's signal aborts. */
export async function followOutput(
  { progress, signal }: OperationContext,
  destination: Destination,
  watch: WatchedOutput,
  { print: printLines, printRepeats, names, hidesRoutineLines }: OutputPrinter,
): Promise<void> {
  const mesos = await destination.mesos().catch(fallBackTo(undefined));
  if (!mesos) return progress.warn(`${destination.name} doesn't say where its Mesos is, so no output is shown`);
  const { marathon, cluster } = destination;
  const finder = createTaskFinder(marathon, mesos, ['/'], { finished: false });
  // A target's events aren't read, since most of them are about other people's apps.
  const findAllTasks = cluster ? reuseUntilEvent(finder, marathon, signal) : finder;
  const preexistingTasks = new Set((await findAllTasks().catch(fallBackTo([]))).map(({ id }) => id));
  let liveTasks = new Set<string>();
  const tasks = async () => {
    const found = (await findAllTasks()).filter(({ id }) => [...watch.followedApps].some((app) => isTaskOf(id, app)));
    liveTasks = new Set(found.filter(({ state }) => state && !isTerminal(state as TaskState)).map(({ id }) => id));
    return found;
  };
  const tail = (id: string) => (preexistingTasks.has(id) ? earlierLines : undefined);
  const isFollowed = (id: string) => [...watch.followedApps].some((group) => isIdInGroup(id, group));
  const onNewTasks = names && createNewTaskNamer(marathon, names, isFollowed);
  const streams = ['stdout', 'stderr'] as const;
  const hasEmbeddedAgents = cluster && !runsUpstream(cluster.plan, 'mesos-agent');
  const options = { follow: true, streams, signal, tasks, tail, onNewTasks, hidesRoutineLines, hasEmbeddedAgents };
  const print: typeof printLines = (lines) => printLines(lines).then(() => void watch.shownTasks.add(lines.taskId));
  const reportRepeat = (taskId: string, count: number) => {
    if (!signal.aborted) printRepeats?.(taskId, count).catch(() => {});
  };
  const hasEnded = (id: string) => !liveTasks.has(id);
  if (printRepeats) watch.repeatFilter = createRepeatFilter({ print, reportRepeat, hasEnded, clock: systemClock });
  // Only the first round of reading can fail.
  await retry(() => readTaskLogs(mesos, options, watch.repeatFilter?.print ?? print), { signal }).catch(() => {});
  watch.repeatFilter?.reset();
}

/** Returns a finder that repeats its last result while Marathon's events show that no task has started or ended. */
function reuseUntilEvent(
  findTasks: () => Promise<FoundTask[]>,
  marathon: Destination['marathon'],
  signal: AbortSignal,
): () => Promise<FoundTask[]> {
  let changedAt = performance.now();
  let latest: { tasks: FoundTask[]; requestedAt: number } | undefined;
  void followChanges(marathon, () => (changedAt = performance.now()), signal);
  return async () => {
    const now = performance.now();
    if (!latest || latest.requestedAt < Math.max(changedAt + afterEventMs, now - maxListAgeMs))
      latest = { tasks: await findTasks(), requestedAt: now };
    return latest.tasks;
  };
}
