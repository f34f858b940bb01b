import type { Socket } from 'node:net';
import { listTargetIds } from '#protocols/devcluster/extra-names';
import { type HostClients, isFromHostMachine } from '#protocols/devcluster/host-clients';
import { messageOf } from '#support/errors';
import { type Exchange, type ProxyReply, sendReply, serveRequests } from '#support/http/relay/exchange';
import { forwardRequest, halfClosedTimeoutMs } from '#support/http/relay/forward';
import { mapHeaders } from '#support/http/relay/headers';
import { createAppPeer } from '#support/http/relay/peer';
import { isRepeatable, type RequestHead } from '#support/http/relay/request-head';
import { HttpError } from '#support/http/server';
import type { Cancel } from '#support/time/clock';
import { type RequestRecord, recordRequest } from '../proxies/request-log.ts';
import { isWorkloadId } from './alias-instances.ts';
import type { FindAlias } from './alias-server.ts';
import {
  type AppConnection,
  type AppProxyDependencies,
  connectToApp,
  recordInstanceFailure,
  type Visit,
} from './app-connections.ts';
import { stripToken, type TokenRoute } from './token-route.ts';

/** Forwards requests of browsers to apps by their names below `<cluster>.localhost`, and those of tasks by `https://` aliases. */
export interface AppProxy {
  /** Serves a client's connection until it ends. @param findAlias is given if the client has called an alias */
  serve(client: Socket, onError: (error: unknown) => void, findAlias?: FindAlias): Promise<void>;
}

/** While an instance hasn't responded, its node is probed at this interval. */
const probeIntervalMs = 1_000;
/** A client that closes its side later than this after its request has left. */
const halfCloseDelayMs = 50;

/**
 * @param domain `<cluster>.localhost`
 * @param console the URL to redirect to if a request names no app
 */
export function createAppProxy(
  addresses: {
    domain: string;
    console: string;
    hostClients?: HostClients | undefined;
    tokenRoute?: TokenRoute | undefined;
  },
  dependencies: AppProxyDependencies,
): AppProxy {
  const toErrorReply = (error: unknown): ProxyReply => {
    const { status, body } = error instanceof HttpError ? error.result : { status: 503, body: messageOf(error) };
    const text = typeof body === 'string' ? body : (body as { message?: string }).message;
    return { status, text: `${text}. See ${addresses.console}` };
  };
  const connect = async (visit: Visit): Promise<AppConnection | ProxyReply> => {
    try {
      const connection = await connectToApp(dependencies, visit);
      // The caller of an alias would take a 404 for the response of the service.
      const status = isWorkloadId(visit.name) ? 503 : 404;
      return connection ?? { status, text: `There is no app '${visit.name}'. See ${addresses.console}` };
    } catch (error) {
      return toErrorReply(error);
    }
  };

  /** @returns the reply if no instance has served the request */
  const forward = async (visit: Visit): Promise<ProxyReply | undefined> => {
    const { record } = visit;
    const { exchange } = record;
    const forwarding = { path: exchange.request.path, headers: buildRequestHeaders(exchange) };
    for (let mayRepeat = isRepeatable(exchange.request); ; mayRepeat = false) {
      const connection = await connect(visit);
      if ('status' in connection) return connection;
      Object.assign(record, { task: connection.instance, gatewayFailure: undefined });
      const { host: address, port } = connection.instance;
      dependencies.watchHost(connection.socket, { address, port }, exchange.client.socket);
      const cancel = closeIfNodeUnresponsive(dependencies, connection, visit, mayRepeat);
      connection.socket.once('close', closeIfClientLeaves(dependencies, exchange));
      connection.socket.once('close', closeIfAbandoned(dependencies, connection, exchange));
      const failure = await forwardRequest(exchange, createAppPeer(connection.socket), forwarding).finally(cancel);
      if (!failure) return undefined;
      recordInstanceFailure(dependencies, visit, connection.instance, failure, 'invalid-response');
      if (!mayRepeat) return toErrorReply(visit.failure?.error);
    }
  };

  const serveApp = async (exchange: Exchange, name: string): Promise<void> => {
    const record: RequestRecord = { exchange, startedAt: dependencies.clock.monotonic() };
    const reply = await forward({ name, record, failed: new Set() });
    if (reply) {
      record.reason = reply.text;
      const isForDeveloper = isFromHostMachine(addresses.hostClients, exchange.client.socket.remoteAddress);
      sendReply(exchange, record.app && isForDeveloper ? await dependencies.addCrashNote(record.app, reply) : reply);
    }
    recordRequest(dependencies, record);
  };
  const handle = async (exchange: Exchange): Promise<void> => {
    const name = readAppName(exchange.request, addresses);
    if (typeof name !== 'string') return serveConsole(dependencies, addresses.tokenRoute, exchange, name);
    return serveApp(exchange, name);
  };
  const handleAlias = async (exchange: Exchange, findAlias: FindAlias): Promise<void> => {
    const alias = findAlias(readHostName(exchange.request).replace(/\.$/, ''));
    if (!alias) return sendReply(exchange, { status: 421, text: 'This host is no alias in `network.aliases`' });
    const ids = listTargetIds(alias.target);
    const isDeployed = ids.length > 1 && (await dependencies.instances.findUsable(ids[0]!).catch(() => true));
    return serveApp(exchange, isDeployed ? ids[0]! : ids.at(-1)!);
  };
  return {
    serve: (client, onError, findAlias) =>
      serveRequests(client, { handle: findAlias ? (exchange) => handleAlias(exchange, findAlias) : handle, onError }),
  };
}

