import { Readable } from 'node:stream';
import { describe, expect, it } from 'vitest';
import { readFirstFile } from '#support/tar/entries';
import { packToBuffer } from '../../../../../src/runtime/docker/engine/archive.ts';

describe('the first file of an archive', () => {
  it('is the packed one', async () => {
    const archive = await packToBuffer([{ path: '/run/status.json', content: Buffer.from('{}') }]);
    expect((await readFirstFile(Readable.from([archive])))?.toString()).toBe('{}');
  });

  it('is refused if the archive is incomplete', async () => {
    const archive = await packToBuffer([{ path: '/status.json', content: Buffer.alloc(3000, 'x') }]);
    await expect(readFirstFile(Readable.from([archive.subarray(0, 1500)]))).rejects.toThrow('it is incomplete');
  });

  it('is read only up to a limit, and its stream is closed', async () => {
    const archive = await packToBuffer([{ path: `/${'long'.repeat(80)}`, content: Buffer.alloc(3000, 'x') }]);
    const stream = Readable.from([archive.subarray(0, 2000), archive.subarray(2000)]);
    expect((await readFirstFile(stream, 4))?.toString()).toBe('xxxx');
    expect(stream.destroyed).toBe(true);
  });

  it('is undefined if the archive is empty', async () => {
    expect(await readFirstFile(Readable.from([await packToBuffer([])]))).toBeUndefined();
  });
});
