import type { Component, PortName } from '#protocols/devcluster/components';
import type { Credentials } from '#support/secrets/credentials';
import type { Engine, ImageSetName } from '../config/types.ts';

export interface PortRange {
  begin: number;
  /** Inclusive. */
  end: number;
}

/** The address, ports and folder of a node, which the runtime reserves before anything is planned. */
export interface NodeAllocation {
  name: string;
  /** The node's address for other nodes and for tasks. */
  address: string;
  ports: Readonly<Record<PortName, number>>;
  /** Where the host machine reaches each port. In the `process` runtime, this equals `address` and `ports`. */
  published: Readonly<Record<PortName, { host: string; port: number }>>;
  /** The address at which an engine on another machine publishes ports, if `published` has that machine's name. */
  publishedAt?: string;
  /** Reserved for this agent across all clusters of the machine. */
  taskPorts: PortRange;
  /** Folder for the node's data as the services see it. */
  dataDir: string;
  /** Whether tasks' containers mount subpaths of the node's Docker volume. Otherwise, they mount paths below `dataDir`. */
  mountsSubpaths?: true | undefined;
}

/**
 * What the runtime has allocated and detected for a cluster. It is stored in the cluster's record, so that the cluster
 * keeps its addresses and ports.
 */
export interface Allocation {
  nodes: readonly NodeAllocation[];
  /** Notes for the user: a shifted port, a high DNS port, shared addresses. One sentence each. */
  warnings: readonly string[];
  /** Path or name of the Node.js binary as tasks see it. */
  nodeBinary: string;
  /** Folder with the files of the sample apps, as agents see it. */
  samplesDir: string;
  /** Folder with the cluster's secrets, one file each, as agents see it; undefined: there are no secrets. */
  secretsDir?: string;
  /** Whether root owns the cluster. */
  ofRoot?: boolean;
  /** Where Mesos-DNS forwards other names unless configured; undefined: to the system's resolvers. */
  resolvers?: readonly string[];
  /** The nameservers of a Docker engine in a virtual machine, which Mesos-DNS queries beside `resolvers`. */
  engineResolvers?: readonly string[] | undefined;
  /** Whether `engineResolvers` come first, since this machine's nameservers are probably out of the engine's reach. */
  prefersEngineResolvers?: true | undefined;
  /** The Docker engine's own nameservers that know `host.docker.internal`; undefined if they weren't checked. */
  dockerHostResolvers?: readonly string[] | undefined;
  /** What clients need to authenticate, if the configuration requires it. */
  credentials?: Credentials;
  /** The cluster's own network in Docker. */
  subnet?: string;
  /**
   * Whether the port forwarder opens the nodes' ports on this machine; otherwise Docker publishes them.
   */
  forwarded?: boolean;
  /** Whether the forwarder is reached through Docker's API, instead of running in this machine's network. */
  isTunneled?: true;
  /** Whether the tunnel leads to a daemon that shares this machine's nameservers and folders. */
  hasLocalDaemon?: true | undefined;
  /** Whether a probe has found that tasks' bind mounts don't lead to the nodes' volumes, as behind WSL's proxy for Docker. */
  bindsMissVolumes?: true | undefined;
  /** In Docker, the image of devcluster's own servers that the cluster got last. */
  image?: string;
  /** The image set that suits the engine, if the configuration doesn't name one. */
  imageSet?: ImageSetName;
  /** The tag of clusterd's image, unless the configuration names one. */
  clusterdTag?: string | undefined;
  /** Upstream programs found on this machine, for the components that use them in `process`. */
  programs?: Readonly<Partial<Record<Component, Program>>>;
}

/** An upstream program as it is run on this machine. */
export interface Program {
  /** The absolute path of the executable, and arguments that precede the service's own. */
  command: readonly [string, ...string[]];
  version: string;
}

/** The address for readiness checks, in a form that the component defines. */
export type Probe = Readonly<Record<string, unknown>>;

/**
 * The separate container of a service: what a runtime must provide besides its image, arguments, variables and files.
 * It joins its node's network, which provides addresses, ports and host entries.
 */
export interface ContainerPlan {
  /** Replaces the image's entrypoint, and is followed by the service's arguments. */
  entrypoint?: readonly [string, ...string[]] | undefined;
  /** A user of the image; undefined: the image's. */
  user?: string | undefined;
  /** `linux/amd64` if the image has no other, so that the engine may have to emulate it. */
  platform?: string | undefined;
  /** Whether an init is the first process, for programs that would otherwise ignore SIGTERM. */
  init: boolean;
  /** Whether the engine restarts it when its program ends, as leaders do when they lose their leadership. */
  restart: boolean;
  /** Whether it sees the processes of the engine's machine, including those of task containers. */
  hostPid: boolean;
  capabilities: { add: readonly string[]; drop: readonly string[] };
  /** Whether it mounts file systems, which Docker's AppArmor profile denies whatever its capabilities are. */
  mountsFileSystems?: true;
  /** Paths of the engine's machine. */
  binds: readonly { source: string; target: string; readOnly: boolean }[];
  /** Paths that are kept in volumes of the node when the container is recreated. */
  volumes: readonly string[];
  /**
   * Programs from another image: the content of its `folder`, mounted read-only at `target`, in a volume of the cluster
   * that is filled before the first container uses it.
   */
  programs?: { image: string; folder: string; volume: string; target: string };
  /** Bytes. */
  memory?: number | undefined;
  /**
   * Signals to the container's first process, a supervisor, which stop or restart only the program. They are used to
   * stop and start the service, since its tasks would end with the container. Undefined: the container is stopped and
   * started.
   */
  supervisor?: {
    stop: string;
    start: string;
    /** A file that exists while the program is stopped. */
    stoppedFile: string;
  };
}

/** A component on a node: what to start. Only `image` and `command` depend on the engine. */
export interface ServicePlan<At extends Probe = Probe> {
  component: Component;
  node: string;
  engine: Engine;
  /** The version that it reports, or the image's tag. */
  version: string;
  image?: string | undefined;
  /** The upstream program as a local process, which gets `args`; the node's host runs it. */
  command?: Program['command'] | undefined;
  /** How long it may take to get ready, if that is longer than usual. */
  startSeconds?: number | undefined;
  /** The separate container of an upstream program; undefined for hosted services. */
  container?: ContainerPlan | undefined;
  /** Arguments as the upstream program takes them. */
  args: readonly string[];
  env: Readonly<Record<string, string>>;
  /** Files it reads, written before it starts; paths are absolute as the service sees them. */
  files: readonly { path: string; content: string; mode?: number }[];
  /** Ports it listens on. */
  ports: readonly PortName[];
  /** Its main address for users, reachable from the host machine; undefined for ZooKeeper. */
  url?: string | undefined;
  probe: At;
  /**
   * Components that must be ready on at least one node before this service is worth starting. Embedded services wait
   * for them by themselves.
   */
  after: readonly Component[];
}
