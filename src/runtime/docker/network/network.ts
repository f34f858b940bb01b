import { readFileSync } from 'node:fs';
import type Docker from 'dockerode';
import type { NetworkInspectInfo } from 'dockerode';
import { settleAll } from '#support/async/promises';
import { retry } from '#support/async/retry';
import { adaptCommands } from '#support/command-lines';
import { DevclusterError, valueOr } from '#support/errors';
import { fallBackTo } from '#support/ignored-errors';
import { valueAt } from '#support/values/value-at';
import { formatRuntimeOption } from '#support/wording';
import { labels, networkName } from '../../../components/docker-names.ts';
import { locateRouter } from '../../../components/router.ts';
import { createIsolationError } from '../../../config/isolation.ts';
import { busyEngineMs } from '../engine/engine.ts';
import { engineMessage, ignoreStatuses } from '../engine/errors.ts';
import { upstreamResolvers } from './resolvers.ts';
import {
  addressOf,
  candidateSubnets,
  formatSubnet,
  gatewayOf,
  type HostNetworks,
  overlap,
  parseRoutes,
  parseSubnet,
  poolOf,
  rankSubnets,
  type Subnet,
} from './subnets.ts';

export interface NetworkRequest {
  cluster: string;
  /** Folder of the cluster's record. */
  folder: string;
  /** The configured subnet. */
  fixed?: string | undefined;
  /** The cluster's previous subnet. */
  known?: string | undefined;
  /** Whether the cluster may get another subnet than before. */
  movable: boolean;
  /** Whether the engine has the same routes as this machine. */
  local: boolean;
  isIpv4Only?: boolean | undefined;
  isIsolated?: boolean | undefined;
  /** These replace the cluster's labels, for a network that belongs to no cluster. */
  Labels?: Record<string, string>;
}

/**
 * The cluster's own bridge network: the existing one, or a new one in a free subnet. Creating it is also the
 * reservation, since the engine refuses subnets that overlap. A cluster whose network was removed gets the same subnet
 * again, or another one if that is taken.
 * @throws DevclusterError conflict: the configured subnet is taken; usage: it is invalid
 */
export async function ensureNetwork(docker: Docker, request: NetworkRequest): Promise<Subnet> {
  const existing = await inspectNetwork(docker, networkName(request.cluster));
  const existingSubnet = existing?.IPAM?.Config?.[0]?.Subnet;
  const subnet = existingSubnet === undefined ? undefined : parseSubnet(existingSubnet);
  if (existing && request.isIsolated && !isIsolatedNetwork(existing))
    throw createIsolationError(`the network '${existing.Name}' has no router`, adaptCommands('Run `devcluster up`'));
  if (subnet) return subnet;
  const desired = request.fixed ?? request.known;
  if (desired !== undefined) {
    const parsed = parseSubnet(desired);
    if (!parsed)
      throw new DevclusterError('usage', 'BAD_SUBNET', `network.subnet is '${desired}', which is not a subnet`, {
        hint: 'For instance: 10.231.7.0/24.',
      });
    if (request.isIsolated) assertRoomForRouter(desired);
    const failure = await tryCreate(docker, request, parsed);
    if (failure === undefined) return parsed;
    if (request.fixed !== undefined || !request.movable) throw await subnetInUseError(docker, request, parsed, failure);
  }
  let failure = 'this machine uses all of those tried';
  for (const candidate of subnetsFor(request.cluster, readHostNetworks(request.local))) {
    const rejection = await tryCreate(docker, request, candidate);
    if (rejection === undefined) return candidate;
    failure = rejection;
  }
  throw new DevclusterError('missing', 'NO_SUBNET_LEFT', `There is no free subnet for the cluster: ${failure}`, {
    hint: `Set network.subnet to one that is free, or use ${formatRuntimeOption('process')}, which needs no subnet.`,
  });
}

/** In a subnet without a pool, a task could take the router's address. @throws DevclusterError CANNOT_ISOLATE */
export function assertRoomForRouter(subnet: string): void {
  const parsed = parseSubnet(subnet);
  if (parsed && !poolOf(parsed))
    throw createIsolationError(`${subnet} has no room for a router`, 'Set network.subnet to a /26 or a larger one');
}

/** Names the network that has the subnet, if known, so that the user can remove it. */
async function subnetInUseError(
  docker: Docker,
  { cluster, fixed }: NetworkRequest,
  subnet: Subnet,
  failure: string,
): Promise<DevclusterError> {
  const conflictingNetwork = (await docker.listNetworks()).find(({ IPAM }) =>
    (IPAM?.Config ?? []).some((each) => {
      const other = parseSubnet(each.Subnet ?? '');
      return other !== undefined && overlap(other, subnet);
    }),
  );
  const why = conflictingNetwork ? `the network '${conflictingNetwork.Name}' has it` : failure;
  const remedy = conflictingNetwork
    ? `Remove that network ('docker network rm ${conflictingNetwork.Name}')`
    : 'Free it';
  return new DevclusterError(
    'conflict',
    'SUBNET_IN_USE',
    `The subnet ${formatSubnet(subnet)} isn't available: ${why}`,
    {
      hint:
        fixed === undefined
          ? `${remedy}, and run this again. The cluster '${cluster}' needs that subnet to keep its apps and their data.`
          : `${remedy}, set network.subnet to another one, or leave it out to let devcluster choose.`,
    },
  );
}

