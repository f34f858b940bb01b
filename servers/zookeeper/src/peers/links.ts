/**
 * The connections between the servers of an ensemble. Each server dials every other one, and sends only on the
 * connections that it dialled, so two servers never have to agree on one connection. A peer counts as connected while
 * both directions are open.
 *
 * Anybody could dial and claim to be a peer. So each server sends a random number (the nonce) in its hello to the
 * peer's configured address and port, and trusts an incoming connection only when it echoes that nonce. Until then, no
 * message on the connection changes anything.
 */

import { randomBytes } from 'node:crypto';
import { createServer, type Socket } from 'node:net';
import { createFrameSplitter, FrameError } from '#protocols/zookeeper/framing';
import { JuteError, JuteReader } from '#protocols/zookeeper/jute';
import { computeBackoffDelay } from '#support/async/backoff';
import { messageOf } from '#support/errors';
import type { Logger } from '#support/logging/logger';
import type { Network } from '#support/net/network';
import type { Cancel, Clock } from '#support/time/clock';
import type { PeerConfig } from '../config.ts';
import {
  decodePeerMessage,
  encodePeerMessage,
  type Hello,
  maxPeerFrameBytes,
  maxUnprovenFrameBytes,
  type PeerMessage,
  peerProtocol,
} from './wire.ts';

export interface LinksOptions {
  self: PeerConfig;
  others: readonly PeerConfig[];
  network: Network;
  clock: Clock;
  /** This server's running time, in milliseconds. */
  now: () => number;
  log: Logger;
  /** The longest pause between two messages, in milliseconds. */
  pingMs: number;
  /** The ensemble that this server's data belongs to, '' if it has none yet. */
  cluster: () => string;
  onConnected: (peer: number) => void;
  onDisconnected: (peer: number) => void;
  onMessage: (peer: number, message: PeerMessage) => void;
  /** Called when a peer's data belongs to another ensemble. */
  onForeign: (peer: number, reason: string) => void;
}

export interface PeerLinks {
  /** Opens the quorum port. @throws system errors */
  listen(): Promise<void>;
  /** Starts connecting to the peers. */
  start(): void;
  /** Whether both connections with the peer are open. */
  connected(peer: number): boolean;
  /**
   * Sends a message, or drops it if there is no connection. Messages from one callback are sent together, and so are
   * forwarded commands from one turn of the event loop.
   */
  send(peer: number, message: PeerMessage): void;
  /** Sends pings on idle connections, and closes the connections that received nothing for longer than `silenceMs`. */
  pulse(silenceMs: number): void;
  close(): Promise<void>;
}

interface Link {
  peer: PeerConfig;
  /** The outgoing connection, on which this server sends. */
  dialled: Socket | undefined;
  /** Whether `dialled` is open. */
  open: boolean;
  /** The connection that is proven to be the peer's. */
  accepted: Socket | undefined;
  /** All incoming connections that claim to be the peer's, each with the nonce in its hello. */
  claims: Map<Socket, bigint>;
  /** The nonce in this server's hello to the peer. */
  nonce: bigint;
  /** How often the peer was dialled since it last proved its identity. The retry delay grows with this number. */
  attempts: number;
  /** The reason that the peer last gave for rejecting the connection. */
  rejectionReason: string | undefined;
  retry: Cancel | undefined;
  lastSent: number;
  lastSeenAt: number;
  corked: boolean;
  connected: boolean;
}

const retryPolicy = { firstMs: 5, maxMs: 1000, factor: 1.5 };
/** How long a connection may take to show that it is a peer's, in milliseconds. */
const proofTimeoutMs = 5000;
/** How many connections may claim to be the same peer's at a time. */
const maxClaims = 16;

/** The connections to and from the other servers. */
interface Connections {
  readonly options: LinksOptions;
  readonly links: ReadonlyMap<number, Link>;
  /** All incoming connections, from peers and from unknown clients. */
  readonly incoming: Set<Socket>;
  closed: boolean;
}

/** An incoming connection on the quorum port. */
interface Caller {
  readonly socket: Socket;
  hello: Hello | undefined;
  /** The link of the peer that the caller claims to be. */
  link: Link | undefined;
  /** Whether that claim is proven. */
  trusted: boolean;
}

