// Requests that ask a server to switch their connection to another protocol.
import type { IncomingHttpHeaders, IncomingMessage } from 'node:http';
import { type Duplex, Transform, type Writable } from 'node:stream';

/** The arguments of a server's `upgrade` event. */
export interface Upgrade {
  request: IncomingMessage;
  /** This is only a `Socket` if the whole body has arrived with the headers; `request.socket` always is one. */
  stream: Duplex;
  head: Buffer;
}

export function requestsWebSocket({ upgrade = '' }: IncomingHttpHeaders): boolean {
  return /\bwebsocket\b/i.test(upgrade);
}

/**
 * Passes on everything that the client sends after the headers of an upgrade request. Node.js delivers the decoded body
 * through the request, and only the later bytes through `head` and the stream.
 */
export function pipeAfterHeaders({ request, stream, head }: Upgrade, upstream: Writable): void {
  const body = request.headers['transfer-encoding'] === undefined ? request : request.pipe(createChunkEncoder());
  body.pipe(upstream, { end: false });
  body.once('end', () => {
    if (head.length > 0) upstream.write(head);
    stream.pipe(upstream);
  });
  // A request whose client stops within the body never ends.
  const { socket } = request;
  const abortIfIncomplete = () => request.complete || socket.destroy();
  if (socket.readableEnded) abortIfIncomplete();
  else socket.once('end', abortIfIncomplete);
}

function createChunkEncoder(): Transform {
  return new Transform({
    transform: (chunk: Buffer, _encoding, done) =>
      done(null, Buffer.concat([Buffer.from(`${chunk.length.toString(16)}\r\n`), chunk, Buffer.from('\r\n')])),
    flush: (done) => done(null, '0\r\n\r\n'),
  });
}
