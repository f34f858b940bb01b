import type { Socket } from 'node:net';
import { createFrameSplitter } from './framing.ts';

/** Sends and receives length-prefixed frames over one socket. */
export interface FrameConnection {
  /** Frames from one turn of the event loop are sent together. */
  send(frame: Buffer): void;
  /** Closes the socket. No handler is called afterwards. */
  destroy(): void;
}

/** The longest reply to accept: a node's data (1 MiB by default) or a long list of children. */
const maxReplyBytes = 64 << 20;

/**
 * @param onFrame an error that it throws closes the connection
 * @param onClosed called once, with the reason
 */
export function createFrameConnection(
  socket: Socket,
  handlers: { onOpen(): void; onFrame(frame: Buffer): void; onClosed(reason: string): void },
): FrameConnection {
  let done = false;
  let corked = false;
  const end = (reason: string) => {
    if (done) return;
    done = true;
    socket.destroy();
    handlers.onClosed(reason);
  };
  const push = createFrameSplitter((frame) => {
    if (!done) handlers.onFrame(frame);
  }, maxReplyBytes);
  socket.on('connect', () => {
    if (!done) handlers.onOpen();
  });
  socket.on('data', (chunk: Buffer) => {
    if (done) return;
    try {
      push(chunk);
    } catch (error) {
      end((error as Error).message);
    }
  });
  socket.on('error', (error) => end(error.message));
  socket.on('end', () => end('closed by the server'));
  socket.on('close', () => end('closed'));
  return {
    send(frame) {
      if (done) return;
      if (!corked) {
        corked = true;
        socket.cork();
        process.nextTick(() => {
          corked = false;
          socket.uncork();
        });
      }
      socket.write(frame);
    },
    destroy() {
      done = true;
      socket.destroy();
    },
  };
}
