// Runs the jobs of the setting `prepare`, such as migrations, before their apps are created or changed.
// internal/prepare-due.ts decides when they are due.
// Marathon has no hook before a deployment, so the command builds the job's task from the app's definition.

import { toAbsoluteId } from '#protocols/marathon/definition/path-id';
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
import { withAppLock } from '../targets/app-lock.ts';
import type { ClusterDestination } from '../targets/destination.ts';
import { createAppJob } from './app-job.ts';
import { assertNoOutsideDatabase } from './database-guard.ts';
import type { FileStates } from './internal/job-written-files.ts';
import { waitForOrphanedJobs } from './internal/orphaned-jobs.ts';
import { isDue } from './internal/prepare-due.ts';
import { createInputs, selectDependencies } from './internal/prepare-inputs.ts';
import { runPrepareJob } from './internal/prepare-job.ts';
import type { JobWatch } from './job-watch.ts';
import { assertNoSiblingEntry } from './other-cluster-guard.ts';
import { openPrepareRecord } from './prepare-record.ts';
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
  /** Due jobs wait for the command's earlier batches, which may have their database. */
  turn: { mayRunJobs(): boolean; waitToRunJobs(): Promise<void> };
}

const pauses = { firstMs: 250, factor: 1 };

/** Runs the jobs that are due for the apps of one deployment. */
export async function prepareApps(
  context: OperationContext,
  destination: ClusterDestination,
  batch: Batch,
  options: PrepareOptions,
): Promise<void> {
  const { forcedJobs, jobWatch, turn } = options;
  const commandSeconds = options.local.timeouts?.command ?? defaultCommandSeconds;
  const folder = folderOf(context, options.local);
  for (const { id, items, commands, jobs, record, inputs } of iterateAppJobs(context, destination, batch, options)) {
    if (jobs[0]!.startsInFolder) warnOfOtherCheckout(context, options.local, `\`prepare\` of ${id} runs from`);
    const runJobs = async (step: StepHandle) => {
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
      let lastLine: string | undefined;
      for (const [i, job] of jobs.entries()) {
        const title = [commands[i]].flat().join(' ');
        lastLine =
          (await runPrepareJob(context, destination, job, { ...options, title, commandSeconds, step })) ?? lastLine;
      }
      jobWatch?.reportSuccess(id, lastLine);
      const after = filesBefore && (await inputs.readFiles());
      const finalState = after ? inputs.addOutput(state, filesBefore, after) : state;
      await record.recordSuccess(commands, finalState);
      // `deploy --watch` needn't guess at output that is recorded.
      if (after) jobWatch?.recordRun(id, { folder, before: finalState === state ? filesBefore : after, after });
    };
    const hasOnlyOutputChanged = (files: FileStates) => jobWatch?.hasOnlyOutputChanged(id, folder, files);
    const lock = { id, command: 'its `prepare`', timeoutSeconds: commandSeconds };
    /** @returns false if the jobs are due, but may not run yet */
    const runIfDue = (mayRun: boolean) =>
      withAppLock(context, destination, lock, async () => {
        const areDue = forcedJobs?.has(id) || (await isDue(record, commands, inputs, hasOnlyOutputChanged));
        if (!areDue)
          context.progress.detail(`prepare ${id} is skipped, since nothing has changed; \`deploy --prepare\` runs it`);
        else if (mayRun) await runStep(context.progress, `prepare ${id}`, runJobs);
        return mayRun || !areDue;
      });
    // The lock isn't held during the wait, so another command may run the jobs meanwhile.
    if (!(await runIfDue(turn.mayRunJobs()))) {
      await turn.waitToRunJobs();
      context.signal.throwIfAborted();
      await runIfDue(true);
    }
    context.signal.throwIfAborted();
  }
}

/** Yields the jobs of each app in the batch, with what decides whether they are due. */
function* iterateAppJobs(
  context: OperationContext,
  destination: ClusterDestination,
  batch: Batch,
  { local, keptIds, sameSourceIds }: PrepareOptions,
) {
  const { prepare = [] } = local;
  const definitions = new Map(allApps(batch).map(({ id, definition }) => [id, { ...definition, id }]));
  const folder = folderOf(context, local);
  for (const id of new Set(prepare.map(({ app }) => toAbsoluteId(app)).filter((app) => definitions.has(app)))) {
    const definition = definitions.get(id)!;
    const items = prepare.filter(({ app }) => toAbsoluteId(app) === id);
    const commands = items.map(({ run }) => run);
    const jobs = commands.map((run) =>
      createAppJob(destination, definition, { command: toCommand(run), env: [], folder }),
    );
    const { startsInFolder } = jobs[0]!;
    const isKept = keptIds?.includes(id) === true;
    const hasSameSource = sameSourceIds?.includes(id) === true;
    const app = { definition, batch, folder, startsInFolder, isKept, hasSameSource, commands: commands.map(toCommand) };
    const inputs = createInputs(context, destination, app);
    yield { id, items, commands, jobs, inputs, record: openPrepareRecord(context, destination, id) };
  }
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
