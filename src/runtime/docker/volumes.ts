// Creates the volumes of a cluster. A volume that exists keeps its data and its labels.
import type Docker from 'dockerode';
import { nameOwnVolume } from '#protocols/docker/own-volume-settings';
import { labels, portForwarderName, volumeName } from '../../components/docker-names.ts';
import type { NodeAllocation } from '../../topology/types.ts';
import { nameInUseError, statusOf } from './engine/errors.ts';

interface VolumeOwner {
  cluster: string;
  /** The folder of the cluster's record. */
  folder: string;
}

export type NodeVolume = Pick<NodeAllocation, 'dataDir' | 'mountsSubpaths'>;

/** Whether a new volume's tasks mount subpaths of it. An existing volume keeps its choice, since its data may be behind it. */
export interface SubpathChoice {
  /** The choice that holds unless the probe of the daemon's network corrects it. */
  expected: boolean;
  confirmed: Promise<boolean>;
}

/** Doesn't wait for the probe, which nearly always confirms the choice. Otherwise the new, empty volume is replaced. */
export async function ensureNodeVolume(
  docker: Docker,
  owner: VolumeOwner,
  node: string,
  { expected, confirmed }: SubpathChoice,
): Promise<NodeVolume> {
  const name = volumeName(owner.cluster, node);
  const ensureWithChoice = async (mountsSubpaths: boolean): Promise<NodeVolume> => {
    const nodeLabels = { [labels.node]: node, ...(mountsSubpaths && { [labels.mountsSubpaths]: 'true' }) };
    const { Mountpoint, Labels } = await ensureVolume(docker, name, owner, nodeLabels);
    return { dataDir: Mountpoint, mountsSubpaths: Labels[labels.mountsSubpaths] === 'true' || undefined };
  };
  const isNew = await isVolumeMissing(docker, name);
  const volume = await ensureWithChoice(expected);
  if (!isNew || (await confirmed) === expected) return volume;
  await docker.getVolume(name).remove();
  return ensureWithChoice(!expected);
}

function isVolumeMissing(docker: Docker, name: string): Promise<boolean> {
  return docker
    .getVolume(name)
    .inspect()
    .then(
      () => false,
      (error) => statusOf(error) === 404,
    );
}

export async function ensureForwarderVolume(docker: Docker, owner: VolumeOwner): Promise<void> {
  await ensureVolume(docker, portForwarderName(owner.cluster), owner);
}

/** An own volume without a folder's label is listed too, since the cluster's removal deletes it. */
export async function listOwnVolumes(docker: Docker, { cluster, folder }: VolumeOwner): Promise<string[]> {
  const { Volumes } = await docker.listVolumes({ filters: { label: [`${labels.cluster}=${cluster}`] } });
  return (Volumes ?? [])
    .filter(
      ({ Name, Labels }) => Name.startsWith(nameOwnVolume(cluster, '')) && (Labels[labels.folder] ?? folder) === folder,
    )
    .map(({ Name }) => Name);
}

async function ensureVolume(
  docker: Docker,
  name: string,
  { cluster, folder }: VolumeOwner,
  moreLabels: Record<string, string> = {},
): Promise<Docker.VolumeInspectInfo> {
  await docker.createVolume({
    Name: name,
    Labels: { [labels.cluster]: cluster, ...moreLabels, [labels.kind]: 'volume', [labels.folder]: folder },
  });
  const volume = await docker.getVolume(name).inspect();
  if (volume.Labels?.[labels.cluster] !== cluster) throw nameInUseError(`a volume '${name}'`);
  return volume;
}
