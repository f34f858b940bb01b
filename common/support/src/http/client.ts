// The HTTP client that all of devcluster uses instead of `fetch`, with Unix sockets, forward proxies, custom agents,
// and redirects to a leader.

import { type Agent, type ClientRequest, type IncomingMessage, request as startRequest } from 'node:http';
import { request as startTlsRequest } from 'node:https';
import type { LookupFunction } from 'node:net';
import type { Readable } from 'node:stream';
import { systemCode, valueOr } from '../errors.ts';
import { closeIdleConnections, findKnownServer, knownServersAgent, recordSocketUse } from '../net/known-servers.ts';
import { createConnectError } from '../net/network.ts';
import type { Credentials } from '../secrets/credentials.ts';
import { formatSeconds } from '../time/format-seconds.ts';
import { toTimerDelay } from '../time/timer-limit.ts';

export interface HttpCall {
  method?: string | undefined;
  headers?: Record<string, string> | undefined;
  body?: string | Buffer | undefined;
  /** A body of unknown length, instead of `body`. If it fails, so does the call. */
  stream?: Readable | undefined;
  /**
   * After this many milliseconds without a response, the call fails with the code ETIMEDOUT. The body has the same
   * limit again, unless it is read as a stream.
   */
  timeoutMs?: number | undefined;
  /**
   * If no connection opens within this many milliseconds, the call fails with the code EHOSTUNREACH. A killed container
   * doesn't refuse connections, and the system takes half a minute to give up.
   */
  connectTimeoutMs?: number | undefined;
  signal?: AbortSignal | undefined;
  /** Used if its protocol matches; a redirect may change that. */
  agent?: Agent | undefined;
  /** How many redirects to follow, repeating method and body (as Mesos' 307 expects). Default 0. */
  maxRedirects?: number | undefined;
  /**
   * Fetches the `host:port` of the leader from a service that redirects. A redirect to that leader keeps the call's
   * credentials, in addition to the cases of `keepsCredentials`.
   */
  findLeader?: (url: string, call: HttpCall) => Promise<string | undefined>;
  /** A unix socket to connect to instead of the URL's host. */
  socketPath?: string | undefined;
  /** Resolves host names instead of the system. */
  lookup?: LookupFunction | undefined;
  /** Certificates to trust instead of the system's, as PEM. */
  ca?: string | undefined;
  /** The URL of a forward proxy. `http_proxy` is never read, since it is rarely meant for a cluster's addresses. */
  proxy?: string | undefined;
}

export interface HttpReply {
  requestedUrl: string;
  /** The URL that has responded, after redirects. */
  url: string;
  status: number;
  headers: IncomingMessage['headers'];
  body: Buffer;
}

/** Headers that concern only one connection, so that proxies don't forward them. Source: RFC 9110, 7.6.1. */
export const hopByHopHeaders: ReadonlySet<string> = new Set([
  'connection',
  'keep-alive',
  'proxy-connection',
  'te',
  'trailer',
  'transfer-encoding',
  'upgrade',
]);

/**
 * Sends one HTTP request. Any status is a normal result; only network failures throw (system errors with their `code`).
 * Protocol-relative redirects (`//host:port/path`, as Mesos sends them) are resolved against the request's URL.
 */
export async function httpCall(url: string, call: HttpCall = {}): Promise<HttpReply> {
  const { response, url: finalUrl } = await requestWithRedirects(url, call);
  const bodyTimer = startTimeout(response, finalUrl, call);
  try {
    const chunks: Buffer[] = [];
    for await (const chunk of response) chunks.push(chunk as Buffer);
    const { statusCode: status = 0, headers } = response;
    return { requestedUrl: url, url: finalUrl, status, headers, body: Buffer.concat(chunks) };
  } catch (error) {
    if (systemCode(error) === 'ETIMEDOUT') throw error;
    throw Object.assign(
      new Error(`${call.method ?? 'GET'} ${finalUrl}: the answer was interrupted`, { cause: error }),
      {
        code: 'ECONNRESET',
      },
    );
  } finally {
    clearTimeout(bodyTimer);
  }
}

