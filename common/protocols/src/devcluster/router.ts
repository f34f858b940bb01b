/** The router of an isolated cluster: the gateway of its network, which lets out only what `network.allowed` lists. */

/** The router as a cluster's plan has it. */
export interface RouterSpec {
  cluster: string;
  /** The entries of `network.allowed`. */
  allowed: readonly string[];
  /** The cluster's network, such as `10.210.0.0/24`. */
  subnet: string;
  /** The address that Docker gives to the router's container. */
  address: string;
  /** The address that Docker gives to all containers as their default route, and that the router takes. */
  gateway: string;
  /** The address of Docker's machine in the cluster's network, through which the router reaches everything else. */
  uplink: string;
  /** The nameservers to which Mesos-DNS forwards. The router intercepts the queries to them. */
  nameservers: readonly { host: string; port: number }[];
  nodes: readonly { name: string; address: string }[];
  /** The URLs of the Mesos masters in the cluster's network. */
  masters: readonly string[];
}

/** An unlisted name resolves to a placeholder in this subnet, which is reserved. Source: RFC 1112, section 4. */
export const placeholderSubnet = '240.0.0.0/8';

/** The settings of the router's program. */
export interface RouterProgramSpec extends RouterSpec {
  /** A file that outlasts the router's container. */
  journalFile: string;
}

/** The router's container has this name in its hosts file, for the address that Docker's `host-gateway` stands for. */
export const hostGatewayName = 'host-gateway.devcluster';

/** The router prints this as a line of JSON on stderr, once its rules are in force or it has given up. */
export interface RouterStatus {
  /** Why the list can't be enforced, as a clause. */
  problem?: string;
}

/** The port of the router's HTTP server, which only the cluster's own containers reach. */
export const routerPort = 8124;
