/**
 * Runs a change that removes apps or pods so that their data reaches the trash. An embedded agent sees to that itself. On
 * upstream agents, this file supplies a command's effects and messages to the steps of
 * #protocols/operations/upstream-removal.
 */

import { selectGraceMs } from '#protocols/devcluster/graceful-stops';
import { isIdInGroup } from '#protocols/marathon/definition/path-id';
import { listAffectedIds, type Workload } from '#protocols/marathon/workload';
import {
  prepareRemoval,
  type RemovalEffects,
  type RemovalOutcome,
  removeKeepingData,
} from '#protocols/operations/upstream-removal';
import { graceMs, withDeadline } from '#support/async/deadline';
import { adaptCommands } from '#support/command-lines';
import { DevclusterError, messageOf, withOutcome } from '#support/errors';
import { fallBackTo } from '#support/ignored-errors';
import { runStep } from '#support/steps/run-steps';
import { fetchWorkloads } from '../../clients/workloads.ts';
import { deletesDestroyedVolumes, listAgents } from '../../cluster/data/agents/choose.ts';
import { readTrashes } from '../../cluster/data/trash.ts';
import { awaitOnInterrupt, type OperationContext } from '../context.ts';
import { type Deployed, type Deployment, type DeployOptions, runDeployment } from '../rollout/run-deployment.ts';
import { asInterim, planScaling } from '../rollout/scaling.ts';
import { locksOf } from '../rollout/submit-when-unlocked.ts';
import type { ClusterDestination, Destination } from '../targets/destination.ts';
import { createNodesDownError, findNode } from '../volumes/nodes.ts';
import { describeSpareVolumes } from '../volumes/spare-volumes.ts';
import { listRemovals, listVolumesOf, unreachableNodes } from './content.ts';
import { type CurrentApp, formatNodesDownHint, toCurrentApp } from './internal/restored-app.ts';
import { describeLoss, isRestorable } from './loss.ts';
import { findLosses, type VolumeLoss } from './notices.ts';
import { chooseRemovalTime } from './removals.ts';

export interface RemovalRequest {
  /** The ids of the apps, pods and groups that the deployment removes. */
  roots: readonly string[];
  deployment: Deployment;
  /** What the user was told of the data. Without --no-wait, the removal fails rather than delete what was promised to the trash. */
  losses: readonly VolumeLoss[];
}

/** An app or pod as it was before the removal. */
interface RemovedApp extends CurrentApp {
  id: string;
  loss: VolumeLoss | undefined;
}

interface RemovalRun {
  context: OperationContext;
  destination: ClusterDestination;
  options: DeployOptions;
  /** The apps and groups that are changed once the volumes are cloned. */
  laterApps: readonly string[];
  /** All steps share the timeout. The deadline is on the clock of `performance.now()`. */
  deadline: number;
  /** Whether the removal goes on, after a warning, if data can't be kept. */
  acceptsLosses: boolean;
  /** What this run has added to the context's messages for Ctrl-C. */
  interruptMessages: string[];
}

/** @throws DevclusterError that says what has become of the apps that were stopped */
export async function runRemoval(
  context: OperationContext,
  destination: Destination,
  request: RemovalRequest,
  options: DeployOptions,
): Promise<Deployed> {
  const { cluster } = destination;
  const losses = request.losses.filter(({ needsClones }) => needsClones);
  if (!cluster || losses.length === 0) return runDeployment(context, destination, request.deployment, options);
  const laterApps = [...request.roots, ...request.deployment.apps];
  // --no-wait removes an app in any state, since it is the way out if a full disk prevents a clone.
  const acceptsLosses = options.wait === false;
  const run = createRun({ context, destination: { ...destination, cluster }, options, laterApps, acceptsLosses });
  const apps = await findAppsToStop(run, request.roots, losses);
  const accepted = Promise.withResolvers<void>();
  const removing = removeKeepingData(createEffects(run), apps, (track) => {
    // Once Marathon has stored the change, the apps are removed, even if the rest of it fails.
    const onSubmit = (submission: Promise<unknown>) =>
      void track(submission)
        .then(() => clearInterruptMessages(run))
        .then(accepted.resolve, fallBackTo(undefined));
    return runDeployment(context, destination, { ...request.deployment, onSubmit }, limitToDeadline(run));
  }).then((outcome) => reportOutcome(run, outcome));
  // Until Marathon has the change, Ctrl-C has to start the apps again.
  await awaitOnInterrupt(context, Promise.race([accepted.promise, removing]));
  return removing;
}

/**
 * Prepares the new apps of a failed deployment for the trash, before the caller removes them. A failure only causes a
 * warning, since it must not keep the earlier apps from coming back.
 * @returns the ids of the cloned volumes
 */
