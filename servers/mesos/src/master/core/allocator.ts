import {
  addResources,
  allocateTo,
  containsResources,
  isReserved,
  offerableTo,
  rangesOf,
  scalarOf,
  subtractResources,
} from '#protocols/mesos/resources';
import type { Resource } from '#protocols/mesos/types';
import { compareText } from '#support/values/compare';
import { groupByEach } from '#support/values/group-by';
import { shuffle } from '#support/values/shuffle';
import { meetsOfferConstraints } from './constraints.ts';
import { type Agent, type Framework, incrementCounter, type MesosCluster, type Offer } from './model.ts';
import { toOfferMessage } from './offers.ts';

/**
 * Offers all free resources by dominant resource fairness (DRF). Agents are visited in random order. For each agent,
 * roles are sorted by their dominant share divided by their weight, and a role's frameworks by their share. Each
 * framework in turn gets all of the agent's remaining resources that it may use, and receives one OFFERS event at the
 * end. Source: src/master/allocator/mesos/hierarchical.cpp and sorter/drf of Apache Mesos.
 */
export function allocateOffers(cluster: MesosCluster): Offer[] {
  cluster.allocation = undefined;
  incrementCounter(cluster, 'allocator/mesos/allocation_runs');
  expireFilters(cluster);
  const candidates = candidatesByRole(cluster);
  if (candidates.size === 0) return [];
  const agentsWithFreeResources = shuffle(
    [...cluster.agents.values()].filter((agent) => agent.active && isAllocatable(cluster, agent.available)),
    cluster.sources.random,
  );
  if (agentsWithFreeResources.length === 0) return [];
  const shares = createShares(cluster);
  const offers: Offer[] = [];
  for (const agent of agentsWithFreeResources) {
    for (const role of shares.sortRoles([...candidates.keys()])) {
      for (const framework of shares.sortFrameworks(role, candidates.get(role)!)) {
        const resources = findOfferableResources(cluster, agent, framework, role);
        if (!isAllocatable(cluster, resources)) continue;
        const offer = makeOffer(cluster, { agent, framework, role }, resources);
        shares.add(role, framework.id, offer.resources);
        offers.push(offer);
      }
    }
  }
  sendOffers(cluster, offers);
  return offers;
}

function expireFilters(cluster: MesosCluster): void {
  const now = cluster.sources.appMonotonic();
  for (const framework of cluster.frameworks.values())
    if (framework.filters.some((filter) => filter.until <= now))
      framework.filters = framework.filters.filter((filter) => filter.until > now);
}

function candidatesByRole(cluster: MesosCluster): Map<string, Framework[]> {
  const activeFrameworks = [...cluster.frameworks.values()].filter(({ active }) => active);
  return groupByEach(activeFrameworks, ({ roles, suppressed }) => roles.filter((role) => !suppressed.has(role)));
}

/** The free resources of an agent that can be offered to a framework now; empty if it must not see the agent. */
function findOfferableResources(cluster: MesosCluster, agent: Agent, framework: Framework, role: string): Resource[] {
  const { capabilities } = framework;
  if (cluster.settings.filterGpuResources && !capabilities.has('GPU_RESOURCES') && scalarOf(agent.total, 'gpus') > 0)
    return [];
  if (!capabilities.has('REGION_AWARE') && isRemote(cluster, agent)) return [];
  if (!meetsOfferConstraints(framework.offerConstraints, role, agent.info)) return [];
  const resources = offerableTo(role, omitTakenPorts(agent)).filter(
    (resource) =>
      (capabilities.has('RESERVATION_REFINEMENT') || (resource.reservations?.length ?? 0) <= 1) &&
      (capabilities.has('REVOCABLE_RESOURCES') || !resource.revocable) &&
      (capabilities.has('SHARED_RESOURCES') || !resource.shared),
  );
  const isFiltered = framework.filters.some(
    (filter) => filter.agentId === agent.id && filter.role === role && containsResources(filter.resources, resources),
  );
  return isFiltered ? [] : inOfferOrder(resources);
}

/** Sorts resources as in upstream's offers: ranges and sets first, then reserved scalars, then the other scalars. */
function inOfferOrder(resources: readonly Resource[]): Resource[] {
  const rank = (resource: Resource) => {
    if (resource.type !== 'SCALAR') return 0;
    return isReserved(resource) ? 1 : 2;
  };
  return [...resources].sort((a, b) => rank(a) - rank(b));
}

/** Whether the agent is in another region than the master. */
function isRemote(cluster: MesosCluster, agent: Agent): boolean {
  const home = cluster.master.domain?.fault_domain?.region.name;
  const region = agent.info.domain?.fault_domain?.region.name;
  return region !== undefined && region !== home;
}

/** Whether the resources are enough for an offer, by the flag `min_allocatable_resources`. */
function isAllocatable(cluster: MesosCluster, resources: readonly Resource[]): boolean {
  return cluster.settings.minAllocatable.some((amounts) => {
    for (const [name, amount] of amounts) if (scalarOf(resources, name) < amount) return false;
    return true;
  });
}

