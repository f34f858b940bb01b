/** A client's connection from its first byte on: frames, and the session that the first one opens. */
import { randomBytes } from 'node:crypto';
import type { Socket } from 'node:net';
import { keeperStates } from '../../../protocols/zookeeper/constants.ts';
import { createFrameSplitter, encodeFrame } from '../../../protocols/zookeeper/framing.ts';
import { JuteReader } from '../../../protocols/zookeeper/jute.ts';
import { ConnectRequest, ConnectResponse, encodeWatchEvent } from '../../../protocols/zookeeper/records.ts';
import { isElecting } from '../replica/serving.ts';
import { digestOf } from '../state/acl.ts';
import type { Command } from '../state/commands.ts';
import type { Applied, Session } from '../state/machine.ts';
import { timeoutFor } from './companions.ts';
import { destroy, end, guarded, updateFlow, write } from './flow.ts';
import { answerPending, onRequest } from './requests.ts';
import { type ClientPort, type Connection, now } from './state.ts';
import { submit } from './submissions.ts';

/**
 * ZooKeeper clients wait for the response to their first frame. For a client that doesn't, at most this many are
 * stored.
 */
const maxEarlyFrames = 100;

export function createConnection(port: ClientPort, socket: Socket): Connection {
  const remote = (socket.remoteAddress ?? '').replace(/^::ffff:/, '');
  const credentials = port.network.credentialsFor(socket);
  const connection: Connection = {
    port,
    socket,
    remote,
    remotePort: socket.remotePort ?? 0,
    openedAt: now(port),
    companion: false,
    heardAt: now(port),
    phase: 'new',
    sessionId: 0n,
    timeoutMs: 0,
    identities: [{ scheme: 'ip', id: remote }],
    required: credentials && digestOf(`${credentials.user}:${credentials.password}`),
    pending: [],
    inWork: 0,
    stats: { received: 0, sent: 0, lastOp: 'NA', lastXid: 0, lastZxid: 0 },
    frames: [],
    out: [],
    outBytes: 0,
    congested: false,
    held: false,
  };
  socket.on('drain', () => onDrain(connection));
  return connection;
}

/** @returns a function that takes the client's bytes */
export function createReceiver(connection: Connection): (chunk: Buffer) => void {
  const { port } = connection;
  const split = createFrameSplitter((frame) => onFrame(connection, frame), port.config.maxFrameBytes);
  return (chunk) => {
    connection.heardAt = now(port);
    guarded(connection, () => split(chunk));
  };
}

function onFrame(connection: Connection, frame: Buffer): void {
  const { phase, congested, frames } = connection;
  if (phase === 'closed') return;
  if (phase === 'new') onConnectRequest(connection, frame);
  else if (phase === 'established' && !congested) onRequest(connection, frame);
  else if (congested || frames.length < maxEarlyFrames) frames.push(Buffer.from(frame));
  else destroy(connection);
}

/** Handles the frames that had to wait. */
function resume(connection: Connection): void {
  const { frames } = connection;
  connection.frames = [];
  guarded(connection, () => {
    for (const frame of frames) onFrame(connection, frame);
  });
}

function onDrain(connection: Connection): void {
  if (!connection.congested) return;
  connection.congested = false;
  // The client has read the output, so it is alive.
  connection.heardAt = now(connection.port);
  answerPending(connection);
  resume(connection);
  updateFlow(connection);
}

/** Called when the server begins to serve clients. */
export function onServed(connection: Connection): void {
  if (connection.phase !== 'waiting') return;
  connection.phase = 'new';
  resume(connection);
}

function onConnectRequest(connection: Connection, frame: Buffer): void {
  const { port } = connection;
  const { replica } = port;
  const request = ConnectRequest.read(new JuteReader(frame));
  if (!replica.serving && isElecting(replica)) {
    // An election takes some ten milliseconds, less than a client's next attempt.
    connection.phase = 'waiting';
    connection.frames.push(Buffer.from(frame));
    return;
  }
  connection.phase = 'connecting';
  // A client that has seen a later state than this server's is disconnected, so that it tries another server.
  const isServed = replica.serving && request.lastZxidSeen <= BigInt(replica.machine.lastZxid);
  // This runs while the log is applied: a client's input may end its connection, never the replica.
  const done = ({ outcome }: Applied) =>
    guarded(connection, () => respond(connection, request, outcome.kind === 'session' ? outcome.session : undefined));
  if (!isServed || !submit(port, sessionCommand(connection, request), done)) destroy(connection);
}

function sessionCommand(connection: Connection, request: ConnectRequest): Command {
  const { port } = connection;
  const { minSessionTimeout, maxSessionTimeout } = port.config;
  const timeoutMs = Math.min(Math.max(request.timeoutMs, minSessionTimeout), maxSessionTimeout);
  if (request.sessionId === 0n)
    return { kind: 'openSession', sessionId: port.nextSession++, timeoutMs, password: randomBytes(16) };
  const { sessionId } = request;
  const other = port.bySession.get(sessionId);
  if (other && other !== connection) destroy(other);
  return { kind: 'attachSession', sessionId, timeoutMs, password: Buffer.from(request.password) };
}

function respond(connection: Connection, { readOnly }: ConnectRequest, session: Session | undefined): void {
  if (connection.phase !== 'connecting') return;
  connection.companion = connection.port.companions.includes(connection.remote, connection.remotePort);
  const response: ConnectResponse = {
    protocolVersion: 0,
    timeoutMs: session ? timeoutFor(connection.companion, session.timeoutMs) : 0,
    sessionId: session?.id ?? 0n,
    password: session?.password ?? Buffer.alloc(16),
    ...(readOnly === undefined ? {} : { readOnly: false }),
  };
  write(
    connection,
    encodeFrame((w) => ConnectResponse.write(w, response)),
  );
  if (!session) {
    end(connection);
    return;
  }
  connection.phase = 'established';
  connection.sessionId = session.id;
  connection.timeoutMs = session.timeoutMs;
  connection.port.bySession.set(session.id, connection);
  resume(connection);
}

/** Sends the client an event for one of its watches. */
export function notify(connection: Connection, type: number, path: string): void {
  if (connection.phase === 'established')
    write(connection, encodeWatchEvent({ type, state: keeperStates.syncConnected, path }));
}
