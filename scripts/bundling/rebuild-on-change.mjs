import { readdirSync, statSync } from 'node:fs';
import { basename, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';

/** Node.js 20's recursive `watch` loses a file on Linux when an editor replaces it, so the folder is polled. */
const pollIntervalMs = 300;

/**
 * Builds at once and after each change below a folder, until the signal aborts. Changes during a build cause one more.
 * @param {string} folder @param {() => Promise<void>} build @param {AbortSignal} signal
 */
export async function rebuildOnChange(folder, build, signal) {
  let builtState;
  while (!signal.aborted) {
    const state = readState(folder) ?? builtState;
    if (state === builtState) await sleep(pollIntervalMs);
    else await build();
    builtState = state;
  }
}

/** Lists the files with their times, except editors' own. @returns undefined if one was removed meanwhile */
function readState(folder) {
  try {
    const files = readdirSync(folder, { recursive: true }).filter((path) => /^[^.].*\.\w+$/.test(basename(path)));
    return files.map((path) => `${path} ${statSync(join(folder, path)).ctimeMs}`).join('\n');
  } catch (error) {
    if (error.code !== 'ENOENT') throw error;
  }
}
