// Gives apps loopback ports in this process, which lead to whichever of their tasks runs.
// Such a port needs no resolver, `Host` header or console, and closes with its owner. Tasks are looked up for each
// connection, so a request after a deployment reaches the new version.

import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { type AddressInfo, createServer, type Server, type Socket } from 'node:net';
import { buildAppPath } from '#protocols/marathon/id-routes';
import { showKillingParameter } from '#protocols/marathon/killing';
import type { PodStatus } from '#protocols/marathon/pods';
import type { AppInfo } from '#protocols/marathon/types';
import { isPodStatus, type Workload } from '#protocols/marathon/workload';
import { untilAborted } from '#support/async/promises';
import { retry } from '#support/async/retry';
import { createTimeoutSignal } from '#support/async/timeout-signal';
import { DevclusterError, messageOf } from '#support/errors';
import { fallBackTo } from '#support/ignored-errors';
import type { Network } from '#support/net/network';
import { spliceSockets } from '#support/net/splice';
import { staysOpen } from '#support/net/stays-open';
import { requestAnyInstance } from '../../clients/http.ts';
import { fetchLiveTaskIds } from '../../cluster/access/live-tasks.ts';
import type { OpenCluster } from '../../cluster/context.ts';
import { createOwnerNetwork } from '../../runtime/process/owner-network.ts';
import { taskHost } from '../../topology/task-address.ts';
import type { ClusterPlan } from '../../topology/types.ts';
import { type Backend, hasTcpHostPort, listBackends } from './internal/backends.ts';

export interface AppForwarder {
  /**
   * Returns the URL of an app or pod, which is the same for each call.
   * @throws DevclusterError notFound / NO_ADDRESS
   */
  open(workload: Workload): Promise<string>;
  /** Closes all ports and connections. */
  close(): void;
}

interface ForwarderState {
  cluster: OpenCluster;
  network: Network;
  clients: Set<Socket>;
  servers: Set<Server>;
  closed: AbortSignal;
  /** What is known about the tasks behind published ports, by their ids. */
  taskStates: Map<string, 'listening' | 'starting'>;
  warn(text: string): void;
}

/** A connection waits this long for a task that accepts it, such as the replacement of a killed one. */
const taskTimeoutMs = 10_000;
/** This limits each lookup of tasks, and each attempt to connect to one. */
const attemptTimeoutMs = 2_000;
/** A published port closes a connection within this time if its task doesn't listen. A starting task gets more margin. */
const refusalDelayMs = { unknown: 250, starting: 1_000 };

/**
 * @param warn receives the reason for which a connection is reset
 * @param keepsPorts whether an app gets the same port from each forwarder, if that port is free
 */
export function createAppForwarder(
  cluster: OpenCluster,
  warn: (text: string) => void,
  keepsPorts = false,
): AppForwarder {
  const closing = new AbortController();
  const state: ForwarderState = {
    cluster,
    warn,
    network: createOwnerNetwork(),
    clients: new Set(),
    servers: new Set(),
    closed: closing.signal,
    taskStates: new Map(),
  };
  const urls = new Map<string, Promise<string>>();
  return {
    async open(workload) {
      const { id } = workload;
      if (!hasTcpHostPort(workload))
        throw new DevclusterError('notFound', 'NO_ADDRESS', `${id} has no TCP port on its node`, {
          hint: 'Give it an item in `portDefinitions`, or `"hostPort": 0` in a port mapping or an endpoint.',
        });
      return urls.getOrInsertComputed(id, () =>
        listen(state, workload, keepsPorts ? choosePort(cluster.record.name, id) : 0),
      );
    },
    close() {
      closing.abort();
      for (const server of state.servers) server.close();
      for (const client of state.clients) client.destroy();
      state.network.close();
    },
  };
}

/** These ports lie above those that Marathon gives its first services, and below those of clusters and of the system. */
const keptPorts = { first: 12_000, count: 8000 };

function choosePort(cluster: string, id: string): number {
  return keptPorts.first + (createHash('sha256').update(`${cluster}${id}`).digest().readUInt32BE() % keptPorts.count);
}

