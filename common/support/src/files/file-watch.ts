import { statSync } from 'node:fs';
import { createAutoResetEvent } from '../async/promises.ts';
import { valueOr } from '../errors.ts';
import { refreshPath, type TreeOptions, unwatchPath, type WatchedTree, watchTree } from './watched-tree.ts';

/** Watches files, and folders with everything in them. */
export interface FileWatch {
  /** @param since files that have changed after this time count as saved */
  add(paths: readonly string[], since?: Date): void;
  /** Offers those of the folders that were left out to `selectFolders` again for which `mayBeSelected` holds. */
  reselect(mayBeSelected: (folder: string) => boolean, since: Date): void;
  /** The files that were saved, added or removed since the last call; resolves when there are any, or in time. */
  next(timeoutMs?: number): Promise<string[]>;
  /** Makes `next` resolve now, even without a file. */
  wake(): void;
  close(): void;
}

/** Editors and programs write several files together, or one in several steps. */
const debounceMs = 25;
/** A file that is written all the time, such as a log, must not hold back the others. */
const maxDebounceMs = 1000;

/** Follows symbolic links. In folders, it ignores `node_modules`, names that begin with a dot, and editors' files. */
export function watchFiles(options: Omit<TreeOptions, 'root' | 'onEvent'>): FileWatch {
  const trees = new Map<string, { tree: WatchedTree; touched: Set<string> }>();
  const changedFiles = new Set<string>();
  const reportedWarnings = new Set<string>();
  const hasChanges = createAutoResetEvent();
  let debounce: { timer: NodeJS.Timeout; until: number } | undefined;
  const report = (files: readonly string[]) => {
    for (const file of files) changedFiles.add(file);
    if (changedFiles.size > 0) hasChanges.set();
  };
  const reportNewer = (files: readonly string[], since: Date) =>
    report(files.filter((file) => valueOr(() => statSync(file).ctimeMs > since.getTime(), false)));
  const flushEvents = () => {
    debounce = undefined;
    for (const { tree, touched } of trees.values()) {
      for (const path of touched) report(refreshPath(tree, path));
      touched.clear();
    }
  };
  const warnOnce = (text: string) => {
    if (!reportedWarnings.has(text)) options.warn(text);
    reportedWarnings.add(text);
  };
  const add: FileWatch['add'] = (roots, since) => {
    for (const root of roots) {
      if (trees.has(root)) continue;
      const touched = new Set<string>();
      const onEvent = (path: string) => {
        touched.add(path);
        debounce ??= { timer: setTimeout(flushEvents, debounceMs), until: performance.now() + maxDebounceMs };
        if (performance.now() < debounce.until) debounce.timer.refresh();
      };
      const { tree, files } = watchTree({ ...options, root, onEvent, warn: warnOnce });
      trees.set(root, { tree, touched });
      if (since) reportNewer(files, since);
    }
  };
  return {
    add,
    wake: hasChanges.set,
    reselect(mayBeSelected, since) {
      for (const { tree } of trees.values())
        for (const folder of [...tree.unselected].filter(mayBeSelected)) reportNewer(refreshPath(tree, folder), since);
    },
    async next(timeoutMs) {
      await hasChanges.wait(timeoutMs);
      const files = [...changedFiles];
      changedFiles.clear();
      return files;
    },
    close() {
      clearTimeout(debounce?.timer);
      for (const { tree } of trees.values()) unwatchPath(tree, tree.root);
    },
  };
}
