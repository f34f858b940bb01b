import { readFileSync } from 'node:fs';
import { basename } from 'node:path';
import { mergeRanges } from '#protocols/mesos/ranges';
import { adaptCommands } from '#support/command-lines';
import { DevclusterError, valueOr } from '#support/errors';
import { nodeDefaults } from '../../config/settings.ts';
import type { Allocation, NodeAllocation, PortRange } from '../../topology/types.ts';
import type { AllocationRequest } from '../types.ts';
import { findPortRange, rotateByKey, taskPortSpaces } from './candidates.ts';
import { claimedPorts, resourcesOverlap } from './claims.ts';
import { findBindError } from './free-port.ts';
import { hasListenerTable } from './listeners.ts';
import type { KnownPorts } from './new-addresses.ts';
import { type TakenResources, withoutOthersClaims } from './port-problems.ts';

/** A node's ports at 127.0.0.1. */
export interface LocalPorts {
  taskPorts: PortRange;
  /** The console's port for names that end in .localhost. */
  names: number;
  /** The load balancer's port for such names. The allocation of a cluster that never had a balancer stores 0. */
  balancer?: number | undefined;
}

interface LocalPortSearch {
  taken: TakenResources;
  /** The ports of the cluster's own services. */
  servicePorts: ReadonlySet<number>;
  ephemeral: PortRange;
  /** Any text; its hash decides where the search begins. */
  key: string;
}

/** Adds the node's ports at 127.0.0.1 to its others. */
export function withLocalPorts(
  { taskPorts, names: consolePort, balancer }: LocalPorts,
  { ports, published }: Pick<NodeAllocation, 'ports' | 'published'>,
): Pick<NodeAllocation, 'taskPorts' | 'ports' | 'published'> {
  const own = { 'console-apps': consolePort, 'load-balancer-apps': balancer ?? 0 };
  const atLocalhost = Object.entries(own).map(([name, port]) => [name, { host: '127.0.0.1', port }]);
  return {
    taskPorts,
    ports: { ...ports, ...own },
    published: { ...published, ...Object.fromEntries(atLocalhost) },
  };
}

/** What a node claims at 127.0.0.1, in as few ranges as possible. */
export function localClaims({ taskPorts, names: consolePort, balancer }: LocalPorts): PortRange[] {
  return mergeRanges([taskPorts, ...[consolePort, balancer].flatMap((port) => (port ? single(port) : []))]);
}

/**
 * Finds each node's ports at 127.0.0.1; an existing node keeps its own. The ranges overlap neither each other nor ports
 * that others use. If nothing else is left, they may contain ports that other users have claimed, and as a last resort
 * ports that other users listen on. A task that gets such a port fails, and is started again with another.
 */
export function findLocalPorts(
  request: AllocationRequest,
  stored: Allocation | undefined,
  { taken, servicePorts, ephemeral, key }: LocalPortSearch,
): LocalPorts[] {
  const spaces = rotateByKey(key, taskPortSpaces(ephemeral));
  const withOwnClaims = withoutOthersClaims(taken);
  const searchPasses = [
    taken,
    withOwnClaims,
    { ...withOwnClaims, listeners: withOwnClaims.listeners.filter(({ uid }) => uid === process.getuid?.()) },
  ];
  const keptNodes = stored?.nodes ?? request.keptTaskPorts ?? [];
  const occupied = [
    ...[...servicePorts, ...(request.fixedPorts ?? [])].map(single),
    ...keptNodes.map((node) => node.taskPorts),
  ];
  const takeFreeRange = (count: number, node: string): PortRange => {
    for (const { claims, listeners } of searchPasses) {
      const others = [...claimedPorts(claims), ...listeners.map(({ port }) => single(port))];
      const range = findPortRange(count, spaces, [...occupied, ...others]);
      if (!range) continue;
      occupied.push(range);
      return range;
    }
    throw new DevclusterError(
      'conflict',
      'NO_PORTS_LEFT',
      `There are no ${count} consecutive ports left for the tasks of ${node}`,
      {
        hint: adaptCommands(
          "Give nodes fewer task ports, or remove another cluster of 'devcluster list' with 'devcluster down -c NAME'. One whose data is kept also keeps its ports.",
        ),
      },
    );
  };
  const nodePorts = request.nodes.map(({ name, taskPorts: count = nodeDefaults.ports }, i) => {
    const keptNode = keptNodes.find((node) => node.name === name);
    const storedPorts: KnownPorts = stored?.nodes.find((node) => node.name === name)?.ports ?? {};
    const consolePort = storedPorts['console-apps'] ?? (i === 0 ? request.ports['console-apps'] : undefined);
    if (keptNode) return { taskPorts: keptNode.taskPorts, names: consolePort ?? takeFreeRange(1, name).begin };
    // One more port than the tasks need is taken, for the console.
    const { begin, end } = takeFreeRange(count + 1, name);
    return { taskPorts: { begin, end: end - 1 }, names: consolePort ?? end };
  });
  // The balancer's ports come last, so that the others are the same without it.
  const balancerPorts = request.nodes.map(
    ({ name }) => stored?.nodes.find((node) => node.name === name)?.ports['load-balancer-apps'],
  );
  const hasBalancer = request.components?.includes('load-balancer');
  if (hasBalancer) balancerPorts[0] ||= request.ports['load-balancer-apps'];
  occupied.push(...nodePorts.flatMap((ports, i) => localClaims({ ...ports, balancer: balancerPorts[i] })));
  return nodePorts.map((ports, i) => {
    const balancer = balancerPorts[i] || (hasBalancer ? takeFreeRange(1, request.nodes[i]!.name).begin : undefined);
    return balancer ? { ...ports, balancer } : ports;
  });
}

