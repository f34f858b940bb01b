// An agent's folder lies in its node's volume, unless `work_dir` has moved it. A moved folder gets a volume of its own,
// so that it outlasts the agent's container.
import type Docker from 'dockerode';
import type { AgentStorage } from '../../compatibility/agent-folder.ts';
import { agentVolumeName, labels } from '../../components/docker-names.ts';
import { hasService, isAgentInNodeData } from '../../topology/services.ts';
import type { ClusterPlan, NodePlan } from '../../topology/types.ts';
import { type ClusterContainer, listClusterContainers, removeContainer } from './cluster-containers.ts';
import { createContainer } from './engine/client.ts';
import { createArchiveFetcher } from './engine/container-files.ts';
import { ignoreStatuses } from './engine/errors.ts';

interface Cluster {
  plan: ClusterPlan;
  /** The folder of the cluster's record. */
  folder: string;
}

const hasMovedAgent = (node: NodePlan): boolean => hasService(node, 'mesos-agent') && !isAgentInNodeData(node);

/** @returns the mount of a moved folder, or none */
export function listAgentMounts(
  { plan, folder }: Cluster,
  node: NodePlan,
  extraLabels: Record<string, string> = {},
): Docker.MountSettings[] {
  if (!hasMovedAgent(node)) return [];
  const owner = { [labels.cluster]: plan.name, [labels.node]: node.name, [labels.folder]: folder };
  return [
    {
      Type: 'volume',
      Source: agentVolumeName(plan.name, node.name, node.agentDir),
      Target: node.agentDir,
      VolumeOptions: {
        NoCopy: false,
        Labels: { ...owner, [labels.kind]: 'volume', ...extraLabels },
        DriverConfig: { Name: 'local', Options: {} },
      },
    },
  ];
}

/** Gives access to the container and the volume of a moved folder. Another node has neither, and Docker isn't queried. */
export function openAgentStorage(docker: Docker, cluster: Cluster, node: NodePlan): AgentStorage<ClusterContainer> {
  const { name } = cluster.plan;
  return {
    async findContainer() {
      const containers = hasMovedAgent(node) ? await listClusterContainers(docker, name) : [];
      return containers.find((each) => each.node === node.name && each.component.includes('mesos-agent'));
    },
    async inspectVolume() {
      if (!hasMovedAgent(node)) return undefined;
      const volume = await ignoreStatuses(
        docker.getVolume(agentVolumeName(name, node.name, node.agentDir)).inspect(),
        404,
      );
      return volume && { copiedFrom: volume.Labels?.[labels.copiedFrom] };
    },
    copyToVolume: (agent) => copyAgentFolderToVolume(docker, cluster, node, agent),
  };
}

async function copyAgentFolderToVolume(
  docker: Docker,
  cluster: Cluster,
  node: NodePlan,
  agent: ClusterContainer,
): Promise<void> {
  const volume = agentVolumeName(cluster.plan.name, node.name, node.agentDir);
  const name = `${volume}-writer`;
  await ignoreStatuses(removeContainer(docker.getContainer(name)), 404);
  await ignoreStatuses(docker.getVolume(volume).remove(), 404);
  const writer = await createContainer(docker, {
    name,
    Image: agent.image,
    Entrypoint: ['true'],
    Labels: { [labels.cluster]: cluster.plan.name },
    HostConfig: { NetworkMode: 'none', Mounts: listAgentMounts(cluster, node, { [labels.copiedFrom]: agent.id }) },
  });
  try {
    // As with `docker cp`, a final `/.` selects the folder's content.
    const archive = await createArchiveFetcher(docker.getContainer(agent.id))(`${node.agentDir}/.`);
    if (archive) await writer.putArchive(archive, { path: node.agentDir });
  } finally {
    await removeContainer(writer);
  }
}
