/** Forwards an HTTP request to an instance of an app, and decides whether a failed request may be sent to another. */
import { type ClientRequest, type IncomingMessage, type ServerResponse, request as startRequest } from 'node:http';
import { systemCode } from '../../support/errors.ts';
import {
  hasBody,
  isRepeatable,
  listFramingHeaders,
  relayResponse,
  removeHopByHop,
  sendReply,
} from '../../support/http/reverse-proxy.ts';
import { type AttemptFailure, tryInstances } from './attempts.ts';
import { type Balancer, connectToInstance } from './balancer.ts';
import type { RouteTarget } from './frontends.ts';
import { buildRequestHeaders, buildResponseHeaders, readStickyCookie } from './headers.ts';
import type { BackendInstance } from './routes.ts';

/** One request of a client, for which several instances may be tried. */
interface Forwarding {
  readonly request: IncomingMessage;
  readonly response: ServerResponse;
  readonly target: RouteTarget;
  readonly headers: string[];
  readonly cookie: string | undefined;
  /** The body as far as it was read; undefined once that is too much to keep for another attempt. */
  chunks: Buffer[] | undefined;
}

const maxReplayBytes = 64 << 10;

export async function proxyRequest(
  balancer: Balancer,
  target: RouteTarget,
  request: IncomingMessage,
  response: ServerResponse,
): Promise<void> {
  const headers = buildRequestHeaders(removeHopByHop(request.rawHeaders), request, target);
  const isSafe = isRepeatable(request);
  // Node.js would send the empty body of a POST in chunks, which some servers refuse.
  if (!isSafe && !hasBody(request) && !request.headers['content-length']) headers.push('Content-Length', '0');
  headers.push(...listFramingHeaders(request));
  const cookie = readStickyCookie(request, target);
  const forwarding: Forwarding = { request, response, target, headers, cookie, chunks: [] };
  const reply = await tryInstances(balancer, target.backend, cookie, (instance, isFirst) =>
    // An app may close an idle connection just as a request is sent, so only requests that can be repeated risk that.
    sendToInstance(balancer, forwarding, instance, isSafe && isFirst ? 'reusing' : 'fresh'),
  );
  if (!reply) return;
  sendReply(response, reply);
  request.resume();
}

function sendToInstance(
  balancer: Balancer,
  forwarding: Forwarding,
  instance: BackendInstance,
  agent: keyof Balancer['agents'],
): Promise<AttemptFailure | undefined> {
  const { request, response, target, headers, cookie } = forwarding;
  const { silenceMs } = balancer.settings;
  return new Promise((resolve) => {
    if (response.destroyed) return resolve(undefined);
    const { host, port, address } = instance;
    const options = { host, port, method: request.method, path: target.path, headers, agent: balancer.agents[agent] };
    // Without a server name, Node.js works one out for each request.
    const upstream = startRequest(Object.assign(options, { servername: '', maxHeaderSize: 64 << 10 }));
    const exchange = { address, client: response, upstream };
    const abort = () => upstream.destroy();
    let isSent = false;
    let error: Error | undefined;
    balancer.exchanges.add(exchange);
    response.on('close', abort);
    if (silenceMs)
      upstream.setTimeout(silenceMs, () => upstream.destroy(Object.assign(new Error('silent'), { code: 'ETIMEDOUT' })));
    whenConnected(upstream, () => {
      isSent = true;
      sendBody(forwarding, upstream);
    });
    upstream.on('response', (appResponse) => {
      const newInstance = instance.cookie === cookie ? undefined : instance;
      relayResponse(
        appResponse,
        response,
        buildResponseHeaders(appResponse.rawHeaders, target, balancer.routes, newInstance),
      );
      resolve(undefined);
    });
    upstream.on('error', (cause) => (error ??= cause));
    upstream.on('close', () => {
      balancer.exchanges.delete(exchange);
      response.off('close', abort);
      // The app may have responded without reading the whole body.
      if (response.headersSent) return void request.resume();
      error ??= new Error('it closed the connection');
      if (!isSent) return resolve({ error, kind: 'unsent' });
      resolve(classifyFailure(balancer, forwarding, { instance, error, wasReused: upstream.reusedSocket }));
    });
  });
}

function whenConnected(upstream: ClientRequest, listener: () => void): void {
  if (upstream.reusedSocket) listener();
  else upstream.once('socket', (socket) => (socket.connecting ? socket.once('connect', listener) : listener()));
}

/** Streams the body no faster than the app reads it, after the part that an earlier attempt has read. */
function sendBody(forwarding: Forwarding, upstream: ClientRequest): void {
  const { request, chunks = [] } = forwarding;
  if (!hasBody(request)) return void upstream.end();
  let bytes = 0;
  const write = (chunk: Buffer) => {
    bytes += chunk.length;
    if (bytes > maxReplayBytes) forwarding.chunks = undefined;
    forwarding.chunks?.push(chunk);
    if (!upstream.write(chunk)) request.pause();
  };
  const end = () => upstream.end();
  request.on('data', write).resume();
  for (const chunk of chunks.splice(0)) write(chunk);
  if (request.readableEnded) end();
  else request.once('end', end);
  upstream.on('drain', () => request.resume());
  upstream.prependOnceListener('close', () => request.off('data', write).off('end', end).pause());
}

/** Decides whether a request that was sent may be sent again. */
async function classifyFailure(
  balancer: Balancer,
  { request, chunks }: Forwarding,
  { instance, error, wasReused }: { instance: BackendInstance; error: Error; wasReused: boolean },
): Promise<AttemptFailure> {
  const code = systemCode(error);
  if (code === 'ETIMEDOUT') return { error, kind: 'timeout' };
  // Node.js also reports an orderly close as ECONNRESET, but without a system call.
  const isReset = (code === 'ECONNRESET' || code === 'EPIPE') && 'syscall' in error;
  // A harmless request is repeated if the connection was at fault: reset, closed while idle, or to a lost instance.
  if (isRepeatable(request))
    return { error, kind: isReset || wasReused || code === 'EHOSTUNREACH' ? 'repeatable' : 'final' };
  // When an app closes its listener, the system resets the connections that it hadn't accepted yet.
  const wasUnread = isReset && chunks !== undefined && (await hasStoppedListening(balancer, instance));
  return { error, kind: wasUnread ? 'repeatable' : 'final' };
}

function hasStoppedListening({ context }: Balancer, instance: BackendInstance): Promise<boolean> {
  return new Promise((resolve) => {
    const probe = connectToInstance(context, instance);
    probe.on('error', (error) => resolve(systemCode(error) === 'ECONNREFUSED'));
    probe.once('connect', () => probe.destroy()).once('close', () => resolve(false));
  });
}
