// Detects that this process runs in a container of the engine that it uses, as a CI job with Docker's socket does.
// devcluster leaves that container as it is. Connecting it to the cluster's network would change a container that
// devcluster doesn't own, and publishing ports on the bridge would open the cluster to other jobs.
import { readFileSync } from 'node:fs';
import { type DevclusterError, valueOr } from '../../../support/errors.ts';
import type { DockerEngine } from './engine.ts';
import { DockerUnavailableError } from './errors.ts';

/**
 * Whether the loopback ports of the engine's machine are certainly unreachable, because this process is in one of the
 * engine's containers, with a network of its own. With Docker in Docker, the engine doesn't know this container.
 */
export async function isInIsolatedContainer(
  engine: Pick<DockerEngine, 'endpoint' | 'query'>,
  mountInfo = valueOr(() => readFileSync('/proc/self/mountinfo', 'utf8'), ''),
): Promise<boolean> {
  // Docker mounts /etc/hostname from the folder of the container that owns the network.
  const id = /\/([0-9a-f]{64})\/hostname \/etc\/hostname /.exec(mountInfo)?.[1];
  // A tunnel to the engine's TCP port may forward other ports too.
  if (id === undefined || engine.endpoint.kind !== 'unix') return false;
  const container = await engine.query((docker) => docker.getContainer(id).inspect()).catch(() => undefined);
  const networks = Object.keys(container?.NetworkSettings?.Networks ?? {});
  return networks.length > 0 && !networks.includes('host');
}

export function createUnreachablePortsError(): DevclusterError {
  return new DockerUnavailableError(
    'DOCKER_PORTS_UNREACHABLE',
    "This container can't reach the ports of a cluster in Docker without --network host",
    {
      remedy: `Docker opens them on its host's 127.0.0.1. Start this container with --network host`,
    },
  );
}
