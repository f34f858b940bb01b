import { randomInt } from 'node:crypto';
import { createSocket } from 'node:dgram';
import { isIPv6 } from 'node:net';
import type { Clock } from '../../support/clock.ts';
import { messageOf } from '../../support/errors.ts';
import type { Logger } from '../../support/logger.ts';
import type { Network } from '../../support/network.ts';
import { createStreamSplitter, frameMessage } from './stream.ts';

export type Transport = 'udp' | 'tcp';

export interface Resolver {
  host: string;
  port: number;
}

export interface ForwarderOptions {
  network: Network;
  clock: Clock;
  log: Logger;
  /** The limit for one exchange with one resolver, in milliseconds. */
  timeoutMs: number;
  signal: AbortSignal;
}

/** Asks resolvers one after the other, by the transport of the question. @returns undefined if all fail */
export type Forwarder = (
  message: Buffer,
  resolvers: readonly Resolver[],
  transport: Transport,
) => Promise<Buffer | undefined>;

// Each UDP exchange has its own socket; a burst of questions must not use up all file descriptors.
const maxExchanges = 256;

export function createForwarder(options: ForwarderOptions): Forwarder {
  let running = 0;
  return async (message, resolvers, transport) => {
    if (running >= maxExchanges) return undefined;
    running++;
    try {
      for (const resolver of resolvers) {
        if (options.signal.aborted) return undefined;
        try {
          return await exchange(options, message, resolver, transport);
        } catch (error) {
          options.log.debug('a resolver did not answer', { resolver: resolver.host, error: messageOf(error) });
        }
      }
      return undefined;
    } finally {
      running--;
    }
  };
}

/** Sends one question, with an unpredictable id, to one resolver. */
function exchange(
  options: ForwarderOptions,
  message: Buffer,
  resolver: Resolver,
  transport: Transport,
): Promise<Buffer> {
  const { network, clock, timeoutMs, signal } = options;
  const question = Buffer.from(message);
  const id = randomInt(0x10000);
  question.writeUInt16BE(id, 0);
  return new Promise((resolve, reject) => {
    let close = () => {};
    const settle = (finish: () => void) => {
      cancel();
      signal.removeEventListener('abort', onAbort);
      close();
      finish();
    };
    const fail = (error: Error) => settle(() => reject(error));
    const onAbort = () => fail(new Error('stopping'));
    const onReply = (reply: Buffer) => {
      if (reply.length < 12 || reply.readUInt16BE(0) !== id) return;
      const answer = Buffer.from(reply);
      message.copy(answer, 0, 0, 2);
      settle(() => resolve(answer));
    };
    const cancel = clock.after(timeoutMs, () => fail(new Error(`no answer in ${timeoutMs} ms`)));
    signal.addEventListener('abort', onAbort, { once: true });
    if (transport === 'tcp') {
      const socket = network.connect(resolver.port, resolver.host);
      close = () => socket.destroy();
      socket.on('connect', () => socket.write(frameMessage(question)));
      socket.on('data', createStreamSplitter(onReply));
      socket.on('error', fail);
      socket.on('close', () => fail(new Error('the resolver closed the connection')));
      return;
    }
    if (network.isCut(resolver.port, resolver.host)) return fail(new Error('cut off'));
    const socket = createSocket(isIPv6(resolver.host) ? 'udp6' : 'udp4');
    let open = true;
    close = () => {
      if (open) socket.close();
      open = false;
    };
    socket.on('error', fail);
    socket.on('message', onReply);
    // A connected socket is notified if nobody listens on the port, and only receives answers from this resolver.
    // Errors of connecting, such as a missing route, go to the callback and not to the listener.
    socket.connect(resolver.port, resolver.host, (error?: Error) => {
      if (error) fail(error);
      else if (open) socket.send(question, (error) => error && fail(error));
    });
  });
}
