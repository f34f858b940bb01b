/**
 * Runs one Marathon deployment: submits a change, waits until its apps run, and rolls it back on request. Every command
 * and library call that deploys apps ends here.
 */

import { isIdInGroup } from '#protocols/marathon/definition/path-id';
import type { DeploymentInfo, DeploymentResult } from '#protocols/marathon/types';
import { graceMs, withDeadline } from '#support/async/deadline';
import { retry } from '#support/async/retry';
import { adaptCommands } from '#support/command-lines';
import { DevclusterError } from '#support/errors';
import { fallBackTo } from '#support/ignored-errors';
import { runStep, type StepHandle } from '#support/steps/run-steps';
import { isUnreachable } from '../../clients/http.ts';
import { createNoResponseError, createUnconfirmedChangeError } from '../../clients/timeout.ts';
import { toIdFilter } from '../../clients/workloads.ts';
import { defaultStayUpMs } from '../app-state/stay-up.ts';
import type { OperationContext } from '../context.ts';
import { createDestinationEvidence } from '../diagnosis/create-evidence.ts';
import { listCancelledApps } from '../planner/cancelled-upgrades.ts';
import type { Destination } from '../targets/destination.ts';
import { failIfClusterRemoved } from '../targets/removed-cluster.ts';
import { recordFailedVersion } from '../versions/seen-failures.ts';
import type { AppProgress } from './app-progress.ts';
import { type AcceptedChange, type MarathonChange, toDeploymentResult } from './change.ts';
import { isFailedDeployment } from './deployment-error.ts';
import type { DeploymentWaitOptions } from './internal/deployment-state.ts';
import type { DeploymentEnd } from './internal/events.ts';
import { findInterruptedUpgrades } from './internal/interrupted-upgrades.ts';
import { createReasonLines, type ReasonLines } from './internal/reason-lines.ts';
import { type RollbackPreparation, rollBack } from './internal/rollback.ts';
import { readStateBefore, type StateBefore } from './internal/rollback-plan.ts';
import { createTimeToStop, type TimeToStop } from './internal/time-to-stop.ts';
import { formatKillNotice, formatTimeLeft } from './internal/wait-notice.ts';
import { withHealthyTasksKept } from './keep-healthy-tasks.ts';
import type { Peer } from './peers.ts';
import { withScheduledIdsRecorded } from './scheduled-instances.ts';
import { withStartAdvice } from './start-advice.ts';
import { submitWhenUnlocked, withNoteIfUnreachable } from './submit-when-unlocked.ts';
import {
  applyChange,
  countSecondsSince,
  createWait,
  type DeploymentOutcome,
  finishDeployment,
  trackDeployment,
  waitForEnd,
  waitForEventStream,
  withinTimeout,
} from './wait.ts';

/** How a deployment ended or, if nobody waited for that, only its id and version. */
export type Deployed = DeploymentOutcome | DeploymentResult;

/** Whether a deployment has succeeded, and changed anything that another app could have been waiting for. */
export const hasStartedApps = (deployed: Deployed): boolean =>
  'state' in deployed && deployed.state === 'success' && deployed.apps.length > 0;

/** A change to submit to Marathon, and the apps to wait for. */
export interface Deployment extends RollbackPreparation {
  /** The title of the progress step. */
  title: string;
  /** The apps and groups that must run in the end, whether or not the change affects them. */
  apps: readonly string[];
  change: MarathonChange;
  /** Lists what else the command has deployed so far, which also takes capacity. It is absent if no definitions are read. */
  listOtherApps?(): readonly string[];
  /** Its place among the deployments that the command runs at the same time. */
  peer?: Peer | undefined;
  /** Is called when Marathon has accepted a change. */
  onStored?: (() => void) | undefined;
  /** The apps and pods whose time to stop the command has requested with `withGracePeriods`. */
  appsWithGracePeriods?: readonly string[];
  /** The apps and groups that the command changes next, so that their cancelled upgrades needn't begin again. */
  laterApps?: readonly string[];
  /** Is given each change as it is sent. */
  onSubmit?(submission: Promise<unknown>): void;
}

