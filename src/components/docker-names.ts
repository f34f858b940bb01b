import { createHash } from 'node:crypto';

/**
 * Names of a cluster's objects in a Docker engine. None begins with `mesos-`, since an upstream agent would take it for
 * one of its tasks. The network's name has no dot, since an upstream agent couldn't look it up.
 */
export function networkName(cluster: string): string {
  return `devcluster-${cluster}`;
}

/**
 * The container that owns the node's network namespace: the node's only container, or the one whose network its
 * services join.
 */
export function nodeContainerName(cluster: string, node: string): string {
  return `devcluster-${cluster}-${node}`;
}

/** The volume with the node's data. */
export function volumeName(cluster: string, node: string): string {
  return `devcluster-${cluster}-${node}`;
}

/** The volume of an agent's folder that lies outside the node's data. */
export function agentVolumeName(cluster: string, node: string, agentDir: string): string {
  const digest = createHash('sha256').update(agentDir).digest('hex').slice(0, 8);
  return `${volumeName(cluster, node)}-agent-${digest}`;
}

/**
 * The container that opens the cluster's ports on the engine's machine, and the volume through which nodes talk to it.
 */
export function portForwarderName(cluster: string): string {
  return `devcluster-${cluster}-port-forwarder`;
}

/** The container that is the gateway of an isolated cluster's network. */
export function routerName(cluster: string): string {
  return `devcluster-${cluster}-router`;
}

/** The empty volume that exists while a job takes over the cluster of an ended job. */
export function takeoverLockName(cluster: string): string {
  return `devcluster-${cluster}.takeover`;
}

/** The empty volume that shows which state folder owns the cluster. */
export function ownerMarkName(cluster: string, digest: string): string {
  return `devcluster-${cluster}.owner.${digest}`;
}

/** The empty volume that marks a named network as needed by the cluster. */
export function networkClaimName(cluster: string, network: string): string {
  return `devcluster-${cluster}.network.${network}`;
}

/** The volume with the docker command for a cluster's upstream agents, from the image with this reference. */
export function dockerCliVolumeName(cluster: string, reference: string): string {
  const digest = createHash('sha256').update(reference).digest('hex').slice(0, 8);
  return `devcluster-${cluster}-docker-cli-${digest}`;
}

/** The container of a single service, on a node with several containers. */
export function serviceContainerName(cluster: string, node: string, component: string): string {
  return `devcluster-${cluster}-${node}-${component}`;
}

export { dockerLabels as labels } from '#protocols/devcluster/docker-labels';
export { engineSocket } from '#protocols/devcluster/node-host-paths';

/** The name by which containers reach the host machine, on engines such as Docker Desktop. */
export const dockerHostName = 'host.docker.internal';
