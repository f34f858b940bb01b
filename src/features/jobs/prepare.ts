// Runs the jobs of the setting `prepare`, such as migrations, before their apps are created or changed.
// internal/prepare-due.ts decides when they are due.
// Marathon has no hook before a deployment, so the command builds the job's task from the app's definition.

import { toAbsoluteId } from '#protocols/marathon/definition/path-id';
import { sleep } from '#support/async/retry';
import { adaptCommands } from '#support/command-lines';
import { DevclusterError } from '#support/errors';
import { runStep, type StepHandle } from '#support/steps/run-steps';
import { fetchDeployedDefinitions } from '../../clients/workloads.ts';
import { defaultCommandSeconds } from '../../config/settings.ts';
import type { Preparation } from '../../config/types.ts';
import { waitForWorkloads } from '../app-state/wait.ts';
import { warnOfOtherCheckout } from '../builds/other-checkout.ts';
import type { OperationContext } from '../context.ts';
import { allApps } from '../definitions/definition.ts';
import type { Batch } from '../definitions/deployment-order.ts';
import { folderOf, type LocalSettings } from '../definitions/local-settings.ts';
import type { WorkloadDefinition } from '../definitions/shape.ts';
import { checkSecretsOfTasks } from '../preflight/check-secrets.ts';
import { withAppLock } from '../targets/app-lock.ts';
import type { ClusterDestination } from '../targets/destination.ts';
import { type AppJob, createAppJob } from './app-job.ts';
import { assertNoOutsideDatabase } from './database-guard.ts';
import { listCreatedFiles, listTouchedFiles } from './internal/created-files.ts';
import type { FileStates } from './internal/job-written-files.ts';
import { waitForOrphanedJobs } from './internal/orphaned-jobs.ts';
import { isDue } from './internal/prepare-due.ts';
import { createInputs, type PrepareInputs, selectDependencies } from './internal/prepare-inputs.ts';
import { runPrepareJob } from './internal/prepare-job.ts';
import type { JobWatch } from './job-watch.ts';
import { assertNoSiblingEntry } from './other-cluster-guard.ts';
import { openPrepareRecord, type PrepareRecord } from './prepare-record.ts';
import { warnOfAmbiguousFiles, warnOfMissingVolumes } from './prepare-warnings.ts';

export interface PrepareOptions {
  local: LocalSettings;
  /** How long to wait for dependencies, and for a node with room. */
  timeoutSeconds: number;
  /** Only this signal stops a job that has started. */
  jobSignal: AbortSignal;
  forcedJobs?: ReadonlySet<string> | undefined;
  /** The apps that stay as they run, whatever the batch defines. */
  keptIds?: readonly string[] | undefined;
  /** The apps that get new tasks from the same source. */
  sameSourceIds?: readonly string[] | undefined;
  jobWatch?: JobWatch | undefined;
  onPrepared?: ((id: string) => void) | undefined;
  /** Due jobs wait for the command's earlier batches, which may have their database. */
  turn: { mayRunJobs(): boolean; waitToRunJobs(): Promise<void> };
}

type Outcome = 'done' | 'notItsTurn' | 'withdrawn';

const pauses = { firstMs: 250, factor: 1 };

/** The jobs of one app, with what decides whether they are due. */
interface AppJobs {
  id: string;
  /** The items that may run now, and their commands and jobs. */
  items: Preparation[];
  commands: Preparation['run'][];
  jobs: AppJob[];
  /** The commands of all its items, if a save leaves some out. */
  allCommands: Preparation['run'][] | undefined;
  inputs: PrepareInputs;
  record: PrepareRecord;
}

/** What the steps for one app share. */
interface PrepareRun extends AppJobs {
  context: OperationContext;
  destination: ClusterDestination;
  batch: Batch;
  options: PrepareOptions;
  folder: string;
  commandSeconds: number;
}

