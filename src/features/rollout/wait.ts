// The steps of waiting for a deployment until its apps really run. Marathon's own "success" isn't enough, because it
// also reports that for an app that crashes a moment later.

import { isIdInGroup } from '#protocols/marathon/definition/path-id';
import { listAffectedIds } from '#protocols/marathon/workload';
import { graceMs, withDeadline } from '#support/async/deadline';
import { untilAborted } from '#support/async/promises';
import { retry } from '#support/async/retry';
import { fallBackTo, publishIgnoredError } from '#support/ignored-errors';
import { isUnreachable } from '../../clients/http.ts';
import type { MarathonClient } from '../../clients/marathon.ts';
import { createNoResponseError, createUnconfirmedChangeError } from '../../clients/timeout.ts';
import type { AcceptedChange } from './change.ts';
import { createDeploymentError } from './deployment-error.ts';
import { type EarlierTasks, findEarlierTasks } from './failure-hint.ts';
import { type DeploymentState, type DeploymentWaitOptions, readDeadline } from './internal/deployment-state.ts';
import {
  type DeploymentEnd,
  type EventWatch,
  followDeployment,
  listStoppedApps,
  watchEvents,
} from './internal/events.ts';
import type { FailedTask } from './internal/failed-task.ts';
import { createInspector } from './internal/inspector.ts';
import { observeUntilDecided } from './internal/observe.ts';
import type { FailureCode, Goal } from './internal/verdict.ts';

/** How a deployment ended, as `deploy --json` prints it. */
export interface DeploymentOutcome extends DeploymentEnd {
  /** Marathon's id for the deployment. */
  id: string;
  /** The version that Marathon gave to the deployed definitions, which is a timestamp. */
  version: string;
  /** How long the deployment took, in seconds. */
  seconds: number;
  /** The task that failed last, even if the deployment then succeeded. */
  failedTask?: FailedTask;
}

/** The part of the state that is known before the change is sent. */
type Wait = Pick<DeploymentState, 'client' | 'options' | 'deadline' | 'signal' | 'startedAt' | 'close'>;

interface EventWait extends Wait {
  events: EventWatch;
}

/**
 * Sends a change, and waits until its apps run.
 * @returns an outcome whose state is `failed` if another deployment replaced this one
 * @throws DevclusterError DEPLOYMENT_FAILED if waiting longer won't help, or DEPLOYMENT_TIMEOUT, both with the
 * diagnoses; or an error of the change itself
 */
export async function applyChange(
  client: MarathonClient,
  send: () => Promise<AcceptedChange>,
  options: DeploymentWaitOptions,
): Promise<DeploymentOutcome> {
  const wait = createWait(client, options);
  try {
    await waitForEventStream(wait);
    const state = await trackDeployment(wait, send());
    return await finishDeployment(state, await waitForEnd(state));
  } finally {
    wait.close();
  }
}

/** Starts the clock and opens Marathon's event stream. The caller has to close the returned wait. */
export function createWait(client: MarathonClient, options: DeploymentWaitOptions): EventWait {
  const startedAt = performance.now();
  const controller = new AbortController();
  const signal = options.signal ? AbortSignal.any([controller.signal, options.signal]) : controller.signal;
  const { deadline = startedAt + options.timeoutMs } = options;
  const events = watchEvents(client, signal);
  return { client, options, startedAt, deadline, signal, events, close: () => controller.abort() };
}

/** The event stream has to be open before the change is sent, so that no event is missed. */
export async function waitForEventStream(wait: EventWait): Promise<void> {
  await awaitResponse(wait, wait.events.attached);
}

/** Waits until Marathon accepts a change, finds out which apps it affects, and starts to follow their events. */
export async function trackDeployment(
  { events, ...wait }: EventWait,
  submission: Promise<AcceptedChange>,
): Promise<DeploymentState> {
  const { client, options, signal } = wait;
  const result = await awaitResponse(wait, submission, () => createUnconfirmedChangeError(options.timeoutMs));
  const retryOptions = { timeoutMs: readDeadline(wait) - performance.now(), signal, retryable: isUnreachable };
  // The request is retried, because the leader may have failed right after it accepted the change.
  const deployments = await awaitResponse(wait, retry(client.deployments, retryOptions));
  const plan = deployments.find(({ id }) => id === result.deploymentId) ?? result.plan;
  const affected = result.end?.apps ?? (plan ? listAffectedIds(plan) : []);
  const roots = options.verification?.apps ?? [];
  const isOurs = (app: string) => affected.includes(app) || roots.some((root) => isIdInGroup(app, root));
  const removed = listStoppedApps(plan);
  const progress = followDeployment(events, result, {
    isOurs,
    removed,
    onInstance: options.onInstance ?? (() => {}),
    nodeAt: options.verification?.evidence.nodes?.nodeAt,
    readExcusedUntil: options.peer?.readLastSuccess,
    readLoad: options.readLoad,
  });
  return {
    ...wait,
    result,
    affected,
    removed,
    isOurs,
    progress,
    hasResponded: true,
    inspector: createInspector({ result, progress, options, signal }),
  };
}

