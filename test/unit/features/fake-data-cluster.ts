// A cluster for the operations on data: agents that respond with given lists, and a Marathon with given apps.
import { Agent, type ClientRequestArgs } from 'node:http';
import { connect } from 'node:net';
import { defaultBudgets } from '#protocols/devcluster/budgets';
import { gracefulStopsPath } from '#protocols/devcluster/graceful-stops';
import { type TrashEntry, trashPath } from '#protocols/devcluster/trash';
import { volumesPath } from '#protocols/devcluster/volumes';
import { makeFolder } from '#support/files/file-io';
import { createMarathonClient } from '../../../src/clients/marathon.ts';
import type { AgentState } from '../../../src/cluster/data/agent-requests.ts';
import { createSession } from '../../../src/features/recovery/session.ts';
import type { ClusterDestination } from '../../../src/features/targets/destination.ts';
import { trackOwnDeployments } from '../../../src/features/targets/own-deployments.ts';
import { statePaths } from '../../../src/runtime/paths.ts';
import { startStubServer } from '../../support/stub-server.ts';
import { createRecordingContext } from './recorded-progress.ts';

export interface FakeAgent {
  state?: AgentState;
  /** The status with which an agent that isn't ready responds. */
  failureStatus?: number;
  /** Makes it an upstream agent, whose sidecar responds. */
  hasSidecar?: boolean;
  volumes?: string[];
  isInUse?: boolean;
  /** The size of each volume. */
  volumeBytes?: number;
  entries?: TrashEntry[];
  freeBytes?: number;
  /** Is called for each request that changes something. It may return the response's status. */
  onChange?: (request: string) => number | undefined;
}

export const volumeOf = (app: string, name = 'data') =>
  `${app.slice(1).replaceAll('/', '_')}#${name}#00000000-0000-0000-0000-000000000000`;

/** Creates an app that was scaled to 0, and whose one instance still has its volume. */
export function createApp(id: string, { name = 'data', type = 'root', hasRun = true } = {}) {
  const task = { id: 'task', state: 'TASK_KILLED', localVolumes: [{ persistenceId: volumeOf(id, name) }] };
  const container = { volumes: [{ containerPath: name, persistent: { type } }] };
  return { id, version: 'v1', instances: 0, container, tasks: hasRun ? [task] : [] };
}

export function createEntry(app: string, fields: Partial<TrashEntry> = {}): TrashEntry {
  const { removedAt = Date.now() } = fields;
  const names = { id: `${volumeOf(app).split('#')[0]}-${removedAt}`, volume: volumeOf(app), instance: 'one' };
  return { ...names, reason: 'removed', removedAt, trashedAt: removedAt, volumes: 1, bytes: 10, ...fields };
}

/** The agents and the list of apps are read for each request, so a test can change them. */
export async function createFakeCluster(apps: object[], ...agents: FakeAgent[]) {
  const { context, ...output } = await createRecordingContext();
  const changes: string[] = [];
  const nodes = await Promise.all(agents.map((agent, i) => startAgent(`node-${i + 1}`, agent, changes)));
  // Marathon rejects any other request, so a deployment fails at once.
  const urls = [await startStubServer(() => ({ status: 400, json: { message: 'rejected' } }))];
  const marathon = {
    ...createMarathonClient({ urls, hint: '' }),
    appsWithTasks: async () => apps,
    pods: async () => [],
    stopTimes: async () => undefined,
    deployments: async () => [],
  };
  const sidecarConnections = Object.assign(new Agent(), {
    createConnection({ host: container }: ClientRequestArgs) {
      const { host, port } = nodes.find(({ name }) => container?.includes(name))!.allocation.published['mesos-agent'];
      return connect(Number(port), host);
    },
  });
  const cluster = {
    plan: { runtime: 'docker', nodes },
    runtime: { docker: { sidecarConnections } },
    record: { config: { budgets: defaultBudgets }, allocation: {} },
  };
  const ownDeployments = trackOwnDeployments(context.cwd, false);
  const destination = { name: 'demo', marathon, cluster, ownDeployments } as unknown as ClusterDestination;
  await makeFolder(statePaths(context.env).cluster('demo').folder);
  const interrupt = new AbortController();
  const interruptible = { ...context, signal: interrupt.signal, interruptMessages: new Set<string>() };
  const session = createSession(interruptible, destination, { timeoutSeconds: 5 });
  return { context: interruptible, destination, session, interrupt, changes, ...output };
}

async function startAgent(name: string, agent: FakeAgent, changes: string[]) {
  const url = await startStubServer((path, method) => {
    const { state = 'ready', volumes = [], entries = [], freeBytes = 1e12 } = agent;
    if (state !== 'ready') return { status: agent.failureStatus ?? 503, json: {} };
    if (method === 'GET' && path === trashPath) return { json: { volumes, entries } };
    if (method === 'GET' && path === volumesPath)
      return {
        json: {
          freeBytes,
          volumes: volumes.map((id) => ({ id, isOnRootDisk: true, isInUse: agent.isInUse, bytes: agent.volumeBytes })),
        },
      };
    if (path.startsWith(gracefulStopsPath)) return { json: { volumes: volumes.map((id) => ({ id })) } };
    if (method === 'GET') return { json: {} };
    const request = `${method} ${path.replace('/devcluster/', '')}`;
    changes.push(request);
    return { status: agent.onChange?.(request) ?? 200, json: {} };
  });
  const { hostname: host, port } = new URL(url);
  const service = {
    component: 'mesos-agent',
    engine: agent.state === 'upstream' || agent.hasSidecar ? 'upstream' : 'embedded',
  };
  return {
    name,
    units: [{ services: [service], sidecar: agent.hasSidecar ? {} : undefined }],
    allocation: { address: name, published: { 'mesos-agent': { host, port } } },
  };
}
