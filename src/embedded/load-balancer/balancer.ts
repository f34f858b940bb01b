import { Agent } from 'node:http';
import type { OnReadOpts, Socket } from 'node:net';
import type { BalancerSettings } from '../../protocols/marathon-lb/settings.ts';
import type { ServiceContext } from '../service.ts';
import { buildRoutes, type Routes } from './routes.ts';

/** What the parts of a running load balancer share. */
export interface Balancer {
  readonly settings: BalancerSettings;
  readonly context: ServiceContext;
  routes: Routes;
  /** The round-robin counter of each backend, by the backend's key. */
  readonly turns: Map<string, number>;
  /** When instances last refused a connection, by their addresses. */
  readonly failedAt: Map<string, number>;
  readonly exchanges: Set<Exchange>;
  /** `reusing` keeps its connections to the instances alive, and `fresh` opens one for each request. */
  readonly agents: Readonly<Record<'reusing' | 'fresh', Agent>>;
}

/** A request or connection that an instance is serving. */
interface Exchange {
  address: string;
  client: { writableLength: number };
  upstream: { destroy(error: Error): void };
  /** Whether the instance was already lost at the last sweep. A second such sweep ends the exchange. */
  isSuspect?: boolean;
}

/** This equals marathon-lb's `timeout connect`. */
const connectTimeoutMs = 3_000;
/** For how long other instances are preferred to one that refused a connection. */
const avoidMs = 2_000;

export function createBalancer(settings: BalancerSettings, context: ServiceContext): Balancer {
  const createAgent = (keepAlive: boolean) =>
    Object.assign(new Agent({ keepAlive }), {
      createConnection: (to: { host: string; port: number }) => connectToInstance(context, to),
    });
  return {
    settings,
    context,
    routes: buildRoutes({ apps: [], pods: [] }, settings),
    turns: new Map(),
    failedAt: new Map(),
    exchanges: new Set(),
    agents: { reusing: createAgent(true), fresh: createAgent(false) },
  };
}

export function connectToInstance(
  { network, clock }: ServiceContext,
  { host, port }: { host: string; port: number },
  options?: { allowHalfOpen: boolean; onread?: OnReadOpts },
): Socket {
  const socket = network.connect(port, host, options);
  const cancel = clock.after(connectTimeoutMs + clock.lagAllowanceMs(), () =>
    socket.destroy(new Error('it accepts no connection')),
  );
  return socket.once('connect', cancel).once('close', cancel);
}

/** Runs every second. Closes idle connections and those to lost instances, and drops outdated entries. */
export function sweepConnections({ routes, turns, failedAt, exchanges, agents, context }: Balancer): void {
  // A lost node closes no connections. The data of a task that has ended may still be on its way to a slow client.
  for (const exchange of exchanges) {
    const isLost = !routes.liveAddresses.has(exchange.address) && exchange.client.writableLength === 0;
    if (isLost && exchange.isSuspect)
      exchange.upstream.destroy(Object.assign(new Error('Marathon has lost it'), { code: 'EHOSTUNREACH' }));
    exchange.isSuspect = isLost;
  }
  // Idle connections would keep an app from shutting down, and block one that serves a single connection at a time.
  for (const socket of Object.values(agents.reusing.freeSockets).flat()) socket?.destroy();
  for (const [address, at] of failedAt) if (context.clock.monotonic() - at > avoidMs) failedAt.delete(address);
  for (const key of turns.keys()) if (!routes.byKey.has(key)) turns.delete(key);
}
