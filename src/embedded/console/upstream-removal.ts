// Removes an app or pod from upstream agents so that its data reaches the trash, by the steps of features/trash/remove.ts.
// The server does this, since the page may be closed while the app stops.
import type { IncomingMessage } from 'node:http';
import { entryGraceMs } from '../../protocols/graceful-stops.ts';
import { fromSafePath } from '../../protocols/marathon/definition/path-id.ts';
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
import { unsupportedAgentStatus } from '../../protocols/sidecar.ts';
import { clonesPath } from '../../protocols/trash.ts';
import { type ListedVolume, type VolumeList, volumesPath } from '../../protocols/volumes.ts';
import { poll } from '../../support/async/poll.ts';
import { messageOf } from '../../support/errors.ts';
import { HttpError } from '../../support/http/server.ts';
import { fallBackTo } from '../../support/ignored-errors.ts';
import { hasUpstreamAgents, readJsonResponse, type ServiceCall } from './service-client.ts';
import { fetchJson, type MarathonRelay, sendWithTimeToStop } from './time-to-stop.ts';

type AgentVolume = ListedVolume & { agentId: string };

interface Removal {
  relay: MarathonRelay;
  /** Marathon's path of the app or pod. */
  path: string;
  /** The app or pod as it was before the stop. */
  workload: Workload;
  volumes: AgentVolume[];
}

const stopTimeoutMs = 2 * entryGraceMs;
const pollIntervalMs = 250;

/**
 * Sends one of the page's requests to Marathon. Before a removal, it stops the app and has its volumes cloned.
 * @throws HttpError 409 if the data can't be kept
 */
export async function sendKeepingData(relay: MarathonRelay, url: string, call: ServiceCall): Promise<IncomingMessage> {
  const { pathname, search } = new URL(url, 'http://marathon');
  const mayRemove = call.method === 'DELETE' && hasUpstreamAgents(relay.settings);
  const removal = mayRemove ? await planRemoval(relay, pathname) : undefined;
  if (!removal) return sendWithTimeToStop(relay, url, call);
  const stop = await sendScaling(removal, 0, search);
  if (stop.statusCode !== 200) return stop;
  stop.resume();
  await waitForStop(removal).catch((error: unknown) => {
    throw createRefusal(removal, error, false);
  });
  await cloneVolumes(removal).catch(async (error: unknown) => {
    throw createRefusal(removal, error, await startAgain(removal));
  });
  const response = await relay.services.marathon(url, { ...call, signal: relay.signal });
  const { statusCode = 500 } = response;
  // After a server error, the removal may be stored, and a start would outdate the clones.
  if (statusCode >= 400 && statusCode < 500) await startAgain(removal);
  return response;
}

/** @returns undefined if there is no data to keep, or if the page has warned that it can't be kept */
async function planRemoval(relay: MarathonRelay, path: string): Promise<Removal | undefined> {
  const workload = await fetchWorkload(relay, path);
  if (!workload || !hasPersistentVolume(workload)) return undefined;
  const volumes = await fetchVolumes(relay, workload.id).catch((error: unknown) => {
    throw createRefusal({ workload }, error, true);
  });
  const listedIds = listInstances(workload).flatMap((instance) => instance.volumes);
  const areAllFound = volumes.length > 0 && listedIds.every((id) => volumes.some((volume) => volume.id === id));
  return areAllFound && volumes.every(({ isOnRootDisk }) => isOnRootDisk)
    ? { relay, path, workload, volumes }
    : undefined;
}

function hasPersistentVolume(workload: Workload): boolean {
  const volumes = isPodStatus(workload) ? workload.spec.volumes : workload.container?.volumes;
  return volumes?.some((volume) => 'persistent' in volume) ?? false;
}

async function fetchWorkload(relay: MarathonRelay, path: string): Promise<Workload | undefined> {
  const [, kind, id] = /^\/v2\/(apps|pods)\/+(.+?)\/?$/.exec(decodeURIComponent(path)) ?? [];
  if (!kind) return undefined;
  const workloads: Workload[] =
    kind === 'pods'
      ? await fetchJson<PodStatus[]>(relay, '/v2/pods/::status')
      : (await fetchJson<{ apps: AppInfo[] }>(relay, '/v2/apps?embed=apps.tasks')).apps;
  return workloads.find((each) => each.id === `/${id}`);
}

