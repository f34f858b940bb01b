/** What `deploy --watch` prints: a line for each app that a save has changed. With --verbose, it prints every step. */

import type { Progress, Step } from '#support/logging/progress';
import { formatFileList } from '#support/text/file-list';
import type { PlannedChange } from '../../features/deploy/types.ts';
import type { Destination } from '../../features/targets/destination.ts';
import type { WatchFront } from '../../features/watch/front.ts';
import { type AppUrls, fetchAppUrls, formatAppUrls } from '../status/app-urls.ts';
import type { CommandContext } from '../table/spec.ts';
import { formatChanges } from './changes-text.ts';

const maxNamedFiles = 3;

export function createSaveReporter(context: CommandContext, { cluster }: Destination): WatchFront['reportSave'] {
  const { progress, output, renderer, globals } = context;
  /** The notes and warnings of the last save that was planned; undefined before the first. */
  let lastMessages: ReadonlySet<string> | undefined;
  let knownUrls: AppUrls = {};
  let appUrls: AppUrls = {};
  return (saved, signal) => {
    const startedAt = performance.now();
    const knownMessages = lastMessages ?? new Set<string>();
    const messages = new Set<string>();
    const follow = (until: AbortSignal, known: ReadonlySet<string>) =>
      globals.verbose ? progress : createBriefProgress(progress, { known, messages }, until);
    const savedText = `saved: ${formatFileList(context.cwd, saved, maxNamedFiles)}`;
    // A log has no live status, so it gets the line `saved:` at once, and then one line for each deployment.
    const hasOneLinePerApp = progress.isBrief === true;
    if (saved.length > 0 && !hasOneLinePerApp) progress.note(savedText);
    const cause = saved.length > 0 && hasOneLinePerApp ? ` (${savedText})` : '';
    return {
      progress: follow(signal, knownMessages),
      listsUnchanged: output.json,
      followDeployment: (until, isRetry) => follow(until, isRetry ? new Set() : knownMessages),
      onPlanned(changes) {
        const changed = changes.filter(({ change }) => change !== 'none');
        if (lastMessages && changed.length > 0) progress.detail(formatChanges(changed, renderer.style));
        lastMessages = messages;
      },
      onDeployed(outcome, roots, changes, unchangedIds) {
        if ('state' in outcome && outcome.state === 'failed') return;
        const time = 'state' in outcome ? `in ${((performance.now() - startedAt) / 1000).toFixed(1)} s` : 'submitted';
        if (!hasOneLinePerApp && roots.length > 0) return printStep(context, `deploy ${roots.join(', ')}`, time);
        for (const change of changes) {
          const suffix = hasOneLinePerApp && unchangedIds.includes(change.id) ? ' (unchanged)' : cause;
          printStep(context, toTitle(change), `${time}${suffix}`);
        }
      },
      onDecided({ level, text }) {
        if (level === 'warn') follow(signal, knownMessages).warn(text);
        else progress[level](`${text}${cause}`);
      },
      onUnchanged: () => progress.note(`no app has changed${cause}`),
      async onRunning(ids) {
        appUrls = await fetchAppUrls(cluster?.plan, (id) => ids.includes(id));
        const newUrls = Object.entries(appUrls).filter(([id, url]) => knownUrls[id] !== url);
        knownUrls = { ...knownUrls, ...appUrls };
        if (newUrls.length > 0) progress.note(formatAppUrls(Object.fromEntries(newUrls), renderer.style));
      },
      onFinished(outcomes) {
        if (output.json) for (const deployment of outcomes) output.event({ deployment, appUrls }, '');
      },
    };
  };
}

const toTitle = ({ id, change }: PlannedChange) => `${change === 'remove' ? 'remove' : 'deploy'} ${id}`;

/** With --verbose, the deployment's own steps have said this already. */
export function printStep({ progress, globals }: CommandContext, title: string, result: string | undefined): void {
  if (!globals.verbose) progress.steps([title])[0]!.done(result);
}

/** Steps leave a line only if they fail, and messages only if they are new. A replaced deployment says nothing more. */
function createBriefProgress(
  original: Progress,
  { known, messages }: { known: ReadonlySet<string>; messages: Set<string> },
  signal: AbortSignal,
): Progress {
  const printIfNew = (print: (text: string) => void) => (text: string) => {
    messages.add(text);
    if (!known.has(text) && !signal.aborted) print(text);
  };
  const toBriefStep = (step: Step): Step => ({
    ...step,
    done: step.dismiss,
    fail: (text) => (signal.aborted ? step.dismiss() : step.fail(text)),
  });
  return {
    isBrief: true,
    isTerminal: original.isTerminal,
    steps: (titles) => original.steps(titles).map(toBriefStep),
    showLive: original.showLive,
    note: printIfNew(original.note),
    warn: printIfNew(original.warn),
    detail: original.detail,
  };
}