export async function keepDataOfFailedApps(
  context: OperationContext,
  destination: Destination,
  { roots, laterApps = roots }: { roots: readonly string[]; laterApps?: readonly string[] },
  { timeoutSeconds }: DeployOptions,
): Promise<string[]> {
  const { cluster } = destination;
  if (!cluster || !context.clonesRemovedVolumes || !deletesDestroyedVolumes(cluster)) return [];
  const options = { timeoutSeconds, force: true };
  const run = createRun({ context, destination: { ...destination, cluster }, options, laterApps, acceptsLosses: true });
  try {
    const allLosses = await findLosses(context, destination, roots);
    for (const loss of allLosses) if (!isRestorable(loss)) context.progress.warn(describeLoss(loss));
    const losses = allLosses.filter(({ needsClones }) => needsClones);
    if (losses.length > 0) await prepareRemoval(createEffects(run), await findAppsToStop(run, roots, losses));
    return losses.flatMap(({ volumes }) => volumes);
  } catch (error) {
    context.signal.throwIfAborted();
    context.progress.warn(describeFailedClone(roots, error));
    return [];
  } finally {
    clearInterruptMessages(run);
  }
}

function createRun(request: Omit<RemovalRun, 'deadline' | 'interruptMessages'>): RemovalRun {
  return { ...request, deadline: computeDeadline(request.options), interruptMessages: [] };
}

function createEffects(run: RemovalRun): RemovalEffects<RemovedApp> {
  return {
    signal: run.context.signal,
    fetchWorkloads: () => fetchWorkloads(run.destination.marathon),
    stopApp: (app) => stopApp(run, app),
    cloneVolumes: (app) => runCloneStep(run, app),
    startApp: (app, current) => startApp(run, app, current),
    acceptLoss: (app, error) => acceptLoss(run, app, error),
  };
}

const computeDeadline = ({ timeoutSeconds }: DeployOptions): number => performance.now() + timeoutSeconds * 1000;

/** The user has been warned that such an app loses data. Its volumes on the other nodes are still kept if possible. */
const hasLostVolumes = ({ loss }: RemovedApp): boolean => loss?.outcome === 'unreachable';

function acceptLoss(run: RemovalRun, app: RemovedApp, error: unknown): boolean {
  if (locksOf(error).length > 0 || !(run.acceptsLosses || hasLostVolumes(app))) return false;
  run.context.progress.warn(describeFailedClone([app.id], error));
  // The failed step may have used up the time of the remaining ones.
  run.deadline = computeDeadline(run.options);
  return true;
}

function describeFailedClone(ids: readonly string[], error: unknown): string {
  // The later lines are advice for a removal that has been given up.
  const [reason] = messageOf(error).split('\n');
  return `The data of ${ids.join(', ')} may be deleted instead of moving to the trash: ${reason}`;
}

/** Says what has become of the stopped apps. A success has some too if another command came first. */
function reportOutcome(run: RemovalRun, outcome: RemovalOutcome<RemovedApp, Deployed>): Deployed {
  clearInterruptMessages(run);
  const hasFailed = 'error' in outcome;
  const report = outcome.stops.map(({ app, hasStarted }) => describeUndoneStop(run, app, hasStarted)).join('\n');
  if (report && hasFailed && !run.context.signal.aborted) throw withOutcome(outcome.error, report);
  if (report) run.context.progress.warn(report);
  if (hasFailed) throw outcome.error;
  return outcome.result;
}

function clearInterruptMessages({ context, interruptMessages }: RemovalRun): void {
  for (const message of interruptMessages.splice(0)) context.interruptMessages?.delete(message);
}

function ignoreInterrupts(context: OperationContext): OperationContext {
  return { ...context, signal: new AbortController().signal };
}

function limitToDeadline({ options, deadline }: RemovalRun): DeployOptions {
  const secondsLeft = Math.max(1, Math.ceil((deadline - performance.now()) / 1000));
  return { ...options, timeoutSeconds: Math.min(options.timeoutSeconds, secondsLeft) };
}

/** Locked members of a group come first, even without data, so that Marathon refuses before anything has stopped. */
async function findAppsToStop(
  run: RemovalRun,
  roots: readonly string[],
  losses: readonly VolumeLoss[],
): Promise<RemovedApp[]> {
  const { marathon, ownDeployments } = run.destination;
  const lockedIds = (run.options.force ? [] : await marathon.deployments())
    .filter(({ id }) => !ownDeployments.isAbandoned(id))
    .flatMap(listAffectedIds)
    .filter((id) => roots.some((root) => isIdInGroup(id, root)));
  const workloads = await fetchWorkloads(marathon);
  return [...new Set([...lockedIds, ...losses.map(({ app }) => app)])].flatMap((id) =>
    workloads
      .filter((each) => each.id === id)
      .map((each) => ({ ...toCurrentApp(each), id, loss: losses.find(({ app }) => app === id) })),
  );
}

