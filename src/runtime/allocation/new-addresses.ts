import { randomUUID } from 'node:crypto';
import { portNames } from '#protocols/devcluster/components';
import { adaptCommands } from '#support/command-lines';
import { DevclusterError } from '#support/errors';
import { chooseAdvertisedIp } from '#support/net/server-address';
import type { PortName, PortRange } from '../../topology/types.ts';
import type { AllocationRequest } from '../types.ts';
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
} from './candidates.ts';
import { type ClaimedResource, claimedPorts } from './claims.ts';
import { findBindError } from './free-port.ts';
import {
  describePortShift,
  findPortProblem,
  findShiftedPort,
  portTakenError,
  type TakenResources,
  unlessPrivileged,
  withoutOthersClaims,
} from './port-problems.ts';

export type Ports = Record<PortName, number>;
/** The ports of a stored allocation, which lacks those of components that are newer than the cluster. */
export type KnownPorts = Partial<Ports>;

/** The addresses and ports of all nodes, in order. */
export interface NodeAddresses {
  nodes: { address: string; ports: Ports }[];
  warnings: string[];
  /** The loopback subnet or the port blocks that the cluster must claim. */
  claim: ClaimedResource[];
}

/**
 * Finds addresses and ports for a new cluster: an address for each node if the system supports that, else a block of
 * ports.
 * @throws DevclusterError
 */
export async function findNewAddresses(
  request: AllocationRequest,
  taken: TakenResources,
  standard: Readonly<Ports>,
): Promise<NodeAddresses> {
  if (request.publish !== undefined) return allocatePortBlocks(request, chooseAdvertisedIp(request.publish), taken, []);
  if (request.addresses === 'port-blocks') return allocatePortBlocks(request, '127.0.0.1', taken, []);
  const subnet = await findFreeSubnet(request, taken);
  if (subnet !== undefined) return allocateLoopbackAddresses(request, subnet, taken, standard);
  if (request.addresses === 'per-node')
    throw new DevclusterError('missing', 'NO_LOOPBACK_ADDRESSES', 'This system has no loopback address for each node', {
      hint: "Set network.addresses to 'auto': then each node gets a block of ports on 127.0.0.1.",
    });
  return allocatePortBlocks(request, '127.0.0.1', taken, [
    'This system has only one loopback address, so all nodes share 127.0.0.1, each with a block of ports.',
  ]);
}

/**
 * A subnet that no other cluster has and on which nobody listens; undefined if the system has no such addresses. The
 * first attempts depend on the cluster's name, so that it gets the same addresses again; the others are random.
 */
async function findFreeSubnet(request: AllocationRequest, taken: TakenResources): Promise<string | undefined> {
  // On a system with only 127.0.0.1, such as macOS, no other loopback address can be bound.
  if ((await findBindError(nodeAddress(subnetOf(request.cluster, 0), 1), 0, 'tcp')) !== undefined) return undefined;
  // The second pass ignores other users' claims, since anybody could claim everything.
  for (const { claims, listeners } of [taken, withoutOthersClaims(taken)])
    for (let attempt = 0; attempt < 2 * subnetAttempts; attempt++) {
      const subnet = subnetOf(attempt < subnetAttempts ? request.cluster : randomUUID(), attempt);
      if (claims.some(({ resource }) => resource === subnet)) continue;
      if (!listeners.some(({ address }) => address.startsWith(`${subnet}.`))) return subnet;
    }
  return undefined;
}

