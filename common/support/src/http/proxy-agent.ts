// Sends a request through a forward proxy. This module and its libraries are only loaded when a request needs one.
import type { Agent } from 'node:http';
import type { LookupFunction } from 'node:net';
import { unescape as decode } from 'node:querystring';
import { checkServerIdentity, type PeerCertificate } from 'node:tls';
import { HttpProxyAgent } from 'http-proxy-agent';
import { HttpsProxyAgent } from 'https-proxy-agent';
import { type Clock, systemClock } from '../time/clock.ts';
import { formatSeconds } from '../time/format-seconds.ts';
import { normalizeHost } from './no-proxy.ts';

export interface ProxyServer {
  /** The URL has no user and no password, so messages may show it. */
  url: URL;
  /** The user and the password, with a colon between them, and percent-encoded or not. */
  login: string | undefined;
}

interface ProxyOptions {
  ca?: string | undefined;
  lookup?: LookupFunction | undefined;
  signal?: AbortSignal | undefined;
  clock?: Clock;
  /** The time in which the proxy must accept the connection, and open the tunnel for `https`. */
  timeoutMs?: number | undefined;
}

/** Creates an HTTP agent for one request. */
export function createProxyAgent(target: URL, { url, login }: ProxyServer, options: ProxyOptions): Agent {
  const { ca, lookup, signal, clock = systemClock, timeoutMs } = options;
  const headers = login ? { 'Proxy-Authorization': `Basic ${Buffer.from(decode(login)).toString('base64')}` } : {};
  // A request can't be cancelled while it waits for the library's socket, so the socket gets a signal of its own.
  const connecting = new AbortController();
  const agentOptions = { headers, ca, lookup, signal: connecting.signal };
  const isTunnel = target.protocol === 'https:';
  const agent = isTunnel ? new HttpsProxyAgent(url, agentOptions) : new HttpProxyAgent(url, agentOptions);
  agent.protocol = target.protocol;
  // The library would pass the proxy's refusal of a tunnel on as if the server had responded.
  if (isTunnel)
    agent.on('proxyConnect', ({ statusCode, statusText }: { statusCode: number; statusText: string }) => {
      if (statusCode !== 200) connecting.abort(createUnsentError(`the proxy answers ${statusCode} ${statusText}`));
    });
  const connect = agent.connect.bind(agent);
  // For an IP address, the library would compare the certificate with the proxy's name instead.
  const identity = {
    checkServerIdentity: (_: string, peer: PeerCertificate) => checkServerIdentity(normalizeHost(target), peer),
  };
  agent.connect = async (...[request, connectOptions]: Parameters<HttpProxyAgent<string>['connect']>) => {
    signal?.throwIfAborted();
    const abort = () => connecting.abort(signal?.reason);
    const cancelTimeout = timeoutMs && clock.after(timeoutMs, () => connecting.abort(createTimeoutError(timeoutMs)));
    signal?.addEventListener('abort', abort);
    try {
      const socket = await connect(request, { ...connectOptions, ...identity });
      connecting.signal.throwIfAborted();
      return socket;
    } catch (error) {
      throw connecting.signal.reason ?? error;
    } finally {
      if (cancelTimeout) cancelTimeout();
      signal?.removeEventListener('abort', abort);
    }
  };
  return agent;
}

/** The request itself was never sent, so the error has the code of a host that can't be reached. */
function createUnsentError(message: string, cause?: Error): Error {
  return Object.assign(new Error(message, cause && { cause }), { code: 'EHOSTUNREACH' });
}

function createTimeoutError(timeoutMs: number): Error {
  const cause = Object.assign(new Error('the connection has timed out'), { code: 'ETIMEDOUT' });
  return createUnsentError(`no answer from the proxy in ${formatSeconds(timeoutMs)}`, cause);
}
