import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { join, posix } from 'node:path';
import type Docker from 'dockerode';
import { nodeFiles, nodeFilesDirInContainers } from '#protocols/devcluster/node-files';
import { settleAll } from '#support/async/promises';
import { readTextIfExists } from '#support/files/file-io';
import { listTree } from '#support/files/list-tree';
import type { ClusterPlan } from '../../topology/types.ts';
import type { ClusterPaths } from '../paths.ts';
import { containerName, isHost } from './container-specs.ts';
import { packToBuffer, type TarEntry } from './engine/archive.ts';
import { ignoreStatuses, statusOf } from './engine/errors.ts';
import { runToEnd } from './exec.ts';
import { secretsDir } from './reserve.ts';

/** The files that nodes get at each start and by `putSecrets`. They may change without a container being replaced. */
export async function readUnhashedFiles({ secretsDir, folder }: ClusterPaths): Promise<TarEntry[]> {
  return [...(await readSecrets(secretsDir)), ...(await readNodeFiles(folder))];
}

/** The cluster's secrets as files for its nodes. */
export async function readSecrets(folder: string): Promise<TarEntry[]> {
  const entries = await listTree(folder);
  if (entries.length === 0 && !existsSync(folder)) return [];
  const names = entries.filter(({ dirent }) => dirent.isFile()).map(({ path }) => path);
  const files = await Promise.all(
    names.sort().map(async (name) => ({
      path: `${secretsDir}/${name}`,
      content: await readFile(join(folder, name)),
      mode: 0o600,
    })),
  );
  const folders = [posix.dirname(secretsDir), secretsDir].map((path) => ({ path, folder: true as const, mode: 0o700 }));
  return [...folders, ...files];
}

/** The `nodeFiles` that a cluster has, as files for its containers. */
async function readNodeFiles(clusterFolder: string): Promise<TarEntry[]> {
  const files: TarEntry[] = [];
  for (const name of Object.values(nodeFiles)) {
    const text = await readTextIfExists(join(clusterFolder, name));
    if (text) files.push({ path: `${nodeFilesDirInContainers}/${name}`, content: Buffer.from(text), mode: 0o600 });
  }
  return files.length > 0 ? [{ path: nodeFilesDirInContainers, folder: true, mode: 0o700 }, ...files] : [];
}

/** Replaces the secrets in all nodes of a cluster. A node without a container gets them when that is created. */
export async function putSecrets(
  docker: Docker,
  plan: ClusterPlan,
  secrets: readonly TarEntry[],
  removed: readonly string[],
): Promise<void> {
  const archive = await packToBuffer(secrets);
  const hosts = plan.nodes.flatMap(({ units }) => units.filter(isHost));
  const containers = hosts.map((unit) => docker.getContainer(containerName(plan, unit)));
  const replaceIn = async (container: Docker.Container) => {
    await container.putArchive(archive, { path: '/' }).catch((error: unknown) => {
      if (statusOf(error) !== 404) throw error;
      return unpackInside(docker, container.id, archive);
    });
    if (removed.length === 0) return;
    const files = removed.map((name) => `${secretsDir}/${name}`);
    const removal = await container.exec({ Cmd: ['rm', '-f', '--', ...files] });
    await removal.start({ Detach: true });
  };
  // 409: it isn't running, and gets the secrets when it starts.
  await settleAll(containers.map((container) => ignoreStatuses(replaceIn(container), 404, 409)));
}

/** Reaches a running node whose files Docker hides; see engine/container-files.ts. */
async function unpackInside(docker: Docker, container: string, archive: Buffer): Promise<void> {
  const command = ['sh', '-c', `head -c ${archive.length} | tar -xf - -C /`];
  const { code, output } = await runToEnd(docker, container, command, { input: archive });
  if (code !== 0) throw new Error(`The secrets can't be written to ${container}: ${output.trim()}`);
}
