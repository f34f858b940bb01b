import type Docker from 'dockerode';
import { settleAll } from '#support/async/promises';
import { retry } from '#support/async/retry';
import { migrateAgentFolder } from '../../compatibility/agent-folder.ts';
import { labels } from '../../components/docker-names.ts';
import type { RemovalOptions } from '../types.ts';
import { openAgentStorage } from './agent-volume.ts';
import { forEachContainer, listClusterContainers, removeContainer } from './cluster-containers.ts';
import { engineMessage, ignoreStatuses } from './engine/errors.ts';
import { stopTasks } from './lifecycle.ts';
import { releaseNamedNetworks } from './network/named-networks.ts';
import { removeNetwork } from './network/network.ts';

interface DockerRemoval extends RemovalOptions {
  folder: string;
  /** Is called after each listing, before anything that was listed is removed. If it declines, the removal ends. */
  confirm?: () => Promise<boolean>;
}

/**
 * Removes everything of a cluster from the engine, found by labels alone; it isn't an error if there is nothing. A
 * cluster with the same name in another folder isn't touched.
 * @returns false if `confirm` has declined
 */
export async function removeFromDocker(docker: Docker, cluster: string, options: DockerRemoval): Promise<boolean> {
  const { plan, folder, confirm = async () => true } = options;
  const filters = { label: [`${labels.cluster}=${cluster}`] };
  const isOurs = (each: { folder: string | undefined }) => each.folder === undefined || each.folder === folder;
  const [all, networks] = await Promise.all([listClusterContainers(docker, cluster), docker.listNetworks({ filters })]);
  if (!(await confirm())) return false;
  const hasForeignNamesake = all.some((each) => !isOurs(each));
  // Tasks have no folder label; they belong to the cluster with the nodes.
  const ownContainers = all.filter((each) => (each.kind === 'task' ? !hasForeignNamesake : isOurs(each)));
  // A container that can't be stopped is still removed by force.
  if (options.graceMs) await stopTasks(docker, ownContainers, options.graceMs).catch(() => {});
  if (plan && !hasForeignNamesake)
    for (const node of plan.nodes) await migrateAgentFolder(openAgentStorage(docker, { plan, folder }, node));
  await forEachContainer(docker, ownContainers, removeContainer);
  // An agent may have started further containers, and created their volumes, while its node was being removed.
  const lateContainers =
    ownContainers.length === 0 || hasForeignNamesake ? [] : await listClusterContainers(docker, cluster);
  const volumes = options.keepData ? undefined : await docker.listVolumes({ filters });
  if (!(await confirm())) return false;
  await forEachContainer(docker, lateContainers, removeContainer);
  await releaseNamedNetworks(docker, { cluster, folder });
  const folderOf = (given: Record<string, string> | undefined | null) => given?.[labels.folder];
  await settleAll([
    ...networks.filter(({ Labels }) => isOurs({ folder: folderOf(Labels) })).map(({ Id }) => removeNetwork(docker, Id)),
    ...(volumes?.Volumes ?? [])
      .filter(({ Labels }) => isOurs({ folder: folderOf(Labels) }))
      .map(({ Name }) => removeVolume(docker.getVolume(Name))),
  ]);
  return true;
}

/** The removal is retried, since a container that is being removed uses its volume a little longer. */
export async function removeVolume(volume: Docker.Volume): Promise<void> {
  const isUsed = (error: unknown) => /volume is in use/i.test(engineMessage(error));
  await retry(() => ignoreStatuses(volume.remove(), 404), { delayMs: 20, timeoutMs: 5_000, retryable: isUsed });
}
