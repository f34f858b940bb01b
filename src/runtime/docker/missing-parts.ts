import type Docker from 'dockerode';
import { labels, networkName, portForwarderName, routerName, volumeName } from '../../components/docker-names.ts';
import type { ClusterPlan } from '../../topology/types.ts';
import type { MissingParts } from '../types.ts';
import { listPlannedContainers } from './cluster-containers.ts';
import { containerName } from './container-specs.ts';

/**
 * The parts of an existing cluster that the engine doesn't have any more: `docker system prune` removes everything that
 * isn't running.
 */
export async function findMissingParts(docker: Docker, plan: ClusterPlan): Promise<MissingParts> {
  const filters = { label: [`${labels.cluster}=${plan.name}`] };
  const [containers, networks, { Volumes }] = await Promise.all([
    listPlannedContainers(docker, plan),
    docker.listNetworks({ filters }),
    docker.listVolumes({ filters }),
  ]);
  const volumeNames = new Set(Volumes?.map(({ Name }) => Name));
  const incompleteNodes = plan.nodes.filter(({ units }) =>
    units.some((unit) => !containers.has(containerName(plan, unit))),
  );
  const forwarder = portForwarderName(plan.name);
  return {
    parts: [
      ...(networks.some(({ Name }) => Name === networkName(plan.name)) ? [] : ['its network']),
      ...(plan.portForwarder && !(containers.has(forwarder) && volumeNames.has(forwarder))
        ? ['its port forwarder']
        : []),
      ...(plan.router && !containers.has(routerName(plan.name)) ? ['its router'] : []),
      ...(incompleteNodes.length > 0
        ? [`the containers of ${incompleteNodes.map(({ name }) => name).join(', ')}`]
        : []),
    ],
    nodesWithoutData: plan.nodes
      .map(({ name }) => name)
      .filter((name) => !volumeNames.has(volumeName(plan.name, name))),
  };
}
