import type Docker from 'dockerode';
import { portNames } from '#protocols/devcluster/components';
import { settleAll } from '#support/async/promises';
import { DevclusterError } from '#support/errors';
import { fallBackTo } from '#support/ignored-errors';
import { labels, networkName } from '../../components/docker-names.ts';
import { chooseSuitableImageSet, readCgroupVersion } from '../../components/image-sets.ts';
import type { Allocation, ImageSetName, NodeAllocation } from '../../topology/types.ts';
import { reserveAllocation } from '../allocation/reserve.ts';
import { formatSubnetNote } from '../allocation/subnet-note.ts';
import type { ClusterPaths } from '../paths.ts';
import type { AllocationRequest } from '../types.ts';
import type { Job } from './ci-jobs/job.ts';
import { claimCluster } from './ci-jobs/take-over.ts';
import {
  type ClusterContainer,
  forEachContainer,
  isContainerAlive,
  listClusterContainers,
  removeContainer,
} from './cluster-containers.ts';
import type { DockerEngine } from './engine/engine.ts';
import { nameInUseError } from './engine/errors.ts';
import { type EngineMachine, withSeparateNetwork } from './engine/machine.ts';
import { imagePaths } from './images/embedded-image.ts';
import { findEngineResolvers } from './network/docker-host.ts';
import { ensureNamedNetworks } from './network/named-networks.ts';
import { ensureNetwork, inspectNetwork, nodeAddress, readHostNetworks, removeNetwork } from './network/network.ts';
import { probeNetwork } from './network/probe.ts';
import { waitForReleasedPorts } from './network/released-ports.ts';
import { areOnLoopbackDevice, upstreamResolvers } from './network/resolvers.ts';
import { chooseServicePorts } from './network/service-ports.ts';
import { findEnclosingRoute, formatSubnet, type HostRoute, type Subnet } from './network/subnets.ts';
import { markAsOwn } from './ownership/mark.ts';
import {
  adaptRoute,
  decideRoute,
  describeThisJob,
  findExistingRoute,
  hasAddressPerNode,
  type Route,
  replacesPublishedPorts,
  routeOf,
} from './route.ts';
import { bindReachesVolume, isDaemonElsewhere, supportsSubpaths } from './task-mounts.ts';
import { ensureForwarderVolume, ensureNodeVolume, type NodeVolume, type SubpathChoice } from './volumes.ts';

/** The folder with the cluster's secrets in the agents' containers. */
export const secretsDir = '/run/devcluster/secrets';

/** The default number of task ports per node if the engine runs a proxy for each. */
const fewTaskPorts = 10;

export function withFewPorts(request: AllocationRequest): AllocationRequest {
  return { ...request, nodes: request.nodes.map((node) => ({ taskPorts: fewTaskPorts, ...node })) };
}

/** What all steps of a reservation share. */
interface Reservation {
  engine: DockerEngine;
  request: AllocationRequest;
  stored: Allocation | undefined;
  paths: ClusterPaths;
  /** The image of the nodes, which is being built meanwhile. */
  image: Promise<string>;
  /** Is called first if the cluster belongs to a job. */
  onJob(): Promise<void>;
}

/**
 * Reserves what a cluster needs in an engine: creates its network and volumes, and selects addresses in that network,
 * and loopback addresses and ports on this machine by which the nodes are reached.
 * @throws DevclusterError
 */
export async function reserveInDocker(reservation: Reservation): Promise<Allocation> {
  const { engine, request, stored } = reservation;
  const [machine, existing] = await Promise.all([
    engine.machine(),
    stored && engine.with((docker) => findExistingRoute(docker, request.cluster, stored)),
  ]);
  const route = adaptRoute(decideRoute(machine, request.publish, existing), request);
  // The probe nearly always confirms the route, so the reservation doesn't wait for it, and is repeated if it doesn't.
  const probesHostNetwork = !existing && route === 'forwarder';
  const first = await reserveForRoute(reservation, { machine, route, probesHostNetwork });
  const probed = first.hasSeparateNetwork ? withSeparateNetwork(machine) : machine;
  const reserveAgain = () => {
    const corrected = adaptRoute(decideRoute(probed, request.publish), request);
    return reserveForRoute(reservation, { machine: probed, route: corrected, probesHostNetwork: false });
  };
  const { allocation } = first.hasSeparateNetwork ? await reserveAgain() : first;
  const bindsMissVolumes = await detectMissedVolumes(reservation, probed, allocation);
  return addImageSet(reservation, { ...allocation, bindsMissVolumes });
}

