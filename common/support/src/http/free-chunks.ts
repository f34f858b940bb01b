/**
 * Streams large bodies without leaving their chunks to the garbage collector. Node.js allocates a buffer for each read,
 * and so many buffers make V8 run full collections, which take about as much time as the copy itself.
 */
import type { IncomingMessage, ServerResponse } from 'node:http';
import { PassThrough, pipeline, Writable } from 'node:stream';
import { finished } from 'node:stream/promises';

/** Frees a chunk's memory at once, which empties it. A chunk that is only a part of its memory stays. */
function freeChunk({ buffer, byteLength }: Buffer): void {
  if (buffer instanceof ArrayBuffer && byteLength > 0 && buffer.byteLength === byteLength) buffer.transfer(0);
}

/** Yields a response's body. Each chunk is only valid until the next one is requested. */
export async function* readAndFreeChunks(body: IncomingMessage): AsyncGenerator<Buffer> {
  const { socket } = body;
  // The HTTP parser listens first, and copies the body out of the socket's chunks. A complete body has no socket.
  socket?.on('data', freeChunk);
  // The connection may serve another request while the last chunks are still being yielded.
  body.once('end', () => socket?.off('data', freeChunk));
  // Reading the body itself would copy its buffered chunks into one, which a stream of objects doesn't do.
  for await (const chunk of pipeline(body, new PassThrough({ objectMode: true }), () => {})) {
    if (chunk.length === 0) throw new Error('a chunk was freed before it was read');
    yield chunk;
    freeChunk(chunk);
  }
}

/**
 * Lets `produce` write a part of a response's body, and waits until all of it is sent. The response stays open.
 * @param produce must not use a chunk after writing it
 */
export async function writeAndFreeChunks(
  response: ServerResponse,
  produce: (output: Writable) => Promise<void>,
): Promise<void> {
  const output = new Writable({
    write(chunk: Buffer, _, done) {
      response.write(chunk, (error) => {
        if (!error) freeChunk(chunk);
        done(error);
      });
    },
  });
  const sent = finished(output);
  // A write to a closed connection may never call back.
  const abort = () => output.destroy();
  response.once('close', abort);
  try {
    await Promise.all([produce(output).then(() => output.end()), sent]);
  } finally {
    response.off('close', abort);
    output.destroy();
  }
}
