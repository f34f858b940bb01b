/**
 * Runs deployments step by step. A deployment locks the apps that it changes, so several can run in parallel.
 * model/rolling.ts decides which instances to kill and to start; this file carries the decisions out.
 */
import type { DeploymentInfo, PathId } from '#protocols/marathon/types';
import { affectedApps, type DeploymentPlan, deploymentInfo, planJson } from '../model/deployment-plan.ts';
import type { Instance } from '../model/instance.ts';
import {
  beginRestart,
  type DeploymentDecision,
  decideRestart,
  decideScale,
  decideStop,
  type RollingInput,
  recordReadyLaunches,
} from '../model/rolling.ts';
import type { RunSpec } from '../model/run-spec.ts';
import { instancesOf, startInstances } from './instances.ts';
import { decommissionInstances, stopOrDecommissionInstances } from './kills.ts';
import { resetLaunchDelay } from './launch-delays.ts';
import { readinessResults, unwatchReadiness, watchReadiness } from './readiness.ts';
import { pruneOldSpecs, runSpecOf } from './specs.ts';
import type { MarathonState, OpenAction, RunningDeployment } from './state.ts';

/** One decision kills at most this many instances. The next decision follows at once. */
const maxKillsPerDecision = 100;

/**
 * Adds a deployment and locks its apps; `beginDeployment` starts it.
 * @returns the conflicting deployments, which the caller cancels
 */
export function addDeployment(marathon: MarathonState, plan: DeploymentPlan): ReadonlySet<RunningDeployment> {
  const superseded = findConflictingDeployments(marathon, plan);
  const deployment: RunningDeployment = { plan, json: planJson(plan), apps: affectedApps(plan), progress: undefined };
  marathon.deployments.set(plan.id, deployment);
  for (const app of deployment.apps) marathon.locks.set(app, deployment);
  return superseded;
}

/** The running deployments that change any of the plan's apps. */
export function findConflictingDeployments(
  marathon: MarathonState,
  plan: DeploymentPlan,
): ReadonlySet<RunningDeployment> {
  return new Set(affectedApps(plan).flatMap((app) => marathon.locks.get(app) ?? []));
}

export function beginDeployment(marathon: MarathonState, id: string): void {
  const deployment = marathon.deployments.get(id);
  if (!deployment || deployment.progress) return;
  const { plan, apps } = deployment;
  marathon.effects.log.info('deployment begins', { id, apps: apps.join(','), steps: plan.steps.length });
  beginStep(marathon, deployment, 1);
}

/** Begins the step `first`, or the next one after it that has actions to wait for. */
function beginStep(marathon: MarathonState, deployment: RunningDeployment, first: number): void {
  const { plan } = deployment;
  for (let step = first; step <= plan.steps.length; step++) {
    const { actions } = plan.steps[step - 1]!;
    // Apps are created without instances; the scaling that follows starts them.
    const openActions = actions.filter(({ action }) => action !== 'StartApplication');
    deployment.progress = {
      step,
      openActions: new Map(openActions.map((action) => [action.app.id, { action, baseline: undefined }])),
    };
    publishStep(marathon, deployment, 'deployment_info');
    for (const { action, app } of openActions) {
      if (action === 'RestartApplication') resetLaunchDelay(marathon, app);
      if (action !== 'StopApplication') watchReadiness(marathon, app);
      marathon.pending.decisions.add(app.id);
    }
    if (openActions.length > 0) return;
    publishStep(marathon, deployment, 'deployment_step_success');
  }
  endDeployment(marathon, deployment, undefined);
}

