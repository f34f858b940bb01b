/** Forwards queries for names outside the cluster's domain to other resolvers. */
import { randomInt } from 'node:crypto';
import { createSocket } from 'node:dgram';
import { isIP } from 'node:net';
import { messageOf } from '#support/errors';
import type { Logger } from '#support/logging/logger';
import type { Network } from '#support/net/network';
import type { ServerAddress } from '#support/net/server-address';
import type { Clock } from '#support/time/clock';
import { readResponseCode } from './packet.ts';
import { createStreamSplitter, frameMessage } from './stream.ts';

export type DnsTransport = 'udp' | 'tcp';

export interface DnsForwarderOptions {
  network: Network;
  clock: Clock;
  log: Logger;
  /** The limit for one exchange with one resolver, in milliseconds. */
  timeoutMs: number;
  /** If set, a query over UDP is sent again this often, since identical queries share its fate. */
  resendMs?: number | undefined;
  signal: AbortSignal;
}

/**
 * Forwards a query to the resolvers in their order, over the transport that the client used.
 * @returns undefined if none replies
 */
export type DnsForwarder = (
  message: Buffer,
  resolvers: readonly ServerAddress[],
  transport: DnsTransport,
) => Promise<Buffer | undefined>;

// Each exchange has its own socket; a burst of questions must not use up all file descriptors.
const maxConcurrentQueries = 256;

/**
 * After this fraction of the timeout, the next resolver is queried too. Clients wait about as long as the whole
 * timeout, so otherwise they would never get a response if the first resolver is unresponsive.
 */
const nextResolverFraction = 0.4;

/** SERVFAIL, NOTIMP and REFUSED, after which the system's resolver also tries the next server. */
const failureCodes = [2, 4, 5];

/**
 * Identical queries share one reply. This also ends a forwarding loop: a query that comes back waits for itself, until
 * the timeout or another resolver's reply.
 */
export function createDnsForwarder(options: DnsForwarderOptions): DnsForwarder {
  const pending = new Map<string, Promise<Buffer | undefined>>();
  let activeQueries = 0;
  return async (message, resolvers, transport) => {
    if (activeQueries >= maxConcurrentQueries || options.signal.aborted) return undefined;
    // A message's first two bytes are its id. The key leaves the id out, and each client gets its own id in the reply.
    const key = JSON.stringify([transport, resolvers, message.toString('latin1', 2)]);
    const pendingReply =
      pending.get(key) ?? queryInOrder(options, message, resolvers, transport).finally(() => pending.delete(key));
    pending.set(key, pendingReply);
    activeQueries++;
    const reply = await pendingReply;
    activeQueries--;
    return reply && Buffer.concat([message.subarray(0, 2), reply.subarray(2)]);
  };
}

/** Never rejects. @returns the first answer, or else the last reply that reports a failure */
function queryInOrder(
  options: DnsForwarderOptions,
  message: Buffer,
  resolvers: readonly ServerAddress[],
  transport: DnsTransport,
): Promise<Buffer | undefined> {
  const { clock, log, signal, timeoutMs } = options;
  const untriedResolvers = [...resolvers];
  const abortExchanges = new AbortController();
  let pendingExchanges = 0;
  let lastFailureReply: Buffer | undefined;
  let cancelNext = () => {};
  return new Promise((resolve) => {
    const stop = () => finish(undefined);
    const finish = (reply: Buffer | undefined) => {
      cancelNext();
      signal.removeEventListener('abort', stop);
      abortExchanges.abort();
      resolve(reply);
    };
    const queryResolver = async (resolver: ServerAddress) => {
      pendingExchanges++;
      const reply = await exchange({ ...options, signal: abortExchanges.signal }, message, resolver, transport).catch(
        (error) => {
          if (!abortExchanges.signal.aborted)
            log.debug('a resolver did not answer', { resolver: resolver.host, error: messageOf(error) });
          return undefined;
        },
      );
      pendingExchanges--;
      if (reply && !failureCodes.includes(readResponseCode(reply))) return finish(reply);
      lastFailureReply = reply ?? lastFailureReply;
      if (!abortExchanges.signal.aborted) queryNextResolver();
    };
    const queryNextResolver = () => {
      cancelNext();
      const resolver = untriedResolvers.shift();
      if (untriedResolvers.length > 0) cancelNext = clock.after(timeoutMs * nextResolverFraction, queryNextResolver);
      if (resolver) void queryResolver(resolver);
      else if (pendingExchanges === 0) finish(lastFailureReply);
    };
    signal.addEventListener('abort', stop, { once: true });
    queryNextResolver();
  });
}

/** Sends one question, with an unpredictable id, to one resolver. */
function exchange(
  options: DnsForwarderOptions,
  message: Buffer,
  resolver: ServerAddress,
  transport: DnsTransport,
): Promise<Buffer> {
  const { network, clock, timeoutMs, signal } = options;
  const question = Buffer.from(message);
  const id = randomInt(0x10000);
  question.writeUInt16BE(id, 0);
  return new Promise((resolve, reject) => {
    let close = () => {};
    const settle = (finish: () => void) => {
      cancelTimeout();
      signal.removeEventListener('abort', onAbort);
      close();
      finish();
    };
    const fail = (error: Error) => settle(() => reject(error));
    const onAbort = () => fail(new Error('stopping'));
    const onReply = (reply: Buffer) => {
      if (reply.length >= 12 && reply.readUInt16BE(0) === id) settle(() => resolve(reply));
    };
    const cancelTimeout = clock.after(timeoutMs, () => fail(new Error(`no answer in ${Math.round(timeoutMs)} ms`)));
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
    // UDP doesn't go through `network.connect`, so a simulated partition has to be checked here.
    if (network.isCut(resolver.port, resolver.host)) return fail(new Error('cut off'));
    const socket = createSocket(isIP(resolver.host) === 6 ? 'udp6' : 'udp4');
    let isSocketOpen = true;
    const send = () => isSocketOpen && socket.send(question, (error) => error && fail(error));
    let cancelResending = () => {};
    close = () => {
      cancelResending();
      if (isSocketOpen) socket.close();
      isSocketOpen = false;
    };
    socket.on('error', fail);
    socket.on('message', onReply);
    // A connected socket is notified if nobody listens on the port, and only receives answers from this resolver.
    // Errors of connecting, such as a missing route, go to the callback and not to the listener.
    socket.connect(resolver.port, resolver.host, (error?: Error) => {
      if (error) return fail(error);
      if (isSocketOpen && options.resendMs) cancelResending = clock.every(options.resendMs, send);
      send();
    });
  });
}
