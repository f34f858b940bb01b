// Runs the page's requests that remove apps or pods from upstream agents through protocols/upstream-removal.ts.
// The server does this, since the page may be closed while an app stops.

import type { IncomingMessage } from 'node:http';
import { entryGraceMs } from '../../protocols/graceful-stops.ts';
import { completePartialUpdate } from '../../protocols/marathon/definition/partial-update.ts';
import type { PodStatus } from '../../protocols/marathon/pods.ts';
import type { AppInfo, DeploymentInfo } from '../../protocols/marathon/types.ts';
import {
  countDesiredInstances,
  definitionOf,
  isPodStatus,
  listAffectedIds,
  listInstances,
  type Workload,
} from '../../protocols/marathon/workload.ts';
import { createRemoval, stopAndClone, trackSubmission, undoStops } from '../../protocols/upstream-removal.ts';
import { poll } from '../../support/async/poll.ts';
import { messageOf } from '../../support/errors.ts';
import { HttpError } from '../../support/http/server.ts';
import { isObject } from '../../support/values/is-object.ts';
import { buildWorkloadPath, ChangeError, sendChange } from './marathon-changes.ts';
import { hasUpstreamAgents, type ServiceCall } from './service-client.ts';
import { type AgentVolume, cloneVolume, fetchVolumes, isAnyInUse, OlderSidecarError } from './sidecar-volumes.ts';
import { fetchJson, type MarathonRelay, sendWithTimeToStop } from './time-to-stop.ts';
import { listAddedIds, planUndo, sendUndo } from './undo-deployment.ts';

/** An app or pod with data to keep, as it was before the stop. */
interface RemovedApp {
  id: string;
  instances: number;
  workload: Workload;
  volumes: AgentVolume[];
  /** Whether it has further volumes on lost nodes. Marathon may then never finish its stop. */
  hasLostVolumes: boolean;
}

interface RemovalPlan {
  apps: RemovedApp[];
  stopQuery: string;
  submit(): Promise<IncomingMessage>;
}

const stopTimeoutMs = 2 * entryGraceMs;
const pollIntervalMs = 250;

/**
 * Sends one of the page's requests to Marathon. Before a removal, it stops the apps and has their volumes cloned.
 * @throws HttpError 409 if the data can't be kept
 */
export async function sendKeepingData(relay: MarathonRelay, url: string, call: ServiceCall): Promise<IncomingMessage> {
  const mayRemove = call.method === 'DELETE' && hasUpstreamAgents(relay.settings);
  const plan = mayRemove ? await planRemoval(relay, new URL(url, 'http://marathon')) : undefined;
  return plan ? runRemoval(relay, plan) : sendWithTimeToStop(relay, url, call);
}

async function runRemoval(relay: MarathonRelay, { apps, stopQuery, submit }: RemovalPlan): Promise<IncomingMessage> {
  const removal = createRemoval<RemovedApp>({
    signal: relay.signal,
    fetchWorkloads: () => fetchWorkloads(relay),
    stopApp: (app) => stopApp(relay, app, stopQuery),
    cloneVolumes: (app) => cloneVolumes(relay, app),
    startApp: ({ instances }, current) => sendScaling(relay, current, instances),
    isRefusal: (error) => error instanceof ChangeError && error.result.status < 500,
  });
  await stopAndClone(removal, apps).catch(async (error: unknown) => {
    const isScaledBack = (await undoStops(removal)).every(({ hasStarted }) => hasStarted);
    throw error instanceof ChangeError ? error : createRefusal(apps, error, isScaledBack);
  });
  return trackSubmission(removal, submit()).finally(() => undoStops(removal));
}

/** @returns undefined if the request removes no data that can be kept */
async function planRemoval(relay: MarathonRelay, url: URL): Promise<RemovalPlan | undefined> {
  const [, kind, id = ''] = /^\/v2\/(apps|pods|deployments)\/+(.+?)\/?$/.exec(decodeURIComponent(url.pathname)) ?? [];
  if (!kind) return undefined;
  if (kind === 'deployments') return planRemovalByUndo(relay, id, url);
  const removed = (await fetchWorkloads(relay)).filter((each) => buildWorkloadPath(each) === `/v2/${kind}/${id}`);
  const [app] = await findAppsWithData(relay, removed);
  if (!app) return undefined;
  const mayBeLockedByStop = app.hasLostVolumes && app.instances > 0;
  const path = url.pathname + (mayBeLockedByStop ? buildForcedQuery(url) : url.search);
  return { apps: [app], stopQuery: url.search, submit: () => sendChange(relay, 'DELETE', path) };
}

