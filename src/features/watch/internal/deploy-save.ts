// The workflow of one save: it is planned, and its plan goes to the scheduler, whose rollouts may outlast later saves.

import { toAbsoluteId } from '#protocols/marathon/definition/path-id';
import { untilAborted } from '#support/async/promises';
import { adaptCommands } from '#support/command-lines';
import { fallBackTo } from '#support/ignored-errors';
import type { OperationContext } from '../../context.ts';
import { beginDeployments, pushPlannedImages } from '../../deploy/deploy.ts';
import type { PlannedDeployment } from '../../deploy/types.ts';
import { selectForcedJobs } from '../../jobs/prepare-warnings.ts';
import { emptyChange } from '../../rollout/change.ts';
import { type Deployed, type DeployOptions, runDeployment } from '../../rollout/run-deployment.ts';
import type { SaveReport } from '../front.ts';
import type { SavePlan } from './apply-plan.ts';
import { decideSave, listDecidedIds, mayBringMigration, type SaveDecision } from './decide-save.ts';
import { inspectSave } from './inspect-save.ts';
import type { SaveBatch } from './member-plans.ts';
import { isClusterRemoved } from './outages.ts';
import { planSave } from './plan-save.ts';
import { addSave } from './rollout-reports.ts';
import { type Attempt, isComplete, listAttempts } from './schedule.ts';
import { isUnderWay } from './turns.ts';
import type { Watch } from './watch-state.ts';

interface Save {
  /** Its signal aborts at the next save. */
  context: OperationContext;
  watch: Watch;
  /** What the files mean that were saved since the last plan. */
  decision: SaveDecision;
  report: SaveReport;
}

interface PreparedSave {
  planned: PlannedDeployment;
  plan: SavePlan;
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
  const found = await inspectSave(context, watch, files);
  if (context.signal.aborted) return false;
  const decision = decideSave(found.files, found.apps, watch.wantsJobs);
  const save = { context: { ...context, progress: report.progress }, watch, decision, report };
  announceDecision(save);
  withdrawMigrations(save);
  for (const file of files) watch.jobs.unreadChanges.delete(file);
  if (decision.isOnlyLive && listDecidedIds(decision, ({ isOutdated }) => isOutdated).length === 0) return true;
  watch.scheduler.dispatch({ kind: 'saved', saved: decision });
  const prepared = await prepareOrReport(save);
  if (!prepared || context.signal.aborted) return false;
  const hasNewErrors = startRollouts(save, prepared);
  await untilAborted(finishSave(save, prepared, hasNewErrors), context.signal).catch((error: unknown) => {
    if (!context.signal.aborted && !isClusterRemoved(error)) watch.front.reportError(error);
  });
  return true;
}

/** Gives the decision's reasons, and prepares for the apps that reload the saved files by themselves. */
function announceDecision({ watch, decision, report }: Save): void {
  for (const [id, { reloads, reason }] of decision.apps) {
    if (reason) report.onDecided(reason);
    if (!reloads) continue;
    watch.live.savedAt.set(id, Date.now());
    watch.repeatFilter?.reset([id]);
    // Some of its tasks may have crashed, or be about to crash with the file before the save.
    void watch.destination.marathon.resetDelay(id).catch(fallBackTo(undefined));
  }
}

/** @returns undefined after an error that concerns the whole project, or at the next save */
async function prepareOrReport(save: Save): Promise<PreparedSave | undefined> {
  const { context, watch } = save;
  const recordError = (error: unknown) => {
    if (!context.signal.aborted) watch.scheduler.dispatch({ kind: 'planFailed', error });
    return Promise.reject(error);
  };
  try {
    return await watch.retryThroughOutages(context.signal, () => prepareSave(save).catch(recordError));
  } catch (error) {
    if (!context.signal.aborted && !isClusterRemoved(error)) watch.front.reportError(error);
    return undefined;
  }
}

async function prepareSave({ context, watch, decision }: Save): Promise<PreparedSave> {
  const { destination, front, scheduler } = watch;
  const { planned, plan } = await planSave(context, watch, decision);
  if (front.confirmFirstPlan && !watch.confirmedRemovals && planned.definitions.length > 0) {
    context.signal.throwIfAborted();
    scheduler.dispatch({ kind: 'checked', plan });
    watch.confirmedRemovals = await front.confirmFirstPlan(planned).catch((error: unknown) => {
      watch.fail(error);
      throw error;
    });
    context.signal.throwIfAborted();
  }
  const options = await front.readDeployOptions(context);
  // Without any definition, nobody was asked, so nothing may be pushed.
  if (planned.definitions.length > 0) await pushPlannedImages(context, destination, planned);
  const warnOfEffects = await beginDeployments(context, destination, planned.definitions, 'watch');
  return { planned, plan, options, warnOfEffects };
}

