// Sends a change to Marathon and waits until the affected apps really run. Marathon's own "success" isn't enough,
// because it also reports that for an app that crashes a moment later.
import { isUnreachable } from '../../clients/http.ts';
import type { MarathonClient } from '../../clients/marathon.ts';
import { createNoResponseError, createUnconfirmedChangeError } from '../../clients/timeout.ts';
import { isWithin } from '../../protocols/marathon/definition/path-id.ts';
import type { DeploymentResult } from '../../protocols/marathon/types.ts';
import { graceMs, withDeadline } from '../../support/async/deadline.ts';
import { untilAborted } from '../../support/async/promises.ts';
import { retry } from '../../support/async/retry.ts';
import { adaptCommands } from '../../support/command-lines.ts';
import { DevclusterError } from '../../support/errors.ts';
import { hasOldTasks, type MarathonResponses } from '../diagnosis/cause.ts';
import { type Diagnosis, diagnoseApps, type Evidence } from '../diagnosis/diagnose.ts';
import { fetchMarathonState } from '../diagnosis/fetch.ts';
import type { Finding } from '../preflight/types.ts';
import { createExplainer, findFatalErrorCode, hintOnFindings } from './dead-end.ts';
import {
  type DeploymentEnd,
  type DeploymentProgress,
  followDeployment,
  listStoppedApps,
  watchEvents,
} from './events.ts';
import type { FailedTask } from './failed-task.ts';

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

/** What must be verified before a deployment counts as done. */
export interface DeploymentVerification {
  /** Apps, and groups with everything in them, that must run even if the change doesn't affect them. */
  apps: readonly string[];
  /** Milliseconds for which instances without a health check must stay up; longer on a busy machine. */
  stayUpMs: number;
  /** Whether apps may exit. If so, Marathon's report that it has started them is enough. */
  mayEnd?: boolean | undefined;
  evidence: Evidence;
  /** Runs the preflight check on the apps. It is called once, when an app waits for a node or has ended. */
  findProblems?: (() => Promise<Finding[]>) | undefined;
}

export interface DeploymentWaitOptions {
  /** How long to wait. After a timeout, the deployment continues in Marathon. */
  timeoutMs: number;
  /** The end of the wait on the clock of `performance.now()`, if the timeout started before this call. */
  deadline?: number;
  /** The name of the option that sets the timeout, for the hint. The default is `--timeout`. */
  timeoutSetting?: string | undefined;
  /** The checks to pass after Marathon is done. Without them, Marathon's own report is enough. */
  proof?: DeploymentVerification;
  /** Called when Marathon has finished the deployment, for follow-up work that must precede the checks. */
  complete?: (end: DeploymentEnd) => Promise<DeploymentEnd>;
  /** Called with the reasons why apps don't run yet, a sentence each. */
  onProgress: (text: string, diagnosis?: Diagnosis) => void;
  /** Called when an instance changes or a step is done, with the numbers of running and healthy instances. */
  onInstance?: (text: string, summary: string) => void;
  signal?: AbortSignal;
}

/** The `details` of the error of a deployment that failed or timed out. */
export interface FailedDeployment {
  deployment: string;
  version: string;
  apps: readonly string[];
  troubles: readonly Diagnosis[];
  /** @deprecated Use `troubles`. */
  failedTask?: FailedTask | undefined;
  /** @deprecated Use the `lines` of `troubles`. */
  log?: readonly string[];
}

export function isFailedDeployment(error: unknown): error is DevclusterError & { details: FailedDeployment } {
  return error instanceof DevclusterError && ['DEPLOYMENT_FAILED', 'DEPLOYMENT_TIMEOUT'].includes(error.code);
}

const noEvidence: Evidence = { lines: async () => [], nodes: async () => [] };

/** After this time without an event, the apps are checked for the reason. */
const checkIntervalMs = 700;
/** How often the load of the machine is checked while instances have to stay up. */
const tickMs = 100;
/** An instance that takes longer than this to start is reported, with what it waits for. */
const usualStartMs = 5000;

