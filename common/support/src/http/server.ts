// The HTTP server that all embedded servers build on: routing, authentication, JSONP, gzip and upgrades.
import { once } from 'node:events';
import { createServer, type IncomingMessage, type Server, type ServerResponse, STATUS_CODES } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import type { AddressInfo, Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { gzip } from 'node:zlib';
import { messageOf } from '../errors.ts';
import type { Logger } from '../logging/logger.ts';
import type { Network } from '../net/network.ts';
import type { Credentials } from '../secrets/credentials.ts';
import { checkCrossSiteRequest, isJsonpRequest, type PageRules } from './cross-site.ts';
import { serveHalfClosedClients } from './half-close.ts';
import { requestsWebSocket } from './upgrades.ts';

/** A request for handlers. `params` are the named groups of the route's pattern, percent-decoded. */
export interface HttpRequest {
  readonly method: string;
  /** Percent-encoded path, without the query. */
  readonly path: string;
  readonly url: string;
  readonly query: URLSearchParams;
  readonly params: Record<string, string>;
  readonly headers: IncomingMessage['headers'];
  readonly remoteAddress: string;
  readonly raw: IncomingMessage;
  /** The whole body; can be called repeatedly. @throws HttpError 413 over the limit, 400 if the client disconnects */
  body(): Promise<Buffer>;
}

/** A complete response. The default content type is text/plain for a string body, and JSON for an object. */
export interface HttpResult {
  status: number;
  headers?: Record<string, string | string[]>;
  body?: string | Buffer | object;
}

/** Returned by a handler that writes to `response` itself, possibly still after returning. */
export const handled = Symbol('handled');

export type HttpHandler = (
  request: HttpRequest,
  response: ServerResponse,
) => HttpResult | typeof handled | Promise<HttpResult | typeof handled>;

/** The first route with a matching method and pattern handles a request. Named groups become `params`. */
export interface Route {
  /** `*` matches any method, and GET also matches HEAD. */
  method: string;
  path: RegExp;
  handler: HttpHandler;
}

/** Handlers throw this to respond with a status and a body. */
export class HttpError extends Error {
  readonly result: HttpResult;

  constructor(status: number, body: string | object, headers?: Record<string, string>) {
    super(typeof body === 'string' ? body : JSON.stringify(body));
    this.result = { status, body, ...(headers ? { headers } : {}) };
  }
}

export interface HttpServerOptions {
  routes: readonly Route[];
  log: Logger;
  /** Runs before the routes. If it returns a response, the routes are skipped. */
  before?: (
    request: HttpRequest,
    response: ServerResponse,
  ) => HttpResult | typeof handled | undefined | Promise<HttpResult | typeof handled | undefined>;
  /**
   * Takes over connections that request a WebSocket. Requests that offer another protocol are ordinary requests. A
   * thrown HttpError becomes the response.
   */
  upgrade?: (request: HttpRequest, socket: Duplex, head: Buffer) => Promise<void>;
  /** Adds headers to every complete response. */
  headers?: (request: HttpRequest) => Record<string, string>;
  /** These two respond if no route has the path, or if none of the path's routes has the method. */
  notFound?: (request: HttpRequest) => HttpResult;
  methodNotAllowed?: (request: HttpRequest, allowed: string[]) => HttpResult;
  /** Converts an error of a handler to a response, unless it is an `HttpError`. */
  onError?: (error: unknown, request: HttpRequest) => HttpResult;
  /** Enables the protection against foreign web pages; servers on unix sockets don't need it. */
  allowedHosts?: PageRules['allowedHosts'];
  /** Enables JSONP (`?jsonp=`), for the server's own pages and those of these origins. */
  jsonpPages?: readonly string[];
  /** HTTP basic credentials for every request. Default: those that the network requires of the client. */
  basicAuth?: Credentials & { realm?: string };
  /** Paths that never require credentials. */
  openPaths?: RegExp;
  /** Larger bodies are refused with 413. Default 16 MiB. */
  maxBodyBytes?: number;
  /** The minimum size of responses to gzip for clients that accept it. The default is 1024; 0 disables gzip. */
  gzipFrom?: number;
  /** Enables TLS with this certificate. */
  tls?: ServerTls;
}

/** A certificate with its key, as a PKCS #12 file. */
export interface ServerTls {
  pfx: Buffer;
  passphrase?: string;
}

export interface HttpServer {
  readonly server: Server;
  /**
   * @param network decides which connections are served
   * @returns the port
   * @throws the system's error (EADDRINUSE, EACCES, …)
   */
  listen(port: number, host: string, network: Network): Promise<number>;
  /** Listens on a unix socket. */
  listenPath(path: string): Promise<void>;
  /** Stops listening and closes every connection. */
  close(): Promise<void>;
}

/** The routes of each server, by which the tests find every write that a server accepts. */
export const routesByServer = new WeakMap<Server, readonly Route[]>();

/**
 * Creates an HTTP server. Malformed requests get the status 400, and never throw. A server that starts programs on a
 * developer's machine is a target for web pages, so cross-site requests get the status 403.
 */
export function createHttpServer(options: HttpServerOptions): HttpServer {
  const sockets = new Set<Socket>();
  const settings = {
    keepAliveTimeout: 75_000,
    requestTimeout: 0,
    // Java's HttpClient and `curl --http2` offer h2c with ordinary requests, which have to reach the routes.
    shouldUpgradeCallback: (raw: IncomingMessage) => options.upgrade !== undefined && requestsWebSocket(raw.headers),
  };
  let network: Network | undefined;
  const listener = (raw: IncomingMessage, response: ServerResponse) =>
    void handleRequest(options, network, raw, response);
  const server: Server = options.tls
    ? createTlsServer({ ...settings, ...options.tls }, listener)
    : createServer(settings, listener);
  routesByServer.set(server, options.routes);
  server.on('connection', (socket) => {
    sockets.add(socket);
    socket.setNoDelay(true);
    socket.once('close', () => sockets.delete(socket));
  });
  if (options.upgrade)
    server.on('upgrade', (raw, socket, head) => void handleUpgrade(options, network, { raw, socket, head }));
  server.on('clientError', (_error, socket) => {
    if ((socket as Socket).writable)
      socket.end('HTTP/1.1 400 Bad Request\r\nConnection: close\r\nContent-Length: 0\r\n\r\n');
    else socket.destroy();
  });
  return {
    server,
    async listen(port, host, givenNetwork) {
      network = givenNetwork;
      if (!options.tls) serveHalfClosedClients(server);
      await network.listen(server, { port, host });
      return (server.address() as AddressInfo).port;
    },
    async listenPath(path) {
      server.listen(path);
      await once(server, 'listening');
    },
    close: () =>
      new Promise((resolve) => {
        if (!server.listening) return resolve();
        server.close(() => resolve());
        for (const socket of sockets) socket.destroy();
      }),
  };
}

async function handleRequest(
  options: HttpServerOptions,
  network: Network | undefined,
  raw: IncomingMessage,
  response: ServerResponse,
) {
  // Browsers must not run a response as a script unless its content type says so.
  if (options.allowedHosts) response.setHeader('X-Content-Type-Options', 'nosniff');
  const request = toRequest(raw, options.maxBodyBytes ?? 16 << 20);
  let result: HttpResult | typeof handled;
  try {
    result =
      checkAccess(options, network, request, raw.socket) ??
      (await options.before?.(request, response)) ??
      (await routeRequest(options, request, response));
  } catch (error) {
    if (error instanceof HttpError) result = error.result;
    else if (options.onError) result = options.onError(error, request);
    else {
      options.log.error('request failed', {
        method: request.method,
        path: request.path,
        error: (error as Error)?.stack ?? messageOf(error),
      });
      result = { status: 500, body: messageOf(error) };
    }
  }
  if (result === handled || response.headersSent || response.destroyed) return;
  await sendResult(options, request, response, result);
}

async function handleUpgrade(
  options: HttpServerOptions,
  network: Network | undefined,
  { raw, socket, head }: { raw: IncomingMessage; socket: Duplex; head: Buffer },
) {
  socket.on('error', () => {});
  const request = toRequest(raw, 0);
  try {
    const rejection = checkAccess(options, network, request, raw.socket);
    if (rejection) throw new HttpError(rejection.status, rejection.body ?? '');
    await options.upgrade?.(request, socket, head);
  } catch (error) {
    const { status } = error instanceof HttpError ? error.result : { status: 500 };
    socket.end(`HTTP/1.1 ${status} ${STATUS_CODES[status] ?? ''}\r\nConnection: close\r\nContent-Length: 0\r\n\r\n`);
  }
}

function toRequest(raw: IncomingMessage, maxBodyBytes: number): HttpRequest {
  // Some clients send the whole URL, as to a proxy.
  const url = (raw.url ?? '').replace(/^https?:\/\/[^/?]*/i, '') || '/';
  const mark = url.indexOf('?');
  const path = mark < 0 ? url : url.slice(0, mark);
  let body: Promise<Buffer> | undefined;
  return {
    method: raw.method ?? 'GET',
    url,
    path: path || '/',
    query: new URLSearchParams(mark < 0 ? '' : url.slice(mark + 1)),
    params: {},
    headers: raw.headers,
    remoteAddress: raw.socket.remoteAddress ?? '',
    raw,
    body: () => (body ??= readBody(raw, maxBodyBytes)),
  };
}

function readBody(raw: IncomingMessage, maxBytes: number): Promise<Buffer> {
  return new Promise((resolve, reject) => {
    const chunks: Buffer[] = [];
    let size = 0;
    raw.on('data', (chunk: Buffer) => {
      size += chunk.length;
      if (size > maxBytes) {
        raw.pause();
        reject(new HttpError(413, 'Request body too large', { Connection: 'close' }));
      } else chunks.push(chunk);
    });
    raw.once('end', () => resolve(Buffer.concat(chunks)));
    raw.once('error', () => reject(new HttpError(400, 'Request body ended early')));
  });
}

async function routeRequest(options: HttpServerOptions, request: HttpRequest, response: ServerResponse) {
  const allowed: string[] = [];
  for (const candidate of options.routes) {
    const match = candidate.path.exec(request.path);
    if (!match) continue;
    const matchesMethod =
      candidate.method === '*' ||
      candidate.method === request.method ||
      (candidate.method === 'GET' && request.method === 'HEAD');
    if (!matchesMethod) {
      allowed.push(candidate.method);
      continue;
    }
    const params: Record<string, string> = {};
    for (const [name, value] of Object.entries(match.groups ?? {}))
      if (value !== undefined) params[name] = decodePathParameter(value);
    return candidate.handler({ ...request, params }, response);
  }
  if (allowed.length > 0)
    return (
      options.methodNotAllowed?.(request, allowed) ?? { status: 405, headers: { Allow: allowed.join(', ') }, body: '' }
    );
  return options.notFound?.(request) ?? { status: 404, body: 'Not Found' };
}

function decodePathParameter(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    throw new HttpError(400, 'Malformed percent-encoding in the path');
  }
}

