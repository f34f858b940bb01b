import { addAbortSignal, type Readable } from 'node:stream';
import type Docker from 'dockerode';
import { createByteReader, readTarEntry } from '../../support/tar/entries.ts';
import { paddingOf } from '../../support/tar/header.ts';
import type { NodeData, NodeFileRequest } from '../types.ts';
import { readFirstFile } from './engine/archive.ts';
import { mountNodeVolume } from './node-files.ts';

/** Reads a node's volume through the engine's archives. @returns undefined if the volume is gone */
export async function openVolumeData(
  docker: Docker,
  request: Pick<NodeFileRequest, 'cluster' | 'node'>,
  image: string,
  signal: AbortSignal,
): Promise<NodeData | undefined> {
  const volume = await mountNodeVolume(docker, request, image);
  if (!volume) return undefined;
  // As with `docker cp`, a final `/.` selects the folder's content.
  const fetchContent = async (path: string) => {
    signal.throwIfAborted();
    const archive = await volume.fetchArchive(`${path}/.`);
    return archive && addAbortSignal(signal, archive as Readable);
  };
  return {
    readFile: (path) => volume.fetchArchive(path).then((archive) => archive && readFirstFile(archive)),
    listFolder: async (path) => listTopNames(await fetchContent(path), Number.POSITIVE_INFINITY),
    hasFiles: async (path) => (await listTopNames(await fetchContent(path), 1)).length > 0,
    async *packFolder(path) {
      const archive = await fetchContent(path);
      if (!archive) throw new Error(`${request.node} has no folder ${path}`);
      yield* archive;
    },
    close: volume.close,
  };
}

async function listTopNames(archive: Readable | undefined, limit: number): Promise<string[]> {
  if (!archive) return [];
  const names = new Set<string>();
  const reader = createByteReader(archive[Symbol.asyncIterator]());
  try {
    for (let entry = await readTarEntry(reader); entry; entry = await readTarEntry(reader)) {
      const name = entry.name.split('/').find((step) => step !== '' && step !== '.');
      if (name !== undefined && names.add(name).size >= limit) break;
      for await (const _ of reader.stream(entry.size + paddingOf(entry.size)));
    }
    return [...names];
  } finally {
    archive.destroy();
  }
}
