import { countRanges } from '#protocols/mesos/ranges';
import { addResources, isReserved, reservationsByRole } from '#protocols/mesos/resources';
import type { QuotaConfig, Resource, TaskState } from '#protocols/mesos/types';
import type { MesosCluster } from '../core/model.ts';
import type { MasterDetails } from './master-details.ts';
import { weightsView } from './policies.ts';
import { agentView, frameworkSummary } from './state.ts';

const countedStates = [
  'TASK_STAGING',
  'TASK_STARTING',
  'TASK_RUNNING',
  'TASK_KILLING',
  'TASK_FINISHED',
  'TASK_KILLED',
  'TASK_FAILED',
  'TASK_LOST',
  'TASK_ERROR',
  'TASK_UNREACHABLE',
] as const satisfies readonly TaskState[];

type Counts = Record<(typeof countedStates)[number], number>;

function noCounts(): Counts {
  const counts = {} as Counts;
  for (const state of countedStates) counts[state] = 0;
  return counts;
}

/** GET /state-summary: agents and frameworks with the number of tasks in each state. */
export function summaryView(cluster: MesosCluster, details: MasterDetails) {
  const byAgent = new Map<string, { counts: Counts; frameworks: Set<string> }>();
  const byFramework = new Map<string, { counts: Counts; agents: Set<string> }>();
  for (const id of cluster.agents.keys()) byAgent.set(id, { counts: noCounts(), frameworks: new Set() });
  for (const framework of cluster.frameworks.values()) {
    const frameworkTally = { counts: noCounts(), agents: new Set<string>() };
    byFramework.set(framework.id, frameworkTally);
    for (const list of [framework.tasks.values(), framework.unreachableTasks.values(), framework.completedTasks]) {
      for (const task of list) {
        const agent = byAgent.get(task.agentId);
        if (task.state in frameworkTally.counts) {
          frameworkTally.counts[task.state as keyof Counts]++;
          if (agent) agent.counts[task.state as keyof Counts]++;
        }
        frameworkTally.agents.add(task.agentId);
        agent?.frameworks.add(framework.id);
      }
    }
  }
  const unenforced = Object.entries(cluster.policies).flatMap(([kind, list]) => (list.length > 0 ? kind : []));
  return {
    ...(unenforced.length > 0 && { devcluster_unenforced: unenforced }),
    hostname: cluster.master.hostname,
    ...(details.cluster === undefined ? {} : { cluster: details.cluster }),
    slaves: [...cluster.agents.values()].map((agent) => {
      const { counts, frameworks } = byAgent.get(agent.id)!;
      return { ...agentView(agent), ...counts, framework_ids: [...frameworks] };
    }),
    frameworks: [...cluster.frameworks.values()].map((framework) => {
      const { counts, agents } = byFramework.get(framework.id)!;
      return { ...frameworkSummary(framework), ...counts, slave_ids: [...agents] };
    }),
  };
}

const toAmounts = (scalars: QuotaConfig['limits'] = {}) =>
  Object.fromEntries(Object.entries(scalars).map(([name, { value }]) => [name, value]));

/** GET /roles: every role that has a framework, reserved resources, a weight or a quota. */
export function rolesView(cluster: MesosCluster) {
  return {
    roles: collectRoleUsage(cluster).map((role) => ({
      name: role.name,
      weight: role.weight,
      quota: {
        role: role.name,
        guarantee: toAmounts(role.quota?.guarantees),
        limit: toAmounts(role.quota?.limits),
        consumed: quantities(
          addResources(
            role.allocated.filter((r) => !isReserved(r)),
            role.reserved,
          ),
        ),
      },
      resources: quantities(addResources(role.allocated, role.offered)),
      allocated: quantities(role.allocated),
      offered: quantities(role.offered),
      reserved: quantities(role.reserved),
      frameworks: role.frameworks,
    })),
  };
}

export interface RoleUsage {
  name: string;
  weight: number;
  quota?: QuotaConfig;
  allocated: Resource[];
  offered: Resource[];
  reserved: Resource[];
  frameworks: string[];
}

/** Collects the resources and frameworks of every known role, sorted by the role's name. */
export function collectRoleUsage(cluster: MesosCluster): RoleUsage[] {
  const roles = new Map<string, RoleUsage>();
  const getOrCreateUsage = (name: string) => {
    return roles.getOrInsert(name, { name, weight: 1, allocated: [], offered: [], reserved: [], frameworks: [] });
  };
  for (const name of cluster.settings.roles ?? []) getOrCreateUsage(name);
  for (const { role, weight } of weightsView(cluster)) getOrCreateUsage(role).weight = weight;
  for (const quota of cluster.policies.quotas) getOrCreateUsage(quota.role).quota = quota;
  for (const framework of cluster.frameworks.values()) {
    for (const name of framework.roles) getOrCreateUsage(name).frameworks.push(framework.id);
    for (const resource of framework.used) {
      const usage = getOrCreateUsage(resource.allocation_info?.role ?? '*');
      usage.allocated = addResources(usage.allocated, [resource]);
    }
    for (const offer of framework.offers.values()) {
      const usage = getOrCreateUsage(offer.role);
      usage.offered = addResources(usage.offered, offer.resources);
    }
  }
  for (const agent of cluster.agents.values())
    for (const [name, resources] of reservationsByRole(agent.total)) {
      const usage = getOrCreateUsage(name);
      usage.reserved = addResources(usage.reserved, resources);
    }
  return [...roles.values()].sort((a, b) => (a.name < b.name ? -1 : 1));
}

/** Sums resources by name. Ranges and sets count with their number of members. */
export function quantities(resources: readonly Resource[]): Record<string, number> {
  const amounts: Record<string, number> = {};
  for (const { name, scalar, ranges, set } of [...resources].sort((a, b) => (a.name < b.name ? -1 : 1))) {
    const amount = scalar?.value ?? (ranges ? countRanges(ranges.range) : (set?.item.length ?? 0));
    amounts[name] = Math.round(((amounts[name] ?? 0) + amount) * 1000) / 1000;
  }
  return amounts;
}
