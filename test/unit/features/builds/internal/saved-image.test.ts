import { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { gzipSync, zstdCompressSync } from 'node:zlib';
import { expect, it } from 'vitest';
import { visitLayerFiles } from '../../../../../src/features/builds/internal/saved-image.ts';
import { formatManifest, packFiles, packImage } from '../saved-archive.ts';

const first = packFiles({ skipped: 'x'.repeat(300_000), 'app/.env': 'A=1', link: { linkName: 'app/.env' } });
const second = packFiles({ 'app/.wh..env': '', main: 'code' });

async function listFiles(archive: Buffer, chunkBytes = 700): Promise<string[]> {
  const chunks = Array.from({ length: Math.ceil(archive.length / chunkBytes) }, (_, i) =>
    archive.subarray(i * chunkBytes, (i + 1) * chunkBytes),
  );
  const files: string[] = [];
  await visitLayerFiles(Readable.from(chunks), async ({ name }, content) => {
    if (name !== 'skipped') files.push(`${name}: ${await text(content)}`);
  });
  return files;
}

const archiveOfDocker24 = packFiles({
  'a/VERSION': '1.0',
  'a/json': '{}',
  'a/layer.tar': first,
  'b/layer.tar': { linkName: '../c/layer.tar' },
  'c/layer.tar': second,
  'config.json': '{}',
  'manifest.json': formatManifest(['a/layer.tar', 'c/layer.tar', 'b/layer.tar']),
});

it.each([
  ['the classic store', packImage([first, second])],
  ['the classic store before Docker 25', archiveOfDocker24],
  ["containerd's store", packImage([gzipSync(first), gzipSync(second)])],
  ['zstd', packImage([zstdCompressSync(first), zstdCompressSync(second)])],
  [
    'zstd in several frames',
    packImage([
      Buffer.concat([first.subarray(0, 512), first.subarray(512)].map((part) => zstdCompressSync(part))),
      second,
    ]),
  ],
  ['empty layers', packImage([packFiles({}), first, gzipSync(''), Buffer.alloc(0), second])],
  ['a layer without an end', packImage([first, gzipSync(second.subarray(0, 1024 + 'code'.length))])],
])('reads the files of all layers: %s', async (_, archive) => {
  for (const chunkBytes of [700, archive.length])
    expect(await listFiles(archive, chunkBytes)).toEqual(['app/.env: A=1', 'app/.wh..env: ', 'main: code']);
});

it.each([
  ['no manifest', packFiles({ layer: first }), 'no manifest'],
  ['a missing layer', packFiles({ 'manifest.json': formatManifest(['absent']) }), 'layer absent is missing'],
  ['an unknown compression', packImage([Buffer.from('BZh9'.repeat(200))]), 'unknown format'],
  ['a cut layer', packImage([gzipSync(first).subarray(0, 200)]), 'unexpected end'],
  ['a cut zstd layer', packImage([zstdCompressSync(second).subarray(0, 60)]), 'unexpected end'],
  ['a compressed layer that is no archive', packImage([gzipSync('x'.repeat(600))]), 'invalid header'],
  ['an early end', packImage([first]).subarray(0, 10_000), 'incomplete'],
])('rejects an archive with %s', async (_, archive, message) => {
  await expect(listFiles(archive)).rejects.toThrow(message);
});