/** Runs the jobs that are due for the apps of one deployment. */
export async function prepareApps(
  context: OperationContext,
  destination: ClusterDestination,
  batch: Batch,
  options: PrepareOptions,
): Promise<void> {
  const { local } = options;
  const commandSeconds = local.timeouts?.command ?? defaultCommandSeconds;
  const shared = { context, destination, batch, options, commandSeconds, folder: folderOf(context, local) };
  const definitions = new Map(allApps(batch).map(({ id, definition }) => [id, { ...definition, id }]));
  for (const id of new Set(local.prepare?.map(({ app }) => toAbsoluteId(app)))) {
    const definition = definitions.get(id);
    if (!definition) continue;
    const prepare = () => prepareApp({ ...shared, ...createAppJobs(context, destination, batch, definition, options) });
    // After a save has withdrawn the migration, only the jobs of a save are left.
    while ((await prepare()) === 'withdrawn');
    context.signal.throwIfAborted();
  }
}

async function prepareApp(run: PrepareRun): Promise<Outcome> {
  const { context, id, jobs, options } = run;
  const { local, turn } = options;
  await warnOfUnfinishedJobs(run);
  if (jobs.length === 0) return keepJobsDue(run);
  if (jobs[0]!.startsInFolder) warnOfOtherCheckout(context, local, `\`prepare\` of ${id} runs from`);
  const outcome = await runIfDue(run, turn.mayRunJobs());
  if (outcome !== 'notItsTurn') return outcome;
  // The lock isn't held during the wait, so another command may run the jobs meanwhile.
  await turn.waitToRunJobs();
  context.signal.throwIfAborted();
  return runIfDue(run, true);
}

function withPrepareLock<T>(
  { context, destination, id, commandSeconds }: PrepareRun,
  work: () => Promise<T>,
): Promise<T> {
  return withAppLock(context, destination, { id, command: 'its `prepare`', timeoutSeconds: commandSeconds }, work);
}

/** A save changes the app without its jobs. Afterwards nothing else would show a new image under the same name. */
async function keepJobsDue(run: PrepareRun): Promise<Outcome> {
  const { inputs, record } = run;
  if (!inputs.hasSameSource && (await inputs.isAppChanging())) await withPrepareLock(run, record.forgetSuccess);
  return 'done';
}

function runIfDue(run: PrepareRun, mayRun: boolean): Promise<Outcome> {
  const { context, id } = run;
  return withPrepareLock(run, async () => {
    if (isWithdrawn(run)) return 'withdrawn';
    if (await areJobsDue(run))
      return mayRun ? runStep(context.progress, `prepare ${id}`, (step) => runJobs(run, step)) : 'notItsTurn';
    settleRequest(run, 'done');
    context.progress.detail(`prepare ${id} is skipped, since nothing has changed; \`deploy --prepare\` runs it`);
    return 'done';
  });
}

/** Whether the jobs include a migration that `deploy --watch` no longer asks for. */
function isWithdrawn({ id, items, options: { jobWatch } }: PrepareRun): boolean {
  return jobWatch?.requestedIds.has(id) === false && items.some(({ onSave }) => !onSave);
}

/** The record is that of the last run, which had either all jobs or only those of a save. */
async function areJobsDue({
  id,
  commands,
  allCommands,
  record,
  inputs,
  folder,
  options,
}: PrepareRun): Promise<boolean> {
  if (options.forcedJobs?.has(id)) return true;
  const hasOnlyOutputChanged = (files: FileStates) => options.jobWatch?.hasOnlyOutputChanged(id, folder, files);
  if (!(await isDue(record, commands, inputs, hasOnlyOutputChanged))) return false;
  return !allCommands || isDue(record, allCommands, inputs, hasOnlyOutputChanged);
}