/** Ctrl-C waits for the stop, since the app can only be started safely once its tasks have ended. */
async function stopApp(run: RemovalRun, app: RemovedApp): Promise<void> {
  const context = ignoreInterrupts(run.context);
  const stop = { title: `stop ${app.id}`, apps: [], laterApps: run.laterApps, change: asInterim(planScaling(app, 0)) };
  const startedAt = performance.now();
  run.interruptMessages.push(describeStoppedApp(app));
  context.interruptMessages?.add(describeStoppedApp(app));
  const stopped = await runDeployment(context, run.destination, stop, {
    ...limitToDeadline(run),
    // Marathon may wait for a lost node forever. A clone waits for its own volume's task in any case.
    wait: !hasLostVolumes(app),
    throwsIfReplaced: true,
  }).catch((error: unknown) => {
    throw locksOf(error).length > 0 ? error : withWayOut(error);
  });
  if ('deploymentId' in stopped) run.destination.ownDeployments.leave(stopped.deploymentId);
  // The time that tasks get to stop must not use up the user's timeout.
  run.deadline += Math.min(performance.now() - startedAt, selectGraceMs(app.definition));
}

async function runCloneStep(run: RemovalRun, app: RemovedApp): Promise<void> {
  const { loss } = app;
  if (!loss) return;
  const timeoutMs = limitToDeadline(run).timeoutSeconds * 1000;
  const deadline = performance.now() + timeoutMs + graceMs;
  await runStep(run.context.progress, `keep the data of ${app.id}`, () =>
    withDeadline(cloneVolumes(run, app, loss, timeoutMs), deadline, () => createTimeoutError(run, app)),
  ).catch((error: unknown) => {
    throw withWayOut(error);
  });
}

async function cloneVolumes(run: RemovalRun, { id, definition }: RemovedApp, loss: VolumeLoss, timeoutMs: number) {
  const { signal } = run.context;
  const nodes = await readTrashes(run.destination.cluster, signal);
  const volumes = listVolumesOf(id, nodes);
  const unreachable = unreachableNodes({ nodes });
  if (unreachable.length > 0 && loss.volumes.some((volume) => !volumes.includes(volume)))
    throw createNodesDownError(`The data of ${id}`, unreachable, formatNodesDownHint());
  const removedAt = chooseRemovalTime(id, listRemovals(nodes), Date.now());
  const note = { removedAt, volumes: volumes.length, definition };
  for (const agent of listAgents(run.destination.cluster, signal))
    for (const volume of listVolumesOf(id, [findNode(nodes, agent.node.name)]))
      await agent.cloneVolume({ volume, note }, timeoutMs);
}

function createTimeoutError({ options }: RemovalRun, { id }: RemovedApp): DevclusterError {
  const message = `The data of ${id} isn't ready for the trash after ${options.timeoutSeconds} s`;
  return new DevclusterError('deployment', 'DEPLOYMENT_TIMEOUT', message, { hint: 'To wait longer, use --timeout.' });
}

function withWayOut(error: unknown): unknown {
  return withOutcome(
    error,
    adaptCommands('Nothing was removed. `devcluster remove` with --no-wait goes on even if that deletes the data.'),
  );
}

function describeUndoneStop(run: RemovalRun, app: RemovedApp, hasStarted: boolean): string {
  const warning = describeSpareVolumes(run.destination.cluster.plan, { ...app, holderCount: app.volumes.length });
  const restart = `Marathon starts ${app.id} again${warning ? '' : ', with its data'}.`;
  return [hasStarted ? restart : describeStoppedApp(app), warning].filter(Boolean).join(' ');
}

async function startApp(
  { context, destination, options }: RemovalRun,
  app: RemovedApp,
  current: Workload,
): Promise<void> {
  const start = { title: `start ${app.id}`, apps: [], change: planScaling(toCurrentApp(current), app.instances) };
  await runDeployment(ignoreInterrupts(context), destination, start, {
    timeoutSeconds: options.timeoutSeconds,
    wait: false,
  });
}

function describeStoppedApp({ id, instances }: RemovedApp): string {
  return adaptCommands`No data of ${id} is lost, but it may be left stopped. \`devcluster scale ${id} ${String(instances)}\` starts it again.`;
}
