// Marathon's definitions say which apps to wait for after a start. No list of what ran before is stored, since a killed
// node or a reboot would leave no such list.

import type { AppInfo } from '#protocols/marathon/types';
import { isPodStatus } from '#protocols/marathon/workload';
import { graceMs, withDeadline } from '#support/async/deadline';
import { sleep } from '#support/async/retry';
import { adaptCommands } from '#support/command-lines';
import { DevclusterError } from '#support/errors';
import { fallBackTo } from '#support/ignored-errors';
import { runStep, type StepHandle } from '#support/steps/run-steps';
import { readCpuContention } from '#support/time/cpu-contention';
import type { OpenCluster } from '../../cluster/context.ts';
import { computeStartTimeout } from '../../cluster/readiness/wait.ts';
import { outageOf } from '../../cluster/status.ts';
import { isServing, listDeploymentIds } from '../app-state/counts.ts';
import { computeStayUpMs } from '../app-state/stay-up.ts';
import { type WorkloadCheck, waitForWorkloads } from '../app-state/wait.ts';
import type { OperationContext } from '../context.ts';
import { createDestinationEvidence } from '../diagnosis/create-evidence.ts';
import { type Diagnosis, diagnoseApps } from '../diagnosis/diagnose.ts';
import { fetchMarathonState } from '../diagnosis/fetch.ts';
import { addObservations, withoutEarlyRemedies } from '../diagnosis/inspect.ts';
import { formatReason } from '../diagnosis/text.ts';
import { recordBaselines } from '../outdated/find.ts';
import { type ClusterDestination, createClusterDestination } from '../targets/destination.ts';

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
  /** Whether it is an error if this app doesn't come back, as it is by default. Any other app gets a warning. */
  isRequired?(id: string): boolean;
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
 * Waits until the apps and pods of a cluster run again after nodes were started.
 * @param timeoutSeconds by default the configured one, which is longer on a busy machine
 * @returns the seconds that it has waited
 * @throws DevclusterError deployment / APPS_NOT_BACK, or the signal's reason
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
  await recordBaselines(context, cluster);
  const diagnoses = await inspectFailingTasks(
    context,
    cluster,
    missing.flatMap(({ diagnosis }) => diagnosis ?? []),
  );
  const describe = (id: string) => {
    const diagnosis = diagnoses.find(({ app }) => app === id);
    return `${id} is not back: ${diagnosis ? formatReason(diagnosis) : 'its tasks have not started again yet'}`;
  };
  const ids = missing.map(({ id }) => id);
  const apps = ids.filter((id) => cluster.isRequired?.(id) ?? true);
  for (const id of ids) if (!apps.includes(id)) context.progress.warn(describe(id));
  if (apps.length === 0) return (performance.now() - startedAt) / 1000;
  throw new DevclusterError('deployment', 'APPS_NOT_BACK', apps.map(describe).join('\n'), {
    hint: adaptCommands`The nodes run, and Marathon keeps trying. \`devcluster status ${apps[0]!}\` says more. Deploy a correction, or run \`devcluster stop ${apps.join(' ')}\`.`,
    details: { apps },
  });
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
  const isWorthWaiting = createWaitFilter(deadline);
  const failedRound = { awaitedNames: ['Marathon'], pauseMs: pollMs };
  let round = failedRound;
  let missing: MissingApp[] | undefined;
  const listAwaited = async (check: WorkloadCheck) => {
    missing = await listMissingApps(destination, check, commandStartedAt);
    const awaitedNames = missing.filter(isWorthWaiting).map(({ id }) => id);
    // When all apps run, one more pause and check shows whether their youngest tasks stay up.
    const { apps, pods } = check.responses;
    const stayUpMs = round.awaitedNames.length > 0 ? computeStayUpMs([...apps, ...pods], Date.now()) : 0;
    round = { awaitedNames, pauseMs: awaitedNames.length > 0 ? pollMs : stayUpMs };
    return awaitedNames.length === 0 && stayUpMs > 0 ? ['the youngest tasks'] : awaitedNames;
  };
  const wait = async (timeoutMs: number, pauses: () => number) => {
    const waiting = waitForWorkloads(destination.marathon, {
      condition: isServing,
      isSelected: ({ id }) => !cluster.awaitedApp || id === cluster.awaitedApp,
      cluster: destination.cluster,
      listAwaited,
      pauses,
      timeoutMs,
      retriesErrors: true,
      onError() {
        round = failedRound;
      },
      signal,
    });
    await withDeadline(waiting, deadline + graceMs, timeoutError).catch(fallBackTo(undefined));
    signal.throwIfAborted();
  };
  // A single round comes first, so that no step is shown if all apps run.
  await wait(0, () => 0);
  if (round.pauseMs === 0) return missing ?? [];
  if (round.awaitedNames.length > 0 && (await isLeaderless(cluster))) return [];
  const poll = async (step: StepHandle) => {
    const beginPause = () => {
      step.update(round.awaitedNames.join(', '));
      return Math.max(0, Math.min(round.pauseMs, deadline - performance.now()));
    };
    await sleep(beginPause(), signal);
    if (performance.now() < deadline) await wait(deadline - performance.now(), beginPause);
    if (missing?.length !== 0) step.setFailure();
  };
  await runStep(progress, 'Waiting for the apps', poll, { signal });
  return missing ?? [];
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

async function listMissingApps(
  destination: ClusterDestination,
  { responses, pendingIds, isLive }: WorkloadCheck,
  commandStartedAt: number,
): Promise<MissingApp[]> {
  const diagnoses = await diagnoseApps(responses, createDestinationEvidence(destination));
  return [...responses.apps, ...responses.pods].flatMap((workload) => {
    const { id } = workload;
    const diagnosis = diagnoses.find(({ app }) => app === id);
    if (!diagnosis && !pendingIds.includes(id)) return [];
    // An app that no node takes, or whose deployment is unfinished, may not have run before either.
    if (diagnosis?.kind === 'unplaced' || listDeploymentIds(workload, responses.deployments).length > 0)
      return { id, diagnosis, stuckLimitMs: stuckMs * readCpuContention() };
    const limitMs = isPodStatus(workload) ? undefined : computeUnhealthyLimitMs(workload, isLive, commandStartedAt);
    return { id, diagnosis, stuckLimitMs: limitMs };
  });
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
