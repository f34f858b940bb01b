/** What `deploy --watch` prints: a line for each app that a save has changed. With --verbose, it prints every step. */

import type { PlannedChange } from '../../features/deploy/types.ts';
import type { Destination } from '../../features/targets/destination.ts';
import type { WatchFront } from '../../features/watch/front.ts';
import { isIdInGroup } from '../../protocols/marathon/definition/path-id.ts';
import type { Progress, Step } from '../../support/logging/progress.ts';
import { formatFileList } from '../../support/text/file-list.ts';
import { type AppUrls, fetchAppUrls, formatAppUrls } from '../status/app-urls.ts';
import type { CommandContext } from '../table/spec.ts';
import { formatChanges } from './changes-text.ts';

const maxNamedFiles = 3;

export function createSaveReporter(context: CommandContext, { cluster }: Destination): WatchFront['reportSave'] {
  const { progress, output, renderer, globals } = context;
  /** The changes that have no line yet, by app id. A replaced deployment leaves its own to the next one. */
  const unreported = new Map<string, PlannedChange['change']>();
  /** The notes and warnings of the last deployment that finished; undefined before the first. */
  let lastMessages: ReadonlySet<string> | undefined;
  let knownUrls: AppUrls = {};
  return (saved, signal) => {
    const startedAt = performance.now();
    const brief = createBriefProgress(progress, lastMessages ?? new Set(), signal);
    const savedText = `saved: ${formatFileList(context.cwd, saved, maxNamedFiles)}`;
    // Scripts wait for the line `saved:`, and for one that names a deployment's apps or group together.
    const hasOneLinePerApp = progress.isBrief === true;
    if (saved.length > 0 && !hasOneLinePerApp) progress.note(savedText);
    const cause = saved.length > 0 && hasOneLinePerApp ? ` (${savedText})` : '';
    let ids: string[] = [];
    let hasChanges = false;
    return {
      progress: globals.verbose ? progress : brief.progress,
      onPlanned(changes) {
        ids = changes.map(({ id }) => id);
        const changed = changes.filter(({ change }) => change !== 'none');
        // The first deployment names every app, so that the user and scripts see when all of them run.
        for (const { id, change } of changes)
          if (change !== 'none' || !lastMessages || unreported.has(id)) unreported.set(id, change);
        if (lastMessages && changed.length > 0) progress.detail(formatChanges(changed, renderer.style));
      },
      onDeployed(outcome, roots) {
        const finished = [...unreported].filter(([id]) => roots.some((root) => isIdInGroup(id, root)));
        if (finished.length === 0 && lastMessages) return;
        hasChanges = true;
        if ('state' in outcome && outcome.state === 'failed') return;
        for (const [id] of finished) unreported.delete(id);
        const time = 'state' in outcome ? `in ${((performance.now() - startedAt) / 1000).toFixed(1)} s` : 'submitted';
        const titles = hasOneLinePerApp ? finished.map(toTitle) : [`deploy ${roots.join(', ')}`];
        printSteps(context, titles, `${time}${cause}`);
      },
      async onFinished(outcomes) {
        lastMessages = brief.messages;
        if (!hasChanges) progress.note(`no app has changed${cause}`);
        const appUrls = hasChanges ? await fetchAppUrls(cluster?.plan, (id) => ids.includes(id)) : knownUrls;
        const newUrls = Object.entries(appUrls).filter(([id, url]) => knownUrls[id] !== url);
        knownUrls = { ...knownUrls, ...appUrls };
        if (newUrls.length > 0) progress.note(formatAppUrls(Object.fromEntries(newUrls), renderer.style));
        if (output.json) for (const deployment of outcomes) output.event({ deployment, appUrls }, '');
      },
    };
  };
}

const toTitle = ([id, change]: [string, string]) => `${change === 'remove' ? 'remove' : 'deploy'} ${id}`;

/** With --verbose, the deployment's own steps have said this already. */
function printSteps({ progress, globals }: CommandContext, titles: string[], result: string): void {
  if (!globals.verbose) for (const step of progress.steps(titles)) step.done(result);
}

/** Steps leave a line only if they fail, and messages only if they are new. A replaced deployment says nothing more. */
function createBriefProgress(original: Progress, knownMessages: ReadonlySet<string>, signal: AbortSignal) {
  const messages = new Set<string>();
  const printIfNew = (print: (text: string) => void) => (text: string) => {
    messages.add(text);
    if (!knownMessages.has(text) && !signal.aborted) print(text);
  };
  const toBriefStep = (step: Step): Step => ({
    ...step,
    done: step.dismiss,
    fail: (text) => (signal.aborted ? step.dismiss() : step.fail(text)),
  });
  const progress: Progress = {
    isBrief: true,
    isTerminal: original.isTerminal,
    steps: (titles) => original.steps(titles).map(toBriefStep),
    showLive: original.showLive,
    note: printIfNew(original.note),
    warn: printIfNew(original.warn),
    detail: original.detail,
  };
  return { progress, messages };
}
