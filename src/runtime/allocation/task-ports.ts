import { readFileSync } from 'node:fs';
import { basename } from 'node:path';
import { nodeDefaults } from '../../config/settings.ts';
import type { Allocation, NodeAllocation, PortRange } from '../../plan/types.ts';
import { mergeRanges } from '../../protocols/mesos/ranges.ts';
import { adaptCommands } from '../../support/command-lines.ts';
import { DevclusterError } from '../../support/errors.ts';
import type { AllocationRequest } from '../types.ts';
import { findPortRange, rotateByKey, taskPortSpaces } from './candidates.ts';
import { claimedPorts, resourcesOverlap } from './claims.ts';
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
  { taskPorts, names, balancer }: LocalPorts,
  { ports, published }: Pick<NodeAllocation, 'ports' | 'published'>,
): Pick<NodeAllocation, 'taskPorts' | 'ports' | 'published'> {
  const own = { 'console-apps': names, 'load-balancer-apps': balancer ?? 0 };
  const atLocalhost = Object.entries(own).map(([name, port]) => [name, { host: '127.0.0.1', port }]);
  return {
    taskPorts,
    ports: { ...ports, ...own },
    published: { ...published, ...Object.fromEntries(atLocalhost) },
  };
}

/** What a node claims at 127.0.0.1, in as few ranges as possible. */
export function localClaims({ taskPorts, names, balancer }: LocalPorts): PortRange[] {
  return mergeRanges([taskPorts, ...[names, balancer].flatMap((port) => (port ? single(port) : []))]);
}

/**
 * Finds each node's ports at 127.0.0.1; an existing node keeps its own. The ranges overlap neither each other nor ports
 * that others use. If nothing else is left, they may contain ports that other users have claimed, and as a last resort
 * ports that other users listen on. A task that gets such a port fails, and is started again with another.
 */
export function findLocalPorts(
  request: AllocationRequest,
  known: Allocation | undefined,
  { taken, servicePorts, ephemeral, key }: LocalPortSearch,
): LocalPorts[] {
  const spaces = rotateByKey(key, taskPortSpaces(ephemeral));
  const own = withoutOthersClaims(taken);
  const searchPasses = [
    taken,
    own,
    { ...own, listeners: own.listeners.filter(({ uid }) => uid === process.getuid?.()) },
  ];
  const kept = known?.nodes ?? request.keptTaskPorts ?? [];
  const occupied = [
    ...[...servicePorts, ...(request.fixedPorts ?? [])].map(single),
    ...kept.map((node) => node.taskPorts),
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
          "Give nodes fewer task ports, or remove another cluster of 'devcluster list' with 'devcluster down -c NAME', which deletes its data.",
        ),
      },
    );
  };
  const found = request.nodes.map(({ name, taskPorts: count = nodeDefaults.ports }, i) => {
    const keptNode = kept.find((node) => node.name === name);
    const had: KnownPorts = known?.nodes.find((node) => node.name === name)?.ports ?? {};
    const names = had['console-apps'] ?? (i === 0 ? request.ports['console-apps'] : undefined);
    if (keptNode) return { taskPorts: keptNode.taskPorts, names: names ?? takeFreeRange(1, name).begin };
    const { begin, end } = takeFreeRange(count + 1, name);
    return { taskPorts: { begin, end: end - 1 }, names: names ?? end };
  });
  // The balancer's ports come last, so that the others are the same without it.
  const had = request.nodes.map(
    ({ name }) => known?.nodes.find((node) => node.name === name)?.ports['load-balancer-apps'],
  );
  const hasBalancer = request.components?.includes('load-balancer');
  if (hasBalancer) had[0] ||= request.ports['load-balancer-apps'];
  occupied.push(...found.flatMap((ports, i) => localClaims({ ...ports, balancer: had[i] })));
  return found.map((ports, i) => {
    const balancer = had[i] || (hasBalancer ? takeFreeRange(1, request.nodes[i]!.name).begin : undefined);
    return balancer ? { ...ports, balancer } : ports;
  });
}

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
        "Only one of the two clusters can have them. 'devcluster down -c NAME' removes the one that you can spare, and deletes its data.",
      ),
    },
  );
}

/** The ports that the system uses for outgoing connections; if unknown, IANA's range. */
export function ephemeralPorts(): PortRange {
  try {
    const [begin, end] = readFileSync('/proc/sys/net/ipv4/ip_local_port_range', 'utf8').trim().split(/\s+/).map(Number);
    if (begin && end) return { begin, end };
  } catch {
    // Not Linux.
  }
  return { begin: 49_152, end: 65_535 };
}
