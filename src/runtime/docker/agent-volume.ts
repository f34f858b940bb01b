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

/**
 * Copies the moved folder of such a container to its volume. A volume that is filled already stays as it is: an earlier
 * release has then replaced the container in between, and its agent has begun anew without the data.
 */
export async function copyAgentFolderToVolume(
  docker: Docker,
  cluster: Cluster,
  node: NodePlan,
  agent: ClusterContainer,
): Promise<void> {
  const volume = agentVolumeName(cluster.plan.name, node.name, node.agentDir);
  // The writer is only removed after a complete copy, so it marks a copy that must be repeated.
  const name = `${volume}-writer`;
  const writer = docker.getContainer(name);
  if (!(await ignoreStatuses(writer.inspect(), 404))) {
    if (await ignoreStatuses(docker.getVolume(volume).inspect(), 404)) return;
    await createContainer(docker, {
      name,
      Image: agent.image,
      Entrypoint: ['true'],
      Labels: { [labels.cluster]: cluster.plan.name },
      HostConfig: { NetworkMode: 'none', Mounts: listAgentMounts(cluster, node) },
    });
  }
  // As with `docker cp`, a final `/.` selects the folder's content.
  const archive = await ignoreStatuses(docker.getContainer(agent.id).getArchive({ path: `${node.agentDir}/.` }), 404);
  if (archive) await writer.putArchive(archive, { path: node.agentDir });
  await removeContainer(writer);
}
