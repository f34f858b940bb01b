/**
 * The pure part of allocation: which addresses, blocks of ports and task ports a cluster tries, in which order.
 *
 * Ports are divided for the whole machine:
 * - below 10000: the standard ports
 * - 10000 to 19999: standard ports that had to move, blocks of ports for nodes that share an address, and catalog entries
 * - from 20000 to the system's ephemeral ports: tasks
 */

import { createHash } from 'node:crypto';
import {
  componentsOf,
  type PortName,
  portNames,
  portsOf,
  portTable,
  standardPorts,
} from '#protocols/devcluster/components';
import type { PortRange } from '../../topology/types.ts';
import type { AllocationRequest } from '../types.ts';

/** How many subnets to try. */
export const subnetAttempts = 16;

/**
 * `127.x.y` for a cluster: always the same for a name, so that addresses can be remembered. Never below 127.0.2.0,
 * which the system's own services use, nor in 127.255.
 */
export function subnetOf(cluster: string, attempt: number): string {
  const hash = createHash('sha256').update(`${cluster}/${attempt}`).digest();
  return `127.${1 + (hash.readUInt16BE(0) % 254)}.${hash.readUInt16BE(2) % 255}`;
}

/** The address of the n-th node, counted from 1. */
export function nodeAddress(subnet: string, n: number): string {
  return `${subnet}.${n}`;
}

/** The subnet of a node's address. */
export function subnetIn(address: string): string {
  return address.slice(0, address.lastIndexOf('.'));
}

/** The offsets for moving a port that is taken, the same on every node. All results are below the tasks' ports. */
export const portShifts: readonly number[] = Array.from({ length: 19 }, (_, i) => 10_000 + i * 100);

/** Moves the services whose standard ports apps need. DNS stays, since resolvers expect it at its port. */
export function shiftPortsOfApps(
  standard: Readonly<Record<PortName, number>>,
  fixedPorts: readonly number[] = [],
): Record<PortName, number> {
  const shifted = { ...standard };
  for (const name of portNames.filter((each) => each !== 'dns' && fixedPorts.includes(standard[each])))
    shifted[name] += portShifts.find((shift) => !fixedPorts.includes(standard[name] + shift)) ?? 0;
  return shifted;
}

export const blockSize = 100;
const firstBlock = 11_000;
const lastBlock = 19_900;

/**
 * A port's offset in a block is the last two digits of its standard number, so 8080 becomes 11380 in the block 11300.
 * If another port has that offset already, the first two digits are used.
 */
const offsetInBlock = new Map<PortName, number>();
for (const name of portNames) {
  const [first, last] = [Math.trunc(standardPorts[name] / 100), standardPorts[name] % 100];
  offsetInBlock.set(name, [...offsetInBlock.values()].includes(last) ? first : last);
}

export function portInBlock(block: number, name: PortName): number {
  return block + offsetInBlock.get(name)!;
}

/** Every block once, beginning at one that depends on the cluster's name. */
export function blocksOf(cluster: string): number[] {
  const count = (lastBlock - firstBlock) / blockSize + 1;
  const start = createHash('sha256').update(cluster).digest().readUInt16BE(0) % count;
  return Array.from({ length: count }, (_, i) => firstBlock + ((start + i) % count) * blockSize);
}

/** These ports lie above those that Marathon gives its first services. */
const entryPorts = { first: 12_000, count: 8000, attempts: 32 };

/**
 * Lists the ports that a catalog entry's app tries at 127.0.0.1. They depend only on the two names, so that every machine
 * has the same. None has a service's offset in a block, since a stopped cluster may need that port again.
 */
export function listEntryPortCandidates(cluster: string, appId: string): number[] {
  const serviceOffsets = new Set(offsetInBlock.values());
  return Array.from({ length: entryPorts.attempts }, (_, attempt) => {
    const hash = createHash('sha256').update(`${cluster}${appId} ${attempt}`).digest();
    return entryPorts.first + (hash.readUInt32BE() % entryPorts.count);
  }).filter((port) => !serviceOffsets.has(port % blockSize));
}

/** The ranges for tasks' ports, best first, by the system's ephemeral ports. */
export function taskPortSpaces(ephemeral: PortRange): PortRange[] {
  const below: PortRange = { begin: 20_000, end: Math.min(32_767, ephemeral.begin - 1) };
  const above: PortRange = { begin: ephemeral.end + 1, end: 65_535 };
  // The last choice: outgoing connections may temporarily use such a port; then a task with it fails and is retried.
  const within: PortRange = { begin: Math.max(20_000, ephemeral.begin), end: ephemeral.end };
  return [below, above, within].filter((space) => space.begin <= space.end);
}

/** Makes a search begin inside the first range, at a point that depends on the key, so that clusters seldom collide. */
export function rotateByKey(key: string, spaces: readonly PortRange[]): PortRange[] {
  const fraction = createHash('sha256').update(key).digest().readUInt16BE(0) / 0x10000;
  const restOfFirstRange = spaces
    .slice(0, 1)
    .map(({ begin, end }) => ({ begin: begin + Math.floor((end - begin) * fraction), end }));
  return [...restOfFirstRange, ...spaces];
}

/**
 * The first `count` consecutive ports that are free.
 * @param taken in any order, possibly overlapping
 */
export function findPortRange(count: number, spaces: readonly PortRange[], taken: readonly PortRange[]) {
  const sorted = [...taken].sort((a, b) => a.begin - b.begin);
  for (const space of spaces) {
    let begin = space.begin;
    for (const range of sorted) {
      if (range.end < begin) continue;
      if (range.begin >= begin + count) break;
      begin = range.end + 1;
    }
    if (begin + count - 1 <= space.end) return { begin, end: begin + count - 1 };
  }
  return undefined;
}

export const overlaps = (a: PortRange, b: PortRange): boolean => a.begin <= b.end && b.begin <= a.end;

/** Whether the host machine opens the port at the node's own address, and not at 127.0.0.1. */
export const isAtNode = (name: PortName): boolean => !portTable[name].localhost;

/** The ports that a node needs. */
export function portNamesOf(
  node: { control: boolean },
  { components }: Pick<AllocationRequest, 'components'>,
): PortName[] {
  return componentsOf(node, components).flatMap(portsOf);
}
