import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import { systemCode } from '../../support/errors.ts';
import { packWithTar } from '../../support/tar/pack.ts';
import type { NodeData } from '../types.ts';

/** @param searchPath the PATH in which `tar` is found */
export function openLocalNodeData(dataDir: string, searchPath: string, signal: AbortSignal): NodeData {
  const listFolder = async (path: string) => (await readdir(join(dataDir, path)).catch(ignoreMissing)) ?? [];
  return {
    readFile: (path) => readFile(join(dataDir, path)).catch(ignoreMissing),
    listFolder,
    hasFiles: async (path) => (await listFolder(path)).length > 0,
    async *packFolder(path) {
      const output = new PassThrough();
      const packing = packWithTar(join(dataDir, path), output, { searchPath, signal }).then(
        () => output.end(),
        (error: Error) => output.destroy(error),
      );
      try {
        yield* output;
      } finally {
        await packing;
      }
    },
    close: async () => {},
  };
}

function ignoreMissing(error: unknown): undefined {
  if (systemCode(error) !== 'ENOENT') throw error;
}
