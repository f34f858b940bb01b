// The steps of waiting for a deployment until its apps really run. Marathon's own "success" isn't enough, because it
// also reports that for an app that crashes a moment later.
import { isUnreachable } from '../../clients/http.ts';
import type { MarathonClient } from '../../clients/marathon.ts';
import { createNoResponseError, createUnconfirmedChangeError } from '../../clients/timeout.ts';
import { isWithin } from '../../protocols/marathon/definition/path-id.ts';
import type { DeploymentResult } from '../../protocols/marathon/types.ts';
import { graceMs, withDeadline } from '../../support/async/deadline.ts';
import { untilAborted } from '../../support/async/promises.ts';
import { retry } from '../../support/async/retry.ts';
import { hasOldTasks, type MarathonResponses } from '../diagnosis/cause.ts';
import { type Diagnosis, diagnoseApps, type Evidence } from '../diagnosis/diagnose.ts';
import { fetchMarathonState } from '../diagnosis/fetch.ts';
import { findExplanations, findFatalErrorCode } from './dead-end.ts';
import { createDeploymentError } from './deployment-error.ts';
import type { DeploymentState, DeploymentWaitOptions } from './deployment-state.ts';
import { type DeploymentEnd, type EventWatch, followDeployment, listStoppedApps, watchEvents } from './events.ts';
import type { FailedTask } from './failed-task.ts';
import { findEarlierTasks } from './failure-hint.ts';

/** How a deployment ended, as `deploy --json` prints it. */
export interface DeploymentOutcome extends DeploymentEnd {
  /** Marathon's id for the deployment. */
  id: string;
  /** The version that Marathon gave to the deployed definitions, which is a timestamp. */
  version: string;
  /** How long the deployment took, in seconds. */
  seconds: number;
  /**
   * The task that failed last, even if the deployment then succeeded.
   * @deprecated The error of a deployment that fails has all reasons in `details.troubles`.
   */
  failedTask?: FailedTask;
}

const noEvidence: Evidence = { lines: async () => [], nodes: async () => [] };

/** After this time without an event, the apps are checked for the reason. */
const checkIntervalMs = 700;
/** How often the load of the machine is checked while instances have to stay up. */
const tickMs = 100;
/** An instance that takes longer than this to start is reported, with what it waits for. */
const usualStartMs = 5000;

/** The part of the state that is known before the change is sent. */
type Wait = Pick<DeploymentState, 'client' | 'options' | 'deadline' | 'signal'>;

/**
 * Sends a change, and waits until its apps run.
 * @returns an outcome whose state is `failed` if another deployment replaced this one
 * @throws DevclusterError DEPLOYMENT_FAILED if waiting longer won't help, or DEPLOYMENT_TIMEOUT, both with the
 * diagnoses; or an error of the change itself
 */
export async function applyChange(
  client: MarathonClient,
  send: () => Promise<DeploymentResult>,
  options: DeploymentWaitOptions,
): Promise<DeploymentOutcome> {
  const startedAt = performance.now();
  const controller = new AbortController();
  const signal = options.signal ? AbortSignal.any([controller.signal, options.signal]) : controller.signal;
  const { deadline = startedAt + options.timeoutMs, afterEnd, verification } = options;
  const wait = { client, options, deadline, signal };
  const events = watchEvents(client, signal);
  try {
    // The event stream has to be open before the change is sent, so that no event is missed.
    await awaitResponse(wait, events.attached);
    const result = await awaitResponse(wait, send(), () => createUnconfirmedChangeError(options.timeoutMs));
    const state = await trackDeployment(wait, events, result);
    let end = await withinTimeout(state, waitForEnd(state));
    if (afterEnd) end = await withinTimeout(state, afterEnd(end));
    if (end.state === 'success' && verification && !verification.mayEnd)
      await withinTimeout(state, waitUntilStable(state, verification.stayUpMs));
    const seconds = Math.round((performance.now() - startedAt) / 10) / 100;
    const { failedTask } = state.progress;
    return { id: result.deploymentId, version: result.version, seconds, ...end, ...(failedTask ? { failedTask } : {}) };
  } finally {
    controller.abort();
  }
}

