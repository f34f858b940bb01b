// Builds the archives that `docker save` writes.
import { createHash } from 'node:crypto';
import { encodeHeader, endOfArchive, entryTypes, paddingOf } from '#support/tar/header';

/** An object stands for a symbolic link. */
export type ArchiveFiles = Record<string, string | Buffer | { linkName: string }>;

export function packFiles(files: ArchiveFiles): Buffer {
  const blocks = Object.entries(files).flatMap(([name, value]) => {
    if (typeof value === 'object' && 'linkName' in value)
      return encodeHeader({ name, type: entryTypes.symbolicLink, size: 0, ...value });
    const content = Buffer.from(value);
    const size = content.length;
    return [encodeHeader({ name, type: entryTypes.file, size }), content, Buffer.alloc(paddingOf(size))];
  });
  return Buffer.concat([...blocks, endOfArchive]);
}

export const formatManifest = (Layers: string[]): string => JSON.stringify([{ Config: 'config.json', Layers }]);

/** Packs layers in the OCI layout, which both image stores write since Docker 25. */
export function packImage(layers: readonly Buffer[]): Buffer {
  const names = layers.map((layer) => `blobs/sha256/${createHash('sha256').update(layer).digest('hex')}`);
  return packFiles({
    'blobs/sha256/0': JSON.stringify({ history: Array(100).fill({ created_by: 'RUN' }) }),
    ...Object.fromEntries(names.map((name, i) => [name, layers[i]!])),
    'index.json': '{}',
    'manifest.json': formatManifest(names),
    'oci-layout': '{"imageLayoutVersion":"1.0.0"}',
  });
}
