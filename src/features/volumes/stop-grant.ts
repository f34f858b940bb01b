// Requests the time to stop for the running tasks of apps with volumes. An agent that can't give it causes a warning.

import { fetchWorkloads } from '../../clients/workloads.ts';
import { type AgentRoute, findAgentRoute } from '../../cluster/data/agent-requests.ts';
import { nodeOfTask } from '../../plan/task-address.ts';
import type { ClusterPlan } from '../../plan/types.ts';
import { gracefulStopsPath, selectGraceMs } from '../../protocols/graceful-stops.ts';
import { buildStopRequest, listVolumeUsers, type VolumeUser } from '../../protocols/marathon/volume-users.ts';
import type { Workload } from '../../protocols/marathon/workload.ts';
import { poll } from '../../support/async/poll.ts';
import type { OperationContext } from '../context.ts';
import { toAppDefinition } from '../definitions/responses.ts';
import type { ClusterDestination } from '../targets/destination.ts';
import {
  describeForcedKills,
  describeOlderNodes,
  describeUnreachableAgent,
  describeUpstreamAgent,
  type StoppingApp,
} from './grace-periods.ts';
import { fetchStoppingTaskIds, requestGracefulStop, withdrawGracefulStop } from './internal/graceful-stops.ts';
import { listNodeNames } from './nodes.ts';

/** What a change is about to do to the instances of an app or pod. */
export interface PlannedStop {
  id: string;
  /** How many instances keep running. Marathon chooses them. */
  keptInstances: number;
  /** Whether the instances are replaced, which may happen one at a time. */
  isRolling: boolean;
}

export interface StopGrant {
  /** The granted time, if all stops that can follow each other do so. */
  totalMs: number;
  /** Withdraws the requests. @returns a warning for each app that was killed all the same */
  withdraw(): Promise<string[]>;
  /** Leaves the requests to a deployment that goes on without this command. */
  leave(): Promise<void>;
}

interface GrantedApp extends StoppingApp, PlannedStop {
  users: readonly VolumeUser[];
  holders: readonly { node: string; volumes: { id: string }[]; user: VolumeUser }[];
}

/** Marathon begins to scale an app down within this time, unless the app waits for another one. */
const killTiming = { timeoutMs: 1000, intervalMs: 20 };

/** `deploy --watch` must not repeat at each save what a cluster's agents can't do. */
const shownWarnings = new WeakMap<ClusterPlan, Set<string>>();

/** @param requestedApps those whose time the command has requested already, so that it is only counted */
export async function grantTimeToStop(
  context: OperationContext,
  { marathon, cluster }: ClusterDestination,
  stops: readonly PlannedStop[],
  requestedApps: readonly string[] = [],
): Promise<StopGrant> {
  const { plan } = cluster;
  const stopping = (await fetchWorkloads(marathon))
    .flatMap((workload) => stops.filter(({ id }) => id === workload.id).map((stop) => locateApp(plan, workload, stop)))
    .filter(({ users, keptInstances }) => users.length > keptInstances);
  const apps = stopping.filter(({ id }) => !requestedApps.includes(id));
  const agents = await Promise.all(
    plan.nodes.flatMap((node) => {
      const users = apps.flatMap((app) => listUsersOn(app, node.name));
      const agent = findAgentRoute(cluster, node, gracefulStopsPath);
      return agent && users.length > 0 ? requestGracefulStop(agent, buildStopRequest(users)) : [];
    }),
  );
  warnOfAgents(context, plan, apps, agents);
  const accepted = agents.filter(({ state }) => state === 'ready');
  const withdrawFrom = async (agent: AgentRoute) =>
    describeForcedKills(apps, agent.node, await withdrawGracefulStop(agent));
  const withdraw = async () => (await Promise.all(accepted.map(withdrawFrom))).flat();
  return {
    totalMs: stopping.reduce(
      (sum, app) => sum + selectGraceMs(app.definition) * (app.isRolling ? app.users.length : 1),
      0,
    ),
    withdraw,
    async leave() {
      // A request ends with its tasks, so it only has to be taken from instances that keep running.
      if (accepted.length === 0 || apps.every(({ keptInstances }) => keptInstances === 0)) return;
      if (await poll(() => haveKillsBegun(apps, accepted), { until: Boolean, ...killTiming })) await withdraw();
    },
  };
}

function locateApp(plan: ClusterPlan, workload: Workload, stop: PlannedStop): GrantedApp {
  const users = listVolumeUsers(workload);
  const holders = users.flatMap((user) => {
    const node = nodeOfTask(plan, user.host, user.ports);
    // Where nodes share an address, a task without ports may be on any of them.
    const candidates = node ? [node] : plan.nodes.filter(({ allocation }) => allocation.address === user.host);
    return candidates.map(({ name }) => ({ node: name, volumes: user.volumes.map((id) => ({ id })), user }));
  });
  return { ...stop, definition: toAppDefinition(workload), users, holders };
}

function listUsersOn({ holders }: GrantedApp, node: string): VolumeUser[] {
  return holders.flatMap((holder) => (holder.node === node ? holder.user : []));
}

function warnOfAgents(
  { progress }: OperationContext,
  plan: ClusterPlan,
  apps: readonly GrantedApp[],
  agents: readonly AgentRoute[],
): void {
  const listAppsOn = (node: string) => apps.filter((app) => listUsersOn(app, node).length > 0);
  for (const node of listNodeNames(agents, 'unreachable'))
    for (const app of listAppsOn(node)) progress.warn(describeUnreachableAgent(app, node));
  const olderNodes = listNodeNames(agents, 'older');
  const warnings = listNodeNames(agents, 'upstream').flatMap(listAppsOn).flatMap(describeUpstreamAgent);
  if (olderNodes.length > 0) warnings.push(describeOlderNodes(olderNodes));
  const shown = shownWarnings.get(plan) ?? new Set<string>();
  for (const warning of warnings) {
    if (!shown.has(warning)) progress.warn(warning);
    shownWarnings.set(plan, shown.add(warning));
  }
}

async function haveKillsBegun(apps: readonly GrantedApp[], agents: readonly AgentRoute[]): Promise<boolean> {
  const taskIds = (await Promise.all(agents.map((agent) => fetchStoppingTaskIds(agent)))).flat();
  const isRunning = ({ tasks }: VolumeUser) => tasks.some(({ id }) => !taskIds.includes(id));
  return apps.every(({ users, keptInstances }) => users.filter(isRunning).length <= keptInstances);
}