/** All agents are asked, since an upstream Marathon may not list the volumes of stopped instances. */
async function fetchVolumes({ services, signal }: MarathonRelay, appId: string): Promise<AgentVolume[]> {
  const fetchFrom = async (agentId: string) => {
    const response = await services.agent(agentId, volumesPath, { signal });
    if (response.statusCode === unsupportedAgentStatus) {
      response.resume();
      return [];
    }
    const { volumes } = await readJsonResponse<VolumeList>(response);
    return volumes.map((volume) => ({ ...volume, agentId }));
  };
  // The page has only warned of lost nodes, so the failure of a connected agent's sidecar must not pass for having no data.
  const agents = await services.agents(signal);
  const lists = await Promise.all(
    agents.map(({ id, active }) => (active === false ? fetchFrom(id).catch(fallBackTo([])) : fetchFrom(id))),
  );
  return lists.flat().filter(({ id }) => fromSafePath(id.split('#')[0]!) === appId);
}

function sendScaling({ relay, path, workload }: Removal, instances: number, query = ''): Promise<IncomingMessage> {
  const fields = isPodStatus(workload)
    ? { ...workload.spec, scaling: { ...workload.spec.scaling, instances } }
    : { instances };
  const call = { method: 'PUT', headers: { 'content-type': 'application/json' }, body: JSON.stringify(fields) };
  return sendWithTimeToStop(relay, path + query, { ...call, signal: relay.signal });
}

async function waitForStop({ relay, workload: { id } }: Removal): Promise<void> {
  const hasStopped = async () =>
    !(await fetchJson<DeploymentInfo[]>(relay, '/v2/deployments')).flatMap(listAffectedIds).includes(id) &&
    !(await fetchVolumes(relay, id)).some(({ isInUse }) => isInUse);
  const options = { until: Boolean, timeoutMs: stopTimeoutMs, intervalMs: pollIntervalMs, signal: relay.signal };
  if (!(await poll(hasStopped, options))) throw new Error(`it hasn't stopped after ${stopTimeoutMs / 1000} s`);
}

async function cloneVolumes(removal: Removal): Promise<void> {
  const { relay, workload, volumes } = removal;
  const version = await fetchStoppedVersion(removal);
  const definition = { ...definitionOf(workload), tasks: undefined };
  const note = { removedAt: relay.clock.now(), volumes: volumes.length, definition };
  for (const { id, agentId } of volumes) {
    const call = { method: 'POST', body: JSON.stringify({ volume: id, note }), signal: relay.signal };
    await readJsonResponse(await relay.services.agent(agentId, clonesPath, call));
  }
  // A start would have outdated the clones.
  if (!version || version !== (await fetchStoppedVersion(removal)))
    throw new Error('somebody has changed it meanwhile');
}

/** @returns undefined unless the app exists with 0 instances */
async function fetchStoppedVersion({ relay, path }: Removal): Promise<string | undefined> {
  const current = await fetchWorkload(relay, path);
  return current && countDesiredInstances(current) === 0 ? definitionOf(current).version : undefined;
}

/** @returns whether Marathon has accepted the earlier number of instances */
async function startAgain(removal: Removal): Promise<boolean> {
  if (!(await fetchStoppedVersion(removal).catch(fallBackTo(undefined)))) return false;
  const response = await sendScaling(removal, countDesiredInstances(removal.workload)).catch(fallBackTo(undefined));
  return response?.resume().statusCode === 200;
}

/** The page would take a server error for a lost response. */
function createRefusal(
  { workload: { id } }: Pick<Removal, 'workload'>,
  cause: unknown,
  isScaledBack: boolean,
): HttpError {
  return new HttpError(409, {
    message: `${id} wasn't removed, since its data isn't ready for the trash: ${messageOf(cause)}`,
    hint: `It keeps its data${isScaledBack ? '' : ', but may be left stopped'}. Try again, or run \`devcluster remove ${id}\`.`,
  });
}
