import type { Socket } from 'node:net';
import { createInterface } from 'node:readline';
import type { Endpoint } from '../support/network.ts';

/**
 * The private protocol between a cluster's port forwarder and the hosts of its nodes, which are containers. Only the
 * forwarder is in the network of the engine's machine: it opens the nodes' ports there, and sees who made each
 * connection. Messages are lines of JSON over a unix socket in a volume that only they have; an answer has its
 * question's `id`. While a node's host is connected, the node counts as running, and the ports of its services are
 * open.
 */
export type ForwarderQuestion = { id: number; node: string } & (
  | {
      /** The current ports of the node's tasks, which replace earlier ones. Answered when they are open. */
      taskPorts: readonly number[];
      /** The same for the service ports of its load balancer. */
      servicePorts?: readonly number[];
    }
  | {
      /** Asks whether the node may serve a connection to its address `to` that seems to come from `from`. */
      from: Endpoint;
      to: Endpoint;
    }
);

export interface ForwarderAnswer {
  id: number;
  /** Why ports couldn't be opened, a sentence each. */
  problems?: readonly string[];
  admitted?: boolean;
}

/** The settings of a port forwarder. */
export interface ForwarderSpec {
  cluster: string;
  socketPath: string;
  /** Besides root, the only user whose connections are forwarded; undefined: everybody's are. */
  owner?: number;
  /** The path of Perl, which needn't exist; with it, looking up connections takes microseconds. */
  perl: string;
  nodes: readonly ForwardedNode[];
}

export interface ForwardedNode {
  name: string;
  /** Its address in the cluster's network. */
  address: string;
  services: readonly { protocol: 'tcp' | 'udp'; at: Endpoint; port: number }[];
  /** The address for its tasks' ports, which have the same numbers. */
  tasksAt: string;
  /** Whether its services have containers of their own, so that they don't end with the node's host. */
  lasting: boolean;
  /**
   * All ports that its tasks may have, if its agent can't report the current ones: then all of them are always open.
   */
  taskPorts?: { begin: number; end: number };
}

/** A line of JSON that the forwarder writes to stderr when it has tried to open all ports, and at each change. */
export interface ForwarderStatus {
  /** Why ports of services couldn't be opened, a sentence each. They are retried. */
  services: readonly string[];
  /** The same for ports of tasks. */
  tasks: readonly string[];
}

/** Calls the listener with each line from the other side. A broken connection just ends. */
export function onLine(socket: Socket, listener: (line: string) => void): void {
  createInterface({ input: socket })
    .on('line', listener)
    .on('error', () => {});
}
