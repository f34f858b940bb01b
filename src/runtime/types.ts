import type { Agent as HttpAgent } from 'node:http';
import type { Component } from '#protocols/devcluster/components';
import type { Crash } from '#protocols/devcluster/control';
import type { RouterSpec } from '#protocols/devcluster/router';
import type { DevclusterError } from '#support/errors';
import type { Progress } from '#support/logging/progress';
import type { OtherProgram } from '../compatibility/node-programs.ts';
import type { ImageSettings, NeededImage } from '../components/image-sets.ts';
import type { ImageSetName } from '../config/types.ts';
import type {
  Allocation,
  ClusterPlan,
  NodeAllocation,
  NodePlan,
  PortName,
  RuntimeKind,
  UnitPlan,
} from '../topology/types.ts';
import type { TaskStopper } from './task-stops.ts';

export type UnitState = 'running' | 'paused' | 'stopped' | 'failed';

/** The state of a unit according to its runtime, without probing its services. */
export interface UnitStatus {
  id: string;
  node: string;
  state: UnitState;
  pid?: number;
  containerId?: string;
  /** Services of the unit that its host reports as stopped, with the reason; empty for other units. */
  stoppedServices: readonly { component: Component; reason: string }[];
  /**
   * For how long the node host couldn't run in the last minute because the machine was busy, if the host reports it.
   */
  lostMs?: number | undefined;
  /** Is only set for a node host that runs another build of devcluster. */
  other?: OtherProgram | undefined;
  /** What a running unit has lost; only a restart of the unit repairs that. */
  defect?: UnitDefect | undefined;
  /** Whether a partition cuts the unit's node off from the others. */
  partitioned: boolean;
}

export type UnitDefect = 'no-control-socket' | 'no-installation';

/** Why a unit has ended without being stopped. */
export interface UnitFailure extends Partial<Crash> {
  unit: string;
  /** `killed` means by `node kill`; `removed` means that the unit's container is gone. */
  cause: 'internal-error' | 'killed' | 'out-of-memory' | 'machine-restarted' | 'removed' | 'unknown';
  /** Whether it has been restarted automatically, is about to be, or stays down. */
  restart: 'done' | 'pending' | 'none';
  exitCode?: number;
  /** Set if a SIGKILL that nobody has asked for or explained has ended a unit with a memory limit. */
  mayBeOutOfMemory?: true;
  /** Set if the port forwarder has stopped the unit, since the job of its temporary cluster was gone. @internal */
  isAbandoned?: true;
}

export interface InspectOptions {
  /**
   * The nodes whose `stoppedServices` are needed; default: all. A runtime in which that query is slow skips the others.
   */
  servicesOn?: readonly Pick<NodePlan, 'name'>[];
}

/** What keeps the port forwarder and the gates from protecting a cluster. */
export type AccessProblems = Pick<PortsStatus, 'gateProblem' | 'natLookupLacks'>;

/** The state of the port forwarder, which opens the cluster's ports on the host machine. */
export interface PortsStatus {
  /** The name of its container. */
  name: string;
  state: UnitState;
  /** Why ports couldn't be opened, a sentence each. */
  problems: readonly string[];
  /** Why the upstream programs lack the gate that the cluster should have. */
  gateProblem?: string;
  /** What the check of users lacks to see through NAT. */
  natLookupLacks?: 'perl' | 'conntrack';
  /** The state of the tunnel through Docker's API, if the cluster has one. */
  tunnel?: 'running' | 'stopped' | 'failed';
}

/** The state of an isolated cluster's router. While it doesn't run, tasks reach nothing outside the cluster. */
export interface RouterReport {
  /** The name of its container. */
  name: string;
  state: UnitState;
  /** The entries of `network.allowed` that the router enforces. */
  allowed: readonly string[];
}

/** An event of a unit that is being watched. */
export type UnitEvent =
  | { type: 'service-ready'; unit: string; component: Component }
  | { type: 'service-exited'; unit: string; component: Component; code: number; reason: string }
  | { type: 'unit-exited'; unit: string; reason: string };