export interface DeployOptions {
  timeoutSeconds: number;
  /** What sets the timeout, for the hint when it has passed. Default: `--timeout`. */
  timeoutSetting?: string;
  /** Whether a failure removes the cluster. */
  isClusterRemoved?: boolean;
  /** `false` returns when Marathon has accepted the change. */
  wait?: boolean | undefined;
  /** Cancels other deployments of the same apps. */
  force?: boolean | undefined;
  /** Undoes a deployment that fails or times out. */
  rollback?: boolean | undefined;
  /** Milliseconds for which instances without a health check must stay up. */
  stayUpMs?: number;
  /** Whether the deployment also succeeds if tasks exit. */
  mayEnd?: boolean | undefined;
  /** Whether to print a line for each change of an instance, besides updating the step. */
  logsInstanceChanges?: boolean;
  /** Whether it is an error that another deployment replaces this one; otherwise the outcome says so. */
  throwsIfReplaced?: boolean;
  /** Whether the definitions are objects of a program, where hints about `{{folder}}` don't apply. */
  isFromObjects?: boolean;
}

interface RunOptions extends DeployOptions {
  watch?: DeploymentWatcher | undefined;
}

/** How `deploy --watch` takes part in a deployment. */
export interface DeploymentWatcher {
  /** Whether an app's output is on the screen already, so that an error needn't quote it. */
  isOutputShown(app: string): boolean;
  /** Whether the watcher still attends to an app, so that another app's deployment needn't restart its upgrade. */
  isUnfinished(app: string): boolean;
  onAppProgress(apps: Map<string, AppProgress>): void;
  /** Is given each change as it is sent. An abort doesn't stop the request. */
  onSubmit(submission: Promise<unknown>): void;
}

const acceptedNote = 'Marathon has stored the change, and continues with it when it is back.';

/** The state of one call of `runDeployment`. */
interface DeploymentRun {
  context: OperationContext;
  destination: Destination;
  deployment: Deployment;
  options: RunOptions;
  step: StepHandle;
  /** What ran before, if a failed deployment is to be rolled back. */
  snapshot: StateBefore | undefined;
  /** On the clock of `performance.now()`. */
  deadline: number;
  /** Tells a user who presses Ctrl-C what becomes of the deployment. */
  interruptMessage: string;
  /** The id of the latest deployment that Marathon has accepted in this run. */
  deploymentId?: string;
  /** What the earlier parts of a group's change have removed. */
  removedEarlier?: readonly string[] | undefined;
  /** Whether the wait has ended. A response can still arrive after that. */
  hasEnded?: boolean;
  /** The apps and pods whose images the cluster's engine has. */
  appsNeedingNoPull?: readonly string[];
  reasons: ReasonLines;
  timeToStop: TimeToStop;
}

/** Neither the time that tasks take to stop nor the wait for other deployments uses up the user's timeout. */
const deadlineOf = ({ deadline, timeToStop, deployment }: DeploymentRun): number =>
  deadline + timeToStop.countStoppingMs() + (deployment.peer?.countExcusedMs() ?? 0);

/**
 * Submits a change, waits until its apps run, and shows the progress as one step.
 * @throws DevclusterError deployment / DEPLOYMENT_FAILED, DEPLOYMENT_TIMEOUT or ROLLED_BACK
 */
export async function runDeployment(
  context: OperationContext,
  destination: Destination,
  deployment: Deployment,
  options: RunOptions,
): Promise<Deployed> {
  let run: DeploymentRun | undefined;
  let deployed: Deployed;
  try {
    deployed = await runStep(context.progress, deployment.title, async (step) => {
      run = await prepareRun({ context, destination, deployment, options, step });
      return showReasonsDuring(run.reasons, submitAndFinish(run));
    });
  } catch (error) {
    // A rollback is a step of its own, which follows the failed one.
    throw run ? await handleFailure(run, error) : error;
  } finally {
    destination.timeout?.restart();
    if (run) context.interruptMessages?.delete(run.interruptMessage);
    await run?.timeToStop.leave();
  }
  if (options.throwsIfReplaced) assertNotReplaced(deployed);
  return deployed;
}

