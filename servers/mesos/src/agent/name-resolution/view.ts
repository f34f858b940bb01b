import { existsSync, readlinkSync, rmSync, symlinkSync } from 'node:fs';
import { basename, join } from 'node:path';
import type { TaskNameResolution } from '#protocols/mesos/task-name-resolution';
import { coalesce } from '#support/async/coalesce';
import { messageOf, valueOr } from '#support/errors';
import { type BindMount, buildEnterViewPrefix, type FileView, openFileView } from '#support/files/file-view';
import type { Logger } from '#support/logging/logger';
import { findInheritedTasks, type InheritedTask, remountInEarlierViews } from './earlier-views.ts';
import { listInputFiles, type Replacement, writeReplacements } from './replacements.ts';
import { watchPaths } from './watch-paths.ts';

/**
 * Lets tasks that are local processes resolve the cluster's DNS names. They run in a "view": a private mount namespace
 * in which /etc/resolv.conf and related files are replaced.
 *
 * Mounts are needed because no resolver library accepts a port, or a file named by a variable. One shell per node holds
 * the namespace, and tasks enter it with `nsenter`, which is cheaper than a namespace for each task. When such a file
 * is replaced, the kernel removes the mounts on it, so the agent watches the files and mounts them again.
 */
export interface NamesView {
  /**
   * Returns the command prefix that runs a task in the view. It is empty if the system doesn't allow private mounts.
   */
  enter(directory: string): Promise<string[]>;
  close(): void;
}

interface Options {
  /** The folder for the replacement files: `meta/names` in the agent's work folder. */
  folder: string;
  /** Where to find the system's programs. */
  path: string;
  log: Logger;
}

interface State extends Options {
  readonly names: TaskNameResolution;
  /** The tasks that an earlier agent has started. */
  readonly inherited: Promise<InheritedTask[]>;
  /** Undefined as long as the view can't be opened. */
  view: FileView | undefined;
  /** Whether the replacements are outdated because they couldn't be written. */
  stale: boolean;
  unwatch: () => void;
  closed: boolean;
}

/**
 * Prepares mounts that replace the files which configure name resolution, for tasks only. Replacing one of the machine's
 * files removes the mount over it, also for running tasks, so the mounts are repeated after each change.
 */
export function openNamesView(names: TaskNameResolution, options: Options): NamesView {
  const { folder } = options;
  const inherited = existsSync(folder) ? findInheritedTasks(join(folder, '..', '..')) : Promise.resolve([]);
  const state: State = { ...options, names, inherited, view: undefined, stale: false, unwatch() {}, closed: false };
  const update = coalesce(() => updateView(state, () => void update()));
  const opened = update();
  return {
    async enter(directory) {
      await (state.stale ? update() : opened);
      return state.view ? buildEnterViewPrefix(state.view.pid, directory) : [];
    },
    close() {
      state.closed = true;
      state.unwatch();
      state.view?.close();
    },
  };
}

/** Writes the replacement files, and mounts them in this view and in those of inherited tasks. Never rejects. */
async function updateView(state: State, onChange: () => void): Promise<void> {
  const { names, folder, path, log } = state;
  if (state.closed || process.platform !== 'linux') return;
  const unwatchOld = state.unwatch;
  state.unwatch = watchPaths(listInputFiles(names), onChange);
  unwatchOld();
  try {
    const replacements = writeReplacements(names, folder);
    const mounts = replacements.map((replacement) => prepareMount(replacement, folder));
    state.stale = false;
    if (state.view) state.view.remount();
    else await openView(state, mounts);
    const needed = replacements.filter(({ needed }) => needed);
    await remountInEarlierViews(await state.inherited, needed, path).catch((error) =>
      log.warn("tasks from before the agent's restart may not resolve the cluster's DNS names", {
        error: messageOf(error),
      }),
    );
  } catch (error) {
    state.stale = true;
    log.warn("the files for tasks' name resolution can't be written", { error: messageOf(error) });
  }
}

async function openView(state: State, mounts: readonly BindMount[]): Promise<void> {
  try {
    state.view = await openFileView(mounts, state.path);
    if (state.closed) state.view.close();
  } catch (error) {
    state.log.info("tasks can resolve the cluster's DNS names only by asking MESOS_DNS_SERVER", {
      reason: messageOf(error),
    });
  }
}

/**
 * A view has a fixed list of mounts, but the mounts that are needed change. So each target is a symbolic link. For a
 * needed mount it points to the machine's file. Otherwise it points to the source itself, which the view treats as
 * already mounted.
 */
function prepareMount({ source, target, needed }: Replacement, folder: string): BindMount {
  const link = join(folder, `${basename(target)}.target`);
  const linkTarget = needed ? target : source;
  if (valueOr(() => readlinkSync(link), undefined) !== linkTarget) {
    rmSync(link, { force: true });
    symlinkSync(linkTarget, link);
  }
  return { source, target: link };
}
