import type { ActivityEntry } from './marathon/activity.ts';
import { fromSafePath } from './marathon/definition/path-id.ts';

/** Whole lines of a task's output. Bytes between one chunk's `next` and the next one's `offset` were skipped. */
export interface OutputChunk {
  agent: string;
  task: string;
  stream: 'stdout' | 'stderr';
  offset: number;
  next: number;
  text: string;
  /** Set on a file's first chunk, which may be as old as this, and may have been sent before. */
  since?: number;
  /** When it was read, or when the task ended. Times are in ms since 1970. */
  at: number;
}

/** An event of the console's `GET /api/activity`. */
export type ActivityMessage =
  /** `isAll`: they replace all earlier entries, and otherwise those with the same ids. */
  | { type: 'history'; entries: ActivityEntry[]; isAll: boolean; partial: boolean }
  | { type: 'output'; chunk: OutputChunk }
  /** Whether `marathon`, `mesos` or the agent with this id can be read. */
  | { type: 'source'; source: string; isReadable: boolean };

/** What the id of a task says; undefined unless it is Marathon's. `folder` is its place in the executor's sandbox. */
export function parseTaskId(task: string): { app: string; executor: string; folder: string } | undefined {
  const [, path, prefix, uuid, container] =
    /^(.+)\.(instance-|marathon-)?([0-9a-f]{8}-[0-9a-f-]{27})(?:\.([^_.]+))?/.exec(task) ?? [];
  if (path === undefined) return undefined;
  const app = fromSafePath(path);
  // The containers of a pod share an executor.
  if (prefix && container) return { app, executor: `${prefix}${path}.${uuid}`, folder: `/tasks/${task}` };
  return { app, executor: task, folder: '' };
}
