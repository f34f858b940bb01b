import type { ClusterConfig, RuntimeKind } from '../config/types.ts';
import type { DockerDetection } from '../runtime/docker/engine/detect.ts';
import { createUnreachablePortsError } from '../runtime/docker/engine/own-container.ts';

interface ClusterSetup {
  network?: Pick<ClusterConfig['network'], 'publish'> | undefined;
  /** The runtime of the cluster, if it exists. */
  existingRuntime?: RuntimeKind | undefined;
}

/** Whether a new cluster would be published on loopback addresses. An existing cluster in Docker is left as it is. */
export function needsLoopbackPorts({ network, existingRuntime }: ClusterSetup): boolean {
  return network?.publish === undefined && existingRuntime !== 'docker';
}

/** Treats Docker as unavailable for a cluster whose ports this process couldn't reach. */
export function excludeUnreachableDocker(docker: DockerDetection, setup: ClusterSetup): DockerDetection {
  if (!docker.available || !docker.isIsolated || !needsLoopbackPorts(setup)) return docker;
  const error = createUnreachablePortsError();
  return { available: false, reason: error.message, error };
}
