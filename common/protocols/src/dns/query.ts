/** A minimal DNS client, for querying one particular server, such as a node's Mesos-DNS. */
import { randomInt } from 'node:crypto';
import { createSocket } from 'node:dgram';
import { isIP } from 'node:net';
import type { Answer, RecordType } from 'dns-packet';
import { DevclusterError, valueOr } from '#support/errors';
import { connectToServer } from '#support/net/known-servers';
import type { ServerAddress } from '#support/net/server-address';
import { nameStatusCommand } from '#support/wording';

export interface DnsReply {
  /** `NOERROR`, `NXDOMAIN`, … */
  rcode: string;
  answers: Answer[];
  additionals: Answer[];
  authorities: Answer[];
}

interface QueryOptions {
  transport?: 'tcp' | 'udp';
  /** The code of an EDNS option without data. */
  optionCode?: number;
  timeoutMs?: number;
  signal?: AbortSignal | undefined;
}

interface Listeners {
  onMessage(message: Buffer): void;
  onError(cause?: unknown): void;
}

/**
 * Sends one question to one server, by default over TCP.
 * @throws DevclusterError `timeout` / DNS_NO_ANSWER
 */
export async function queryDns(
  server: ServerAddress,
  { name, type }: { name: string; type: RecordType },
  { transport = 'tcp', timeoutMs = 2000, signal, optionCode }: QueryOptions = {},
): Promise<DnsReply> {
  const { decode, encode, RECURSION_DESIRED } = (await import('dns-packet')).default;
  signal?.throwIfAborted();
  const id = randomInt(0x10000);
  // The types of dns-packet only know the standard options.
  const edns = { type: 'OPT', name: '.', udpPayloadSize: 1232, options: [{ code: optionCode, data: Buffer.alloc(0) }] };
  const additionals = optionCode === undefined ? [] : [edns as unknown as Answer];
  const query = encode({ type: 'query', id, flags: RECURSION_DESIRED, questions: [{ type, name }], additionals });
  const { promise, resolve, reject } = Promise.withResolvers<DnsReply>();
  const onError = (cause?: unknown) => {
    const message = `No DNS answer from ${server.host}:${server.port} for ${name} ${type}`;
    const hint = `See ${nameStatusCommand()} for the state of mesos-dns.`;
    reject(new DevclusterError('timeout', 'DNS_NO_ANSWER', message, { cause, hint }));
  };
  const onMessage = (message: Buffer) => {
    const packet = valueOr(() => decode(message), undefined);
    if (packet?.id !== id) return;
    const { rcode, answers = [], additionals = [], authorities = [] } = packet as typeof packet & { rcode: string };
    resolve({ rcode, answers, additionals, authorities });
  };
  const close = (transport === 'tcp' ? sendOverTcp : sendOverUdp)(server, query, { onMessage, onError });
  const timer = setTimeout(onError, timeoutMs);
  signal?.addEventListener('abort', onError);
  try {
    return await promise;
  } finally {
    signal?.removeEventListener('abort', onError);
    clearTimeout(timer);
    close();
  }
}

/** Over TCP, two bytes with its length precede each message. Source: RFC 1035, section 4.2.2. */
function sendOverTcp(server: ServerAddress, query: Buffer, { onMessage, onError }: Listeners): () => void {
  const socket = connectToServer(server);
  let received = Buffer.alloc(0);
  socket.on('data', (chunk: Buffer) => {
    received = Buffer.concat([received, chunk]);
    if (received.length >= 2 && received.length >= 2 + received.readUInt16BE(0)) onMessage(received.subarray(2));
  });
  socket.on('error', onError).on('end', onError);
  socket.write(Buffer.concat([Buffer.from([query.length >> 8, query.length & 0xff]), query]));
  return () => socket.destroy();
}

function sendOverUdp({ host, port }: ServerAddress, query: Buffer, { onMessage, onError }: Listeners): () => void {
  const socket = createSocket(isIP(host) === 6 ? 'udp6' : 'udp4');
  let isOpen = true;
  socket.on('message', onMessage).on('error', onError);
  // A connected socket reports a closed port at once, instead of after the time limit.
  socket.connect(port, host, (error?: Error) => {
    if (error) onError(error);
    else if (isOpen) socket.send(query, (error) => error && onError(error));
  });
  return () => {
    isOpen = false;
    socket.close();
  };
}
