// Records when a task's output was written. Tasks write to their files directly, so that they outlive the agent, and the
// agent only notes how the files grow. A file that doesn't grow causes no work.
import { type FSWatcher, statSync, watch } from 'node:fs';
import { dirname, join } from 'node:path';
import type { OutputTimes, SizeMark } from '../../../protocols/mesos/output-times.ts';
import { valueOr } from '../../../support/errors.ts';
import type { Cancel, Clock } from '../../../support/time/clock.ts';

export interface OutputRecorder {
  /** Begins to follow the output in a task's sandbox, unless that has begun already. */
  start(task: object, sandbox: string): void;
  /** Notes the final sizes. The times stay as long as the agent remembers the task. */
  stop(task: object): void;
  read(task: object): OutputTimes;
  close(): void;
}

/** A file that grows is measured at this interval, however often it is written. */
const intervalMs = 250;
/** Beyond this number of marks for a file, the older half keeps every second one. */
const maxMarks = 256;

export function createOutputRecorder(clock: Clock): OutputRecorder {
  const times = new WeakMap<object, Record<keyof OutputTimes, SizeMark[]>>();
  const followed = new Map<object, Cancel[]>();
  const stop = (task: object) => {
    for (const cancel of followed.get(task) ?? []) cancel();
    followed.delete(task);
  };
  return {
    start(task, sandbox) {
      if (times.has(task)) return;
      const marks = { stdout: [], stderr: [] };
      times.set(task, marks);
      followed.set(
        task,
        Object.entries(marks).map(([name, own]) => followSize(join(sandbox, name), own, clock)),
      );
    },
    stop,
    read: (task) => times.get(task) ?? { stdout: [], stderr: [] },
    close() {
      for (const task of [...followed.keys()]) stop(task);
    },
  };
}

function followSize(path: string, marks: SizeMark[], clock: Clock): Cancel {
  let watcher: FSWatcher | undefined;
  let cancelTimer: Cancel = () => {};
  const measure = () =>
    addMark(
      marks,
      valueOr(() => statSync(path).size, 0),
      clock.now(),
    );
  const pause = () => {
    watcher?.close();
    measure();
    cancelTimer = clock.after(intervalMs, resume);
  };
  const watchOrNot = (target: string) =>
    valueOr(() => watch(target, { persistent: false }, pause).on('error', () => {}), undefined);
  const resume = () => {
    // The watcher is opened before the file is measured, so that no write falls between the two. A task may create the
    // file after it has started.
    watcher = watchOrNot(path) ?? watchOrNot(dirname(path));
    if (measure()) pause();
  };
  resume();
  return () => {
    cancelTimer();
    watcher?.close();
    measure();
  };
}

/** @returns whether the size has changed */
function addMark(marks: SizeMark[], size: number, at: number): boolean {
  const lastSize = marks.at(-1)?.[0] ?? 0;
  if (size === lastSize) return false;
  // The task has truncated its file.
  if (size < lastSize) marks.length = 0;
  marks.push([size, at]);
  if (marks.length > maxMarks) marks.unshift(...marks.splice(0, maxMarks / 2).filter((_, i) => i % 2 === 1));
  return true;
}
