/** Holds an interception at Marathon's leader, follows the leader, and passes the relays' connections to the command. */

import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { createInterface } from 'node:readline';
import { type InterceptionEvent, openTunnel, type TunnelRequest } from '#protocols/marathon/interception';
import { retry, sleep } from '#support/async/retry';
import type { Scope } from '#support/async/scope';
import { adaptCommands } from '#support/command-lines';
import { DevclusterError, valueOr } from '#support/errors';
import { HttpError } from '#support/http/server';
import type { Progress } from '#support/logging/progress';
import { connectToServer, findKnownServer } from '#support/net/known-servers';
import { spliceSockets } from '#support/net/splice';
import type { ClusterPlan } from '../../../topology/types.ts';

export interface Session {
  readonly appId: string;
  readonly runtime: ClusterPlan['runtime'];
  /** The `host:port` of each Marathon. */
  readonly marathons: readonly string[];
  readonly token: string;
  /** Closing the scope ends the interception. */
  readonly scope: Scope;
  readonly progress: Progress;
  /** Resolves when relays have replaced the app's tasks for the first time. */
  readonly ready: ReturnType<typeof Promise.withResolvers<void>>;
  readonly sockets: Set<Socket>;
  /** The command's ports, which are all that the cluster can reach on the host machine. */
  ports: readonly number[];
  leader: { address: string; control: Socket; lastSeenAt: number } | undefined;
}

const checkIntervalMs = 200;
/** After this time without an event, another Marathon may have become the leader. */
const maxSilenceMs = 2000;
/** Marathon has just answered other requests, so it should accept the first interception soon. */
const firstLeaderTimeoutMs = 5000;
/** How long a connection waits for a command that is starting or reloading. */
const listenTimeoutMs = 10_000;
const socketOptions = { allowHalfOpen: true, noDelay: true };

export function createSession(
  appId: string,
  { endpoints, runtime }: ClusterPlan,
  scope: Scope,
  progress: Progress,
): Session {
  const sockets = new Set<Socket>();
  scope.defer(() => {
    for (const socket of sockets) socket.destroy();
  });
  const marathons = endpoints.marathon
    .map((url) => new URL(url))
    .map(({ hostname, port }) => `${hostname}:${port || 80}`);
  const token = randomBytes(32).toString('hex');
  return {
    appId,
    runtime,
    marathons,
    token,
    scope,
    progress,
    sockets,
    ready: Promise.withResolvers<void>(),
    ports: [],
    leader: undefined,
  };
}

/** Makes the session own a socket. */
export function trackSocket({ sockets, scope }: Session, socket: Socket): Socket {
  sockets.add(socket);
  socket.on('error', () => {}).once('close', () => sockets.delete(socket));
  return scope.closed ? socket.destroy() : socket;
}

/**
 * Intercepts the app, and again whenever Marathon has a new leader, until the scope is closed.
 * @throws DevclusterError if the app was removed, or another command intercepts it
 */
export async function holdInterception(session: Session): Promise<never> {
  const startedAt = performance.now();
  let isLost = false;
  for (; ; await sleep(checkIntervalMs, session.scope.signal)) {
    const { leader, marathons, progress, appId } = session;
    const isConnected = leader !== undefined && !leader.control.destroyed;
    if (isConnected && performance.now() - leader.lastSeenAt < maxSilenceMs) continue;
    // An unresponsive leader may only be busy, so its connection stays until another Marathon takes over.
    const candidates = marathons.filter((address) => !isConnected || address !== leader.address);
    const hasLeader = await connectToLeader(session, candidates);
    if (!session.leader) {
      if (performance.now() - startedAt > firstLeaderTimeoutMs) throw createNoLeaderError(appId);
      continue;
    }
    if (hasLeader && isLost) progress.note(`${appId} is intercepted again`);
    if (!hasLeader && !isLost && !isConnected) progress.warn('Marathon has no leader that answers; waiting for one');
    isLost = !hasLeader && (isLost || !isConnected);
  }
}