async function sendResult(
  options: HttpServerOptions,
  request: HttpRequest,
  response: ServerResponse,
  result: HttpResult,
) {
  const headers: Record<string, string | string[]> = { ...options.headers?.(request), ...result.headers };
  let body: Buffer | string = '';
  if (typeof result.body === 'string' || Buffer.isBuffer(result.body)) {
    body = result.body;
    if (typeof body === 'string' && body && !hasHeader(headers, 'content-type'))
      headers['Content-Type'] = 'text/plain; charset=utf-8';
  } else if (result.body !== undefined) {
    body = JSON.stringify(result.body);
    if (!hasHeader(headers, 'content-type')) headers['Content-Type'] = 'application/json';
  }
  if (headers['Content-Type'] === 'application/json' && isJsonpRequest(request, options)) {
    body = `${request.query.get('jsonp')?.replace(/[^\w$.[\]]/g, '')}(${body})`;
    headers['Content-Type'] = 'text/javascript';
  }
  let bytes = typeof body === 'string' ? Buffer.from(body) : body;
  const gzipFrom = options.gzipFrom ?? 1024;
  if (
    gzipFrom > 0 &&
    bytes.length >= gzipFrom &&
    /\bgzip\b/.test(String(request.headers['accept-encoding'] ?? '')) &&
    !hasHeader(headers, 'content-encoding')
  ) {
    bytes = await new Promise<Buffer>((resolve, reject) =>
      gzip(bytes, { level: 1 }, (error, zipped) => (error ? reject(error) : resolve(zipped))),
    );
    headers['Content-Encoding'] = 'gzip';
  }
  if (result.status !== 204 && result.status !== 304) headers['Content-Length'] = String(bytes.length);
  response.writeHead(result.status, headers);
  response.end(request.method === 'HEAD' ? undefined : bytes);
  // An unread body would otherwise be parsed as the next request of the connection.
  if (!request.raw.complete) request.raw.resume();
}

function hasHeader(headers: Record<string, unknown>, lowerCaseName: string): boolean {
  return Object.keys(headers).some((name) => name.toLowerCase() === lowerCaseName);
}

function checkAccess(
  options: HttpServerOptions,
  network: Network | undefined,
  request: HttpRequest,
  client: Socket,
): HttpResult | undefined {
  const { allowedHosts, jsonpPages } = options;
  const crossSiteReason =
    allowedHosts && checkCrossSiteRequest(request, { allowedHosts, clusterDomain: network?.domain, jsonpPages });
  if (crossSiteReason !== undefined) return { status: 403, body: crossSiteReason };
  const credentials: HttpServerOptions['basicAuth'] = options.basicAuth ?? network?.credentialsFor(client);
  if (credentials && !options.openPaths?.test(request.path)) {
    const { user, password, realm = 'devcluster' } = credentials;
    const expected = `Basic ${Buffer.from(`${user}:${password}`).toString('base64')}`;
    if (request.headers.authorization !== expected)
      return { status: 401, headers: { 'WWW-Authenticate': `Basic realm="${realm}"` }, body: '' };
  }
  return undefined;
}
