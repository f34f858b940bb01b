import { type IncomingMessage, type ServerResponse, request as startRequest } from 'node:http';
import type { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import type { Cancel } from '../../support/clock.ts';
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
} from '../../support/http-proxy.ts';
import { HttpError } from '../../support/http-server.ts';
import { connectToApp, noteFailure, type Reached, type Surroundings, type Visit } from './app-connections.ts';
import type { Instance } from './app-instances.ts';

/** Forwards requests of browsers to apps by their names below `<cluster>.localhost`. */
export interface AppProxy {
  request(request: IncomingMessage, response: ServerResponse): Promise<void>;
  upgrade(request: IncomingMessage, socket: Duplex, head: Buffer): Promise<void>;
}

/** While an instance hasn't responded, its node is probed at this interval. */
const silenceMs = 1_000;

/**
 * @param domain `<cluster>.localhost`
 * @param console the URL to redirect to if a request names no app
 */
export function createAppProxy(place: { domain: string; console: string }, around: Surroundings): AppProxy {
  const explain = (error: unknown): ProxyReply => {
    const { status, body } = error instanceof HttpError ? error.answer : { status: 503, body: messageOf(error) };
    const text = typeof body === 'string' ? body : (body as { message?: string }).message;
    return { status, text: `${text}. See ${place.console}` };
  };
  const connect = async (visit: Visit): Promise<Reached | ProxyReply> => {
    try {
      const reached = await connectToApp(around, visit);
      return reached ?? { status: 404, text: `There is no app '${visit.name}'. See ${place.console}` };
    } catch (error) {
      return explain(error);
    }
  };

  return {
    async request(request, response) {
      const name = appNamed(request, place);
      if (typeof name !== 'string') return sendReply(response, name);
      const visit: Visit = { name, failed: new Set() };
      for (let mayRepeat = isRepeatable(request); ; mayRepeat = false) {
        const reached = await connect(visit);
        if ('status' in reached) return sendReply(response, reached);
        const { socket, instance } = reached;
        const answer = forward(request, response, socket);
        const cancel = mayRepeat ? endIfSilent(around, instance, socket) : () => {};
        const failure = await answer.finally(cancel);
        if (!failure) return;
        noteFailure(around, visit, instance, failure);
        if (!mayRepeat) return sendReply(response, explain(visit.failure?.error));
      }
    },

    async upgrade(request, socket, head) {
      const name = appNamed(request, place);
      const reached = typeof name === 'string' ? await connect({ name, failed: new Set() }) : name;
      if ('status' in reached) return rejectUpgrade(socket, reached);
      const headers = [...unclaimed(request.rawHeaders), ...forwarded(request)];
      const first = formatRequestHead(request.method ?? 'GET', request.url ?? '/', headers);
      openTunnel(socket, reached.socket, Buffer.concat([first, head]));
    },
  };
}

/** The name of the app that a request is for. */
function appNamed({ headers }: IncomingMessage, { domain, console }: { domain: string; console: string }) {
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
function endIfSilent({ isSilent, clock }: Surroundings, { host }: Instance, socket: Socket): Cancel {
  let isOver = false;
  const cancel = clock.every(silenceMs, async () => {
    if ((await isSilent(host)) && !isOver) socket.destroy(new Error('its node is silent'));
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
        ...removeHopByHop(unclaimed(request.rawHeaders)),
        ...forwarded(request),
        ...listFramingHeaders(request),
      ],
      setHost: false,
    });
    upstream.once('response', (answer) => {
      relayResponse(answer, response, removeHopByHop(answer.rawHeaders));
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
function forwarded({ socket, headers }: IncomingMessage): string[] {
  return [
    ...['X-Forwarded-For', socket.remoteAddress ?? ''],
    ...['X-Forwarded-Host', headers.host ?? ''],
    ...['X-Forwarded-Proto', 'http'],
  ];
}

/** Removes the client's own forwarding headers, since apps trust the first value. */
function unclaimed(raw: readonly string[]): string[] {
  return mapHeaders(raw, (name, value) => (/^(x-forwarded-.*|forwarded)$/.test(name) ? undefined : value));
}