async function reserveForRoute(
  { engine, request, stored, paths, image, onJob }: Reservation,
  { machine, route, probesHostNetwork }: { machine: EngineMachine; route: Route; probesHostNetwork: boolean },
): Promise<{ allocation: Allocation; hasSeparateNetwork: boolean }> {
  const { rootless, isThisMachine } = machine;
  const [forwarded, isTunneled] = [route !== 'published', route === 'tunnel'];
  const publishAt = choosePublishAddress(engine, request, machine, route);
  const job = describeThisJob(machine, route, request);
  if (job) await onJob();
  const containers = await engine.with((docker) =>
    takeOverName(docker, request.cluster, { folder: paths.folder, isKnown: stored !== undefined, job }),
  );
  const liveContainers = containers.filter(isContainerAlive);
  const runningNodes = new Set(liveContainers.map(({ node }) => node));
  // After an interrupted command, the forwarder may still hold the ports of nodes that have ended.
  const isForwarderRunning = liveContainers.some(({ kind }) => kind === 'port-forwarder');
  const isElsewhere = isTunneled && !replacesPublishedPorts(machine);
  // A running cluster keeps its nameservers, since other ones would restart its nodes. A cluster also works without them.
  const needsEngineResolvers = !isThisMachine && !isElsewhere;
  const known = {
    general: isElsewhere ? stored?.resolvers : stored?.engineResolvers,
    dockerHost: stored?.dockerHostResolvers,
  };
  const keepsResolvers = liveContainers.length > 0 && known.dockerHost && (known.general || !needsEngineResolvers);
  const describeProbe = async () => ({ cluster: request.cluster, image: await image });
  const view = keepsResolvers
    ? undefined
    : engine
        .with(async (docker) => probeNetwork(docker, await describeProbe(), probesHostNetwork ? 'host' : 'none'))
        .catch(fallBackTo(undefined));
  const detectSeparateNetwork = async () => probesHostNetwork && (await view)?.isSeparate === true;
  const canMountSubpaths = !hasUpstreamAgents(request) && supportsSubpaths(await engine.version());
  const expected = canMountSubpaths && isDaemonElsewhere(machine, route);
  const confirmed = detectSeparateNetwork().then((isSeparate) => expected || (canMountSubpaths && isSeparate));
  const subpaths = { expected, confirmed };
  // Volumes are created while the ports are reserved, because the engine's sync of each volume to disk is slow.
  const local = !machine.isRemote;
  const networkAndVolumes = engine.with((docker) =>
    createNetworkAndVolumes(docker, request, stored, { folder: paths.folder, local, forwarded, subpaths }),
  );
  const reservePorts = () =>
    reserveAllocation(
      {
        ...(forwarded ? request : withFewPorts(request)),
        addresses: publishAt.addresses,
        publish: publishAt.address,
        // The addresses of one route may not work with another.
        needsNewAddresses: request.needsNewAddresses || (stored && routeOf(stored) !== route),
      },
      stored && asPublished(stored),
      {
        paths,
        nodeBinary: imagePaths.node,
        samplesDir: imagePaths.samples,
        isRunning: async (node) => isForwarderRunning || runningNodes.has(node),
        privileged: !rootless && !isTunneled,
      },
    );
  const portReservation = isThisMachine || isTunneled ? reservePorts() : waitForReleasedPorts(reservePorts);
  const findResolvers = async (docker: Docker) => {
    const { nameservers } = (await view) ?? {};
    if (!nameservers || (await detectSeparateNetwork())) return known;
    const machineResolvers = isElsewhere ? undefined : upstreamResolvers();
    const probe = { ...(await describeProbe()), nameservers, machineResolvers, networkCreated: networkAndVolumes };
    return findEngineResolvers(docker, { ...probe, isIsolated: request.isIsolated });
  };
  const foundResolvers = engine.with<typeof known>(findResolvers).catch(fallBackTo(known));
  await settleAll<unknown>([portReservation, networkAndVolumes, foundResolvers]);
  const { general, dockerHost } = await foundResolvers;
  const [hostPorts, { subnet, volumes }] = [await portReservation, await networkAndVolumes];
  const ports = chooseServicePorts(request);
  const inDocker = toDockerAllocation(hostPorts, subnet, volumes, stored, { ...publishAt, local, ports });
  const allocation = {
    ...inDocker,
    forwarded,
    ...(isTunneled && { isTunneled }),
    // A job's own nameserver is often Docker's stub on a loopback address, or can't be reached from the engine's machine.
    ...(isElsewhere && { resolvers: general ?? [] }),
    hasLocalDaemon: (isTunneled && !isElsewhere) || undefined,
    engineResolvers: needsEngineResolvers ? general : undefined,
    prefersEngineResolvers: (needsEngineResolvers && areOnLoopbackDevice(inDocker.resolvers ?? [])) || undefined,
    dockerHostResolvers: dockerHost,
  };
  return { allocation, hasSeparateNetwork: await detectSeparateNetwork() };
}

