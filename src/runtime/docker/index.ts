import { availableParallelism } from 'node:os';
import type Docker from 'dockerode';
import { nameOwnVolume } from '#protocols/docker/own-volume-settings';
import { describeOwnVolume } from '#protocols/docker/own-volumes';
import { settleAll } from '#support/async/promises';
import { adaptCommands } from '#support/command-lines';
import { DevclusterError } from '#support/errors';
import { nodeContainerName } from '../../components/docker-names.ts';
import { ownFoldersVolume } from '../../components/own-folders.ts';
import type { Allocation, ClusterPlan, NodePlan, UnitPlan } from '../../topology/types.ts';
import { releaseAllocation } from '../allocation/reserve.ts';
import { nodeEnvironment } from '../node-environment.ts';
import { pinsFileIn, type StatePaths, statePaths } from '../paths.ts';
import type {
  AllocationRequest,
  DockerDaemons,
  DockerFeatures,
  ImageRequest,
  RemovalOptions,
  Runtime,
  RuntimeOptions,
  TaskSandbox,
} from '../types.ts';
import { listDockerAccessNotes } from './access-notes.ts';
import { removeClustersOfKilledJobs } from './ci-jobs/killed-jobs.ts';
import { createHostClusterError, describeLeftCluster, findOtherJobError } from './ci-jobs/other-jobs.ts';
import { findClustersInDocker } from './clusters.ts';
import { containerName, isHost, unitVariable } from './container-specs.ts';
import { advanceClock, controlService } from './control.ts';
import { describeRemoteDaemon, fetchDaemonContent, identifyDaemon, probeOtherDaemon } from './daemons.ts';
import { busyEngineMs, openEngine } from './engine/engine.ts';
import { engineError } from './engine/errors.ts';
import { execInContainer } from './exec.ts';
import { inspectFailures } from './failures.ts';
import { inspectUnits } from './inspect.ts';
import { inspectContainer } from './inspect-container.ts';
import { killNode, partitionNode, pauseNode, resumeNode, stopNode, stopUnit } from './lifecycle.ts';
import { readLogs } from './logs.ts';
import { findMissingParts } from './missing-parts.ts';
import { canMountFolder } from './mount-check.ts';
import { assertCanIsolate } from './network/isolation-check.ts';
import { findNetworks } from './network/named-networks.ts';
import { hasIsolatedNetwork } from './network/network.ts';
import { closeIdlePorts, readAccessProblems } from './network/port-forwarder.ts';
import { canForwardPorts } from './network/probe.ts';
import { fetchListInForce, inspectRouter } from './network/router.ts';
import { readVolumeFile } from './node-files.ts';
import { findOwner } from './ownership/find-owner.ts';
import { mayDelete } from './ownership/judge.ts';
import { fetchMarkedRepository } from './ownership/mark.ts';
import { removeOwnCluster } from './ownership/removal.ts';
import { inspectClusterPorts, openClusterPorts } from './ports.ts';
import { reserveInDocker } from './reserve.ts';
import { putSecrets, readUnhashedFiles } from './secrets.ts';
import { createSidecarConnections } from './sidecar-connections.ts';
import { createTaskStopper } from './stop-tasks.ts';
import { findTaskContainer, readTaskEnvironment, readUpstreamTaskEnvironment } from './task-exec.ts';
import { keepTunnelOpen, reviveTunnel } from './tunnel/open.ts';
import { endTunnel } from './tunnel/process.ts';
import { describeLostTunnel } from './tunnel/state.ts';
import {
  createRuntimeState,
  type DockerRuntimeState,
  embeddedImage,
  ensureRouter,
  startUnit,
  updateExistingRouter,
} from './units.ts';
import { listOwnVolumes } from './volumes.ts';
import { watchUnits } from './watch.ts';

