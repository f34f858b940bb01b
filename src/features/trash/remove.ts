/**
 * Runs a change that removes apps or pods so that their data reaches the trash. An embedded agent sees to that itself. On
 * upstream agents, the apps are stopped first, and the sidecars clone their volumes. No step changes a volume, so an
 * interruption leaves at worst a stopped app with all of its data, and needs no journal.
 */

import { fetchDeployedDefinitions, fetchWorkloads } from '../../clients/workloads.ts';
import { cloneVolume, readTrashes } from '../../cluster/data/trash.ts';
import { selectGraceMs } from '../../protocols/graceful-stops.ts';
import { isIdInGroup } from '../../protocols/marathon/definition/path-id.ts';
import { countDesiredInstances, definitionOf, listAffectedIds } from '../../protocols/marathon/workload.ts';
import { graceMs, withDeadline } from '../../support/async/deadline.ts';
import { withResolvers } from '../../support/async/promises.ts';
import { adaptCommands } from '../../support/command-lines.ts';
import { DevclusterError, messageOf, withOutcome } from '../../support/errors.ts';
import { fallBackTo } from '../../support/ignored-errors.ts';
import { runStep } from '../../support/steps/run-steps.ts';
import { runsUpstream } from '../../topology/services.ts';
import { awaitOnInterrupt, type OperationContext } from '../context.ts';
import { type Deployed, type Deployment, type DeployOptions, runDeployment } from '../rollout/run-deployment.ts';
import { asInterim, planScaling } from '../rollout/scaling.ts';
import { locksOf } from '../rollout/submit-when-unlocked.ts';
import type { ClusterDestination, Destination } from '../targets/destination.ts';
import { createNodesDownError } from '../volumes/nodes.ts';
import { describeSpareVolumes } from '../volumes/spare-volumes.ts';
import { listRemovals, listVolumesOf, unreachableNodes } from './content.ts';
import { type CurrentApp, formatNodesDownHint, readCurrent, toCurrentApp } from './internal/restored-app.ts';
import { describeLoss, isRestorable } from './loss.ts';
import { findLosses, type VolumeLoss } from './notices.ts';
import { chooseRemovalTime } from './removals.ts';

export interface RemovalRequest {
  /** The ids of the apps, pods and groups that the deployment removes. */
  roots: readonly string[];
  deployment: Deployment;
  /** What the user was told of the data. The removal fails rather than delete what was promised to the trash. */
  losses: readonly VolumeLoss[];
}

/** An app or pod as it was before the removal. */
type RemovedApp = CurrentApp & { id: string };

interface RemovalRun {
  context: OperationContext;
  destination: ClusterDestination;
  options: DeployOptions;
  /** The apps and groups that are changed once the volumes are cloned. */
  laterApps: readonly string[];
  /** All steps share the timeout. The deadline is on the clock of `performance.now()`. */
  deadline: number;
  /** The apps that this run may have scaled to 0. */
  scaled: Set<RemovedApp>;
  /** Those of them that a failure starts again. */
  restartable: Set<RemovedApp>;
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
  const run = createRun(context, { ...destination, cluster }, options, [...request.roots, ...request.deployment.apps]);
  const before = options.rollback ? await fetchDeployedDefinitions(destination.marathon) : [];
  const apps = await findAppsToStop(run, request.roots, losses);
  await awaitOnInterrupt(context, undoOnFailure(run, stopAndClone(run, apps, losses)));
  const stoppedApps = new Map([...before].filter(([id]) => apps.some((app) => app.id === id)));
  const accepted = withResolvers<void>();
  const deployment = { ...request.deployment, stoppedApps, rollbackTimeoutSeconds: options.timeoutSeconds };
  const deploying = undoOnFailure(run, submitRemoval(run, deployment, accepted.resolve));
  // Until Marathon has the change, which may follow a long pull, Ctrl-C has to start the apps again.
  await awaitOnInterrupt(context, Promise.race([accepted.promise, deploying]));
  const deployed = await deploying;
  // Nothing is sent if another command came first while an image was pulled.
  if (run.scaled.size > 0) context.progress.warn(await undoStops(run));
  for (const app of apps) context.interruptMessages?.delete(describeStoppedApp(app));
  return deployed;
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
  if (!cluster || !context.clonesRemovedVolumes || !runsUpstream(cluster.plan, 'mesos-agent')) return [];
  const run = createRun(context, { ...destination, cluster }, { timeoutSeconds, force: true }, laterApps);
  try {
    const allLosses = await findLosses(context, destination, roots, { wait: true });
    for (const loss of allLosses) if (!isRestorable(loss)) context.progress.warn(describeLoss(loss));
    const losses = allLosses.filter(({ needsClones }) => needsClones);
    if (losses.length > 0) await stopAndClone(run, await findAppsToStop(run, roots, losses), losses);
    return losses.flatMap(({ volumes }) => volumes);
  } catch (error) {
    context.signal.throwIfAborted();
    // The later lines are advice for a removal that has been given up.
    const [reason] = messageOf(error).split('\n');
    context.progress.warn(`The data of ${roots.join(', ')} may be deleted instead of moving to the trash: ${reason}`);
    return [];
  } finally {
    forgetStops(run);
  }
}