const hasUpstreamAgents = ({ programs = [] }: AllocationRequest): boolean =>
  programs.some(({ component }) => component === 'mesos-agent');

/** Checks whether tasks mount their folders by paths that don't lead to the nodes' volumes. Only Linux has WSL's proxies. */
async function detectMissedVolumes(
  { engine, request, image }: Reservation,
  machine: EngineMachine,
  allocation: Allocation,
): Promise<true | undefined> {
  const node = allocation.nodes.find(({ mountsSubpaths }) => !mountsSubpaths);
  const mayHaveProxy =
    process.platform === 'linux' && !machine.isRemote && isDaemonElsewhere(machine, routeOf(allocation));
  if (!node || !mayHaveProxy || request.components?.includes('mesos-agent') === false) return undefined;
  const probe = { cluster: request.cluster, image: await image };
  return (await engine.with((docker) => bindReachesVolume(docker, probe, node))) ? undefined : true;
}

/** Only clusters with upstream programs need an image set. */
async function addImageSet({ engine, request, stored }: Reservation, allocation: Allocation): Promise<Allocation> {
  if (!request.programs) return allocation;
  return {
    ...allocation,
    imageSet: stored?.imageSet ?? (await chooseImageSet(engine)),
    clusterdTag: stored?.clusterdTag,
  };
}

/**
 * Checks that nobody else uses the cluster's name in the engine, and claims it for the job. For a new cluster, it removes
 * what an earlier one without a record has left, which would occupy the names.
 * @returns the cluster's containers
 */
async function takeOverName(
  docker: Docker,
  cluster: string,
  { folder, isKnown, job }: { folder: string; isKnown: boolean; job: Job | undefined },
): Promise<ClusterContainer[]> {
  const [containers, network] = await Promise.all([
    listClusterContainers(docker, cluster),
    inspectNetwork(docker, networkName(cluster)),
  ]);
  if (network && network.Labels?.[labels.cluster] !== cluster) throw nameInUseError(`a network '${network.Name}'`);
  assertSameStateFolder(cluster, folder, [
    ...containers,
    ...(network ? [{ name: network.Name, folder: network.Labels?.[labels.folder] }] : []),
  ]);
  const removeLeftovers = async () => {
    if (isKnown) return;
    await forEachContainer(docker, containers, removeContainer);
    if (network) await removeNetwork(docker, network.Id);
  };
  const keptContainers = isKnown ? containers : [];
  await claimCluster(docker, { cluster, folder, job, keepsContainers: keptContainers.length > 0, removeLeftovers });
  return keptContainers;
}

/** Creates the cluster's network and volumes. */
async function createNetworkAndVolumes(
  docker: Docker,
  {
    cluster,
    repository,
    nodes,
    subnet: fixed,
    programs,
    isIpv4Only,
    isIsolated,
    dockerNetworks = [],
  }: AllocationRequest,
  stored: Allocation | undefined,
  options: { folder: string; local: boolean; forwarded: boolean; subpaths: SubpathChoice },
): Promise<{ subnet: Subnet; volumes: NodeVolume[] }> {
  const { folder, local, forwarded, subpaths } = options;
  const network = ensureNetwork(docker, {
    cluster,
    folder,
    local,
    // An upstream agent only keeps its id at the same address.
    movable: programs === undefined,
    isIpv4Only,
    isIsolated,
    fixed,
    known: stored?.subnet,
  });
  const volumes = nodes.map(({ name }) => ensureNodeVolume(docker, { cluster, folder }, name, subpaths));
  const ports = forwarded ? [ensureForwarderVolume(docker, { cluster, folder })] : [];
  await settleAll<unknown>([markAsOwn(docker, cluster, folder, repository), network, ...volumes, ...ports]);
  // These come after the cluster's own network, so that the engine doesn't choose its subnet for them.
  await ensureNamedNetworks(docker, { cluster, folder }, dockerNetworks, { isIsolated });
  return { subnet: await network, volumes: await Promise.all(volumes) };
}

async function chooseImageSet(engine: DockerEngine): Promise<ImageSetName> {
  const [{ arch }, info] = await Promise.all([engine.version(), engine.info()]);
  return chooseSuitableImageSet({ arch, cgroups: readCgroupVersion(info) });
}