/** The reasons stay on the screen, unless the deployment's error is about to repeat them. */
async function showReasonsDuring(reasons: ReasonLines, deployment: Promise<Deployed>): Promise<Deployed> {
  try {
    return await deployment;
  } catch (error) {
    if (isFailedDeployment(error)) reasons.discard();
    throw error;
  } finally {
    reasons.close();
  }
}

async function prepareRun(
  request: Pick<DeploymentRun, 'context' | 'destination' | 'deployment' | 'options' | 'step'>,
): Promise<DeploymentRun> {
  const { context, destination, deployment, options } = request;
  const snapshot = options.rollback ? await readStateBefore(destination.marathon) : undefined;
  // With --timeout, the requests that prepared this deployment count too. `restart` returns the time that they took.
  const preparationMs = destination.timeout?.restart() ?? 0;
  const deadline = performance.now() + Math.max(0, options.timeoutSeconds * 1000 - preparationMs);
  const interruptMessage = adaptCommands`'${deployment.title}' goes on without this command while the cluster runs. \`devcluster apps\` shows how; a corrected definition takes its place.`;
  const timeToStop = createTimeToStop(context, destination, deployment.appsWithGracePeriods);
  deployment.peer?.beginWait(() => deadline + timeToStop.countStoppingMs());
  return {
    ...request,
    snapshot,
    deadline,
    interruptMessage,
    reasons: createReasonLines(context.progress, context.signal),
    timeToStop,
  };
}

async function submitAndFinish(run: DeploymentRun): Promise<Deployed> {
  const { context, destination, step } = run;
  void warnOfInterceptions(context, destination, run.deployment.apps);
  if (run.options.wait === false) return submitWithoutWaiting(run);
  const outcome = await failIfClusterRemoved(context, destination.cluster, () => pullAndSubmit(run));
  run.hasEnded = true;
  if (run.deploymentId) destination.ownDeployments.end(run.deploymentId);
  await run.timeToStop.finish();
  if (outcome.state !== 'success') step.setFailure(outcome.reason);
  else if (context.progress.isBrief && outcome.apps.length === 0) step.dismiss();
  else step.setResult(`in ${outcome.seconds} s`);
  return outcome;
}

/** Submits a change, and records that this process waits for its deployment. A run can submit several changes. */
async function submitAndRecord(run: DeploymentRun, change: MarathonChange): Promise<AcceptedChange> {
  const { context, options } = run;
  const { ownDeployments } = run.destination;
  const { progress, signal } = context;
  const deadline = deadlineOf(run);
  const guard = { progress, signal, deadline, destination: run.destination, rollsBack: options.rollback };
  const { beforeSend, waitForVolumes } = run.timeToStop;
  const limits = {
    signal,
    deadline,
    waitForVolumes,
    beforeSend: withHealthyTasksKept({ ...guard, refusesRisk: !options.force }, beforeSend),
  };
  const submission = submitWhenUnlocked(run.destination, change, options.force, limits);
  options.watch?.onSubmit(submission);
  run.deployment.onSubmit?.(submission);
  const result = await submission;
  if (run.deploymentId) ownDeployments.end(run.deploymentId);
  run.deploymentId = result.deploymentId;
  run.removedEarlier ??= result.removedEarlier;
  ownDeployments.begin(run.deploymentId);
  run.deployment.onStored?.();
  // The command may have been interrupted, or have timed out, before Marathon responded.
  if (context.signal.aborted || run.hasEnded) ownDeployments.leave(run.deploymentId);
  context.interruptMessages?.add(run.interruptMessage);
  return result;
}

async function submitWithoutWaiting(run: DeploymentRun): Promise<DeploymentResult> {
  const timeoutError = () => createUnconfirmedChangeError(run.options.timeoutSeconds * 1000);
  const result = await withDeadline(
    submitAndRecord(run, run.deployment.change),
    () => deadlineOf(run) + graceMs,
    timeoutError,
  );
  run.step.setResult('submitted');
  return toDeploymentResult(result);
}