function createRun(
  context: OperationContext,
  destination: ClusterDestination,
  options: DeployOptions,
  laterApps: readonly string[],
): RemovalRun {
  const deadline = performance.now() + options.timeoutSeconds * 1000;
  return { context, destination, options, laterApps, deadline, scaled: new Set(), restartable: new Set() };
}

async function stopAndClone(
  run: RemovalRun,
  apps: readonly RemovedApp[],
  losses: readonly VolumeLoss[],
): Promise<void> {
  for (const app of apps.filter(({ instances }) => instances > 0)) await stopApp(run, app);
  run.context.signal.throwIfAborted();
  await cloneStoppedApps(run, apps, losses);
  run.context.signal.throwIfAborted();
}

async function undoOnFailure<T>(run: RemovalRun, steps: Promise<T>): Promise<T> {
  try {
    return await steps;
  } catch (error) {
    if (run.scaled.size === 0) throw error;
    const outcome = await undoStops(run);
    if (!run.context.signal.aborted) throw withOutcome(error, outcome);
    run.context.progress.warn(outcome);
    throw error;
  }
}

/** @returns a line on each stopped app's state */
async function undoStops(run: RemovalRun): Promise<string> {
  const outcomes = await Promise.all([...run.scaled].map((app) => undoStop(run, app)));
  forgetStops(run);
  return outcomes.join('\n');
}

function forgetStops({ context, scaled }: RemovalRun): void {
  for (const app of scaled) context.interruptMessages?.delete(describeStoppedApp(app));
  scaled.clear();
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
    workloads.filter((each) => each.id === id).map((each) => ({ ...toCurrentApp(each), id })),
  );
}

/** Ctrl-C waits for the stop, since the app can only be started safely once its tasks have ended. */
async function stopApp(run: RemovalRun, app: RemovedApp): Promise<void> {
  run.context.signal.throwIfAborted();
  const context = ignoreInterrupts(run.context);
  const stop = { title: `stop ${app.id}`, apps: [], laterApps: run.laterApps, change: asInterim(planScaling(app, 0)) };
  const startedAt = performance.now();
  run.scaled.add(app);
  context.interruptMessages?.add(describeStoppedApp(app));
  try {
    await runDeployment(context, run.destination, stop, {
      ...limitToDeadline(run),
      rollback: false,
      watch: undefined,
      throwsIfReplaced: true,
    });
  } catch (error) {
    if (locksOf(error).length === 0) throw withWayOut(error);
    run.scaled.delete(app);
    throw error;
  }
  run.restartable.add(app);
  // The time that tasks get to stop must not use up the user's timeout.
  run.deadline += Math.min(performance.now() - startedAt, selectGraceMs(app.definition));
}

