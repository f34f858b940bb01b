// Marathon's definitions say which apps to wait for after a start. No list of what ran before is stored, since a killed
// node or a reboot would leave no such list.
import type { OpenCluster } from '../../cluster/context.ts';
import { computeStartTimeout } from '../../cluster/readiness/wait.ts';
import { outageOf } from '../../cluster/status.ts';
import type { AppInfo } from '../../protocols/marathon/types.ts';
import { isPodStatus, listTasks } from '../../protocols/marathon/workload.ts';
import { graceMs, withDeadline } from '../../support/async/deadline.ts';
import { untilAborted } from '../../support/async/promises.ts';
import { sleep } from '../../support/async/retry.ts';
import { fallBackTo } from '../../support/ignored-errors.ts';
import { runStep, type StepHandle } from '../../support/steps/run-steps.ts';
import { readCpuContention } from '../../support/time/cpu-contention.ts';
import { listDeploymentIds } from '../app-state/counts.ts';
import { checkWorkloads, isServed, type WorkloadCheck } from '../app-state/wait.ts';
import type { OperationContext } from '../context.ts';
import type { MarathonResponses } from '../diagnosis/cause.ts';
import { createDestinationEvidence } from '../diagnosis/create-evidence.ts';
import { type Diagnosis, diagnoseApps } from '../diagnosis/diagnose.ts';
import { fetchMarathonState } from '../diagnosis/fetch.ts';
import { addObservations, withoutEarlyRemedies } from '../diagnosis/inspect.ts';
import { formatReason } from '../diagnosis/text.ts';
import { recordRelaunchedTasks } from '../planner/relaunched-tasks.ts';
import { type ClusterDestination, createClusterDestination } from '../targets/destination.ts';
import { defaultStayUpMs, lacksHealthCheck } from './internal/stay-up.ts';

/** An app or pod that lacks instances. */
interface MissingApp {
  id: string;
  diagnosis: Diagnosis | undefined;
  /** How long to keep waiting for an app in a state that waiting may not change. It is undefined in other states. */
  stuckLimitMs: number | undefined;
}

interface StartedCluster extends OpenCluster {
  /** The seconds that its start has taken of the timeout. */
  seconds: number;
  /** How much of that time nodes took to stop. */
  stopSeconds?: number;
  /** The id of the only app to wait for; by default, all are awaited. */
  awaitedApp?: string;
}

interface AppsState {
  missing: MissingApp[];
  /** For how much longer the youngest task without a health check has to stay up. */
  stayUpMs: number;
}

const pollMs = 100;
/**
 * How long to wait for an app that no node takes. The offers of newly started nodes reach Marathon within this time.
 */
const stuckMs = 2000;
/** An unhealthy task may only have lacked something that has just returned, so it gets a few more checks. */
const retriedChecks = 3;
const maxUnhealthyMs = 15_000;

/**
 * Waits until the apps and pods of a cluster run again after nodes were started, and warns about those that don't.
 * @param timeoutSeconds by default the configured one, which is longer on a busy machine
 * @returns the seconds that it has waited
 * @throws the signal's reason
 */
export async function waitForApps(
  context: OperationContext,
  cluster: StartedCluster,
  timeoutSeconds = computeStartTimeout(cluster.record.config, cluster.record.plan) * readCpuContention(),
): Promise<number> {
  if (cluster.record.plan.endpoints.marathon.length === 0) return 0;
  const startedAt = performance.now();
  const usedSeconds = cluster.seconds - (cluster.stopSeconds ?? 0);
  const missing = await pollApps(context, cluster, startedAt + (timeoutSeconds - usedSeconds) * 1000);
  await recordRelaunchedTasks(context, createClusterDestination(context, cluster));
  const diagnoses = await inspectFailingTasks(
    context,
    cluster,
    missing.flatMap(({ diagnosis }) => diagnosis ?? []),
  );
  for (const { id } of missing) {
    const diagnosis = diagnoses.find(({ app }) => app === id);
    context.progress.warn(
      `${id} is not back: ${diagnosis ? formatReason(diagnosis) : 'its tasks have not started again yet'}`,
    );
  }
  return (performance.now() - startedAt) / 1000;
}

/** Adds observations to the diagnoses, unless that takes long. */
async function inspectFailingTasks(
  context: OperationContext,
  cluster: StartedCluster,
  diagnoses: Diagnosis[],
): Promise<Diagnosis[]> {
  if (diagnoses.length === 0) return [];
  const destination = createClusterDestination(context, cluster);
  const evidence = createDestinationEvidence(destination, { detail: context.progress.detail });
  const inspect = async () =>
    (await addObservations(await fetchMarathonState(destination.marathon), diagnoses, evidence)).map(
      withoutEarlyRemedies,
    );
  return withDeadline(inspect(), performance.now() + graceMs, () => new Error("The inspection wasn't done in time"))
    .catch(fallBackTo(diagnoses))
    .finally(evidence.close);
}

