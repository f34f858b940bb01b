// An agent's folder lies in its node's volume, unless `work_dir` has moved it. A moved folder gets a volume of its own,
// so that it outlasts the agent's container.
import type Docker from 'dockerode';
import { agentVolumeName, labels } from '../../components/docker-names.ts';
import { hasService, isAgentInNodeData } from '../../topology/services.ts';
import type { ClusterPlan, NodePlan } from '../../topology/types.ts';
import { type ClusterContainer, listClusterContainers, removeContainer } from './cluster-containers.ts';
import { createContainer } from './engine/client.ts';
import { ignoreStatuses } from './engine/errors.ts';

interface Cluster {
  plan: ClusterPlan;
  /** The folder of the cluster's record. */
  folder: string;
}

const hasMovedAgent = (node: NodePlan): boolean => hasService(node, 'mesos-agent') && !isAgentInNodeData(node);

/** @returns the mount of a moved folder, or none */
export function listAgentMounts({ plan, folder }: Cluster, node: NodePlan): Docker.MountSettings[] {
  if (!hasMovedAgent(node)) return [];
  const owner = { [labels.cluster]: plan.name, [labels.node]: node.name, [labels.folder]: folder };
  return [
    {
      Type: 'volume',
      Source: agentVolumeName(plan.name, node.name, node.agentDir),
      Target: node.agentDir,
      VolumeOptions: {
        NoCopy: false,
        Labels: { ...owner, [labels.kind]: 'volume' },
        DriverConfig: { Name: 'local', Options: {} },
      },
    },
  ];
}

/** Finds an agent's container of 0.10.0 or earlier, which has the moved folder in its own file system. */
export async function findAgentWithoutVolume(
  docker: Docker,
  plan: ClusterPlan,
  node: NodePlan,
): Promise<ClusterContainer | undefined> {
  if (!hasMovedAgent(node)) return undefined;
  const containers = await listClusterContainers(docker, plan.name);
  const agent = containers.find((each) => each.node === node.name && each.component.includes('mesos-agent'));
  const details = agent && (await ignoreStatuses(docker.getContainer(agent.id).inspect(), 404));
  const volume = agentVolumeName(plan.name, node.name, node.agentDir);
  return details && !details.Mounts.some(({ Name }) => Name === volume) ? agent : undefined;
}

/** Copies the moved folder of such a container to its volume. An interrupted copy can be repeated. */
export async function copyAgentFolderToVolume(
  docker: Docker,
  cluster: Cluster,
  node: NodePlan,
  agent: ClusterContainer,
): Promise<void> {
  const writer = await createContainer(docker, {
    Image: agent.image,
    Entrypoint: ['true'],
    Labels: { [labels.cluster]: cluster.plan.name },
    HostConfig: { NetworkMode: 'none', Mounts: listAgentMounts(cluster, node) },
  });
  try {
    // As with `docker cp`, a final `/.` selects the folder's content.
    const archive = await ignoreStatuses(docker.getContainer(agent.id).getArchive({ path: `${node.agentDir}/.` }), 404);
    if (archive) await writer.putArchive(archive, { path: node.agentDir });
  } finally {
    await removeContainer(writer);
  }
}
