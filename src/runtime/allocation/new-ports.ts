import type { Allocation, NodeAllocation, PortRange } from '../../plan/types.ts';
import { type PortName, portNames } from '../../protocols/components.ts';
import type { AllocationRequest } from '../types.ts';
import { isAtNode, portInBlock, portNamesOf } from './candidates.ts';
import type { KnownPorts, Ports } from './new-addresses.ts';
import {
  describePortShift,
  findPortProblem,
  findShiftedPort,
  portTakenError,
  type TakenResources,
  unlessPrivileged,
} from './port-problems.ts';

export interface NewPorts {
  /** The new ports, by node name. */
  ports: Map<string, KnownPorts>;
  warnings: string[];
}

/**
 * Ports for the components that are newer than a cluster. All others stay as they are.
 * @param blockOf a node's block, if nodes share an address; otherwise all nodes have the same ports
 * @throws DevclusterError conflict: a configured port is taken
 */
export async function findNewPorts(
  known: Allocation,
  request: AllocationRequest,
  {
    standard,
    taken,
    blockOf,
  }: { standard: Ports; taken: TakenResources; blockOf?: ((allocation: NodeAllocation) => PortRange) | undefined },
): Promise<NewPorts> {
  const found: NewPorts = { ports: new Map(known.nodes.map(({ name }) => [name, {}])), warnings: [] };
  const had: KnownPorts = known.nodes[0]?.ports ?? {};
  const missing = portNames.filter((name) => isAtNode(name) && had[name] === undefined);
  for (const name of missing) {
    const users = known.nodes.filter((allocation) => needsPort(request, allocation.name, name));
    if (!blockOf) {
      const { port, warning } = await findSharedPort(name, users, request.ports[name], { known, standard, taken });
      for (const allocation of known.nodes) found.ports.get(allocation.name)![name] = port;
      if (warning) found.warnings.push(warning);
      continue;
    }
    for (const [i, allocation] of known.nodes.entries()) {
      const fixed = i === 0 ? request.ports[name] : undefined;
      const used = users.includes(allocation);
      found.ports.get(allocation.name)![name] = await findPortInBlock(name, allocation, {
        fixed,
        used,
        block: blockOf(allocation),
        taken,
      });
    }
  }
  return found;
}

function needsPort(request: AllocationRequest, node: string, port: PortName): boolean {
  const requested = request.nodes.find(({ name }) => name === node);
  return requested !== undefined && portNamesOf(requested, request).includes(port);
}

/** The same port at each node's own address. */
async function findSharedPort(
  name: PortName,
  users: readonly NodeAllocation[],
  fixed: number | undefined,
  { known, standard, taken }: { known: Allocation; standard: Ports; taken: TakenResources },
): Promise<{ port: number; warning?: string }> {
  const addresses = users.map(({ address }) => address);
  const desired = fixed ?? standard[name];
  const problem = unlessPrivileged(await findPortProblem(addresses, desired, name), taken);
  if (!problem) return { port: desired };
  if (fixed !== undefined) throw portTakenError(name, problem, taken);
  const port = await findShiftedPort(
    name,
    addresses,
    desired,
    known.nodes.flatMap(({ ports }) => Object.values(ports)),
  );
  return { port, warning: describePortShift(name, problem, port, taken) };
}

/** Finds a port in the block of a node that shares its address: the usual one, or else any that is free. */
async function findPortInBlock(
  name: PortName,
  { address, ports }: NodeAllocation,
  { fixed, used, block, taken }: { fixed: number | undefined; used: boolean; block: PortRange; taken: TakenResources },
): Promise<number> {
  const usual = fixed ?? portInBlock(block.begin, name);
  const problem = used ? await findPortProblem([address], usual, name) : undefined;
  if (!problem) return usual;
  const others = new Set<number>(Object.values(ports));
  for (let port = block.begin; fixed === undefined && port <= block.end; port++)
    if (!others.has(port) && !(await findPortProblem([address], port, name))) return port;
  throw portTakenError(name, problem, taken);
}
