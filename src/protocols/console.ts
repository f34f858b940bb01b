import type { Component } from './components.ts';

/** The answer to `GET /api/cluster` of the console. */
export interface ConsoleCluster {
  name: string;
  runtime?: 'process' | 'docker';
  engine?: ConsoleEngine | 'mixed';
  /** devcluster's version. */
  version: string;
  /** The address of the Marathon that it shows, if that isn't one of a devcluster. */
  target?: string;
  nodes: ConsoleNode[];
  /** The addresses of all consoles of the cluster, this one's first, so that the page can move to another. */
  consoles: string[];
  /** Apps are at `http://web.shop.` followed by this, which is `<cluster>.localhost:<port>`. */
  appsAt?: string;
  /** The same for the virtual hosts of the load balancer, if the cluster has one. */
  balancerAt?: string;
  /** Whether nodes can be killed, paused and so on from here; if not, a sentence that says why. */
  faults: true | string;
}

type ConsoleEngine = 'embedded' | 'mesos';

export interface ConsoleNode {
  name: string;
  /** Its address in the cluster. */
  address: string;
  control: boolean;
  /** Absent if the console can't know it. */
  state?: 'running' | 'paused' | 'partitioned' | 'failed' | 'stopped';
  services: ConsoleService[];
}

export interface ConsoleService {
  component: Component;
  /** Whether it answers the console. */
  state?: 'running' | 'down';
  leader?: true;
  /** `host:port` in the cluster. */
  address: string;
  /** Its URL on the laptop, if that is known and it speaks HTTP. */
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

/** The settings of a console. */
export interface ConsoleSettings {
  /** The node that it is on. */
  node?: string;
  listen: { host: string; port: number };
  /** Where it serves the pages of apps. */
  apps?: { host: string; port: number };
  /** Only the control nodes: others may join later, and the masters know them. */
  cluster: Omit<ConsoleCluster, 'version'>;
  /** Base URLs for the console, the nearest first. */
  marathon: readonly string[];
  /** Empty: Marathon knows the master. */
  mesos: readonly string[];
  /** `host:port,…` */
  zookeeper?: string;
  /** For a cluster of local processes: the folder with the nodes' folders, where their logs are. */
  nodesDir?: string;
  /** For a cluster in Docker: the path of the engine's socket in the console's node. */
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

export function settingsForConsole(settings: ConsoleSettings): Record<string, string> {
  return { [settingsVariable]: JSON.stringify(settings) };
}

/** @throws if they are missing or invalid */
export function readConsoleSettings(env: Readonly<Record<string, string>>): ConsoleSettings {
  return JSON.parse(env[settingsVariable] ?? '') as ConsoleSettings;
}
