/**
 * DC/OS' virtual IPs (VIPs): what the labels of ports declare, and how a cluster serves each of them. Source:
 * dcos_l4lb_mesos_poller.erl of dcos-net, and `domain_frag` of mesos_state.
 *
 * A VIP is a DNS record, and so moves with its tasks. An address of its own would need root for local processes,
 * NET_ADMIN for a node's container, or else a container for each VIP, with a controller that survives a node.
 */
import { mangleDomain, mangleRfc1123 } from '../dns/labels.ts';
import { usesHostNetwork } from './definition/normalize.ts';
import type { PodDefinition } from './pods.ts';
import type { AppDefinition, Labels } from './types.ts';

export const dcosDomain = 'thisdcos.directory';

/** A port of an app or pod, whose labels may declare VIPs. */
export interface LabelledPort {
  /** The app or pod. */
  owner: string;
  /** The port's position among the owner's ports, from 0. */
  index: number;
  /** `tcp`, `udp`, or both with a comma. */
  protocol: string;
  labels: Labels;
  /** The port at the task's own address, and the one at its agent's. Each is undefined or 0 if it isn't fixed. */
  taskPort: number | undefined;
  hostPort: number | undefined;
}

export interface Vip {
  /** The full DNS name, or an IP address. For an invalid label, it is the label's value. */
  host: string;
  port: number;
  /** The ports that receive the VIP's connections. */
  backends: LabelledPort[];
  route: VipRoute;
}

/**
 * A name resolves to the addresses of its tasks or of their agents, or to the load balancer, which then listens on the
 * VIP's port; on port 80 it treats the name as a virtual host. `reason` completes the sentence "The VIP isn't served, because …".
 */
type VipRoute =
  | { via: 'dns'; address: 'task' | 'agent' }
  | { via: 'balancer' }
  | { via: 'none'; code: keyof typeof reasons; reason: string };

export interface VipOptions {
  /** Whether devcluster's own load balancer runs. */
  hasBalancer: boolean;
  /** Further ports that the balancer can't give to a VIP, such as service ports. */
  takenPorts?: readonly number[];
  /** The default is `marathon`. */
  framework?: string;
}

const reasons = {
  INVALID_LABEL: 'its label is not of the form name:port',
  IP_ADDRESS: 'it is an IP address, and only names are served',
  NEEDS_BALANCER: "its port differs from the task's, which needs `loadBalancer: true`",
  UDP: "its port differs from the task's, and the load balancer doesn't carry UDP",
  PORT_SHARED: "its port differs from the task's, and another such VIP has the same port",
  PORT_TAKEN: "its port differs from the task's, and is in use on the nodes",
} as const;

/** The balancer needs 443 for virtual hosts, and DNS can't move. The cluster's other servers can make way for a VIP. */
const reservedPorts: readonly number[] = [53, 443];

type DeclaredVip = Omit<Vip, 'route'>;

/** The values of a port's VIP labels. */
export function listVipLabels(labels: Labels): string[] {
  return Object.entries(labels).flatMap(([key, value]) => (/^(VIP|vip)/.test(key) ? [value] : []));
}

/** Parses a label's value, such as `/shop/db:5432`. @returns undefined if DC/OS would skip it */
export function parseVip(value: string, framework = 'marathon'): { host: string; port: number } | undefined {
  const colon = value.lastIndexOf(':');
  const [name, digits] = [value.slice(0, Math.max(colon, 0)), value.slice(colon + 1)];
  const port = /^\d+$/.test(digits) ? Number(digits) : 0;
  if (port < 1 || port > 65_535) return undefined;
  if (/^(\d+(\.\d+){3}|\[?[\da-f]*(:[\da-f]*){2,7}\]?)$/i.test(name)) return { host: name, port };
  const label = mangleDomain(name, mangleRfc1123);
  return label ? { host: `${label}.${mangleDomain(framework, mangleRfc1123)}.l4lb.${dcosDomain}`, port } : undefined;
}

/** The fields of a normalized definition, or of one in Marathon's responses, that declare its ports. */
export type PortOwner =
  | (Pick<AppDefinition, 'id'> &
      Partial<Pick<AppDefinition, 'networks' | 'container' | 'portDefinitions' | 'requirePorts'>>)
  | (Pick<PodDefinition, 'id' | 'containers'> & Partial<Pick<PodDefinition, 'networks'>>);

export function listLabelledPorts(definition: PortOwner): LabelledPort[] {
  // Marathon leaves `networks` out of a pod that names none.
  const isOnHost = usesHostNetwork({ networks: definition.networks ?? [] });
  return listDeclaredPorts(definition, isOnHost).map(({ containerPort, hostPort, protocol, labels = {} }, index) => ({
    owner: definition.id,
    index,
    protocol: String(protocol ?? 'tcp').toLowerCase(),
    labels,
    taskPort: isOnHost ? hostPort : containerPort || hostPort,
    hostPort,
  }));
}

interface DeclaredPort {
  containerPort?: number;
  hostPort?: number;
  protocol?: string | readonly string[];
  labels?: Labels;
}