/** Completes the ports that were reserved on the host machine with the nodes' addresses and folders in Docker. */
function toDockerAllocation(
  hostPorts: Allocation,
  subnet: Subnet,
  volumes: readonly NodeVolume[],
  stored: Allocation | undefined,
  {
    reach,
    local,
    ports,
  }: { reach?: { host: string; publishedAt: string }; local: boolean; ports: NodeAllocation['ports'] },
): Allocation {
  const keptNodes = stored?.subnet === formatSubnet(subnet) ? stored.nodes : [];
  const usedAddresses = new Set(keptNodes.map(({ address }) => address));
  const takeFreeAddress = (): string => {
    for (let n = 1; ; n++) {
      const address = nodeAddress(subnet, n);
      if (usedAddresses.has(address)) continue;
      usedAddresses.add(address);
      return address;
    }
  };
  const nodes = hostPorts.nodes.map((node, i): NodeAllocation => {
    const keptNode = keptNodes.find(({ name }) => name === node.name);
    return {
      ...node,
      address: keptNode?.address ?? takeFreeAddress(),
      ports,
      ...(reach ? { published: withPublishedHost(node.published, reach.host), publishedAt: reach.publishedAt } : {}),
      ...volumes[i]!,
    };
  });
  const current = upstreamResolvers(nodes.map(({ address }) => address));
  // While the machine is offline, the known resolvers stay, since a change would restart the nodes for nothing.
  const resolvers = current.length > 0 ? current : (stored?.resolvers ?? []);
  return {
    ...hostPorts,
    nodes,
    subnet: formatSubnet(subnet),
    resolvers,
    warnings: [
      // The note about the stored subnet is replaced.
      ...hostPorts.warnings.filter((warning) => !stored?.subnet || !warning.includes(stored.subnet)),
      describeSubnet(subnet, readHostNetworks(local).routes),
    ],
    secretsDir,
  };
}

function describeSubnet(subnet: Subnet, routes: readonly HostRoute[]): string {
  const note = formatSubnetNote(formatSubnet(subnet));
  const route = findEnclosingRoute(subnet, routes);
  if (!route) return note;
  const effect = route.table
    ? `it is in the routing table ${route.table}, so it may take the requests that are meant for the cluster`
    : 'while the cluster exists, it hides hosts there with the same addresses';
  return `${note} This machine has a route to ${formatSubnet(route)}, perhaps a VPN's: ${effect}. Another network.subnet avoids that.`;
}

/** Converts an allocation back to the form in which its ports were reserved: as published on the host machine. */
function asPublished(allocation: Allocation): Allocation {
  return {
    ...allocation,
    nodes: allocation.nodes.map((node) => ({
      ...node,
      // Ports of another machine can't be tested from here; this machine's are tested instead.
      address: node.publishedAt === undefined ? node.published['mesos-agent'].host : '127.0.0.1',
      ports: Object.fromEntries(
        Object.entries(node.published).map(([name, { port }]) => [name, port]),
      ) as NodeAllocation['ports'],
    })),
  };
}

function withPublishedHost(published: NodeAllocation['published'], host: string): NodeAllocation['published'] {
  return Object.fromEntries(
    portNames.map((name) => [name, { host, port: published[name].port }]),
  ) as NodeAllocation['published'];
}

/** Chooses where the ports are opened. An engine on another machine that publishes them is reached by its name. */
function choosePublishAddress(
  { endpoint }: DockerEngine,
  request: AllocationRequest,
  machine: EngineMachine,
  route: Route,
): { addresses: AllocationRequest['addresses']; address?: string; reach?: { host: string; publishedAt: string } } {
  if (route === 'tunnel') return { addresses: request.addresses };
  if (!machine.isRemote) {
    if (request.publish !== undefined) return { addresses: request.addresses, address: request.publish };
    const hasAddresses = hasAddressPerNode(machine, request.addresses === 'per-node');
    return { addresses: hasAddresses ? request.addresses : 'port-blocks' };
  }
  const host = endpoint.kind === 'tcp' ? endpoint.host : '';
  return { addresses: 'port-blocks', reach: { host, publishedAt: request.publish! } };
}

/** All users of an engine share the names of clusters. */
function assertSameStateFolder(
  cluster: string,
  folder: string,
  found: readonly Pick<ClusterContainer, 'name' | 'folder'>[],
): void {
  const foreign = found.find((each) => each.folder !== undefined && each.folder !== folder);
  if (!foreign) return;
  throw new DevclusterError(
    'conflict',
    'NAME_IN_USE',
    `Docker already has a cluster '${cluster}' of another origin: ${foreign.name} belongs to ${foreign.folder}`,
    {
      hint: 'Use another name with -c. Removing that cluster would delete its data.',
      details: { folder: foreign.folder },
    },
  );
}