/** Pulls the change's missing images, and then submits it, unless another command has replaced it meanwhile. */
async function pullAndSubmit(run: DeploymentRun): Promise<DeploymentOutcome> {
  const { context, destination, deployment, deadline } = run;
  if (destination.cluster?.plan.runtime !== 'docker') return submitAndWait(run);
  const startedAt = performance.now();
  const { pullImagesOfChange } = await import('./internal/pull-images.ts');
  const interruptMessage = `'${deployment.title}' has changed nothing, since its images weren't pulled yet.`;
  context.interruptMessages?.add(interruptMessage);
  const { appsNeedingNoPull, overtaken } = await pullImagesOfChange(context, destination, deployment, deadline).finally(
    () => context.interruptMessages?.delete(interruptMessage),
  );
  run.appsNeedingNoPull = appsNeedingNoPull;
  const reason =
    'another command changed it while an image was pulled, so nothing was sent; try again if this change should win';
  const unsent = { id: '', version: '', state: 'failed' as const, apps: [...overtaken], reason };
  const outcome = overtaken.length > 0 && !run.options.force ? unsent : await submitAndWait(run);
  return { ...outcome, seconds: countSecondsSince(startedAt) };
}

async function submitAndWait(run: DeploymentRun): Promise<DeploymentOutcome> {
  const { marathon } = run.destination;
  const timeoutError = () => createNoResponseError('Marathon', run.options.timeoutSeconds * 1000);
  const earlierDeployments = await withDeadline(marathon.deployments(), run.deadline + graceMs, timeoutError);
  const wait = createWait(withScheduledIdsRecorded(run.destination), createWaitOptions(run, run.deployment.apps));
  try {
    await waitForEventStream(wait);
    const state = await trackDeployment(wait, submitAndRecord(run, run.deployment.change));
    const ownEnd = await waitForEnd(state);
    const end = await withinTimeout(state, restartCancelledUpgrades(run, earlierDeployments, ownEnd));
    return await finishDeployment(state, end);
  } finally {
    wait.close();
  }
}

/**
 * Restarts the upgrades that a successful deployment has cancelled.
 * @returns the deployment's end, with the restarted apps among its own
 */
async function restartCancelledUpgrades(
  run: DeploymentRun,
  earlierDeployments: readonly DeploymentInfo[],
  end: DeploymentEnd,
): Promise<DeploymentEnd> {
  if (end.state !== 'success') return end;
  const { marathon } = run.destination;
  const cancelled = listCancelledApps(earlierDeployments, end.apps).filter(
    (id) => !run.deployment.laterApps?.some((root) => isIdInGroup(id, root)),
  );
  const roots = [...run.deployment.apps, ...cancelled.filter((id) => !run.options.watch?.isUnfinished(id))];
  const retryOptions = { timeoutMs: deadlineOf(run) - performance.now(), retryable: isUnreachable };
  const affectedIds = new Set(end.apps);
  for (const [id, restart] of await retry(() => findInterruptedUpgrades(marathon, roots), retryOptions)) {
    run.context.progress.note(`  ${id}: its upgrade was cancelled, and begins again`);
    const submit = () => submitAndRecord(run, restart);
    const { state, reason = '' } = await applyChange(marathon, submit, createWaitOptions(run, [id]));
    affectedIds.add(id);
    if (state === 'failed') return { state, apps: [...affectedIds], reason };
  }
  return { ...end, apps: [...affectedIds] };
}

