import { type IncomingMessage, type ServerResponse, request as startRequest } from 'node:http';
import type { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { messageOf } from '../../support/errors.ts';
import {
  formatRequestHead,
  isRepeatable,
  listFramingHeaders,
  mapHeaders,
  openTunnel,
  type ProxyReply,
  rejectUpgrade,
  relayResponse,
  removeHopByHop,
  sendReply,
} from '../../support/http/reverse-proxy.ts';
import { HttpError } from '../../support/http/server.ts';
import type { Cancel } from '../../support/time/clock.ts';
import {
  type AppConnection,
  type AppProxyDependencies,
  connectToApp,
  recordInstanceFailure,
  type Visit,
} from './app-connections.ts';
import type { AppInstance } from './app-instances.ts';

/** Forwards requests of browsers to apps by their names below `<cluster>.localhost`. */
export interface AppProxy {
  request(request: IncomingMessage, response: ServerResponse): Promise<void>;
  upgrade(request: IncomingMessage, socket: Duplex, head: Buffer): Promise<void>;
}

/** While an instance hasn't responded, its node is probed at this interval. */
const probeIntervalMs = 1_000;

/**
 * @param domain `<cluster>.localhost`
 * @param console the URL to redirect to if a request names no app
 */
export function createAppProxy(
  addresses: { domain: string; console: string },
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
      return connection ?? { status: 404, text: `There is no app '${visit.name}'. See ${addresses.console}` };
    } catch (error) {
      return toErrorReply(error);
    }
  };

  return {
    async request(request, response) {
      const name = readAppName(request, addresses);
      if (typeof name !== 'string') return sendReply(response, name);
      const visit: Visit = { name, failed: new Set() };
      for (let mayRepeat = isRepeatable(request); ; mayRepeat = false) {
        const connection = await connect(visit);
        if ('status' in connection) return sendReply(response, connection);
        const { socket, instance } = connection;
        const forwarding = forward(request, response, socket);
        const cancel = mayRepeat ? closeIfNodeUnresponsive(dependencies, instance, socket) : () => {};
        const failure = await forwarding.finally(cancel);
        if (!failure) return;
        recordInstanceFailure(dependencies, visit, instance, failure);
        if (!mayRepeat) return sendReply(response, toErrorReply(visit.failure?.error));
      }
    },

    async upgrade(request, socket, head) {
      const name = readAppName(request, addresses);
      const connection = typeof name === 'string' ? await connect({ name, failed: new Set() }) : name;
      if ('status' in connection) return rejectUpgrade(socket, connection);
      const headers = [...removeForwardedHeaders(request.rawHeaders), ...buildForwardedHeaders(request)];
      const requestHead = formatRequestHead(request.method ?? 'GET', request.url ?? '/', headers);
      openTunnel(socket, connection.socket, Buffer.concat([requestHead, head]));
    },
  };
}

/** Returns the name of the app that a request is for, or the reply if its host names no app. */
function readAppName({ headers }: IncomingMessage, { domain, console }: { domain: string; console: string }) {
  const host = (headers.host ?? '').replace(/:\d+$/, '').toLowerCase();
  if (host === domain) return { status: 302, text: `The console is at ${console}`, location: console };
  // A page with another host name may have pointed it here to access the apps.
  if (!host.endsWith(`.${domain}`)) return { status: 421, text: `Apps are at http://APP.${domain}` };
  return host.slice(0, -domain.length - 1);
}

/**
 * Closes the connection if the instance's node turns out to be unresponsive.
 * @returns a function that stops watching the node
 */
function closeIfNodeUnresponsive(
  { isUnresponsive, clock }: AppProxyDependencies,
  { host }: AppInstance,
  socket: Socket,
): Cancel {
  let isOver = false;
  const cancel = clock.every(probeIntervalMs, async () => {
    if ((await isUnresponsive(host)) && !isOver) socket.destroy(new Error('its node is silent'));
  });
  return () => {
    isOver = true;
    cancel();
  };
}

/** @returns the error if the app closed the connection before its response began */
function forward(request: IncomingMessage, response: ServerResponse, socket: Socket): Promise<Error | undefined> {
  return new Promise((resolve) => {
    const upstream = startRequest({
      createConnection: () => socket,
      method: request.method,
      path: request.url,
      headers: [
        ...removeHopByHop(removeForwardedHeaders(request.rawHeaders)),
        ...buildForwardedHeaders(request),
        ...listFramingHeaders(request),
      ],
      setHost: false,
    });
    upstream.once('response', (appResponse) => {
      relayResponse(appResponse, response, removeHopByHop(appResponse.rawHeaders));
      resolve(undefined);
    });
    upstream.on('error', (error) => {
      if (response.headersSent) response.destroy();
      resolve(response.destroyed ? undefined : error);
    });
    response.once('close', () => upstream.destroy());
    if (response.destroyed) upstream.destroy();
    request.pipe(upstream);
  });
}

/** Headers that tell the app who made the request, and with which host name. */
function buildForwardedHeaders({ socket, headers }: IncomingMessage): string[] {
  return [
    ...['X-Forwarded-For', socket.remoteAddress ?? ''],
    ...['X-Forwarded-Host', headers.host ?? ''],
    ...['X-Forwarded-Proto', 'http'],
  ];
}

/** Removes the client's own forwarding headers, since apps trust the first value. */
function removeForwardedHeaders(raw: readonly string[]): string[] {
  return mapHeaders(raw, (name, value) => (/^(x-forwarded-.*|forwarded)$/.test(name) ? undefined : value));
}
