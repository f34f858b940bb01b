// Starts, stops, kills, pauses and partitions the containers of a node. A "holder" is the idle container whose network
// a node's other containers join.
import type Docker from 'dockerode';
import { entryGraceMs, isCatalogTask, nodeStopGraceMs } from '#protocols/devcluster/graceful-stops';
import { settleAll } from '#support/async/promises';
import { labels, networkName, nodeContainerName } from '../../components/docker-names.ts';
import type { ClusterPlan, NodePlan } from '../../topology/types.ts';
import {
  type ClusterContainer,
  forEachContainer,
  isContainerAlive,
  listClusterContainers,
  removeContainer,
} from './cluster-containers.ts';
import type { ContainerSpec } from './container-specs.ts';
import { packToBuffer } from './engine/archive.ts';
import { createContainer } from './engine/client.ts';
import { engineMessage, ignoreStatuses, nameInUseError } from './engine/errors.ts';
import { hasLostHolderNetwork, inspectContainer } from './inspect-container.ts';

/** The time between SIGTERM and SIGKILL for a unit. */
const stopSeconds = 20;
const taskStopSeconds = nodeStopGraceMs / 1000;
const entryStopSeconds = entryGraceMs / 1000;

/** A node host first ends the tasks in its own container, among which there may be catalog entries. */
const selectUnitSeconds = ({ isHost }: Pick<ClusterContainer, 'isHost'>): number =>
  isHost ? entryStopSeconds + stopSeconds : stopSeconds;

const selectTaskSeconds = ({ taskId = '' }: ClusterContainer): number =>
  isCatalogTask(taskId) ? entryStopSeconds : taskStopSeconds;

/** The holder of a node's network while it is being started. */
export interface Holder {
  name: string;
  /** Resolves when its container exists. */
  made: Promise<void>;
  started: Promise<void>;
}

/**
 * Starts a container unless it is running; it is recreated if its specification has changed. A new one is created while
 * its holder starts, which takes long if there are many ports to publish.
 * @param expectedExits names of containers whose end is expected, for the watcher
 * @param options.holder whose network it joins: a container that started before its holder has lost the network
 * @param options.onMade called when a new container exists, before it starts
 * @param options.router the start of the cluster's router, before which the container may only be created
 */
export async function startContainer(
  docker: Docker,
  spec: ContainerSpec,
  expectedExits: Set<string>,
  { holder, onMade, router }: { holder?: Holder | undefined; onMade?: () => void; router?: Promise<void> } = {},
): Promise<void> {
  await holder?.made;
  // 409: a container with this name exists.
  let newContainer = await ignoreStatuses(createContainer(docker, spec.options), 409);
  if (newContainer) onMade?.();
  await router;
  if (!newContainer) {
    await holder?.started;
    if (await startExisting(docker, spec, expectedExits, holder?.name)) return;
    newContainer = await createContainer(docker, spec.options);
  }
  await putFiles(newContainer, spec);
  await holder?.started;
  await ignoreStatuses(newContainer.start(), 304);
}

/**
 * Starts the existing container of that name if it still fits its specification, and otherwise removes it.
 * @returns whether the container is running now
 */
async function startExisting(
  docker: Docker,
  spec: ContainerSpec,
  expectedExits: Set<string>,
  holder: string | undefined,
): Promise<boolean> {
  const existing = await inspectContainer(docker, spec.name);
  if (!existing) return false;
  if (existing.cluster !== spec.options.Labels?.[labels.cluster]) throw nameInUseError(`a container '${spec.name}'`);
  const isAlive = ['running', 'paused', 'restarting'].includes(existing.state);
  const holderContainer = isAlive && holder !== undefined ? await inspectContainer(docker, holder) : undefined;
  const hasLostNetwork =
    holderContainer !== undefined && (await hasLostHolderNetwork(docker, existing, holderContainer));
  if (isAlive && !hasLostNetwork) return true;
  const container = docker.getContainer(existing.id);
  if (existing.hash === spec.hash) {
    if (isAlive) {
      expectedExits.add(spec.name);
      await ignoreStatuses(container.stop({ t: stopSeconds }), 304, 404);
    }
    try {
      // Secrets may have changed, which doesn't recreate the container.
      await putFiles(container, spec);
      const { RestartPolicy } = spec.options.HostConfig ?? {};
      if (existing.restart !== RestartPolicy?.Name) await container.update({ RestartPolicy });
      await ignoreStatuses(container.start(), 304);
      return true;
    } catch (error) {
      // Its network, or the container that it joins, was recreated. Or Docker hides its files; see container-files.ts.
      const needsRecreation =
        /No such (container|network)|network \S+ not found|cannot join network|not find the file/i;
      if (!needsRecreation.test(engineMessage(error))) throw error;
    }
  }
  expectedExits.add(spec.name);
  await ignoreStatuses(removeContainer(container), 404, 409);
  return false;
}

async function putFiles(container: Docker.Container, { files }: ContainerSpec): Promise<void> {
  if (files.length > 0) await container.putArchive(await packToBuffer(files), { path: '/' });
}

/** A node's containers, including those of its tasks. */
export async function containersOfNode(docker: Docker, plan: ClusterPlan, node: NodePlan) {
  const all = (await listClusterContainers(docker, plan.name)).filter((each) => each.node === node.name);
  return {
    holders: all.filter(({ kind }) => kind === 'holder'),
    units: all.filter(({ kind }) => kind === 'node' || kind === 'service'),
    tasks: all.filter(({ kind }) => kind === 'task'),
  };
}

