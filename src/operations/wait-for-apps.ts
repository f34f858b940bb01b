import { listServingInstances, listServingTasks } from '../apps/tasks/serving.ts';
import { askMarathon } from '../apps/troubles/ask.ts';
import type { MarathonAnswers } from '../apps/troubles/cause.ts';
import { findTroubles, type Trouble } from '../apps/troubles/trouble.ts';
import type { OpenCluster } from '../cluster/context.ts';
import { fetchLiveTaskIds } from '../cluster/live-tasks.ts';
import { timeLimit } from '../cluster/readiness/wait.ts';
import { outageOf } from '../cluster/status.ts';
import { contention } from '../support/contention.ts';
import { byDeadline, graceMs } from '../support/deadline.ts';
import type { Step } from '../support/progress.ts';
import { sleep } from '../support/retry.ts';
import { untilAborted } from '../support/settle.ts';
import type { OperationContext } from './context.ts';
import { type ClusterDestination, clusterApps, evidenceAt } from './destination.ts';

/** An app or pod that lacks instances. */
interface MissingApp {
  id: string;
  trouble: Trouble | undefined;
  /** Whether no node takes it or its deployment is unfinished, so that it may not have run before either. */
  isStuck: boolean;
}

interface AppsState {
  missing: MissingApp[];
  /** For how much longer the youngest task without a health check has to stay up. */
  stayUpMs: number;
}

const pollMs = 100;
/** As long as `deploy` waits for a task without a health check. */
const stayUpMs = 1000;
/** In this time, the offers of nodes that have just started reach Marathon. */
const stuckMs = 2000;

/**
 * Waits until the apps and pods of a cluster run again after nodes were started, and warns about those that don't.
 * @param cluster with the seconds that its start has taken of the timeout
 * @param timeoutSeconds by default the configured one, which is longer on a busy machine
 * @returns the seconds that it has waited
 * @throws the signal's reason
 */
export async function waitForApps(
  context: OperationContext,
  cluster: OpenCluster & { seconds: number },
  timeoutSeconds = timeLimit(cluster.record.config, cluster.record.plan) * contention(),
): Promise<number> {
  if (cluster.record.plan.endpoints.marathon.length === 0) return 0;
  const startedAt = performance.now();
  const missing = await pollApps(context, cluster, startedAt + (timeoutSeconds - cluster.seconds) * 1000);
  for (const { id, trouble } of missing)
    context.progress.warn(`${id} is not back: ${trouble?.sentence ?? 'its tasks have not started again yet'}`);
  return (performance.now() - startedAt) / 1000;
}

/** @returns the apps that are missing in the end */
async function pollApps(context: OperationContext, cluster: OpenCluster, deadline: number): Promise<MissingApp[]> {
  const { progress, signal } = context;
  const destination = clusterApps(context, cluster);
  const late = () => new Error('Marathon did not answer in time');
  const fetchInTime = () => byDeadline(untilAborted(fetchAppsState(destination), signal), deadline + graceMs, late);
  const isWorthWaiting = createWaitFilter(deadline);
  let state: AppsState | undefined;
  let step: Step | undefined;
  let wasComplete = false;
  do {
    const latest = await fetchInTime().catch(() => undefined);
    state = latest ?? state;
    const awaited = latest?.missing.filter(isWorthWaiting).map(({ id }) => id) ?? ['Marathon'];
    const isComplete: boolean = awaited.length === 0;
    const pauseMs = isComplete ? (latest?.stayUpMs ?? 0) : pollMs;
    if (isComplete && (wasComplete || pauseMs === 0)) break;
    signal.throwIfAborted();
    if (!step && !isComplete && (await isLeaderless(cluster))) return [];
    wasComplete = isComplete;
    step ??= progress.steps(['Waiting for the apps'])[0];
    step?.update(awaited.join(', '));
    await sleep(Math.max(0, Math.min(pauseMs, deadline - performance.now())), signal);
  } while (performance.now() < deadline);
  if (state?.missing.length === 0) step?.done();
  else step?.fail();
  return state?.missing ?? [];
}

/** Returns a test of whether an app may still come back. It remembers since when each one is stuck. */
function createWaitFilter(deadline: number): (app: MissingApp) => boolean {
  const stuckSince = new Map<string, number>();
  return ({ id, trouble, isStuck }) => {
    const now = performance.now();
    const since = stuckSince.get(id) ?? now;
    if (isStuck) stuckSince.set(id, since);
    else stuckSince.delete(id);
    if (isStuck) return now - since < stuckMs * contention();
    return trouble?.kind !== 'ended' || !(trouble.hopeless || now + trouble.nextTrySeconds * 1000 > deadline);
  };
}

/** Starting one node of a stopped cluster leaves Marathon without a quorum, so nobody could start the apps. */
async function isLeaderless({ record: { plan }, runtime }: OpenCluster): Promise<boolean> {
  const units = await runtime.inspect(plan).catch(() => undefined);
  return units === undefined || (outageOf(plan, units)?.leaderless ?? false);
}

async function fetchAppsState(destination: ClusterDestination): Promise<AppsState> {
  const answers = await askMarathon(destination.marathon);
  const { apps, pods, deployments } = answers;
  if (apps.length + pods.length === 0) return { missing: [], stayUpMs: 0 };
  const [liveIds, troubles] = await Promise.all([
    fetchLiveTaskIds(destination.cluster),
    findTroubles(answers, evidenceAt(destination)),
  ]);
  const incomplete = [
    ...apps.filter((app) => listServingTasks(app, liveIds).length < app.instances),
    ...pods.filter((pod) => listServingInstances(pod, liveIds).length < pod.spec.scaling.instances),
  ];
  const deploying = new Set(
    deployments.flatMap(({ affectedApps, affectedPods = [] }) => [...affectedApps, ...affectedPods]),
  );
  const ids = new Set([...incomplete.map(({ id }) => id), ...troubles.map(({ app }) => app)]);
  const missing = [...ids].map((id) => {
    const trouble = troubles.find(({ app }) => app === id);
    return { id, trouble, isStuck: trouble?.kind === 'unplaced' || deploying.has(id) };
  });
  return { missing, stayUpMs: computeStayUpMs(answers) };
}

function computeStayUpMs({ apps, pods }: MarathonAnswers): number {
  const starts = [
    ...apps.flatMap(({ healthChecks = [], tasks = [] }) =>
      healthChecks.length > 0 ? [] : tasks.map((task) => task.startedAt),
    ),
    ...pods.flatMap(({ instances }) => instances.map(({ statusSince }) => statusSince)),
  ];
  const latest = starts.reduce((most, start) => Math.max(most, Date.parse(start ?? '') || 0), 0);
  return Math.min(stayUpMs, Math.max(0, latest + stayUpMs - Date.now()));
}
