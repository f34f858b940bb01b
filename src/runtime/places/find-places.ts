import { randomUUID } from 'node:crypto';
import { networkInterfaces } from 'node:os';
import type { PortName, PortRange } from '../../plan/types.ts';
import { portNames } from '../../protocols/components.ts';
import { adaptCommands } from '../../support/command-lines.ts';
import { DevclusterError } from '../../support/errors.ts';
import type { SiteRequest } from '../types.ts';
import { type Place, portsOf } from './claims.ts';
import { whyNotFree } from './free-port.ts';
import {
  blockSize,
  blocksOf,
  isAtNode,
  nodeAddress,
  overlaps,
  portInBlock,
  portNamesOf,
  subnetAttempts,
  subnetOf,
} from './places.ts';
import {
  firstProblem,
  portTaken,
  shifted,
  shiftRemark,
  type Taken,
  unlessPrivileged,
  withoutOthersClaims,
} from './port-problems.ts';

export type Ports = Record<PortName, number>;
/** The ports of a stored allocation. One from an earlier release lacks the ports of newer components. */
export type KnownPorts = Partial<Ports>;

/** The addresses and ports of all nodes, in order. */
export interface Places {
  nodes: { address: string; ports: Ports }[];
  remarks: string[];
  /** The loopback subnet or the port blocks that the cluster must claim. */
  claim: Place[];
}

/**
 * Finds addresses and ports for a new cluster: an address for each node if the system supports that, else a block of
 * ports.
 * @throws DevclusterError
 */
export async function findPlaces(request: SiteRequest, taken: Taken, standard: Readonly<Ports>): Promise<Places> {
  if (request.publish !== undefined) return inBlocks(request, ownAddress(request.publish), taken, []);
  if (request.addresses === 'port-blocks') return inBlocks(request, '127.0.0.1', taken, []);
  const subnet = await freeSubnet(request, taken);
  if (subnet !== undefined) return onOwnAddresses(request, subnet, taken, standard);
  if (request.addresses === 'per-node')
    throw new DevclusterError('missing', 'NO_LOOPBACK_ADDRESSES', 'This system has no loopback address for each node', {
      hint: "Set network.addresses to 'auto': then each node gets a block of ports on 127.0.0.1.",
    });
  return inBlocks(request, '127.0.0.1', taken, [
    'This system has only one loopback address, so all nodes share 127.0.0.1, each with a block of ports.',
  ]);
}

/**
 * A subnet that no other cluster has and on which nobody listens; undefined if the system has no such addresses. The
 * first attempts depend on the cluster's name, so that it gets the same addresses again; the others are random.
 */
async function freeSubnet(request: SiteRequest, taken: Taken): Promise<string | undefined> {
  if ((await whyNotFree(nodeAddress(subnetOf(request.cluster, 0), 1), 0, 'tcp')) !== undefined) return undefined;
  for (const { claims, listeners } of [taken, withoutOthersClaims(taken)])
    for (let attempt = 0; attempt < 2 * subnetAttempts; attempt++) {
      const subnet = subnetOf(attempt < subnetAttempts ? request.cluster : randomUUID(), attempt);
      if (claims.some(({ place }) => place === subnet)) continue;
      if (!listeners.some(({ address }) => address.startsWith(`${subnet}.`))) return subnet;
    }
  return undefined;
}

async function onOwnAddresses(
  request: SiteRequest,
  subnet: string,
  taken: Taken,
  standard: Readonly<Ports>,
): Promise<Places> {
  const addresses = request.nodes.map((_, i) => nodeAddress(subnet, i + 1));
  const wanted = { ...standard, ...request.ports };
  const chosen = { ...wanted };
  const remarks: string[] = [];
  const problems = await Promise.all(
    portNames.filter(isAtNode).map(async (name) => {
      const needed = addresses.filter((_, i) => portNamesOf(request.nodes[i]!, request).includes(name));
      return { name, needed, problem: unlessPrivileged(await firstProblem(needed, wanted[name], name), taken) };
    }),
  );
  for (const { name, needed, problem } of problems) {
    if (!problem) continue;
    if (request.ports[name] !== undefined) throw portTaken(name, problem, taken);
    chosen[name] = await shifted(name, needed, wanted[name], [...Object.values(wanted), ...Object.values(chosen)]);
    remarks.push(shiftRemark(name, problem, chosen[name], taken));
  }
  const nodes = addresses.map((address) => ({ address, ports: chosen }));
  return { nodes, remarks, claim: [subnet] };
}