/** @param verifiedApps the apps and groups that must really run before the deployment counts as a success */
function createWaitOptions(run: DeploymentRun, verifiedApps: readonly string[]): DeploymentWaitOptions {
  const { context, destination, step, timeToStop, appsNeedingNoPull } = run;
  const { apps, listOtherApps, peer } = run.deployment;
  const { timeoutSeconds, timeoutSetting, stayUpMs = defaultStayUpMs, mayEnd, logsInstanceChanges } = run.options;
  const findProblems = async () =>
    (await import('../preflight/find-problems.ts')).findDeploymentProblems(
      context,
      destination,
      apps,
      listOtherApps?.(),
    );
  const evidence = createDestinationEvidence(destination, { detail: context.progress.detail });
  return {
    timeoutMs: timeoutSeconds * 1000,
    deadline: run.deadline,
    countStoppingMs: timeToStop.countStoppingMs,
    peer,
    timeoutSetting,
    isClusterRemoved: run.options.isClusterRemoved,
    isOutputShown: run.options.watch?.isOutputShown,
    onAppProgress: run.options.watch?.onAppProgress,
    signal: context.signal,
    verification: { apps: verifiedApps, stayUpMs, mayEnd, appsNeedingNoPull, evidence, findProblems },
    onProgress: (text, _, topic = text) => run.reasons.show(topic, `  ${text}`),
    onRepeatedKills: (kills) => {
      const secondsLeft = (deadlineOf(run) - performance.now()) / 1000;
      const outlook = { secondsLeft, rollsBack: run.snapshot !== undefined, interruptEffect: context.interruptEffect };
      if (kills.length > 0) run.reasons.setNotice(formatKillNotice(kills, outlook), 'kills');
      else run.reasons.setNotice(run.reasons.hasLines() ? formatTimeLeft(outlook) : undefined, 'time');
    },
    onWarning: context.progress.warn,
    onInstance: (text, summary) => {
      step.update(summary);
      if (logsInstanceChanges) context.progress.note(`  ${text}`);
    },
  };
}

/**
 * Rolls a failed deployment back if there is a snapshot, and otherwise adds advice to its error.
 * @returns the error to throw
 */
async function handleFailure(run: DeploymentRun, error: unknown): Promise<unknown> {
  const { context, destination, options, deploymentId, snapshot } = run;
  run.hasEnded = true;
  if (deploymentId) destination.ownDeployments.leave(deploymentId, destination.scheduledIds);
  if (!isFailedDeployment(error))
    return deploymentId ? withNoteIfUnreachable(error, acceptedNote, { deployment: deploymentId }) : error;
  recordFailedVersion(destination, error.details);
  if (snapshot) {
    context.interruptMessages?.delete(run.interruptMessage);
    run.interruptMessage = adaptCommands`'${run.deployment.title}' has failed, and its rollback may be unfinished. \`devcluster apps\` shows what runs.`;
    context.interruptMessages?.add(run.interruptMessage);
    destination.timeout?.restart();
    const limits = { timeoutMs: options.timeoutSeconds * 1000, stayUpMs: defaultStayUpMs };
    const { beforeRollback } = run.deployment;
    const rollback = { before: snapshot, removedEarlier: run.removedEarlier, beforeRollback, ...limits };
    return rollBack(context, destination, error, rollback).finally(run.timeToStop.finish);
  }
  const { marathon, cluster } = destination;
  if (!cluster || options.isFromObjects) return error;
  return withDeadline(withStartAdvice(error, marathon, cluster.plan.runtime), performance.now() + graceMs, () => error);
}

/** An outcome other than success means that another deployment has replaced this one. */
function assertNotReplaced(outcome: Deployed): void {
  if (!('state' in outcome) || outcome.state === 'success') return;
  const message = `The deployment of ${outcome.apps.join(', ')} failed: ${outcome.reason}`;
  throw new DevclusterError('deployment', 'DEPLOYMENT_FAILED', message, { details: outcome });
}

/**
 * Warns of each intercepted app that a deployment changes. It never throws, so a deployment needn't wait for it.
 * @param ids of apps and groups
 */
export async function warnOfInterceptions(
  { progress }: OperationContext,
  { marathon, cluster }: Destination,
  ids: readonly string[],
): Promise<void> {
  const isAffected = (appId: string) => ids.some((id) => `${appId}/`.startsWith(id.replace(/\/?$/, '/')));
  for (const { id, intercepted } of cluster ? await marathon.apps(toIdFilter(ids)).catch(fallBackTo([])) : [])
    if (intercepted && isAffected(id))
      progress.warn(`${id} is intercepted, so a new version runs only when the interception ends`);
}
