import type Docker from 'dockerode';
import { networkName, nodeContainerName } from '../../components/docker-names.ts';
import type { ClusterPlan, NodePlan, UnitPlan } from '../../topology/types.ts';
import { listStoppedServices, stoppedOnRequest } from '../stopped-services.ts';
import type { InspectOptions, UnitState, UnitStatus } from '../types.ts';
import { type ClusterContainer, listPlannedContainers } from './cluster-containers.ts';
import { containerName, hasHolder, isHost } from './container-specs.ts';
import { succeedsInContainer } from './exec.ts';
import { hasLostHolderNetwork, type InspectedContainer, inspectContainer } from './inspect-container.ts';
import { readStatus } from './status-file.ts';

/** Gets the state of the plan's units from the engine and the node hosts. */
export async function inspectUnits(
  docker: Docker,
  plan: ClusterPlan,
  { servicesOn = plan.nodes }: InspectOptions = {},
): Promise<UnitStatus[]> {
  const containers = await listPlannedContainers(docker, plan);
  const inspections = createInspectionCache(docker);
  return Promise.all(
    plan.nodes.flatMap((node) =>
      node.units.map(async (unit) => {
        const container = containers.get(containerName(plan, unit));
        const status = await inspectUnit(plan, node, unit, containers, inspections);
        if (!container || status.state !== 'running' || !servicesOn.some(({ name }) => name === node.name))
          return status;
        return { ...status, ...(await inspectServices(docker, container, unit)) };
      }),
    ),
  );
}

async function inspectUnit(
  plan: ClusterPlan,
  node: NodePlan,
  unit: UnitPlan,
  containers: ReadonlyMap<string, ClusterContainer>,
  inspections: InspectionCache,
): Promise<UnitStatus> {
  const container = containers.get(containerName(plan, unit));
  const holder = hasHolder(node) ? containers.get(nodeContainerName(plan.name, node.name)) : container;
  const state = await findUnitState(inspections, container, hasHolder(node), holder);
  return {
    id: unit.id,
    node: node.name,
    state,
    ...(container ? { containerId: container.id.slice(0, 12) } : {}),
    stoppedServices: [],
    other: container?.other,
    // A container that has never run isn't connected to the network yet.
    partitioned:
      holder !== undefined && holder.state !== 'created' && !holder.networks.includes(networkName(plan.name)),
  };
}

/** Caches the engine's responses, so that a holder is inspected once, and not for each unit of its node. */
export interface InspectionCache {
  readonly docker: Docker;
  /** By the ids of the containers. */
  readonly cache: Map<string, Promise<InspectedContainer | undefined>>;
}

export function createInspectionCache(docker: Docker): InspectionCache {
  return { docker, cache: new Map() };
}

function inspect({ docker, cache }: InspectionCache, id: string): Promise<InspectedContainer | undefined> {
  return cache.getOrInsertComputed(id, () => inspectContainer(docker, id));
}

/**
 * Finds the state of a unit's container. A running container counts as failed if it has lost the network that it
 * joined, which happens when the holder restarts.
 * @param joins whether its network is the holder's
 */
export async function findUnitState(
  inspections: InspectionCache,
  container: ClusterContainer | undefined,
  joins: boolean,
  holder: ClusterContainer | undefined,
): Promise<UnitState> {
  const state = containerState(container);
  if (!joins || state !== 'running') return state;
  if (containerState(holder) !== 'running' || !container || !holder) return 'failed';
  const [inspectedUnit, inspectedHolder] = await Promise.all(
    [container, holder].map(({ id }) => inspect(inspections, id)),
  );
  return inspectedUnit &&
    inspectedHolder &&
    (await hasLostHolderNetwork(inspections.docker, inspectedUnit, inspectedHolder))
    ? 'failed'
    : 'running';
}

/** A program that was asked to end exits with 0, or by the signal for that; any other end is a failure. */
export function containerState(container: ClusterContainer | undefined): UnitState {
  if (!container) return 'failed';
  switch (container.state) {
    case 'running':
      return 'running';
    case 'paused':
      return 'paused';
    case 'created':
      return 'stopped';
    case 'exited':
      return container.exitCode === 0 || container.exitCode === 143 ? 'stopped' : 'failed';
    default:
      return 'failed';
  }
}

async function inspectServices(
  docker: Docker,
  container: ClusterContainer,
  unit: UnitPlan,
): Promise<Pick<UnitStatus, 'stoppedServices' | 'lostMs'>> {
  if (!isHost(unit)) return { stoppedServices: await stoppedBySupervisor(docker, container, unit) };
  const status = await readStatus(docker, container.id);
  return { stoppedServices: listStoppedServices(status?.services ?? []), lostMs: status?.lostMs };
}

/** A supervisor in a service's own container has a file while its program is stopped on request. */
async function stoppedBySupervisor(docker: Docker, container: ClusterContainer, unit: UnitPlan) {
  const [service] = unit.services;
  const file = service?.container?.supervisor?.stoppedFile;
  if (!service || file === undefined) return [];
  // The file isn't copied out, because before Engine 25 that mounts the container's binds a second time.
  const isStopped = await succeedsInContainer(docker, container.id, ['/bin/sh', '-c', '[ -e "$0" ]', file]);
  return isStopped ? [{ component: service.component, reason: stoppedOnRequest }] : [];
}
