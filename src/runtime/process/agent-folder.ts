import { existsSync, readdirSync } from 'node:fs';
import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import { defaultAgentFolder } from '#protocols/mesos/agent-folder';
import { systemCode, valueOr } from '#support/errors';
import { measureFolders } from '#support/files/large-folders';
import { packWithTar } from '#support/tar/pack';
import type { NodePaths } from '../paths.ts';
import type { AgentFolder } from '../types.ts';

/** Finds the default folder of a node's agent, and those that a `work_dir` has put anywhere else in the node's folder. */
export function findAgentFolders({ folder, dataDir }: NodePaths): string[] {
  const defaultFolder = defaultAgentFolder(dataDir);
  const search = (parent: string): string[] =>
    valueOr(() => readdirSync(parent, { withFileTypes: true }), []).flatMap((entry) => {
      const path = join(parent, entry.name);
      if (existsSync(join(path, 'volumes/roles'))) return path;
      // An agent's sandboxes may be large, and their files belong to tasks.
      return entry.isDirectory() && entry.name !== 'slaves' ? search(path) : [];
    });
  return [...new Set([defaultFolder, ...search(folder)])];
}

/** @param searchPath the PATH in which `tar` is found */
export function openLocalFolder(agentDir: string, signal: AbortSignal, searchPath = '/usr/bin:/bin'): AgentFolder {
  const listFolder = async (path: string) => (await readdir(join(agentDir, path)).catch(ignoreMissing)) ?? [];
  return {
    readFile: (path) => readFile(join(agentDir, path)).catch(ignoreMissing),
    listFolder,
    hasFiles: async (path) => (await listFolder(path)).length > 0,
    measureFolder: async (path) => (await measureFolders([join(agentDir, path)], signal)).get(join(agentDir, path)),
    async *packFolder(path) {
      const output = new PassThrough();
      const packing = packWithTar(join(agentDir, path), output, { searchPath, signal }).then(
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