/** Finds out which apps a deployment affects, and starts to follow their events. */
async function trackDeployment(wait: Wait, events: EventWatch, result: DeploymentResult): Promise<DeploymentState> {
  const { client, options, deadline, signal } = wait;
  const retryOptions = { timeoutMs: deadline - performance.now(), signal, retryable: isUnreachable };
  // The request is retried, because the leader may have failed right after it accepted the change.
  const deployments = await awaitResponse(wait, retry(client.deployments, retryOptions));
  const plan = deployments.find(({ id }) => id === result.deploymentId);
  const affected = [...(plan?.affectedApps ?? []), ...(plan?.affectedPods ?? [])];
  const roots = options.verification?.apps ?? [];
  const isOurs = (app: string) => affected.includes(app) || roots.some((root) => isWithin(app, root));
  const progress = followDeployment(events, result, {
    isOurs,
    onInstance: options.onInstance ?? (() => {}),
    nodeAt: options.verification?.evidence.nodeAt,
  });
  const last = { troubles: [], explanations: [], hasResponded: true };
  return { ...wait, result, affected, removed: listStoppedApps(plan), isOurs, progress, last, reported: new Set() };
}

/**
 * Waits until Marathon ends the deployment. Crashes from before it are ignored, because their cause may be fixed by now.
 * A crashing app doesn't end the wait while another app of the deployment is starting, because it may depend on that app.
 */
async function waitForEnd(state: DeploymentState): Promise<DeploymentEnd> {
  let { end } = state.progress;
  while (!end) {
    await waitForUpdate(state, checkIntervalMs);
    state.signal.throwIfAborted();
    end = state.progress.end ?? (await checkApps(state)).end;
  }
  return end;
}

/** After a successful end, waits until the apps are healthy or have stayed up long enough. */
async function waitUntilStable(state: DeploymentState, stayUpMs: number): Promise<void> {
  const { progress, deadline, signal } = state;
  const hasStayedUp = () => progress.upMs() >= stayUpMs;
  for (;;) {
    // A task that fails during the check makes Marathon's answer outdated.
    const { failedTask } = progress;
    const { allRunning, allHaveHealthChecks } = await checkApps(state);
    // Passed health checks are enough. Instances without one have to stay up for a while instead.
    if (allRunning && (allHaveHealthChecks || (hasStayedUp() && progress.failedTask === failedTask))) return;
    // While all apps run, skip further checks until an event arrives, they have stayed up, or the deadline passes.
    while (
      !(await waitForUpdate(state, allRunning ? tickMs : checkIntervalMs)) &&
      allRunning &&
      !hasStayedUp() &&
      performance.now() < deadline
    )
      signal.throwIfAborted();
    signal.throwIfAborted();
  }
}

function waitForUpdate({ progress, deadline }: DeploymentState, ms: number): Promise<boolean> {
  return progress.waitForUpdate(Math.max(0, Math.min(ms, deadline - performance.now())));
}

/** Waits for work that belongs to a deployment. At the deadline, it throws the deployment's error with the diagnoses. */
function withinTimeout<T>(state: DeploymentState, work: Promise<T>): Promise<T> {
  return awaitResponse(state, work, () => createDeploymentError('DEPLOYMENT_TIMEOUT', state));
}

function awaitResponse<T>(
  { options, deadline, signal }: Wait,
  response: Promise<T>,
  createTimeoutError = () => createNoResponseError('Marathon', options.timeoutMs),
): Promise<T> {
  return withDeadline(untilAborted(response, signal), deadline + graceMs, createTimeoutError);
}