/** Runs each node in a Docker engine: as a container, or as several that share a network. */
export function createDockerRuntime(options: RuntimeOptions): Runtime {
  const paths = statePaths(options.env);
  const engine = openEngine(options.env, busyEngineMs);
  const runtimeState = createRuntimeState(engine, paths, options.progress);
  return {
    kind: 'docker',
    docker: createFeatures(runtimeState, options.env),
    // Starting a container is much work for an engine, and the first should not be delayed by the last.
    startsAtOnce: Math.max(3, availableParallelism()),
    reserve: (request, stored) => reserve(runtimeState, request, stored),
    async readNodeFile(request) {
      const image = await embeddedImage(runtimeState, { timeoutSeconds: request.timeoutSeconds });
      return engine.with((docker) => readVolumeFile(docker, request, image));
    },
    async openAgentFolder(plan, node, signal) {
      const { openDockerFolder } = await import('./agent-folder.ts');
      const ensureImage = () => embeddedImage(runtimeState, { existing: { name: plan.name } });
      const { folder } = paths.cluster(plan.name);
      return engine.with((docker) => openDockerFolder(docker, { plan, folder, node, ensureImage, signal }));
    },
    start: (plan, unit) => startUnit(runtimeState, plan, unit),
    stop: (plan, node, unit) => engine.with((docker) => stop(docker, paths, plan, node, unit)),
    taskStopper: createTaskStopper(engine),
    kill: (plan, node) => engine.with((docker) => killNode(docker, plan, node)),
    pause: (plan, node) => engine.with((docker) => pause(docker, plan, node)),
    resume: (plan, node) => engine.with((docker) => resumeNode(docker, plan, node)),
    partition: (plan, node, cut) => engine.with((docker) => partitionNode(docker, plan, node, cut)),
    startService: (plan, node, component) =>
      engine.with((docker) => controlService(docker, plan, node, component, 'start')),
    stopService: (plan, node, component) =>
      engine.with((docker) => controlService(docker, plan, node, component, 'stop')),
    advance: (plan, node, ms) => engine.with((docker) => advanceClock(docker, plan, node, ms)),
    listTaskPaths: () => [],
    accessNotes: listDockerAccessNotes,
    inspect: (plan, how) => engine.with((docker) => inspectUnits(docker, plan, how)),
    inspectFailures: (plan) => engine.with((docker) => inspectFailures(docker, plan)),
    watch(plan, onEvent, signal) {
      const subscribed = engine
        .with((docker) => watchUnits(docker, plan, runtimeState.expectedExits, onEvent, signal))
        .catch(() => {});
      // `startUnit` waits for the subscriptions in `watching`, so that no event of a start is missed.
      runtimeState.watching.add(subscribed);
      void subscribed.then(() => runtimeState.watching.delete(subscribed));
    },
    remove: (cluster, how) => remove(runtimeState, cluster, how),
    clusters: (name) => findClustersInDocker(engine, paths.root, name),
    async *logs(plan, { node, component }, query) {
      try {
        yield* await engine.with(async (docker) => readLogs(docker, plan, node, { ...query, component }));
      } catch (error) {
        // The generator only contacts the engine when its first line is read, which is outside `engine.with`.
        throw engineError(error, engine.endpoint);
      }
    },
    exec: (plan, node, command, task) => engine.with((docker) => exec(docker, plan, node, command, task)),
  };
}

