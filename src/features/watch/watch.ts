// The engine of `deploy --watch`. The command reads the options and prints; see `WatchFront`.
import { stat } from 'node:fs/promises';
import { isIdInGroup } from '../../protocols/marathon/definition/path-id.ts';
import { statePaths } from '../../runtime/paths.ts';
import { retry } from '../../support/async/retry.ts';
import { adaptCommands } from '../../support/command-lines.ts';
import { DevclusterError } from '../../support/errors.ts';
import { watchFiles } from '../../support/files/file-watch.ts';
import { folderContains } from '../../support/files/links.ts';
import { isOpenPipe } from '../../support/files/text-file.ts';
import type { ImageSource } from '../builds/image.ts';
import { withoutIgnored } from '../checkout/ignored.ts';
import type { OperationContext } from '../context.ts';
import { deployPlan, planDeployment, pushPlannedImages } from '../deploy/deploy.ts';
import type { DefinitionsWatcher, PlannedDeployment, PlanOptions } from '../deploy/types.ts';
import { followIncidents } from '../incidents/follow.ts';
import { createJobWatch, type JobWatch } from '../jobs/job-watch.ts';
import type { Destination } from '../targets/destination.ts';
import { isTaskOf } from '../tasks/app-tasks.ts';
import type { SaveReport, WatchFront } from './front.ts';
import { deployOnSave } from './internal/deploy-on-save.ts';
import { followOutput, type WatchedOutput } from './internal/follow-output.ts';
import { followStatus } from './internal/follow-status.ts';
import { createImageCleaner } from './internal/image-cleaner.ts';
import { createStatusSources } from './internal/status-sources.ts';
import {
  listImageInputs,
  resolveDefinitionPaths,
  type WatchedSources,
  watchConfiguredSources,
  watchPlannedSources,
} from './internal/watched-sources.ts';
import type { SaveState } from './save-state.ts';

/** The state that the deployments of `deploy --watch` share. */
interface Watch extends WatchedSources, WatchedOutput {
  destination: Destination;
  front: WatchFront;
  /** Aborts when the command ends, and not at a save, which has to wait for a running migration. */
  signal: AbortSignal;
  /** The latest change that was sent to Marathon. */
  submission?: Promise<unknown>;
  /** For each app, when the last deployment ended that reported its failures. It is `Infinity` during one. */
  reportedUntil: Map<string, number>;
  /** Whether a deployment has come to its end. Only those before it obey --prepare. */
  hasDeployed?: boolean;
  saveState: SaveState;
  jobs: JobWatch;
  images: ReturnType<typeof createImageCleaner>;
}

/** The deployment of one save. */
interface Save {
  /** The files that were saved since the last successful deployment. */
  saved: readonly string[];
  report: SaveReport;
}

/** The errors of a Marathon or a Docker engine that is unreachable, overloaded or out of disk space. */
const temporaryErrors = ['SERVICE_UNREACHABLE', 'MARATHON_ERROR', 'NO_DOCKER'];

/** Returns the absolute paths of the definitions. @throws DevclusterError usage if one is a pipe */
export function listWatchedDefinitions(context: OperationContext, options: PlanOptions): string[] {
  const paths = resolveDefinitionPaths(context, options);
  if (!paths.some(isOpenPipe)) return paths;
  throw new DevclusterError('usage', 'USAGE', 'A pipe can be read only once, so there is nothing to watch', {
    hint: 'Name a file or a folder, or leave out --watch.',
  });
}

/**
 * Deploys, and deploys again whenever a definition or a file that its apps may run is saved, until the signal aborts. Each
 * deployment replaces the previous one if that is still running. Meanwhile, the tasks' output and incidents are reported.
 */
export async function watchDeployment(
  context: OperationContext,
  destination: Destination,
  front: WatchFront,
): Promise<never> {
  const stop = new AbortController();
  const watch = createWatch(context, destination, front, AbortSignal.any([context.signal, stop.signal]));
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
      onCollected: status?.onIncidents,
      reportedUntil: (id) => watch.reportedUntil.get(id),
      onUpdate: front.reportIncident,
    });
    return await deployOnSave({
      ...context,
      signal,
      files,
      definitionFiles,
      runningCommands,
      isWritable: (file) =>
        !definitionFiles.has(file) && [...watch.writableFolders].some((folder) => folderContains(folder, file)),
      async deploy(saved, signal) {
        await waitForFolder(context.cwd, signal).catch((error: unknown) => signal.aborted || stop.abort(error));
        return deployWithRetries({ ...context, signal, runningCommands }, watch, saved);
      },
    });
  } finally {
    stop.abort();
    files.close();
  }
}

function createWatch(
  { env, progress }: OperationContext,
  destination: Destination,
  front: WatchFront,
  signal: AbortSignal,
): Watch {
  return {
    destination,
    front,
    signal,
    files: watchFiles({ ignored: statePaths(env).root, selectFolders: withoutIgnored, warn: progress.warn }),
    definitionFiles: new Set(),
    writableFolders: new Set(),
    followedApps: new Set(),
    shownTasks: new Set(),
    reportedUntil: new Map(),
    saveState: { apps: new Map(), onChange() {} },
    jobs: createJobWatch((text) => progress.warn(text)),
    images: createImageCleaner(env),
  };
}