async function cloneStoppedApps(run: RemovalRun, apps: readonly RemovedApp[], losses: readonly VolumeLoss[]) {
  const versions = await fetchStoppedVersions(run, apps);
  for (const app of apps) {
    const loss = losses.find((each) => each.app === app.id);
    if (!loss) continue;
    const timeoutMs = limitToDeadline(run).timeoutSeconds * 1000;
    const deadline = performance.now() + timeoutMs + graceMs;
    await runStep(run.context.progress, `keep the data of ${app.id}`, () =>
      withDeadline(cloneVolumes(run, app, loss, timeoutMs), deadline, () => createTimeoutError(run, app)),
    ).catch((error: unknown) => {
      run.context.signal.throwIfAborted();
      throw withWayOut(error);
    });
  }
  // A start would have outdated the clones.
  const laterVersions = await fetchStoppedVersions(run, apps);
  const changed = apps.find(({ id }) => !versions.has(id) || laterVersions.get(id) !== versions.get(id));
  if (!changed) return;
  run.scaled.delete(changed);
  throw new DevclusterError('conflict', 'VOLUMES_DIFFER', `Somebody has changed ${changed.id} meanwhile`, {
    hint: 'Run the command again.',
  });
}

/** Returns the version of each of these apps that has 0 instances. */
async function fetchStoppedVersions(run: RemovalRun, apps: readonly RemovedApp[]): Promise<Map<string, string>> {
  const workloads = await fetchWorkloads(run.destination.marathon);
  const stopped = workloads.filter(
    (each) => apps.some(({ id }) => id === each.id) && countDesiredInstances(each) === 0,
  );
  return new Map(stopped.map((each) => [each.id, definitionOf(each).version]));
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
  for (const node of nodes)
    for (const volume of listVolumesOf(id, [node])) await cloneVolume(node, { volume, note }, timeoutMs, signal);
}

function createTimeoutError({ options }: RemovalRun, { id }: RemovedApp): DevclusterError {
  const message = `The data of ${id} isn't ready for the trash after ${options.timeoutSeconds} s`;
  return new DevclusterError('deployment', 'DEPLOYMENT_TIMEOUT', message, { hint: 'To wait longer, use --timeout.' });
}

function withWayOut(error: unknown): unknown {
  return withOutcome(
    error,
    adaptCommands('Nothing was removed. `devcluster remove` with --no-wait skips the trash and deletes the data.'),
  );
}

async function submitRemoval(run: RemovalRun, deployment: Deployment, onAccepted: () => void): Promise<Deployed> {
  let wasSent = false;
  const onSubmit = (submission: Promise<unknown>) => {
    wasSent = true;
    // Once Marathon has stored the change, the apps are removed, even if the rest of it fails.
    submission.then(() => forgetStops(run)).then(onAccepted, fallBackTo(undefined));
  };
  try {
    return await runDeployment(run.context, run.destination, { ...deployment, onSubmit }, limitToDeadline(run));
  } catch (error) {
    // Marathon may have stored the removal. A start would then outdate the clones, or create an empty pod.
    if (wasSent && !isRefusal(error)) run.restartable.clear();
    throw error;
  }
}

function isRefusal(error: unknown): boolean {
  return (
    error instanceof DevclusterError &&
    ['MARATHON_CONFLICT', 'MARATHON_INVALID', 'MARATHON_REFUSED'].includes(error.code)
  );
}

/** Scales an app back if that is safe. @returns a sentence on the app's state */
async function undoStop(run: RemovalRun, app: RemovedApp): Promise<string> {
  const hasStarted = run.restartable.has(app) && (await startAgain(run, app).catch(fallBackTo(false)));
  const warning = describeSpareVolumes(run.destination.cluster.plan, { ...app, holderCount: app.volumes.length });
  const restart = `Marathon starts ${app.id} again${warning ? '' : ', with its data'}.`;
  return [hasStarted ? restart : describeStoppedApp(app), warning].filter(Boolean).join(' ');
}

async function startAgain({ context, destination, options }: RemovalRun, app: RemovedApp): Promise<boolean> {
  const current = await readCurrent(destination, app.id);
  if (current?.instances !== 0) return false;
  const start = { title: `start ${app.id}`, apps: [], change: planScaling(current, app.instances) };
  await runDeployment(ignoreInterrupts(context), destination, start, {
    timeoutSeconds: options.timeoutSeconds,
    wait: false,
  });
  return true;
}

function describeStoppedApp({ id, instances }: RemovedApp): string {
  return adaptCommands`No data of ${id} is lost, but it may be left stopped. \`devcluster scale ${id} ${String(instances)}\` starts it again.`;
}
