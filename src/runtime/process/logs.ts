import { type FSWatcher, watch } from 'node:fs';
import type { Component } from '#protocols/devcluster/components';
import { createAutoResetEvent } from '#support/async/promises';
import type { LogLine, LogQuery } from '../types.ts';
import { createLogCursor, type LogCursor, listLogs, readPast } from './log-files.ts';

interface NodeLogQuery extends LogQuery {
  node: string;
  logsDir: string;
  /** Only this component's log; default: those of all services and of the host. */
  component?: Component | undefined;
}

/** Log lines of a node, oldest first; several logs are merged by time. */
export async function* readLogs(query: NodeLogQuery): AsyncGenerator<LogLine> {
  const { node, component, tail, since = Number.NEGATIVE_INFINITY, signal } = query;
  const listSelectedLogs = () =>
    listLogs(query.logsDir).filter(({ name }) => component === undefined || name === component);
  const sourceOf = (name: string) => (name === 'host' ? node : `${node}/${name}`);
  const cursors = new Map<string, LogCursor>();
  // Watching starts before the first read, so that nothing is missed.
  const changes = query.follow ? watchFolder(query.logsDir, signal) : undefined;
  try {
    const pastLines: LogLine[] = [];
    for (const set of listSelectedLogs()) {
      const { lines, cursor } = await readPast(set, tail);
      pastLines.push(...toLogLines(sourceOf(set.name), lines));
      cursors.set(set.name, cursor);
    }
    const selectedLines = sortByTime(pastLines).filter((line) => (line.time ?? 0) >= since);
    yield* tail === undefined ? selectedLines : selectedLines.slice(Math.max(0, selectedLines.length - tail));
    if (!changes) return;
    for (;;) {
      const newLines: LogLine[] = [];
      for (const set of listSelectedLogs()) {
        const path = set.paths.at(-1) ?? '';
        const cursor = cursors.getOrInsertComputed(set.name, () => createLogCursor(path));
        newLines.push(...toLogLines(sourceOf(set.name), await cursor.next()));
      }
      yield* sortByTime(newLines).filter((line) => (line.time ?? 0) >= since);
      if (signal.aborted) return;
      await changes.wait();
      if (signal.aborted) return;
    }
  } finally {
    changes?.close();
  }
}

/** A line without a time (of a stack trace, or of Node.js' output on a crash) gets that of the line before it. */
function toLogLines(source: string, lines: readonly string[]): LogLine[] {
  let time: number | undefined;
  return lines.map((text) => {
    const timestamp = /^\d{4}-\d{2}-\d{2}T[\d:.]+Z(?= )/.exec(text)?.[0];
    if (timestamp) time = Date.parse(timestamp);
    return time === undefined ? { source, text } : { source, time, text };
  });
}

function sortByTime(lines: LogLine[]): LogLine[] {
  return lines.sort((a, b) => (a.time ?? 0) - (b.time ?? 0));
}

/** Wakes waiting callers when something in the folder changes, or when the signal aborts. */
function watchFolder(folder: string, signal: AbortSignal): { wait(): Promise<unknown>; close(): void } {
  const { set: onChange, wait } = createAutoResetEvent();
  let watcher: FSWatcher | undefined;
  let timer: NodeJS.Timeout | undefined;
  try {
    watcher = watch(folder, onChange);
    watcher.on('error', onChange);
  } catch {
    // The folder doesn't exist yet, or the system has no watches left: poll instead.
    timer = setInterval(onChange, 500);
  }
  signal.addEventListener('abort', onChange, { once: true });
  return {
    wait,
    close() {
      watcher?.close();
      clearInterval(timer);
      signal.removeEventListener('abort', onChange);
    },
  };
}
