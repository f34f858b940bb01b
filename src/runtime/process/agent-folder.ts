import { existsSync, readdirSync } from 'node:fs';
import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { defaultAgentFolder } from '#protocols/mesos/agent-folder';
import { systemCode, valueOr } from '#support/errors';
import type { NodePaths } from '../paths.ts';
import type { AgentFolder } from '../types.ts';

/** Finds the default folder of a node's agent, and those that a `work_dir` has put elsewhere in the node's folder. */
export function findAgentFolders({ folder, dataDir }: NodePaths): string[] {
  return [...new Set([defaultAgentFolder(dataDir), ...searchAgentFolders(folder)])];
}

/** These folders of an agent may be large, and their files belong to tasks. */
const taskFolderNames = ['slaves', 'volumes', 'trash', 'staged', 'clones'];

function searchAgentFolders(folder: string): string[] {
  const isAgentFolder = hasVolumes(folder) || existsSync(join(folder, 'meta'));
  const below = valueOr(() => readdirSync(folder, { withFileTypes: true }), []).flatMap((entry) => {
    const path = join(folder, entry.name);
    const isSearched = entry.isDirectory() && !(isAgentFolder && taskFolderNames.includes(entry.name));
    return isSearched ? searchAgentFolders(path) : [path].filter(hasVolumes);
  });
  return hasVolumes(folder) ? [folder, ...below] : below;
}

const hasVolumes = (folder: string): boolean => existsSync(join(folder, 'volumes/roles'));

export function openLocalFolder(agentDir: string): AgentFolder {
  const listFolder = async (path: string) => (await readdir(join(agentDir, path)).catch(ignoreMissing)) ?? [];
  return {
    readFile: (path) => readFile(join(agentDir, path)).catch(ignoreMissing),
    listFolder,
    hasFiles: async (path) => (await listFolder(path)).length > 0,
    close: async () => {},
  };
}

function ignoreMissing(error: unknown): undefined {
  if (systemCode(error) !== 'ENOENT') throw error;
}
