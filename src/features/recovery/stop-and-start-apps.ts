// Stops the apps whose volumes are copied, and starts them again.

import { selectGraceMs } from '#protocols/devcluster/graceful-stops';
import { listAffectedIds } from '#protocols/marathon/workload';
import { poll } from '#support/async/poll';
import { settleAll } from '#support/async/promises';
import { adaptCommands } from '#support/command-lines';
import { DevclusterError } from '#support/errors';
import { fallBackTo } from '#support/ignored-errors';
import { runStep } from '#support/steps/run-steps';
import { sameJson } from '#support/values/same-json';
import { listAgents } from '../../cluster/data/agents/choose.ts';
import { isStillStopped, type Journal } from '../../cluster/state/snapshot-journal.ts';
import { isPod, withInstances } from '../definitions/definition.ts';
import type { WorkloadDefinition } from '../definitions/shape.ts';
import { recordBaselines } from '../outdated/find.ts';
import { type ChangeRequest, emptyChange } from '../rollout/change.ts';
import { runDeployment } from '../rollout/run-deployment.ts';
import { asInterim, planScaling } from '../rollout/scaling.ts';
import { submitWhenUnlocked } from '../rollout/submit-when-unlocked.ts';
import type { StoppingApp } from '../volumes/grace-periods.ts';
import { withGracePeriods } from '../volumes/graceful-stop.ts';
import { assertNoneUnavailable, findNode } from '../volumes/nodes.ts';
import type { ScalableApp } from './inventory.ts';
import {
  fetchApps,
  fetchInventory,
  fetchNodes,
  retryDuringTakeover,
  type Session,
  withoutInterrupts,
} from './session.ts';

const listIds = (apps: readonly { id: string }[]) => apps.map(({ id }) => id);

/** Waits until no other command deploys any of the apps. A deployment that nobody waits for is cancelled later. */
export async function waitForOtherDeployments(session: Session, ids: readonly string[]): Promise<void> {
  const { marathon, ownDeployments } = session.destination;
  let hasNoted = false;
  await pollUntilNone(session, 'is still being deployed by another command', async () => {
    const awaited = (await marathon.deployments()).filter(({ id }) => !ownDeployments.isAbandoned(id));
    const busyIds = ids.filter((id) => awaited.flatMap(listAffectedIds).includes(id));
    if (busyIds.length > 0 && !hasNoted)
      session.context.progress.note(`waiting for the deployment of ${busyIds.join(', ')}`);
    hasNoted ||= busyIds.length > 0;
    return busyIds;
  });
}

/**
 * Scales the apps to 0 together, and waits until no task uses their volumes. Their tasks get the time to write their
 * data, and there is a warning for each app that had to be killed all the same.
 * @returns the journal with these apps
 */
export async function stopApps(session: Session, journal: Journal, apps: readonly StoppingApp[]): Promise<Journal> {
  const { context } = session;
  context.signal.throwIfAborted();
  // Copying the data may have taken long, so the apps are read again.
  const before = await fetchApps(session);
  const current = apps.map(({ id }) => before.get(id) ?? throwChangedError(id));
  const journalApps = current.map(({ id, instances }) => ({ id, instances }));
  session.journal.write({ ...journal, apps: journalApps });
  const running = current.filter(({ instances }) => instances > 0);
  const stop = async () => {
    const deployments = await settleAll(running.map((app) => submitChange(session, asInterim(planScaling(app, 0)))));
    await waitUntilStopped(session, apps, deployments);
  };
  const title = running.length > 0 ? `stop ${listIds(running).join(', ')}` : undefined;
  await runStep(context.progress, title, () => withGracePeriods(session, apps, stop), { signal: context.signal });
  const after = await fetchApps(session);
  const stopped = {
    ...journal,
    apps: journalApps.map((app) => ({ ...app, stoppedVersion: after.get(app.id)?.version })),
  };
  for (const app of stopped.apps) if (!isStillStopped(app, after.get(app.id))) throwChangedError(app.id);
  session.journal.write(stopped);
  return stopped;
}

/** The time in which tasks still use their volumes is added to the timeout, as far as it was granted. */
async function waitUntilStopped(
  session: Session,
  apps: readonly StoppingApp[],
  deployments: readonly string[],
): Promise<void> {
  const graceMs = Math.max(0, ...apps.map(({ definition }) => selectGraceMs(definition)));
  const startedAt = performance.now();
  let stoppingMs = 0;
  const listUnstoppedApps = async () => {
    const using = await listAppsUsingVolumes(session, apps);
    if (using.length === 0) return listDeployingApps(session, deployments);
    stoppingMs = Math.min(graceMs, performance.now() - startedAt);
    return using;
  };
  await pollUntilNone(session, "hasn't stopped", listUnstoppedApps, () => stoppingMs);
}

/** @throws DevclusterError if an app's agent is unreachable, since its tasks can't end then */
async function listAppsUsingVolumes(session: Session, apps: readonly StoppingApp[]): Promise<string[]> {
  const nodes = await fetchNodes(session);
  const isUnavailable = ({ holders }: StoppingApp) =>
    holders.some(({ node }) => findNode(nodes, node).state !== 'ready');
  assertNoneUnavailable(listIds(apps.filter(isUnavailable)), nodes);
  const usedIds = nodes.flatMap(({ volumes }) => listIds(volumes.filter(({ isInUse }) => isInUse)));
  const using = apps.filter(({ holders }) =>
    holders.some(({ volumes }) => volumes.some(({ id }) => usedIds.includes(id))),
  );
  return listIds(using);
}