/** Stops the agent first, which would report the end of its tasks as failures, and the holder of the network last. */
export async function stopNode(docker: Docker, plan: ClusterPlan, node: NodePlan): Promise<void> {
  const { holders, units } = await containersOfNode(docker, plan, node);
  const withAgent = units.filter(({ component }) => component.includes('mesos-agent'));
  await stopAll(docker, withAgent, selectUnitSeconds);
  const { tasks } = await containersOfNode(docker, plan, node);
  await stopAll(docker, tasks, selectTaskSeconds);
  await stopAll(
    docker,
    units.filter((each) => !withAgent.includes(each)),
    () => stopSeconds,
  );
  await stopAll(docker, holders, () => 1);
}

/**
 * Stops the Docker tasks of an upstream agent whose container has ended, and with it their executors. The next agent
 * gives `docker stop` only a second, so on a busy machine they would run on beside their successors.
 */
export async function stopOrphanedTasks(docker: Docker, plan: ClusterPlan, node: NodePlan): Promise<void> {
  const { units, tasks } = await containersOfNode(docker, plan, node);
  if (units.some((unit) => unit.component.includes('mesos-agent') && isContainerAlive(unit))) return;
  await stopAll(docker, tasks, selectTaskSeconds);
}

/** Stops the containers of tasks, and those of agents, where tasks without an image run, within one grace period. */
export async function stopTasks(
  docker: Docker,
  containers: readonly ClusterContainer[],
  graceMs: number,
): Promise<void> {
  const withTasks = containers.filter(({ kind, component }) => kind === 'task' || component.includes('mesos-agent'));
  await stopAll(docker, withTasks, () => Math.floor(graceMs / 1000));
}

export async function stopUnit(docker: Docker, name: string, { isHost = false } = {}): Promise<void> {
  await ignoreStatuses(docker.getContainer(name).stop({ t: selectUnitSeconds({ isHost }) }), 304, 404);
  await disableRestart(docker, [{ id: name }]);
}

/** Removes the containers' restart policy, so that they stay down until `startContainer` starts them. */
function disableRestart(docker: Docker, containers: readonly Pick<ClusterContainer, 'id'>[]): Promise<void> {
  return forEachContainer(docker, containers, (container) => container.update({ RestartPolicy: { Name: 'no' } }));
}

/** Stops a container that Docker would otherwise restart for ever. Its log stays. */
export async function stopForGood(docker: Docker, name: string): Promise<void> {
  // The stop comes first, since Docker refuses to update a container that is just ending.
  await forEachContainer(docker, [{ id: name }], (container) => container.stop({ t: 0 }));
  await disableRestart(docker, [{ id: name }]);
}

/** Stops containers, also paused ones, so that they stay down. */
export async function stopAll(
  docker: Docker,
  containers: readonly ClusterContainer[],
  selectSeconds: (container: ClusterContainer) => number,
): Promise<void> {
  await unpauseAll(docker, containers);
  const stop = (each: ClusterContainer) =>
    forEachContainer(docker, [each], (container) => container.stop({ t: selectSeconds(each) }));
  await settleAll(containers.filter(isContainerAlive).map(stop));
  await disableRestart(
    docker,
    containers.filter(({ kind }) => kind !== 'task'),
  );
}

/** Sends SIGKILL to all containers. */
export async function killNode(docker: Docker, plan: ClusterPlan, node: NodePlan): Promise<void> {
  const { holders, units, tasks } = await containersOfNode(docker, plan, node);
  const all = [...units, ...tasks, ...holders];
  await unpauseAll(docker, all);
  await forEachContainer(docker, all.filter(isContainerAlive), (container) => container.kill());
  await disableRestart(docker, [...units, ...holders]);
}

/** Pauses the host or agent first, so that it starts no more tasks. */
export async function pauseNode(docker: Docker, plan: ClusterPlan, node: NodePlan): Promise<void> {
  const { units } = await containersOfNode(docker, plan, node);
  await forEachContainer(docker, units.filter(isRunning), (container) => container.pause());
  const { tasks } = await containersOfNode(docker, plan, node);
  await forEachContainer(docker, tasks.filter(isRunning), (container) => container.pause());
}

/** Resumes tasks first, so that they pass their next health checks. */
export async function resumeNode(docker: Docker, plan: ClusterPlan, node: NodePlan): Promise<void> {
  const { units, tasks } = await containersOfNode(docker, plan, node);
  await unpauseAll(docker, tasks);
  await unpauseAll(docker, units);
}

async function unpauseAll(docker: Docker, containers: readonly ClusterContainer[]): Promise<void> {
  const paused = containers.filter(({ state }) => state === 'paused');
  await forEachContainer(docker, paused, (container) => container.unpause());
}

const isRunning = ({ state }: ClusterContainer): boolean => state === 'running';

/** Disconnects the node from the cluster's network, or reconnects it with its own address. */
export async function partitionNode(docker: Docker, plan: ClusterPlan, node: NodePlan, cut: boolean): Promise<void> {
  const network = docker.getNetwork(networkName(plan.name));
  const container = nodeContainerName(plan.name, node.name);
  try {
    if (cut) await network.disconnect({ Container: container, Force: false });
    else
      await network.connect({
        Container: container,
        EndpointConfig: { IPAMConfig: { IPv4Address: node.allocation.address }, Aliases: [node.name] },
      } as never);
  } catch (error) {
    // These errors mean that the node is already in the desired state.
    if (!/is not connected to|already exists in network|already attached/i.test(engineMessage(error))) throw error;
  }
}
