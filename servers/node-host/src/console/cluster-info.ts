import type { ReadAliases } from '#protocols/devcluster/alias-file';
import { componentTable } from '#protocols/devcluster/components';
import type { ConsoleCluster, ConsoleNode, ConsoleSettings } from '#protocols/devcluster/console';
import { createTimeoutSignal } from '#support/async/timeout-signal';
import { HttpError } from '#support/http/server';
import { splitAddress } from '#support/net/server-address';
import type { ProbeNodes } from './node-probe.ts';
import { getAgentAddress, type RegisteredAgent, type ServiceClient } from './service-client.ts';

/** The wait for the leading master is short, since the cluster can be shown without its response. */
const masterTimeoutMs = 300;

/**
 * Returns a function that describes the cluster and the state of its nodes. Only the leading master knows the nodes
 * that were added after the console started. While no master leads, or no agent has registered with a new one, the last
 * known agents are used.
 */
export function createClusterInfo(
  { cluster }: ConsoleSettings,
  services: ServiceClient,
  probeNodes: ProbeNodes,
  readAliases: ReadAliases = () => undefined,
): () => Promise<ConsoleCluster> {
  let lastKnownAgents: readonly RegisteredAgent[] = [];
  // A node stays here after the master has forgotten it, so that it can be shown as failed.
  const addedNodes = new Map<string, ConsoleNode>();
  return async () => {
    const registeredAgents = await services.agents(createTimeoutSignal(masterTimeoutMs)).catch(() => []);
    if (registeredAgents.length > 0) lastKnownAgents = registeredAgents;
    for (const node of listAddedNodes(cluster.nodes, lastKnownAgents)) addedNodes.set(node.name, node);

    const knownNames = new Set([...cluster.nodes.map(({ name }) => name), ...lastKnownAgents.map(getNodeName)]);
    const belongsToCluster = (node: ConsoleNode) => knownNames.has(node.name) || isFaulty(node);
    const probedNodes = await probeNodes([...cluster.nodes, ...[...addedNodes.values()].sort(compareNames)]);
    for (const node of probedNodes) if (!belongsToCluster(node)) addedNodes.delete(node.name);

    const dns = cluster.dns && { dns: { ...cluster.dns, aliases: readAliases() ?? cluster.dns.aliases } };
    return { ...cluster, ...dns, version: componentTable.console.version, nodes: probedNodes.filter(belongsToCluster) };
  };
}

function compareNames(a: ConsoleNode, b: ConsoleNode): number {
  return a.name.localeCompare(b.name, 'en', { numeric: true });
}

/** The master forgets a failed node as it does a removed one. Only the state of a local process shows the difference. */
function isFaulty({ state }: ConsoleNode): boolean {
  return state !== undefined && state !== 'stopped';
}

/** Lists the nodes that were added after the console started: each agent that isn't on a planned node means one. */
function listAddedNodes(plannedNodes: readonly ConsoleNode[], agents: readonly RegisteredAgent[]): ConsoleNode[] {
  const names = new Set(plannedNodes.map(({ name }) => name));
  return agents
    .filter((agent) => !names.has(getNodeName(agent)))
    .map((agent) => describeAddedNode(agent, plannedNodes[0]));
}

/** Returns the agent's `node` attribute, which devcluster sets, or else its host name. */
function getNodeName({ attributes, hostname }: RegisteredAgent): string {
  return typeof attributes?.node === 'string' ? attributes.node : hostname;
}

/**
 * An added node runs the components that every node has. Their ports have the same offsets from the agent's port as on
 * a control node.
 */
function describeAddedNode(agent: RegisteredAgent, controlNode: ConsoleNode | undefined): ConsoleNode {
  const { host, port } = splitAddress(getAgentAddress(agent));
  const services = controlNode?.services ?? [];
  const { port: controlAgentPort } = splitAddress(
    services.find(({ component }) => component === 'mesos-agent')?.address ?? '',
  );
  return {
    name: getNodeName(agent),
    address: host,
    control: false,
    services: services
      .filter(({ component }) => componentTable[component].placement === 'every node')
      .map(({ url: _, ...service }) => ({
        ...service,
        address: `${host}:${port + splitAddress(service.address).port - controlAgentPort}`,
      })),
  };
}

/** The URL of the HTTP API of a service on a node. @throws HttpError 404 */
export async function findApiUrl(
  { cluster }: ConsoleSettings,
  services: ServiceClient,
  name: string,
  component: 'mesos-dns' | 'load-balancer',
): Promise<string> {
  const nodes = cluster.nodes.some((node) => node.name === name)
    ? cluster.nodes
    : listAddedNodes(cluster.nodes, await services.agents());
  const node = nodes.find((each) => each.name === name);
  const service = node?.services.find((each) => each.component === component);
  if (service) return `http://${service.address}`;
  throw new HttpError(404, {
    message: `There is no ${component === 'mesos-dns' ? 'Mesos-DNS' : 'load balancer'} on a node '${name}'`,
  });
}