/** The result of checking the apps. */
interface AppCheckResult {
  /** Whether all apps and pods run as they should. */
  allRunning: boolean;
  /** Whether all of them have health checks. */
  allHaveHealthChecks: boolean;
  /** How the deployment ended. It is only set after the event stream broke, when the final event may be lost. */
  end?: DeploymentEnd | undefined;
}

/** Checks the apps, reports new diagnoses, and throws if waiting longer won't help. */
async function checkApps(state: DeploymentState): Promise<AppCheckResult> {
  const { client, isOurs, progress, deadline, options, last } = state;
  // Crashes before the change don't tell whether the apps run now.
  const evidence = { ...(options.verification?.evidence ?? noEvidence), ends: async () => progress.endOf };
  last.hasResponded = false;
  // Marathon may be without a leader for a moment.
  const responses = await fetchMarathonState(client).catch(() => undefined);
  last.hasResponded = responses !== undefined;
  const apps = responses?.apps.filter(({ id }) => isOurs(id)) ?? [];
  const pods = responses?.pods.filter(({ id }) => isOurs(id)) ?? [];
  if (responses) last.troubles = await diagnoseApps({ ...responses, apps, pods }, evidence);
  const { troubles: diagnoses } = last;
  last.explanations = await findExplanations(state, diagnoses);
  const code = findFatalErrorCode(diagnoses, last.explanations, options.verification?.mayEnd === true);
  if (code) throw createDeploymentError(code, state, await findEarlierTasks(client, { apps, pods }, diagnoses));
  if (performance.now() >= deadline) throw createDeploymentError('DEPLOYMENT_TIMEOUT', state);
  for (const diagnosis of diagnoses) reportDiagnosis(state, diagnosis);
  // Another deployment may still be replacing old tasks.
  const isUnderWay = apps.some((app) => hasOldTasks(app) && (app.deployments ?? []).length > 0);
  return {
    allRunning: responses !== undefined && diagnoses.length === 0 && !isUnderWay,
    allHaveHealthChecks:
      pods.every(({ spec }) => spec.containers.every(({ healthCheck }) => healthCheck !== undefined)) &&
      apps.every(({ instances, healthChecks = [] }) => instances === 0 || healthChecks.length > 0),
    // If the event stream broke, the final event may be lost.
    end: responses && progress.broken ? inferEndFromState(responses, state) : undefined,
  };
}

/** Passes each diagnosis to `onProgress` once, unless it is part of a normal deployment. */
function reportDiagnosis({ result, progress, options, reported }: DeploymentState, diagnosis: Diagnosis): void {
  const { app, kind, sentence } = diagnosis;
  // It is normal that apps take a moment to start, and that they wait for their dependencies.
  if (kind === 'starting' && performance.now() - progress.lastStartMs < usualStartMs) return;
  if (kind === 'held' && diagnosis.deployment === result.deploymentId) return;
  const key = `${app} ${kind} ${kind === 'ended' ? diagnosis.taskId : ''}`;
  if (reported.has(key)) return;
  reported.add(key);
  options.onProgress(`${app}: ${sentence}`, diagnosis);
}

/**
 * Infers how a deployment ended once Marathon no longer lists it. If it was cancelled, some app has an older version or
 * is missing.
 */
function inferEndFromState(
  { apps, pods, deployments }: MarathonResponses,
  { result: { deploymentId, version }, affected, removed }: DeploymentState,
): DeploymentEnd | undefined {
  if (deployments.some(({ id }) => id === deploymentId)) return undefined;
  const isDone = affected.every((id) => {
    const current = apps.find((each) => each.id === id) ?? pods.find((each) => each.id === id)?.spec;
    return current ? current.version >= version : removed.includes(id);
  });
  if (!isDone) return { apps: [...affected], state: 'failed', reason: 'it was cancelled' };
  return { apps: [...affected], state: 'success', ...(removed.length > 0 && { removed: [...removed] }) };
}
