import type { FailoverSettings } from '../failover.ts';

/** The settings of one node's load balancer. */
export interface BalancerSettings {
  /** The node's address in the cluster. */
  address: string;
  /** The port on which the balancer reports its `BalancerHealth`. */
  statusPort: number;
  /** Where the balancer serves browsers, with and without TLS, by names below `domain` (`<cluster>.localhost`). */
  browsers: { host: string; port: number; domain: string };
  /** marathon-lb's own ports. Without them, the node opens no service ports either: another node has its address. */
  ports?: { http: number; https: number; admin: number; appId: number };
  failover?: FailoverSettings;
  /** Is set if the control nodes have one address. `ports` and service ports then go with the port of `failover`. */
  sharesAddress?: true;
  /** The ports that the balancer leaves to the cluster's servers or to apps. */
  reservedPorts: readonly number[];
  /** The base URLs of Marathon, the nearest first. */
  marathon: readonly string[];
  /** The address from which the host machine's connections arrive. Without it, any connection may be from there. */
  gateway?: string;
  /** The names by which tasks on the host machine call service ports. A leading dot stands for all names below. */
  clusterNames: readonly string[];
  /** Whether the first address that a container reports can be reached from the nodes. */
  reachesContainers: boolean;
  servesVips: boolean;
  /** The idle timeout for an app's response or a TCP connection. Without it, there is no limit. */
  silenceMs?: number;
  /** The file in which the balancer keeps its key and certificate. */
  certificateFile: string;
  /** The file with the cluster's certificate authority, which signs for the names below `browsers.domain`. */
  authorityFile?: string;
}

/** The response to `GET /health`. */
export interface BalancerHealth {
  /** Why ports aren't served. */
  problems: string[];
}

/** The variable with the settings, as JSON. */
export const balancerVariable = 'DEVCLUSTER_LOAD_BALANCER';
