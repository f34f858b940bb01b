import {
  type Component,
  components,
  componentsOf,
  type EndpointName,
  portNames,
  portTable,
} from '#protocols/devcluster/components';
import { locateAgentFolder } from '../components/agent-folder.ts';
import { type ComponentContext, clusterEngine, publishedAddress } from '../components/context.ts';
import { volumeName } from '../components/docker-names.ts';
import { planGate } from '../components/gate.ts';
import { chooseComponentEngine } from '../components/image-sets.ts';
import { componentDefinitions } from '../components/index.ts';
import { listNameservers, selectHostNameservers } from '../components/mesos-dns.ts';
import { planRouter } from '../components/router.ts';
import { planSidecar } from '../components/sidecar.ts';
import { listEnabledComponents } from '../config/enabled-components.ts';
import type { ClusterConfig, Engine, NodeConfig, RuntimeKind } from '../config/types.ts';
import { servicesOf } from './services.ts';
import type { Allocation, ClusterPlan, Endpoints, NodeAllocation, NodePlan, ServicePlan, UnitPlan } from './types.ts';

export interface PlanInput {
  config: ClusterConfig;
  allocation: Allocation;
  runtime: RuntimeKind;
  /** The engine of all components that aren't configured otherwise. */
  engine: Engine;
  marathonPrincipal?: string | undefined;
  /** Is set if the upstream programs get a gate. */
  gate?: { sudoUid?: number | undefined } | undefined;
  /** Whether the cluster has its own Docker volumes in place of the named ones of its apps. */
  usesOwnMounts?: boolean;
}

/** Plans everything that will run. Pure: the same input gives the same plan. */
export function makePlan(input: PlanInput): ClusterPlan {
  const { config, allocation, runtime, engine, marathonPrincipal, gate, usesOwnMounts } = input;
  const nodeAllocations = new Map(allocation.nodes.map((nodeAllocation) => [nodeAllocation.name, nodeAllocation]));
  const allocationOf = (node: NodeConfig): NodeAllocation => {
    const nodeAllocation = nodeAllocations.get(node.name);
    if (!nodeAllocation) throw new Error(`the allocation has no entry for ${node.name}`);
    return nodeAllocation;
  };
  const controlAllocations = config.nodes.filter((node) => node.control).map(allocationOf);
  const engines = Object.fromEntries(
    components.map((component) => [component, chooseComponentEngine(config, engine, component, allocation.imageSet)]),
  ) as Record<Component, Engine>;
  const nodes = config.nodes.map((node): NodePlan => {
    const nodeAllocation = allocationOf(node);
    const contextOf = (component: Component): ComponentContext => ({
      config,
      runtime,
      allocation,
      node,
      nodeAllocation,
      control: controlAllocations,
      engine: engines[component],
      engines,
      marathonPrincipal,
      ownVolumes: usesOwnMounts ? { cluster: config.name, nodeVolume: volumeName(config.name, node.name) } : undefined,
    });
    const services = componentsOf(node, listEnabledComponents(config)).map((component) =>
      componentDefinitions[component].plan(contextOf(component)),
    );
    const agentDir = locateAgentFolder(config, runtime, nodeAllocation.dataDir);
    const sidecar = planSidecar(contextOf('mesos-agent'), services, agentDir);
    // Only the port forwarder can tell a gate whose connection it has.
    const nodeGate = gate && allocation.forwarded ? planGate(contextOf('mesos-agent'), services) : undefined;
    return {
      name: node.name,
      control: node.control,
      allocation: nodeAllocation,
      agentDir,
      resources: { cpus: node.cpus, mem: node.mem, disk: node.disk, gpus: node.gpus },
      attributes: { node: node.name, ...node.attributes },
      units: groupIntoUnits(node.name, services, {
        ...(config.network.share ? { shared: true } : {}),
        ...(allocation.credentials ? { credentials: allocation.credentials } : {}),
        ...(sidecar && { sidecar }),
        ...(nodeGate && { gate: nodeGate }),
      }),
    };
  });
  const { isTunneled, hasLocalDaemon } = allocation;
  // A cluster behind a tunnel to another machine has the nameservers of that machine.
  const hostNameservers = isTunneled && !hasLocalDaemon ? undefined : selectHostNameservers({ config, allocation });
  const tunnel = isTunneled && { isTunneled, ...(hasLocalDaemon && { hasLocalDaemon }) };
  const router = planRouter({ config, allocation }, nodes.flatMap(servicesOf), listNameservers({ config, allocation }));
  return {
    name: config.name,
    runtime,
    engine: clusterEngine(config, engines),
    domain: config.network.domain,
    nodes,
    endpoints: collectEndpoints(nodes),
    ...(allocation.forwarded && allocation.subnet !== undefined
      ? { portForwarder: { subnet: allocation.subnet, shared: config.network.share, ...gate, ...tunnel } }
      : {}),
    ...(router && { router }),
    ...(hostNameservers && { hostNameservers }),
    seed: config.seed,
  };
}

function collectEndpoints(nodes: readonly NodePlan[]): Endpoints {
  const addressLists = Object.fromEntries(
    portNames.flatMap((port) => {
      const { endpoint } = portTable[port];
      const nodesWithPort = nodes.filter((node) => servicesOf(node).some((service) => service.ports.includes(port)));
      return endpoint ? [[endpoint, nodesWithPort.map(({ allocation }) => publishedAddress(allocation, port))]] : [];
    }),
  ) as Record<EndpointName, string[]>;
  return { ...addressLists, zookeeper: addressLists.zookeeper.join(',') };
}

/**
 * Embedded servers and upstream programs that run as local processes share one unit, the node host. An upstream program
 * in a container is a separate unit.
 */
function groupIntoUnits(
  node: string,
  services: readonly ServicePlan[],
  host: Pick<UnitPlan, 'shared' | 'credentials' | 'sidecar' | 'gate'>,
): UnitPlan[] {
  // Of the upstream programs, only those that run as local processes have a `command`.
  const isHosted = (service: ServicePlan) => service.engine === 'embedded' || service.command !== undefined;
  const hostedServices = services.filter(isHosted);
  const containerServices = services.filter((service) => !isHosted(service));
  return [
    ...(hostedServices.length > 0 || host.sidecar || host.gate
      ? [{ id: node, node, ...host, services: hostedServices }]
      : []),
    ...containerServices.map((service) => ({ id: `${node}/${service.component}`, node, services: [service] })),
  ];
}
