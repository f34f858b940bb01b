import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { Readable, type Writable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { expect, onTestFinished, test } from 'vitest';
import { httpStream } from '../../../src/http/client.ts';
import { readAndFreeChunks, writeAndFreeChunks } from '../../../src/http/free-chunks.ts';

async function serve(respond: (response: ServerResponse) => unknown): Promise<string> {
  const server = createServer((_, response) => respond(response)).listen(0, '127.0.0.1');
  onTestFinished(() => server.close().closeAllConnections());
  await once(server, 'listening');
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

const produce = (chunks: Iterable<Buffer>) => (output: Writable) =>
  pipeline(Readable.from(chunks), output, { end: false });

test('delivers every byte, and frees the chunks at both ends', async () => {
  const sent = Array.from({ length: 100 }, (_, i) => randomBytes(i % 3 ? 65_536 : 7));
  const content = Buffer.concat(sent);
  const url = await serve((response) => writeAndFreeChunks(response, produce(sent)).then(() => response.end()));
  const received: Buffer[] = [];
  const copies: Buffer[] = [];
  for await (const chunk of readAndFreeChunks(await httpStream(url))) {
    received.push(chunk);
    copies.push(Buffer.from(chunk));
  }
  expect(Buffer.concat(copies).equals(content)).toBe(true);
  expect([...sent, ...received].filter(({ length }) => length > 0)).toEqual([]);
});

test('leaves a chunk alone that shares its memory', async () => {
  const whole = Buffer.alloc(8, 'a');
  const halves = [whole.subarray(0, 4), whole.subarray(4)];
  const url = await serve((response) => writeAndFreeChunks(response, produce(halves)).then(() => response.end()));
  expect((await Array.fromAsync(readAndFreeChunks(await httpStream(url)), String)).join('')).toBe('aaaaaaaa');
  expect(String(whole)).toBe('aaaaaaaa');
});

test('stops the producer when the client leaves', async () => {
  const outcome = Promise.withResolvers<void>();
  function* generateForever() {
    for (;;) yield Buffer.alloc(65_536);
  }
  const url = await serve((response) => outcome.resolve(writeAndFreeChunks(response, produce(generateForever()))));
  for await (const _ of readAndFreeChunks(await httpStream(url))) break;
  await expect(outcome.promise).rejects.toThrow();
});

test('fails if the body is cut off', async () => {
  const url = await serve((response) => response.write('part', () => response.destroy()));
  await expect(Array.fromAsync(readAndFreeChunks(await httpStream(url)))).rejects.toThrow();
});
