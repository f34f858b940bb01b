/**
 * The networks of `network.dockerNetworks`. Several clusters may name the same one, so it belongs to none of them.
 * Instead, each cluster leaves a claim in the engine: an empty volume, whose label names the network. A claim lasts
 * while the cluster is stopped or has no task in the network, and other users' clusters see it too.
 */
import type Docker from 'dockerode';
import { isClosedNetwork } from '#protocols/docker/network';
import { DevclusterError } from '#support/errors';
import { labels, networkClaimName } from '../../../components/docker-names.ts';
import { createIsolationError } from '../../../config/isolation.ts';
import { engineMessage, ignoreStatuses, statusOf } from '../engine/errors.ts';
import { fetchMtuOptions } from './network.ts';

/** A cluster's name, and the folder of its record. */
interface Claimant {
  cluster: string;
  folder: string;
}

/** The `kind` label of the networks that devcluster has created, and may therefore remove. */
const createdKind = 'named-network';

/**
 * Claims the networks for a cluster, and creates those that are missing. An isolated cluster needs internal networks, since
 * any other could become a task's default route.
 * @throws DevclusterError
 */
export async function ensureNamedNetworks(
  docker: Docker,
  claimant: Claimant,
  names: readonly string[],
  { isIsolated = false } = {},
): Promise<void> {
  const { cluster, folder } = claimant;
  for (const name of names) {
    await docker.createVolume({
      Name: networkClaimName(cluster, name),
      Labels: { [labels.cluster]: cluster, [labels.folder]: folder, [labels.kind]: 'volume', [labels.claim]: name },
    });
    if ((await findNetworks(docker, name)).length === 0) await createNetwork(docker, name, isIsolated);
    if (isIsolated && !(await findNetworks(docker, name)).every(isClosedNetwork)) throw createOpenNetworkError(name);
  }
}

/**
 * Checks the networks that others have created. devcluster's own are created again when their cluster is isolated.
 * @throws DevclusterError CANNOT_ISOLATE
 */
export async function assertForeignNetworksAreClosed(docker: Docker, names: readonly string[]): Promise<void> {
  for (const name of names) {
    const foreign = (await findNetworks(docker, name)).filter((network) => !isCreatedByDevcluster(network));
    if (!foreign.every(isClosedNetwork)) throw createOpenNetworkError(name);
  }
}

function createOpenNetworkError(name: string): DevclusterError {
  return createIsolationError(
    `the Docker network '${name}' has its own way out`,
    `Remove it with \`docker network rm ${name}\` once nothing else uses it, and \`up\` creates an internal one. Or remove it from network.dockerNetworks`,
  );
}

/**
 * Gives up a cluster's claims, and removes each of these networks if devcluster created it, no other cluster claims it,
 * and no container is attached, whether running or stopped.
 */
export async function releaseNamedNetworks(docker: Docker, { cluster, folder }: Claimant): Promise<void> {
  const own = await findVolumes(docker, [labels.claim, `${labels.cluster}=${cluster}`, `${labels.folder}=${folder}`]);
  for (const claim of own) {
    const name = claim.Labels[labels.claim] ?? '';
    // The claim goes first, so that the last of two clusters that go down together finds none.
    await ignoreStatuses(docker.getVolume(claim.Name).remove(), 404);
    const network = (await findNetworks(docker, name)).find(isCreatedByDevcluster);
    if (!network || (await findVolumes(docker, [`${labels.claim}=${name}`])).length > 0) continue;
    const attached = await docker.listContainers({ all: true, filters: { network: [name, network.Id] } });
    // The engine answers 403 if a container has been attached meanwhile.
    if (attached.length === 0) await ignoreStatuses(docker.getNetwork(network.Id).remove(), 403, 404);
  }
}

async function createNetwork(docker: Docker, name: string, isInternal: boolean): Promise<void> {
  try {
    await docker.createNetwork({
      Name: name,
      CheckDuplicate: true,
      ...(await fetchMtuOptions(docker)),
      ...(isInternal && { Internal: true }),
      Labels: { [labels.kind]: createdKind },
    });
  } catch (error) {
    if (statusOf(error) === undefined) throw error;
    if (statusOf(error) !== 409)
      throw new DevclusterError(
        'conflict',
        'NETWORK_NOT_CREATED',
        `Docker can't create the network '${name}': ${engineMessage(error)}`,
        {
          hint: `Create it yourself, as in \`docker network create --subnet 10.250.0.0/24 ${name}\`, or remove it from network.dockerNetworks.`,
          cause: error,
        },
      );
  }
  // Before version 25, Docker accepts simultaneous requests for one name, and then rejects that name as ambiguous.
  const [, ...duplicates] = await findNetworks(docker, name);
  for (const { Id } of duplicates.filter(isCreatedByDevcluster))
    await ignoreStatuses(docker.getNetwork(Id).remove(), 403, 404);
}

/** The networks with exactly this name, oldest first. The engine's own lookup would also match parts of names and ids. */
export async function findNetworks(docker: Docker, name: string): Promise<Docker.NetworkInspectInfo[]> {
  const found = (await docker.listNetworks()).filter(({ Name }) => Name === name);
  return found.sort((a, b) => Date.parse(a.Created) - Date.parse(b.Created) || a.Id.localeCompare(b.Id));
}

function isCreatedByDevcluster({ Labels }: Docker.NetworkInspectInfo): boolean {
  return Labels?.[labels.kind] === createdKind;
}

async function findVolumes(docker: Docker, label: string[]): Promise<Docker.VolumeInspectInfo[]> {
  return (await docker.listVolumes({ filters: { label } })).Volumes ?? [];
}
