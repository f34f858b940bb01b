import { posix } from 'node:path';
import type Docker from 'dockerode';
import { labels, volumeName } from '../../components/docker-names.ts';
import type { NodeFileRequest } from '../types.ts';
import { readFirstFile } from './engine/archive.ts';
import { createContainer } from './engine/client.ts';
import { ignoreStatuses } from './engine/errors.ts';

/** Reads a file from a node's volume, through a container that is never started. */
export async function readVolumeFile(
  docker: Docker,
  { cluster, node, path }: NodeFileRequest,
  image: string,
): Promise<Buffer | undefined> {
  const volume = await ignoreStatuses(docker.getVolume(volumeName(cluster, node)).inspect(), 404);
  if (!volume) return undefined;
  // The volume has the same path as in the node, so that absolute links in it work.
  const mount = { Type: 'volume', Source: volume.Name, Target: volume.Mountpoint, ReadOnly: true } as const;
  const container = await createContainer(docker, {
    Image: image,
    Cmd: ['true'],
    Labels: { [labels.cluster]: cluster },
    HostConfig: { NetworkMode: 'none', Mounts: [mount] },
  });
  try {
    const archive = await ignoreStatuses(container.getArchive({ path: posix.join(mount.Target, path) }), 404);
    return archive && (await readFirstFile(archive));
  } finally {
    await container.remove({ force: true });
  }
}