/** Kills and starts instances of an app as its deployment requires, and begins the next step when all apps are done. */
export function advanceDeployment(marathon: MarathonState, appId: PathId): void {
  const deployment = marathon.locks.get(appId);
  const openAction = deployment?.progress?.openActions.get(appId);
  if (!deployment || !openAction) return;
  const { kill, start, done } = decideNextMove(marathon, openAction);
  const { action, app } = openAction.action;
  const isStopAction = action === 'StopApplication';
  const endInstances = isStopAction ? decommissionInstances : stopOrDecommissionInstances;
  if (kill.length > 0) endInstances(marathon, kill.slice(0, maxKillsPerDecision));
  startInstances(marathon, app, start);
  if (!done) return;
  if (isStopAction) cleanUpStoppedApp(marathon, app);
  else unwatchReadiness(marathon, app.id);
  const { step, openActions } = deployment.progress!;
  openActions.delete(appId);
  if (openActions.size > 0) return;
  publishStep(marathon, deployment, 'deployment_step_success');
  beginStep(marathon, deployment, step + 1);
}

function decideNextMove(marathon: MarathonState, openAction: OpenAction): DeploymentDecision {
  const { action } = openAction;
  const input = readRollingInput(marathon, action.app);
  switch (action.action) {
    case 'StartApplication':
      return { kill: [], start: 0, done: true };
    case 'StopApplication':
      return decideStop(input.instances);
    case 'ScaleApplication':
      return decideScale(input, action.scaleTo, action.sentenced);
    case 'RestartApplication':
      openAction.baseline = recordReadyLaunches(input, openAction.baseline ?? beginRestart(input));
      return decideRestart(input, openAction.baseline);
  }
}

function cleanUpStoppedApp(marathon: MarathonState, spec: RunSpec): void {
  resetLaunchDelay(marathon, spec);
  marathon.effects.publish({ eventType: 'app_terminated_event', appId: spec.id });
  if (marathon.failures.delete(spec.id)) marathon.effects.store.removeFailure(spec.id);
}

/** Cancels deployments without undoing what they have done. */
export function cancelDeployments(
  marathon: MarathonState,
  deployments: Iterable<RunningDeployment>,
  reason: string,
): void {
  for (const deployment of deployments) {
    for (const id of deployment.progress?.openActions.keys() ?? []) unwatchReadiness(marathon, id);
    endDeployment(marathon, deployment, reason);
  }
}

/** @param failure why the deployment was cancelled; undefined if it succeeded */
function endDeployment(marathon: MarathonState, deployment: RunningDeployment, failure: string | undefined): void {
  const { plan, json, apps } = deployment;
  const { effects } = marathon;
  marathon.deployments.delete(plan.id);
  for (const app of apps) if (marathon.locks.get(app) === deployment) marathon.locks.delete(app);
  marathon.counters.deploymentsEnded++;
  if (failure === undefined) {
    effects.log.info('deployment finished', { id: plan.id });
    effects.publish({ eventType: 'deployment_success', id: plan.id, plan: json });
  } else {
    effects.log.info('deployment cancelled', { id: plan.id, reason: failure });
    effects.publish({
      eventType: 'deployment_failed',
      id: plan.id,
      plan: json,
      reason: 'The upgrade has been cancelled',
    });
  }
  if (plan.steps.length > 0) effects.store.removeDeployment(plan.id);
  pruneOldSpecs(marathon);
}

function publishStep(
  { effects }: MarathonState,
  { json, progress }: RunningDeployment,
  eventType: 'deployment_info' | 'deployment_step_success',
): void {
  const step = progress && json.steps[progress.step - 1];
  if (step) effects.publish({ eventType, plan: json, currentStep: step });
}

/** `GET /v2/deployments` */
export function listDeploymentInfos(marathon: MarathonState): DeploymentInfo[] {
  return [...marathon.deployments.values()].map(({ json, apps, progress }) =>
    deploymentInfo(
      json,
      progress?.step ?? 0,
      Object.fromEntries(apps.map((app) => [app, readinessResults(marathon, app)])),
    ),
  );
}

/** Collects what the decisions about an app's instances depend on. */
export function readRollingInput(marathon: MarathonState, app: RunSpec): RollingInput {
  const strict = marathon.options.isStrict
    ? { specOf: (instance: Instance) => runSpecOf(marathon, instance) }
    : undefined;
  return { app, instances: instancesOf(marathon, app.id), ready: marathon.ready, strict };
}