/** Like `httpCall`, but returns the body as a stream, which the caller must read or destroy. */
export async function httpStream(url: string, call: HttpCall = {}): Promise<IncomingMessage> {
  return (await requestWithRedirects(url, call)).response;
}

/** `httpCall` with JSON in both directions; @returns the parsed body, undefined if it is empty or invalid */
export async function httpJson<T>(
  url: string,
  call: Omit<HttpCall, 'body'> & { json?: unknown } = {},
): Promise<{ status: number; headers: IncomingMessage['headers']; json: T | undefined; text: string }> {
  const { json, ...rest } = call;
  const headers = {
    Accept: 'application/json',
    ...(json === undefined ? {} : { 'Content-Type': 'application/json' }),
    ...call.headers,
  };
  const reply = await httpCall(url, { ...rest, headers, body: JSON.stringify(json) });
  const text = reply.body.toString('utf8');
  return { status: reply.status, headers: reply.headers, json: valueOr(() => JSON.parse(text) as T, undefined), text };
}

async function requestWithRedirects(url: string, call: HttpCall): Promise<{ response: IncomingMessage; url: string }> {
  let current = url;
  let { headers = {} } = call;
  for (let redirectsLeft = call.maxRedirects ?? 0; ; redirectsLeft--) {
    const agent = call.proxy ? await loadProxyAgent(current, call.proxy, call) : call.agent;
    const response = await sendRequest(current, { ...call, headers, agent });
    const location = getRedirectLocation(response, call.method);
    if (redirectsLeft <= 0 || location === undefined) return { response, url: current };
    // The body isn't needed, and may be endless.
    response.destroy();
    const next = new URL(location, current);
    const headersWithoutAuth = Object.entries(headers).filter(([name]) => name.toLowerCase() !== 'authorization');
    const hasAuthorization = headersWithoutAuth.length < Object.keys(headers).length;
    if (hasAuthorization && !keepsCredentials(location, current)) {
      const leader = await call.findLeader?.(current, { ...call, headers });
      if (leader === undefined || next.host !== new URL(`${next.protocol}//${leader}`).host)
        headers = Object.fromEntries(headersWithoutAuth);
    }
    current = next.href;
  }
}

/**
 * Whether to keep credentials when following a redirect: to the same server, or from a Mesos master to the leading one.
 * Masters redirect without a protocol (`//host:port/path`), which distinguishes them from servers that redirect
 * elsewhere.
 */
export function keepsCredentials(location: string, from: string): boolean {
  if (location.startsWith('//')) return true;
  const [before, next] = [new URL(from), new URL(location, from)];
  return next.host === before.host && (next.protocol === before.protocol || next.protocol === 'https:');
}

/**
 * Returns the target of a redirect that this client follows, or undefined. As in libcurl, any 3xx status redirects a
 * GET. Other requests are only repeated for the statuses that mean that the server hasn't processed them.
 */
export function getRedirectLocation(
  { statusCode = 0, headers }: { statusCode?: number | undefined; headers: { location?: string | undefined } },
  method = 'GET',
): string | undefined {
  const isRedirect = method === 'GET' ? Math.floor(statusCode / 100) === 3 : [301, 302, 307, 308].includes(statusCode);
  if (!isRedirect || !headers.location) return undefined;
  // Node.js reads headers as Latin-1, so each of these characters is one byte that the server didn't escape.
  return headers.location.replace(/[\x80-\xff]/g, (byte) => `%${byte.charCodeAt(0).toString(16).toUpperCase()}`);
}

