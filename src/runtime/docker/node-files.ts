import type Docker from 'dockerode';
import { labels, volumeName } from '../../components/docker-names.ts';
import type { NodeFileRequest } from '../types.ts';
import { readFirstFile } from './engine/archive.ts';
import { createContainer } from './engine/client.ts';
import { ignoreStatuses } from './engine/errors.ts';

interface MountedVolume {
  fetchArchive(path: string): Promise<NodeJS.ReadableStream | undefined>;
  close(): Promise<void>;
}

/** Makes a node's volume readable, through a container that is never started. */
export async function mountNodeVolume(
  docker: Docker,
  { cluster, node }: Pick<NodeFileRequest, 'cluster' | 'node'>,
  image: string,
): Promise<MountedVolume | undefined> {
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
  return {
    // Joining the paths would drop a final `/.`.
    fetchArchive: (path) => ignoreStatuses(container.getArchive({ path: `${mount.Target}/${path}` }), 404),
    close: () => container.remove({ force: true }),
  };
}

export async function readVolumeFile(
  docker: Docker,
  request: NodeFileRequest,
  image: string,
): Promise<Buffer | undefined> {
  const volume = await mountNodeVolume(docker, request, image);
  try {
    const archive = await volume?.fetchArchive(request.path);
    return archive && (await readFirstFile(archive));
  } finally {
    await volume?.close();
  }
}
