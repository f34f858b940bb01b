import type Docker from 'dockerode';
import { noProgress, type Progress } from '#support/logging/progress';
import { migrateAgentFolder } from '../../compatibility/agent-folder.ts';
import { routerName } from '../../components/docker-names.ts';
import { nodeOf } from '../../topology/services.ts';
import type { ClusterPlan, NodePlan, UnitPlan } from '../../topology/types.ts';
import type { StatePaths } from '../paths.ts';
import { openAgentStorage } from './agent-volume.ts';
import { isContainerAlive } from './cluster-containers.ts';
import { type ContainerContext, hasHolder, holderContainer, isHost, unitContainer } from './container-specs.ts';
import type { DockerEngine } from './engine/engine.ts';
import { startError } from './engine/errors.ts';
import type { ImageOptions } from './images/embedded-image.ts';
import { ensureEmbeddedImage } from './images/ensure-embedded.ts';
import { inspectContainer } from './inspect-container.ts';
import { type Holder, startContainer, stopForGood, stopOrphanedTasks } from './lifecycle.ts';
import { type RouterLimits, routerContainer, startRouter, updateRouter } from './network/router.ts';
import { fillProgramsVolume } from './programs.ts';
import { readUnhashedFiles } from './secrets.ts';

/** The state that a runtime's calls share while units are started and watched. */
export interface DockerRuntimeState {
  readonly engine: DockerEngine;
  readonly paths: StatePaths;
  readonly progress: Progress;
  /** The reference of the embedded image, which is looked for or built only once. */
  image: Promise<string> | undefined;
  /** Holders that are being started, by the names of their containers. */
  readonly holders: Map<string, Holder>;
  /** The start of the cluster's router while that is under way, which units that start at the same time share. */
  routerStart: Promise<void> | undefined;
  /** Volumes that are being filled, by their names. */
  readonly brought: Map<string, Promise<void>>;
  /** Watchers that aren't ready yet: nothing is started before they are. */
  readonly watching: Set<Promise<unknown>>;
  /** Containers that are stopped here to be restarted. */
  readonly expectedExits: Set<string>;
}

export function createRuntimeState(engine: DockerEngine, paths: StatePaths, progress = noProgress): DockerRuntimeState {
  return {
    engine,
    paths,
    progress,
    image: undefined,
    holders: new Map(),
    routerStart: undefined,
    brought: new Map(),
    watching: new Set(),
    expectedExits: new Set(),
  };
}

export function embeddedImage(
  runtimeState: DockerRuntimeState,
  cluster: Pick<ImageOptions, 'existing' | 'canFallBack' | 'timeoutSeconds'> = {},
): Promise<string> {
  const { engine, paths, progress } = runtimeState;
  const options = { ...cluster, paths, progress };
  runtimeState.image ??= engine
    .version()
    .then((engineInfo) => engine.with((docker) => ensureEmbeddedImage(docker, engineInfo, options)));
  return runtimeState.image;
}

export async function createContainerContext(
  runtimeState: DockerRuntimeState,
  plan: ClusterPlan,
): Promise<ContainerContext> {
  const cluster = runtimeState.paths.cluster(plan.name);
  const { socketPath, hasSelinux } = await runtimeState.engine.machine();
  return {
    plan,
    embeddedImage: await embeddedImage(runtimeState, { existing: { name: plan.name } }),
    engineSocket: socketPath,
    hasSelinux,
    folder: cluster.folder,
    secrets: await readUnhashedFiles(cluster),
  };
}