/** A fresh clone may take the place of the project's folder. @throws DevclusterError missing if none does */
async function waitForFolder(folder: string, signal: AbortSignal): Promise<void> {
  await retry(() => stat(folder), { timeoutMs: 10_000, signal }).catch(() => {
    const message = `${folder} was moved or removed, so its saves can't be deployed any more`;
    const hint = "The apps keep running. Change to the project's folder, and start --watch again.";
    throw new DevclusterError('missing', 'FOLDER_DELETED', message, { hint });
  });
}

/** Deploys, repeats that after temporary errors, and reports errors. @returns whether it has succeeded */
async function deployWithRetries(context: OperationContext, watch: Watch, saved: readonly string[]): Promise<boolean> {
  const { signal, progress } = context;
  if (signal.aborted) return false;
  const report = watch.front.reportSave(saved, signal);
  let hasFailed = false;
  const attempt = async () => {
    // The project's commands and builds don't run again before Marathon responds.
    if (hasFailed) await retry(() => watch.destination.marathon.deployments(), { signal });
    return deploySave({ ...context, progress: report.progress }, watch, { saved, report });
  };
  const retryable = (error: unknown) => {
    const code = error instanceof DevclusterError ? error.code : '';
    // If the cluster was removed, the caller ends the command and reports that.
    if (signal.aborted || code === 'CLUSTER_REMOVED') return false;
    const isTemporary = temporaryErrors.includes(code);
    if (!isTemporary || !hasFailed) watch.front.reportError(error);
    if (isTemporary && !hasFailed) progress.note('--watch keeps trying, so there is no need to save again.');
    hasFailed = true;
    return isTemporary;
  };
  return retry(attempt, { delayMs: 500, maxDelayMs: 30_000, retryable, signal }).catch(() => false);
}

/** @returns whether all apps run the saved files */
async function deploySave(context: OperationContext, watch: Watch, { saved, report }: Save): Promise<boolean> {
  const { destination, front } = watch;
  const planned = await planAndWatchSources(context, watch, saved);
  assertNoDataIsLost(planned);
  report.onPlanned(planned.changes);
  const options = {
    ...(await front.readDeployOptions(context)),
    forcesJobs: front.forcesJobs && !watch.hasDeployed,
    watch: createWatcher(watch, report),
  };
  await pushPlannedImages(context, destination, planned);
  const outcomes = await withoutIncidents(watch, planned, () => deployPlan(context, destination, planned, options));
  watch.hasDeployed = true;
  await report.onFinished(outcomes);
  // The next save doesn't wait for this. What fails is tried again after that save.
  if (destination.cluster) void watch.images.removeUnused(context.signal).catch(() => {});
  return outcomes.every((outcome) => !('state' in outcome) || outcome.state === 'success');
}

/** Plans a deployment, and from now on watches the files and follows the apps that it has. */
async function planAndWatchSources(
  context: OperationContext,
  watch: Watch,
  saved: readonly string[],
): Promise<PlannedDeployment> {
  const { destination, front } = watch;
  const startedAt = new Date();
  // The change of a replaced deployment may still be on its way, and must not overtake this one.
  await watch.submission?.catch(() => {});
  const options = await front.readPlanOptions(context);
  await watchConfiguredSources(front.configSources, destination, watch, options);
  const onImage = (source: ImageSource) => watch.files.add(listImageInputs(source), startedAt);
  const image = { ...options.image, onImage, onBuilt: watch.images.onBuilt };
  const planned = await planDeployment(context, destination, { ...options, image, saved });
  watchPlannedSources(context, watch, planned, startedAt);
  for (const { id } of planned.definitions.flatMap((each) => [...each.apps, ...each.groups]))
    watch.followedApps.add(id);
  front.output.names?.addApps(planned.changes.map(({ id }) => id));
  return planned;
}

function assertNoDataIsLost({ losses }: PlannedDeployment): void {
  if (losses.length === 0) return;
  const apps = losses.map(({ app }) => app).join(', ');
  throw new DevclusterError('conflict', 'WOULD_DELETE_DATA', `Not deployed: that would remove ${apps} with its data`, {
    hint: adaptCommands(
      'Correct the definition and save it. If you mean it, run `devcluster deploy` once without --watch.',
    ),
  });
}

function createWatcher(watch: Watch, report: SaveReport): DefinitionsWatcher {
  return {
    jobs: watch.jobs,
    jobSignal: watch.signal,
    isOutputShown: (app) => watch.front.output.sharesScreen && [...watch.shownTasks].some((id) => isTaskOf(id, app)),
    onDeployed: report.onDeployed,
    onSubmit(submission) {
      watch.submission = submission;
      watch.repeatFilter?.reset();
    },
  };
}

/** A deployment reports the failures of the apps that it changes, so their incidents are left out meanwhile. */
function withoutIncidents<T>(watch: Watch, { changes }: PlannedDeployment, deploy: () => Promise<T>): Promise<T> {
  const setReportedUntil = (time: number) => {
    for (const { id, change } of changes) if (change !== 'none') watch.reportedUntil.set(id, time);
  };
  setReportedUntil(Infinity);
  return deploy().finally(() => setReportedUntil(Date.now()));
}