export interface AllocationRequest {
  cluster: string;
  /** JSON of the repository that the cluster belongs to, which Docker keeps beside the data. */
  repository?: string | undefined;
  /** In order; `control` nodes need the ports of ZooKeeper, master and Marathon. */
  nodes: readonly { name: string; control: boolean; taskPorts?: number }[];
  /** For a cluster that moves to other addresses or ports: the nodes that must keep their task ports. */
  keptTaskPorts?: readonly Pick<NodeAllocation, 'name' | 'taskPorts'>[] | undefined;
  /** Whether an existing cluster gets new addresses and service ports on the host machine. It keeps everything else. */
  needsNewAddresses?: boolean | undefined;
  /** The components that need ports; default: all. */
  components?: readonly Component[] | undefined;
  /** Ports that the user has configured; if one is taken, that is an error instead of moving it. */
  ports: Partial<Record<PortName, number>>;
  /** Host ports that apps name; services and the nodes' own ranges keep out of their way. */
  fixedPorts?: readonly number[] | undefined;
  /** Whether services leave their standard ports to `fixedPorts`, in a cluster where `ports` can't move them. */
  yieldsToFixedPorts?: boolean;
  /** Docker networks that apps name. */
  dockerNetworks?: readonly string[] | undefined;
  /** A loopback address for each node, blocks of ports on one address, or whichever the system supports. */
  addresses: 'auto' | 'per-node' | 'port-blocks';
  /** The configured address to listen on instead of loopback ones. */
  publish?: string | undefined;
  subnet?: string | undefined;
  /** Keeps IPv6 off in the cluster's network, whatever Docker's default is, since it would lead around a gate. */
  isIpv4Only?: boolean;
  /** Whether the network's gateway is a router, which enforces `network.allowed`. */
  isIsolated?: boolean;
  /** The components that run as upstream programs. The runtime `process` must find these on this machine. */
  programs?: readonly ProgramRequest[] | undefined;
  /** Whether the cluster gets another runtime if this one fails here, so that this one needn't try slower ways. */
  canFallBack?: boolean;
  /** The setting `timeouts.up`, which also limits slow preparations such as the check of a new image. */
  timeoutSeconds?: number;
  /** Whether the cluster must end with the job that starts it, even if that job is killed. */
  isTemporary?: boolean;
}

export interface NodeFileRequest extends Pick<AllocationRequest, 'cluster'> {
  node: string;
  /** The path within the node's data folder. */
  path: string;
  /** Limits slow preparations, such as the check of a new image. */
  timeoutSeconds?: number | undefined;
}

/** Reads an agent's work folder. Paths are relative to it, and a missing folder counts as empty. @internal */
export interface AgentFolder {
  readFile(path: string): Promise<Buffer | undefined>;
  listFolder(path: string): Promise<string[]>;
  hasFiles(path: string): Promise<boolean>;
  close(): Promise<void>;
}

export interface ProgramRequest {
  component: Component;
  /** Undefined accepts any version. */
  version?: string | undefined;
}

/** `missing`: pull images that the engine doesn't have; `always`: pull all; `never`: missing ones are an error. */
export type PullPolicy = 'missing' | 'always' | 'never';

export interface ImageRequest {
  images: readonly NeededImage[];
  policy: PullPolicy;
  /** The folder of the configuration file, which also has the lock file; undefined: there is no such file. */
  configFolder: string | undefined;
  progress: Progress;
  signal: AbortSignal;
}

export interface ClusterdTagRequest extends Pick<ImageRequest, 'configFolder' | 'signal'> {
  config: ImageSettings;
  imageSet: ImageSetName;
  /** Without a policy, nothing is going to be pulled, so no registry is asked. */
  policy?: PullPolicy | undefined;
}

/** A log line with its source. */
export interface LogLine {
  /** `node-1/marathon` or `node-1`. */
  source: string;
  /** Milliseconds since 1970; absent if the line has no time. */
  time?: number;
  text: string;
}

/** Which lines of a log to return. */
export interface LogQuery {
  /** At most this many past lines. */
  tail?: number | undefined;
  /** No lines before this time, in milliseconds since 1970. */
  since?: number | undefined;
  /** Whether to continue until the signal aborts. */
  follow: boolean;
  signal: AbortSignal;
}

/** The parts of a cluster that a runtime has found, with or without a record. */
export interface FoundCluster {
  name: string;
  /** For messages: `3 processes`. */
  parts: string;
  /** Whether it has Docker volumes, in which its nodes keep their data. */
  hasVolumes?: boolean;
  /** Whether it is or may be somebody else's. */
  mayBeInUse?: boolean;
  /** Says whose it may be, and how to remove it. @internal */
  useNote?: string;
  /** Identifies the other job that has started it for a test or a `run`, if that job has ended. @internal */
  endedTest?: string;
}