/** @throws DevclusterError naming the unit that can't be started */
export async function startUnit(runtimeState: DockerRuntimeState, plan: ClusterPlan, unit: UnitPlan): Promise<void> {
  const { engine, expectedExits } = runtimeState;
  const node = nodeOf(plan, unit);
  const context = await createContainerContext(runtimeState, plan);
  const router = ensureRouter(runtimeState, plan);
  // This promise is awaited later, so an early rejection must not count as unhandled.
  router.catch(() => {});
  await Promise.all(runtimeState.watching);
  const holder = hasHolder(node) ? startHolder(runtimeState, context, node) : undefined;
  await ensureProgramsVolume(runtimeState, plan, unit);
  const spec = unitContainer(context, node, unit);
  const agent = unit.services.find(({ component }) => component === 'mesos-agent');
  try {
    if (agent?.engine === 'mesos') await engine.with((docker) => stopOrphanedTasks(docker, plan, node));
    if (agent) await engine.with((docker) => keepAgentFolder(docker, context, node));
    // The embedded agent holds its tasks until the router responds. Upstream programs know nothing of the router.
    const options = { holder, ...(!isHost(unit) && { router }) };
    await engine.with((docker) => startContainer(docker, spec, expectedExits, options));
    await router.catch(async (error: unknown) => {
      // If Docker ignores the gateway, commands on the node would reach everything.
      expectedExits.add(spec.name);
      await engine.with((docker) => stopForGood(docker, spec.name));
      throw error;
    });
  } catch (error) {
    throw startError(error, `${unit.id} (${spec.options.Image})`);
  }
}

/**
 * Resolves once the list of an isolated cluster is in force.
 * @throws DevclusterError CANNOT_ISOLATE
 */
export async function ensureRouter(
  runtimeState: DockerRuntimeState,
  plan: ClusterPlan,
  limits?: RouterLimits,
): Promise<void> {
  const { router } = plan;
  if (!router) return;
  runtimeState.routerStart ??= createContainerContext(runtimeState, plan)
    .then((context) =>
      runtimeState.engine.with((docker) => startRouter(docker, routerContainer(context, router), limits)),
    )
    .finally(() => {
      runtimeState.routerStart = undefined;
    });
  await runtimeState.routerStart;
}

/** Gives the router the plan's settings. A cluster that has no router yet gets one when its nodes start. */
export async function updateExistingRouter(runtimeState: DockerRuntimeState, plan: ClusterPlan): Promise<void> {
  const [{ engine }, { router }] = [runtimeState, plan];
  if (!router || !(await engine.with((docker) => inspectContainer(docker, routerName(plan.name))))) return;
  const spec = routerContainer(await createContainerContext(runtimeState, plan), router);
  await engine.with((docker) => updateRouter(docker, spec, router));
}

/** A start may replace a stopped container, and leaves a running one alone. */
function keepAgentFolder(docker: Docker, context: ContainerContext, node: NodePlan): Promise<void> {
  return migrateAgentFolder(openAgentStorage(docker, context, node), (agent) => !isContainerAlive(agent));
}

/** Starts the node's holder. Units of the node that start at the same time share one such start. */
function startHolder(
  { engine, holders, expectedExits }: DockerRuntimeState,
  context: ContainerContext,
  node: NodePlan,
): Holder {
  const spec = holderContainer(context, node);
  const { name } = spec;
  const startingHolder = holders.get(name);
  if (startingHolder) return startingHolder;
  const { promise: made, resolve: onMade } = Promise.withResolvers<void>();
  const started = engine
    .with((docker) => startContainer(docker, spec, expectedExits, { onMade }))
    .finally(() => {
      holders.delete(name);
      // If `onMade` wasn't called yet, the container existed or couldn't be created; `started` reports a failure.
      onMade();
    });
  started.catch(() => {});
  const holder = { name, made, started };
  holders.set(name, holder);
  return holder;
}

/** Fills the volume with the unit's extra programs. Agents that start at the same time share that work. */
async function ensureProgramsVolume(
  { engine, brought: volumeFills }: DockerRuntimeState,
  plan: ClusterPlan,
  unit: UnitPlan,
): Promise<void> {
  const programs = unit.services[0]?.container?.programs;
  if (!programs) return;
  const fillVolume = (docker: Docker) => fillProgramsVolume(docker, plan.name, programs);
  const volumeFill = volumeFills.getOrInsertComputed(programs.volume, () => engine.with(fillVolume));
  await volumeFill.finally(() => volumeFills.delete(programs.volume));
}
