import { readdirSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { DevclusterError, valueOr } from '#support/errors';
import { folderContains } from '#support/files/links';
import { removeTree } from '#support/files/remove-tree';
import { signalProcess } from '#support/processes/process';
import { fileError, removeIfEmpty } from '../allocation/file-error.ts';
import { releaseAllocation } from '../allocation/reserve.ts';
import type { ClusterPaths, NodePaths } from '../paths.ts';
import { findAgentFolders } from './agent-folder.ts';
import { readHostState } from './hosts.ts';
import { endTasks, findAllBelow, killAll, recordedTasks } from './processes.ts';

/**
 * Removes everything of a cluster that the `process` runtime created, in any state; it isn't an error if there is
 * nothing.
 * @throws DevclusterError unexpected, when a process can't be ended, or missing, when a folder can't be removed
 */
export async function removeCluster(
  root: string,
  paths: ClusterPaths,
  options: { keepData: boolean; graceMs?: number | undefined; claimsFolder: string | undefined },
): Promise<void> {
  const nodes = nodeNames(paths).map((name) => paths.node(name));
  const records = nodes.flatMap((node) => readHostState(node).record ?? []);
  // All hosts are killed first and at once, so that none restarts what another loses.
  for (const record of records) signalProcess(record, 'SIGKILL');
  const dataDirs = nodes.map((node) => node.dataDir);
  if (options.graceMs) await endTasks(dataDirs, options.graceMs);
  const survivors = await killAll(
    async (round) => {
      // Processes that can only be found by their records are rare; search for them when the others have ended.
      const tasks = round === 0 ? [] : await recordedTasks(dataDirs);
      return findAllBelow(paths.folder, [...records, ...tasks]);
    },
    { leastRounds: 2 },
  );
  if (survivors.length > 0) {
    const pids = survivors.map(({ pid }) => pid);
    throw new DevclusterError('unexpected', 'PROCESSES_LEFT', `These processes can't be ended: ${pids.join(', ')}`, {
      hint: 'Stop them as the user they belong to, then run the same command again.',
      details: { pids },
    });
  }
  const sockets = new Set([...records, ...nodes].map(({ controlSocket }) => controlSocket));
  try {
    await Promise.all(nodes.flatMap((node) => (options.keepData ? removeButData(node) : removeTree(node.folder))));
    await removeTree(options.keepData ? paths.partitionsFile : paths.folder);
    for (const socket of sockets) {
      await rm(socket, { force: true });
      if (!socket.startsWith(paths.folder)) removeIfEmpty(dirname(socket));
    }
  } catch (error) {
    throw fileError(error, paths.folder);
  }
  removeIfEmpty(root);
  // A cluster with kept data keeps its ports and addresses: an agent can't return with other task ports.
  if (!options.keepData) releaseAllocation(paths, options.claimsFolder);
}

/** The names of all nodes with a folder; invalid ones are removed with the whole cluster. */
function nodeNames(paths: ClusterPaths): string[] {
  return valueOr(() => readdirSync(paths.nodesDir).filter((name) => /^[A-Za-z0-9][A-Za-z0-9._-]*$/.test(name)), []);
}

async function removeButData(node: NodePaths): Promise<void> {
  const names = valueOr(() => readdirSync(node.folder), undefined);
  if (!names) return;
  const kept = [node.dataDir, ...findAgentFolders(node)];
  await Promise.all(
    names
      .map((name) => join(node.folder, name))
      .filter((path) => !kept.some((each) => folderContains(path, each) || folderContains(each, path)))
      .map(removeTree),
  );
  removeIfEmpty(node.folder);
}
