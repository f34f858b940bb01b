import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { promisify } from 'node:util';
import { expect, it, onTestFinished } from 'vitest';
import { createFetchLookup } from '../../../src/embedded/mesos-agent/sandbox/fetch-lookup.ts';

it('lets the fetcher find a blocked name that only /etc/hosts has', async () => {
  const server = createSocket('udp4').bind(0, '127.0.0.1');
  onTestFinished(() => void server.close());
  server.on('message', (query, { port, address }) => {
    // These flags turn the query into a response with NXDOMAIN.
    query.writeUInt16BE(0x8183, 2);
    server.send(query, port, address);
  });
  await once(server, 'listening');
  const lookup = createFetchLookup(['*'], { host: '127.0.0.1', port: server.address().port });
  expect(await promisify(lookup)('localhost', { family: 4 })).toBe('127.0.0.1');
});
