import { clusterEngine, publishedAddress } from '../components/context.ts';
import { engineOf } from '../components/image-sets.ts';
import { definitions } from '../components/index.ts';
import { presentIn } from '../config/present.ts';
import type { ClusterConfig, Engine, NodeConfig, RuntimeKind } from '../config/types.ts';
import {
  type Component,
  components,
  componentsOf,
  type EndpointName,
  portNames,
  portTable,
} from '../protocols/components.ts';
import { servicesOf } from './services.ts';
import type { ClusterPlan, Endpoints, NodePlan, NodeSite, ServicePlan, Site, UnitPlan } from './types.ts';

export interface PlanInput {
  config: ClusterConfig;
  site: Site;
  runtime: RuntimeKind;
  /** The engine of all components that aren't configured otherwise. */
  engine: Engine;
}

/** Plans everything that will run. Pure: the same input gives the same plan. */
export function makePlan({ config, site, runtime, engine }: PlanInput): ClusterPlan {
  const places = new Map(site.nodes.map((place) => [place.name, place]));
  const placeOf = (node: NodeConfig): NodeSite => {
    const place = places.get(node.name);
    if (!place) throw new Error(`the site has no place for ${node.name}`);
    return place;
  };
  const control = config.nodes.filter((node) => node.control).map(placeOf);
  const engines = Object.fromEntries(
    components.map((component) => [component, engineOf(config, engine, component, site.imageSet)]),
  ) as Record<Component, Engine>;
  const nodes = config.nodes.map((node): NodePlan => {
    const place = placeOf(node);
    const services = componentsOf(node, presentIn(config)).map((component) =>
      definitions[component].plan({
        config,
        runtime,
        site,
        node,
        place,
        control,
        engine: engines[component],
        engines,
      }),
    );
    return {
      name: node.name,
      control: node.control,
      site: place,
      resources: { cpus: node.cpus, mem: node.mem, disk: node.disk, gpus: node.gpus },
      attributes: { node: node.name, ...node.attributes },
      units: unitsOf(node.name, services, {
        ...(config.network.share ? { shared: true } : {}),
        ...(site.credentials ? { credentials: site.credentials } : {}),
      }),
    };
  });
  return {
    name: config.name,
    runtime,
    engine: clusterEngine(config, engines),
    domain: config.network.domain,
    nodes,
    endpoints: endpointsOf(nodes),
    ...(site.forwarded && site.subnet !== undefined
      ? { portForwarder: { subnet: site.subnet, shared: config.network.share } }
      : {}),
    seed: config.seed,
  };
}

function endpointsOf(nodes: readonly NodePlan[]): Endpoints {
  const lists = Object.fromEntries(
    portNames.flatMap((port) => {
      const { endpoint } = portTable[port];
      const having = nodes.filter((node) => servicesOf(node).some((service) => service.ports.includes(port)));
      return endpoint ? [[endpoint, having.map(({ site }) => publishedAddress(site, port))]] : [];
    }),
  ) as Record<EndpointName, string[]>;
  return { ...lists, zookeeper: lists.zookeeper.join(',') };
}

/**
 * Embedded servers and upstream programs that run as local processes share one unit, the node host. An upstream program
 * in a container is a separate unit.
 */
function unitsOf(
  node: string,
  services: readonly ServicePlan[],
  access: Pick<UnitPlan, 'shared' | 'credentials'>,
): UnitPlan[] {
  const isHosted = (service: ServicePlan) => service.engine === 'embedded' || service.command !== undefined;
  const hosted = services.filter(isHosted);
  const own = services.filter((service) => !isHosted(service));
  return [
    ...(hosted.length > 0 ? [{ id: node, node, ...access, services: hosted }] : []),
    ...own.map((service) => ({ id: `${node}/${service.component}`, node, services: [service] })),
  ];
}
