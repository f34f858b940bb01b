import type { GatewayFailure } from '#protocols/devcluster/failed-requests';
import type { ProxyReply } from '#support/http/relay/exchange';
import { isNodeFailure } from '../proxies/request-log.ts';
import type { Balancer } from './balancer.ts';
import type { Backend, BackendInstance } from './routes.ts';

/** The response for a client whom no instance has served. `gatewayFailure` is absent if no task is at fault. */
type FailureReply = ProxyReply & { gatewayFailure?: GatewayFailure };

/** Why an instance didn't serve a request. */
export interface AttemptFailure {
  error: Error;
  /** `unsent`: there was no connection. `repeatable`: the request was sent, but sending it again does no harm. */
  kind: 'unsent' | 'repeatable' | 'final' | 'timeout';
}

/**
 * Tries to serve a client with one instance. Resolves with undefined if that has worked, or if the client has
 * disconnected.
 */
type Attempt = (instance: BackendInstance, isFirst: boolean) => Promise<AttemptFailure | undefined>;

/** If all instances refuse, Marathon may be about to report their successors, so they are tried for a while. */
const retry = { everyMs: 100, forMs: 2_000 };
const maxRepeats = 3;

/**
 * Tries the backend's instances one after the other. Each attempt uses the latest routes.
 * @param cookie names the instance to begin with
 * @returns the response for the client if no instance has served it
 */
export async function tryInstances(
  balancer: Balancer,
  backend: Backend,
  cookie: string | undefined,
  attempt: Attempt,
): Promise<FailureReply | undefined> {
  const { clock } = balancer.context;
  const refusedAddresses: string[] = [];
  let reply: FailureReply | undefined;
  let deadline: number | undefined;
  for (let repeats = 0; ;) {
    const latestBackend = balancer.routes.byKey.get(backend.key);
    const instance = latestBackend && selectInstance(balancer, latestBackend, refusedAddresses, cookie);
    if (!instance) {
      // The deadline is set at the first failure. An app that had no instance to begin with isn't waited for.
      if (deadline === undefined || clock.monotonic() > deadline) return reply ?? describeMissingInstances(backend);
      await new Promise<void>((resolve) => clock.after(retry.everyMs, resolve));
      refusedAddresses.length = 0;
      continue;
    }
    const failure = await attempt(instance, reply === undefined);
    if (!failure) return undefined;
    reply = describeFailure(backend, instance, failure);
    if (failure.kind !== 'timeout' && isNodeFailure(failure.error)) delete reply.gatewayFailure;
    deadline ??= clock.monotonic() + retry.forMs;
    if (failure.kind === 'unsent') {
      refusedAddresses.push(instance.address);
      balancer.failedAt.set(instance.address, clock.monotonic());
    } else if (failure.kind !== 'repeatable' || ++repeats > maxRepeats) return reply;
  }
}

/**
 * Selects the instance that the sticky cookie names, or else the next in turn. Those that failed recently come last.
 */
function selectInstance(
  { turns, failedAt }: Balancer,
  { key, instances }: Backend,
  refusedAddresses: readonly string[],
  cookie: string | undefined,
): BackendInstance | undefined {
  const untried =
    refusedAddresses.length === 0 ? instances : instances.filter(({ address }) => !refusedAddresses.includes(address));
  const withoutRecentFailure = failedAt.size === 0 ? untried : untried.filter(({ address }) => !failedAt.has(address));
  const candidates = withoutRecentFailure.length > 0 ? withoutRecentFailure : untried;
  const stickyInstance = cookie === undefined ? undefined : candidates.find((instance) => instance.cookie === cookie);
  if (stickyInstance || candidates.length === 0) return stickyInstance;
  const turn = turns.get(key) ?? 0;
  turns.set(key, turn + 1);
  return candidates[turn % candidates.length];
}

function describeMissingInstances({ name, hasTasks }: Backend): ProxyReply {
  const text = `${name} has no ${hasTasks ? 'healthy' : 'running'} instance. \`devcluster apps\` says why.`;
  return { status: 503, text };
}

function describeFailure(
  { name }: Backend,
  { address }: BackendInstance,
  { kind, error }: AttemptFailure,
): FailureReply {
  const instance = `The instance of ${name} at ${address}`;
  if (kind === 'unsent')
    return { status: 503, gatewayFailure: 'unreachable', text: `${instance} can't be reached: ${error.message}.` };
  if (kind === 'timeout')
    return { status: 504, gatewayFailure: 'timeout', text: `${instance} didn't respond in time.` };
  return {
    status: 502,
    gatewayFailure: 'invalid-response',
    text: `${instance} sent no valid response: ${error.message}.`,
  };
}
