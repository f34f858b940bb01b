/** The router of an isolated cluster: the gateway of its network, which lets out only what `network.allowed` lists. */

/** What a running router can change. */
export interface RouterSettings {
  /** The entries of `network.allowed`. */
  allowed: readonly string[];
  /** The names and patterns of `network.aliases`, in lowercase. */
  aliases?: readonly string[] | undefined;
  /** The nameservers that Mesos-DNS asks through the router's proxies. */
  nameservers: readonly { host: string; port: number }[];
  nodes: readonly { name: string; address: string }[];
  /** The URLs of the Mesos masters in the cluster's network. */
  masters: readonly string[];
  /** The domain of the embedded Mesos-DNS, and the URLs of its servers in the cluster's network. */
  dns?: { domain: string; urls: readonly string[] } | undefined;
}

/** The router as a cluster's plan has it. */
export interface RouterSpec extends RouterSettings {
  cluster: string;
  /** The cluster's network, such as `10.210.0.0/24`. */
  subnet: string;
  /** The address that Docker gives to the router's container. */
  address: string;
  /** The address that Docker gives to all containers as their default route, and that the router takes. */
  gateway: string;
  /** The address of Docker's machine in the cluster's network, through which the router reaches everything else. */
  uplink: string;
}

export function selectRouterSettings({
  allowed,
  aliases,
  nameservers,
  nodes,
  masters,
  dns,
}: RouterSettings): RouterSettings {
  return { allowed, aliases, nameservers, nodes, masters, dns };
}

/** Each nameserver has its own proxy, so that a query's port tells where the query is meant to go. */
export const locateDnsProxy = (nameserverIndex: number): number => 5300 + nameserverIndex;

/** An unlisted name resolves to a placeholder in this subnet, which is reserved. Source: RFC 1112, section 4. */
export const placeholderSubnet = '240.0.0.0/8';

/** The settings of the router's program. */
export interface RouterProgramSpec extends RouterSpec {
  /** A file that outlasts the router's container. */
  journalFile: string;
  /** The folder of the `routerFiles`. Without it, the router's settings never change. */
  settingsFolder?: string;
}

/** These files are in the router's own container, so only Docker's API reaches them. Both hold `RouterSettings`. */
export const routerFiles = {
  /** The router applies this file whenever its text changes. */
  requested: 'requested.json',
  /** The router writes this file once the settings are in force, and starts with it the next time. */
  inForce: 'in-force.json',
} as const;

/** The router's container has this name in its hosts file, for the address that Docker's `host-gateway` stands for. */
export const hostGatewayName = 'host-gateway.devcluster';

/** The router prints this as a line of JSON on stderr whenever settings have come into force, and when it gives up. */
export interface RouterStatus {
  /** The settings that the router has just written to its file. The router of an earlier release leaves them out. */
  settings?: RouterSettings;
  /** Why the list can't be enforced, as a clause. */
  problem?: string;
  /** What the problem is due to, if that is known. */
  cause?: RouterProblemCause | undefined;
}

export type RouterProblemCause = 'perl' | 'gateway' | 'kernel';

/** The port of the router's HTTP server, which only the cluster's own containers reach. It opens once the list is in force. */
export const routerPort = 8124;