function createFeatures(runtimeState: DockerRuntimeState, env: RuntimeOptions['env']): DockerFeatures {
  const { engine, paths } = runtimeState;
  const createOwnVolume = async (cluster: string, name: string) => {
    await engine.with((docker) => docker.createVolume(describeOwnVolume(cluster, paths.cluster(cluster).folder, name)));
  };
  const describeProbe = async (cluster: string) => ({
    cluster,
    image: await embeddedImage(runtimeState, { existing: { name: cluster } }),
  });
  return {
    daemons: createDaemons(runtimeState, env),
    async readAgentVolumes(cluster, read, signal, isSelected = () => true) {
      const { readAgentVolumes } = await import('./agent-folder.ts');
      const ensureImage = () => embeddedImage(runtimeState, { existing: { name: cluster } });
      const request = { cluster, folder: paths.cluster(cluster).folder, ensureImage, signal, isSelected };
      return engine.with((docker) => readAgentVolumes(docker, request, read));
    },
    missingParts: (plan) => engine.with((docker) => findMissingParts(docker, plan)),
    seesFolder: (plan, folder) => engine.with((docker) => canMountFolder(docker, plan, folder)),
    createOwnVolume,
    listOwnVolumes: (cluster) =>
      engine.with((docker) => listOwnVolumes(docker, { cluster, folder: paths.cluster(cluster).folder })),
    async inspectHostPath(cluster, path) {
      const { inspectHostPath } = await import('./own-folders.ts');
      const probe = await describeProbe(cluster);
      return engine.with((docker) => inspectHostPath(docker, probe, path));
    },
    async createOwnFolders(cluster, folders) {
      const { createOwnFolders } = await import('./own-folders.ts');
      await createOwnVolume(cluster, ownFoldersVolume);
      const probe = { ...(await describeProbe(cluster)), volume: nameOwnVolume(cluster, ownFoldersVolume) };
      await engine.with((docker) => createOwnFolders(docker, probe, folders));
    },
    hasNetwork: (name) => engine.with(async (docker) => (await findNetworks(docker, name)).length > 0),
    sidecarConnections: createSidecarConnections(engine),
    samplesImage: () => embeddedImage(runtimeState),
    ensureImages: (request) => pullImages(runtimeState, env, request),
    async chooseClusterdTag(request) {
      const { chooseClusterdTag } = await import('./images/clusterd-tag.ts');
      return engine.with((docker) => chooseClusterdTag(docker, env, request));
    },
    async copyFilesToNodes(plan, removedSecrets = []) {
      const secrets = await readUnhashedFiles(paths.cluster(plan.name));
      await engine.with((docker) => putSecrets(docker, plan, secrets, removedSecrets));
    },
    openPorts: (plan, limits) => openClusterPorts(runtimeState, plan, limits),
    ensureRouter: (plan, limits) => ensureRouter(runtimeState, plan, limits),
    updateRouter: (plan) => updateExistingRouter(runtimeState, plan),
    fetchListInForce: (router) => engine.with((docker) => fetchListInForce(docker, router)),
    inspectRouter: (router) => engine.with((docker) => inspectRouter(docker, router)),
    assertCanIsolate: async (settings, cluster) =>
      assertCanIsolate(engine, settings, await embeddedImage(runtimeState, cluster)),
    hasIsolatedNetwork: (cluster) => engine.with((docker) => hasIsolatedNetwork(docker, cluster)),
    canForwardPorts: (existing, timeoutSeconds) =>
      canForwardPorts(engine, existing.name, () => embeddedImage(runtimeState, { existing, timeoutSeconds })),
    reviveTunnel: (plan, signal) => reviveTunnel(runtimeState, plan, signal),
    keepTunnelOpen: (plan, signal) => keepTunnelOpen(runtimeState, plan, signal),
    describeLostConnection: (plan) => describeLostTunnel(paths.cluster(plan.name).folder),
    inspectPorts: (plan) => inspectClusterPorts(runtimeState, plan),
    readAccessProblems: (plan) => engine.with((docker) => readAccessProblems(docker, plan)),
  };
}

function createDaemons({ engine, paths }: DockerRuntimeState, env: RuntimeOptions['env']): DockerDaemons {
  return {
    current: identifyDaemon(engine.endpoint, env),
    remote: describeRemoteDaemon(engine.endpoint, env),
    async findOtherJobError(cluster) {
      const { folder } = paths.cluster(cluster);
      if ((await findOwner(engine, cluster, folder)) === 'host') return createHostClusterError(cluster);
      return engine.with((docker) => findOtherJobError(docker, cluster, folder));
    },
    async describeOtherOwner(cluster, isNamed) {
      const owner = await findOwner(engine, cluster, paths.cluster(cluster).folder);
      return mayDelete(owner, isNamed) ? undefined : describeLeftCluster(cluster, owner);
    },
    fetchRepository: (cluster) => engine.with((docker) => fetchMarkedRepository(docker, cluster)),
    fetchContent: (cluster) => engine.with((docker) => fetchDaemonContent(docker, cluster, env)),
    probeOther: (daemon, cluster, signal) => probeOtherDaemon(daemon, cluster, { env, signal }),
  };
}

async function reserve(
  runtimeState: DockerRuntimeState,
  request: AllocationRequest,
  stored: Allocation | undefined,
): Promise<Allocation> {
  const { engine, progress } = runtimeState;
  // Builds the image in parallel with reserving addresses and ports, and always waits for its end, since it would leave
  // files behind.
  const existing = stored && { name: request.cluster, image: stored.image };
  const { canFallBack, timeoutSeconds } = request;
  const image = embeddedImage(runtimeState, { existing, canFallBack, timeoutSeconds });
  const paths = runtimeState.paths.cluster(request.cluster);
  const onJob = () => engine.with((docker) => removeClustersOfKilledJobs(docker, runtimeState.paths, progress));
  const allocation = reserveInDocker({ engine, request, stored, paths, image, onJob });
  await settleAll<unknown>([allocation, image]);
  return { ...(await allocation), image: await image };
}