async function listen(state: ForwarderState, workload: Workload, preferredPort: number): Promise<string> {
  const { network, clients, servers, closed } = state;
  const findBackends = createBackendLookup(state.cluster, workload);
  const server = createServer({ allowHalfOpen: true, noDelay: true }, (client) => {
    const disconnected = new AbortController();
    const { signal } = disconnected;
    clients.add(client);
    client.unref().once('close', () => {
      clients.delete(client);
      disconnected.abort();
    });
    const connect = async () => connectToFirst(state, await findBackends());
    const upstream = retry(connect, { timeoutMs: taskTimeoutMs, maxDelayMs: 250, signal });
    upstream.catch((error) => signal.aborted || state.warn(`${workload.id} can't be reached: ${messageOf(error)}`));
    void spliceSockets(client, upstream);
  });
  const listenOn = (port: number) => network.listen(server, { host: '127.0.0.1', port });
  await listenOn(preferredPort).catch(() => listenOn(0));
  // A program that never stops its cluster must still be able to end.
  servers.add(server.unref().on('error', () => {}));
  if (closed.aborted) server.close();
  closed.throwIfAborted();
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

async function connectToFirst(state: ForwarderState, backends: readonly Backend[]): Promise<Socket> {
  const { plan } = state.cluster.record;
  let failure: unknown = new Error('no task runs');
  for (const { taskId, host, port, isHealthy } of backends) {
    state.closed.throwIfAborted();
    const socket = state.network.connect(port, taskHost(plan, host), { allowHalfOpen: true });
    try {
      await once(socket, 'connect', { signal: createTimeoutSignal(attemptTimeoutMs) });
      if (plan.runtime === 'docker' && !isHealthy) await assertTaskListens(state, taskId, socket);
      return socket.unref();
    } catch (error) {
      socket.destroy();
      failure = error;
    }
  }
  throw failure;
}

/**
 * A published port accepts every connection, and closes it if the task refuses it. So the first connection to a task is
 * watched for a moment before it gets the client's bytes. Sending them again instead could repeat a request.
 */
async function assertTaskListens({ taskStates }: ForwarderState, taskId: string, socket: Socket): Promise<void> {
  const known = taskStates.get(taskId) ?? 'unknown';
  if (known === 'listening') {
    // A server that reloads its code stops listening for a while. Its side then ends first, without a byte.
    const forgetIfRefused = () => socket.bytesRead === 0 && !socket.writableEnded && taskStates.delete(taskId);
    socket.once('end', forgetIfRefused).once('error', forgetIfRefused);
    return;
  }
  const isOpen = await staysOpen(socket, refusalDelayMs[known]);
  taskStates.set(taskId, isOpen ? 'listening' : 'starting');
  if (!isOpen) throw new Error("its task doesn't listen on its port");
}

/** Simultaneous connections share a lookup. Tasks outlive Marathon, so the last result serves while it doesn't respond. */
function createBackendLookup({ record: { plan }, runtime }: OpenCluster, workload: Workload): () => Promise<Backend[]> {
  let backends = listBackends(workload);
  let pending: Promise<Backend[]> | undefined;
  const awaitOr = <T>(request: Promise<T>, fallback: T) =>
    untilAborted(request, createTimeoutSignal(attemptTimeoutMs)).catch(fallBackTo(fallback));
  const lookUp = async () => {
    backends = await awaitOr(fetchBackends(plan, workload), backends);
    if (backends.length < 2 || plan.nodes.length < 2) return backends;
    // Marathon still lists the tasks of a lost node, whose ports may accept connections without ever responding.
    const liveIds = await awaitOr(fetchLiveTaskIds({ plan, runtime }), new Set<string>());
    return [...backends].sort((a, b) => Number(liveIds.has(b.taskId)) - Number(liveIds.has(a.taskId)));
  };
  return () =>
    (pending ??= lookUp().finally(() => {
      pending = undefined;
    }));
}

async function fetchBackends(plan: ClusterPlan, workload: Workload): Promise<Backend[]> {
  const path = isPodStatus(workload) ? `/v2/pods${workload.id}::status` : buildAppPath(workload.id);
  const endpoint = { urls: plan.endpoints.marathon, timeoutMs: attemptTimeoutMs };
  const { status, body } = await requestAnyInstance('Marathon', endpoint, `${path}?${showKillingParameter}`);
  if (status === 404) return [];
  if (status !== 200) throw new Error(`Marathon responds with ${status}`);
  const response = JSON.parse(body.toString('utf8')) as { app: AppInfo } | PodStatus;
  return listBackends('app' in response ? response.app : response);
}
