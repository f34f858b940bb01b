import type { Socket } from 'node:net';
import { HttpSyntaxError } from './headers.ts';

/** A connection to a client or an app, with the bytes that have arrived and haven't been parsed yet. */
export interface Peer {
  readonly socket: Socket;
  input: Buffer;
  /** Whether `input` has the last bytes that will arrive. */
  isEnded: boolean;
  error?: Error;
  /** These are called once, at the socket's next event. The two peers of an exchange share the list. */
  waiters: (() => void)[];
}

/** The limit for a head, for trailers, and for the line before a chunk. HAProxy's is 16 kB. */
const maxHeadBytes = 64 << 10;
const noBytes = Buffer.alloc(0);

/** Starts reading a socket, which pauses while more than a head's worth of bytes is waiting. */
export function createPeer(socket: Socket): Peer {
  const peer: Peer = { socket, input: noBytes, isEnded: socket.destroyed || socket.readableEnded, waiters: [] };
  const notify = () => {
    for (const wake of peer.waiters.splice(0)) wake();
  };
  const end = () => {
    peer.isEnded = true;
    notify();
  };
  socket.on('data', (chunk: Buffer) => {
    peer.input = peer.input.length === 0 ? chunk : Buffer.concat([peer.input, chunk]);
    if (peer.input.length > maxHeadBytes) socket.pause();
    notify();
  });
  socket.on('error', (error) => (peer.error ??= error));
  socket.on('drain', notify).on('end', end).on('close', end).resume();
  return peer;
}

/**
 * Like `createPeer`, but the socket survives a failed write. An app that refuses an upload responds and closes the
 * connection, and Node.js would destroy the socket at the next write, with the response unread.
 */
export function createAppPeer(socket: Socket): Peer {
  const peer = createPeer(socket);
  const { _write: write, _writev: writev } = socket;
  const recordError = (done: () => void) => (error?: Error | null) => {
    if (error) peer.error ??= error;
    done();
  };
  socket._write = (chunk, encoding, done) => write.call(socket, chunk, encoding, recordError(done));
  socket._writev = (chunks, done) => writev?.call(socket, chunks, recordError(done));
  // An app that closes a connection just before its request arrives sends an end and then a reset. Only a write reveals
  // that reset, by which a proxy recognises an unread request.
  socket.prependOnceListener('end', () => socket.bytesRead === 0 && socket.writable && socket.write(noBytes));
  return peer;
}

/** Resolves when bytes have arrived, the socket takes bytes again, or the connection has ended. */
export function waitForEvent({ waiters }: Peer): Promise<void> {
  return new Promise((resolve) => waiters.push(resolve));
}

/** Removes up to `count` bytes from the input. */
export function takeBytes(peer: Peer, count = Number.POSITIVE_INFINITY): Buffer {
  const { input, socket } = peer;
  peer.input = count < input.length ? input.subarray(count) : noBytes;
  if (socket.isPaused() && peer.input.length <= maxHeadBytes) socket.resume();
  return count < input.length ? input.subarray(0, count) : input;
}

/** Removes one line from the input, with its end. @returns undefined if it is incomplete */
export function takeLine(peer: Peer): string | undefined {
  return takeText(peer, peer.input.indexOf('\n') + 1);
}

/** Removes the lines up to and including an empty one. @returns undefined if that hasn't arrived */
export function takeSection(peer: Peer): string | undefined {
  const end = /(?:^|\n)\r?\n/.exec(peer.input.toString('latin1', 0, maxHeadBytes));
  return takeText(peer, end ? end.index + end[0].length : 0);
}

/**
 * Removes a message's head from the input, and any empty lines before it.
 * @param firstByte matches the start of a valid head. Other protocols may never send an empty line.
 */
export function takeHead(peer: Peer, firstByte: RegExp): string | undefined {
  while (peer.input[0] === 13 || peer.input[0] === 10) takeBytes(peer, 1);
  if (peer.input.length === 0) return undefined;
  if (!firstByte.test(String.fromCharCode(peer.input[0]!))) throw new HttpSyntaxError('it is not HTTP');
  return takeSection(peer);
}

/** @param length 0 if the end of the text hasn't been found */
function takeText(peer: Peer, length: number): string | undefined {
  if ((length || peer.input.length) > maxHeadBytes)
    throw new HttpSyntaxError(`its headers are larger than ${maxHeadBytes >> 10} kB`, 431);
  return length > 0 ? takeBytes(peer, length).toString('latin1') : undefined;
}
