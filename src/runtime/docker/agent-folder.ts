import { addAbortSignal, type Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import type Docker from 'dockerode';
import { createDemultiplexer } from '#protocols/docker/output';
import { formatDockerEnv } from '#protocols/docker/request';
import { defaultAgentFolder } from '#protocols/mesos/agent-folder';
import { settleAll } from '#support/async/promises';
import { createByteReader, readFirstFile, readTarEntry } from '#support/tar/entries';
import { paddingOf } from '#support/tar/header';
import { findUnmigratedContainer } from '../../compatibility/agent-folder.ts';
import { agentVolumeName, labels, volumeName } from '../../components/docker-names.ts';
import { hasMovedUpstreamAgent, isAgentInNodeData } from '../../topology/services.ts';
import type { ClusterPlan, NodePlan } from '../../topology/types.ts';
import type { AgentFolder } from '../types.ts';
import { openAgentStorage } from './agent-volume.ts';
import { listClusterContainers } from './cluster-containers.ts';
import { type ArchiveFetcher, createArchiveFetcher, HiddenFilesError } from './engine/container-files.ts';
import { ignoreStatuses } from './engine/errors.ts';
import { toolFolders } from './images/machine-tools.ts';
import { containersOfNode } from './lifecycle.ts';
import { createVolumeReader } from './node-files.ts';

interface FolderRequest {
  /** The folder of the cluster's record. */
  folder: string;
  plan: ClusterPlan;
  node: NodePlan;
  /** Provides the nodes' image, for a node that has no container. */
  ensureImage(): Promise<string>;
  signal: AbortSignal;
}

/** Says where an agent's folder lies in a container. */
interface FolderLocation {
  node: Pick<NodePlan, 'name' | 'agentDir'>;
  signal: AbortSignal;
}

interface VolumeRequest extends FolderLocation {
  cluster: string;
  mount: { image: string; volume: string; path: string };
  /** The id of a container that has the same mount. */
  hostId?: string | undefined;
}

/**
 * Small questions go to the engine's archives of the node's container, which needn't run. Those archives can only list a
 * folder by sending all of it, so `ls` runs in a container of its own.
 */
export async function openDockerFolder(docker: Docker, request: FolderRequest): Promise<AgentFolder> {
  const { plan, node, signal } = request;
  const isMoved = !isAgentInNodeData(node);
  // An upstream agent then mounts folders of the daemon's machine into its tasks.
  if (hasMovedUpstreamAgent(node)) throw new Error(`its work_dir ${node.agentDir} lies outside the node's volume`);
  const unmigrated = await findUnmigratedContainer(openAgentStorage(docker, request, node));
  if (unmigrated) return openArchives(createArchiveFetcher(docker.getContainer(unmigrated.id)), request);
  const { volume, path } = isMoved
    ? { volume: agentVolumeName(plan.name, node.name, node.agentDir), path: node.agentDir }
    : { volume: volumeName(plan.name, node.name), path: node.allocation.dataDir };
  // The host's container isn't certain to mount the volume of a moved folder.
  const host = isMoved ? undefined : (await containersOfNode(docker, plan, node)).units.find(({ isHost }) => isHost);
  if (!host && !(await ignoreStatuses(docker.getVolume(volume).inspect(), 404)))
    return openArchives(async () => undefined, request);

  const mount = { image: host?.image ?? (await request.ensureImage()), volume, path };
  return openVolumeFolder(docker, { cluster: plan.name, node, mount, hostId: host?.id, signal });
}

/** Finds the nodes' volumes by their labels, and calls `read` with the agent's folder in each. */
export async function readAgentVolumes<T>(
  docker: Docker,
  request: Pick<FolderRequest, 'ensureImage' | 'signal'> & {
    cluster: string;
    folder: string;
    isSelected(node: string, volume: string): boolean;
  },
  read: (node: string, folder: AgentFolder) => Promise<T>,
): Promise<T[]> {
  const { cluster, signal } = request;
  const label = [`${labels.cluster}=${cluster}`, `${labels.folder}=${request.folder}`, labels.node];
  const listed = (await docker.listVolumes({ filters: { label } })).Volumes ?? [];
  const volumes = listed.filter(({ Name, Labels }) => request.isSelected(Labels[labels.node] ?? '', Name));
  if (volumes.length === 0) return [];
  const host = (await listClusterContainers(docker, cluster)).find(({ isHost }) => isHost);
  const image = host?.image ?? (await request.ensureImage());
  const readVolume = async ({ Name: volume, Labels, Mountpoint: path }: Docker.VolumeInspectInfo) => {
    const name = Labels[labels.node] ?? '';
    // A node's further volume is an agent's folder that `work_dir` has moved.
    const node = { name, agentDir: volume === volumeName(cluster, name) ? defaultAgentFolder(path) : path };
    const folder = await openVolumeFolder(docker, { cluster, node, mount: { image, volume, path }, signal });
    return read(name, folder).finally(folder.close);
  };
  return settleAll(volumes.map(readVolume));
}

async function openVolumeFolder(docker: Docker, request: VolumeRequest): Promise<AgentFolder> {
  const { cluster, node, mount, hostId, signal } = request;
  let reader: Promise<Docker.Container> | undefined;
  let started: Promise<unknown> | undefined;
  const ensureReader = () => (reader ??= createVolumeReader(docker, cluster, mount));
  const startReader = () => (started ??= ensureReader().then((container) => container.start()));
  async function* runInReader(command: string[]): AsyncGenerator<Buffer> {
    signal.throwIfAborted();
    await startReader();
    yield* streamOutput(await ensureReader(), command, signal);
  }
  let fetchArchive = createArchiveFetcher(hostId ? docker.getContainer(hostId) : await ensureReader());
  // The reader has no bind, so Docker never hides its files.
  const fetchFromEither = (path: string) =>
    fetchArchive(path).catch(async (error: unknown) => {
      if (!(error instanceof HiddenFilesError)) throw error;
      fetchArchive = createArchiveFetcher(await ensureReader());
      return fetchArchive(path);
    });
  const archives = openArchives(fetchFromEither, request);
  return {
    ...archives,
    async listFolder(path) {
      if (!(await archives.hasFiles(path))) return [];
      return (await text(runInReader(['ls', '-A', `${node.agentDir}/${path}`]))).split('\n').filter(Boolean);
    },
    close: async () => (await reader)?.remove({ force: true }),
  };
}

function openArchives(fetchPath: ArchiveFetcher, { node, signal }: FolderLocation): AgentFolder {
  const fetchArchive = async (path: string) => {
    signal.throwIfAborted();
    const archive = await fetchPath(`${node.agentDir}/${path}`);
    return archive && addAbortSignal(signal, archive);
  };
  // As with `docker cp`, a final `/.` selects the folder's content.
  const fetchContent = (path: string) => fetchArchive(`${path}/.`);
  return {
    readFile: (path) => fetchArchive(path).then((archive) => archive && readFirstFile(archive)),
    listFolder: async (path) => listTopNames(await fetchContent(path), Number.POSITIVE_INFINITY),
    hasFiles: async (path) => (await listTopNames(await fetchContent(path), 1)).length > 0,
    close: async () => {},
  };
}

/** Yields a command's stdout. @throws if the command fails */
async function* streamOutput(
  container: Docker.Container,
  command: string[],
  signal: AbortSignal,
): AsyncGenerator<Buffer> {
  const variables = formatDockerEnv({ PATH: toolFolders.join(':') });
  const exec = await container.exec({ Cmd: command, Env: variables, AttachStdout: true, AttachStderr: true });
  const split = createDemultiplexer(false);
  let failure = '';
  for await (const chunk of addAbortSignal(signal, await exec.start({ hijack: true, stdin: false }))) {
    const { stdout, stderr } = split(chunk);
    failure += Buffer.concat(stderr).toString();
    yield* stdout;
  }
  const { ExitCode: code } = await exec.inspect();
  if (code !== 0) throw new Error(failure.trim() || `${command[0]} exited with status ${code}`);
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