/**
 * Forwards a request that names no app to the console, if it has the token. The path is secret, so it isn't recorded.
 * @param replyWithoutToken is sent to all other requests
 */
async function serveConsole(
  dependencies: AppProxyDependencies,
  route: TokenRoute | undefined,
  exchange: Exchange,
  replyWithoutToken: ProxyReply,
): Promise<void> {
  const { request } = exchange;
  const path = route && (await stripToken(route, request.path));
  if (!route || path === undefined) return sendReply(exchange, replyWithoutToken);
  // The page's relative URLs keep the token only if a slash follows it.
  if (!path.startsWith('/'))
    return sendReply(exchange, { status: 302, text: 'Found', location: request.path.replace(/\?|$/, '/$&') });
  const socket = dependencies.network.connect(route.server.port, route.server.host);
  socket.once('close', closeIfClientLeaves(dependencies, exchange));
  socket.once('close', closeIfAbandoned(dependencies, { socket }, exchange));
  const failure = await forwardRequest(exchange, createAppPeer(socket), {
    path,
    headers: buildRequestHeaders(exchange),
  });
  if (failure) sendReply(exchange, { status: 502, text: `The console doesn't respond: ${messageOf(failure)}` });
}

const readHostName = ({ host = '' }: RequestHead): string => host.replace(/:\d+$/, '').toLowerCase();

/** Returns the name of the app that a request is for, or the reply if its host names no app. */
function readAppName(request: RequestHead, { domain, console }: { domain: string; console: string }) {
  const host = readHostName(request);
  if (host === domain) return { status: 302, text: `The console is at ${console}`, location: console };
  // A page with another host name may have pointed it here to access the apps.
  if (!host.endsWith(`.${domain}`)) return { status: 421, text: `Apps are at http://APP.${domain}` };
  return host.slice(0, -domain.length - 1);
}

/**
 * Closes the connection if the instance's node turns out to be unresponsive before the response has begun. The node may
 * only be busy, so a request that can't be repeated waits until Marathon has given up the instance too.
 * @returns a function that stops watching the node
 */
function closeIfNodeUnresponsive(
  { isUnresponsive, instances, clock }: AppProxyDependencies,
  { instance, socket }: AppConnection,
  { name, record: { exchange } }: Visit,
  mayRepeat: boolean,
): Cancel {
  const isWaiting = () => exchange.status === undefined && !socket.destroyed;
  const isGivenUp = (): Promise<boolean> =>
    instances.findUsable(name).then(
      (usable) => !usable?.instances.some(({ taskId }) => taskId === instance.taskId),
      () => false,
    );
  return clock.every(probeIntervalMs, async () => {
    if (isWaiting() && (await isUnresponsive(instance.host)) && (mayRepeat || (await isGivenUp())) && isWaiting())
      socket.destroy(Object.assign(new Error('its node is silent'), { code: 'EHOSTUNREACH' }));
  });
}

/**
 * Ends the exchange when the client gives up, so that the app notices at once. A client that closes its sending side
 * right behind its request still waits for the response.
 */
function closeIfClientLeaves({ clock }: AppProxyDependencies, exchange: Exchange): Cancel {
  const { socket } = exchange.client;
  const sentAt = clock.monotonic();
  const onEnd = () => {
    const isHalfClose = exchange.status === undefined && clock.monotonic() - sentAt < halfCloseDelayMs;
    if (!isHalfClose && exchange.status !== 101) socket.end();
  };
  socket.once('end', onEnd);
  return () => void socket.off('end', onEnd);
}

/** Closes the connection if the client has closed its side, and the response then stays silent for a whole interval. */
function closeIfAbandoned(
  { clock }: AppProxyDependencies,
  { socket }: Pick<AppConnection, 'socket'>,
  exchange: Exchange,
): Cancel {
  let lastBytesRead: number | undefined;
  return clock.every(halfClosedTimeoutMs, () => {
    if (!exchange.client.isEnded || exchange.status === undefined || exchange.status === 101) return;
    if (socket.bytesRead === lastBytesRead) socket.destroy(new Error('it is idle'));
    lastBytesRead = socket.bytesRead;
  });
}

/**
 * Adds the headers that tell the app who made the request, and with which host name. The client's own are removed, since
 * apps trust the first value.
 */
function buildRequestHeaders({ client, request: { host = '', headers } }: Exchange): string[] {
  return [
    ...['Host', host],
    ...mapHeaders(headers, (name, value) => (/^(x-forwarded-.*|forwarded)$/.test(name) ? undefined : value)),
    ...['X-Forwarded-For', client.socket.remoteAddress ?? ''],
    ...['X-Forwarded-Host', host],
    ...['X-Forwarded-Proto', 'encrypted' in client.socket ? 'https' : 'http'],
  ];
}
