import type { OnReadOpts, Socket } from 'node:net';
import { createAliasReader, type ReadAliases } from '#protocols/devcluster/alias-file';
import type { ServiceContext } from '#protocols/devcluster/service';
import type { BalancerSettings } from '#protocols/marathon-lb/settings';
import type { Exchange } from '#support/http/relay/exchange';
import type { Peer } from '#support/http/relay/peer';
import { createHostWatch, type WatchHost } from '#support/net/lost-hosts';
import { type AddCrashNote, createCrashNotes } from '../proxies/crash-note.ts';
import { createFailedRequestCounts } from '../proxies/failed-requests.ts';
import { type RequestRecord, type RequestRecorder, recordClientLeaving } from '../proxies/request-log.ts';
import { fetchFromAnyMarathon } from './marathon.ts';
import { buildRoutes, type Routes } from './routes.ts';

/** What the parts of a running load balancer share. */
export interface Balancer extends RequestRecorder {
  readonly settings: BalancerSettings;
  readonly context: ServiceContext;
  readonly addCrashNote: AddCrashNote;
  readonly watchHost: WatchHost;
  readonly readAliases: ReadAliases;
  routes: Routes;
  /** The round-robin counter of each backend, by the backend's key. */
  readonly turns: Map<string, number>;
  /** When instances last refused a connection, by their addresses. */
  readonly failedAt: Map<string, number>;
  readonly links: Set<Link>;
  /** The open connections that can carry another request, by the addresses of their instances. */
  readonly idleConnections: Map<string, Peer[]>;
}

/** A request or connection that an instance is serving. */
export interface Link {
  address: string;
  client: Socket;
  upstream: Socket;
  /** It is absent in TCP mode. */
  record?: RequestRecord;
  /** For how long no bytes may pass. Without a limit, the link may be idle forever. */
  idleLimitMs(): number | undefined;
  /** Whether the instance was already lost at the last sweep. A second such sweep ends the link. */
  isSuspect?: boolean;
  /** The bytes that have passed, and when a sweep first saw that number. */
  activity?: { bytes: number; at: number };
}

/** This equals marathon-lb's `timeout tunnel`, which applies in TCP mode and after a 101. */
export const tunnelTimeoutMs = 3_600_000;
/** This equals marathon-lb's `timeout connect`. */
const connectTimeoutMs = 3_000;
/** For how long other instances are preferred to one that refused a connection. */
const avoidMs = 2_000;

export function createBalancer(settings: BalancerSettings, context: ServiceContext): Balancer {
  return {
    settings,
    context,
    log: context.log,
    clock: context.clock,
    failedRequests: createFailedRequestCounts(context.clock),
    addCrashNote: createCrashNotes(
      settings.browsers.domain.replace(/\.localhost$/, ''),
      (path, signal) => fetchFromAnyMarathon({ settings, context, signal }, path),
      context.clock,
    ),
    watchHost: createHostWatch(context),
    readAliases: createAliasReader(context.env),
    routes: buildRoutes({ apps: [], pods: [] }, settings),
    turns: new Map(),
    failedAt: new Map(),
    links: new Set(),
    idleConnections: new Map(),
  };
}

export function connectToInstance(
  { context: { network, clock }, watchHost }: Balancer,
  { host, port }: { host: string; port: number },
  client: Socket,
  options?: { allowHalfOpen: boolean; onread?: OnReadOpts },
): Socket {
  const socket = network.connect(port, host, options);
  const stopWatching = watchHost(socket, { address: host, port }, client);
  const cancel = clock.after(connectTimeoutMs + clock.lagAllowanceMs(), () =>
    socket.destroy(Object.assign(new Error('it accepts no connection'), { code: 'ETIMEDOUT' })),
  );
  return socket.once('connect', stopWatching).once('connect', cancel).once('close', cancel);
}

/** Runs every second. Closes idle connections and those to lost instances, logs abandoned requests, and drops outdated entries. */
export function sweepConnections(balancer: Balancer): void {
  const { routes, turns, failedAt, links, context } = balancer;
  for (const link of links) {
    // A lost node closes no connections. The data of a task that has ended may still be on its way to a slow client.
    const isLost = !routes.liveAddresses.has(link.address) && link.client.writableLength === 0;
    if (isLost && link.isSuspect)
      link.upstream.destroy(Object.assign(new Error('Marathon has lost it'), { code: 'EHOSTUNREACH' }));
    link.isSuspect = isLost;
    if (link.record && hasClientLeft(link.record.exchange)) recordClientLeaving(balancer, link.record);
    closeIfIdle(link, context.clock.monotonic());
  }
  // Idle connections would keep an app from shutting down, and block one that serves a single connection at a time.
  closeIdleConnections(balancer);
  for (const [address, at] of failedAt) if (context.clock.monotonic() - at > avoidMs) failedAt.delete(address);
  for (const key of turns.keys()) if (!routes.byKey.has(key)) turns.delete(key);
}

export function closeIdleConnections({ idleConnections }: Balancer): void {
  for (const { socket } of [...idleConnections.values()].flat()) socket.destroy();
  idleConnections.clear();
}

function closeIfIdle(link: Link, now: number): void {
  const limitMs = link.idleLimitMs();
  if (!limitMs) return;
  const bytes = link.upstream.bytesRead + link.upstream.bytesWritten;
  if (link.activity?.bytes !== bytes) link.activity = { bytes, at: now };
  if (now - link.activity.at >= limitMs)
    link.upstream.destroy(Object.assign(new Error('it is idle'), { code: 'ETIMEDOUT' }));
}

/** A client that asks for only one response may close its side of the connection, and still wait. */
function hasClientLeft({ client, status, keepsAlive }: Exchange): boolean {
  return status === undefined && client.isEnded && keepsAlive;
}
