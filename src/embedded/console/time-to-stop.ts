// Gives tasks with volumes the same time to stop after a button as after a command. The server does this, since the
// page may be closed before a deployment ends. Requests only last as long as that, so one too many does no harm.
import { randomUUID } from 'node:crypto';
import type { IncomingMessage } from 'node:http';
import type { ConsoleSettings } from '../../protocols/console.ts';
import { gracefulStopsPath, taskRequestLifetimeMs } from '../../protocols/graceful-stops.ts';
import type { PodStatus } from '../../protocols/marathon/pods.ts';
import type { AppInfo, DeploymentInfo } from '../../protocols/marathon/types.ts';
import { buildStopRequest, listVolumeUsers, type VolumeUser } from '../../protocols/marathon/volume-users.ts';
import type { Workload } from '../../protocols/marathon/workload.ts';
import { listAffectedIds } from '../../protocols/marathon/workload.ts';
import { sleep } from '../../support/async/retry.ts';
import { createTimeoutSignal } from '../../support/async/timeout-signal.ts';
import { fallBackTo } from '../../support/ignored-errors.ts';
import type { ServiceContext } from '../service.ts';
import { readJsonResponse, type ServiceCall, type ServiceClient } from './service-client.ts';

export interface MarathonRelay extends Pick<ServiceContext, 'clock' | 'log'> {
  settings: ConsoleSettings;
  services: ServiceClient;
  /** Aborts when the console closes. */
  signal: AbortSignal;
}

/** The apps and pods that a request changes, and the task if it kills only one. */
interface ChangeScope {
  workloads: readonly Workload[];
  taskId?: string | undefined;
}

/** A working agent responds at once; a paused one never does. */
const agentTimeoutMs = 3000;
const pollIntervalMs = 250;

/** Sends one of the page's requests to Marathon, after requesting the time for the tasks that it may stop. */
export async function sendWithTimeToStop(
  relay: MarathonRelay,
  path: string,
  call: ServiceCall,
): Promise<IncomingMessage> {
  const { settings, services } = relay;
  const isChange = ['PUT', 'PATCH', 'POST', 'DELETE'].includes(call.method ?? '');
  if (!isChange || !hasOwnAgents(settings)) return services.marathon(path, call);
  // If Marathon lacks the app or doesn't respond, the change itself reports that.
  const { workloads, taskId } = await fetchScope(relay, path, call).catch(fallBackTo<ChangeScope>({ workloads: [] }));
  const users = workloads.flatMap(listVolumeUsers).filter(({ id }) => taskId === undefined || id === taskId);
  if (users.length === 0) return services.marathon(path, call);
  const withdraw = await requestTime(relay, users);
  let response: IncomingMessage | undefined;
  try {
    return (response = await services.marathon(path, call));
  } finally {
    const status = response?.statusCode ?? 500;
    if (status >= 400 && status < 500) await withdraw();
    // A kill has no deployment, and a change without a clear response may get one later. Those requests end with their tasks.
    else if (status < 400 && taskId === undefined)
      void waitForDeployments(relay, workloads).then(withdraw, fallBackTo(undefined));
  }
}

function hasOwnAgents({ cluster }: ConsoleSettings): boolean {
  const services = cluster.target === undefined ? cluster.nodes.flatMap((node) => node.services) : [];
  return services.some(({ component }) => component === 'mesos-agent');
}

export async function fetchJson<T>({ services, signal }: MarathonRelay, path: string): Promise<T> {
  return readJsonResponse<T>(await services.marathon(path, { signal }));
}

async function fetchScope(relay: MarathonRelay, path: string, { method, body }: ServiceCall): Promise<ChangeScope> {
  if (method === 'PUT' && path.startsWith('/v2/apps?')) return fetchListScope(relay, JSON.parse(String(body)));
  const [, kind, id = ''] = /^\/v2\/(apps|pods|deployments)(\/[^?]+)/.exec(decodeURIComponent(path)) ?? [];
  if (!kind) return { workloads: [] };
  if (kind === 'pods') return { workloads: [await fetchJson<PodStatus>(relay, `/v2/pods${id}::status`)] };
  const { apps } = await fetchJson<{ apps: AppInfo[] }>(relay, '/v2/apps?embed=apps.tasks');
  if (kind === 'apps') return findAppScope(apps, id);
  const deployments = await fetchJson<DeploymentInfo[]>(relay, '/v2/deployments');
  const undone = deployments.filter((each) => `/${each.id}` === id);
  const pods = await fetchJson<PodStatus[]>(relay, '/v2/pods/::status');
  return { workloads: [...apps, ...pods].filter((workload) => isAffected(workload, undone)) };
}

async function fetchListScope(relay: MarathonRelay, definitions: readonly { id: string }[]): Promise<ChangeScope> {
  const { apps } = await fetchJson<{ apps: AppInfo[] }>(relay, '/v2/apps?embed=apps.tasks');
  return { workloads: apps.filter((app) => definitions.some(({ id }) => id === app.id)) };
}

/** An app's id may itself contain `tasks` or `restart`, so the path is compared with the ids that exist. */
function findAppScope(apps: readonly AppInfo[], path: string): ChangeScope {
  for (const app of apps) {
    const taskId = app.tasks?.find(({ id }) => path === `${app.id}/tasks/${id}`)?.id;
    if (taskId || path === app.id || path === `${app.id}/restart`) return { workloads: [app], taskId };
  }
  return { workloads: [] };
}

function isAffected({ id }: Workload, deployments: readonly DeploymentInfo[]): boolean {
  return deployments.flatMap(listAffectedIds).includes(id);
}

/** @returns the function that withdraws the requests */
async function requestTime(
  { services, clock, log }: MarathonRelay,
  users: readonly VolumeUser[],
): Promise<() => Promise<unknown>> {
  const path = `${gracefulStopsPath}/${randomUUID()}`;
  const agentIds = [...new Set(users.flatMap(({ agentId }) => agentId ?? []))];
  const callAgent = async (agentId: string, call: ServiceCall) => {
    const signal = createTimeoutSignal(agentTimeoutMs + clock.lagAllowanceMs());
    const response = await services.agent(agentId, path, { ...call, signal }).catch(fallBackTo(undefined));
    return response?.resume().statusCode === 200;
  };
  const requestFrom = async (agentId: string) => {
    const request = buildStopRequest(users.filter((user) => user.agentId === agentId));
    if (await callAgent(agentId, { method: 'PUT', body: JSON.stringify(request) })) return;
    log.warn(`The agent ${agentId} hasn't granted more time to stop to ${request.taskIds?.join(', ')}`);
  };
  await Promise.all(agentIds.map(requestFrom));
  return () => Promise.all(agentIds.map((agentId) => callAgent(agentId, { method: 'DELETE' })));
}

async function waitForDeployments(relay: MarathonRelay, workloads: readonly Workload[]): Promise<void> {
  const { clock, signal } = relay;
  const deadline = clock.monotonic() + taskRequestLifetimeMs;
  while (clock.monotonic() < deadline) {
    await sleep(pollIntervalMs, signal);
    const deployments = await fetchJson<DeploymentInfo[]>(relay, '/v2/deployments').catch(fallBackTo(undefined));
    if (deployments && !workloads.some((workload) => isAffected(workload, deployments))) return;
  }
}