/** @returns the apps that are missing in the end */
async function pollApps(context: OperationContext, cluster: StartedCluster, deadline: number): Promise<MissingApp[]> {
  const { progress, signal } = context;
  const destination = createClusterDestination(context, cluster);
  const timeoutError = () => new Error('Marathon did not answer in time');
  const commandStartedAt = Date.now() - cluster.seconds * 1000;
  const fetchInTime = () =>
    withDeadline(
      untilAborted(fetchAppsState(destination, commandStartedAt, cluster.awaitedApp), signal),
      deadline + graceMs,
      timeoutError,
    );
  const isWorthWaiting = createWaitFilter(deadline);
  let state: AppsState | undefined;
  const check = async () => {
    const latestState = await fetchInTime().catch(fallBackTo(undefined));
    state = latestState ?? state;
    const awaitedNames = latestState?.missing.filter(isWorthWaiting).map(({ id }) => id) ?? ['Marathon'];
    const isComplete = awaitedNames.length === 0;
    return { awaitedNames, isComplete, pauseMs: isComplete ? (latestState?.stayUpMs ?? 0) : pollMs };
  };
  let latest = await check();
  if (latest.pauseMs === 0) return state?.missing ?? [];
  signal.throwIfAborted();
  if (!latest.isComplete && (await isLeaderless(cluster))) return [];
  const poll = async (step: StepHandle) => {
    for (;;) {
      step.update(latest.awaitedNames.join(', '));
      await sleep(Math.max(0, Math.min(latest.pauseMs, deadline - performance.now())), signal);
      if (performance.now() >= deadline) break;
      const wasComplete = latest.isComplete;
      latest = await check();
      // When all apps run, one more pause and check shows whether their youngest tasks stay up.
      if (latest.isComplete && (wasComplete || latest.pauseMs === 0)) break;
      signal.throwIfAborted();
    }
    if (state?.missing.length !== 0) step.setFailure();
  };
  await runStep(progress, 'Waiting for the apps', poll, { signal });
  return state?.missing ?? [];
}

/** Returns a test of whether an app may still come back. It remembers since when each one is stuck. */
function createWaitFilter(deadline: number): (app: MissingApp) => boolean {
  const stuckSince = new Map<string, number>();
  return ({ id, diagnosis, stuckLimitMs }) => {
    const now = performance.now();
    const since = stuckSince.get(id) ?? now;
    if (stuckLimitMs !== undefined) {
      stuckSince.set(id, since);
      return now - since < stuckLimitMs;
    }
    stuckSince.delete(id);
    if (diagnosis?.kind !== 'ended') return true;
    // The app's tasks have ended, so waiting only helps if Marathon's next launch may succeed and comes in time.
    const isNextLaunchTooLate = now + diagnosis.nextTrySeconds * 1000 > deadline;
    return !diagnosis.hopeless && !isNextLaunchTooLate;
  };
}

/** Starting one node of a stopped cluster leaves Marathon without a quorum, so nobody could start the apps. */
async function isLeaderless({ record: { plan }, runtime }: OpenCluster): Promise<boolean> {
  const units = await runtime.inspect(plan).catch(fallBackTo(undefined));
  return units === undefined || (outageOf(plan, units)?.leaderless ?? false);
}

async function fetchAppsState(
  destination: ClusterDestination,
  commandStartedAt: number,
  awaitedApp: string | undefined,
): Promise<AppsState> {
  const { responses, pendingIds, isLive } = await checkWorkloads(await fetchMarathonState(destination.marathon), {
    condition: isServed,
    isSelected: ({ id }) => !awaitedApp || id === awaitedApp,
    cluster: destination.cluster,
  });
  const diagnoses = await diagnoseApps(responses, createDestinationEvidence(destination));
  const missing = [...responses.apps, ...responses.pods].flatMap((workload) => {
    const { id } = workload;
    const diagnosis = diagnoses.find(({ app }) => app === id);
    if (!diagnosis && !pendingIds.includes(id)) return [];
    // An app that no node takes, or whose deployment is unfinished, may not have run before either.
    if (diagnosis?.kind === 'unplaced' || listDeploymentIds(workload, responses.deployments).length > 0)
      return { id, diagnosis, stuckLimitMs: stuckMs * readCpuContention() };
    const limitMs = isPodStatus(workload) ? undefined : computeUnhealthyLimitMs(workload, isLive, commandStartedAt);
    return { id, diagnosis, stuckLimitMs: limitMs };
  });
  return { missing, stayUpMs: computeStayUpMs(responses, Date.now()) };
}

/** How long to wait for an app whose tasks all run and have had their time to become healthy; undefined for others. */
function computeUnhealthyLimitMs(
  app: AppInfo,
  isLive: WorkloadCheck['isLive'],
  commandStartedAt: number,
): number | undefined {
  const { healthChecks: checks = [], tasks = [], instances } = app;
  if (checks.length === 0) return undefined;
  const startupMs = 1000 * Math.max(...checks.map((check) => check.gracePeriodSeconds + (check.delaySeconds ?? 0)));
  const dueIfStartedBy = Math.max(commandStartedAt, Date.now() - startupMs);
  const tasksPastGracePeriod = tasks.filter(
    (task) => isLive(task) && Date.parse(task.startedAt ?? '') < dueIfStartedBy,
  );
  if (tasksPastGracePeriod.length < instances) return undefined;
  const intervalMs = 1000 * Math.max(...checks.map(({ intervalSeconds }) => intervalSeconds));
  return Math.min(retriedChecks * intervalMs * readCpuContention(), maxUnhealthyMs);
}

function computeStayUpMs({ apps, pods }: MarathonResponses, now: number): number {
  const tasks = [...apps.filter(lacksHealthCheck), ...pods].flatMap(listTasks);
  const latest = tasks.reduce((most, { startedAt = '' }) => Math.max(most, Date.parse(startedAt) || 0), 0);
  return Math.min(defaultStayUpMs, Math.max(0, latest + defaultStayUpMs - now));
}