/**
 * Makes a change, follows its deployment through Marathon's events, and then verifies that the apps run. The event
 * stream is opened before the change, so that no event is missed.
 *
 * Crashes from before the deployment are ignored, because their cause may be fixed by now. A crashing app doesn't end
 * the wait while another app of the deployment is starting, because it may depend on that app.
 * @returns an outcome whose state is `failed` if another deployment replaced this one
 * @throws DevclusterError DEPLOYMENT_FAILED if waiting longer won't help, or DEPLOYMENT_TIMEOUT, both with the
 * diagnoses; or an error of the change itself
 */
export async function deployAndWait(
  client: MarathonClient,
  change: () => Promise<DeploymentResult>,
  options: DeploymentWaitOptions,
): Promise<DeploymentOutcome> {
  const startedAt = performance.now();
  const watchController = new AbortController();
  const signal = options.signal ? AbortSignal.any([watchController.signal, options.signal]) : watchController.signal;
  const watch = watchEvents(client, signal);
  const { timeoutMs, deadline = startedAt + timeoutMs } = options;
  const beforeDeadline = <T>(
    promise: Promise<T>,
    createTimeoutError = () => createNoResponseError('Marathon', timeoutMs),
  ) => withDeadline(untilAborted(promise, signal), deadline + graceMs, createTimeoutError);
  try {
    await beforeDeadline(watch.attached);
    const result = await beforeDeadline(change(), () => createUnconfirmedChangeError(timeoutMs));
    const retryOptions = { timeoutMs: deadline - performance.now(), signal, retryable: isUnreachable };
    // Retry, because the leader may have failed right after it accepted the change.
    const deployments = await beforeDeadline(retry(client.deployments, retryOptions));
    const plan = deployments.find(({ id }) => id === result.deploymentId);
    const affected = [...(plan?.affectedApps ?? []), ...(plan?.affectedPods ?? [])];
    const roots = options.proof?.apps ?? [];
    const isOurs = (app: string) => affected.includes(app) || roots.some((root) => isWithin(app, root));
    const progress = followDeployment(watch, result, {
      isOurs,
      onInstance: options.onInstance ?? (() => {}),
      nodeAt: options.proof?.evidence.nodeAt,
    });
    const last = { troubles: [], explanations: [], hasResponded: true };
    const wait = {
      client,
      result,
      affected,
      removed: listStoppedApps(plan),
      isOurs,
      course: progress,
      deadline,
      options,
      last,
    };
    const end = await beforeDeadline(waitUntilVerified(wait, signal), () =>
      createDeploymentError('DEPLOYMENT_TIMEOUT', wait),
    );
    const seconds = Math.round((performance.now() - startedAt) / 10) / 100;
    const { failedTask } = progress;
    return { id: result.deploymentId, version: result.version, seconds, ...end, ...(failedTask ? { failedTask } : {}) };
  } finally {
    watchController.abort();
  }
}

/** The state of one call of `deployAndWait`. */
interface DeploymentWait {
  client: MarathonClient;
  result: DeploymentResult;
  affected: readonly string[];
  removed: readonly string[];
  isOurs: (app: string) => boolean;
  course: DeploymentProgress;
  /** The end of the wait, on the clock of `performance.now()`. */
  deadline: number;
  options: DeploymentWaitOptions;
  /** The latest diagnoses and preflight findings, and whether Marathon responded to the latest check. */
  last: { troubles: Diagnosis[]; explanations: Finding[]; hasResponded: boolean };
}

