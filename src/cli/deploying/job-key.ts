// The key with which the user of `deploy --watch` runs the jobs of `prepare` that a save leaves out.

import { adaptCommands } from '#support/command-lines';
import type { Preparation } from '../../config/types.ts';
import type { WatchFront } from '../../features/watch/front.ts';
import type { CommandContext } from '../table/spec.ts';

const jobKey = 'p';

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
    onJobsRequested:
      onKey &&
      ((listener) =>
        onKey((key) => {
          if (key.toLowerCase() !== jobKey) return;
          progress.note('Running the jobs of `prepare` that are due.');
          listener();
        })),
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
