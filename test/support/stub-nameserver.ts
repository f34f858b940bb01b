import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import dnsPacket from 'dns-packet';
import { onTestFinished } from 'vitest';

const serverFailure = 2;

/**
 * Starts a nameserver on TCP that gives every name this address, or else fails.
 * @returns its host and port
 */
export async function startStubNameserver(address: string | undefined): Promise<string> {
  const respond = (query: Buffer) => {
    const { id, questions = [] } = dnsPacket.streamDecode(query);
    const answers = address ? [{ type: 'A' as const, name: questions[0]!.name, data: address }] : [];
    return dnsPacket.streamEncode({ id, type: 'response', flags: address ? 0 : serverFailure, questions, answers });
  };
  const server = createServer((socket) =>
    socket.on('error', () => {}).once('data', (query: Buffer) => socket.end(respond(query))),
  );
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}
