import { watch } from 'node:fs';
import { basename } from 'node:path';
import { createAutoResetEvent } from '../../common/support/src/async/promises.ts';

/** Editors also write swap files and backups, which have a leading dot or no extension. */
const isSource = (path) => /^[^.].*\.\w+$/.test(basename(path));

/**
 * Builds at once and after each change below the folders, until the signal aborts. Changes during a build cause one more.
 * @param {string[]} folders @param {() => Promise<void>} build @param {AbortSignal} signal
 */
export async function rebuildOnChange(folders, build, signal) {
  const changed = createAutoResetEvent();
  signal.addEventListener('abort', changed.set);
  for (const folder of folders)
    watch(folder, { recursive: true, signal }, (_, path) => isSource(path) && changed.set());
  while (!signal.aborted) {
    await build();
    await changed.wait();
  }
}
