// Decides how this machine reaches a cluster in Docker. `up`, `generate compose` and `doctor` all ask here.
import type Docker from 'dockerode';
import { labels, portForwarderName, volumeName } from '../../components/docker-names.ts';
import { createIsolationError } from '../../config/isolation.ts';
import type { Allocation } from '../../topology/types.ts';
import type { AllocationRequest } from '../types.ts';
import { toClaim } from './ci-jobs/claim.ts';
import { identifyThisJob, type Job } from './ci-jobs/job.ts';
import type { EngineMachine } from './engine/machine.ts';

/**
 * - `forwarder`: the port forwarder opens the ports in this machine's network.
 * - `tunnel`: the forwarder is in the cluster's network, and is reached through Docker's API.
 * - `published`: Docker publishes the ports.
 */
export type Route = 'forwarder' | 'tunnel' | 'published';

/** Describes an existing cluster whose data is in the engine. */
export interface ExistingRoute {
  /** The route in the cluster's record, which may be from a start in another engine. */
  recorded: Route;
  hasForwarderVolume: boolean;
}

/**
 * An existing cluster keeps its route, since with another one it would find its own ports taken. To end published
 * ports, `up` removes the containers, and changes the recorded route.
 * @param publish the setting `network.publish`
 */
export function decideRoute(machine: EngineMachine, publish: string | undefined, existing?: ExistingRoute): Route {
  const { isRemote, isLoopbackUnreachable, sharesNetwork } = machine;
  const needsTunnel = existing ? existing.recorded === 'tunnel' || isRemote : isLoopbackUnreachable;
  if (needsTunnel && publish === undefined) return 'tunnel';
  // If the engine's volumes contradict the record, the cluster has been in another engine meanwhile.
  const hasSameRoute = existing?.recorded === (existing?.hasForwarderVolume ? 'forwarder' : 'published');
  if (existing && hasSameRoute) return existing.recorded;
  return sharesNetwork ? 'forwarder' : 'published';
}

/**
 * The replies to a client of a published port would pass the router and get lost, so an isolated cluster uses a tunnel.
 * @throws DevclusterError CANNOT_ISOLATE if the user has asked for published ports
 */
export function adaptRoute(
  route: Route,
  { isIsolated, publish }: Pick<AllocationRequest, 'isIsolated' | 'publish'>,
): Route {
  if (!isIsolated || route !== 'published') return route;
  if (publish === undefined) return 'tunnel';
  throw createIsolationError(
    "with network.publish, this Docker publishes the ports itself, and those don't work behind a router",
    'Remove network.publish',
  );
}

/**
 * Whether a tunnel to this engine only stands in for published ports, as with Docker Desktop or rootless Docker. The
 * cluster then has this machine's nameservers and folders, like an open one.
 */
export function replacesPublishedPorts(machine: EngineMachine): boolean {
  return decideRoute(machine, undefined) === 'published';
}

/**
 * Whether the engine can open ports at a loopback address for each node. One in a virtual machine only publishes on
 * 127.0.0.1, and a rootless one can use a port only once, whatever the address.
 * @param isRequested whether the user knows better than the description of the machine
 */
export function hasAddressPerNode(machine: EngineMachine, isRequested: boolean, platform = process.platform): boolean {
  return platform === 'linux' && !machine.rootless && (machine.isThisMachine || isRequested);
}

export function routeOf({ forwarded, isTunneled }: Pick<Allocation, 'forwarded' | 'isTunneled'>): Route {
  if (isTunneled) return 'tunnel';
  return forwarded ? 'forwarder' : 'published';
}

/** @returns undefined if the engine has none of the cluster's data, so that the cluster may choose anew */
export async function findExistingRoute(
  docker: Docker,
  cluster: string,
  stored: Allocation,
): Promise<ExistingRoute | undefined> {
  const { Volumes } = await docker.listVolumes({ filters: { label: [`${labels.cluster}=${cluster}`] } });
  const names = new Set(Volumes?.map(({ Name }) => Name));
  if (!stored.nodes.some(({ name }) => names.has(volumeName(cluster, name)))) return undefined;
  // Only a cluster with a tunnel is claimed from outside the engine's containers.
  const wasTunneled = Volumes?.some((volume) => toClaim(volume)?.job.isInEngine === false);
  return {
    recorded: wasTunneled ? 'tunnel' : routeOf(stored),
    hasForwarderVolume: names.has(portForwarderName(cluster)),
  };
}

/** @returns undefined if the engine couldn't tell other jobs that this one still runs */
export function describeThisJob(
  { isInEngine }: EngineMachine,
  route: Route,
  { isTemporary = false }: AllocationRequest,
): Job | undefined {
  return isInEngine || route === 'tunnel' ? { id: identifyThisJob(), isInEngine, isTemporary } : undefined;
}