/** Asks all candidates at once, since only the leader accepts. @returns whether one has */
async function connectToLeader(session: Session, candidates: readonly string[]): Promise<boolean> {
  const attempts = candidates.map(async (address) => {
    try {
      const control = await openTunnelAt(session, address, {
        action: 'hold',
        app: session.appId,
        runtime: session.runtime,
        ports: session.ports.join(),
      });
      return followLeader(session, address, control);
    } catch (error) {
      if (error instanceof HttpError && error.result.status !== 503) return explainRejection(session, error);
      throw error;
    }
  });
  const outcome = await Promise.any(attempts).catch(() => false);
  if (outcome instanceof Error) throw outcome;
  return outcome;
}

function createNoLeaderError(appId: string): DevclusterError {
  return new DevclusterError(
    'missing',
    'INTERCEPT_NOT_POSSIBLE',
    `Marathon doesn't accept the interception of ${appId}`,
    {
      hint: adaptCommands('`devcluster status` shows whether Marathon has a leader.'),
    },
  );
}

function explainRejection({ appId }: Session, { result, message }: HttpError): DevclusterError {
  if (result.status === 404) return new DevclusterError('notFound', 'MARATHON_NOT_FOUND', `${appId} was removed`);
  if (result.status === 409)
    return new DevclusterError('conflict', 'ALREADY_INTERCEPTED', `Another command intercepts ${appId}`, {
      hint: adaptCommands('End the other `devcluster intercept` first.'),
    });
  return new DevclusterError('unexpected', 'MARATHON_ERROR', `Marathon refused to intercept ${appId}: ${message}`);
}

function followLeader(session: Session, address: string, control: Socket): true {
  session.leader?.control.destroy();
  const leader = { address, control, lastSeenAt: performance.now() };
  session.leader = leader;
  control.once('end', () => control.destroy());
  createInterface({ input: control })
    .on('error', () => {})
    .on('line', (line) => {
      leader.lastSeenAt = performance.now();
      const event = valueOr(() => JSON.parse(line) as InterceptionEvent, undefined);
      if (event?.type === 'status' && event.isReady) session.ready.resolve();
      if (event?.type !== 'connection') return;
      openTunnelAt(session, address, { action: 'accept', connection: event.connection }).then(
        (client) => spliceSockets(client, connectToCommand(session, client, event.portIndex)),
        () => {},
      );
    });
  return true;
}

/** Opens a connection to an address in the cluster, by way of Marathon's leader. */
export async function dialThroughLeader(session: Session, host: string, port: number): Promise<Socket> {
  if (!session.leader) throw new Error('Marathon has no leader');
  return openTunnelAt(session, session.leader.address, { action: 'dial', host, port: `${port}` });
}

async function openTunnelAt(session: Session, address: string, query: TunnelRequest): Promise<Socket> {
  const server = findKnownServer(address);
  // Another user's program may listen at the address of a node that is down, and must not get the token.
  if (server?.key() === 'closed') throw new Error(`Marathon at ${address} has stopped`);
  const [host = '', port] = address.split(':');
  const socket = trackSocket(session, connectToServer({ host, port: Number(port), ...socketOptions }));
  const login = server?.credentials && Buffer.from(`${server.credentials.user}:${server.credentials.password}`);
  return openTunnel(socket, session.token, query, login && { authorization: `Basic ${login.toString('base64')}` });
}

async function connectToCommand(session: Session, client: Socket, portIndex: number): Promise<Socket> {
  const port = session.ports[portIndex];
  if (port === undefined) throw new Error('the command has no such port');
  const connectAt = async (host: string) => {
    const socket = trackSocket(session, connect({ host, port, ...socketOptions }));
    await once(socket, 'connect');
    return socket;
  };
  // A program that listens at `localhost` may have only the IPv6 address.
  const attempt = () => connectAt('127.0.0.1').catch(() => connectAt('::1'));
  const limits = { timeoutMs: listenTimeoutMs, maxDelayMs: 200, signal: session.scope.signal };
  return retry(attempt, { ...limits, retryable: () => !client.destroyed }).catch((error: unknown) => {
    if (!client.destroyed)
      session.progress.warn(`A connection was reset, since nothing listens on PORT${portIndex}=${port}`);
    throw error;
  });
}
