import { readdir } from 'node:fs/promises';
import type Docker from 'dockerode';
import { fallBackTo } from '#support/ignored-errors';
import { labels, nodeContainerName } from '../../components/docker-names.ts';
import type { ClusterPlan } from '../../topology/types.ts';
import { createContainer } from './engine/client.ts';
import { engineMessage, ignoreStatuses } from './engine/errors.ts';

/**
 * Checks whether tasks can mount a folder of this machine. An engine elsewhere, or in a virtual machine, sees another
 * folder at that path, or none. The check looks for one of the folder's files in a container.
 */
export async function canMountFolder(docker: Docker, plan: ClusterPlan, folder: string): Promise<boolean> {
  const node = await ignoreStatuses(
    docker.getContainer(nodeContainerName(plan.name, plan.nodes[0]!.name)).inspect(),
    404,
  );
  const [file] = await readdir(folder).catch(() => []);
  // Without an image or a file, nothing can be checked, so the folder isn't reported as a problem.
  if (!node || file === undefined) return true;
  const container = await createContainer(docker, {
    Image: node.Image,
    Entrypoint: ['ls', '-d', `/folder/${file}`],
    Labels: { [labels.cluster]: plan.name },
    HostConfig: { NetworkMode: 'none', Mounts: [{ Type: 'bind', Source: folder, Target: '/folder', ReadOnly: true }] },
  }).catch((error) => {
    if (/source path does not exist|mounts denied|not shared/i.test(engineMessage(error))) return undefined;
    throw error;
  });
  if (!container) return false;
  try {
    if (await ignoreStatuses(container.infoArchive({ path: `/folder/${file}` }), 404)) return true;
    // Rancher Desktop under WSL may only mount the real folder while the container starts, which takes longer.
    if (!(await container.start().then(() => true, fallBackTo(false)))) return false;
    return (await container.wait()).StatusCode === 0;
  } finally {
    await container.remove({ force: true });
  }
}