async function planRemovalByUndo(relay: MarathonRelay, id: string, url: URL): Promise<RemovalPlan | undefined> {
  // A forced cancellation undoes nothing.
  if (url.searchParams.get('force')?.toLowerCase() === 'true') return undefined;
  const deployment = (await fetchDeployments(relay)).find((each) => each.id === id);
  if (!deployment) return undefined;
  const added = (await fetchWorkloads(relay)).filter((each) => listAddedIds(deployment).includes(each.id));
  const apps = await findAppsWithData(relay, added);
  if (apps.length === 0) return undefined;
  const undo = await planUndo(relay, deployment, added).catch((error: unknown) => {
    throw createRefusal(apps, error, true);
  });
  return { apps, stopQuery: '?force=true', submit: () => sendUndo(relay, undo, buildForcedQuery(url)) };
}

function buildForcedQuery({ searchParams }: URL): string {
  return `?${new URLSearchParams({ ...Object.fromEntries(searchParams), force: 'true' })}`;
}

async function findAppsWithData(relay: MarathonRelay, workloads: readonly Workload[]): Promise<RemovedApp[]> {
  const apps: RemovedApp[] = [];
  for (const workload of workloads.filter(hasPersistentVolume)) {
    const volumes = await fetchVolumes(relay, workload.id).catch((error: unknown) => {
      throw createRefusal([workload], error, true);
    });
    if (volumes.length === 0 || !volumes.every(({ isOnRootDisk }) => isOnRootDisk)) continue;
    const listedIds = listInstances(workload).flatMap((instance) => instance.volumes);
    const hasLostVolumes = listedIds.some((id) => !volumes.some((volume) => volume.id === id));
    apps.push({ id: workload.id, instances: countDesiredInstances(workload), workload, volumes, hasLostVolumes });
  }
  return apps;
}

function hasPersistentVolume(workload: Workload): boolean {
  const volumes = isPodStatus(workload) ? workload.spec.volumes : workload.container?.volumes;
  return volumes?.some((volume) => 'persistent' in volume) ?? false;
}

async function fetchWorkloads(relay: MarathonRelay): Promise<Workload[]> {
  const { apps } = await fetchJson<{ apps: AppInfo[] }>(relay, '/v2/apps?embed=apps.tasks');
  return [...apps, ...(await fetchJson<PodStatus[]>(relay, '/v2/pods/::status'))];
}

function fetchDeployments(relay: MarathonRelay): Promise<DeploymentInfo[]> {
  return fetchJson(relay, '/v2/deployments');
}

async function sendScaling(relay: MarathonRelay, workload: Workload, instances: number, query = ''): Promise<void> {
  const fields = isPodStatus(workload)
    ? { ...workload.spec, scaling: { ...workload.spec.scaling, instances } }
    : completePartialUpdate(workload, { instances });
  (await sendChange(relay, 'PUT', buildWorkloadPath(workload) + query, fields)).resume();
}

async function stopApp(relay: MarathonRelay, app: RemovedApp, query: string): Promise<void> {
  await sendScaling(relay, app.workload, 0, query);
  const isLocked = async () => (await fetchDeployments(relay)).flatMap(listAffectedIds).includes(app.id);
  if (!app.hasLostVolumes) await waitWhileStopping(relay, isLocked);
  await waitWhileStopping(relay, () => isAnyInUse(relay, app.volumes));
}

async function waitWhileStopping({ signal }: MarathonRelay, isStopping: () => Promise<boolean>): Promise<void> {
  const limits = { timeoutMs: stopTimeoutMs, intervalMs: pollIntervalMs, signal };
  if (await poll(isStopping, { ...limits, until: (value) => !value }))
    throw new Error(`it hasn't stopped after ${stopTimeoutMs / 1000} s`);
}

async function cloneVolumes(relay: MarathonRelay, app: RemovedApp): Promise<void> {
  // An app that was still starting may have got further volumes.
  const found = [...app.volumes, ...(await fetchVolumes(relay, app.id))];
  const volumes = [...new Map(found.map((volume) => [volume.id, volume])).values()];
  await waitWhileStopping(relay, () => isAnyInUse(relay, volumes));
  const definition = { ...definitionOf(app.workload), tasks: undefined };
  const note = { removedAt: relay.clock.now(), volumes: volumes.length, definition };
  for (const volume of volumes) await cloneVolume(relay, volume, note);
}

/** The page would take a server error for a lost response. */
function createRefusal(apps: readonly { id: string }[], cause: unknown, isScaledBack: boolean): HttpError {
  const ids = apps.map(({ id }) => id);
  const body = cause instanceof HttpError ? cause.result.body : undefined;
  const reason = isObject(body) ? body.message : messageOf(cause);
  const nextStep = cause instanceof OlderSidecarError ? 'Upgrade the node with `devcluster up`' : 'Try again';
  const commands = ids.map((id) => `\`devcluster remove ${id}\``).join(' and ');
  return new HttpError(409, {
    message: `Nothing was removed, since the data of ${ids.join(', ')} isn't ready for the trash: ${reason}`,
    hint: `It keeps its data${isScaledBack ? '' : ', but may be left stopped'}. ${nextStep}, or run ${commands}.`,
  });
}
