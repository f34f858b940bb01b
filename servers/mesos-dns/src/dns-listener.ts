// Receives DNS messages over UDP and TCP, and sends the responses that its caller gives.
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { createServer, isIP, type Socket } from 'node:net';
import { createScope } from '#support/async/scope';
import { messageOf } from '#support/errors';
import type { Logger } from '#support/logging/logger';
import type { Network } from '#support/net/network';
import type { DnsTransport } from './forward.ts';
import { createStreamSplitter, frameMessage } from './stream.ts';

export interface DnsListenerOptions {
  host: string;
  port: number;
  /** Returns undefined if the message gets no response. It must not reject. */
  respond(message: Buffer, transport: DnsTransport, client: string | undefined): Promise<Buffer | undefined>;
  network: Network;
  log: Logger;
}

export interface DnsListener {
  close(): Promise<void>;
}

/** TCP connections that are idle for this long are closed, as upstream does. */
const idleMs = 8000;
const maxConnections = 512;

/** Serves DNS over UDP and TCP. @throws the system's error (EADDRINUSE, EACCES, …) */
export async function listenForDns(options: DnsListenerOptions): Promise<DnsListener> {
  const { host, port, log } = options;
  const scope = createScope();
  try {
    const udp = createSocket(isIP(host) === 6 ? 'udp6' : 'udp4');
    scope.defer(() => new Promise<void>((resolve) => udp.close(() => resolve())));
    udp.bind(port, host);
    await once(udp, 'listening');
    udp.on('error', (error) => log.warn('DNS over UDP', { error }));
    udp.on('message', (message, { address, port: clientPort }) => {
      // A datagram from port 0 can't be answered.
      if (clientPort === 0) return;
      void options.respond(message, 'udp', address).then((reply) => {
        if (reply && !scope.closed) udp.send(reply, clientPort, address, () => {});
      });
    });

    const sockets = new Set<Socket>();
    const tcp = createServer((socket) => {
      if (sockets.size >= maxConnections) {
        socket.destroy();
        return;
      }
      sockets.add(socket);
      socket.on('close', () => sockets.delete(socket));
      serveStream(socket, options);
    });
    scope.defer(
      () =>
        new Promise<void>((resolve) => {
          tcp.close(() => resolve());
          for (const socket of sockets) socket.destroy();
        }),
    );
    await options.network.listen(tcp, { port, host });
    tcp.on('error', (error) => log.warn('DNS over TCP', { error }));
  } catch (error) {
    await scope.close().catch(() => {});
    throw Object.assign(new Error(`can't serve DNS at ${host}:${port}: ${messageOf(error)}`, { cause: error }), {
      code: (error as { code?: unknown }).code,
    });
  }
  return { close: () => scope.close() };
}

function serveStream(socket: Socket, options: DnsListenerOptions): void {
  socket.setTimeout(idleMs, () => socket.destroy());
  socket.on('error', () => {});
  /**
   * The number of unanswered questions. While there are any, no more is read, so that a client can't use much memory.
   */
  let pendingQuestions = 0;
  const split = createStreamSplitter((message) => {
    pendingQuestions++;
    socket.pause();
    void options.respond(message, 'tcp', socket.remoteAddress).then((reply) => {
      pendingQuestions--;
      if (socket.destroyed) return;
      const canWriteMore = !reply || socket.write(frameMessage(reply));
      if (pendingQuestions > 0) return;
      if (canWriteMore) socket.resume();
      else socket.once('drain', () => socket.resume());
    });
  });
  socket.on('data', split);
}