function listDeclaredPorts(definition: PortOwner, isOnHost: boolean): readonly DeclaredPort[] {
  if ('containers' in definition) return definition.containers.flatMap(({ endpoints = [] }) => endpoints);
  if (!isOnHost) return definition.container?.portMappings ?? [];
  return (definition.portDefinitions ?? []).map((port) => ({
    ...port,
    hostPort: definition.requirePorts ? port.port : 0,
  }));
}

/** Decides how each VIP is served. VIPs affect each other, so `ports` must be those of all apps and pods. */
export function planVips(ports: readonly LabelledPort[], options: VipOptions): Vip[] {
  const vipsPerName = [...groupVipsByHost(ports, options.framework).values()];
  // If DNS alone can't serve a name, the balancer has to translate its ports.
  const translated = vipsPerName.filter((vips) => isNamed(vips[0]!) && !findDirectRoute(vips)).flat();
  const usage = {
    taken: new Set([...reservedPorts, ...(options.takenPorts ?? [])]),
    translated: Map.groupBy(translated, ({ port }) => port),
  };
  return vipsPerName.flatMap((vips): Vip[] => {
    if (!isNamed(vips[0]!))
      return vips.map((vip) => ({ ...vip, route: unserved(vip.port === 0 ? 'INVALID_LABEL' : 'IP_ADDRESS') }));
    const directRoute = findDirectRoute(vips);
    if (directRoute) return vips.map((vip) => ({ ...vip, route: directRoute }));
    // A name has one set of addresses for all its ports, so it gets the route that serves more of those ports.
    const vipsViaBalancer = vips.map((vip) => ({ ...vip, route: routeThroughBalancer(vip, usage, options) }));
    const vipsServedAtTasks = vips.filter((vip) => isReachableAt('taskPort', vip, vips));
    if (vipsViaBalancer.filter(({ route }) => route.via === 'balancer').length > vipsServedAtTasks.length)
      return vipsViaBalancer;
    // The name resolves to the tasks. A port that only the balancer could serve gets the reason of a port that it
    // can't.
    const unservedRoute = vipsViaBalancer.find(({ route }) => route.via === 'none')!.route;
    return vipsViaBalancer.map((vip, i) => {
      if (vipsServedAtTasks.includes(vips[i]!)) return { ...vip, route: { via: 'dns', address: 'task' } };
      return vip.route.via === 'none' ? vip : { ...vip, route: unservedRoute };
    });
  });
}

function groupVipsByHost(ports: readonly LabelledPort[], framework: string | undefined): Map<string, DeclaredVip[]> {
  const byHost = new Map<string, DeclaredVip[]>();
  for (const backend of ports)
    for (const value of listVipLabels(backend.labels)) {
      const { host, port } = parseVip(value, framework) ?? { host: value, port: 0 };
      const vips = byHost.get(host) ?? [];
      byHost.set(host, vips);
      const sameVip = vips.find((vip) => vip.port === port);
      if (sameVip) sameVip.backends.push(backend);
      else vips.push({ host, port, backends: [backend] });
    }
  return byHost;
}

const isNamed = ({ host, port }: DeclaredVip): boolean => port > 0 && host.endsWith(`.${dcosDomain}`);

const unserved = (code: keyof typeof reasons): VipRoute => ({ via: 'none', code, reason: reasons[code] });

/** Returns a route that needs only DNS, if such a route serves all ports of the name. */
function findDirectRoute(vips: readonly DeclaredVip[]): VipRoute | undefined {
  if (vips.every((vip) => isReachableAt('taskPort', vip, vips))) return { via: 'dns', address: 'task' };
  if (vips.every((vip) => isReachableAt('hostPort', vip, vips))) return { via: 'dns', address: 'agent' };
  return undefined;
}

/** Whether every app that shares the VIP's name listens on the VIP's port. */
function isReachableAt(kind: 'taskPort' | 'hostPort', vip: DeclaredVip, vipsOfName: readonly DeclaredVip[]): boolean {
  const listeningOwners = new Set(vip.backends.filter((port) => port[kind] === vip.port).map(({ owner }) => owner));
  return vipsOfName.every(({ backends }) => backends.every(({ owner }) => listeningOwners.has(owner)));
}

/**
 * `taken` has the ports that the balancer can't have. `translated` has the VIPs that need the balancer, by their port.
 */
interface PortUsage {
  taken: ReadonlySet<number>;
  translated: ReadonlyMap<number, readonly DeclaredVip[]>;
}

function routeThroughBalancer(vip: DeclaredVip, { taken, translated }: PortUsage, options: VipOptions): VipRoute {
  if (!vip.backends.some(({ protocol }) => protocol.includes('tcp'))) return unserved('UDP');
  if (taken.has(vip.port)) return unserved('PORT_TAKEN');
  // On port 80 the balancer reads the name in each HTTP request, so several VIPs can share it.
  if (vip.port !== 80 && translated.get(vip.port)?.some((other) => other !== vip)) return unserved('PORT_SHARED');
  return options.hasBalancer ? { via: 'balancer' } : unserved('NEEDS_BALANCER');
}