export interface RemovalOptions {
  keepData: boolean;
  graceMs?: number | undefined;
  /** Says where the data lies that is to be kept. */
  plan?: ClusterPlan | undefined;
  /** Whether the user has named the cluster for deletion, so that it needn't be provably this state folder's. @internal */
  isNamed?: boolean | undefined;
}

/** The parts of an existing cluster that are gone. */
export interface MissingParts {
  /** For messages: `its network`. `reserve` and `start` recreate all of them. */
  parts: string[];
  /** Nodes that have lost their data. */
  nodesWithoutData: string[];
}

/** A running task on a node. */
export interface TaskSandbox {
  /** Its Mesos id. */
  id: string;
  /** The path of its sandbox, as its agent reports it. */
  sandbox: string;
}

/** How a Docker daemon is reached. A cluster's record stores this. */
export interface DockerDaemon {
  /** For example, `unix:///var/run/docker.sock`. */
  address: string;
  /** The address without symbolic links, since another daemon may take over a link. */
  resolvedAddress: string;
  context?: string | undefined;
  /** The folder of the certificates, unless a context has them. */
  tls?: { folder: string; verify: boolean };
}

/** What a daemon has of a cluster, as identifiers that differ between daemons. */
export interface DaemonContent {
  containers: readonly string[];
  volumes: readonly string[];
}

/** A daemon at another socket than the current one. */
export interface OtherDaemon {
  address: string;
  /** The variables with which a runtime uses this daemon. */
  env: RuntimeOptions['env'];
  /** The shell command that makes this daemon the current one. */
  switchCommand: string;
  /** Is undefined if the daemon can't be reached. */
  content: DaemonContent | undefined;
}

/** A daemon on another machine. */
export interface RemoteDaemon {
  host: string;
  /** Whether DOCKER_HOST names it while CI is set, as for GitLab's service `docker:dind`. */
  isCiService: boolean;
}

export interface DockerDaemons {
  readonly current: DockerDaemon;
  /** Is set if the current daemon is on another machine. */
  readonly remote?: RemoteDaemon | undefined;
  /** Returns an error if the daemon's cluster of this name belongs to another job, which may still need it. */
  findOtherJobError(cluster: string): Promise<DevclusterError | undefined>;
  /**
   * Returns a note if a removal leaves the daemon's cluster of this name alone, because it is or may be somebody else's.
   * @internal
   */
  describeOtherOwner(cluster: string, isNamed: boolean): Promise<string | undefined>;
  /**
   * Returns the `repository` of the cluster's latest allocation.
   * @internal
   */
  fetchRepository(cluster: string): Promise<string | undefined>;
  /** Lists what the current daemon has of a cluster. */
  fetchContent(cluster: string): Promise<DaemonContent>;
  probeOther(daemon: DockerDaemon, cluster: string, signal: AbortSignal): Promise<OtherDaemon>;
}

export interface RuntimeOptions {
  /**
   * XDG_STATE_HOME and HOME determine the state folder. PATH, JAVA_HOME and ZOOKEEPER_HOME determine where upstream
   * programs are found. DOCKER_HOST and the other variables of the `docker` command determine the Docker engine.
   */
  env: Readonly<Record<string, string | undefined>>;
  progress?: Progress;
}

/** What is at a path that a task mounts. @internal */
export interface HostPathInfo {
  isFolder: boolean;
  /** `UID:GID`, as containers see them. */
  owner?: string | undefined;
}

/** A host folder of which a test's or a worktree's cluster has its own, with the same owner. @internal */
export interface OwnFolder extends Pick<HostPathInfo, 'owner'> {
  path: string;
}

