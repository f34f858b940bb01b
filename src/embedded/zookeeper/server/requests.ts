/**
 * Handles the requests of a client with a session. Replies are sent in the order of the requests: writes go to the
 * replicated log at once, and a read waits until all writes before it have their replies.
 */
import { errorCodes, errorOpCode, opCodes } from '../../../protocols/zookeeper/constants.ts';
import { JuteChecker, JuteError, JuteReader } from '../../../protocols/zookeeper/jute.ts';
import { encodeReply, encodeReplyHeader, operations, readRequest } from '../../../protocols/zookeeper/records.ts';
import { authenticate, type Identity } from '../state/acl.ts';
import type { Command } from '../state/commands.ts';
import type { Applied } from '../state/machine.ts';
import { Refusal } from '../state/refusal.ts';
import { beginWork, destroy, end, endWork, guarded, write } from './flow.ts';
import { read } from './reads.ts';
import { encodeOutcome, opLabels } from './replies.ts';
import { type Connection, now, type Pending } from './state.ts';
import { submit } from './submissions.ts';

/** The limit for a connection's proven identities, in bytes. They go into the log with each of its writes. */
const maxIdentityBytes = 8192;

/** Requests that go through the log. */
const loggedOps: ReadonlySet<number> = new Set([
  opCodes.create,
  opCodes.create2,
  opCodes.createContainer,
  opCodes.createTTL,
  opCodes.delete,
  opCodes.deleteContainer,
  opCodes.setData,
  opCodes.setACL,
  opCodes.check,
  opCodes.multi,
  opCodes.reconfig,
  opCodes.closeSession,
]);

/** @throws JuteError if the frame isn't a request */
export function onRequest(connection: Connection, frame: Buffer): void {
  const { port, stats, required, identities, sessionId, pending } = connection;
  const header = new JuteReader(frame);
  const xid = header.int();
  const type = header.int();
  stats.received++;
  port.stats.counters.received++;
  stats.lastOp = opLabels.get(type) ?? 'NA';
  if (type === opCodes.auth) onAuth(connection, xid, header);
  else if (type === opCodes.sasl) write(connection, encodeReply(xid, 0n, 'sasl', { token: null }));
  else if (required !== undefined && type !== opCodes.ping && !identities.some(({ id }) => id === required))
    refuseIdentity(connection, xid);
  else {
    beginWork(connection);
    const item: Pending = { xid, type, startedAt: now(port), frame: undefined, reply: undefined, last: false };
    if (type === opCodes.sync) {
      const { path } = operations.sync.request.read(header);
      pass(connection, item, { kind: 'sync' }, path);
    } else if (loggedOps.has(type)) {
      item.last = type === opCodes.closeSession;
      pass(connection, item, { kind: 'request', sessionId, identities, ...loggable(type, frame) });
    } else if (pending.length > 0) {
      item.frame = Buffer.from(frame);
      pending.push(item);
    } else finish(connection, item, answerRead(connection, item, frame));
  }
}

function onAuth(connection: Connection, xid: number, reader: JuteReader): void {
  const { port, identities } = connection;
  const { scheme, credentials } = operations.auth.request.read(reader);
  const proved = authenticate(scheme, credentials ?? Buffer.alloc(0), port.config.superDigest);
  const isKnown = (identity: Identity) =>
    identities.some((other) => other.scheme === identity.scheme && other.id === identity.id);
  const all = [...identities, ...(proved ?? []).filter((identity) => !isKnown(identity))];
  if (!proved || all.reduce((bytes, { id }) => bytes + id.length, 0) > maxIdentityBytes) {
    refuseIdentity(connection, xid);
    return;
  }
  connection.identities = all;
  write(connection, encodeReplyHeader(xid, 0n, errorCodes.ok));
}

function refuseIdentity(connection: Connection, xid: number): void {
  write(connection, encodeReplyHeader(xid, 0n, errorCodes.authFailed));
  end(connection);
}

/** Submits a request to the log, and queues it for its reply. @param path the path of a sync request */
function pass(connection: Connection, item: Pending, command: Command, path?: string): void {
  const answer = (applied: Applied) => {
    if (connection.phase !== 'established') return;
    item.reply = encodeOutcome(item.xid, applied, path);
    if (item.reply) answerPending(connection);
    else destroy(connection);
  };
  if (submit(connection.port, command, (applied) => guarded(connection, () => answer(applied))))
    connection.pending.push(item);
  else destroy(connection);
}

/**
 * Returns what goes into the log for a write. All servers apply it, and again after each start, so a malformed request
 * is replaced by an operation that fails. That operation takes a zxid, as upstream, and its reply can't overtake
 * others.
 */
function loggable(type: number, frame: Buffer): { type: number; body: Buffer } {
  try {
    readRequest(type, new JuteChecker(frame, 8));
    return { type, body: frame.subarray(8) };
  } catch (error) {
    if (!(error instanceof JuteError)) throw error;
    return { type: errorOpCode, body: Buffer.alloc(0) };
  }
}

/** Replies to the requests at the head of the queue, until it reaches a write that isn't applied yet. */
export function answerPending(connection: Connection): void {
  const { pending } = connection;
  for (let item = pending[0]; item && connection.phase === 'established' && !connection.congested; item = pending[0]) {
    if (item.frame) item.reply = answerRead(connection, item, item.frame);
    if (!item.reply) return;
    pending.shift();
    finish(connection, item, item.reply);
  }
}

function answerRead(connection: Connection, item: Pending, frame: Buffer): Buffer {
  const { port, sessionId, identities } = connection;
  const { extendedTypes, skipAcl } = port.config;
  const { state } = port.replica.machine;
  const zxid = () => BigInt(port.replica.machine.lastZxid);
  try {
    const request = readRequest(item.type, new JuteReader(frame, 8));
    const { watches } = port;
    const context = { state, watches, connection, sessionId, identities, extendedTypes, skipAcl };
    const answer = request && read(context, request);
    if (answer) return encodeReply(item.xid, zxid(), answer.op, answer.reply);
  } catch (error) {
    if (error instanceof Refusal) return encodeReplyHeader(item.xid, zxid(), error.code);
    if (error instanceof JuteError) return encodeReplyHeader(item.xid, zxid(), errorCodes.marshallingError);
    throw error;
  }
  item.last = true;
  return encodeReplyHeader(item.xid, -1n, errorCodes.unimplemented);
}

function finish(connection: Connection, item: Pending, reply: Buffer): void {
  const { port, stats } = connection;
  write(connection, reply);
  stats.lastXid = item.xid;
  stats.lastZxid = port.replica.machine.lastZxid;
  port.stats.latency(now(port) - item.startedAt);
  endWork(connection);
  if (item.last) end(connection);
}
