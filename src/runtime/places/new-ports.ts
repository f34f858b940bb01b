import type { NodeSite, PortRange, Site } from '../../plan/types.ts';
import { type PortName, portNames } from '../../protocols/components.ts';
import type { SiteRequest } from '../types.ts';
import type { KnownPorts, Ports } from './find-places.ts';
import { isAtNode, portInBlock, portNamesOf } from './places.ts';
import { firstProblem, portTaken, shifted, shiftRemark, type Taken, unlessPrivileged } from './port-problems.ts';

export interface NewPorts {
  /** The new ports, by node name. */
  ports: Map<string, KnownPorts>;
  remarks: string[];
}

/**
 * Ports for the components that are newer than a cluster. All others stay as they are.
 * @param blockOf a node's block, if nodes share an address; otherwise all nodes have the same ports
 * @throws DevclusterError conflict: a configured port is taken
 */
export async function findNewPorts(
  known: Site,
  request: SiteRequest,
  {
    standard,
    taken,
    blockOf,
  }: { standard: Ports; taken: Taken; blockOf?: ((site: NodeSite) => PortRange) | undefined },
): Promise<NewPorts> {
  const found: NewPorts = { ports: new Map(known.nodes.map(({ name }) => [name, {}])), remarks: [] };
  const had: KnownPorts = known.nodes[0]?.ports ?? {};
  const missing = portNames.filter((name) => isAtNode(name) && had[name] === undefined);
  for (const name of missing) {
    const users = known.nodes.filter((site) => needs(request, site.name, name));
    if (!blockOf) {
      const { port, remark } = await sharedPort(name, users, request.ports[name], { known, standard, taken });
      for (const site of known.nodes) found.ports.get(site.name)![name] = port;
      if (remark) found.remarks.push(remark);
      continue;
    }
    for (const [i, site] of known.nodes.entries()) {
      const fixed = i === 0 ? request.ports[name] : undefined;
      const used = users.includes(site);
      found.ports.get(site.name)![name] = await portAt(name, site, { fixed, used, block: blockOf(site), taken });
    }
  }
  return found;
}

function needs(request: SiteRequest, node: string, port: PortName): boolean {
  const asked = request.nodes.find(({ name }) => name === node);
  return asked !== undefined && portNamesOf(asked, request).includes(port);
}

/** The same port at each node's own address. */
async function sharedPort(
  name: PortName,
  users: readonly NodeSite[],
  fixed: number | undefined,
  { known, standard, taken }: { known: Site; standard: Ports; taken: Taken },
): Promise<{ port: number; remark?: string }> {
  const addresses = users.map(({ address }) => address);
  const wanted = fixed ?? standard[name];
  const problem = unlessPrivileged(await firstProblem(addresses, wanted, name), taken);
  if (!problem) return { port: wanted };
  if (fixed !== undefined) throw portTaken(name, problem, taken);
  const port = await shifted(
    name,
    addresses,
    wanted,
    known.nodes.flatMap(({ ports }) => Object.values(ports)),
  );
  return { port, remark: shiftRemark(name, problem, port, taken) };
}

/** Finds a port in the block of a node that shares its address: the usual one, or else any that is free. */
async function portAt(
  name: PortName,
  { address, ports }: NodeSite,
  { fixed, used, block, taken }: { fixed: number | undefined; used: boolean; block: PortRange; taken: Taken },
): Promise<number> {
  const usual = fixed ?? portInBlock(block.begin, name);
  const problem = used ? await firstProblem([address], usual, name) : undefined;
  if (!problem) return usual;
  const others = new Set<number>(Object.values(ports));
  for (let port = block.begin; fixed === undefined && port <= block.end; port++)
    if (!others.has(port) && !(await firstProblem([address], port, name))) return port;
  throw portTaken(name, problem, taken);
}
