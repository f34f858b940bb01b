// The key with which the user of `deploy --watch` runs the jobs of `prepare` that a save leaves out.

import { adaptCommands } from '#support/command-lines';
import type { Preparation } from '../../config/types.ts';
import type { WatchFront } from '../../features/watch/front.ts';
import type { CommandContext } from '../table/spec.ts';

const jobKey = 'p';
/** Keys that follow each other this closely are a typed word, such as `help`, which must not migrate. */
const typingPauseMs = { before: 1000, after: 400 };

/** @param hasStatus whether a cluster's status is shown, without which no key is read */
export function createJobKey(
  { progress, renderer }: CommandContext,
  hasStatus: boolean,
): Pick<WatchFront, 'reportSkippedJobs' | 'onJobsRequested'> {
  const onKey = hasStatus ? renderer.onKey : undefined;
  let lastNote = '';
  return {
    reportSkippedJobs(items) {
      const note = items.length > 0 ? describeSkippedJobs(items, onKey !== undefined) : '';
      if (note && note !== lastNote) progress.note(note);
      lastNote = note;
    },
    onJobsRequested: onKey && ((listener) => onKey(detectSingleKey(jobKey, listener))),
  };
}

/** Returns a listener for all keys, which calls `listener` if this key is pressed by itself, once or several times. */
export function detectSingleKey(wanted: string, listener: () => void): (key: string) => void {
  let lastOtherAt = -Infinity;
  let timer: NodeJS.Timeout | undefined;
  return (key) => {
    // Many users confirm a key with Enter.
    if (key === '\n') return;
    clearTimeout(timer);
    if (key.trim().toLowerCase() !== wanted) lastOtherAt = performance.now();
    else if (performance.now() - lastOtherAt > typingPauseMs.before)
      timer = setTimeout(listener, typingPauseMs.after).unref();
  };
}

function describeSkippedJobs(items: readonly Preparation[], hasKey: boolean): string {
  const jobs = items.map(({ app, run }) => `\`${[run].flat().join(' ')}\` of ${app}`).join(', ');
  const elsewhere = adaptCommands('`devcluster deploy` in another terminal');
  const way = hasKey
    ? `press ${jobKey}, or run ${elsewhere}`
    : `run ${elsewhere} (in a terminal, --watch has the key ${jobKey})`;
  return `Saves skip ${jobs}. To migrate, ${way}. An item of \`prepare\` with \`onSave: true\` runs on each save.`;
}
