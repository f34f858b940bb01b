// The engine of `deploy --watch`. The command reads the options and prints; see `WatchFront`.
import { stat } from 'node:fs/promises';
import { isIdInGroup } from '#protocols/marathon/definition/path-id';
import { retry } from '#support/async/retry';
import { DevclusterError } from '#support/errors';
import { folderContains } from '#support/files/links';
import { isOpenPipe } from '#support/files/text-file';
import type { OperationContext } from '../context.ts';
import type { PlanOptions } from '../deploy/types.ts';
import { followIncidents } from '../incidents/follow.ts';
import { isRefusalInDiagnosis } from '../incidents/state.ts';
import type { IncidentUpdate } from '../incidents/types.ts';
import { isFailedDeployment } from '../rollout/deployment-error.ts';
import type { Destination } from '../targets/destination.ts';
import type { WatchFront } from './front.ts';
import { deployOnSave } from './internal/deploy-on-save.ts';
import { deploySave } from './internal/deploy-save.ts';
import { followOutput } from './internal/follow-output.ts';
import { followStatus } from './internal/follow-status.ts';
import { dropOutputOfBefore } from './internal/live-state.ts';
import { isExcusedByReload } from './internal/reloads.ts';
import { createStatusSources } from './internal/status-sources.ts';
import { createWatch } from './internal/watch-state.ts';
import { dropCopiedOutput, selectWatched } from './internal/watched-files.ts';
import { resolveDefinitionPaths } from './internal/watched-sources.ts';
import type { SaveState } from './save-state.ts';

/** Returns the absolute paths of the definitions. @throws DevclusterError usage if one is a pipe */
export function listWatchedDefinitions(context: OperationContext, options: PlanOptions): string[] {
  const paths = resolveDefinitionPaths(context, options);
  if (!paths.some(isOpenPipe)) return paths;
  throw new DevclusterError('usage', 'USAGE', 'A pipe can be read only once, so there is nothing to watch', {
    hint: 'Name a file or a folder, or leave out --watch.',
  });
}

/**
 * Deploys, and deploys again whenever a definition or a file that its apps may run is saved, until the signal aborts. A
 * save only replaces the deployments of the apps that it concerns. Meanwhile, the tasks' output and incidents are reported.
 */
export async function watchDeployment(
  context: OperationContext,
  destination: Destination,
  front: WatchFront,
): Promise<never> {
  const stop = new AbortController();
  const watch = createWatch(context, destination, front, stop);
  const { signal, files, definitionFiles } = watch;
  const runningCommands = new Set<string>();
  try {
    // These run until the end, and pick up the apps that each deployment adds to the set.
    void followOutput({ ...context, signal }, destination, watch, front.output);
    const isFollowed = (id: string) => [...watch.followedApps].some((group) => isIdInGroup(id, group));
    const status =
      front.showStatus && followStatus(createStatusSources(context, watch, isFollowed), front.showStatus, signal);
    if (status) watch.saveState.onChange = status.onSaveStateChange;
    void followIncidents(destination, {
      signal,
      isSelected: isFollowed,
      isExcused: (incident) => isExcusedByReload(incident, watch.live.savedAt.get(incident.app), Date.now()),
      onCollected: status?.onIncidents,
      reportedUntil: (id) => watch.reportedUntil.get(id),
      onUpdate(update) {
        if (!status || !isRepeat(update, watch.saveState)) front.reportIncident(update);
      },
    });
    let isRequested = false;
    front.onJobsRequested?.(() => {
      [isRequested, watch.wantsJobs] = [true, true];
      files.wake();
    });
    return await deployOnSave({
      ...context,
      signal,
      files,
      definitionFiles,
      selectWatched: (paths) => selectWatched(watch, paths),
      dropOutput: (paths) => dropCopiedOutput(watch, dropOutputOfBefore(watch.live, paths)),
      runningCommands,
      unreadChanges: watch.jobs.unreadChanges,
      isRequested: () => isRequested,
      isWritable: (file) =>
        !definitionFiles.has(file) && [...watch.writableFolders].some((folder) => folderContains(folder, file)),
      async deploy(saved, signal) {
        watch.hasSaveSinceRequest = !isRequested && saved.length > 0;
        isRequested = false;
        await waitForFolder(context.cwd, signal).catch((error: unknown) => signal.aborted || stop.abort(error));
        return deploySave({ ...context, signal, runningCommands }, watch, saved);
      },
    });
  } finally {
    stop.abort();
    files.close();
    watch.claim.release();
  }
}

/** Whether an update only continues a failure that has been printed, so that the status's count is enough. */
function isRepeat({ change, incident }: IncidentUpdate, { apps }: SaveState): boolean {
  const { app, kind } = incident;
  if (change === 'repeated' || change === 'recovered') return change === 'repeated';
  const save = apps.get(app);
  const printed = save?.phase === 'failed' && isFailedDeployment(save.error) ? save.error.details.troubles : [];
  const hasSaid = (diagnosis: (typeof printed)[number]) =>
    diagnosis.kind === kind || isRefusalInDiagnosis(incident, diagnosis);
  return printed.some((diagnosis) => diagnosis.app === app && hasSaid(diagnosis));
}

/** A fresh clone may take the place of the project's folder. @throws DevclusterError missing if none does */
async function waitForFolder(folder: string, signal: AbortSignal): Promise<void> {
  await retry(() => stat(folder), { timeoutMs: 10_000, signal }).catch(() => {
    const message = `${folder} was moved or removed, so its saves can't be deployed any more`;
    const hint = "The apps keep running. Change to the project's folder, and start --watch again.";
    throw new DevclusterError('missing', 'FOLDER_DELETED', message, { hint });
  });
}
