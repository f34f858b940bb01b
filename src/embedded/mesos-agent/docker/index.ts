import { dockerLabels, taskLabels } from '../../../protocols/docker-labels.ts';
import type { Cancel, Clock } from '../../../support/clock.ts';
import { messageOf } from '../../../support/errors.ts';
import type { Logger } from '../../../support/logger.ts';
import type { Network } from '../../../support/network.ts';
import { type ContainerSummary, whileAway } from '../../docker-engine.ts';
import type { DockerFlags } from '../flags.ts';
import type { ContainerStatistics } from '../http/statistics.ts';
import type { Session, WindowSize } from '../processes/terminals.ts';
import type { TaskBody } from '../tasks/lifecycle.ts';
import type { TaskTools } from '../tasks/prepare.ts';
import type { TaskSpec } from '../tasks/task-spec.ts';
import { createEngine } from './engine.ts';
import { releaseGroups } from './group-network.ts';
import { createImages } from './images.ts';
import type { Placement } from './placement.ts';
import { usageOf } from './statistics.ts';
import { dockerTask } from './task.ts';
import type { DockerTools } from './tools.ts';
import { createContainerWatch } from './watch.ts';

/** Runs tasks as containers of a Docker engine, which other agents may use too. */
export interface DockerContainerizer {
  task(spec: TaskSpec): TaskBody;
  /** Stops and removes a container whose task is no longer needed. */
  discard(containerId: string): void;
  /**
   * Cleans up after earlier runs of this agent, once the engine responds: stops orphaned containers, and schedules the
   * removal of ended ones.
   * @param isKnown whether a container belongs to a task that may still run
   */
  tidy(isKnown: (containerId: string) => boolean): void;
  /** A container's use of resources; undefined if the engine doesn't report it. */
  usage(containerId: string): Promise<Partial<ContainerStatistics> | undefined>;
  /** Runs a command in a task's container. @param size of its terminal, if it has one */
  open(containerId: string, command: readonly string[], size: WindowSize | undefined): Promise<Session>;
  close(): void;
}

export interface DockerContainerizerOptions {
  tools: TaskTools;
  flags: DockerFlags;
  placement: Placement;
  /** The agent's own address. */
  ip: string;
  agentId: () => string;
  clock: Clock;
  network: Network;
  log: Logger;
}

/** Node.js doesn't support longer timers. */
const longestTimerMs = 2 ** 31 - 1;

export function createDockerContainerizer(options: DockerContainerizerOptions): DockerContainerizer {
  const { tools, flags, placement, clock, log } = options;
  const engine = createEngine(flags.socket);
  const life = new AbortController();
  const removals = new Map<string, Cancel>();
  const ownLabels = {
    [dockerLabels.kind]: 'task',
    [taskLabels.workDir]: tools.workDir,
    ...(placement.cluster === undefined ? {} : { [dockerLabels.cluster]: placement.cluster }),
    ...(placement.node === undefined ? {} : { [dockerLabels.node]: placement.node }),
  };
  const watch = createContainerWatch(engine, ownLabels, clock);
  const images = createImages(engine, flags);
  const prefix = placement.cluster === undefined ? 'devcluster-task' : `devcluster-${placement.cluster}-task`;
  const nameOf = (containerId: string) => `${prefix}-${containerId}`;

  const remove = (container: string) => {
    removals.get(container)?.();
    removals.delete(container);
    whileAway(() => engine.remove(container), life.signal).catch((error) => {
      if (!life.signal.aborted) log.warn('a container could not be removed', { container, error: messageOf(error) });
    });
  };

  const removeAt = (container: string, finishedAt: string) => {
    if (life.signal.aborted || removals.has(container)) return;
    const age = clock.now() - Date.parse(finishedAt);
    const wait = Math.max(0, flags.removeDelayMs - (Number.isFinite(age) ? Math.max(0, age) : 0));
    removals.set(
      container,
      clock.after(Math.min(wait, longestTimerMs), () => remove(container)),
    );
  };

  const docker: DockerTools = {
    engine,
    watch,
    clock,
    network: options.network,
    log,
    placement,
    ip: options.ip,
    agentId: options.agentId,
    flags,
    ownLabels,
    nameOf,
    fetchImage: images.fetch,
    groups: new Map(),
    retire: ({ Id, State }) => removeAt(Id, State.FinishedAt),
    discard: remove,
  };

  const tidy = async (isKnown: (containerId: string) => boolean): Promise<void> => {
    const found = await whileAway(() => engine.list(ownLabels), life.signal);
    for (const each of found) await tidyOne(each, isKnown).catch(noteLeft);
  };

  const noteLeft = (error: unknown) => {
    if (!life.signal.aborted) log.warn('cleaning up old containers failed', { error: messageOf(error) });
  };

  const tidyOne = async ({ Id, Labels, State }: ContainerSummary, isKnown: (id: string) => boolean): Promise<void> => {
    const containerId = Labels[taskLabels.container];
    // An agent outside of a cluster must ignore containers of a cluster's agent with the same name.
    const foreign = Labels[dockerLabels.cluster] !== placement.cluster || Labels[dockerLabels.node] !== placement.node;
    if (foreign || containerId === undefined || isKnown(containerId)) return;
    if (State === 'exited' || State === 'dead') {
      const info = await engine.inspect(Id);
      if (info) removeAt(Id, info.State.FinishedAt);
    } else if (flags.killOrphans) {
      log.warn('ending the container of a forgotten task', { container: containerId });
      await engine.stop(Id, Math.ceil(flags.stopTimeoutMs / 1000));
      remove(Id);
    }
  };

  return {
    task: (spec) => dockerTask(tools, docker, spec),
    discard: (containerId) => remove(nameOf(containerId)),
    tidy: (isKnown) => void tidy(isKnown).catch(noteLeft),
    async usage(containerId) {
      return engine.stats(nameOf(containerId)).then(usageOf, () => undefined);
    },
    open: (containerId, command, size) => engine.open(nameOf(containerId), command, size),
    close() {
      life.abort(new Error('the agent ends'));
      for (const cancel of removals.values()) cancel();
      removals.clear();
      releaseGroups(docker);
      watch.close();
    },
  };
}