/**
 * Like `findLocalPorts`, but where the system doesn't list its listeners, it tries the new nodes' ports by binding them.
 * On a Mac, that may miss a listener on all addresses, since Node.js binds with SO_REUSEADDR.
 */
export async function findTestedLocalPorts(
  request: AllocationRequest,
  stored: Allocation | undefined,
  search: LocalPortSearch,
  system = { hasListenerTable, findBindError },
): Promise<LocalPorts[]> {
  const keptNames = (stored?.nodes ?? request.keptTaskPorts ?? []).map(({ name }) => name);
  const listeners = [...search.taken.listeners];
  const tested = new Set<number>();
  for (;;) {
    const found = findLocalPorts(request, stored, { ...search, taken: { ...search.taken, listeners } });
    if (system.hasListenerTable()) return found;
    const knownCount = listeners.length;
    const ranges = found.filter((_, i) => !keptNames.includes(request.nodes[i]!.name)).flatMap(localClaims);
    for (const port of ranges.flatMap(listPorts).filter((each) => !tested.has(each))) {
      tested.add(port);
      if ((await system.findBindError('127.0.0.1', port, 'tcp')) === 'EADDRINUSE')
        listeners.push({ address: '127.0.0.1', port, uid: process.getuid?.() ?? 0, inode: '' });
    }
    if (listeners.length === knownCount) return found;
  }
}

const listPorts = ({ begin, end }: PortRange): number[] => Array.from({ length: end - begin + 1 }, (_, i) => begin + i);
const single = (port: number): PortRange => ({ begin: port, end: port });

/**
 * Checks before a node is started again that no other cluster has taken its ports in the meantime.
 * @throws DevclusterError conflict: one has
 */
export function assertLocalPortsUnclaimed(node: string, kept: LocalPorts, taken: TakenResources): void {
  const { taskPorts } = kept;
  const rival = withoutOthersClaims(taken).claims.find(({ resource }) =>
    localClaims(kept).some((claim) => resourcesOverlap(resource, claim)),
  );
  if (!rival) return;
  throw new DevclusterError(
    'conflict',
    'TASK_PORTS_IN_USE',
    `Task ports ${taskPorts.begin}-${taskPorts.end} of ${node} now belong to the cluster '${basename(rival.cluster ?? '')}'`,
    {
      hint: adaptCommands(
        "Only one of the two clusters can have them. 'devcluster down -c NAME' frees those of the one that you can spare, unless it has data to keep.",
      ),
    },
  );
}

/** The ports that the system uses for outgoing connections; if unknown, IANA's range. */
export function ephemeralPorts(): PortRange {
  const range = valueOr(() => readFileSync('/proc/sys/net/ipv4/ip_local_port_range', 'utf8'), '');
  const [begin, end] = range.trim().split(/\s+/).map(Number);
  return begin && end ? { begin, end } : { begin: 49_152, end: 65_535 };
}
