import { pipeline } from 'node:stream';
import type { AddressForClient } from '../../../protocols/published-addresses.ts';
import type { Clock } from '../../../support/clock.ts';
import { messageOf, systemCode } from '../../../support/errors.ts';
import { hopByHop, httpStream } from '../../../support/http-client.ts';
import { type HttpAnswer, type HttpHandler, handled } from '../../../support/http-server.ts';
import type { Network } from '../../../support/network.ts';
import { isOutOfFiles } from '../../../support/open-files.ts';

/** The leader, as far as this instance knows. */
export type LeaderView =
  /** This instance leads and its state is loaded. */
  | { kind: 'self' }
  /** This instance is elected but still loading, or no leader is known. */
  | { kind: 'pending' }
  | { kind: 'other'; hostPort: string };

export interface Leadership {
  view(): LeaderView;
  /** Resolves at the next change of `view`, or after `timeoutMs`. */
  changed(timeoutMs: number): Promise<void>;
}

export interface ProxyOptions {
  /** `host:port` of this instance. */
  self: string;
  leadership: Leadership;
  network: Network;
  addressForClient: AddressForClient;
  readTimeoutMs: number;
  clock: Pick<Clock, 'monotonic' | 'patience'>;
  /** How long a request waits for a leader; the original retries 11 times, 250 ms apart. */
  waitMs?: number;
}

const viaHeader = 'X-Marathon-Via';
/** The leader got no request, or only one that can be repeated safely. */
const nobodyThere = Symbol('nobody there');

type Arguments = Parameters<HttpHandler>;
type Answer = HttpAnswer | typeof handled;

/**
 * Answers requests to an instance that doesn't lead with the leader's answer, on every path; only event streams are
 * redirected. While leadership changes, requests wait, since the known leader may be gone. The original refuses them.
 * @returns a filter that lets requests through (undefined) when this instance leads and is ready
 */
export function createLeaderProxy(options: ProxyOptions): (...args: Arguments) => Promise<Answer | undefined> {
  const { leadership, clock } = options;
  return async (request, response) => {
    const deadline = clock.monotonic() + (options.waitMs ?? 2750) + clock.patience();
    let problem = 'Could not determine the current leader';
    for (;;) {
      const view = leadership.view();
      if (view.kind === 'self') return undefined;
      if (view.kind === 'other') {
        const answer = await passOn(options, view.hostPort, request, response);
        if (answer !== nobodyThere) return answer;
        problem = 'Connection to leader refused.';
      }
      const left = deadline - clock.monotonic();
      if (left <= 0) return { status: 502, body: { message: problem } };
      await leadership.changed(left);
    }
  };
}

async function passOn(
  { self, network, readTimeoutMs, clock, addressForClient }: ProxyOptions,
  leader: string,
  ...[request, response]: Arguments
): Promise<Answer | typeof nobodyThere> {
  if (request.path.startsWith('/v2/events')) {
    const address = addressForClient(leader, request.headers.host);
    return { status: 302, headers: { Location: `http://${address}${request.url}` } };
  }
  const target = `http://${leader}${request.url}`;
  const via = `1.1 ${self}`;
  const passed = header(request.headers['x-marathon-via']);
  if (passed?.split(',').some((hop) => hop.trim() === via))
    return { status: 502, body: { message: 'Detected proxying loop.' } };

  const headers: Record<string, string> = {};
  for (const [name, value] of Object.entries(request.headers))
    if (value !== undefined && !dropped.has(name)) headers[name] = Array.isArray(value) ? value.join(', ') : value;
  headers[viaHeader] = passed ? `${passed}, ${via}` : via;
  const forwarded = header(request.headers['x-forwarded-for']);
  headers['X-Forwarded-For'] = forwarded ? `${forwarded}, ${request.remoteAddress}` : request.remoteAddress;
  const body = await request.body();
  try {
    const answer = await httpStream(target, {
      method: request.method,
      headers,
      ...(body.length > 0 ? { body } : {}),
      timeoutMs: readTimeoutMs + clock.patience(),
      agent: network.httpAgent,
    });
    for (const [name, value] of Object.entries(answer.headers))
      if (value !== undefined && !dropped.has(name)) response.setHeader(name, value);
    response.setHeader(viaHeader, via);
    response.writeHead(answer.statusCode ?? 500);
    pipeline(answer, response, () => {});
    return handled;
  } catch (error) {
    const code = systemCode(error);
    if (code === 'ECONNREFUSED' || code === 'EHOSTUNREACH' || code === 'ENETUNREACH') return nobodyThere;
    if (code === 'ECONNRESET' && (request.method === 'GET' || request.method === 'HEAD')) return nobodyThere;
    // At this instance's limit on open files, too: 502 makes clients ask another one.
    if (code === 'ETIMEDOUT' || code === 'ECONNRESET' || isOutOfFiles(error))
      return { status: 502, body: { message: `Connection to leader failed: ${messageOf(error)}` } };
    return { status: 500, body: { message: messageOf(error) } };
  }
}

/** Headers that aren't passed on: they are set here, or were checked by the guard against foreign pages. */
const dropped = new Set([
  ...hopByHop,
  'host',
  'expect',
  'origin',
  'sec-fetch-site',
  'x-marathon-via',
  'x-forwarded-for',
]);

function header(value: string | string[] | undefined): string | undefined {
  return Array.isArray(value) ? value.join(', ') : value;
}