async function loadProxyAgent(target: string, proxy: string, call: HttpCall): Promise<Agent> {
  const { createProxyAgent } = await import('./proxy-agent.ts');
  const { origin, username, password } = new URL(proxy);
  return createProxyAgent(
    new URL(target),
    { url: new URL(origin), login: username && `${username}:${password}` },
    call,
  );
}

function sendRequest(url: string, call: HttpCall): Promise<IncomingMessage> {
  return new Promise((resolve, reject) => {
    const target = new URL(url);
    const body = call.body === undefined ? undefined : Buffer.from(call.body as Buffer);
    const knownServer = findKnownServer(target.host);
    // `closed` means that the server has stopped. Another program may have its port now, and must not get this call.
    if (knownServer?.key() === 'closed') throw createConnectError('ECONNREFUSED', target.host);
    const agent = [call.agent, knownServersAgent].find((each) => each && protocolOf(each) === target.protocol);
    const options = {
      agent,
      method: call.method ?? 'GET',
      headers: {
        ...(knownServer?.credentials ? { Authorization: basicAuthorization(knownServer.credentials) } : {}),
        ...call.headers,
        ...(body ? { 'Content-Length': String(body.length) } : {}),
      },
      socketPath: call.socketPath,
      lookup: call.lookup,
      signal: call.signal,
      ca: call.ca,
    };
    closeIdleConnections();
    // Without a name, Node.js works one out for TLS even for plain HTTP, which compiles its large pattern for IPv6.
    const plain = { ...options, servername: '' };
    const request: ClientRequest =
      target.protocol === 'https:' ? startTlsRequest(target, options) : startRequest(target, plain);
    request.once('socket', recordSocketUse);
    limitConnectTime(request, target.host, call);
    const timer = startTimeout(request, url, call);
    request.once('response', (response) => {
      clearTimeout(timer);
      resolve(response);
    });
    request.once('error', (error) => {
      clearTimeout(timer);
      reject(error);
    });
    if (call.stream) call.stream.once('error', (error) => request.destroy(error)).pipe(request);
    else request.end(body);
  });
}

function limitConnectTime(request: ClientRequest, host: string, { connectTimeoutMs }: HttpCall): void {
  if (connectTimeoutMs === undefined) return;
  request.once('socket', (socket) => {
    if (!socket.connecting) return;
    const timer = setTimeout(() => request.destroy(createConnectError('EHOSTUNREACH', host)), connectTimeoutMs);
    const cancel = () => clearTimeout(timer);
    socket.once('connect', cancel).once('close', cancel);
  });
}

/** The time in which a node of the same cluster accepts a connection. It allows for one lost packet. */
export const nodeConnectTimeoutMs = 1500;

/** Whether a call failed because the server, or the proxy before it, didn't respond in time. */
export function isHttpTimeout(error: unknown): boolean {
  return systemCode(error) === 'ETIMEDOUT' || (error instanceof Error && systemCode(error.cause) === 'ETIMEDOUT');
}

/** Formats the value of an `Authorization` header. Source: RFC 7617. */
export function basicAuthorization({ user, password }: Credentials): string {
  return `Basic ${Buffer.from(`${user}:${password}`).toString('base64')}`;
}

/** An agent's `protocol` is missing from the type declarations, but Node.js compares it with the request's. */
function protocolOf(agent: Agent): string | undefined {
  return (agent as { protocol?: string }).protocol;
}

/** The start of a timeout's message. A proxying Marathon passes that message on, and its clients look for this. */
export const timeoutMarker = 'no answer from';

/** Destroys a request or a response after the call's timeout, if it has one. */
function startTimeout(stream: ClientRequest | IncomingMessage, url: string, { timeoutMs }: HttpCall) {
  if (timeoutMs === undefined) return undefined;
  const message = `${timeoutMarker} ${url} in ${formatSeconds(timeoutMs)}`;
  return setTimeout(
    () => stream.destroy(Object.assign(new Error(message), { code: 'ETIMEDOUT' })),
    toTimerDelay(timeoutMs),
  );
}
