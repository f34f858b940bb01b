/**
 * The private protocol between a runtime and a node's host, which is the process that runs the node's services. It is
 * HTTP over a unix socket that only its owner may open.
 *
 *   GET  /status                                    HostStatus
 *   GET  /events                                    JSON lines of ControlEvent, the present state first
 *   POST /services/<component>/start|stop|restart   ServiceStatus, once it is done
 *   POST /peers/cut {"destinations": [...]}         204; replaces the last list
 *   POST /clock/advance {"ms": 300000}             ClockStatus, once what became due has run
 */

import { Agent } from 'node:http';
import { messageOf, systemCode, valueOr } from '#support/errors';
import { httpJson, httpStream } from '#support/http/client';
import type { Build } from '#support/package/build-info';
import type { ProcessIdentity } from '#support/processes/process';
import type { Credentials } from '#support/secrets/credentials';
import { type Component, components } from './components.ts';
import type { HostedGate } from './gate.ts';
import type { SidecarSpec } from './sidecar.ts';

/**
 * A service as the node host starts it: with the arguments and variables of the upstream program, and nothing of the
 * node host's own environment.
 */
export interface HostedService {
  component: Component;
  argv: readonly string[];
  env: Readonly<Record<string, string>>;
  /** The upstream program, which the node host runs as a child process instead of the embedded server. */
  program?: HostedProgram;
}

/** A service that belongs to no node: `node-host --alone` reads it as JSON from the first line of its stdin. */
export interface StandaloneService extends Omit<HostedService, 'program'> {
  /** Whether only its owner's processes may connect. */
  guarded: boolean;
}

export interface HostedProgram {
  /** The program, with arguments that come before `argv`. */
  command: readonly [string, ...string[]];
  /**
   * The address at which the program, a ZooKeeper server, takes the `srvr` command. It is ready when the response names
   * its mode.
   */
  srvr: { host: string; port: number };
}

/** Who may connect to a node's services, and how to find out. */
export type Access =
  /** Everybody who can reach their ports. */
  | { to: 'everybody' }
  /** Processes of the host's user and of root, and the cluster's tasks, by the system's own table of sockets. */
  | { to: 'owner'; nodesDir: string }
  /**
   * For a node in a container: everybody in the cluster's own network, except the Docker engine's machine, which has
   * the address `gateway` there. For connections from that machine or from elsewhere, the port forwarder knows who made
   * them.
   */
  | { to: 'network'; subnet: string; gateway: string };

/** The settings of a node's host: the content of its unit file (JSON, 0600), whose path is its only argument. */
export interface HostSpec {
  cluster: string;
  node: string;
  /** The node's own address, from which its services connect. */
  address: string;
  /** The cluster's DNS domain, whose names the HTTP servers accept. Default: `mesos`. */
  domain?: string | undefined;
  /** The name of the remote engine that publishes the node's ports, which the HTTP servers accept too. */
  engineHost?: string;
  /** The services start in this order, and stop in reverse. */
  services: readonly HostedService[];
  sidecar?: SidecarSpec | undefined;
  gate?: HostedGate | undefined;
  access: Access;
  /** The credentials that clients need; the cluster's own servers and commands don't. */
  credentials?: Credentials | undefined;
  /** Folder with the keys by which the cluster's servers identify each other; undefined: there are none. */
  keysDir?: string | undefined;
  /** The socket of the cluster's port forwarder, if there is one. */
  forwarderSocket?: string | undefined;
  controlSocket: string;
  /** Files of the services, which the host writes before it starts any: nobody else can write into containers. */
  files?: readonly { path: string; content: string; mode?: number }[];
  /** The PATH that tasks get from the shell that started the host. Only later commands read it. */
  taskPath?: string | undefined;
  /** Where the host writes its `HostRecord` before any service starts. */
  pidFile: string;
  /**
   * The folder for a log file per component, and `host.log`. Without it, lines go to stdout with the prefix
   * `<component> | `, and events to stderr as numbered JSON lines: a container's engine stores both.
   */
  logsDir?: string | undefined;
  /** The path of a `NumberedStatus`, for runtimes that can't reach the socket. */
  statusFile?: string | undefined;
  /** Whether all other processes in the host's PID namespace are the node's tasks, which end with the node. */
  alone?: boolean | undefined;
  /** The work folder of the agent that runs those tasks. */
  agentDir?: string | undefined;
  /** Destinations (`host` or `host:port`) that are unreachable from the start. */
  cut: readonly string[];
  /** Makes the services' random choices repeatable; each start of the host has different ones. */
  seed?: string | undefined;
  /** Files whose modification time is renewed once a day, so that cleaners of temporary folders don't remove them. */
  keepFresh: readonly string[];
}

/** Content of the pid file: the identity of the node's host process, and its control socket. */
export interface HostRecord extends ProcessIdentity {
  controlSocket: string;
  /**
   * The command that starts a host writes the first record with this mark. The host then replaces that record by its
   * own.
   */
  starting?: true | undefined;
  /** The paths of the host's Node.js and script. A record with `starting` lacks them. */
  program?: readonly string[] | undefined;
  /** The node's last internal error since a command started it. */
  crash?: Crash | undefined;
  /** Why the host has ended: it crashed (see `crash`) without starting a successor, or `node kill` killed it. */
  end?: 'crashed' | 'killed' | undefined;
}

/** An internal error that ended a host. */
export interface Crash {
  error: string;
  /** In ISO 8601. */
  time: string;
  /** The number of crashes in a row, including this one. */
  count: number;
}

