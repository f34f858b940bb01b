import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { expect, it, onTestFinished } from 'vitest';
import { MemorySocket } from '#test/support/memory-socket';
import { spliceSockets } from '../../../src/net/splice.ts';

/** Returns both ends of a new connection. */
async function connectPair(): Promise<[Socket, Socket]> {
  const server = createServer({ allowHalfOpen: true }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const near = connect({ host: '127.0.0.1', port: (server.address() as AddressInfo).port, allowHalfOpen: true });
  const [[far]] = await Promise.all([once(server, 'connection'), once(near, 'connect')]);
  onTestFinished(() => {
    near.destroy();
    far.destroy();
    server.close();
  });
  return [near, far];
}

async function connectThroughSplice() {
  const [[client, accepted], [upstream, server]] = await Promise.all([connectPair(), connectPair()]);
  await spliceSockets(accepted, Promise.resolve(upstream));
  return { client, server };
}

const waitForError = async (socket: Socket) => (await once(socket.resume(), 'error'))[0].code;

async function readToEnd(socket: Socket): Promise<string> {
  let text = '';
  socket.on('data', (data) => (text += data));
  await once(socket, 'end');
  return text;
}

it('passes a response to a client that has closed its side', async () => {
  const { client, server } = await connectThroughSplice();
  client.end('request');
  expect(await readToEnd(server)).toBe('request');
  server.end('response');
  expect(await readToEnd(client)).toBe('response');
});

it.each([
  ['client', 'server'],
  ['server', 'client'],
] as const)('passes a reset from the %s to the %s', async (from, to) => {
  const ends = await connectThroughSplice();
  ends[from].resetAndDestroy();
  expect(await waitForError(ends[to])).toBe('ECONNRESET');
});

it("resets the client if the other connection can't be opened", async () => {
  const [client, accepted] = await connectPair();
  const error = waitForError(client);
  await spliceSockets(accepted, Promise.reject(new Error('refused')));
  expect(await error).toBe('ECONNRESET');
});

it('resets the server if the client has gone while the connection was opened', async () => {
  const [[, accepted], [upstream, server]] = await Promise.all([connectPair(), connectPair()]);
  await once(accepted.destroy(), 'close');
  const error = waitForError(server);
  await spliceSockets(accepted, upstream);
  expect(await error).toBe('ECONNRESET');
});

it('survives an error of the client while the other connection is opened', async () => {
  const [client, upstream, opening] = [new MemorySocket(), new MemorySocket(), Promise.withResolvers<Socket>()];
  const spliced = spliceSockets(client.socket, opening.promise);
  await client.fail('ECONNRESET');
  opening.resolve(upstream.socket);
  await spliced;
  expect(upstream.wasReset).toBe(true);
});

it.each([
  ['passes on a reset that follows the end of one direction', false],
  ['resets nothing after both directions have ended', true],
])('%s', async (_, isOrderly) => {
  const [client, upstream] = [new MemorySocket(), new MemorySocket()];
  await spliceSockets(client.socket, upstream.socket);
  await client.receive(null);
  await (isOrderly ? upstream.receive(null) : client.fail('ECONNRESET'));
  expect([upstream.destroyed, upstream.wasReset]).toEqual([true, !isOrderly]);
});