async function remove({ engine, paths }: DockerRuntimeState, cluster: string, options: RemovalOptions): Promise<void> {
  const { folder } = paths.cluster(cluster);
  await removeOwnCluster(engine, cluster, { ...options, folder });
  await endTunnel(folder);
  // A cluster with kept data keeps its ports and addresses: an agent can't return with other task ports.
  if (!options.keepData) releaseAllocation(paths.cluster(cluster));
}

async function pullImages(
  { engine, paths }: DockerRuntimeState,
  env: RuntimeOptions['env'],
  { configFolder, ...request }: ImageRequest,
): Promise<boolean> {
  const { ensureImages } = await import('./images/ensure.ts');
  const pinsFile = pinsFileIn(configFolder, paths);
  const ensured = await engine.with((docker) => ensureImages(docker, { ...request, pinsFile, update: false, env }));
  return ensured.some(({ pulled }) => pulled);
}

async function stop(
  docker: Docker,
  paths: StatePaths,
  plan: ClusterPlan,
  node: NodePlan,
  unit: UnitPlan | undefined,
): Promise<void> {
  if (unit && node.units.length > 1) return stopUnit(docker, containerName(plan, unit), { isHost: isHost(unit) });
  await stopNode(docker, plan, node);
  if (await closeIdlePorts(docker, plan)) await endTunnel(paths.cluster(plan.name).folder);
}

/** @throws DevclusterError conflict when the node isn't running */
async function pause(docker: Docker, plan: ClusterPlan, node: NodePlan): Promise<void> {
  const container = await inspectContainer(docker, nodeContainerName(plan.name, node.name));
  const state = container?.state ?? 'not there';
  if (state !== 'running' && state !== 'paused')
    throw new DevclusterError('conflict', 'NODE_NOT_RUNNING', `${node.name} of '${plan.name}' is ${state}`, {
      hint: adaptCommands`Run 'devcluster start ${node.name}' first.`,
    });
  await pauseNode(docker, plan, node);
}

async function exec(
  docker: Docker,
  plan: ClusterPlan,
  node: NodePlan,
  command: readonly string[],
  task: TaskSandbox | undefined,
): Promise<number> {
  const container = task && (await findTaskContainer(docker, task));
  if (container) return execInContainer(docker, container, { command, env: {}, name: task.id });
  const upstreamAgent = node.units.find((unit) => !isHost(unit) && unit.services[0]?.component === 'mesos-agent');
  const host = chooseCommandContainer(plan, node, upstreamAgent);
  const readEnvironment = upstreamAgent ? readUpstreamTaskEnvironment : readTaskEnvironment;
  const agent = upstreamAgent ? containerName(plan, upstreamAgent) : host;
  const { environment, user } = task ? await readEnvironment(docker, agent, node.name, task) : {};
  const taskEnvironment = task && { MESOS_SANDBOX: task.sandbox, ...environment };
  // The command would inherit the node host's settings from its container.
  const hiddenSettings = node.units.some(hostsServices) && { [unitVariable]: '' };
  return execInContainer(docker, host, {
    command,
    env: { ...hiddenSettings, ...nodeEnvironment(plan, node), ...taskEnvironment },
    folder: task?.sandbox ?? node.allocation.dataDir,
    user,
    name: node.name,
  });
}

const hostsServices = (unit: UnitPlan): boolean => isHost(unit) && unit.services.length > 0;

/**
 * Chooses the container for commands on a node, which needs a shell and the node's data. That is the host's, or the
 * upstream agent's on a node without embedded servers.
 */
function chooseCommandContainer(plan: ClusterPlan, node: NodePlan, upstreamAgent: UnitPlan | undefined): string {
  const unit = node.units.find(hostsServices) ?? upstreamAgent;
  return unit ? containerName(plan, unit) : nodeContainerName(plan.name, node.name);
}
