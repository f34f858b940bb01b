/**
 * The private protocol between a cluster's port forwarder and its node hosts, which run in containers. Only the
 * forwarder is in the network of the Docker engine's machine: it opens the nodes' ports there, and sees who made each
 * connection. Messages are lines of JSON over a unix socket, in a volume that no other container has. A response has
 * the `id` of its request. While a node host is connected, its node counts as running, and the ports of the node's
 * services are open. With a tunnel, the forwarder is in the cluster's network instead, and the tunnel checks the users.
 *
 * If Docker published the ports, each would need a proxy process, and would admit every user. Firewall rules would
 * outlive their program, and need `route_localnet`, which exposes loopback services to neighbours.
 */
import { createInterface } from 'node:readline';
import type { Readable } from 'node:stream';
import type { Endpoint } from '#support/net/network';

export type ForwarderRequest = { id: number; node: string } & (
  | {
      /** The current ports of the node's tasks, which replace earlier ones. The response comes when they are open. */
      taskPorts: readonly number[];
      /** The current service ports of the node's load balancer, which also replace earlier ones. */
      servicePorts?: readonly number[];
      /** Why the node's gate couldn't be set up. */
      gateProblem?: string | undefined;
    }
  | {
      /** Asks whether the node may serve a connection to its address `to` that seems to come from `from`. */
      from: Endpoint;
      to: Endpoint;
    }
);

export interface ForwarderResponse {
  id: number;
  /** Why ports couldn't be opened, a sentence each. */
  problems?: readonly string[];
  /** The response to a question about a connection: whether the node may serve it. */
  admitted?: boolean;
}

/** The settings of a port forwarder. */
export interface ForwarderSpec {
  cluster: string;
  socketPath: string;
  /** The only user besides root whose connections are forwarded. Without an owner, all connections are forwarded. */
  owner?: number;
  /** The path of Perl, which needn't exist. With Perl, a connection's owner is found quickly, and also behind NAT. */
  perl: string;
  nodes: readonly ForwardedNode[];
  failoverPorts?: readonly FailoverPort[];
  /** Is set if the forwarder runs in the cluster's network, and is reached through a tunnel; see tunnel.ts. */
  tunnel?: {
    /** Where the servers of tunnels get the lists of ports. */
    socketPath: string;
    /** The job with which the cluster must stop. `container` is its container's id, if the same engine runs it. */
    temporaryJob?: { container?: string; engineSocket: string };
  };
}

/** The forwarder exits with this code after it has stopped a temporary cluster whose job has ended. */
export const abandonedExitCode = 75;

/** A port of the apps' URLs. It leads to the first candidate whose `api` says that it is ready. */
export interface FailoverPort {
  at: Endpoint;
  candidates: readonly { api: Endpoint; to: Endpoint }[];
}

export interface ForwardedNode {
  name: string;
  /** The node's address in the cluster's network. */
  address: string;
  services: readonly { protocol: 'tcp' | 'udp'; at: Endpoint; port: number }[];
  /** The address at which the forwarder opens the ports of the node's tasks, with the same port numbers. */
  tasksAt: string;
  /** Whether the node's services have containers of their own, so that they don't end with the node host. */
  lasting: boolean;
  /** The whole range of task ports, if the node's agent can't report the current ones. All of them then stay open. */
  taskPorts?: { begin: number; end: number };
}

/** The check of users needs Perl and the kernel's connection tracking to see through NAT. */
export type NatLookupNeed = 'perl' | 'conntrack';

/** A line of JSON that the forwarder writes to stderr when it has tried to open all ports, and at each change. */
export interface ForwarderStatus {
  /** Why ports of services couldn't be opened, a sentence each. They are retried. */
  services: readonly string[];
  /** Why ports of tasks couldn't be opened, a sentence each. */
  tasks: readonly string[];
  /** Why gates couldn't be set up, a sentence each. */
  gates: readonly string[];
  /** What the check of users lacks to see through NAT. */
  natLookupLacks?: NatLookupNeed | undefined;
  /** How many tunnels are open. The field is missing until the first has been opened. */
  tunnels?: number | undefined;
}

/** Calls the listener with each line from the other side. A broken connection just ends. */
export function onLine(socket: Readable, listener: (line: string) => void): void {
  createInterface({ input: socket })
    .on('line', listener)
    .on('error', () => {});
}
