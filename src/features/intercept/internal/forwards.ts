/** Gives the cluster's addresses in an app's variables local ports, which lead into the cluster. */

import { randomInt } from 'node:crypto';
import { createServer as createHttpServer, request } from 'node:http';
import { type AddressInfo, connect, createServer, isIPv4, type Server, type Socket } from 'node:net';
import { Duplex } from 'node:stream';
import { connect as connectTls } from 'node:tls';
import {
  findAlias,
  findHttpsAlias,
  formatHttpsOrigin,
  listHttpsAliases,
  matchesAliasHost,
} from '#protocols/devcluster/aliases';
import type { AppDefinition } from '#protocols/marathon/types';
import { messageOf } from '#support/errors';
import { pipeAfterHeaders } from '#support/http/upgrades';
import type { Network } from '#support/net/network';
import { spliceSockets } from '#support/net/splice';
import { isForwarded, lookUpName } from '../../../cluster/dns/look-up.ts';
import type { PlannedRecord } from '../../../cluster/state/record.ts';
import { createOwnerNetwork } from '../../../runtime/process/owner-network.ts';
import { findPortsOfHost, formatAddress, type HostAndPort, replaceAddresses } from './addresses.ts';
import { dialThroughLeader, type Session, trackSocket } from './session.ts';

interface Forwarder {
  session: Session;
  record: PlannedRecord;
  /** All apps of the cluster. */
  apps: readonly AppDefinition[];
  /** The listeners admit only the owner's and root's connections. */
  network: Network;
}

/** @returns the variables, with local addresses in place of the cluster's */
export async function forwardAddresses(
  given: Omit<Forwarder, 'network'>,
  variables: Readonly<Record<string, string>>,
): Promise<Record<string, string>> {
  const { session, record } = given;
  const forwarder = { ...given, network: createOwnerNetwork() };
  const found = new Map<string, HostAndPort & { variable: string }>();
  replaceAddresses(variables, (address, variable) => {
    if (isInCluster(record, address.host)) found.set(formatAddress(address), { ...address, variable });
    return undefined;
  });
  const localAddresses = new Map<string, HostAndPort>();
  for (const [key, { variable, ...address }] of found)
    try {
      const local = await forwardAddress(forwarder, address);
      localAddresses.set(key, local);
      session.progress.note(
        `${variable}: ${key} is at ${formatAddress(local)}${local.dropsTls ? ', as plain HTTP' : ''}`,
      );
    } catch (error) {
      session.progress.warn(`${variable}: ${key} won't work on this machine: ${messageOf(error)}`);
    }
  const unreplaced = listHttpsAliases(record.config.network.aliases).filter(
    (alias) => ![...found.values()].some(({ host }) => matchesAliasHost(alias.host, host)),
  );
  if (unreplaced.length > 0)
    session.progress.warn(
      `On this machine, an address in your code leads to the real ${unreplaced.map(formatHttpsOrigin).join(' and ')}. Only a URL in one of the app's variables follows its alias.`,
    );
  return replaceAddresses(variables, (address) => localAddresses.get(formatAddress(address)));
}

function isInCluster({ plan }: PlannedRecord, host: string): boolean {
  // The addresses of local processes work as they are.
  if (isIPv4(host))
    return plan.runtime === 'docker' && plan.nodes.some(({ allocation }) => allocation.address === host);
  return !isForwarded(plan, host);
}

/** @returns the local address */
async function forwardAddress(forwarder: Forwarder, { host, port }: HostAndPort): Promise<HostAndPort> {
  const { aliases } = forwarder.record.config.network;
  if (port !== undefined) {
    const localPort = await listen(forwarder, { host: '127.0.0.1', port: 0 }, host, port);
    return { host: '127.0.0.1', port: localPort, dropsTls: findHttpsAlias(aliases, host, port) !== undefined };
  }
  if (findAlias(aliases, host)?.httpsPort) {
    // The name itself would lead to the real service.
    forwarder.session.progress.warn(
      `${host} won't work on this machine: an https:// alias needs a URL in the variable`,
    );
    return { host: `${host}.invalid`, port };
  }
  // The app knows the port by itself, so that number must stay. On Linux, a loopback address of its own keeps it free.
  const ports = findPortsOfHost(host, forwarder.apps, forwarder.record.config.network);
  if (ports.length === 0) throw new Error('the variable names no port, and no app has a fixed one at that name');
  const localHost = process.platform === 'linux' ? `127.${randomInt(1, 255)}.${randomInt(255)}.250` : '127.0.0.1';
  for (const each of ports) await listen(forwarder, { host: localHost, port: each }, host, each);
  return { host: localHost, port: undefined };
}

