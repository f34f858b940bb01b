// The sources of information that a diagnosis has besides Marathon. Commands and the console each create their own.

import type { BlockedLookup } from '#protocols/devcluster/blocked-names';
import type { FailedLookup } from '#protocols/devcluster/failed-lookups';
import type { FailedRequests } from '#protocols/devcluster/failed-requests';
import type { RefusedConnection } from '#protocols/devcluster/refused-connections';
import type { Workload } from '#protocols/marathon/workload';
import type {
  FailureOutput,
  FailurePeriod,
  MemoryExcess,
  TaskInspection,
  TaskProbe,
} from '#protocols/mesos/task-inspection';
import type { NameserverChange } from '#support/net/nameserver-change';
import type { ProjectApp } from '../app-index/names.ts';
import type { NodeCapacity } from './capacity.ts';
import type { CheckFailure, HttpCheck } from './check-failure.ts';
import type { FindTaskNode } from './lost-nodes.ts';
import type { MarathonLimit } from './marathon-limits.ts';
import type { FindPastEnd } from './past-ends.ts';

/** The groups from `local` to `monitors` are absent for a target. */
export interface Evidence {
  mesos: MesosEvidence;
  /** Absent for a change whose apps nobody verifies. */
  nodes?: NodeEvidence;
  /** Absent in the console too. */
  local?: LocalEvidence;
  agents?: AgentEvidence;
  dns?: DnsEvidence;
  monitors?: MonitorEvidence;
  /** Lists the connections that the router of an isolated cluster has refused. */
  refusedConnections?: (() => Promise<readonly RefusedConnection[]>) | undefined;
  /** Repeats an HTTP check, and returns what is wrong. Returns undefined if nothing is known to be wrong. */
  faultOf?(check: HttpCheck): Promise<CheckFailure | undefined>;
  /** Lists the values that must not be quoted. */
  secrets?: (() => Promise<readonly string[]>) | undefined;
  /** Lists the apps of the cluster's project, deployed or not. That reads files, so it is only for unknown names. */
  projectApps?: (() => Promise<readonly ProjectApp[]>) | undefined;
  /** Is told of evidence that couldn't be gathered. */
  onFailure?(what: string, error: unknown): void;
  /** Ends the inspections that are under way. */
  close?(): void;
}

/** What any Mesos has in its master's state and in its tasks' sandboxes. */
export interface MesosEvidence {
  /** Returns the last lines that a task wrote. */
  lines(taskId: string): Promise<readonly string[]>;
  /** Returns the last failure of a health check that Mesos runs, if the task's agent has recorded it. */
  checkFailure(taskId: string): Promise<string | undefined>;
  capacities(): Promise<readonly NodeCapacity[]>;
  /** Tells how earlier tasks ended. Without a result, a crash no longer counts once the next task runs. */
  ends(): Promise<FindPastEnd | undefined>;
}

/** What devcluster knows of the cluster's nodes. */
export interface NodeEvidence {
  absent(): Promise<AbsentNodes>;
  /** Returns the name of the node with a task's host and ports. */
  nodeAt(host: string, ports: readonly number[]): string | undefined;
  /** Whether a host is known not to be one of the cluster's any more. */
  hasLeft(host: string, ports: readonly number[]): boolean;
}

/** The nodes and agents that are down. */
export interface AbsentNodes {
  names: readonly string[];
  partitioned?: readonly string[] | undefined;
  /** Whether no agent is left. */
  isAll: boolean;
}

/** What only a command on the host machine can find out, since it takes the cluster's plan. */
export interface LocalEvidence {
  /** Probes which nodes respond, and returns a function that finds a task's node. */
  createNodeFinder(): Promise<FindTaskNode | undefined>;
  /** Finds why the cluster's upstream Marathon will never launch an app or pod. */
  findLimit(workload: Workload): Promise<MarathonLimit | undefined>;
  /** Lists the names that `network.blocked` has kept from resolving. */
  blockedLookups(): Promise<readonly BlockedLookup[]>;
  /** Tells whether the host machine has nameservers that the cluster lacks. */
  nameserverChange(): NameserverChange | undefined;
}

/** What devcluster's own agents see of a task. An upstream agent gives no result. */
interface AgentEvidence {
  inspect(taskId: string, only?: 'sockets' | 'output'): Promise<TaskInspection | undefined>;
  /** Reads what a task wrote in a period or, without one, at its end. */
  failureOutput(taskId: string, period?: FailurePeriod): Promise<FailureOutput | undefined>;
  /** Lets a task's agent send a GET to one of the task's own ports. */
  probe(taskId: string, port: number, path: string): Promise<TaskProbe | undefined>;
}

/** What the cluster's Mesos-DNS knows. */
interface DnsEvidence {
  domain: string | undefined;
  /** Lists the names that haven't resolved for the tasks of a host, except for the blocked ones. */
  failedLookups(host: string | undefined): Promise<readonly FailedLookup[]>;
}

/** What devcluster's own servers measure of running apps. Only incidents use it. */
interface MonitorEvidence {
  /** Lists the requests that got a 5xx, as the load balancers and the consoles have counted them. */
  failedRequests(): Promise<readonly FailedRequests[]>;
  /** Lets the agents measure the memory of the tasks that nothing limits. */
  memoryExcesses(): Promise<readonly MemoryExcess[]>;
}

export const domainOf = ({ dns }: Evidence): string => dns?.domain ?? 'mesos';

/** Lists the project's apps if any look-up has failed, since a name may be that of an app which isn't deployed. */
export async function gatherProjectApps(
  evidence: Evidence,
  lookups: readonly FailedLookup[],
): Promise<readonly ProjectApp[]> {
  if (lookups.length === 0) return [];
  return (await gather(evidence, "the project's apps", () => evidence.projectApps?.())) ?? [];
}

/** Reads one piece of evidence. A failure is reported, and leaves the diagnosis without that piece. */
export async function gather<T>(
  evidence: Pick<Evidence, 'onFailure'>,
  what: string,
  read: () => Promise<T> | undefined,
): Promise<T | undefined> {
  try {
    return await read();
  } catch (error) {
    evidence.onFailure?.(what, error);
    return undefined;
  }
}
