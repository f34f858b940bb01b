import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { PassThrough, Readable } from 'node:stream';
import { expect, test } from 'vitest';
import { joinChunks, joinedBytes } from '../../../src/async/join-chunks.ts';

const readChunks = (source: AsyncIterable<Buffer>): Promise<Buffer[]> => Readable.from(joinChunks(source)).toArray();

test.each([
  { sizes: [], joined: [] },
  { sizes: [1, 2], joined: [3] },
  { sizes: [joinedBytes - 1, 1], joined: [joinedBytes] },
  { sizes: [1, joinedBytes, joinedBytes, 5], joined: [joinedBytes + 1, joinedBytes, 5] },
])('joins chunks of $sizes bytes in their order', async ({ sizes, joined }) => {
  const parts = sizes.map((size) => randomBytes(size));
  const chunks = await readChunks(Readable.from(parts));
  expect(chunks.map(({ length }) => length)).toEqual(joined);
  expect(Buffer.concat(chunks).equals(Buffer.concat(parts))).toBe(true);
});

test('throws the error of a source that fails after its last chunk', async () => {
  const error = new Error('the checksum is wrong');
  async function* read() {
    yield Buffer.from('rows');
    throw error;
  }
  await expect(readChunks(read())).rejects.toBe(error);
});

test('closes the source when the reader stops early', async () => {
  const source = new PassThrough();
  const closing = once(source, 'close').catch(() => {});
  source.write(Buffer.alloc(joinedBytes));
  for await (const _ of joinChunks(source)) break;
  await closing;
  expect(source.destroyed).toBe(true);
});