/** The operations that only a cluster in Docker has. */
export interface DockerFeatures {
  /** Finds out which daemon has a cluster. */
  readonly daemons: DockerDaemons;
  /**
   * Calls `read` with each agent's folder in the cluster's Docker volumes. The cluster needs no record.
   * @internal
   */
  readAgentVolumes<T>(
    cluster: string,
    read: (node: string, folder: AgentFolder) => Promise<T>,
    signal: AbortSignal,
    isSelected?: (node: string, volume: string) => boolean,
  ): Promise<T[]>;
  /** Parts that were removed by others. */
  missingParts(plan: ClusterPlan): Promise<MissingParts>;
  /** Whether tasks can have a folder of this machine as a volume. */
  seesFolder(plan: ClusterPlan, folder: string): Promise<boolean>;
  /**
   * Creates the volume that a cluster has in place of a named one.
   * @internal
   */
  createOwnVolume(cluster: string, name: string): Promise<void>;
  /**
   * Lists the names that the cluster's own volumes have in Docker, including the one with its own folders.
   * @internal
   */
  listOwnVolumes(cluster: string): Promise<string[]>;
  /**
   * Looks a path up on the daemon's machine. The result is undefined if tasks can't find it there.
   * @internal
   */
  inspectHostPath(cluster: string, path: string): Promise<HostPathInfo | undefined>;
  /**
   * Creates the folders that a cluster has in place of the host's, unless they exist.
   * @internal
   */
  createOwnFolders(cluster: string, folders: readonly OwnFolder[]): Promise<void>;
  /** Whether tasks can join a network of this name. */
  hasNetwork(name: string): Promise<boolean>;
  /**
   * Connects to the sidecar in the container that a URL's host names.
   * @internal
   */
  readonly sidecarConnections: HttpAgent;
  /** An image with Node.js and the sample apps' files. */
  samplesImage(): Promise<string>;
  /**
   * Pulls missing images of the plan's upstream programs.
   * @returns whether anything was pulled
   */
  ensureImages(request: ImageRequest): Promise<boolean>;
  /** Chooses the tag of clusterd's image for a new cluster. */
  chooseClusterdTag(request: ClusterdTagRequest): Promise<string>;
  /**
   * Starts the port forwarder, if the cluster needs one to publish its ports.
   * @throws DevclusterError conflict: another program has one of the ports
   */
  openPorts(plan: ClusterPlan, limits: { timeoutMs: number; signal: AbortSignal }): Promise<void>;
  /**
   * Starts the router of an isolated cluster, and resolves once it enforces a list. An existing router keeps its own.
   * @throws DevclusterError CANNOT_ISOLATE, DOCKER_TIMEOUT @internal
   */
  ensureRouter(plan: ClusterPlan, limits: { timeoutMs: number; signal: AbortSignal }): Promise<void>;
  /** Resolves once an existing router has the plan's list. @throws DevclusterError CANNOT_ISOLATE @internal */
  updateRouter(plan: ClusterPlan): Promise<void>;
  /** Asks the router for its entries of `network.allowed`. @internal */
  fetchListInForce(router: RouterSpec): Promise<readonly string[]>;
  /** Reads the router's state and its list. */
  inspectRouter(router: RouterSpec): Promise<RouterReport>;
  /**
   * Tries a router in a temporary network, and changes no cluster.
   * @param cluster decides the nodes' image, which the later steps use too
   * @throws DevclusterError CANNOT_ISOLATE @internal
   */
  assertCanIsolate(
    settings: Pick<AllocationRequest, 'dockerNetworks' | 'publish' | 'subnet'>,
    cluster?: { existing: { name: string; image?: string | undefined }; timeoutSeconds?: number },
  ): Promise<void>;
  /** Whether the gateway of the cluster's network is a router; undefined if there is no network. @internal */
  hasIsolatedNetwork(cluster: string): Promise<boolean | undefined>;
  /** Whether it is certain that a new cluster would get the port forwarder in this machine's network. @internal */
  canForwardPorts(existing: { name: string; image: string | undefined }, timeoutSeconds: number): Promise<boolean>;
  /** Opens the cluster's tunnel again, if that has ended while the cluster runs. @returns whether it has done so */
  reviveTunnel(plan: ClusterPlan, signal: AbortSignal): Promise<boolean>;
  /** Revives the tunnel whenever its process has ended, until the signal aborts. @internal */
  keepTunnelOpen(plan: ClusterPlan, signal: AbortSignal): void;
  /** Returns a sentence while the tunnel's connection to Docker is lost. It sends no request. @internal */
  describeLostConnection(plan: ClusterPlan): string | undefined;
  /** The state of what `openPorts` has started; undefined if nothing was needed. */
  inspectPorts(plan: ClusterPlan): Promise<PortsStatus | undefined>;
  /** Reads a part of what `inspectPorts` returns, with a single request. The port forwarder must be running. */
  readAccessProblems(plan: ClusterPlan): Promise<AccessProblems>;
  /**
   * Copies the cluster's secrets and `nodeFiles` to running nodes that don't read them from its folder.
   * @param removedSecrets the names of secrets to delete from the nodes
   */
  copyFilesToNodes(plan: ClusterPlan, removedSecrets?: readonly string[]): Promise<void>;
}