/** Until its deployment has ended, a task that Marathon has just launched may still reach its agent. */
async function listDeployingApps(session: Session, deployments: readonly string[]): Promise<string[]> {
  const running = await retryDuringTakeover(session, () => session.destination.marathon.deployments());
  return running.filter(({ id }) => deployments.includes(id)).flatMap(listAffectedIds);
}

/** @param problem follows the names of the remaining apps in the error */
async function pollUntilNone(
  { context, destination, options }: Session,
  problem: string,
  listApps: () => Promise<string[]>,
  countExtraMs = () => 0,
): Promise<void> {
  const deadline = performance.now() + options.timeoutSeconds * 1000;
  const intervalMs = listAgents(destination.cluster)[0]?.pollIntervalMs ?? 100;
  const until = (ids: string[]) => ids.length === 0 || performance.now() >= deadline + countExtraMs();
  const apps = await poll(listApps, { until, timeoutMs: Infinity, intervalMs, signal: context.signal });
  if (apps.length === 0) return;
  const seconds = options.timeoutSeconds + Math.round(countExtraMs() / 1000);
  throw new DevclusterError('deployment', 'DEPLOYMENT_TIMEOUT', `${apps.join(', ')} ${problem} after ${seconds} s`, {
    hint: adaptCommands`\`devcluster apps\` says why. To wait longer, use ${options.timeoutSetting ?? '--timeout'}.`,
  });
}

/**
 * Ctrl-C doesn't end the request, since the step that undoes it must see its effect.
 * @returns the deployment's id
 */
export async function submitChange(session: Session, change: ChangeRequest): Promise<string> {
  // A start after Ctrl-C has to outlast the stop that it cancels.
  const submit = (deadline: number) =>
    submitWhenUnlocked(session.destination, change, session.options.force, {
      deadline,
      waitForVolumes: (wait) => wait({}),
    });
  return (await retryDuringTakeover(withoutInterrupts(session), submit)).deploymentId;
}

/** An app that is as the command has left it. */
export interface StoppedApp {
  app: ScalableApp;
  /** How many instances it had. */
  instances: number;
  /** Is set if a restore changes its labels. */
  labels: Record<string, string> | undefined;
}

export async function findStoppedApps(session: Session, { apps, swap }: Journal): Promise<StoppedApp[]> {
  const current = apps.length > 0 ? await fetchApps(session) : new Map<string, ScalableApp>();
  return apps
    .filter((app) => isStillStopped(app, current.get(app.id)))
    .map(({ id, instances }) => ({ app: current.get(id)!, instances, labels: swap?.labels[id] }));
}

/** Returns the change that scales an app or pod, and gives it the fields in which `desired` differs. */
export function planEdit(app: ScalableApp, desired: WorkloadDefinition, instances: number): ChangeRequest {
  const present: Readonly<Record<string, unknown>> = app.definition;
  const changed = Object.entries(desired).filter(([field, value]) => !sameJson(value, present[field]));
  if (changed.length === 0) return planScaling(app, instances);
  if (isPod(desired)) return { kind: 'putPod', pod: withInstances(desired, instances) };
  return { kind: 'patchApp', id: app.id, fields: { ...Object.fromEntries(changed), instances } };
}

/**
 * Scales the apps back, without waiting for their tasks.
 * @param definitions the definitions with which they start, by id, if a restore changes those
 * @returns the ids of the apps that get instances
 */
export async function startApps(
  session: Session,
  stopped: readonly StoppedApp[],
  definitions?: ReadonlyMap<string, WorkloadDefinition>,
): Promise<string[]> {
  const changes = stopped.map(({ app, instances }) =>
    planEdit(app, definitions?.get(app.id) ?? app.definition, instances),
  );
  await settleAll(changes.filter((change) => change !== emptyChange).map((change) => submitChange(session, change)));
  return stopped.flatMap(({ app, instances }) => (instances > 0 ? app.id : []));
}

/** Waits until apps that were started run and are healthy. @throws DevclusterError with the reason if they don't */
export async function waitUntilRunning(session: Session, apps: readonly string[]): Promise<void> {
  if (apps.length === 0) return;
  const { context, destination, options } = session;
  await assertVolumesAreReachable(session, apps);
  const deployment = { title: `start ${apps.join(', ')}`, apps, change: emptyChange };
  // A brief progress drops the line of an empty change, but this one stands for the start of the apps.
  const verbose = { ...context, progress: { ...context.progress, isBrief: false } };
  await runDeployment(verbose, destination, deployment, options).catch(async (error: unknown) => {
    await assertVolumesAreReachable(session, apps);
    throw error;
  });
  await recordBaselines(context, destination.cluster);
}

/** An instance can only start on the node of its volumes, so waiting doesn't help while that node is down. */
async function assertVolumesAreReachable(session: Session, apps: readonly string[]): Promise<void> {
  const inventory = await fetchInventory(session).catch(fallBackTo(undefined));
  if (!inventory) return;
  const unavailable = inventory.unavailable.filter((id) => apps.includes(id));
  assertNoneUnavailable(unavailable, inventory.nodes);
}

export function throwChangedError(app: string): never {
  throw new DevclusterError('conflict', 'VOLUMES_DIFFER', `Somebody has changed ${app} meanwhile`, {
    hint: 'Run the command again.',
  });
}
