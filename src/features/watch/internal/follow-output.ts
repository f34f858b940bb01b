/** Shows the output of the tasks that `deploy --watch` has deployed. */

import type { CommandContext } from '../../../cli/table/spec.ts';
import { createTaskLinePrinter } from '../../../cli/terminal/task-lines.ts';
import { isTerminal, type TaskState } from '../../../protocols/mesos/types.ts';
import { retry } from '../../../support/async/retry.ts';
import { systemClock } from '../../../support/time/clock.ts';
import type { Destination } from '../../targets/destination.ts';
import { createTaskFinder, isTaskOf } from '../../tasks/app-tasks.ts';
import { readTaskLogs } from '../../tasks/logs.ts';
import { createRepeatFilter, type RepeatFilter } from '../repeated-output.ts';

export interface WatchedOutput {
  /** The apps and groups whose output is shown. */
  followedApps: Set<string>;
  shownTasks: Set<string>;
  /** It is set while output is followed in a terminal. */
  repeatFilter?: RepeatFilter;
}

/** How many lines of earlier output to show. */
const earlierLines = 10;

/** Prints the tasks' output until the context's signal aborts. */
export async function followOutput(
  context: CommandContext,
  destination: Destination,
  watch: WatchedOutput,
): Promise<void> {
  const { output, signal } = context;
  const mesos = await destination.mesos().catch(() => undefined);
  if (!mesos) return context.progress.warn(`${destination.name} doesn't say where its Mesos is, so no output is shown`);
  const findAllTasks = createTaskFinder(destination.marathon, mesos, '/', { finished: false });
  const preexistingTasks = new Set((await findAllTasks().catch(() => [])).map(({ id }) => id));
  let liveTasks = new Set<string>();
  const tasks = async () => {
    const found = (await findAllTasks()).filter(({ id }) => [...watch.followedApps].some((app) => isTaskOf(id, app)));
    liveTasks = new Set(found.filter(({ state }) => state && !isTerminal(state as TaskState)).map(({ id }) => id));
    return found;
  };
  const tail = (id: string) => (preexistingTasks.has(id) ? earlierLines : undefined);
  const options = { follow: true, streams: ['stdout', 'stderr'] as const, signal, tasks, tail };
  const printLines = createTaskLinePrinter(context, context.renderer.stdout);
  const print: typeof printLines = (lines) => printLines(lines).then(() => void watch.shownTasks.add(lines.taskId));
  const reportRepeat = (taskId: string, count: number) => {
    const text = `(same output ${count} more ${count === 1 ? 'time' : 'times'})`;
    if (!signal.aborted) printLines({ taskId, stream: 'stdout', lines: [output.style.dim(text)] }).catch(() => {});
  };
  const hasEnded = (id: string) => !liveTasks.has(id);
  if (output.isTerminal && !output.json && !context.globals.verbose)
    watch.repeatFilter = createRepeatFilter({ print, reportRepeat, hasEnded, clock: systemClock });
  // Only the first round of reading can fail.
  await retry(() => readTaskLogs(mesos, options, watch.repeatFilter?.print ?? print), { signal }).catch(() => {});
  watch.repeatFilter?.reset();
}
