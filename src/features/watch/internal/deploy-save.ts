// The workflow of one save: it is planned, and its plan goes to the scheduler, whose rollouts may outlast later saves.

import { untilAborted } from '../../../support/async/promises.ts';
import { messageOf } from '../../../support/errors.ts';
import { folderContains } from '../../../support/files/links.ts';
import { fallBackTo } from '../../../support/ignored-errors.ts';
import { uniqueBy } from '../../../support/values/group-by.ts';
import type { OperationContext } from '../../context.ts';
import { beginDeployments, pushPlannedImages } from '../../deploy/deploy.ts';
import { emptyChange } from '../../deployments/change.ts';
import { type Deployed, type DeployOptions, runDeployment } from '../../deployments/run-deployment.ts';
import { selectForcedJobs } from '../../jobs/prepare-warnings.ts';
import type { SaveReport } from '../front.ts';
import { attributeSavedFiles, isSavedFor, type SavedFiles } from './app-files.ts';
import { type PlannedBatch, planMembers } from './member-plans.ts';
import { isClusterRemoved } from './outages.ts';
import { type PartialPlan, planSave } from './plan-save.ts';
import { addSave } from './rollout-reports.ts';
import { type Attempt, applyPlan, beginSave, listChangedIds } from './schedule.ts';
import { advance } from './scheduler.ts';
import { isUnderWay } from './turns.ts';
import type { Watch } from './watch-state.ts';

interface Save {
  /** Its signal aborts at the next save. */
  context: OperationContext;
  watch: Watch;
  /** The files that were saved since the last plan. */
  files: readonly string[];
  saved: SavedFiles;
  report: SaveReport;
}

interface PreparedSave extends PartialPlan {
  options: DeployOptions;
  warnOfEffects(): Promise<void>;
}

/**
 * Deploys what a save concerns, and reports errors. It ends when those deployments have, or at the next save.
 * @returns whether the save was planned
 */
export async function deploySave(context: OperationContext, watch: Watch, files: readonly string[]): Promise<boolean> {
  if (context.signal.aborted) return false;
  const report = watch.front.reportSave(files, context.signal);
  const saved = attributeSavedFiles(watch.appFiles, files, watch.definitionFiles);
  const save = { context: { ...context, progress: report.progress }, watch, files, saved, report };
  announceSave(save);
  const prepared = await prepareOrReport(save);
  if (!prepared || context.signal.aborted) return false;
  const hasNewErrors = startRollouts(save, prepared);
  await untilAborted(finishSave(save, prepared, hasNewErrors), context.signal).catch((error: unknown) => {
    if (!context.signal.aborted && !isClusterRemoved(error)) watch.front.reportError(error);
  });
  return true;
}

/** Stops the rollouts that the save outdates, and forgets the failed builds that it may have fixed. */
function announceSave({ watch, saved }: Save): void {
  const { scheduler, buildErrors } = watch;
  const { planErrors } = scheduler.schedule;
  const readerIds = [...watch.appFiles].filter(([, files]) => files.mayBuildFromAnyFile).map(([id]) => id);
  const concernedIds = [...saved.owners.flat(), ...readerIds];
  const [allErrors, concernedErrors] = [[...planErrors.values()], concernedIds.map((id) => planErrors.get(id))];
  for (const [key, error] of buildErrors)
    if (!allErrors.includes(error) || concernedErrors.includes(error)) buildErrors.delete(key);
  beginSave(scheduler.schedule, saved);
  watch.errors.save = undefined;
  advance(scheduler);
}

/** @returns undefined after an error that concerns the whole project, or at the next save */
async function prepareOrReport(save: Save): Promise<PreparedSave | undefined> {
  const { context, watch } = save;
  const recordError = (error: unknown) => {
    if (!context.signal.aborted) {
      watch.errors.save = error;
      advance(watch.scheduler);
    }
    return Promise.reject(error);
  };
  try {
    return await watch.retryThroughOutages(context.signal, () => prepareSave(save).catch(recordError));
  } catch (error) {
    if (!context.signal.aborted && !isClusterRemoved(error)) watch.front.reportError(error);
    return undefined;
  }
}

