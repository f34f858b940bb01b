import { stat } from 'node:fs/promises';
import type { Context } from '../../cli/commands.ts';
import { readDeployOptions } from '../../cli/deploying/change-apps.ts';
import { confirmChange } from '../../cli/deploying/destination.ts';
import { readPlanOptions } from '../../cli/deploying/plan-options.ts';
import { createSaveReporter, type SaveReport, type SaveReporter } from '../../cli/deploying/save-report.ts';
import { formatError } from '../../cli/failures/errors.ts';
import { createIncidentPrinter } from '../../cli/terminal/incident-lines.ts';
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
import { deployDefinitions } from '../deploy/deploy.ts';
import { planDeployment } from '../deploy/internal/planning.ts';
import { pushImages } from '../deploy/internal/push-images.ts';
import { followIncidents } from '../incidents/incidents.ts';
import { createJobWatch, type JobWatch } from '../jobs/job-watch.ts';
import { selectForcedJobs } from '../jobs/prepare-warnings.ts';
import type { Destination } from '../targets/destination.ts';
import { isTaskOf } from '../tasks/app-tasks.ts';
import { deployOnSave } from './deploy-on-save.ts';
import { createImageCleaner } from './image-cleaner.ts';
import { followOutput, type WatchedOutput } from './internal/follow-output.ts';
import {
  listImageInputs,
  resolveDefinitionPaths,
  type WatchedSources,
  watchConfiguredSources,
  watchPlannedSources,
} from './internal/watched-sources.ts';

/** The errors of a Marathon or a Docker engine that is away, overloaded or out of disk space. */
const temporaryErrors = ['SERVICE_UNREACHABLE', 'MARATHON_ERROR', 'NO_DOCKER'];

/**
 * Deploys, and deploys again whenever a definition or a file that its apps may run is saved, until Ctrl-C. Each
 * deployment replaces the previous one if that is still running. Meanwhile, the output of the tasks is shown.
 */
export async function watchDeployment(context: Context<'deploy'>, destination: Destination): Promise<number> {
  const paths = resolveDefinitionPaths(context, await readPlanOptions(context, destination, true));
  if (paths.some(isOpenPipe))
    throw new DevclusterError('usage', 'USAGE', 'A pipe can be read only once, so there is nothing to watch', {
      hint: 'Name a file or a folder, or leave out --watch.',
    });
  const { root: ignored } = statePaths(context.env);
  const files = watchFiles({ ignored, selectFolders: withoutIgnored, warn: context.progress.warn });
  const stop = new AbortController();
  const signal = AbortSignal.any([context.signal, stop.signal]);
  const definitionFiles = new Set<string>();
  const watch: DeploymentWatch = {
    signal,
    files,
    definitionFiles,
    writableFolders: new Set(),
    followedApps: new Set(),
    shownTasks: new Set(),
    reportedUntil: new Map(),
    jobs: createJobWatch((text) => context.progress.warn(text)),
    report: createSaveReporter(context, destination),
    images: createImageCleaner(context.env),
  };
  const runningCommands = new Set<string>();
  try {
    // Only the first deployment asks for confirmation.
    await confirmChange(context, destination, `Deploy ${paths.join(', ')} whenever something is saved`);
    context.progress.note('Each save is deployed from now on; Ctrl-C ends that, and leaves the apps running.');
    // These run until Ctrl-C, and pick up the apps that each deployment adds to the set.
    void followOutput({ ...context, signal }, destination, watch);
    void followIncidents(destination, {
      signal,
      isSelected: (id) => [...watch.followedApps].some((group) => isIdInGroup(id, group)),
      reportedUntil: (id) => watch.reportedUntil.get(id),
      onUpdate: createIncidentPrinter(context),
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
        return deployAndReport({ ...context, signal, runningCommands }, destination, watch, saved);
      },
    });
  } finally {
    stop.abort();
    files.close();
  }
}

/** The state that the deployments of `deploy --watch` share. */
interface DeploymentWatch extends WatchedSources, WatchedOutput {
  /** Aborts when the command ends, and not at a save, which has to wait for a running migration. */
  signal: AbortSignal;
  /** The latest change that was sent to Marathon. */
  submission?: Promise<unknown>;
  /** For each app, when the last deployment ended that reported its failures. It is `Infinity` during one. */
  reportedUntil: Map<string, number>;
  /** Whether a deployment has come to its end. Only those before it obey --prepare. */
  hasDeployed?: boolean;
  jobs: JobWatch;
  report: SaveReporter;
  images: ReturnType<typeof createImageCleaner>;
}

