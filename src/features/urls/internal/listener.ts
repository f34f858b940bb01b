// A port at 127.0.0.1 that leads to whichever task of an app runs. Tasks are looked up for each connection, so a request
// after a deployment reaches the new version.

import { once } from 'node:events';
import { type AddressInfo, createServer, type Server, type Socket } from 'node:net';
import { buildAppPath } from '#protocols/marathon/id-routes';
import { showKillingParameter } from '#protocols/marathon/killing';
import { isPodStatus, type Workload } from '#protocols/marathon/workload';
import { untilAborted } from '#support/async/promises';
import { retry } from '#support/async/retry';
import { createTimeoutSignal } from '#support/async/timeout-signal';
import { messageOf } from '#support/errors';
import { fallBackTo } from '#support/ignored-errors';
import type { Network } from '#support/net/network';
import { spliceSockets } from '#support/net/splice';
import { staysOpen } from '#support/net/stays-open';
import { requestAnyInstance } from '../../../clients/http.ts';
import { taskHost } from '../../../topology/task-address.ts';
import type { ClusterPlan } from '../../../topology/types.ts';
import type { Backend } from './backends.ts';

export interface Listener {
  port: number;
  /** Closes the port and its connections. */
  close(): void;
}

/** The tasks in the order in which to try them, and the plan that says how to reach their nodes. */
export interface Targets {
  plan: ClusterPlan;
  backends: readonly Backend[];
  /** Whether they only serve the connections that have looked them up, since other tasks may get their ports. */
  expires?: boolean;
}

interface ListenerOptions {
  id: string;
  network: Network;
  findTargets(): Promise<Targets>;
  /** Receives the reason for which a connection is reset. */
  warn(text: string): void;
}

/** What is known about the tasks behind published ports, by their ids. */
type TaskStates = Map<string, 'listening' | 'starting'>;

/** A connection waits this long for a task that accepts it, such as the replacement of a killed one. */
const taskTimeoutMs = 10_000;
/** This limits each lookup of tasks, and each attempt to connect to one. */
const attemptTimeoutMs = 2_000;
/** A published port closes a connection within this time if its task doesn't listen. A starting task gets more margin. */
const refusalDelayMs = { unknown: 250, starting: 1_000 };

/** Listens on the first of the preferred ports that is free, or else on any. The port keeps no process alive. */
export async function listenForApp(
  { id, network, findTargets, warn }: ListenerOptions,
  preferredPorts: readonly number[],
): Promise<Listener> {
  const clients = new Set<Socket>();
  const taskStates: TaskStates = new Map();
  const accept = (client: Socket) => {
    const disconnected = new AbortController();
    const { signal } = disconnected;
    clients.add(client);
    client.unref().once('close', () => {
      clients.delete(client);
      disconnected.abort();
    });
    const connect = async () => connectToFirst(await findTargets(), { network, taskStates, signal });
    const upstream = retry(connect, { timeoutMs: taskTimeoutMs, maxDelayMs: 250, signal });
    upstream.catch((error) => signal.aborted || warn(`${id} can't be reached: ${messageOf(error)}`));
    void spliceSockets(client, upstream);
  };
  const server = await listenOnFirstFree(network, accept, preferredPorts);
  server.unref().on('error', () => {});
  return {
    port: (server.address() as AddressInfo).port,
    close() {
      server.close();
      for (const client of clients) client.destroy();
    },
  };
}

async function listenOnFirstFree(
  network: Network,
  accept: (client: Socket) => void,
  [port = 0, ...others]: readonly number[],
): Promise<Server> {
  // Each attempt needs a new server, since the network adds its check of users to the one that it gets.
  const server = createServer({ allowHalfOpen: true, noDelay: true }, accept);
  try {
    await network.listen(server, { host: '127.0.0.1', port });
    return server;
  } catch (error) {
    if (port === 0) throw error;
    return listenOnFirstFree(network, accept, others);
  }
}

async function connectToFirst(
  { plan, backends }: Targets,
  { network, taskStates, signal }: { network: Network; taskStates: TaskStates; signal: AbortSignal },
): Promise<Socket> {
  let failure: unknown = new Error('no task runs');
  for (const { taskId, host, port, isHealthy } of backends) {
    signal.throwIfAborted();
    const socket = network.connect(port, taskHost(plan, host), { allowHalfOpen: true });
    try {
      await once(socket, 'connect', { signal: createTimeoutSignal(attemptTimeoutMs) });
      if (plan.runtime === 'docker' && !isHealthy) await assertTaskListens(taskStates, taskId, socket);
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
async function assertTaskListens(taskStates: TaskStates, taskId: string, socket: Socket): Promise<void> {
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
export function shareLookup(
  initial: Targets,
  lookUp: () => Promise<Targets>,
  sort = async (targets: Targets) => targets,
): () => Promise<Targets> {
  let latest = initial;
  let pending: Promise<Targets> | undefined;
  const refresh = async () => {
    latest = await awaitBriefly(lookUp(), latest.expires ? { ...latest, backends: [] } : latest);
    return sort(latest);
  };
  return () =>
    (pending ??= refresh().finally(() => {
      pending = undefined;
    }));
}

/** Returns the fallback if a lookup fails or takes too long. */
export function awaitBriefly<T>(lookup: Promise<T>, fallback: T): Promise<T> {
  return untilAborted(lookup, createTimeoutSignal(attemptTimeoutMs)).catch(fallBackTo(fallback));
}

/** Fetches the present state of an app or pod. @returns undefined if it was removed */
export async function fetchWorkload<W extends Workload>(plan: ClusterPlan, workload: W): Promise<W | undefined> {
  const isPod = isPodStatus(workload);
  const path = isPod ? `/v2/pods${workload.id}::status` : buildAppPath(workload.id);
  const endpoint = { urls: plan.endpoints.marathon, timeoutMs: attemptTimeoutMs };
  const { status, body } = await requestAnyInstance('Marathon', endpoint, `${path}?${showKillingParameter}`);
  if (status === 404) return undefined;
  if (status !== 200) throw new Error(`Marathon responds with ${status}`);
  const response: unknown = JSON.parse(body.toString('utf8'));
  return isPod ? (response as W) : (response as { app: W }).app;
}