/**
 * Runs units, as local processes or as Docker containers. A unit is a process or container with one or more services of
 * a node. Every operation is idempotent, and safe after any failed one. Clusters are identified only by their name, so
 * that `remove` works whatever was left behind.
 */
export interface Runtime {
  readonly kind: RuntimeKind;
  /** What only Docker can do. It is undefined for local processes. */
  readonly docker: DockerFeatures | undefined;
  /** How many units to start in parallel. */
  readonly startsAtOnce: number;
  /** Finds and reserves addresses, ports, task ports and folders. An existing cluster gets the same ones again. */
  reserve(request: AllocationRequest, known?: Allocation): Promise<Allocation>;
  /**
   * Reads a file of a node's data, if it exists. The node needn't run, and the cluster needs no record.
   * @internal
   */
  readNodeFile(request: NodeFileRequest): Promise<Buffer | undefined>;
  /**
   * Opens the folder of a node's agent without starting the node. The caller closes it.
   * @internal
   */
  openAgentFolder(plan: ClusterPlan, node: NodePlan, signal: AbortSignal): Promise<AgentFolder>;
  /**
   * Lists the values of PATH that the running nodes give their tasks, if they take it from a shell.
   * @internal
   */
  listTaskPaths(plan: ClusterPlan): string[];
  /** Starts the unit unless it is running; resolves when it has started, not when it is ready. */
  start(plan: ClusterPlan, unit: UnitPlan): Promise<void>;
  /**
   * Stops a node with its tasks, and keeps its data. With `unit`, only that unit stops, and tasks keep running if the
   * unit's next start can find them again.
   */
  stop(plan: ClusterPlan, node: NodePlan, unit?: UnitPlan): Promise<void>;
  /** Gives tasks more time than `stop` does. @internal */
  readonly taskStopper: TaskStopper;
  /** Sends SIGKILL to everything on the node, tasks included. */
  kill(plan: ClusterPlan, node: NodePlan): Promise<void>;
  pause(plan: ClusterPlan, node: NodePlan): Promise<void>;
  resume(plan: ClusterPlan, node: NodePlan): Promise<void>;
  /** Cuts the node off from all others, or reconnects it. */
  partition(plan: ClusterPlan, node: NodePlan, cut: boolean): Promise<void>;
  startService(plan: ClusterPlan, node: NodePlan, component: Component): Promise<void>;
  stopService(plan: ClusterPlan, node: NodePlan, component: Component): Promise<void>;
  /** Advances the clock of apps on a node's embedded services; resolves when everything that became due has run. */
  advance(plan: ClusterPlan, node: NodePlan, ms: number): Promise<void>;
  inspect(plan: ClusterPlan, options?: InspectOptions): Promise<UnitStatus[]>;
  /** The failures of units that are down, and of those that were restarted since a command started them. */
  inspectFailures(plan: ClusterPlan): Promise<UnitFailure[]>;
  /** Lists sentences about who else can use a cluster that isn't shared; none if only its owner can. */
  accessNotes(plan: ClusterPlan, gateProblem?: string): string[];
  /** Reports events of the plan's units until the signal aborts. */
  watch(plan: ClusterPlan, onEvent: (event: UnitEvent) => void, signal: AbortSignal): void;
  /**
   * Removes everything of a cluster: units, tasks, ports and reservations. With `keepData`, the data stays, and the
   * ports and addresses remain reserved. With `graceMs`, tasks first get SIGTERM, and that time in all to exit.
   */
  remove(cluster: string, options: RemovalOptions): Promise<void>;
  /**
   * Finds the clusters of this user's state folder that have any parts in this runtime, without using their records.
   * @param name lets the runtime leave out clusters of other names
   */
  clusters(name?: string): Promise<FoundCluster[]>;
  /** Log lines of a node's units, or of one component, oldest first. */
  logs(
    plan: ClusterPlan,
    part: { node: NodePlan; component?: Component | undefined },
    query: LogQuery,
  ): AsyncIterable<LogLine>;
  /**
   * Runs a command on a node with the node's environment, or in one of its tasks with the task's; resolves with the
   * exit code.
   */
  exec(plan: ClusterPlan, node: NodePlan, command: readonly string[], task?: TaskSandbox): Promise<number>;
}

/** The part of a runtime that a status needs. */
export interface Inspector extends Pick<Runtime, 'inspect' | 'inspectFailures' | 'accessNotes'> {
  readonly docker: Pick<DockerFeatures, 'inspectPorts' | 'inspectRouter'> | undefined;
}