async function prepareSave({ context, watch, files }: Save): Promise<PreparedSave> {
  const { destination, front, scheduler } = watch;
  const plan = await planSave(context, watch, files, (newIds) => {
    for (const id of newIds) scheduler.schedule.touchedIds.add(id);
    advance(scheduler);
  });
  if (front.confirmFirstPlan && !watch.confirmedRemovals && plan.planned.definitions.length > 0) {
    context.signal.throwIfAborted();
    watch.confirmedRemovals = await front.confirmFirstPlan(plan.planned).catch((error: unknown) => {
      watch.fail(error);
      throw error;
    });
    context.signal.throwIfAborted();
  }
  const options = await front.readDeployOptions(context);
  await pushPlannedImages(context, destination, plan.planned);
  const warnOfEffects = await beginDeployments(context, destination, plan.planned.definitions, 'watch');
  return { ...plan, options, warnOfEffects };
}

/** @returns whether it has reported an error of the plan */
function startRollouts(save: Save, prepared: PreparedSave): boolean {
  const { context, watch, saved, report } = save;
  const { planned, planErrors, fileErrors, unknownIds, options } = prepared;
  const { schedule } = watch.scheduler;
  const plans = planMembers(planned, [...planErrors.keys(), ...unknownIds]);
  const savePlan = { plans, planErrors, unknownIds, isComplete: fileErrors.size + planErrors.size === 0, saved };
  const errors = selectNewErrors(save, prepared, listChangedIds(schedule, savePlan));
  for (const error of errors) watch.front.reportError(error);
  if (watch.front.forcesJobs) watch.forcedJobs ??= selectForcedJobs(context, planned);
  const appErrors = [...planErrors.values()];
  watch.errors = { file: [...fileErrors.values()].find((error) => !appErrors.includes(error)) };
  watch.knownMessages = new Set([...fileErrors.values(), ...appErrors].map(messageOf));
  watch.latest = { planned, options };
  report.onPlanned(planned.changes);
  applyPlan(schedule, savePlan);
  addSave(watch.reporter, {
    number: schedule.save,
    report,
    hasErrors: errors.length > 0,
    confirmUnchanged: (batches) => confirmUnchanged(save, options, batches),
  });
  advance(watch.scheduler);
  return errors.length > 0;
}

/** An error that the last plan had too is only repeated in response to a save of the broken file or app. */
function selectNewErrors(
  { watch, files, saved }: Save,
  { fileErrors, planErrors }: PartialPlan,
  changedIds: ReadonlySet<string>,
): unknown[] {
  const isNew = (error: unknown) => !watch.knownMessages.has(messageOf(error));
  const ofFiles = [...fileErrors].filter(
    ([path, error]) => isNew(error) || files.some((file) => folderContains(path, file)),
  );
  const ofApps = [...planErrors].filter(([id, error]) => isNew(error) || isSavedFor(saved, id, changedIds));
  return uniqueBy(
    [...ofFiles, ...ofApps].map(([, error]) => error),
    messageOf,
  );
}

function listOwnAttempts({ scheduler: { schedule } }: Watch): Attempt[] {
  return [...schedule.attempts.values()].filter(({ save }) => save === schedule.save);
}

async function finishSave(save: Save, prepared: PreparedSave, hasNewErrors: boolean): Promise<void> {
  const { context, watch, report } = save;
  const { schedule } = watch.scheduler;
  while (!context.signal.aborted && listOwnAttempts(watch).some((attempt) => isUnderWay(schedule, attempt)))
    await watch.scheduleChanged.wait();
  context.signal.throwIfAborted();
  const hasNews = ({ goal, changes, phase }: Attempt) => phase === 'failed' || (goal !== 'jobs' && changes.length > 0);
  if (!hasNewErrors && !listOwnAttempts(watch).some(hasNews)) report.onUnchanged();
  await watch.reporter.printed;
  await prepared.warnOfEffects();
  // An app that waits has an image that no version names yet. The next save doesn't wait for the removal.
  const isWaiting = [...schedule.attempts.values()].some(
    ({ plan, phase, sent, goal }) => plan.kind === 'app' && phase !== 'done' && !sent && goal !== 'jobs',
  );
  if (watch.destination.cluster && !isWaiting) void watch.images.removeUnused(context.signal).catch(() => {});
}

/** An empty change yields an outcome without touching any app. */
function confirmUnchanged(
  { context, watch }: Save,
  options: DeployOptions,
  batches: readonly PlannedBatch[],
): Promise<Deployed | undefined> {
  const title = `deploy ${batches.flatMap(({ roots }) => roots).join(', ')}`;
  const deploy = () => runDeployment(context, watch.destination, { title, apps: [], change: emptyChange }, options);
  return watch.retryThroughOutages(context.signal, deploy).catch(fallBackTo(undefined));
}
