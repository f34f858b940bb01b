import { findNetworkParameter } from '#protocols/docker/parameters';
import { type ContainerRequest, ContainerRequestError } from '#protocols/docker/request';
import type { ContainerInfo, NetworkInfo } from '#protocols/mesos/types';
import type { ContainerDns } from './dns.ts';
import type { Forward } from './forward.ts';
import type { NodePlacement } from './placement.ts';

/** The network settings of a task's container. */
export interface ContainerNetwork {
  /** The `NetworkMode` in the engine's API. */
  mode: string;
  /** Whether the container uses another network namespace, or none. It then has no address and ports of its own. */
  shared: boolean;
  /** Further networks of the task. */
  others: readonly string[];
  /**
   * The network that connects the container with its node and the cluster's DNS servers. The container joins it even if
   * the task only names others: Docker isolates bridges, and connecting nodes to those would change their addresses.
   */
  reachedIn: string;
  /** The network mode by which an entry of `default_container_dns` is chosen. */
  kind: 'HOST' | 'BRIDGE' | 'NONE' | 'USER';
}

/** A task's network: the container's settings and its ports. */
export interface TaskNetwork {
  network: ContainerNetwork;
  /** Ports of the node to forward to the container; by the agent, or by the engine if there is no node. */
  forwards: Forward[];
}

/**
 * HOST tasks use their node's network namespace, BRIDGE tasks the cluster's network, and USER tasks the network that
 * they name. Outside of a cluster, an agent uses the engine's host and its default bridge, like the upstream agent. A
 * Docker parameter `net` or `network` overrides the task's mode.
 * @throws ContainerRequestError
 */
export function selectDockerNetwork(container: ContainerInfo, placement: NodePlacement): ContainerNetwork {
  const parameter = findNetworkParameter(container.docker?.parameters ?? []);
  if (parameter !== undefined) return resolveNetworkName(parameter, placement);
  switch (container.docker?.network ?? 'HOST') {
    case 'HOST':
      return resolveNetworkName('host', placement);
    case 'BRIDGE':
      return resolveNetworkName('bridge', placement);
    case 'NONE':
      return resolveNetworkName('none', placement);
    case 'USER': {
      const [info, ...others] = container.network_infos ?? [];
      if (!info) throw new ContainerRequestError('No network info found in container info');
      if (others.length > 0) throw new ContainerRequestError('Only a single network can be defined in Docker run');
      if (!info.name) throw new ContainerRequestError('No network name found in network info');
      return resolveNetworkName(info.name, placement);
    }
  }
}

/** Whether the container of the task's node stands in for the host network. */
export function isNodeNetwork({ kind, mode }: ContainerNetwork): boolean {
  return kind === 'HOST' && mode !== 'host';
}

/** Converts a value of `docker run --network` to the settings of a container on this node. */
function resolveNetworkName(name: string, { network, nodeContainer }: NodePlacement): ContainerNetwork {
  const createNetwork = (kind: ContainerNetwork['kind'], mode: string, shared: boolean, reachedIn = mode) => {
    return { kind, mode, shared, others: [], reachedIn };
  };
  if (name === 'host')
    return createNetwork('HOST', nodeContainer === undefined ? 'host' : `container:${nodeContainer}`, true);
  if (name === 'bridge' || name === 'default') return createNetwork('BRIDGE', network ?? 'bridge', false);
  if (name === 'none') return createNetwork('NONE', 'none', true);
  if (name.startsWith('container:')) return createNetwork('USER', name, true);
  return createNetwork('USER', name, false, network);
}

/** Marathon's name for the network of containers on a bridge, unless `--mesos_bridge_name` is set. */
const bridgeName = 'mesos-bridge';

/**
 * The network settings of a Mesos container: its node's own, or those that it names.
 * @throws ContainerRequestError
 */
export function selectMesosNetwork(networks: readonly NetworkInfo[], placement: NodePlacement): TaskNetwork {
  const [first, ...others] = networks.map(({ name }) => {
    if (!name) throw new ContainerRequestError('No network name found in network info');
    return resolveNetworkName(name === bridgeName ? 'bridge' : name, placement);
  });
  if (!first) return { network: resolveNetworkName('host', placement), forwards: [] };
  const mappings = networks.flatMap(({ port_mappings = [] }) => port_mappings);
  const forwards = mappings.flatMap(({ host_port, container_port, protocol = 'tcp' }) =>
    protocol.split(',').map((each) => ({
      protocol: each.toLowerCase() === 'udp' ? ('udp' as const) : ('tcp' as const),
      hostPort: host_port,
      containerPort: container_port,
    })),
  );
  return { network: { ...first, others: others.map(({ mode }) => mode) }, forwards };
}

/** Outside of a cluster the engine publishes the ports at the agent's address, where clients expect the task. */
export function publishPorts(request: ContainerRequest, forwards: readonly Forward[], ip: string): void {
  if (forwards.length === 0) return;
  const bindings: NonNullable<ContainerRequest['HostConfig']['PortBindings']> = {};
  request.ExposedPorts = {};
  for (const { protocol, hostPort, containerPort } of forwards) {
    const port = `${containerPort}/${protocol}`;
    request.ExposedPorts[port] = {};
    bindings[port] = [...(bindings[port] ?? []), { HostIp: ip, HostPort: String(hostPort) }];
  }
  request.HostConfig.PortBindings = bindings;
}

/**
 * Adds the agent's DNS settings for a container with a network of its own, unless it names its own servers. Upstream
 * also leaves the servers out for a container with only a search domain or an option, but there Docker then uses the
 * agent's resolv.conf, whereas here it would use the host machine's, which doesn't name Mesos-DNS.
 */
export function addDns(
  request: ContainerRequest,
  network: ContainerNetwork,
  dnsEntries: readonly ContainerDns[],
): void {
  const { Dns, DnsSearch, DnsOptions } = request.HostConfig;
  if (network.shared || Dns) return;
  const entriesForMode = dnsEntries.filter(({ mode }) => mode === network.kind);
  const entry =
    entriesForMode.findLast(({ name }) => name === network.mode) ??
    entriesForMode.findLast(({ name }) => name === undefined);
  if (!entry) return;
  Object.assign(request.HostConfig, {
    Dns: [...entry.nameservers],
    DnsSearch: DnsSearch ?? [...entry.search],
    DnsOptions: DnsOptions ?? [...entry.options],
  });
}