/** All nodes share one address, and each has a block of ports. */
async function inBlocks(request: SiteRequest, address: string, taken: Taken, remarks: string[]): Promise<Places> {
  const claimed = portsOf(withoutOthersClaims(taken).claims);
  const candidates = blocksBeside(request.cluster, taken);
  const found: PortRange[] = [];
  const nodes: Places['nodes'] = [];
  for (const node of request.nodes) {
    const place = await nextBlock(portNamesOf(node, request), address, candidates, claimed);
    found.push(place.block);
    nodes.push({ address, ports: place.ports });
  }
  const first = nodes[0];
  if (first) {
    const fixed = portNames.filter((name) => request.ports[name] !== undefined);
    for (const name of fixed) {
      const problem = await firstProblem([address], request.ports[name]!, name);
      if (problem) throw portTaken(name, problem, taken);
      first.ports[name] = request.ports[name]!;
    }
    // Ports at localhost are fixed only for the first node in every cluster, so they need no warning.
    const expected = fixed.filter(isAtNode);
    if (expected.length > 0 && nodes.length > 1)
      remarks.push(
        `The nodes share ${address}, so only ${request.nodes[0]!.name} has the fixed ports (${expected.join(', ')}).`,
      );
  }
  return { nodes, remarks, claim: found };
}

/** All blocks in the order in which a cluster tries them; those with claims of other users come last. */
export function blocksBeside(cluster: string, taken: Taken): number[] {
  const others = portsOf(taken.claims.filter((claim) => claim.cluster === undefined));
  const isClaimed = (begin: number) => others.some((range) => overlaps(range, { begin, end: begin + blockSize - 1 }));
  const [free, claimed] = [false, true].map((wanted) => blocksOf(cluster).filter((at) => isClaimed(at) === wanted));
  return [...free!, ...claimed!];
}

/** Removes and returns the first block of the candidates in which the needed ports are free. */
export async function nextBlock(
  needed: readonly PortName[],
  address: string,
  candidates: number[],
  claimed: readonly PortRange[],
): Promise<{ block: PortRange; ports: Ports }> {
  for (let base = candidates.shift(); base !== undefined; base = candidates.shift()) {
    const block = { begin: base, end: base + blockSize - 1 };
    if (claimed.some((range) => overlaps(range, block))) continue;
    const ports = Object.fromEntries(portNames.map((name) => [name, portInBlock(block.begin, name)])) as Ports;
    const problems = await Promise.all(needed.map((name) => firstProblem([address], ports[name], name)));
    if (problems.every((problem) => problem === undefined)) return { block, ports };
    if (problems.some((problem) => problem?.code === 'EADDRNOTAVAIL'))
      throw new DevclusterError('missing', 'NO_SUCH_ADDRESS', `${address} is not an address of this machine`, {
        hint: "Set network.publish to one of this machine's addresses, or leave it out.",
      });
  }
  throw new DevclusterError('conflict', 'NO_PORTS_LEFT', `There is no free block of ports left at ${address}`, {
    hint: adaptCommands(
      "'devcluster list' shows the other clusters; 'devcluster down -c NAME' removes one, and deletes its data.",
    ),
  });
}

/** Peers need a specific address, so 0.0.0.0 is replaced by this machine's first external address. */
function ownAddress(publish: string): string {
  if (publish !== '0.0.0.0') return publish;
  const all = Object.values(networkInterfaces()).flatMap((list) => list ?? []);
  return all.find((entry) => entry.family === 'IPv4' && !entry.internal)?.address ?? '127.0.0.1';
}