/** @returns the local port */
async function listen(forwarder: Forwarder, at: { host: string; port: number }, host: string, port: number) {
  const { session, record, network } = forwarder;
  const open = () =>
    connectToCluster(forwarder, host, port).catch((error: unknown) => {
      if (!session.scope.closed) session.progress.warn(`${host}:${port} can't be reached: ${messageOf(error)}`);
      throw error;
    });
  const isHttpsAlias = findHttpsAlias(record.config.network.aliases, host, port) !== undefined;
  // This machine doesn't trust the aliases' authority, and the connection only passes the cluster.
  const openTls = async () => connectTls({ socket: await open(), servername: host, rejectUnauthorized: false });
  const isHttp = isHttpsAlias || (port === 80 && record.config.loadBalancer);
  const server = isHttp
    ? createVirtualHostProxy(isHttpsAlias && port !== 443 ? `${host}:${port}` : host, isHttpsAlias ? openTls : open)
    : createServer({ allowHalfOpen: true, noDelay: true }, (client) => spliceSockets(client, open()));
  server.on('connection', (client: Socket) => trackSocket(session, client));
  await network.listen(server, at);
  server.on('error', () => {});
  session.scope.defer(() => void server.close());
  return (server.address() as AddressInfo).port;
}

/** Looks the name up for each connection, since its tasks move. */
async function connectToCluster({ session, record }: Forwarder, host: string, port: number): Promise<Socket> {
  const records = isIPv4(host) ? [{ type: 'A', data: host }] : (await lookUpName(record, host, 'A')).answers;
  const addresses = records.flatMap((each) => (each.type === 'A' ? each.data : []));
  const address = addresses[randomInt(addresses.length || 1)];
  if (address === undefined) throw new Error('no running task has that name');
  if (record.plan.runtime === 'docker') return dialThroughLeader(session, address, port);
  return trackSocket(session, connect({ host: address, port, allowHalfOpen: true, noDelay: true }));
}

/** The load balancer's port 80 and the `https://` aliases choose the app by the header `Host`, so this proxy restores the name. */
function createVirtualHostProxy(host: string, open: () => Promise<Socket>): Server {
  const server = createHttpServer({ requestTimeout: 0 }, async (incoming, response) => {
    const socket = await open().catch(() => undefined);
    if (!socket) return void response.destroy();
    const { method, url: path } = incoming;
    const createConnection = () => toPlainStream(socket);
    const outgoing = request({ method, path, headers: { ...incoming.headers, host }, createConnection });
    outgoing.on('error', () => response.destroy());
    outgoing.once('response', (reply) => {
      response.writeHead(reply.statusCode ?? 502, reply.rawHeaders);
      reply.on('error', () => response.destroy()).pipe(response);
    });
    response.once('close', () => socket.destroy());
    incoming.pipe(outgoing);
  });
  return server.on('upgrade', (incoming, stream, head) => {
    const { method, url, headers, socket: client } = incoming;
    const lines = Object.entries({ ...headers, host }).map(([name, value]) => `${name}: ${value}\r\n`);
    stream.on('error', () => {});
    void spliceSockets(client, open(), (upstream) => {
      upstream.write(`${method} ${url} HTTP/1.1\r\n${lines.join('')}\r\n`, 'latin1');
      pipeAfterHeaders({ request: incoming, stream, head }, upstream);
    });
  });
}

/** Node.js refuses to send a request on a connected socket that has unread bytes, such as those of a TLS handshake. */
function toPlainStream(socket: Socket): Duplex {
  // The declared types lack this documented form of the argument.
  const pair = { readable: socket, writable: socket } as unknown as Duplex;
  return Duplex.from(pair).on('error', () => {});
}