/** @returns whether it has reported an error of the plan */
function startRollouts(save: Save, { planned, plan, options }: PreparedSave): boolean {
  const { context, watch, report } = save;
  watch.scheduler.dispatch({ kind: 'checked', plan });
  const { schedule } = watch.scheduler;
  const hasErrors = schedule.errors.printed.save === schedule.save;
  if (watch.front.forcesJobs) watch.forcedJobs ??= selectForcedJobs(context, planned);
  requestMigrations(save, planned, plan);
  watch.latest = { planned, options };
  report.onPlanned(planned.changes);
  addSave(watch.reporter, schedule, {
    number: schedule.save,
    report,
    hasErrors,
    confirmUnchanged: (batches) => confirmUnchanged(save, options, batches),
  });
  watch.scheduler.dispatch({ kind: 'planned', plan });
  return hasErrors;
}

/** Passes the user's wish for the jobs on to their apps. */
function requestMigrations(save: Save, { local }: PlannedDeployment, { errors }: SavePlan): void {
  const { watch, decision } = save;
  const migrations = (local?.prepare ?? []).filter(({ onSave }) => !onSave);
  const knownMigrations = migrations.filter(({ app }) => watch.appFiles.has(toAbsoluteId(app)));
  watch.front.reportSkippedJobs(knownMigrations);
  if (!decision.requestsJobs) return;
  watch.wantsJobs = false;
  watch.hasRunJobs = false;
  // While a file is broken, any app may be in it. Otherwise the command wasn't given the definitions of an unknown one.
  for (const { app } of errors.files.size > 0 ? migrations : knownMigrations)
    watch.jobs.requestedIds.add(toAbsoluteId(app));
  withdrawMigrations(save);
}

/** Withdraws the requested migrations that haven't begun, if a later save may have brought a half-written one. */
function withdrawMigrations({ watch, decision, report }: Save): void {
  // The folder of an app that couldn't be planned may not have been watched.
  const mayHaveMissedSaves = !watch.latest || !isComplete(watch.scheduler.schedule);
  if (!watch.hasSaveSinceRequest || !(mayHaveMissedSaves || mayBringMigration(decision))) return;
  for (const id of watch.jobs.requestedIds) {
    const text = adaptCommands`\`prepare\` of ${id} hasn't migrated, since files were saved before it could. Press p, or run \`devcluster deploy\`.`;
    report.onDecided({ level: 'warn', text });
  }
  watch.jobs.requestedIds.clear();
}

function listOwnAttempts({ scheduler: { schedule } }: Watch): Attempt[] {
  return listAttempts(schedule).filter(({ save }) => save === schedule.save);
}

async function finishSave(save: Save, prepared: PreparedSave, hasNewErrors: boolean): Promise<void> {
  const { context, watch } = save;
  const { scheduler } = watch;
  while (!context.signal.aborted && listOwnAttempts(watch).some((each) => isUnderWay(scheduler.schedule, each)))
    await watch.nextSchedule.promise;
  context.signal.throwIfAborted();
  const hasNews = ({ goal, origin, phase }: Attempt) =>
    phase === 'failed' || (goal !== 'jobs' && origin.changes.length > 0);
  if (!hasNewErrors && !listOwnAttempts(watch).some(hasNews)) reportNoChange(save);
  await watch.reporter.printed;
  await prepared.warnOfEffects();
  // An app that waits has an image that no version names yet. The next save doesn't wait for the removal.
  const isWaiting = listAttempts(scheduler.schedule).some(
    ({ plan, phase, sent, goal }) => plan.kind === 'app' && phase !== 'done' && !sent && goal !== 'jobs',
  );
  if (watch.destination.cluster && !isWaiting)
    void watch.images.removeUnused(context.signal).catch(fallBackTo(undefined));
}

function reportNoChange({ watch, decision, report }: Save): void {
  if (!decision.requestsJobs || decision.files.length > 0 || watch.scheduler.schedule.save === 1) report.onUnchanged();
  else report.onDecided({ level: 'note', text: watch.hasRunJobs ? 'the due jobs have run' : 'no job is due' });
}

/** An empty change yields an outcome without touching any app. */
function confirmUnchanged(
  { context, watch }: Save,
  options: DeployOptions,
  batches: readonly SaveBatch[],
): Promise<Deployed | undefined> {
  const title = `deploy ${batches.flatMap(({ roots }) => roots).join(', ')}`;
  const deploy = () => runDeployment(context, watch.destination, { title, apps: [], change: emptyChange }, options);
  return watch.retryThroughOutages(context.signal, deploy).catch(fallBackTo(undefined));
}
