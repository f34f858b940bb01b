import type Docker from 'dockerode';
import { readFirstFile } from '#support/tar/entries';
import { labels, volumeName } from '../../components/docker-names.ts';
import type { NodeFileRequest } from '../types.ts';
import { createContainer } from './engine/client.ts';
import { ignoreStatuses } from './engine/errors.ts';

/** Creates an idle container that can read a volume of a cluster. It isn't started, and the caller removes it. */
export function createVolumeReader(
  docker: Docker,
  cluster: string,
  { image, volume, path }: { image: string; volume: string; path: string },
): Promise<Docker.Container> {
  const mount = { Type: 'volume', Source: volume, Target: path, ReadOnly: true } as const;
  return createContainer(docker, {
    Image: image,
    Entrypoint: ['sleep', '86400'],
    Labels: { [labels.cluster]: cluster },
    HostConfig: { NetworkMode: 'none', Mounts: [mount] },
  });
}

export async function readVolumeFile(
  docker: Docker,
  request: NodeFileRequest,
  image: string,
): Promise<Buffer | undefined> {
  const volume = await ignoreStatuses(docker.getVolume(volumeName(request.cluster, request.node)).inspect(), 404);
  if (!volume) return undefined;
  // The volume has the same path as in the node, so that absolute links in it work.
  const reader = await createVolumeReader(docker, request.cluster, {
    image,
    volume: volume.Name,
    path: volume.Mountpoint,
  });
  try {
    const archive = await ignoreStatuses(reader.getArchive({ path: `${volume.Mountpoint}/${request.path}` }), 404);
    return archive && (await readFirstFile(archive));
  } finally {
    await reader.remove({ force: true });
  }
}
