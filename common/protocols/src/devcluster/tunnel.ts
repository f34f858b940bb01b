/**
 * The tunnel, by which a cluster is reached through Docker's API. The port forwarder then runs in the cluster's network,
 * so its loopback ports are private. A local process, the tunnel's client, runs the tunnel's server in the forwarder's
 * container by `docker exec`, and speaks HTTP/2 with it over stdin and stdout. There are three kinds of requests:
 *
 *   POST /ports            carries the forwarder's `PortList` messages, and an acknowledgement of each, as lines of JSON
 *   CONNECT ADDRESS:PORT   carries one TCP connection to a port of that list
 *   DELETE /streams/ID     resets the connection of that stream. A client that sent RST_STREAM instead would lose its
 *                          session after a thousand resets, by nghttp2's protection against "rapid reset".
 *
 * One exec carries all connections, since each exec starts Node.js. Publishing the ports instead would give a CI job's
 * neighbours root, and a CI job can't join the network of a remote daemon.
 */
import type { Http2Session, Http2Stream } from 'node:http2';
import type { Socket } from 'node:net';
import { Duplex } from 'node:stream';
import type { Endpoint } from '#support/net/network';
import type { Clock } from '#support/time/clock';

/** All TCP ports on which the forwarder listens. The client responds with the `id` once it has tried to open them. */
export interface PortList {
  id: number;
  ports: readonly Endpoint[];
}

export const tunnelPaths = { ports: '/ports', streams: '/streams/' } as const;

/**
 * The options of both sessions. HTTP/2's default window of 64 kB would limit a download to that much for each round
 * trip, and Node.js' default limit on memory would refuse new connections while a few others are stalled.
 */
export const sessionOptions = { settings: { initialWindowSize: 1 << 21 }, maxSessionMemory: 1 << 14 } as const;

const sessionWindowBytes = 1 << 26;
/** A connection is read until this much waits to be written. */
const batchBytes = 1 << 20;
const pingIntervalMs = 10_000;
/** Missed pings are counted instead of seconds, so that a machine's sleep doesn't end the session. */
const maxMissedPings = 6;

/**
 * Adapts a connection to an HTTP/2 session. Node.js' sessions don't read while they write, so two that both send would
 * wait for each other forever. The adapter therefore always reads; the session's window limits what it then holds.
 * It also joins the frames and headers of one write, which Docker would otherwise copy one by one.
 */
export function adaptConnection(connection: Duplex): Duplex {
  const adapter = new Duplex({
    read() {},
    writev: (chunks, done) => void connection.write(Buffer.concat(chunks.map(({ chunk }) => chunk)), done),
    final: (done) => void connection.end(done),
    destroy(error, done) {
      connection.destroy();
      done(error);
    },
  });
  connection.on('data', (chunk) => adapter.push(chunk));
  connection.once('end', () => adapter.push(null));
  connection.once('close', () => connection.readableEnded || adapter.destroy());
  connection.on('error', (error) => adapter.destroy(error));
  return adapter;
}

/** Widens a connected session's window, keeps proxies from closing the session, and ends it if its peer is lost. */
export function maintainSession(session: Http2Session, clock: Clock): void {
  session.setLocalWindowSize(sessionWindowBytes);
  let missedPings = 0;
  const cancel = clock.every(pingIntervalMs, () => {
    if (session.destroyed) return;
    if (++missedPings > maxMissedPings) session.destroy(new Error("the tunnel's other end doesn't respond"));
    else
      session.ping((error) => {
        if (!error) missedPings = 0;
      });
  });
  session.once('close', cancel);
}

/**
 * Passes data, half-closes and resets between a TCP connection and its stream.
 * @param resetStream is called if the connection is reset or refused
 */
export function joinStream(socket: Socket, stream: Http2Stream, resetStream: () => void): void {
  let hasStreamEnded = false;
  // A frame has at most 16 kB, so the frames of one turn of the event loop are written together.
  stream.on('data', () => {
    if (socket.writableCorked) return;
    socket.cork();
    setImmediate(() => socket.uncork());
  });
  copyData(stream, socket);
  copyData(socket, stream);
  socket.once('end', () => stream.end());
  stream.once('end', () => {
    // A stream also ends when it is destroyed, which must not look like a complete response.
    hasStreamEnded = !stream.destroyed && !stream.rstCode;
    if (hasStreamEnded) socket.end();
  });
  stream.on('error', () => {});
  stream.once('close', () => {
    if (hasStreamEnded && !stream.rstCode) return;
    socket.uncork();
    if (socket.connecting) socket.destroy();
    else if (!socket.destroyed) socket.resetAndDestroy();
  });
  socket.on('error', () => {});
  socket.once('close', () => {
    if (!stream.destroyed && !(socket.readableEnded && socket.writableFinished)) resetStream();
  });
}

/** Unlike `pipe`, this reads on while a write is under way, and discards what a closed target can't take. */
function copyData(source: Duplex, target: Duplex): void {
  source.on('data', (chunk: Buffer) => {
    if (target.writable && !target.write(chunk) && target.writableLength >= batchBytes) source.pause();
  });
  const resume = () => source.resume();
  target.on('drain', resume).once('close', resume);
  resume();
}
