// The plan of a cluster: its nodes, each node's units, and each unit's services. `makePlan` in plan.ts builds it.

import type { EndpointName } from '#protocols/devcluster/components';
import type { GateSpec } from '#protocols/devcluster/gate';
import type { RouterSpec } from '#protocols/devcluster/router';
import type { SidecarSpec } from '#protocols/devcluster/sidecar';
import type { Credentials } from '#support/secrets/credentials';
import type { NodeAllocation, ServicePlan } from '../components/types.ts';
import type { Engine, ImageSetName, RuntimeKind } from '../config/types.ts';

export { type PortName, standardPorts } from '#protocols/devcluster/components';
export type {
  Allocation,
  ContainerPlan,
  NodeAllocation,
  PortRange,
  Program,
  ServicePlan,
} from '../components/types.ts';
export type { ImageSetName, RuntimeKind };

/** What a runtime starts: a process or a container with one or more of a node's services. */
export interface UnitPlan {
  /** `node-1` for the embedded host, `node-1/zookeeper` for a unit of one service. */
  id: string;
  node: string;
  /** Whether anyone who can reach its ports may use them; for units with embedded services. */
  shared?: true | undefined;
  /** What clients need to authenticate; for units with embedded services. */
  credentials?: Credentials | undefined;
  /** The host of a node with an upstream agent runs the agent's sidecar, and may have no services. */
  sidecar?: SidecarSpec | undefined;
  /** The host of a node with upstream programs may run a gate in front of them, and may have nothing else. */
  gate?: GateSpec | undefined;
  services: readonly ServicePlan[];
}

export interface NodePlan {
  name: string;
  /** Whether it runs ZooKeeper, a master and Marathon. */
  control: boolean;
  allocation: NodeAllocation;
  /** The work folder of its agent, with the volumes and the trash, as the node sees it. @internal */
  agentDir: string;
  resources: { cpus: number; mem: number; disk: number; gpus: number };
  attributes: Readonly<Record<string, string>>;
  units: readonly UnitPlan[];
}

/**
 * The services' addresses on the host machine. Each component has a list, except ZooKeeper, whose clients take one
 * string, `host:port,host:port,…`.
 */
export type Endpoints = { readonly zookeeper: string } & {
  readonly [Name in Exclude<EndpointName, 'zookeeper'>]: readonly string[];
};

/** Everything that will run, decided before anything is started. Pure data, JSON-serialisable. */
export interface ClusterPlan {
  name: string;
  runtime: RuntimeKind;
  engine: Engine | 'mixed';
  domain: string;
  nodes: readonly NodePlan[];
  endpoints: Endpoints;
  /** The container that connects this machine to the cluster's own network in Docker, if ports aren't published. */
  portForwarder?: {
    subnet: string;
    /** Whether anyone may use it. */
    shared: boolean;
    /** The user behind `sudo`, who counts as the owner of a cluster with a gate. */
    sudoUid?: number | undefined;
    /** Whether it is reached through Docker's API, instead of running in this machine's network. */
    isTunneled?: true | undefined;
    /** Whether the tunnel leads to a daemon that shares this machine's folders. @internal */
    hasLocalDaemon?: true | undefined;
  };
  /** The gateway of an isolated cluster's network, with the list that is in force. @internal */
  router?: RouterSpec;
  /** The host machine's nameservers, if Mesos-DNS keeps forwarding to them until the next `up`. */
  hostNameservers?: readonly string[];
  /** Makes the random choices of embedded services repeatable. */
  seed?: string | undefined;
}
