// Sends requests to a service with several instances, such as Marathon or the Mesos master, and fails over between
// them.
import { adaptCommands } from '../support/command-lines.ts';
import { DevclusterError, messageOf, systemCode } from '../support/errors.ts';
import { basicAuthorization, type HttpCall, type HttpReply, httpCall, isHttpTimeout } from '../support/http/client.ts';

/** How a client authenticates: by HTTP basic authentication, or with a DC/OS token. */
export type ClientCredentials = { user: string; password: string } | { token: string };

/** How to reach a service that has several instances. */
export interface ServiceEndpoint {
  /** The base URLs of all instances, without a trailing slash. Each instance forwards or redirects to the leader. */
  urls: readonly string[];
  credentials?: ClientCredentials | undefined;
  /** Certificates to trust instead of the system's, PEM. */
  ca?: string | undefined;
  /** The URL of a forward proxy. */
  proxy?: string | undefined;
  /** The hint if no instance responds. It replaces the default, which is about the user's own cluster. */
  hint?: string | undefined;
  /** The timeout for one response, in milliseconds. The default is 10 000. */
  timeoutMs?: number | undefined;
}

/** The header for the credentials, if any. */
export function buildAuthHeaders(credentials: ClientCredentials | undefined): Record<string, string> {
  if (!credentials) return {};
  if ('token' in credentials) return { Authorization: `token=${credentials.token}` };
  return { Authorization: basicAuthorization(credentials) };
}

/** The hint for a connection that was closed without a response. */
const otherUserHint =
  'If another user of this machine made that cluster, it answers only them, unless their configuration has `network.share`.';

export function createNotInClusterError(service: string): DevclusterError {
  return new DevclusterError('missing', 'NOT_IN_CLUSTER', `${service} is not part of this cluster`, {
    hint: 'It was left out by `only` or `components` in devcluster.yml, or by --only.',
  });
}

/** The URL of the instance that responded last, keyed by the endpoint's list of URLs. */
const lastResponsiveUrl = new WeakMap<readonly string[], string>();

/** Puts the instance that responded last first, since a hanging instance would cost each request its whole timeout. */
export function urlsInOrder({ urls }: ServiceEndpoint): readonly string[] {
  const first = lastResponsiveUrl.get(urls);
  return first === undefined ? urls : [first, ...urls.filter((url) => url !== first)];
}

export function recordResponsiveUrl({ urls }: ServiceEndpoint, url: string): void {
  lastResponsiveUrl.set(urls, url);
}

/** The timeout of the first round over instances of which none has responded yet. */
const firstRoundTimeoutMs = 2_000;
const notSentCodes = ['ECONNREFUSED', 'EHOSTUNREACH', 'ENOTFOUND', 'ENETUNREACH'];

/** Why one instance gave no usable response. */
interface InstanceFailure {
  description: string;
  timedOut?: boolean;
  /** Whether the instance may have processed a request other than a GET, which therefore must not be repeated. */
  mayBeProcessed?: boolean;
  /** Whether a local instance reset the connection, as it does for users other than the cluster's owner. */
  mayBelongToOtherUser?: boolean;
}

type RoundResult = { reply: HttpReply } | { failures: InstanceFailure[] };

/**
 * Sends a request to one instance after the other until one responds. Instances that can't be reached, or have no
 * leader at the moment (502, 503), are skipped. A request that may have been processed is only repeated if it is a GET.
 * @param service the name for errors
 * @throws DevclusterError `missing` / SERVICE_UNREACHABLE if none responds; see `mayHaveBeenProcessed`
 */
export async function requestAnyInstance(
  service: string,
  endpoint: ServiceEndpoint,
  path: string,
  call: HttpCall = {},
): Promise<HttpReply> {
  const { urls, timeoutMs = 10_000 } = endpoint;
  if (urls.length === 0) throw createNotInClusterError(service);
  // The system accepts connections for a paused instance, which then uses up the whole timeout. So while no instance is
  // known to respond, all of them are first tried with a short timeout.
  const isFirstRead = urls.length > 1 && !lastResponsiveUrl.has(urls) && isGet(call);
  if (isFirstRead && timeoutMs > firstRoundTimeoutMs) {
    const firstRound = await tryEachInstance({ ...endpoint, timeoutMs: firstRoundTimeoutMs }, path, call);
    if ('reply' in firstRound) return firstRound.reply;
    call.signal?.throwIfAborted();
    if (!firstRound.failures.some(({ timedOut }) => timedOut))
      throw createUnreachableError(service, endpoint, firstRound.failures);
  }
  const result = await tryEachInstance({ ...endpoint, timeoutMs }, path, call);
  if ('reply' in result) return result.reply;
  throw createUnreachableError(service, endpoint, result.failures);
}

async function tryEachInstance(endpoint: ServiceEndpoint, path: string, call: HttpCall): Promise<RoundResult> {
  const failures: InstanceFailure[] = [];
  for (const url of urlsInOrder(endpoint)) {
    try {
      const reply = await httpCall(`${url}${path}`, {
        timeoutMs: endpoint.timeoutMs,
        maxRedirects: 3,
        ca: endpoint.ca,
        proxy: endpoint.proxy,
        ...call,
        headers: { ...buildAuthHeaders(endpoint.credentials), ...call.headers },
      });
      if (reply.status !== 502 && reply.status !== 503) {
        recordResponsiveUrl(endpoint, url);
        return { reply };
      }
      failures.push({ description: `${url}: ${reply.status} ${reply.body.toString('utf8').slice(0, 200)}` });
    } catch (error) {
      call.signal?.throwIfAborted();
      const failure = classifyFailure(error, url, endpoint, call);
      failures.push(failure);
      if (failure.mayBeProcessed) break;
    }
  }
  return { failures };
}

function classifyFailure(error: unknown, url: string, { urls }: ServiceEndpoint, call: HttpCall): InstanceFailure {
  const code = systemCode(error) ?? '';
  return {
    description: `${url}: ${messageOf(error)}`,
    timedOut: isHttpTimeout(error),
    mayBeProcessed: !notSentCodes.includes(code) && !isGet(call),
    mayBelongToOtherUser: code === 'ECONNRESET' && url.startsWith('http://127.') && !lastResponsiveUrl.has(urls),
  };
}

function isGet({ method = 'GET' }: HttpCall): boolean {
  return method === 'GET';
}

function createUnreachableError(
  service: string,
  endpoint: ServiceEndpoint,
  failures: readonly InstanceFailure[],
): DevclusterError {
  const reasons = failures.map(({ description }) => description).join('; ');
  const hint = failures.some(({ mayBelongToOtherUser }) => mayBelongToOtherUser) ? otherUserHint : endpoint.hint;
  const unanswered = failures.some(({ mayBeProcessed }) => mayBeProcessed);
  return new DevclusterError('missing', 'SERVICE_UNREACHABLE', `${service} does not answer: ${reasons}`, {
    hint: hint ?? adaptCommands('See `devcluster status`; `devcluster up` repairs what failed.'),
    ...(unanswered && { details: { unanswered } }),
  });
}

/** Whether the error says that no instance could be reached, as happens during a change of leader. */
export function isUnreachable(error: unknown): boolean {
  return error instanceof DevclusterError && error.code === 'SERVICE_UNREACHABLE';
}

/** Whether the service may have processed a failed request, since it ended or hung before it responded. */
export function mayHaveBeenProcessed(error: unknown): boolean {
  return (
    error instanceof DevclusterError && (error.details as { unanswered?: boolean } | undefined)?.unanswered === true
  );
}
