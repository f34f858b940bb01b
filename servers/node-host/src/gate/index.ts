/**
 * Accepts the connections that the node's rules redirect, and passes those of the owner on;
 * see #protocols/devcluster/gate.
 */
import { createServer, type Socket } from 'node:net';
import type { GatedHttpServer } from '#protocols/devcluster/gate';
import type { Scope } from '#support/async/scope';
import { replyAndClose } from '#support/http/relay/exchange';
import { createPeer } from '#support/http/relay/peer';
import { type Admission, createNetwork, type Endpoint, type Network } from '#support/net/network';
import { spliceSockets } from '#support/net/splice';
import type { Redirector } from './redirector.ts';
import { checkAnonymousRequest, checkOwnerRequest, isExecutorMessage } from './request-checks.ts';
import { filterRequests } from './request-filter.ts';

export interface GateOptions {
  port: number;
  httpServers: readonly GatedHttpServer[];
  /** Gets the ends that a connection had before it was redirected. */
  admit: Admission;
  findOriginalEnds: Redirector['findOriginalEnds'];
  /** Closes the gate and its connections. */
  scope: Scope;
}

interface Gate extends GateOptions {
  network: Network;
  clients: Set<Socket>;
}

const anonymousIdleMs = 10_000;

/** @throws the system's error if the port can't be opened */
export async function openGate(options: GateOptions): Promise<void> {
  const network = createNetwork(undefined, async (server, client) => {
    const ends = await options.findOriginalEnds({ client, server });
    // A connection that was meant for the gate itself would be passed on forever.
    return ends !== undefined && ends.server.port !== options.port && options.admit(ends.server, ends.client);
  });
  const gate: Gate = { ...options, network, clients: new Set() };
  const server = createServer({ allowHalfOpen: true, noDelay: true }, (client) => void serveOwner(gate, client));
  options.scope.defer(() => {
    server.close();
    for (const client of gate.clients) client.destroy();
    network.close();
  });
  const onRefused = (client: Socket) => void serveAnonymousClient(gate, client);
  await network.listen(server, { port: options.port, host: '0.0.0.0', onRefused });
}

async function serveOwner(gate: Gate, client: Socket): Promise<void> {
  trackClient(gate, client);
  const destination = await findDestination(gate, client);
  if (!destination) return void client.resetAndDestroy();
  const server = gate.network.connect(destination.port, destination.address, { allowHalfOpen: true });
  const rules = gate.httpServers.find(({ port }) => port === destination.port);
  await spliceSockets(client, server, rules && (() => void relayOwnerRequests(client, server, rules)));
}

async function relayOwnerRequests(client: Socket, server: Socket, rules: GatedHttpServer): Promise<void> {
  const peer = createPeer(client);
  const refusal = await filterRequests(peer, server, (head) => checkOwnerRequest(head, rules));
  if (!refusal) return void server.end();
  server.unpipe(client).resume();
  client.once('close', () => server.destroy());
  await replyAndClose(peer, refusal);
}

/** Resets the connection, unless it has brought an agent messages for executors. The client never gets a response. */
async function serveAnonymousClient(gate: Gate, client: Socket): Promise<void> {
  trackClient(gate, client);
  // Without a size, Node.js 26 returns only the first of the chunks that have arrived.
  const received: Buffer | null = client.read(client.readableLength || undefined);
  if (!received || !isExecutorMessage(received.toString('latin1'))) return void client.resetAndDestroy();
  client.unshift(received);
  const destination = await findDestination(gate, client);
  if (!destination || !gate.httpServers.some(({ port, isAgent }) => isAgent && port === destination.port))
    return void client.resetAndDestroy();
  const server = gate.network.connect(destination.port, destination.address);
  server.on('error', () => {}).resume();
  client.setTimeout(anonymousIdleMs, () => client.destroy());
  await filterRequests(createPeer(client), server, checkAnonymousRequest);
  server.end();
  client.destroy();
}

function trackClient({ clients }: Gate, client: Socket): void {
  clients.add(client);
  client.on('error', () => {}).once('close', () => clients.delete(client));
}

/** @returns undefined if the connection has ended */
async function findDestination({ findOriginalEnds }: Gate, client: Socket): Promise<Endpoint | undefined> {
  const ends = await findOriginalEnds({
    client: { address: client.remoteAddress ?? '', port: client.remotePort ?? 0 },
    server: { address: client.localAddress ?? '', port: client.localPort ?? 0 },
  });
  return client.destroyed ? undefined : ends?.server;
}