function makeOffer(
  cluster: MesosCluster,
  { agent, framework, role }: { agent: Agent; framework: Framework; role: string },
  resources: readonly Resource[],
): Offer {
  const { offerTimeoutMs } = cluster.settings;
  const offer: Offer = {
    id: `${cluster.master.id}-O${cluster.next.offer++}`,
    frameworkId: framework.id,
    agentId: agent.id,
    role,
    resources: allocateTo(role, resources),
    expiresAt: offerTimeoutMs === undefined ? undefined : cluster.sources.appMonotonic() + offerTimeoutMs,
  };
  agent.available = subtractResources(agent.available, resources);
  agent.offers.set(offer.id, offer);
  framework.offers.set(offer.id, offer);
  framework.allocations++;
  cluster.offers.set(offer.id, offer);
  return offer;
}

function sendOffers(cluster: MesosCluster, offers: readonly Offer[]): void {
  const byFramework = Map.groupBy(offers, ({ frameworkId }) => frameworkId);
  for (const [frameworkId, list] of byFramework) {
    const framework = cluster.frameworks.get(frameworkId)!;
    cluster.effects.toFramework(frameworkId, {
      type: 'OFFERS',
      offers: { offers: list.map((offer) => toOfferMessage(cluster, framework, offer)) },
    });
  }
}

/** The dominant shares of roles, and of frameworks in a role, updated with each offer. */
function createShares(cluster: MesosCluster) {
  const totals = new Map<string, number>();
  for (const agent of cluster.agents.values())
    for (const resource of agent.total)
      if (resource.scalar) totals.set(resource.name, (totals.get(resource.name) ?? 0) + resource.scalar.value);
  const byRole = new Map<string, Map<string, number>>();
  const byFramework = new Map<string, Map<string, number>>();
  const roleAllocations = new Map<string, number>();

  const add = (role: string, frameworkId: string, resources: readonly Resource[]) => {
    for (const [allocations, key] of [
      [byRole, role],
      [byFramework, `${role}\n${frameworkId}`],
    ] as const) {
      const amounts = allocations.getOrInsert(key, new Map());
      for (const resource of resources)
        if (resource.scalar) amounts.set(resource.name, (amounts.get(resource.name) ?? 0) + resource.scalar.value);
    }
  };
  for (const framework of cluster.frameworks.values()) {
    for (const resource of framework.used) add(resource.allocation_info?.role ?? '*', framework.id, [resource]);
    for (const offer of framework.offers.values()) add(offer.role, framework.id, offer.resources);
    for (const role of framework.roles)
      roleAllocations.set(role, (roleAllocations.get(role) ?? 0) + framework.allocations);
  }

  const computeDominantShare = (amounts: ReadonlyMap<string, number> | undefined) => {
    let share = 0;
    for (const [name, amount] of amounts ?? []) {
      const total = totals.get(name) ?? 0;
      if (total > 0) share = Math.max(share, amount / total);
    }
    return share;
  };
  const roleShare = (role: string) =>
    computeDominantShare(byRole.get(role)) / (cluster.settings.weights.get(role) ?? 1);
  const frameworkShare = (role: string, id: string) => computeDominantShare(byFramework.get(`${role}\n${id}`));
  return {
    add,
    sortRoles: (roles: string[]) =>
      roles.sort(
        (a, b) =>
          roleShare(a) - roleShare(b) ||
          (roleAllocations.get(a) ?? 0) - (roleAllocations.get(b) ?? 0) ||
          compareText(a, b),
      ),
    sortFrameworks: (role: string, frameworks: readonly Framework[]) =>
      [...frameworks].sort(
        (a, b) =>
          frameworkShare(role, a.id) - frameworkShare(role, b.id) ||
          a.allocations - b.allocations ||
          compareText(a.id, b.id),
      ),
  };
}

/** Sums the outstanding offers of an agent or a framework. The resources have `allocation_info`. */
export function offeredResourcesOf(holder: { offers: ReadonlyMap<string, Offer> }): Resource[] {
  return addResources(...[...holder.offers.values()].map((offer) => offer.resources));
}

const isPorts = ({ name }: Resource) => name === 'ports';
const isDynamic = ({ reservations = [] }: Resource) => reservations.some(({ type }) => type === 'DYNAMIC');

/**
 * An agent may list a port for several roles, but only one task can listen on it. This returns the agent's available
 * resources without the ports that are used, offered or dynamically reserved under another role.
 */
function omitTakenPorts({ available, total, used, offers }: Agent): Resource[] {
  if (!total.some((resource) => isPorts(resource) && isReserved(resource))) return available;
  const freePorts = available.filter((resource) => isPorts(resource) && !isDynamic(resource));
  const offered = [...offers.values()].flatMap(({ resources }) => resources);
  const range = rangesOf([...used, ...offered, ...total.filter(isDynamic)], 'ports');
  return subtractResources(
    available,
    freePorts.map((resource) => ({ ...resource, ranges: { range } })),
  );
}
