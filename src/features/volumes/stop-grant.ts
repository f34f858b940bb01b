// Requests the time to stop for the running tasks of apps with volumes. An agent that can't give it causes a warning.

import { gracefulStopsPath, selectGraceMs } from '#protocols/devcluster/graceful-stops';
import { buildStopRequest, listVolumeUsers, type VolumeUser } from '#protocols/marathon/volume-users';
import type { Workload } from '#protocols/marathon/workload';
import { poll } from '#support/async/poll';
import { fetchWorkloads } from '../../clients/workloads.ts';
import { describeMarathon } from '../../cluster/access/marathon-traits.ts';
import { type AgentRoute, findAgentRoute } from '../../cluster/data/agent-requests.ts';
import { nodeOfTask } from '../../topology/task-address.ts';
import type { ClusterPlan } from '../../topology/types.ts';
import type { OperationContext } from '../context.ts';
import { toAppDefinition } from '../definitions/responses.ts';
import type { ClusterDestination } from '../targets/destination.ts';
import {
  canGrantTime,
  describeForcedKills,
  describeUnreachableAgent,
  describeUpstreamAgent,
  type StoppingApp,
} from './grace-periods.ts';
import { type GrantingAgent, requestGracefulStop } from './internal/graceful-stops.ts';
import { createStopProbe } from './internal/stopping-tasks.ts';
import { warnOnce } from './internal/warn-once.ts';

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
  /** Finds out whether one of the tasks is stopping right now. */
  probeStopping(): Promise<boolean>;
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
  const routes = plan.nodes.flatMap((node) => findAgentRoute(cluster, node, gracefulStopsPath) ?? []);
  const agents = await Promise.all(
    routes.flatMap((agent) => {
      const users = selectGrantedApps(apps, agent).flatMap((app) => listUsersOn(app, agent.node));
      return users.length > 0 ? requestGracefulStop(agent, buildStopRequest(users)) : [];
    }),
  );
  const ungranted = apps.filter((app) => routes.some((agent) => runsOn(app, agent) && !canGrantTime(agent, app)));
  warnOnce(context, plan, ungranted.flatMap(describeUpstreamAgent));
  warnOfAgents(context, apps, agents);
  const accepted = agents.filter(({ state }) => state === 'ready');
  const withdrawFrom = async (agent: GrantingAgent) =>
    describeForcedKills(selectGrantedApps(apps, agent), agent.node, await agent.withdraw());
  const withdraw = async () => (await Promise.all(accepted.map(withdrawFrom))).flat();
  const { reportsKills } = describeMarathon(plan);
  const observedApps = stopping.map((app) => ({ ...app, reportsKills }));
  return {
    probeStopping: createStopProbe(plan, observedApps, accepted),
    totalMs: stopping.reduce(
      (sum, app) => sum + selectGraceMs(app.definition) * (app.isRolling ? app.users.length : 1),
      0,
    ),
    withdraw,
    async leave() {
      const granted = apps.filter((app) => !ungranted.includes(app));
      // A request ends with its tasks, so it only has to be taken from instances that keep running.
      if (accepted.length === 0 || granted.every(({ keptInstances }) => keptInstances === 0)) return;
      if (await poll(() => haveKillsBegun(granted, accepted), { until: Boolean, ...killTiming })) await withdraw();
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

function runsOn(app: GrantedApp, { node }: AgentRoute): boolean {
  return listUsersOn(app, node).length > 0;
}

function selectGrantedApps(apps: readonly GrantedApp[], agent: AgentRoute): GrantedApp[] {
  return apps.filter((app) => runsOn(app, agent) && canGrantTime(agent, app));
}

function warnOfAgents(context: OperationContext, apps: readonly GrantedApp[], agents: readonly AgentRoute[]): void {
  for (const agent of agents.filter(({ state }) => state === 'unreachable'))
    for (const app of selectGrantedApps(apps, agent)) context.progress.warn(describeUnreachableAgent(app, agent));
}

async function haveKillsBegun(apps: readonly GrantedApp[], agents: readonly GrantingAgent[]): Promise<boolean> {
  const taskIds = (await Promise.all(agents.map((agent) => agent.fetchStoppingTaskIds()))).flat();
  const isRunning = ({ tasks }: VolumeUser) => tasks.some(({ id }) => !taskIds.includes(id));
  return apps.every(({ users, keptInstances }) => users.filter(isRunning).length <= keptInstances);
}
