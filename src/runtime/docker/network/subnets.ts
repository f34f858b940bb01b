// Pure functions that select the subnet of a cluster's Docker network, and the nodes' addresses in it.
import { createHash } from 'node:crypto';
import { formatIPv4, parseCidr, parseIPv4, type Subnet } from '#support/net/ipv4';

export type { Subnet };

/**
 * The ranges to search, and how many subnets to try in each. Neither Docker's own choices (172.17 to 172.31, 192.168)
 * nor most private networks are in the first range; the others are for machines with a VPN to 10.0.0.0/8.
 */
const ranges = [
  { first: '10.210.0.0', subnets: 40 * 256, tries: 24 },
  { first: '172.20.0.0', subnets: 12 * 256, tries: 12 },
  { first: '192.168.128.0', subnets: 128, tries: 12 },
] as const;

/** The subnets to try for a cluster, each a /24 of private addresses; the same name leads to the same ones. */
export function candidateSubnets(cluster: string): Subnet[] {
  return ranges.flatMap(({ first, subnets, tries }) =>
    Array.from({ length: tries }, (_, attempt) => {
      const hash = createHash('sha256').update(`network/${cluster}/${first}/${attempt}`).digest();
      return { base: parseIPv4(first)! + (hash.readUInt32BE(0) % subnets) * sizeOf(24), bits: 24 };
    }),
  );
}

export interface HostRoute extends Subnet {
  /** The number of its routing table, unless that is the main one. A VPN's table usually comes before the main one. */
  table?: string;
}

/** The networks that this machine reaches. */
export interface HostNetworks {
  routes: readonly HostRoute[];
  /** Addresses that must stay reachable, whatever the routes are: its resolvers. */
  needed: readonly string[];
}

/**
 * Drops the candidates that are taken, and sorts the rest so that those which hide the fewest addresses from this
 * machine come first. A subnet within a wider route, such as a VPN's to 10.0.0.0/8, works because the narrower route
 * wins, but it hides the VPN's hosts with the same addresses. A route in another table may win although it is wider,
 * so the subnets within it come last.
 */
export function rankSubnets(candidates: readonly Subnet[], { routes, needed }: HostNetworks): Subnet[] {
  const hosts = needed.map((address) => ({ base: parseIPv4(address) ?? 0, bits: 32 }));
  const isTaken = (candidate: Subnet) =>
    [...hosts, ...routes.filter(({ bits }) => bits >= candidate.bits)].some((other) => overlap(other, candidate));
  const rank = (candidate: Subnet) => rankRoute(findEnclosingRoute(candidate, routes));
  return candidates.filter((candidate) => !isTaken(candidate)).sort((a, b) => rank(a) - rank(b));
}

/** The higher a route's rank, the more it harms a subnet within it. */
function rankRoute(route: HostRoute | undefined): number {
  return route ? route.bits + (route.table ? 32 : 0) : 0;
}

/** Finds the most harmful route that includes the subnet, except for the parts of a default route. */
export function findEnclosingRoute(subnet: Subnet, routes: readonly HostRoute[]): HostRoute | undefined {
  return routes
    .filter((route) => route.bits >= 8 && route.bits < subnet.bits && overlap(route, subnet))
    .sort((a, b) => rankRoute(b) - rankRoute(a))[0];
}

/** Parses `10.1.2.0/24`; undefined if it is invalid or has bits set after the prefix. */
export function parseSubnet(text: string): Subnet | undefined {
  const subnet = parseCidr(text.trim());
  return subnet && subnet.bits >= 1 && subnet.bits <= 30 && subnet.base % sizeOf(subnet.bits) === 0
    ? subnet
    : undefined;
}

export function formatSubnet({ base, bits }: Subnet): string {
  return `${formatIPv4(base)}/${bits}`;
}

export function overlap(a: Subnet, b: Subnet): boolean {
  return a.base < b.base + sizeOf(b.bits) && b.base < a.base + sizeOf(a.bits);
}

/** The gateway has the first address. */
export function gatewayOf({ base }: Subnet): string {
  return formatIPv4(base + 1);
}

/**
 * The range for containers without a fixed address: the upper half, so that none takes the address of a node that is
 * down. Undefined if the subnet is too small for that.
 */
export function poolOf({ base, bits }: Subnet): Subnet | undefined {
  return bits >= 27 ? undefined : { base: base + sizeOf(bits) / 2, bits: bits + 1 };
}

/** Chooses the address of a forwarder in the cluster's network, which neither a node nor a task gets. */
export function chooseForwarderAddress(subnet: Subnet): number {
  return subnet.base + (poolOf(subnet) ? 2 : sizeOf(subnet.bits) - 2);
}

/**
 * The address of the n-th node, counted from 1; they begin at .11 if there is room. Undefined if the subnet is too
 * small.
 */
export function addressOf(subnet: Subnet, n: number): string | undefined {
  const startOffset = subnet.bits <= 27 ? 10 : 1;
  const endOffset = poolOf(subnet) ? sizeOf(subnet.bits) / 2 : sizeOf(subnet.bits) - 1;
  return startOffset + n < endOffset ? formatIPv4(subnet.base + startOffset + n) : undefined;
}

/**
 * Parses Linux's /proc/net/fib_trie, which has all routing tables, whereas /proc/net/route only has the main one. Each
 * address there is followed by a line for each of its routes. Source: fib_trie_seq_show in net/ipv4/fib_trie.c of Linux.
 */
export function parseRoutes(text: string): HostRoute[] {
  const routes: HostRoute[] = [];
  let table: string | undefined;
  let base = 0;
  for (const line of text.split('\n')) {
    if (/^\S/.test(line)) table = /^Id (\d+):/.exec(line)?.[1];
    base = parseIPv4(/\|-- (\S+)/.exec(line)?.[1] ?? '') ?? base;
    const bits = Number(/^\s+\/(\d+) \S+ (UNICAST|BLACKHOLE|UNREACHABLE|PROHIBIT)\b/.exec(line)?.[1] ?? 0);
    if (bits > 0) routes.push({ base, bits, ...(table && { table }) });
  }
  return routes;
}

function sizeOf(bits: number): number {
  return 2 ** (32 - bits);
}
