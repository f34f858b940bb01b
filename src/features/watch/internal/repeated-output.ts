/**
 * Counts the output that a crashing app repeats with each restart, instead of printing it again. Lines that another task
 * of the app has printed are held back briefly. They are left out only if their task ends without saying anything new.
 */

import type { Cancel, Clock } from '#support/time/clock';
import { isTaskOf } from '../../tasks/app-tasks.ts';
import type { TaskLines } from '../../tasks/files.ts';

export interface RepeatFilterOptions {
  print(lines: TaskLines): Promise<void>;
  /** @param count how many tasks have repeated the app's output since the last reset */
  reportRepeat(taskId: string, count: number): void;
  hasEnded(taskId: string): boolean;
  clock: Pick<Clock, 'after' | 'monotonic'>;
}

export interface RepeatFilter {
  print(lines: TaskLines): Promise<void>;
  /** Settles the held lines of these apps, which ends their timers, and forgets what they have printed. The default is all. */
  reset(appIds?: readonly string[]): void;
}

/** What the tasks of one app, or of one container of a pod, have printed. */
interface AppOutput {
  firstTaskId: string;
  /** Maps each masked line to the task that printed it first. */
  firstTaskByLine: Map<string, string>;
  repeats: number;
  lastRepeatAt: number;
}

interface FilterState extends RepeatFilterOptions {
  apps: Map<string, AppOutput>;
  heldByTask: Map<string, { batches: TaskLines[]; cancel: Cancel }>;
}

/** This is long enough to learn that a task has ended after its last line. */
const holdMs = 2000;
/** Running instances often print equal lines, such as those of requests. Fewer at once than this aren't held back. */
const minTraceLines = 4;
/** A repeat after this pause is always reported, since the user may have caused it. */
const longPauseMs = 30_000;
const limits = { linesPerApp: 1000, lineLength: 16_000, heldBatches: 20 };

export function createRepeatFilter(options: RepeatFilterOptions): RepeatFilter {
  const state: FilterState = { ...options, apps: new Map(), heldByTask: new Map() };
  return {
    print: (batch) => printOrHold(state, batch),
    reset(appIds = ['/']) {
      const isReset = (taskId: string) => appIds.some((id) => isTaskOf(taskId, id));
      for (const taskId of state.heldByTask.keys()) if (isReset(taskId)) settleHeldLines(state, taskId);
      for (const [key, { firstTaskId }] of state.apps) if (isReset(firstTaskId)) state.apps.delete(key);
    },
  };
}

async function printOrHold(state: FilterState, batch: TaskLines): Promise<void> {
  const { taskId, lines } = batch;
  const app = getAppOutput(state, taskId);
  const held = state.heldByTask.get(taskId);
  const firstTasks = lines.map((line) => rememberLine(app, line, taskId));
  const isRepeat = batch.dropped === undefined && !firstTasks.includes(taskId);
  const mayBeCrash = lines.length >= minTraceLines || state.hasEnded(taskId) || firstTasks.every(state.hasEnded);
  if (isRepeat && held && held.batches.length < limits.heldBatches) {
    held.batches.push(batch);
  } else if (isRepeat && !held && mayBeCrash) {
    const cancel = state.clock.after(holdMs, () => settleHeldLines(state, taskId));
    state.heldByTask.set(taskId, { batches: [batch], cancel });
  } else {
    await Promise.all([...takeHeldLines(state, taskId), batch].map((each) => state.print(each)));
  }
}

/** Counts the held lines if their task has ended, and prints them otherwise. */
function settleHeldLines(state: FilterState, taskId: string): void {
  const batches = takeHeldLines(state, taskId);
  if (!state.hasEnded(taskId)) {
    // If the terminal has gone, the next direct write fails too, and reports that.
    for (const batch of batches) state.print(batch).catch(() => {});
    return;
  }
  const app = getAppOutput(state, taskId);
  const now = state.clock.monotonic();
  app.repeats++;
  // Only the counts 1, 5, 10, 50 and so on get a line, so that the deployment's error stays on the screen.
  if (/^[15]0*$/.test(String(app.repeats)) || now - app.lastRepeatAt >= longPauseMs)
    state.reportRepeat(taskId, app.repeats);
  app.lastRepeatAt = now;
}

function takeHeldLines({ heldByTask }: FilterState, taskId: string): TaskLines[] {
  const held = heldByTask.get(taskId);
  heldByTask.delete(taskId);
  held?.cancel();
  return held?.batches ?? [];
}

const uuid = /[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}/gi;

function getAppOutput({ apps }: FilterState, taskId: string): AppOutput {
  // The ids of an app's tasks differ in the instance's UUID, and in the number of its incarnation.
  const key = taskId.replace(uuid, '').replace(/\.\d+$/, '');
  return apps.getOrInsert(key, { firstTaskId: taskId, firstTaskByLine: new Map(), repeats: 0, lastRepeatAt: 0 });
}

/** @returns the task that printed such a line first, which is the given one if the line is new or too long */
function rememberLine({ firstTaskByLine }: AppOutput, line: string, taskId: string): string {
  if (line.length > limits.lineLength) return taskId;
  const masked = line.replace(varyingPart, '#');
  const firstTask = firstTaskByLine.getOrInsert(masked, taskId);
  if (firstTaskByLine.size > limits.linesPerApp) firstTaskByLine.delete(firstTaskByLine.keys().next().value!);
  return firstTask;
}

/** The parts of a line that differ between runs. Other short numbers, such as status codes, are compared. */
const varyingParts = {
  taskId: new RegExp(`${uuid.source}(?:\\.[\\w-]+\\.\\d+|-S\\d+)?`),
  node: /\bnode-\d+/,
  time: /\d\d?:\d\d:\d\d(?:[.,]\d+)?/,
  duration: /\b\d+(?:\.\d+)? ?(?:[mµn]?s|seconds)\b/,
  pid: /\b(?:pid|process|node)\W{1,3}\d+|\[\d+\]/,
  ipAddress: /\b\d+(?:\.\d+){3}/,
  hexId: /\b0x[\da-f]+|\b[\da-f]{7,}\b/,
  portOrLongNumber: /\d{4,}(?:\.\d+)?/,
};
const varyingPart = new RegExp(
  Object.values(varyingParts)
    .map(({ source }) => source)
    .join('|'),
  'gi',
);