/**
 * The state of a service:
 * - `starting`: its start function has not returned.
 * - `running`: it works, but has not joined its peers yet.
 * - `ready`: it has joined its peers.
 * - `waiting`: it has exited, and will be restarted.
 * - `stopped`: it was stopped on request.
 */
export type ServiceState =
  { state: 'starting' | 'running' | 'ready' | 'stopped' } | { state: 'waiting'; code: number; reason: string };

export type ServiceStatus = ServiceState & {
  component: Component;
  /** How often the service has exited by itself since the host started. */
  exits: number;
};

/** How far the clock of this node's apps (delays, checks, time limits) is ahead of the machine's. */
export interface ClockStatus {
  aheadMs: number;
}

export interface HostStatus extends ProcessIdentity, Pick<HostRecord, 'program' | 'crash'> {
  cluster: string;
  node: string;
  /** The destinations (`host` or `host:port`) that a partition makes unreachable. */
  cut: readonly string[];
  clock: ClockStatus;
  /** The event-loop lag of the last minute: for how long the machine didn't let the host run. */
  lostMs: number;
  /** The build of devcluster that the host runs. */
  build: Build;
  services: readonly ServiceStatus[];
}

/** Content of the status file. */
export interface NumberedStatus {
  /**
   * The number of the last event that this status reflects. A node's event numbers increase across restarts of its
   * host.
   */
  number: number;
  services: readonly ServiceStatus[];
  /** As in `HostStatus`. It is only kept up to date while the node is overloaded. */
  lostMs?: number;
}

export type ControlEvent =
  | { type: 'service-ready'; component: Component }
  | { type: 'service-exited'; component: Component; code: number; reason: string }
  | { type: 'service-stopped'; component: Component };

/** An event in the log of the host's container. */
export type NumberedEvent = ControlEvent & {
  number: number;
  /**
   * Identifies the host process by the number of its first event, which is greater than all numbers of earlier hosts.
   */
  host: number;
};

export const serviceActions = ['start', 'stop', 'restart'] as const;
export type ServiceAction = (typeof serviceActions)[number];

export interface ControlClient {
  status(): Promise<HostStatus>;
  /** Resolves when the service has started (it needn't be ready) or stopped. */
  act(component: Component, action: ServiceAction): Promise<ServiceStatus>;
  /** Makes these destinations unreachable for the node, as in a partition. The list replaces the last one. */
  cut(destinations: readonly string[]): Promise<void>;
  /** Advances the clock of the node's apps; resolves when everything that became due has run. */
  advance(ms: number): Promise<ClockStatus>;
  /** Resolves when the stream has ended, on either side. @throws if the host can't be reached */
  events(onEvent: (event: ControlEvent) => void, signal: AbortSignal): Promise<void>;
}

/** The host could not be reached, or responded with an error. `status` is 0 if there was no response. */
export class ControlError extends Error {
  readonly status: number;

  constructor(status: number, message: string, cause?: unknown) {
    super(message, cause === undefined ? undefined : { cause });
    this.status = status;
  }
}

/**
 * A client for a host's control socket. Every call makes its own connection: the host may have been replaced since the
 * last one. @throws ControlError from all of its functions
 */
export function createControlClient(socketPath: string, timeoutMs = 15_000): ControlClient {
  const agent = new Agent({ keepAlive: false });
  const call = async <T>(method: string, path: string, json?: unknown): Promise<T> => {
    const reply = await httpJson<T>(`http://localhost${path}`, { method, socketPath, agent, timeoutMs, json }).catch(
      (error: unknown) => {
        throw createUnreachableError(socketPath, error);
      },
    );
    if (reply.status >= 300) throw new ControlError(reply.status, `${method} ${path}: ${reply.text}`);
    return reply.json as T;
  };
  return {
    status: () => call('GET', '/status'),
    act: (component, action) => call('POST', `/services/${component}/${action}`),
    cut: (destinations) => call('POST', '/peers/cut', { destinations }),
    advance: (ms) => call('POST', '/clock/advance', { ms }),
    async events(onEvent, signal) {
      const stream = await httpStream('http://localhost/events', { socketPath, agent, signal }).catch(
        (error: unknown) => {
          throw createUnreachableError(socketPath, error);
        },
      );
      let partialLine = '';
      try {
        for await (const chunk of stream.setEncoding('utf8')) {
          const lines = (partialLine + String(chunk)).split('\n');
          partialLine = lines.pop() ?? '';
          for (const line of lines) {
            const event = parseControlEvent(line);
            if (event) onEvent(event);
          }
        }
      } catch (error) {
        // A host that is killed resets the connection, which also ends the stream.
        if (systemCode(error) !== 'ECONNRESET' && !signal.aborted) throw createUnreachableError(socketPath, error);
      }
    },
  };
}

function createUnreachableError(socketPath: string, error: unknown): ControlError {
  return new ControlError(0, `no answer at ${socketPath}: ${messageOf(error)}`, error);
}

/** Parses a line of `/events`; undefined for lines and kinds of events that this version doesn't know. */
export function parseControlEvent(line: string): ControlEvent | undefined {
  const event: Partial<Record<keyof ControlEvent | 'code' | 'reason', unknown>> = valueOr(() => JSON.parse(line), {});
  const component = components.find((known) => known === event?.component);
  if (!component) return undefined;
  switch (event.type) {
    case 'service-ready':
    case 'service-stopped':
      return { type: event.type, component };
    case 'service-exited':
      return { type: event.type, component, code: Number(event.code), reason: String(event.reason) };
    default:
      return undefined;
  }
}

/** The metric by which an embedded agent reports `lostMs` while its node is overloaded. */
export const lostTimeMetric = 'devcluster/lost_ms';
