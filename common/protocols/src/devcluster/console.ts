/** The messages between the console's server and its page, and the settings with which the server is started. */

import type { ActivityEntry } from '../marathon/activity.ts';
import type { MemoryExcess } from '../mesos/task-inspection.ts';
import type { Component } from './components.ts';
import type { FailedLookup } from './failed-lookups.ts';
import type { FailedRequests } from './failed-requests.ts';
import type { FailoverSettings } from './failover.ts';
import type { HostClients } from './host-clients.ts';
import type { RefusedConnection } from './refused-connections.ts';

/** The console's response to `GET /api/cluster`. */
export interface ConsoleCluster {
  name: string;
  runtime?: 'process' | 'docker';
  engine?: ConsoleEngine | 'mixed';
  /** devcluster's version. */
  version: string;
  /** The address of the Marathon that the console shows, if that Marathon doesn't belong to a devcluster. */
  target?: string;
  /** Set if the cluster was started in strict mode. */
  isStrict?: true;
  nodes: ConsoleNode[];
  /** The addresses of all consoles of the cluster, this one's first, so that the page can move to another. */
  consoles: string[];
  /** The suffix `<cluster>.localhost:<port>` of apps' URLs: `/shop/web` is at `http://web.shop.<suffix>`. */
  appsAt?: string;
  /** The suffix of the URLs of the load balancer's virtual hosts, if the cluster has a load balancer. */
  balancerAt?: string;
  /** The settings of the cluster's names, if it has devcluster's own Mesos-DNS. */
  dns?: { domain: string; aliases: Readonly<Record<string, string>>; isDcos: boolean; hasBalancer: boolean };
  /** Whether nodes can be killed, paused and so on from here; if not, a sentence that says why. */
  faults: true | string;
}

/** `embedded` stands for devcluster's own servers, and `mesos` for the upstream programs. */
type ConsoleEngine = 'embedded' | 'mesos';

export interface ConsoleNode {
  name: string;
  /** The node's address in the cluster. */
  address: string;
  /** Whether this is a control node, which runs the services that keep the cluster's state. */
  control: boolean;
  /** Absent if the console can't know it. */
  state?: 'running' | 'paused' | 'partitioned' | 'failed' | 'stopped';
  services: ConsoleService[];
}

export interface ConsoleService {
  component: Component;
  /** Whether the service responds to the console. */
  state?: 'running' | 'down';
  /** Set if the service hasn't responded in time. It counts as running, since only a guess could call it down. */
  slow?: true;
  leader?: true;
  /** `host:port` in the cluster. */
  address: string;
  /** The service's URL on the host machine, if it is known and the service speaks HTTP. */
  url?: string;
  engine: ConsoleEngine;
  version: string;
}

/** `event: connection` of the console's event stream: whether it currently receives a source's events. */
export interface ConsoleConnection {
  source: 'marathon' | 'mesos';
  state: 'connected' | 'lost';
  /** `host:port` of the leader. */
  leader?: string;
}

/** The response to `GET /api/patches`: by the id of each app or pod, the paths that its last deployment patched. */
export type PatchedFields = Readonly<Record<string, readonly string[]>>;

/** A request that a node's load balancer has logged. `time` is its duration, such as `12ms`. */
export type LoggedRequest = Record<'at' | 'node' | 'method' | 'host' | 'path' | 'status' | 'time' | 'task', string>;

/** An app's requests are searched in this many lines at the end of each load balancer's log. */
export const searchedLines = 5000;

/**
 * The response to `GET /api/requests?app=ID&nodes=A,B&consoles=A,B&filter=WORDS`: the newest of `total` matching requests.
 * `nodes` names the load balancers whose logs are read, and `consoles` the consoles.
 */
export type AppRequests = { requests: LoggedRequest[]; total: number; problems: string[] };

/** The response to `GET /api/incident-facts`: what the servers have recorded in the last ten minutes, and measure now. */
export interface IncidentFacts {
  /** Set if a server was too slow to respond, so that facts may be missing. */
  isIncomplete?: true;
  /** The crashes and failed health checks. They are absent if Marathon keeps no activity log. */
  entries?: ActivityEntry[] | undefined;
  requests: FailedRequests[];
  lookups: FailedLookup[];
  /** These names contain a secret. The page compares them with those of the apps, and masks them afterwards. */
  secretNames: string[];
  excesses: MemoryExcess[];
  /** Only an isolated cluster has these. Stored secrets are masked in their hosts. */
  refusals?: RefusedConnection[];
}

/** The settings of a console. */
export interface ConsoleSettings {
  /** The node that the console runs on. */
  node?: string;
  listen: { host: string; port: number };
  /** Where the console serves the pages of apps. */
  apps?: { host: string; port: number };
  failover?: FailoverSettings;
  /** These clients get error pages that say how a task has ended. */
  hostClients?: HostClients;
  /** The folder of the cluster's secrets, whose values are masked in incidents. */
  secretsDir?: string;
  /** This lists only the control nodes. Other nodes may join later, and the console learns of them from the masters. */
  cluster: Omit<ConsoleCluster, 'version'>;
  /** The base URLs at which the console reaches Marathon, the nearest first. */
  marathon: readonly string[];
  /** The base URLs of the masters. If the list is empty, the console asks Marathon for the master. */
  mesos: readonly string[];
  /** `host:port,…` */
  zookeeper?: string;
  /** For a cluster of local processes: the folder with the nodes' folders, where their logs are. */
  nodesDir?: string;
  /** The file with the `PatchedFields`, which needn't exist. */
  patchesFile?: string;
  /** For a cluster in Docker: the path of the Docker engine's socket in the console's node. */
  engineSocket?: string;
  /** The header `Authorization` that Marathon and Mesos need. */
  authorization?: string;
  /** Certificates to trust instead of the system's, as PEM. */
  ca?: string;
  /** The URL of the forward proxy through which a target is reached. */
  proxy?: string | undefined;
}

/** The variable with a console's settings, as JSON. */
const settingsVariable = 'DEVCLUSTER_CONSOLE';

export function encodeConsoleSettings(settings: ConsoleSettings): Record<string, string> {
  return { [settingsVariable]: JSON.stringify(settings) };
}

/** @throws if the settings are missing or invalid */
export function readConsoleSettings(env: Readonly<Record<string, string>>): ConsoleSettings {
  return JSON.parse(env[settingsVariable] ?? '') as ConsoleSettings;
}

/** The response to an action on a node. */
export interface NodeActionResult {
  /** The apps and pods that still lack instances after a start, as when they need another node. */
  readonly waitingApps?: readonly string[];
}
