/** Forwards an HTTP request to an instance of an app, and decides whether a failed request may be sent to another. */
import type { Socket } from 'node:net';
import { isFromHostMachine } from '#protocols/devcluster/host-clients';
import { systemCode } from '#support/errors';
import { type Exchange, sendReply } from '#support/http/relay/exchange';
import { type Forwarding, forwardRequest, halfClosedTimeoutMs } from '#support/http/relay/forward';
import { createAppPeer, type Peer } from '#support/http/relay/peer';
import { isRepeatable } from '#support/http/relay/request-head';
import type { RequestRecord } from '../proxies/request-log.ts';
import { type AttemptFailure, tryInstances } from './attempts.ts';
import { type Balancer, connectToInstance, type Link, tunnelTimeoutMs } from './balancer.ts';
import type { RouteTarget } from './frontends.ts';
import { buildRequestHeaders, buildResponseHeaders, readStickyCookie, translateResponseHeaders } from './headers.ts';
import type { BackendInstance } from './routes.ts';

/** Serves a request, and notes in its record which task got it, and why it has failed. */
export async function proxyRequest(balancer: Balancer, target: RouteTarget, record: RequestRecord): Promise<void> {
  const { exchange } = record;
  const headers = buildRequestHeaders(exchange, target);
  const cookie = readStickyCookie(exchange.request, target);
  const reply = await tryInstances(balancer, target.backend, cookie, (instance, isFirst) => {
    record.task = instance;
    const newInstance = instance.cookie === cookie ? undefined : instance;
    // An app may close an idle connection just as a request is sent, so only requests that can be repeated risk that.
    const mayReuse = isFirst && isRepeatable(exchange.request);
    return sendToInstance(balancer, record, instance, {
      path: target.path,
      headers,
      editResponseHeaders: (own) => buildResponseHeaders(own, target, balancer.routes, newInstance),
      editInterimHeaders: (own) => translateResponseHeaders(own, target, balancer.routes),
      keepConnection: mayReuse ? (app) => keepIdleConnection(balancer, instance, app) : undefined,
    });
  });
  if (!reply) return;
  record.reason = reply.text;
  record.gatewayFailure = reply.gatewayFailure;
  const isForDeveloper =
    target.suffix !== undefined &&
    isFromHostMachine(balancer.settings.hostClients, exchange.client.socket.remoteAddress);
  sendReply(exchange, isForDeveloper ? await balancer.addCrashNote(target.backend.name, reply) : reply);
}

async function sendToInstance(
  balancer: Balancer,
  record: RequestRecord,
  instance: BackendInstance,
  forwarding: Forwarding,
): Promise<AttemptFailure | undefined> {
  const { exchange } = record;
  const { socket: client } = exchange.client;
  if (client.destroyed) return undefined;
  const reused = forwarding.keepConnection && takeIdleConnection(balancer, instance);
  const app = reused ?? (await openConnection(balancer, instance, client));
  if (app instanceof Error) return { error: app, kind: 'unsent' };
  const idleLimitMs = () => findIdleLimit(balancer, exchange);
  const link: Link = { address: instance.address, client, upstream: app.socket, record, idleLimitMs };
  balancer.links.add(link);
  const stopWatching = balancer.watchHost(app.socket, { address: instance.host, port: instance.port }, client);
  const error = await forwardRequest(exchange, app, forwarding);
  stopWatching();
  balancer.links.delete(link);
  return error && classifyFailure(balancer, exchange, { instance, error, wasReused: reused !== undefined });
}

/** Returns for how long an exchange may pass no bytes, or undefined if it may be idle forever. */
function findIdleLimit({ settings: { silenceMs } }: Balancer, { status, client }: Exchange): number | undefined {
  const hasProductionTimeouts = silenceMs !== undefined;
  // After the status 101 the connection is a tunnel, such as a WebSocket, for which marathon-lb has a longer limit.
  if (status === 101) return hasProductionTimeouts ? tunnelTimeoutMs : undefined;
  if (hasProductionTimeouts) return silenceMs;
  // In development an app may wait at a breakpoint, so only a response whose client may have left gets a limit.
  return status !== undefined && client.isEnded ? halfClosedTimeoutMs : undefined;
}

function openConnection(balancer: Balancer, instance: BackendInstance, client: Socket): Promise<Peer | Error> {
  return new Promise((resolve) => {
    const socket = connectToInstance(balancer, instance, client);
    socket.once('error', resolve).once('connect', () => resolve(createAppPeer(socket)));
  });
}

function keepIdleConnection({ idleConnections }: Balancer, { address }: BackendInstance, app: Peer): void {
  idleConnections.getOrInsert(address, []).push(app);
}

function takeIdleConnection({ idleConnections }: Balancer, { address }: BackendInstance): Peer | undefined {
  for (;;) {
    const app = idleConnections.get(address)?.pop();
    // Bytes after the end of a response show that its length was wrong.
    if (!app || (app.input.length === 0 && app.socket.writable)) return app;
    app.socket.destroy();
  }
}

/** Decides whether a request that was sent may be sent again. */
async function classifyFailure(
  balancer: Balancer,
  { request, sentBody, client }: Exchange,
  { instance, error, wasReused }: { instance: BackendInstance; error: Error; wasReused: boolean },
): Promise<AttemptFailure> {
  const code = systemCode(error);
  if (code === 'ETIMEDOUT') return { error, kind: 'timeout' };
  const isReset = code === 'ECONNRESET' || code === 'EPIPE';
  // A harmless request is repeated if the connection was at fault: reset, closed while idle, or to a lost instance.
  if (isRepeatable(request))
    return { error, kind: isReset || wasReused || code === 'EHOSTUNREACH' ? 'repeatable' : 'final' };
  // When an app closes its listener, the system resets the connections that it hadn't accepted yet.
  const wasUnread = isReset && sentBody !== undefined && (await hasStoppedListening(balancer, instance, client.socket));
  return { error, kind: wasUnread ? 'repeatable' : 'final' };
}

function hasStoppedListening(balancer: Balancer, instance: BackendInstance, client: Socket): Promise<boolean> {
  return new Promise((resolve) => {
    const probe = connectToInstance(balancer, instance, client);
    probe.on('error', (error) => resolve(systemCode(error) === 'ECONNREFUSED'));
    probe.once('connect', () => probe.destroy()).once('close', () => resolve(false));
  });
}