/** The subnets to try for a new cluster, in order. */
export function subnetsFor(cluster: string, hostNetworks: HostNetworks): Subnet[] {
  return rankSubnets(candidateSubnets(cluster), hostNetworks);
}

export function nodeAddress(subnet: Subnet, n: number): string {
  const address = addressOf(subnet, n);
  if (address !== undefined) return address;
  throw new DevclusterError(
    'usage',
    'SUBNET_TOO_SMALL',
    `The subnet ${formatSubnet(subnet)} has no room for ${n} nodes`,
    {
      hint: 'Set network.subnet to a larger one, for instance a /24.',
    },
  );
}

export function inspectNetwork(docker: Docker, name: string): Promise<NetworkInspectInfo | undefined> {
  return ignoreStatuses<NetworkInspectInfo>(docker.getNetwork(name).inspect(), 404);
}

/**
 * With this auxiliary address, Docker's bridge driver gives containers another default route than the engine's machine.
 * Source: libnetwork/drivers/bridge/bridge_linux.go of Moby. Docker doesn't document that, so the router checks it.
 */
const gatewayOption = 'DefaultGatewayIPv4';

function isIsolatedNetwork({ IPAM }: NetworkInspectInfo): boolean {
  return valueAt(IPAM?.Config?.[0], ['AuxiliaryAddresses', gatewayOption]) !== undefined;
}

/** @returns undefined if the cluster has no network */
export async function hasIsolatedNetwork(docker: Docker, cluster: string): Promise<boolean | undefined> {
  const network = await inspectNetwork(docker, networkName(cluster));
  return network && isIsolatedNetwork(network);
}

/**
 * Removes a network. Other containers in it, such as one that the user connected to look at the cluster, keep running
 * without it.
 */
export async function removeNetwork(docker: Docker, id: string): Promise<void> {
  const network = docker.getNetwork(id);
  // Docker has no code for this error, and its status doesn't tell it from others.
  const isUsed = (error: unknown) => /active endpoints/i.test(engineMessage(error));
  const remove = async () => {
    try {
      await ignoreStatuses(network.remove(), 404);
    } catch (error) {
      if (!isUsed(error)) throw error;
      const endpoints = Object.values((await inspectNetwork(docker, id))?.Containers ?? {});
      // An endpoint that has outlived its container can only be disconnected by its name.
      await settleAll(
        endpoints.map(({ Name }) => network.disconnect({ Container: Name, Force: true }).catch(() => {})),
      );
      throw error;
    }
  };
  // A container that is being removed stays connected a little longer.
  await retry(remove, { delayMs: 20, timeoutMs: busyEngineMs, retryable: isUsed });
}

const mtuOption = 'com.docker.network.driver.mtu';
const defaultMtu = 1500;

/**
 * The daemon's `--mtu` only covers its default bridge, so a new network copies that bridge's value. With a larger one,
 * connections to some servers hang. Source: daemon/command/config.go of Moby.
 */
export async function fetchMtuOptions(docker: Docker): Promise<{ Options?: Record<string, string> }> {
  const mtu = (await inspectNetwork(docker, 'bridge').catch(fallBackTo(undefined)))?.Options?.[mtuOption];
  // Only a value below Docker's default prevents hangs. Without the option, the daemon's `default-network-opts` apply.
  return mtu && Number(mtu) < defaultMtu ? { Options: { [mtuOption]: mtu } } : {};
}

/** @returns why the engine refuses the subnet; undefined when the network was created */
async function tryCreate(docker: Docker, request: NetworkRequest, subnet: Subnet): Promise<string | undefined> {
  const pool = poolOf(subnet);
  try {
    await docker.createNetwork({
      Name: networkName(request.cluster),
      Driver: 'bridge',
      CheckDuplicate: true,
      ...(await fetchMtuOptions(docker)),
      ...((request.isIpv4Only || request.isIsolated) && { EnableIPv6: false }),
      IPAM: {
        Driver: 'default',
        Config: [
          {
            Subnet: formatSubnet(subnet),
            Gateway: gatewayOf(subnet),
            ...(pool ? { IPRange: formatSubnet(pool) } : {}),
            ...(request.isIsolated && {
              AuxiliaryAddresses: { [gatewayOption]: locateRouter(formatSubnet(subnet)).gateway },
            }),
          },
        ],
      },
      Labels: request.Labels ?? {
        [labels.cluster]: request.cluster,
        [labels.kind]: 'network',
        [labels.folder]: request.folder,
      },
    });
    return undefined;
  } catch (error) {
    const text = engineMessage(error);
    if (/overlap|already (exists|in use)|conflicts with network|pool/i.test(text)) return text;
    throw error;
  }
}

/**
 * The networks that a subnet on this machine could hide; empty if they aren't known.
 * @param local whether the engine has the same routes as this machine
 */
export function readHostNetworks(local: boolean): HostNetworks {
  if (!local) return { routes: [], needed: [] };
  return valueOr(
    () => ({ routes: parseRoutes(readFileSync('/proc/net/fib_trie', 'latin1')), needed: upstreamResolvers() }),
    { routes: [], needed: [] },
  );
}
