// The steps of `up` that make the running cluster match its stored plan.

import { trace } from '#support/logging/trace';
import type { UnitStatus } from '../../runtime/types.ts';
import { findStartActions, resumeUnknownHosts, runStartActions, type StartAction } from '../nodes/start-actions.ts';
import { createNodeStopRun, stopIfIncompatible, stopUnit } from '../nodes/stop-nodes.ts';
import { analyzeStartup, collectStartupTimings, formatStartupReport } from '../readiness/startup-report.ts';
import type { Leaders } from '../readiness/state.ts';
import { buildWaitOptions, startAndWait } from '../readiness/wait.ts';
import type { PlannedCluster } from './plan.ts';
import { pullImages } from './pull-images.ts';
import { findUnitsToRestart, runRollingRestart, type UnitRestart, withoutSteps } from './rolling-restart.ts';
import { measureStop, type UpRun } from './run.ts';

/** How the running cluster differs from its plan, and how far its start has come. The steps below fill it in. */
export interface Startup {
  /** What has to be started, resumed or reconnected. */
  actions: readonly StartAction[];
  /** The running units that have to be restarted. */
  restarts: readonly UnitRestart[];
  /** The ids of outdated units that run a newer devcluster, and are left for that version's next `up`. */
  deferredUnits: readonly string[];
  /** The actions that weren't carried out along with the restarts. */
  remainingActions: readonly StartAction[];
  /** Whether the router of an existing, isolated cluster didn't run, or had another list. */
  wasRouterOutOfOrder?: boolean;
  /** Whether all nodes were stopped, since one of them was incompatible. */
  wereAllStopped?: boolean;
  leaders: Leaders;
}

export function createStartup(): Startup {
  return { actions: [], restarts: [], deferredUnits: [], remainingActions: [], leaders: {} };
}

/** An existing router gets its new list before the plan is stored, so that the record never claims a list that isn't in force. */
export async function updateRouter(
  { previous }: UpRun,
  { record, runtime }: PlannedCluster,
  startup: Startup,
): Promise<void> {
  const { router } = record.plan;
  if (!router) return;
  const before = previous?.plan?.router && (await runtime.docker?.inspectRouter(router));
  if (before)
    startup.wasRouterOutOfOrder = before.state !== 'running' || String(before.allowed) !== String(router.allowed);
  // A router may also have outlasted its cluster's record.
  await runtime.docker?.updateRouter(record.plan);
}

export async function pullMissingImages(
  { context, options, timings }: UpRun,
  { record, runtime }: PlannedCluster,
): Promise<void> {
  timings.pullSeconds = await pullImages(context, runtime, record, options.pull);
  timings.imagesMs = performance.now();
}

export async function findPendingWork(run: UpRun, cluster: PlannedCluster, startup: Startup): Promise<void> {
  const { plan, outdatedUnits } = cluster.record;
  const statuses = await inspectAfterStoppingIncompatibleNodes(run, cluster, startup);
  const { restarts, unitsOfNewerBuild } = findUnitsToRestart(plan, statuses, outdatedUnits);
  const deferredUnits = outdatedUnits.filter((id) => unitsOfNewerBuild.includes(id));
  if (deferredUnits.length > 0)
    run.context.progress.note(`${deferredUnits.join(', ')} of a newer devcluster: changed by its next \`up\``);
  startup.actions = findStartActions(plan.nodes, statuses);
  startup.restarts = restarts;
  startup.deferredUnits = deferredUnits;
}

/**
 * Stops the nodes if any of them is incompatible, and returns the units' state after that. A cluster without a
 * previous plan has no units yet, so the runtime isn't queried.
 */
async function inspectAfterStoppingIncompatibleNodes(
  run: UpRun,
  { record, runtime }: PlannedCluster,
  startup: Startup,
): Promise<UnitStatus[]> {
  const { context, previous } = run;
  if (!previous?.plan) return [];
  await resumeUnknownHosts({ record: { ...previous, plan: record.plan }, runtime }, record.plan.nodes, context.signal);
  const statuses = await runtime.inspect(record.plan);
  const stopRun = createNodeStopRun(context, runtime, { ...record, plan: previous.plan });
  startup.wereAllStopped = await measureStop(run, () => stopIfIncompatible(stopRun, statuses));
  return startup.wereAllStopped ? runtime.inspect(record.plan) : statuses;
}

/** Restarts units one at a time. The record is updated after each, so that an interrupted `up` can be continued. */
export async function restartOutdatedUnits(run: UpRun, cluster: PlannedCluster, startup: Startup): Promise<void> {
  const waitOptions = buildWaitOptions(run.context, cluster, run.options.loaded.givenTimeout);
  const stillOutdated = new Set(cluster.record.outdatedUnits);
  const stopRun = createNodeStopRun(run.context, cluster.runtime, cluster.record);
  startup.remainingActions = await runRollingRestart(startup.restarts, startup.actions, waitOptions, {
    stop: (unit) => measureStop(run, () => stopUnit(stopRun, unit)),
    async onRestarted({ id }) {
      stillOutdated.delete(id);
      await run.context.records.write({ ...cluster.record, outdatedUnits: [...stillOutdated] });
      run.timings.imagesMs = performance.now();
    },
  });
}

/** Starts what doesn't run, and waits for all services. If nothing was down, the user sees no progress steps. */
export async function startAndWaitUntilReady(run: UpRun, cluster: PlannedCluster, startup: Startup): Promise<void> {
  const { progress, signal } = run.context;
  const { plan } = cluster.record;
  const wasAnythingDown = startup.actions.length > 0;
  const options = {
    ...buildWaitOptions(run.context, cluster, run.options.loaded.givenTimeout),
    nodes: plan.nodes,
    progress: wasAnythingDown ? progress : withoutSteps(progress),
  };
  const { imagesMs } = run.timings;
  let firstStartMs = imagesMs;
  const unitStartsMs = new Map<string, number>();

  const { leaders, checks } = await startAndWait(options, (runtime) => {
    const startedMs = performance.now();
    return runStartActions(runtime, plan, startup.remainingActions, {
      signal,
      onBeforeStart() {
        firstStartMs = performance.now();
      },
      onStarted({ id }) {
        unitStartsMs.set(id, performance.now());
        progress.detail(`${id} was started after ${((performance.now() - startedMs) / 1000).toFixed(2)} s`);
      },
    });
  });
  trace('ready');

  if (wasAnythingDown) {
    const services = collectStartupTimings(checks, unitStartsMs);
    const breakdown = analyzeStartup({ imagesMs, firstStartMs, readyMs: performance.now(), services });
    for (const line of formatStartupReport(breakdown)) progress.detail(line);
  }
  startup.leaders = leaders;
}