/** Waits until Marathon ends the deployment. */
export function waitForEnd(state: DeploymentState): Promise<DeploymentEnd> {
  return waitForGoal(state, undefined);
}

/** After a successful end, waits until the apps are healthy or have stayed up. Every outcome is built here. */
export async function finishDeployment(state: DeploymentState, end: DeploymentEnd): Promise<DeploymentOutcome> {
  const { verification } = state.options;
  if (end.state === 'success' && verification && !verification.mayEnd)
    await waitForGoal(state, { end, stayUpMs: verification.stayUpMs });
  if (end.state === 'success') {
    const [warnings] = await Promise.all([waitForWarnings(state), excuseCrashes(state)]);
    for (const warning of warnings) state.options.onWarning?.(warning);
  }
  const { deploymentId: id, version, removedEarlier } = state.result;
  const seconds = countSecondsSince(state.startedAt);
  const { failedTask } = state.progress;
  return { id, version, seconds, ...addRemovals(end, removedEarlier), ...(failedTask ? { failedTask } : {}) };
}

/** Keeps the crashes from before another app ran from making the apps `degraded`. */
async function excuseCrashes(state: DeploymentState): Promise<void> {
  const ids = state.progress.listExcusedApps(state.options.peer?.readExcuses().isNeededActive);
  await awaitResponse(state, Promise.all(ids.map((id) => state.client.excuseCrashes(id)))).catch(publishIgnoredError);
}

/** The deployment has succeeded, so its timeout and Ctrl-C only end this wait. */
function waitForWarnings(state: DeploymentState): Promise<string[]> {
  const warnings = state.inspector.listWarnings(Math.max(0, readDeadline(state) - performance.now()));
  return untilAborted(warnings, state.signal).catch(fallBackTo([]));
}

function addRemovals(end: DeploymentEnd, ids: readonly string[] | undefined): DeploymentEnd {
  if (!ids) return end;
  const merge = (others: readonly string[] = []) => [...new Set([...others, ...ids])];
  return { ...end, apps: merge(end.apps), removed: merge(end.removed) };
}

export const countSecondsSince = (startedAt: number): number => Math.round((performance.now() - startedAt) / 10) / 100;

async function waitForGoal(state: DeploymentState, confirm: Goal['confirm']): Promise<DeploymentEnd> {
  const verdict = await withinTimeout(state, observeUntilDecided(state, confirm));
  return verdict.kind === 'done' ? verdict.end : failDeployment(state, verdict.code);
}

/** Waits for work that belongs to a deployment. At the deadline, it throws the deployment's error with the diagnoses. */
export function withinTimeout<T>(state: DeploymentState, work: Promise<T>): Promise<T> {
  const timeout = new Error('The deadline has passed');
  return awaitResponse(state, work, () => timeout).catch((error: unknown) => {
    if (error !== timeout) throw error;
    return failDeployment(state, 'DEPLOYMENT_TIMEOUT');
  });
}

/** Throws the deployment's error. Every wait that fails or times out ends here. */
async function failDeployment(state: DeploymentState, code: FailureCode): Promise<never> {
  const { lastCheck, hasResponded } = state;
  const [diagnoses, earlierTasks] = await Promise.all([
    state.inspector.inspectFailure(lastCheck),
    code === 'DEPLOYMENT_FAILED' ? fetchEarlierTasks(state) : undefined,
  ]);
  state.signal.throwIfAborted();
  // A check that is still running must not report anything after the error.
  state.close();
  const inspected = { ...state, hasResponded, ...(lastCheck && { lastCheck: { ...lastCheck, diagnoses } }) };
  throw createDeploymentError(code, inspected, earlierTasks);
}

async function fetchEarlierTasks(state: DeploymentState): Promise<EarlierTasks | undefined> {
  if (!state.lastCheck) return undefined;
  const { ours, diagnoses } = state.lastCheck;
  // Requests are only made, and so can only time out, if there are earlier tasks.
  return awaitResponse(state, findEarlierTasks(state.client, ours, diagnoses)).catch(
    fallBackTo({ canRollBack: false }),
  );
}

function awaitResponse<T>(
  { options, deadline, signal }: Wait,
  response: Promise<T>,
  createTimeoutError: () => Error = () => createNoResponseError('Marathon', options.timeoutMs),
): Promise<T> {
  return withDeadline(
    untilAborted(response, signal),
    () => readDeadline({ deadline, options }) + graceMs,
    createTimeoutError,
  );
}