/** Waits for Marathon to end the deployment, and then until the apps are healthy or have stayed up long enough. */
async function waitUntilVerified(wait: DeploymentWait, signal: AbortSignal): Promise<DeploymentEnd> {
  const { course: progress, deadline, options } = wait;
  const checkApps = createAppChecker(wait);
  const waitForUpdate = (ms: number) => progress.waitForUpdate(Math.max(0, Math.min(ms, deadline - performance.now())));
  let end = progress.end;
  while (!end) {
    await waitForUpdate(checkIntervalMs);
    signal.throwIfAborted();
    end = progress.end ?? (await checkApps()).end;
  }
  if (end.state === 'success' && options.complete) end = await options.complete(end);
  while (end.state === 'success' && options.proof && !options.proof.mayEnd) {
    const { allRunning, allHaveHealthChecks } = await checkApps();
    const { stayUpMs } = options.proof;
    const hasStayedUp = () => progress.upMs() >= stayUpMs;
    // Passed health checks are enough. Instances without one have to stay up for a while instead.
    if (allRunning && (allHaveHealthChecks || hasStayedUp())) break;
    // While all apps run, skip further checks until an event arrives, they have stayed up, or the deadline passes.
    while (
      !(await waitForUpdate(allRunning ? tickMs : checkIntervalMs)) &&
      allRunning &&
      !hasStayedUp() &&
      performance.now() < deadline
    )
      signal.throwIfAborted();
    signal.throwIfAborted();
  }
  return end;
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

/** Returns a function that checks the apps, reports new diagnoses, and throws if waiting longer won't help. */
function createAppChecker(wait: DeploymentWait): () => Promise<AppCheckResult> {
  const { client, isOurs, course: progress, deadline, options, last } = wait;
  // Crashes before the change don't tell whether the apps run now.
  const evidence = { ...(options.proof?.evidence ?? noEvidence), ends: async () => progress.endOf };
  const report = createDiagnosisReporter(wait);
  const explain = createExplainer(options.proof?.findProblems);
  return async () => {
    last.hasResponded = false;
    // Marathon may be without a leader for a moment.
    const responses = await fetchMarathonState(client).catch(() => undefined);
    last.hasResponded = responses !== undefined;
    const apps = responses?.apps.filter(({ id }) => isOurs(id)) ?? [];
    const pods = responses?.pods.filter(({ id }) => isOurs(id)) ?? [];
    if (responses) last.troubles = await diagnoseApps({ ...responses, apps, pods }, evidence);
    const { troubles: diagnoses } = last;
    last.explanations = await explain(diagnoses);
    const code = findFatalErrorCode(diagnoses, last.explanations, options.proof?.mayEnd === true);
    if (code) throw createDeploymentError(code, wait);
    if (performance.now() >= deadline) throw createDeploymentError('DEPLOYMENT_TIMEOUT', wait);
    for (const diagnosis of diagnoses) report(diagnosis);
    // Another deployment may still be replacing old tasks.
    const isUnderWay = apps.some((app) => hasOldTasks(app) && (app.deployments ?? []).length > 0);
    return {
      allRunning: responses !== undefined && diagnoses.length === 0 && !isUnderWay,
      allHaveHealthChecks:
        pods.every(({ spec }) => spec.containers.every(({ healthCheck }) => healthCheck !== undefined)) &&
        apps.every(({ instances, healthChecks = [] }) => instances === 0 || healthChecks.length > 0),
      // If the event stream broke, the final event may be lost.
      end: responses && progress.broken ? inferEndFromState(responses, wait) : undefined,
    };
  };
}

/** Returns a function that passes each diagnosis to `onProgress` once, unless it is part of a normal deployment. */
function createDiagnosisReporter({
  result,
  course: progress,
  options,
}: DeploymentWait): (diagnosis: Diagnosis) => void {
  const reported = new Set<string>();
  // It is normal that apps take a moment to start, and that they wait for their dependencies.
  const isExpected = (diagnosis: Diagnosis) => {
    if (diagnosis.kind === 'starting') return performance.now() - progress.lastStartMs < usualStartMs;
    return diagnosis.kind === 'held' && diagnosis.deployment === result.deploymentId;
  };
  return (diagnosis) => {
    const { app, kind, sentence } = diagnosis;
    const key = `${app} ${kind} ${kind === 'ended' ? diagnosis.taskId : ''}`;
    if (isExpected(diagnosis) || reported.has(key)) return;
    reported.add(key);
    options.onProgress(`${app}: ${sentence}`, diagnosis);
  };
}

/**
 * Infers how a deployment ended once Marathon no longer lists it. If it was cancelled, some app has an older version or
 * is missing.
 */
function inferEndFromState(
  { apps, pods, deployments }: MarathonResponses,
  { result: { deploymentId, version }, affected, removed }: DeploymentWait,
): DeploymentEnd | undefined {
  if (deployments.some(({ id }) => id === deploymentId)) return undefined;
  const isDone = affected.every((id) => {
    const current = apps.find((each) => each.id === id) ?? pods.find((each) => each.id === id)?.spec;
    return current ? current.version >= version : removed.includes(id);
  });
  if (!isDone) return { apps: [...affected], state: 'failed', reason: 'it was cancelled' };
  return { apps: [...affected], state: 'success', ...(removed.length > 0 && { removed: [...removed] }) };
}

function createDeploymentError(
  code: 'DEPLOYMENT_FAILED' | 'DEPLOYMENT_TIMEOUT',
  {
    result,
    affected,
    course: { failedTask, end },
    last: { troubles: diagnoses, explanations, hasResponded },
    options,
  }: DeploymentWait,
): DevclusterError {
  const { timeoutMs, proof } = options;
  // Marathon may have finished the deployment before it was asked for its apps.
  const apps = affected.length > 0 ? affected : (end?.apps ?? []);
  const details: FailedDeployment = {
    deployment: result.deploymentId,
    version: result.version,
    apps,
    troubles: diagnoses,
    failedTask,
  };
  const names = (apps.length > 0 ? apps : (proof?.apps ?? [])).join(', ');
  const isImpossible = explanations.some(({ blocks }) => blocks === 'placement');
  const timeoutText = isImpossible ? "can't succeed" : `is not done after ${Math.round(timeoutMs / 100) / 10} s`;
  const what = code === 'DEPLOYMENT_TIMEOUT' ? timeoutText : 'fails';
  const lines = diagnoses.flatMap((diagnosis) => [
    `${diagnosis.app}: ${diagnosis.sentence}`,
    // A single line is already part of the sentence.
    ...(diagnosis.kind === 'ended' && diagnosis.lines.length > 1 ? diagnosis.lines.map((line) => `  ${line}`) : []),
  ]);
  // A crash-looping app may happen to be running at the deadline and have no diagnosis, so name its last failure.
  if (lines.length === 0 && failedTask) lines.push(failedTask.what);
  const message = `The deployment of ${names} ${what}${lines.length > 0 ? `:\n${lines.join('\n')}` : ''}`;
  const usualHint =
    code === 'DEPLOYMENT_TIMEOUT' ? hintOnTimeout(hasResponded, options) : hintOnFailure(diagnoses, names);
  return new DevclusterError('deployment', code, message, {
    hint: explanations.length > 0 ? hintOnFindings(explanations) : usualHint,
    details: { ...details, ...logOf(diagnoses) },
  });
}

function hintOnTimeout(hasResponded: boolean, { timeoutSetting = '--timeout' }: DeploymentWaitOptions): string {
  return hasResponded
    ? `It goes on in the background; ${timeoutSetting} waits longer. A corrected definition takes its place.`
    : adaptCommands('No Marathon answers; the deployment goes on when one does. See `devcluster status`.');
}

function hintOnFailure(diagnoses: readonly Diagnosis[], names: string): string {
  const hopeless = diagnoses.find((diagnosis) => diagnosis.hopeless);
  // `away` is the unreachable node that the app is bound to.
  return hopeless?.kind === 'unplaced' && hopeless.away?.holds === 'data'
    ? 'Its data stays there, and Marathon starts it when the node is back.'
    : adaptCommands`Marathon goes on trying. Correct the program or its definition and deploy it again, or stop it with \`devcluster scale ${hopeless?.app ?? names} 0\`, which keeps its data.`;
}

/** Builds the deprecated `details.log` from the output of the first crashed task. */
function logOf(diagnoses: readonly Diagnosis[]): Pick<FailedDeployment, 'log'> {
  const crash = diagnoses.find((diagnosis) => diagnosis.kind === 'ended');
  if (!crash || crash.lines.length === 0) return {};
  return {
    log: [`The last lines of the task of ${crash.app} that failed:`, ...crash.lines.map((line) => `  ${line}`)],
  };
}