/** From now on, `deploy --watch` only runs the jobs of a save, until the user asks again. */
function settleRequest({ id, allCommands, options: { jobWatch } }: PrepareRun, stage: 'begun' | 'done'): void {
  if (allCommands || !jobWatch) return;
  jobWatch.requestedIds.delete(id);
  if (stage === 'begun') jobWatch.unfinishedIds.add(id);
  else jobWatch.unfinishedIds.delete(id);
}

/** A save that mends a failed migration deploys the app, which must not look as if the migration had run. */
async function warnOfUnfinishedJobs({ context, id, allCommands, record, options }: PrepareRun): Promise<void> {
  const unfinishedIds = options.jobWatch?.unfinishedIds;
  if (!allCommands || !unfinishedIds?.has(id)) return;
  // Another command may have run the jobs meanwhile.
  if (await record.readSuccess(allCommands)) unfinishedIds.delete(id);
  else
    context.progress.warn(
      adaptCommands`\`prepare\` of ${id} has failed, and a save doesn't run it again. Press p, or run \`devcluster deploy\`.`,
    );
}

async function runJobs(run: PrepareRun, step: StepHandle): Promise<Outcome> {
  const { context, destination, batch, options, id, items, commands, jobs, inputs, record, folder, commandSeconds } =
    run;
  const { jobWatch } = options;
  // The deployment has checked no secrets of an app without instances.
  await checkSecretsOfTasks(context, destination, jobs[0]!.app);
  await waitForOrphanedJobs(context, destination, { id, step, commandSeconds });
  await waitForDependencies(context, destination, { id, batch, step, ...options });
  for (const [i, job] of jobs.entries()) {
    await assertNoOutsideDatabase(context, destination, job, items[i]!.allow);
    await assertNoSiblingEntry(context, destination, job, items[i]!.allow);
  }
  warnOfMissingVolumes(context, jobs[0]!.app);
  warnOfAmbiguousFiles(context, jobs, folder);
  context.signal.throwIfAborted();
  // Data that is replaced and files that are saved while the jobs run may have missed them.
  const filesBefore = await inputs.readFiles();
  const state = await inputs.readState(await inputs.fetchData(), filesBefore);
  await record.recordStart();
  const startedAt = Date.now();
  let lastLine: string | undefined;
  for (const [i, job] of jobs.entries()) {
    if (i === items.findIndex(({ onSave }) => !onSave)) {
      while (jobWatch?.unreadChanges.size) await sleep(pauses.firstMs, context.signal);
      context.signal.throwIfAborted();
      if (isWithdrawn(run)) {
        step.dismiss();
        return 'withdrawn';
      }
      settleRequest(run, 'begun');
    }
    const texts = {
      title: [commands[i]].flat().join(' '),
      nextRun: describeNextRun(items[i]!, jobWatch !== undefined),
    };
    const runJob = () => runPrepareJob(context, destination, job, { ...options, ...texts, commandSeconds, step });
    lastLine = (await withCreatedFilesRecorded(run, runJob)) ?? lastLine;
  }
  settleRequest(run, 'done');
  jobWatch?.reportSuccess(id, lastLine);
  const after = filesBefore && (await inputs.readFiles());
  const finalState = after ? inputs.addOutput(state, filesBefore, after) : state;
  const isInDoubt = after && (await mayHaveReadOtherFiles(run, after, startedAt));
  await record.recordSuccess(commands, isInDoubt ? { ...finalState, files: 'unknown' } : finalState);
  options.onPrepared?.(id);
  // `deploy --watch` needn't guess at output that is recorded.
  if (after) jobWatch?.recordRun(id, { folder, before: finalState === state ? filesBefore : after, after });
  return 'done';
}

/** A file that is written during two runs in a row is the jobs' own output, such as a dump of the schema. */
async function mayHaveReadOtherFiles(
  { folder, record }: PrepareRun,
  files: FileStates,
  startedAt: number,
): Promise<boolean> {
  const [touched, earlier] = [listTouchedFiles(folder, files.keys(), startedAt), await record.readFiles('touched')];
  await record.recordFiles('touched', touched);
  return touched.some((path) => !earlier.includes(path));
}

