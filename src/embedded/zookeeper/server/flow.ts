/** Sends output to clients, limits their input, and closes connections. */
import { FrameError } from '../../../protocols/zookeeper/framing.ts';
import { JuteError } from '../../../protocols/zookeeper/jute.ts';
import { type ClientPort, type Connection, now } from './state.ts';

/** When a client leaves more than this unread, its next requests wait. */
const manyUnsentBytes = 4 << 20;
/** When a client doesn't even read its watch events, it is disconnected at this limit. */
const maxUnsentBytes = 64 << 20;

/** Writes bytes, which are sent together at the end of this callback. */
export function write(connection: Connection, bytes: Buffer): void {
  const { port, socket } = connection;
  if (connection.phase === 'closed') return;
  if (connection.out.length === 0) {
    if (port.dirty.size === 0) queueMicrotask(() => flushAll(port));
    port.dirty.add(connection);
  }
  connection.out.push(bytes);
  connection.outBytes += bytes.length;
  if (!connection.congested && connection.outBytes + socket.writableLength > manyUnsentBytes) {
    connection.congested = true;
    updateFlow(connection);
  }
  connection.stats.sent++;
  port.stats.counters.sent++;
}

function flushAll({ dirty }: ClientPort): void {
  const written = [...dirty];
  dirty.clear();
  for (const connection of written) flush(connection);
}

function flush(connection: Connection): void {
  const { out, socket } = connection;
  if (out.length === 0) return;
  connection.out = [];
  connection.outBytes = 0;
  if (socket.destroyed) return;
  if (socket.writableLength > maxUnsentBytes) {
    destroy(connection);
    return;
  }
  socket.write(out.length === 1 ? out[0]! : Buffer.concat(out));
  // The socket doesn't emit this event if the system has taken everything at once.
  if (connection.congested && !socket.writableNeedDrain) socket.emit('drain');
}

export function updateFlow({ held, congested, socket }: Connection): void {
  if (held || congested) socket.pause();
  else socket.resume();
}

/**
 * Counts a new outstanding request. If the server has too many, it stops reading from a client that already awaits a
 * reply.
 */
export function beginWork(connection: Connection): void {
  const { port } = connection;
  connection.inWork++;
  port.inWork++;
  if (port.inWork < port.config.maxOutstanding || connection.pending.length === 0) return;
  port.paused.add(connection);
  hold(connection, true);
}

export function endWork(connection: Connection, requests = 1): void {
  const { port } = connection;
  const { paused, config } = port;
  connection.inWork -= requests;
  port.inWork -= requests;
  if (paused.size === 0 || port.inWork > config.maxOutstanding / 2) return;
  const waiters = [...paused];
  paused.clear();
  for (const other of waiters) hold(other, false);
}

function hold(connection: Connection, held: boolean): void {
  connection.held = held;
  updateFlow(connection);
}

/**
 * When the client was last active. A client in this process, or one that the server has stopped reading from, counts as
 * active now.
 */
export function lastHeard({ companion, held, heardAt, port }: Connection): number {
  return companion || held ? now(port) : heardAt;
}

/** Closes the connection; pending output is still sent. */
export function end(connection: Connection): void {
  if (connection.phase === 'closed') return;
  flush(connection);
  connection.phase = 'closed';
  connection.socket.end();
  connection.socket.destroySoon();
}

export function destroy(connection: Connection): void {
  connection.phase = 'closed';
  connection.socket.destroy();
  endWork(connection, connection.inWork);
  connection.pending.length = 0;
  connection.frames = [];
  connection.out = [];
}

/**
 * Runs `work`, and closes the connection if it throws. So invalid bytes, or a bug that they trigger, affect no other
 * connection.
 */
export function guarded(connection: Connection, work: () => void): void {
  try {
    work();
  } catch (error) {
    if (!(error instanceof JuteError || error instanceof FrameError))
      connection.port.log.error('a request failed unexpectedly', {
        error: error instanceof Error ? error.stack : error,
      });
    destroy(connection);
  }
}