async function allocateLoopbackAddresses(
  request: AllocationRequest,
  subnet: string,
  taken: TakenResources,
  standard: Readonly<Ports>,
): Promise<NodeAddresses> {
  const addresses = request.nodes.map((_, i) => nodeAddress(subnet, i + 1));
  const desired = { ...standard, ...request.ports };
  const chosen = { ...desired };
  const warnings: string[] = [];
  const problems = await Promise.all(
    portNames.filter(isAtNode).map(async (name) => {
      const neededAt = addresses.filter((_, i) => portNamesOf(request.nodes[i]!, request).includes(name));
      return { name, neededAt, problem: unlessPrivileged(await findPortProblem(neededAt, desired[name], name), taken) };
    }),
  );
  for (const { name, neededAt, problem } of problems) {
    if (!problem) continue;
    if (request.ports[name] !== undefined) throw portTakenError(name, problem, taken);
    chosen[name] = await findShiftedPort(name, neededAt, desired[name], [
      ...Object.values(desired),
      ...Object.values(chosen),
    ]);
    warnings.push(describePortShift(name, problem, chosen[name], taken));
  }
  const nodes = addresses.map((address) => ({ address, ports: chosen }));
  return { nodes, warnings, claim: [subnet] };
}

/** All nodes share one address, and each has a block of ports. */
async function allocatePortBlocks(
  request: AllocationRequest,
  address: string,
  taken: TakenResources,
  warnings: string[],
): Promise<NodeAddresses> {
  const claimed = claimedPorts(withoutOthersClaims(taken).claims);
  const candidates = listCandidateBlocks(request.cluster, taken);
  const blocks: PortRange[] = [];
  const nodes: NodeAddresses['nodes'] = [];
  for (const node of request.nodes) {
    const next = await takeFreeBlock(portNamesOf(node, request), address, candidates, claimed);
    blocks.push(next.block);
    nodes.push({ address, ports: next.ports });
  }
  const first = nodes[0];
  if (first) {
    const fixed = portNames.filter((name) => request.ports[name] !== undefined);
    for (const name of fixed) {
      const problem = await findPortProblem([address], request.ports[name]!, name);
      if (problem) throw portTakenError(name, problem, taken);
      first.ports[name] = request.ports[name]!;
    }
    // Ports at localhost are fixed only for the first node in every cluster, so they need no warning.
    const fixedAtNode = fixed.filter(isAtNode);
    if (fixedAtNode.length > 0 && nodes.length > 1)
      warnings.push(
        `The nodes share ${address}, so only ${request.nodes[0]!.name} has the fixed ports (${fixedAtNode.join(', ')}).`,
      );
  }
  return { nodes, warnings, claim: blocks };
}

/** All blocks in the order in which a cluster tries them; those with claims of other users come last. */
export function listCandidateBlocks(cluster: string, taken: TakenResources): number[] {
  const others = claimedPorts(taken.claims.filter((claim) => claim.cluster === undefined));
  const isClaimed = (begin: number) => others.some((range) => overlaps(range, { begin, end: begin + blockSize - 1 }));
  const [free, claimed] = [false, true].map((claimState) =>
    blocksOf(cluster).filter((at) => isClaimed(at) === claimState),
  );
  return [...free!, ...claimed!];
}

/** Removes and returns the first block of the candidates in which the needed ports are free. */
export async function takeFreeBlock(
  needed: readonly PortName[],
  address: string,
  candidates: number[],
  claimed: readonly PortRange[],
): Promise<{ block: PortRange; ports: Ports }> {
  for (let base = candidates.shift(); base !== undefined; base = candidates.shift()) {
    const block = { begin: base, end: base + blockSize - 1 };
    if (claimed.some((range) => overlaps(range, block))) continue;
    const ports = Object.fromEntries(portNames.map((name) => [name, portInBlock(block.begin, name)])) as Ports;
    const problems = await Promise.all(needed.map((name) => findPortProblem([address], ports[name], name)));
    if (problems.every((problem) => problem === undefined)) return { block, ports };
    if (problems.some((problem) => problem?.code === 'EADDRNOTAVAIL'))
      throw new DevclusterError('missing', 'NO_SUCH_ADDRESS', `${address} is not an address of this machine`, {
        hint: "Set network.publish to one of this machine's addresses, or leave it out.",
      });
  }
  throw new DevclusterError('conflict', 'NO_PORTS_LEFT', `There is no free block of ports left at ${address}`, {
    hint: adaptCommands(
      "'devcluster list' shows the other clusters; 'devcluster down -c NAME' frees the ports of one that has no data.",
    ),
  });
}
