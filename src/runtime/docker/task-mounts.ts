// Decides how tasks' containers mount their folders in a node's volume. A bind mount names such a folder by its path on the
// daemon's machine. Under WSL, a proxy before the daemon looks that path up in the distribution instead, so new clusters
// there mount subpaths of the volume.
// The choice is made once, as a label of the volume, since data may be behind the earlier mounts.
import type Docker from 'dockerode';
import { fallBackTo } from '#support/ignored-errors';
import { volumeName } from '../../components/docker-names.ts';
import type { NodeAllocation } from '../../topology/types.ts';
import { type EngineInfo, hasApiVersion } from './engine/client.ts';
import { statusOf } from './engine/errors.ts';
import type { EngineMachine } from './engine/machine.ts';
import { runProbe } from './network/probe.ts';
import type { Route } from './route.ts';

/** `VolumeOptions.Subpath` exists since Docker 26. */
export const supportsSubpaths = (engine: Pick<EngineInfo, 'apiVersion'>): boolean => hasApiVersion(engine, [1, 45]);

/** An existing cluster's tunnel stands for the probe that once found the daemon in another network. */
export const isDaemonElsewhere = ({ isThisMachine }: EngineMachine, route: Route): boolean =>
  !isThisMachine || route === 'tunnel';

/**
 * Checks whether a bind mount of the volume's path leads to the volume. A proxy may also refuse the path.
 * @returns true if the daemon doesn't respond, since nothing is known then
 */
export async function bindReachesVolume(
  docker: Docker,
  probe: { cluster: string; image: string },
  node: Pick<NodeAllocation, 'name' | 'dataDir'>,
): Promise<boolean> {
  const mounts: Docker.MountSettings[] = [
    { Type: 'volume', Source: volumeName(probe.cluster, node.name), Target: '/volume', ReadOnly: true },
    { Type: 'bind', Source: node.dataDir, Target: '/bind', ReadOnly: true },
  ];
  const command = ['/bin/sh', '-c', 'test /volume -ef /bind && echo same'];
  return runProbe(docker, { ...probe, mounts }, 'none', command).then(
    (lines) => lines.includes('same'),
    (error) => statusOf(error) === undefined && fallBackTo(true)(error),
  );
}