/** A fresh clone may take the place of the project's folder. @throws DevclusterError missing if none does */
async function waitForFolder(folder: string, signal: AbortSignal): Promise<void> {
  await retry(() => stat(folder), { timeoutMs: 10_000, signal }).catch(() => {
    const message = `${folder} was moved or removed, so its saves can't be deployed any more`;
    const hint = "The apps keep running. Change to the project's folder, and start --watch again.";
    throw new DevclusterError('missing', 'FOLDER_DELETED', message, { hint });
  });
}

/** Deploys, repeats that after temporary errors, and prints errors. @returns whether it has succeeded */
async function deployAndReport(
  context: Context<'deploy'>,
  destination: Destination,
  watch: DeploymentWatch,
  saved: readonly string[],
): Promise<boolean> {
  const { signal, progress, renderer } = context;
  if (signal.aborted) return false;
  const report = watch.report(saved, signal);
  const briefContext = { ...context, progress: report.progress };
  let hasFailed = false;
  const attempt = async () => {
    // The project's commands and builds don't run again before Marathon responds.
    if (hasFailed) await retry(() => destination.marathon.deployments(), { signal });
    return deployAgain(briefContext, destination, watch, { saved, report });
  };
  const retryable = (error: unknown) => {
    const code = error instanceof DevclusterError ? error.code : '';
    // If the cluster was removed, the caller ends the command and reports that.
    if (signal.aborted || code === 'CLUSTER_REMOVED') return false;
    const isTemporary = temporaryErrors.includes(code);
    const text = formatError(error, renderer.style, false).trimEnd();
    if (!isTemporary || !hasFailed) progress.note(text);
    if (isTemporary && !hasFailed) progress.note('--watch keeps trying, so there is no need to save again.');
    hasFailed = true;
    return isTemporary;
  };
  return retry(attempt, { delayMs: 500, maxDelayMs: 30_000, retryable, signal }).catch(() => false);
}

/**
 * @param saved the files that were saved since the last successful deployment
 * @returns whether all apps run the saved files
 */
async function deployAgain(
  context: Context<'deploy'>,
  destination: Destination,
  watch: DeploymentWatch,
  { saved, report }: { saved: readonly string[]; report: SaveReport },
): Promise<boolean> {
  const startedAt = new Date();
  // The change of a replaced deployment may still be on its way, and must not overtake this one.
  await watch.submission?.catch(() => {});
  const planOptions = await readPlanOptions(context, destination, true);
  await watchConfiguredSources(context, destination, watch, planOptions);
  const onImage = (source: ImageSource) => watch.files.add(listImageInputs(source), startedAt);
  const image = { ...planOptions.image, onImage, onBuilt: watch.images.onBuilt };
  const planned = await planDeployment(context, destination, { ...planOptions, image, saved });
  watchPlannedSources(context, watch, planned, startedAt);
  for (const { id } of planned.definitions.flatMap((each) => [...each.apps, ...each.groups]))
    watch.followedApps.add(id);
  if (planned.losses.length > 0) {
    const apps = planned.losses.map(({ app }) => app).join(', ');
    throw new DevclusterError(
      'conflict',
      'WOULD_DELETE_DATA',
      `Not deployed: that would remove ${apps} with its data`,
      {
        hint: adaptCommands(
          'Correct the definition and save it. If you mean it, run `devcluster deploy` once without --watch.',
        ),
      },
    );
  }
  report.onPlanned(planned.changes);
  const options = await readDeployOptions(context, destination);
  await pushImages(context, destination, planned.images);
  const sharesScreen = Boolean(context.renderer.stdout.isTTY && context.renderer.stderr.isTTY);
  const setReportedUntil = (time: number) => {
    for (const { id, change } of planned.changes) if (change !== 'none') watch.reportedUntil.set(id, time);
  };
  setReportedUntil(Infinity);
  const outcomes = await deployDefinitions(context, destination, planned.definitions, {
    ...options,
    logsInstanceChanges: context.globals.verbose,
    local: planned.local,
    forcedJobs: context.options.prepare && !watch.hasDeployed ? selectForcedJobs(context, planned) : undefined,
    jobWatch: watch.jobs,
    jobSignal: watch.signal,
    isWatching: true,
    isOutputShown: (app) => sharesScreen && [...watch.shownTasks].some((id) => isTaskOf(id, app)),
    titlePrefix: 'deploy ',
    onDeployed: report.onDeployed,
    onSubmit(submission) {
      watch.submission = submission;
      watch.repeatFilter?.reset();
    },
  }).finally(() => setReportedUntil(Date.now()));
  watch.hasDeployed = true;
  await report.onFinished(outcomes);
  // The next save doesn't wait for this. What fails is tried again after that save.
  if (destination.cluster) void watch.images.removeUnused(context.signal).catch(() => {});
  return outcomes.every((outcome) => !('state' in outcome) || outcome.state === 'success');
}