export function createPeerLinks(options: LinksOptions): PeerLinks {
  const { self, network, log, others } = options;
  const links = new Map(others.map((peer) => [peer.id, createLink(peer)]));
  const connections: Connections = { options, links, incoming: new Set(), closed: false };
  const server = createServer((socket) => accept(connections, socket));
  const sendTo = (peer: number, message: PeerMessage) => {
    const link = links.get(peer);
    if (link?.connected) send(link, message, options.now());
  };
  return {
    async listen() {
      await network.listen(server, { port: self.quorumPort, host: self.host, backlog: 64 });
      server.on('error', (error) => log.error('the quorum port failed', { error }));
    },
    start() {
      for (const link of links.values()) dial(connections, link);
    },
    connected: (peer) => links.get(peer)?.connected ?? false,
    send: sendTo,
    pulse(silenceMs) {
      const now = options.now();
      for (const link of links.values()) {
        if (now - link.lastSent > options.pingMs) sendTo(link.peer.id, { kind: 'ping' });
        if (link.connected && now - link.lastSeenAt > silenceMs) {
          log.warn('a peer is silent, reconnecting', { peer: link.peer.id });
          link.accepted?.destroy();
          link.dialled?.destroy();
        }
      }
    },
    async close() {
      connections.closed = true;
      for (const link of links.values()) {
        link.retry?.();
        link.dialled?.destroy();
      }
      for (const socket of connections.incoming) socket.destroy();
      if (server.listening) await new Promise<void>((resolve) => server.close(() => resolve()));
    },
  };
}

function createLink(peer: PeerConfig): Link {
  return {
    peer,
    dialled: undefined,
    open: false,
    accepted: undefined,
    claims: new Map(),
    nonce: randomBytes(8).readBigInt64BE(),
    attempts: 0,
    rejectionReason: undefined,
    retry: undefined,
    lastSent: 0,
    lastSeenAt: 0,
    corked: false,
    connected: false,
  };
}

/** Calls `onConnected` when both connections have opened, and `onDisconnected` when one of them has closed. */
function updateConnected({ options, closed }: Connections, link: Link): void {
  const connected = link.open && link.accepted !== undefined;
  if (connected === link.connected || closed) return;
  link.connected = connected;
  if (connected) options.onConnected(link.peer.id);
  else options.onDisconnected(link.peer.id);
}

function dial(connections: Connections, link: Link): void {
  const { options } = connections;
  const { self, network, clock, log } = options;
  if (connections.closed || link.dialled) return;
  link.retry?.();
  link.retry = undefined;
  const { peer, nonce } = link;
  const socket = network.connect(peer.quorumPort, peer.host);
  link.dialled = socket;
  socket.setNoDelay(true);
  socket.once('connect', () => {
    if (connections.closed) return;
    link.open = true;
    const hello = { protocol: peerProtocol, from: self.id, to: peer.id, cluster: options.cluster(), nonce };
    socket.write(encodePeerMessage({ kind: 'hello', hello }));
    echoNonces(link, link.claims.values());
    updateConnected(connections, link);
  });
  // The only message that a peer sends on this connection is a rejection.
  const onResponse = (message: PeerMessage) => {
    if (message.kind !== 'refused') return;
    if (message.reason !== link.rejectionReason)
      log.warn('a peer refuses the connection', { peer: peer.id, reason: message.reason });
    link.rejectionReason = message.reason;
    if (message.foreign) options.onForeign(peer.id, message.reason);
  };
  receive(socket, log, onResponse, () => maxUnprovenFrameBytes);
  socket.on('error', (error) => log.debug('connection to a peer', { peer: peer.id, error: messageOf(error) }));
  socket.once('close', () => {
    if (link.dialled !== socket) return;
    link.dialled = undefined;
    link.open = false;
    link.corked = false;
    updateConnected(connections, link);
    if (connections.closed) return;
    const delay = computeBackoffDelay(retryPolicy, link.attempts++);
    link.retry = clock.after(delay, () => dial(connections, link));
  });
}

function receive(socket: Socket, log: Logger, onMessage: (message: PeerMessage) => void, limit: () => number): void {
  const split = createFrameSplitter((frame) => {
    if (!socket.destroyed) onMessage(decodePeerMessage(new JuteReader(frame)));
  }, limit);
  socket.on('data', (chunk: Buffer) => {
    try {
      split(chunk);
    } catch (error) {
      const isMalformed = error instanceof JuteError || error instanceof FrameError;
      const summary = isMalformed
        ? 'malformed bytes on the quorum port'
        : 'handling a message on the quorum port failed';
      log.warn(summary, { from: socket.remoteAddress, error: messageOf(error) });
      socket.destroy();
    }
  });
}

function send(link: Link, message: PeerMessage, now: number): void {
  const { dialled } = link;
  if (!dialled) return;
  if (!link.corked) {
    link.corked = true;
    dialled.cork();
    const release = () => {
      if (link.dialled !== dialled) return;
      link.corked = false;
      dialled.uncork();
    };
    // Forwarded commands come one by one from many clients, and session reports can wait, so both are collected for a
    // whole turn of the event loop. Other messages are produced together, and somebody waits for them.
    if (message.kind === 'forward' || message.kind === 'touch') setImmediate(release);
    else queueMicrotask(release);
  }
  link.lastSent = now;
  dialled.write(encodePeerMessage(message));
}

