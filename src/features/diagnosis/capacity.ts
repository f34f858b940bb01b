// Compares the resources and ports that an app needs with those that the nodes have.
import type { PortDemand } from '#protocols/marathon/fixed-ports';
import type { PodStatus } from '#protocols/marathon/pods';
import type { AppInfo } from '#protocols/marathon/types';
import type { Amounts } from '#protocols/mesos/types';

/** The resources that an app needs on a node. */
export type Demand = Pick<AppInfo, 'cpus' | 'mem' | 'disk' | 'gpus' | 'role'> &
  Partial<Pick<AppInfo, 'constraints'>> &
  PortDemand;

/** A node's resources: all of them, and the unused ones. */
export interface NodeCapacity {
  /** The host name that Marathon reports for the node's tasks. */
  host?: string | undefined;
  total: Amounts;
  free: Amounts;
  /** What any role can get at the least. It is absent for an agent that makes no offers. */
  unreservedFree?: Amounts | undefined;
  /** The port ranges that the node offers to tasks, such as `31000-32000`. */
  ports?: string | undefined;
}

const units = { cpus: 'cpus', gpus: 'gpus', mem: 'MB of memory', disk: 'MB of disk' } as const;
const names = Object.keys(units) as (keyof Amounts)[];

type Resources = Amounts & { ports?: string };

/** An agent as a master lists it in `/state` and `/slaves`. */
interface ListedAgent {
  hostname?: string;
  active?: boolean;
  deactivated?: boolean;
  resources?: Resources;
  used_resources?: Amounts;
  unreserved_resources?: Resources;
  reserved_resources?: Record<string, Resources>;
}

export function listNodeCapacities(agents: readonly ListedAgent[]): NodeCapacity[] {
  return agents.map((agent) => {
    const { hostname: host, resources: total = {}, used_resources: used = {} } = agent;
    const subtractUsed = (amounts: Amounts) =>
      Object.fromEntries(names.map((name) => [name, (amounts[name] ?? 0) - (used[name] ?? 0)]));
    const makesOffers = agent.active !== false && !agent.deactivated;
    return {
      host,
      total: isListedTwice(agent) ? { ...total, ...halve(total) } : total,
      ports: total.ports?.replace(/[[\]]/g, ''),
      free: subtractUsed(total),
      // The master doesn't say which of the used resources are reserved, so all of them count as unreserved.
      unreservedFree: makesOffers && agent.unreserved_resources ? subtractUsed(agent.unreserved_resources) : undefined,
    };
  });
}

/** With `platform: dcos`, an agent offers its node to each of two roles. Only then do both roles have the same ports. */
function isListedTwice({ resources, unreserved_resources, reserved_resources }: ListedAgent): boolean {
  return unreserved_resources?.ports !== undefined && reserved_resources?.slave_public?.ports === resources?.ports;
}

const halve = ({ cpus = 0, mem = 0, disk = 0 }: Amounts): Amounts => ({ cpus: cpus / 2, mem: mem / 2, disk: disk / 2 });

/**
 * Explains why no node has these resources, as the end of a sentence: `needs 9 cpus, no node has more than 4`.
 * @param suffix a suffix for the sentence, such as ` free`
 * @returns undefined if a node has them, or if no nodes are known
 */
export function describeResourceShortage(demand: Amounts, nodes: readonly Amounts[], suffix = ''): string | undefined {
  const fits = (node: Amounts, name: keyof Amounts) => (demand[name] ?? 0) <= (node[name] ?? 0);
  if (nodes.length === 0 || nodes.some((node) => names.every((name) => fits(node, name)))) return undefined;
  const amount = (name: keyof Amounts) => `${demand[name]} ${units[name]}`;
  const scarceResource = names.find((name) => !nodes.some((node) => fits(node, name)));
  if (scarceResource === undefined)
    return `needs ${names
      .filter((name) => (demand[name] ?? 0) > 0)
      .map(amount)
      .join(' and ')} on one node, no node has all of it${suffix}`;
  const most = Math.max(...nodes.map((node) => node[scarceResource] ?? 0));
  return `needs ${amount(scarceResource)}, no node has more than ${Math.round(most * 100) / 100}${suffix}`;
}

/**
 * Explains why no node offers the fixed ports. Returns undefined if they are offered, or if the ranges aren't known.
 */
export function describePortShortage(ports: readonly number[], nodes: readonly NodeCapacity[]): string | undefined {
  const offeredRanges = [...new Set(nodes.flatMap((node) => node.ports ?? []))];
  const isOffered = (port: number) =>
    offeredRanges.some((ranges) =>
      ranges.split(',').some((range) => {
        const [begin = 0, end = begin] = range.split('-').map(Number);
        return begin <= port && port <= end;
      }),
    );
  const missing = ports.find((port) => !isOffered(port));
  if (missing === undefined || offeredRanges.length === 0) return undefined;
  return `needs port ${missing}, nodes have only ${offeredRanges.join(' and ')} for tasks`;
}

/** Sums up the resources and ports that one instance of a pod needs, in the form that an app has. */
export function demandOfPod({ id, spec }: PodStatus): Demand & Pick<AppInfo, 'id'> {
  const sum = (name: 'cpus' | 'mem' | 'disk' | 'gpus') =>
    spec.containers.reduce((total, { resources }) => total + resources[name], 0);
  const ports = spec.containers.flatMap(({ endpoints = [] }) => endpoints.map(({ hostPort = 0 }) => hostPort));
  return {
    id,
    cpus: sum('cpus'),
    mem: sum('mem'),
    disk: sum('disk'),
    gpus: sum('gpus'),
    role: spec.role,
    portDefinitions: ports.map((port) => ({ port, protocol: 'tcp' })),
    requirePorts: true,
  };
}