async function withCreatedFilesRecorded<T>({ inputs, record }: PrepareRun, runJob: () => Promise<T>): Promise<T> {
  const startedAt = Date.now();
  try {
    return await runJob();
  } finally {
    const { sharedFolder } = inputs;
    if (sharedFolder)
      await record.recordFiles('created', listCreatedFiles(sharedFolder, startedAt, await record.readFiles('created')));
  }
}

function createAppJobs(
  context: OperationContext,
  destination: ClusterDestination,
  batch: Batch,
  definition: WorkloadDefinition,
  { local, keptIds, sameSourceIds, jobWatch }: PrepareOptions,
): AppJobs {
  const { id } = definition;
  const folder = folderOf(context, local);
  const allItems = (local.prepare ?? []).filter(({ app }) => toAbsoluteId(app) === id);
  const items = jobWatch?.requestedIds.has(id) === false ? allItems.filter(({ onSave }) => onSave) : allItems;
  const allCommands = allItems.map(({ run }) => run);
  const allJobs = allCommands.map((run) =>
    createAppJob(destination, definition, { command: toCommand(run), env: [], folder }),
  );
  const inputs = createInputs(context, destination, {
    definition,
    batch,
    folder,
    startsInFolder: allJobs[0]!.startsInFolder,
    isKept: keptIds?.includes(id) === true,
    hasSameSource: sameSourceIds?.includes(id) === true,
    commands: allCommands.map(toCommand),
  });
  return {
    id,
    items,
    commands: items.map(({ run }) => run),
    jobs: allJobs.filter((_, i) => items.includes(allItems[i]!)),
    inputs,
    record: openPrepareRecord(context, destination, id),
    allCommands: items.length < allItems.length ? allCommands : undefined,
  };
}

function describeNextRun({ onSave }: Preparation, isWatched: boolean): string {
  if (!isWatched) return 'with the next deployment';
  return onSave ? "when you save one of the app's files" : adaptCommands('on the key p, or with `devcluster deploy`');
}

const toCommand = (run: Preparation['run']) => (typeof run === 'string' ? ['/bin/sh', '-c', run] : run);

async function waitForDependencies(
  { signal }: OperationContext,
  { marathon, cluster }: ClusterDestination,
  { id, batch, step, timeoutSeconds }: { id: string; batch: Batch; step: StepHandle; timeoutSeconds: number },
): Promise<void> {
  const isNeeded = selectDependencies(batch, id);
  const deployed = await fetchDeployedDefinitions(marathon);
  const undeployed = allApps(batch).find((other) => isNeeded(other) && !deployed.has(other.id));
  if (undeployed) {
    const message = `\`prepare\` of ${id} needs ${undeployed.id}, which is in the same group and doesn't run yet`;
    throw new DevclusterError('deployment', 'PREPARE_FAILED', message, {
      hint: 'A group is deployed as a whole. Write its apps as a list with absolute ids, or take the database from `catalog`.',
      details: { app: id },
    });
  }
  const awaitedIds = await waitForWorkloads(marathon, {
    isSelected: isNeeded,
    cluster,
    listAwaited({ pendingIds }) {
      if (pendingIds.length > 0) step.update(`waits for ${pendingIds.join(', ')}`);
      return pendingIds;
    },
    pauses,
    timeoutMs: timeoutSeconds * 1000,
    signal,
  });
  if (awaitedIds.length === 0) return;
  const message = `\`prepare\` of ${id} has waited ${timeoutSeconds} s for ${awaitedIds.join(', ')} to be healthy`;
  const hint = adaptCommands`${id} stays as it was. \`devcluster apps\` says why the others don't run.`;
  throw new DevclusterError('deployment', 'PREPARE_FAILED', message, { hint, details: { app: id } });
}
