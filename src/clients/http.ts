import { adaptCommands } from '../support/command-lines.ts';
import { DevclusterError, messageOf, systemCode } from '../support/errors.ts';
import { basicAuthorization, type HttpCall, type HttpReply, httpCall } from '../support/http-client.ts';

/** How a client authenticates; both as the real servers take them. */
export type Credentials = { user: string; password: string } | { token: string };

/** How to reach a service that has several instances. */
export interface Endpoint {
  /** Base URLs of all instances, without a slash at the end; any of them answers for the leader. */
  urls: readonly string[];
  credentials?: Credentials | undefined;
  /** Certificates to trust instead of the system's, PEM. */
  ca?: string | undefined;
  /** The URL of a forward proxy. */
  proxy?: string | undefined;
  /** The hint if none answers, instead of the one for the user's own cluster. */
  hint?: string | undefined;
  /** Milliseconds for one answer. Default 10 000. */
  timeoutMs?: number | undefined;
}

/** The header for the credentials, if any. */
export function authorization(credentials: Credentials | undefined): Record<string, string> {
  if (!credentials) return {};
  if ('token' in credentials) return { Authorization: `token=${credentials.token}` };
  return { Authorization: basicAuthorization(credentials) };
}

/** A possible reason why a connection was closed without an answer. */
const notOwner =
  'If another user of this machine made that cluster, it answers only them, unless their configuration has `network.share`.';

export function notInCluster(service: string): DevclusterError {
  return new DevclusterError('missing', 'NOT_IN_CLUSTER', `${service} is not part of this cluster`, {
    hint: 'It was left out by `only` or `components` in devcluster.yml, or by --only.',
  });
}

/** Which instance answered last, by the list of all. */
const answering = new WeakMap<readonly string[], string>();

/** The instance that answered last comes first, since one that hangs would cost each request its whole time limit. */
export function urlsInOrder({ urls }: Endpoint): readonly string[] {
  const first = answering.get(urls);
  return first === undefined ? urls : [first, ...urls.filter((url) => url !== first)];
}

export function noteAnswer({ urls }: Endpoint, url: string): void {
  answering.set(urls, url);
}

const hastyMs = 2_000;

/**
 * Asks one instance after the other until one answers. Instances that can't be reached, or have no leader at the moment
 * (502, 503), are skipped; a request that may have been processed is only repeated if it is a GET.
 * @param service the name for errors
 * @throws DevclusterError `missing` / SERVICE_UNREACHABLE if none answers; see {@link mayBeDone}
 */
export async function askAny(
  service: string,
  endpoint: Endpoint,
  path: string,
  call: HttpCall = {},
): Promise<HttpReply> {
  const { urls, timeoutMs = 10_000 } = endpoint;
  if (urls.length === 0) throw notInCluster(service);
  // The system takes connections for a paused instance. Until one has answered, none gets the whole time at once.
  const isFirst = urls.length > 1 && !answering.has(urls) && (call.method ?? 'GET') === 'GET';
  if (isFirst && timeoutMs > hastyMs)
    try {
      return await askAny(service, { ...endpoint, timeoutMs: hastyMs }, path, call);
    } catch (error) {
      call.signal?.throwIfAborted();
      if (!isUnreachable(error) || !/no answer/.test(messageOf(error))) throw error;
    }
  const failures: string[] = [];
  let { hint } = endpoint;
  let unanswered = false;
  for (const url of urlsInOrder(endpoint)) {
    try {
      const reply = await httpCall(`${url}${path}`, {
        timeoutMs,
        maxRedirects: 3,
        ca: endpoint.ca,
        proxy: endpoint.proxy,
        ...call,
        headers: { ...authorization(endpoint.credentials), ...call.headers },
      });
      if (reply.status !== 502 && reply.status !== 503) {
        noteAnswer(endpoint, url);
        return reply;
      }
      failures.push(`${url}: ${reply.status} ${reply.body.toString('utf8').slice(0, 200)}`);
    } catch (error) {
      call.signal?.throwIfAborted();
      failures.push(`${url}: ${messageOf(error)}`);
      if (systemCode(error) === 'ECONNRESET' && url.startsWith('http://127.') && !answering.has(endpoint.urls))
        hint = notOwner;
      const notSent = ['ECONNREFUSED', 'EHOSTUNREACH', 'ENOTFOUND', 'ENETUNREACH'].includes(systemCode(error) ?? '');
      unanswered = !notSent && (call.method ?? 'GET') !== 'GET';
      if (unanswered) break;
    }
  }
  throw new DevclusterError('missing', 'SERVICE_UNREACHABLE', `${service} does not answer: ${failures.join('; ')}`, {
    hint: hint ?? adaptCommands('See `devcluster status`; `devcluster up` repairs what failed.'),
    ...(unanswered && { details: { unanswered } }),
  });
}

/** Whether no instance could be reached, as while another one begins to lead. */
export function isUnreachable(error: unknown): boolean {
  return error instanceof DevclusterError && error.code === 'SERVICE_UNREACHABLE';
}

/** Whether a request failed that the service may have processed, since it ended or hung before it answered. */
export function mayBeDone(error: unknown): boolean {
  return (
    error instanceof DevclusterError && (error.details as { unanswered?: boolean } | undefined)?.unanswered === true
  );
}
