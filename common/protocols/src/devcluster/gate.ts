/**
 * The gate gives a node's upstream programs the checks of the embedded servers. NAT rules in the node's own network
 * namespace redirect connections from outside the cluster to the node host, which checks them and passes them on.
 *
 * Binding the programs to loopback would send all of the cluster's own traffic through a proxy, and blocking the nodes'
 * addresses would break redirects. The rules also cover the ephemeral ports, because an executor accepts a task from
 * whoever connects first. Tasks listen there too, so at those ports the gate checks the user, but reads no HTTP.
 */

/** The port to which connections are redirected. Like the sidecar's, it is below the ports of tasks. */
export const gatePort = 1020;

export interface GateSpec {
  /** The TCP ports that are redirected, as inclusive ranges. Without any, the gate only removes its earlier rules. */
  ports: readonly { begin: number; end: number }[];
  /** The upstream HTTP servers, whose requests are checked too. */
  httpServers: readonly GatedHttpServer[];
}

/** A server, with its `PageRules` of #support/http/cross-site. */
export interface GatedHttpServer {
  port: number;
  isAgent: boolean;
  allowedHosts: { names: readonly string[] };
  clusterDomain?: string;
  jsonpPages?: readonly string[];
}

/** The settings of a node host's gate. */
export interface HostedGate extends Pick<GateSpec, 'httpServers'> {
  /** The command that installs the node's rules, and then traces connections; see redirect-script.ts. */
  command: readonly [string, ...string[]];
}
