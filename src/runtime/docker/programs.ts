import type Docker from 'dockerode';
import { labels } from '../../components/docker-names.ts';
import type { ContainerPlan } from '../../topology/types.ts';
import { localDriver, programLabels } from './container-specs.ts';
import { createContainer } from './engine/client.ts';
import { ignoreStatuses } from './engine/errors.ts';

/**
 * Fills a volume with programs for the cluster's containers, unless it exists. The engine copies them from an image
 * when it mounts the new volume, so nothing of that image is run.
 */
export async function fillProgramsVolume(
  docker: Docker,
  cluster: string,
  { image, folder, volume }: NonNullable<ContainerPlan['programs']>,
): Promise<void> {
  if (await ignoreStatuses(docker.getVolume(volume).inspect(), 404)) return;
  try {
    const container = await createContainer(docker, {
      Image: image,
      // Required by the engine, but never started.
      Entrypoint: ['none'],
      Labels: { [labels.cluster]: cluster, [labels.kind]: 'programs' },
      HostConfig: {
        NetworkMode: 'none',
        Mounts: [
          {
            Type: 'volume',
            Source: volume,
            Target: folder,
            VolumeOptions: { NoCopy: false, Labels: programLabels(cluster), DriverConfig: localDriver },
          },
        ],
      },
    });
    await container.remove();
  } catch (error) {
    // An incomplete volume would look complete the next time.
    await docker
      .getVolume(volume)
      .remove({ force: true })
      .catch(() => {});
    throw error;
  }
}