/**
 * Sends the peer the nonces of all connections that claim to be the peer's. The peer finds its own among them, and then
 * trusts this connection.
 */
function echoNonces(link: Link, nonces: Iterable<bigint>): void {
  if (!link.dialled || !link.open) return;
  for (const nonce of new Set(nonces)) link.dialled.write(encodePeerMessage({ kind: 'echo', nonce }));
}

function accept(connections: Connections, socket: Socket): void {
  const { options, incoming } = connections;
  const { network, clock, log } = options;
  // Only the other servers may use this port. Unlike outside clients, they are never asked for credentials.
  if (network.credentialsFor(socket)) return void socket.destroy();
  incoming.add(socket);
  socket.setNoDelay(true);
  const caller: Caller = { socket, hello: undefined, link: undefined, trusted: false };
  // Connections that prove nothing in time are closed.
  const cancelWait = clock.after(proofTimeoutMs, () => {
    if (!caller.trusted) socket.destroy();
  });
  const onMessage = (message: PeerMessage) => {
    const { link, trusted } = caller;
    if (!trusted || !link) return onUnknownClient(connections, caller, message);
    link.lastSeenAt = options.now();
    if (message.kind !== 'ping') options.onMessage(link.peer.id, message);
  };
  receive(socket, log, onMessage, () => (caller.trusted ? maxPeerFrameBytes : maxUnprovenFrameBytes));
  socket.on('error', () => {});
  socket.once('close', () => {
    cancelWait();
    incoming.delete(socket);
    const { link } = caller;
    link?.claims.delete(socket);
    if (link?.accepted !== socket) return;
    link.accepted = undefined;
    updateConnected(connections, link);
  });
}

/** Handles the hello of an unknown client, and the echo that proves its claim. */
function onUnknownClient(connections: Connections, caller: Caller, message: PeerMessage): void {
  const { options } = connections;
  const { socket, hello, link } = caller;
  if (message.kind === 'hello' && !hello) {
    caller.hello = message.hello;
    caller.link = registerClaim(connections, socket, message.hello);
    return;
  }
  if (message.kind !== 'echo' || !link || !hello) return void socket.destroy();
  // A peer echoes the nonces of all connections that claim to be this server's, so another nonce is no error.
  if (message.nonce !== link.nonce) return;
  const ownEnsemble = options.cluster();
  // A server without data has no ensemble yet, and may join any.
  const isOfOtherEnsemble = ownEnsemble !== '' && hello.cluster !== '' && ownEnsemble !== hello.cluster;
  if (isOfOtherEnsemble) {
    const reason = `the data of server ${link.peer.id} belongs to another ensemble (${hello.cluster}) than that of server ${options.self.id} (${ownEnsemble})`;
    options.onForeign(link.peer.id, reason);
    rejectConnection(socket, reason, true);
  } else {
    caller.trusted = true;
    trustConnection(connections, socket, link);
  }
}

function rejectConnection(socket: Socket, reason: string, foreign = false): void {
  socket.end(encodePeerMessage({ kind: 'refused', reason, foreign }));
  socket.destroySoon();
}

/** Validates a hello, and registers its connection as an unproven claim to be the peer's. */
function registerClaim(connections: Connections, socket: Socket, hello: Hello): Link | undefined {
  const { options, links } = connections;
  const { protocol, from, to, nonce } = hello;
  const link = links.get(from);
  if (protocol !== peerProtocol)
    rejectConnection(socket, `protocol ${protocol} is not ${peerProtocol}: restart the older server`);
  else if (to !== options.self.id) rejectConnection(socket, `this is server ${options.self.id}, not ${to}`);
  else if (!link) rejectConnection(socket, `there is no server.${from} in this server's zoo.cfg`);
  else {
    // The oldest unproven claims are dropped to make space for this one.
    for (const other of link.claims.keys()) {
      if (link.claims.size < maxClaims) break;
      if (other === link.accepted) continue;
      link.claims.delete(other);
      other.destroy();
    }
    link.claims.set(socket, nonce);
    // The peer may be up, so connect to it without waiting for the next attempt.
    if (!link.dialled) dial(connections, link);
    echoNonces(link, [nonce]);
    return link;
  }
  return undefined;
}

/** Accepts the connection as the peer's, in place of an earlier one. */
function trustConnection(connections: Connections, socket: Socket, link: Link): void {
  // An earlier connection is reported as lost first, since messages on it may be missing.
  const previousSocket = link.accepted;
  link.accepted = undefined;
  previousSocket?.destroy();
  updateConnected(connections, link);
  link.accepted = socket;
  link.attempts = 0;
  link.rejectionReason = undefined;
  link.lastSeenAt = connections.options.now();
  updateConnected(connections, link);
}
