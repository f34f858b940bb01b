// A job's state folder can have the same path as that of a user on the engine's machine. That user's clusters have no
// claim, and must not pass for the job's own leftovers.
import { existsSync } from 'node:fs';
import { labels, portForwarderName } from '../../../components/docker-names.ts';
import type { DockerEngine } from '../engine/engine.ts';
import { toClaim } from './claim.ts';

/** Whether the cluster of this name and state path was started on the engine's machine, and this process is elsewhere. */
export async function isHostCluster(engine: DockerEngine, cluster: string, folder: string): Promise<boolean> {
  // A job may share the user's state folder, and then acts as that user.
  if (existsSync(folder)) return false;
  const { isLoopbackUnreachable, isInEngine } = await engine.machine();
  if (!isLoopbackUnreachable) return false;
  const filters = { label: [`${labels.cluster}=${cluster}`, `${labels.folder}=${folder}`] };
  const volumes = (await engine.with((docker) => docker.listVolumes({ filters }))).Volumes ?? [];
  if (volumes.some(toClaim)) return false;
  // A remote job that publishes its ports makes no claim either, but its cluster has no forwarder.
  return volumes.some(({ Name }) => isInEngine || Name === portForwarderName(cluster));
}
