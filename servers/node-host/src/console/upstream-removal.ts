// Supplies the console's requests and messages to the steps of #protocols/operations/upstream-removal.

import type { IncomingMessage } from 'node:http';
import { entryGraceMs } from '#protocols/devcluster/graceful-stops';
import { completePartialUpdate } from '#protocols/marathon/definition/partial-update';
import {
  countDesiredInstances,
  declaresPersistentVolume,
  definitionOf,
  isPodStatus,
  listInstances,
  type Workload,
} from '#protocols/marathon/workload';
import { type RemovalEffects, removeKeepingData } from '#protocols/operations/upstream-removal';
import { messageOf } from '#support/errors';
import { HttpError } from '#support/http/server';
import { isObject } from '#support/values/is-object';
import type { ChangeScope, PageChange } from './change-scope.ts';
import {
  buildWorkloadPath,
  ChangeError,
  fetchWorkloads,
  type MarathonRelay,
  sendChange,
  waitForDeployments,
} from './marathon-relay.ts';
import { type AgentVolume, cloneVolume, fetchVolumes } from './sidecar-volumes.ts';
import { planUndo, sendUndo } from './undo-deployment.ts';

/** An app or pod with data to keep, as it was before the stop. */
interface RemovedApp {
  id: string;
  instances: number;
  workload: Workload;
  volumes: AgentVolume[];
  /** Whether it has further volumes on lost nodes. Marathon may then never finish its stop. */
  hasLostVolumes: boolean;
}

const stopTimeoutMs = 2 * entryGraceMs;

/** @throws HttpError 409 if the data can't be kept */
export async function sendRemoval(
  relay: MarathonRelay,
  { method, url, json }: PageChange,
  { undone, removed = [] }: ChangeScope,
  apps: readonly RemovedApp[],
): Promise<IncomingMessage> {
  const undo =
    undone &&
    (await planUndo(relay, undone).catch((error: unknown) => {
      throw createRefusal(apps, error, true);
    }));
  const forcedQuery = `?${new URLSearchParams({ ...Object.fromEntries(url.searchParams), force: 'true' })}`;
  const mayBeLockedByStop = apps.some(({ hasLostVolumes, instances }) => hasLostVolumes && instances > 0);
  const path = url.pathname + (mayBeLockedByStop ? forcedQuery : url.search);
  const effects: RemovalEffects<RemovedApp> = {
    signal: relay.signal,
    fetchWorkloads: () => fetchWorkloads(relay),
    stopApp: (app) => stopApp(relay, app, undo ? '?force=true' : url.search),
    cloneVolumes: (app) => cloneVolumes(relay, app),
    startApp: ({ instances }, current) => sendScaling(relay, current, instances),
  };
  const outcome = await removeKeepingData(effects, apps, (track) =>
    track(undo ? sendUndo(relay, undo, removed, forcedQuery) : sendChange(relay, method, path, json)),
  );
  if ('result' in outcome) return outcome.result;
  const { error, wasSent, stops } = outcome;
  const isScaledBack = stops.every(({ hasStarted }) => hasStarted);
  throw wasSent || error instanceof ChangeError ? error : createRefusal(apps, error, isScaledBack);
}

export async function findAppsWithData(relay: MarathonRelay, workloads: readonly Workload[]): Promise<RemovedApp[]> {
  const apps: RemovedApp[] = [];
  for (const workload of workloads.filter((each) => declaresPersistentVolume(definitionOf(each)))) {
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

async function sendScaling(relay: MarathonRelay, workload: Workload, instances: number, query = ''): Promise<void> {
  const fields = isPodStatus(workload)
    ? { ...workload.spec, scaling: { ...workload.spec.scaling, instances } }
    : completePartialUpdate(workload, { instances });
  (await sendChange(relay, 'PUT', buildWorkloadPath(workload) + query, fields)).resume();
}

async function stopApp(relay: MarathonRelay, app: RemovedApp, query: string): Promise<void> {
  await sendScaling(relay, app.workload, 0, query);
  if (!app.hasLostVolumes && !(await waitForDeployments(relay, [app.id], stopTimeoutMs)))
    throw new Error(`it hasn't stopped after ${stopTimeoutMs / 1000} s`);
}

async function cloneVolumes(relay: MarathonRelay, app: RemovedApp): Promise<void> {
  // An app that was still starting may have got further volumes.
  const found = [...app.volumes, ...(await fetchVolumes(relay, app.id))];
  const volumes = [...new Map(found.map((volume) => [volume.id, volume])).values()];
  const definition = { ...definitionOf(app.workload), tasks: undefined };
  const note = { removedAt: relay.clock.now(), volumes: volumes.length, definition };
  for (const volume of volumes) await cloneVolume(relay, volume, note, stopTimeoutMs);
}

/** The page would take a server error for a lost response. */
function createRefusal(apps: readonly { id: string }[], cause: unknown, isScaledBack: boolean): HttpError {
  const ids = apps.map(({ id }) => id);
  const body = cause instanceof HttpError ? cause.result.body : undefined;
  const reason = isObject(body) ? body.message : messageOf(cause);
  const commands = ids.map((id) => `\`devcluster remove ${id}\``).join(' and ');
  return new ChangeError(409, {
    message: `Nothing was removed, since the data of ${ids.join(', ')} isn't ready for the trash: ${reason}`,
    hint: `It keeps its data${isScaledBack ? '' : ', but may be left stopped'}. Try again, or run ${commands}.`,
  });
}
