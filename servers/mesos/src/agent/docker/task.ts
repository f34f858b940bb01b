/**
 * Runs a task as a container. If the engine is down, this waits for it: containers keep running, and are checked when it
 * is back. Sources: src/slave/containerizer/docker.cpp, src/docker/executor.cpp and src/launcher/default_executor.cpp of
 * Apache Mesos, and recorded updates.
 */

import { taskLabels } from '#protocols/devcluster/docker-labels';
import { retryWhileEngineDown } from '#protocols/docker/engine';
import { hasLostNetwork } from '#protocols/docker/network';
import { isJobTask, lostOutputPrefix } from '#protocols/mesos/jobs';
import { parseSignalStatus } from '#protocols/mesos/task-record';
import { coalesce } from '#support/async/coalesce';
import { retry, sleep } from '#support/async/retry';
import { messageOf } from '#support/errors';
import { noteOutOfMemory } from '../inspection/task-notes.ts';
import { usesDockerContainerizer } from '../tasks/infos.ts';
import { inferKillCause, type StartedTask, type TaskEnd, type TaskRunner } from '../tasks/lifecycle.ts';
import type { TaskTools } from '../tasks/prepare.ts';
import { createTaskProber, toCommandLine } from '../tasks/probe.ts';
import type { TaskSpec } from '../tasks/task-spec.ts';
import { buildNetworkInfos, encodeStatusData, findContainerAddress } from './describe.ts';
import type { ContainerInspect } from './engine.ts';
import { openForwards } from './forward.ts';
import { joinGroupNetwork, leaveGroupNetwork } from './group-network.ts';
import { findJobOutputCopy, findOutputLoss, stopJobOutputCopy } from './job-output.ts';
import { followContainerLogs, type LogSizes } from './logs.ts';
import type { TaskNetwork } from './network.ts';
import { selectTaskNetwork, startTaskContainer } from './task-start.ts';
import type { DockerTask, DockerTools, OpenNetwork, RunningContainer } from './tools.ts';

const maxStopRetryMs = 5000;
/** How long to wait for the rest of a container's output. */
const lastOutputMs = 20_000;
const inspectRetryMs = 1000;

export function createDockerTaskRunner(tools: TaskTools, docker: DockerTools, spec: TaskSpec): TaskRunner {
  const ended = Promise.withResolvers<TaskEnd>();
  const task: DockerTask = {
    tools,
    docker,
    spec,
    name: docker.nameOf(spec.containerId),
    lifetime: new AbortController(),
    onEnd: ended.resolve,
    group: undefined,
  };
  return {
    async start(killed, onStarting) {
      task.group = joinGroupNetwork(docker, spec, false);
      return superviseContainer(task, await startTaskContainer(task, killed, onStarting));
    },
    async resume({ stopped }) {
      task.group = joinGroupNetwork(docker, spec, true);
      return recoverContainer(task, stopped);
    },
    ended: ended.promise,
    kill(graceMs) {
      const stop = () => docker.engine.stop(task.name, Math.ceil(graceMs / 1000));
      retry(stop, { delayMs: 100, maxDelayMs: maxStopRetryMs, signal: task.lifetime.signal }).catch(() => {});
    },
    release(isOver) {
      task.lifetime.abort(new Error('the agent no longer manages the task'));
      if (isOver) stopJobOutputCopy(spec.directory);
      if (isOver && task.group) leaveGroupNetwork(docker, task.group);
    },
  };
}

/**
 * Takes over a container that an earlier agent may have started.
 * @param stopped whether the node was stopped with its tasks
 */
async function recoverContainer(task: DockerTask, stopped: boolean): Promise<StartedTask | undefined> {
  const { docker } = task;
  const container = await findStartedContainer(task).catch(() => undefined);
  if (!container) return undefined;
  const { info, isNetworkLost, groupNetwork } = container;
  if (isNetworkLost) {
    failForLostNetwork(task, info.Id);
    return {};
  }
  const { Running, OOMKilled, ExitCode, StartedAt } = info.State;
  const started = await superviseContainer(task, {
    id: info.Id,
    taskNetwork: selectTaskNetwork(task, groupNetwork),
    groupNetwork,
    sizes: readLogStartSizes(info),
  });
  const cause = stopped ? 'node-stopped' : inferKillCause({ status: ExitCode });
  // A container that has ended gets no checks, which could only fail.
  if (!Running) return { endedBy: OOMKilled ? undefined : cause };
  return { ...started, runningForMs: Math.max(0, docker.clock.now() - Date.parse(StartedAt)) };
}

/**
 * Finds the container that the agent's previous run started, and its group's network. A container that was only created
 * is removed.
 * @throws if the group's network is gone
 */
async function findStartedContainer(
  task: DockerTask,
): Promise<{ info: ContainerInspect; isNetworkLost?: true; groupNetwork?: OpenNetwork | undefined } | undefined> {
  const { docker, lifetime, group, name } = task;
  const info = await retry(() => docker.engine.inspect(name), { delayMs: 100, signal: lifetime.signal });
  if (!info) return undefined;
  if (info.State.Status === 'created') {
    docker.discard(info.Id);
    return undefined;
  }
  if (!info.State.Running) return { info };
  return (await hasStaleNetwork(task, info))
    ? { info, isNetworkLost: true }
    : { info, groupNetwork: await group?.opened };
}

/**
 * A container has permanently lost its network if the container whose namespace it joined has ended or restarted since.
 */
async function hasStaleNetwork({ docker, lifetime }: DockerTask, info: ContainerInspect): Promise<boolean> {
  const holderName = /^container:(.+)/.exec(info.HostConfig.NetworkMode)?.[1];
  if (holderName === undefined) return false;
  const holderInfo = await retryWhileEngineDown(() => docker.engine.inspect(holderName), lifetime.signal);
  const toStartInfo = ({ Id, State }: ContainerInspect) => ({ id: Id, startedAt: State.StartedAt, pid: State.Pid });
  return (
    !holderInfo?.State.Running || hasLostNetwork(toStartInfo(info), toStartInfo(holderInfo), docker.engine.processes)
  );
}

/** The sizes of the sandbox's files before the container wrote anything. */
function readLogStartSizes(info: ContainerInspect): LogSizes {
  const [stdout = 0, stderr = 0] = (info.Config.Labels?.[taskLabels.logStart] ?? '').split(',').map(Number);
  return { stdout: stdout || 0, stderr: stderr || 0 };
}

/** Supervises a started container until it ends: forwards its ports, copies its output, and watches its state. */
async function superviseContainer(task: DockerTask, container: RunningContainer): Promise<StartedTask> {
  const { docker, spec, lifetime, group } = task;
  const { id, taskNetwork, groupNetwork, sizes } = container;
  const { signal } = lifetime;
  const info = await retryWhileEngineDown(() => docker.engine.inspect(id), signal).catch((error) => {
    signal.throwIfAborted();
    logInspectFailure(task, id, error);
    return undefined;
  });
  const check = coalesce(() => checkContainer(task, container, () => void check()));
  const logs = { sandbox: spec.directory, start: sizes, terminal: info?.Config.Tty ?? false, log: docker.log };
  if (!isJobTask(spec.task)) {
    container.output = followContainerLogs(docker.engine, id, { ...logs, budget: spec.outputBytes });
    whenAborted(signal, container.output.stop);
  }
  if (info?.State.Running && taskNetwork.forwards.length > 0 && docker.placement.nodeContainer !== undefined)
    await forwardPorts(task, container, info, () => void check());
  whenAborted(
    signal,
    docker.watch.watch(id, (action) => {
      if (action === 'oom') {
        container.outOfMemory = true;
        noteOutOfMemory(spec.directory);
      }
      void check();
    }),
  );
  // The output usually ends because the container has exited, so check its state then.
  void Promise.resolve(container.output?.quiet ?? findJobOutputCopy(spec.directory)).then(check);
  // The group's network may have been lost during the start.
  if (group)
    whenAborted(group.lost.signal, () => {
      if (!signal.aborted) failForLostNetwork(task, id);
    });
  const reachedAt = groupNetwork?.reachedAt ?? findReachableAddress(info, taskNetwork);
  const nodeAddresses = taskNetwork.network.kind === 'HOST' ? ['127.0.0.1', docker.ip] : [];
  const prober = createTaskProber({
    hosts: reachedAt === undefined ? nodeAddresses : [reachedAt],
    network: docker.network,
    clock: docker.clock,
    run: (command, stop) => docker.engine.exec(id, toCommandLine(command), stop),
  });
  return {
    checks: { prober, environment: {}, directory: spec.directory },
    networkInfos:
      groupNetwork?.infos ??
      (info && !taskNetwork.network.shared
        ? buildNetworkInfos(info, taskNetwork.network, spec.networks, docker.placement)
        : []),
    ...(info && usesDockerContainerizer(spec.task) ? { data: encodeStatusData(info, spec.command) } : {}),
  };
}

function whenAborted(signal: AbortSignal, act: () => void): void {
  if (signal.aborted) act();
  else signal.addEventListener('abort', act, { once: true });
}

function logInspectFailure({ docker }: DockerTask, id: string, error: unknown): void {
  docker.log.warn("a container can't be inspected", { id, error: messageOf(error) });
}

/** The container's address for its node; undefined if it is in the node's own network. */
function findReachableAddress(info: ContainerInspect | undefined, { network }: TaskNetwork): string | undefined {
  return info && !network.shared ? findContainerAddress(info, network.reachedIn) : undefined;
}

/** @throws Error with a message for the task's status; then the container is removed */
async function forwardPorts(
  { docker, lifetime }: DockerTask,
  container: RunningContainer,
  info: ContainerInspect,
  onFailure: () => void,
): Promise<void> {
  const { ip, network, clock } = docker;
  const { taskNetwork, id } = container;
  const hosts = [...new Set([ip, '127.0.0.1'])];
  try {
    const address = findReachableAddress(info, taskNetwork);
    if (address === undefined) throw new Error('the container has no address that its node can reach');
    container.forwarder = await openForwards(taskNetwork.forwards, { hosts, address, network, clock, onFailure });
    whenAborted(lifetime.signal, container.forwarder.close);
  } catch (error) {
    docker.discard(id);
    throw error;
  }
}

/** Checks whether the container has ended, or has another address. */
async function checkContainer(task: DockerTask, container: RunningContainer, checkAgain: () => void): Promise<void> {
  const { docker, lifetime } = task;
  const { signal } = lifetime;
  try {
    const info = await retryWhileEngineDown(() => docker.engine.inspect(container.id), signal);
    if (signal.aborted) return;
    if (!info || (!info.State.Running && !info.State.Restarting))
      return await handleContainerExit(task, container, info);
    container.outOfMemory ||= info.State.OOMKilled;
    // Mesos' memory isolator destroys a container when any of its processes runs out of memory; Docker doesn't.
    if (container.outOfMemory && !usesDockerContainerizer(task.spec.task))
      return await docker.engine.stop(container.id, 0);
    const address = findReachableAddress(info, container.taskNetwork);
    if (address !== undefined) container.forwarder?.retarget(address);
  } catch (error) {
    if (signal.aborted) return;
    logInspectFailure(task, container.id, error);
    whenAborted(signal, docker.clock.after(inspectRetryMs, checkAgain));
  }
}

async function handleContainerExit(
  task: DockerTask,
  container: RunningContainer,
  info: ContainerInspect | undefined,
): Promise<void> {
  const { docker, spec, lifetime, onEnd } = task;
  const { forwarder, output, outOfMemory = false } = container;
  forwarder?.close();
  if (!info) return onEnd({ failure: 'Failed to get exit status of container: somebody else removed it' });
  const { ExitCode: status, OOMKilled, FinishedAt } = info.State;
  // A job's client assumes that the output is complete when the task ends, so wait for the copy however long it takes.
  const outputLoss =
    isJobTask(spec.task) && findOutputLoss(await findJobOutputCopy(spec.directory), Date.parse(FinishedAt));
  const finishOutputAndRetire = async () => {
    const timeoutAbort = new AbortController();
    await Promise.race([output?.finish(), sleep(lastOutputMs, timeoutAbort.signal).catch(() => {})]);
    timeoutAbort.abort();
    if (!lifetime.signal.aborted) docker.retire(info.Id, FinishedAt);
  };
  const settled = finishOutputAndRetire();
  const commandEnd = (usesDockerContainerizer(spec.task) ? undefined : parseSignalStatus(status)) ?? { status };
  // With the Docker containerizer, only a container that ended by SIGKILL (status 137) has failed for lack of memory.
  const exceededMemory = (status === 137 || !usesDockerContainerizer(spec.task)) && (OOMKilled || outOfMemory);
  if (outputLoss && status === 0) onEnd({ failure: `${lostOutputPrefix}${outputLoss}`, settled });
  else onEnd({ commandEnd, outOfMemory: exceededMemory, settled });
  await settled;
}

/** Ends a task whose container has lost its network for good, because the one that held it has ended or restarted. */
function failForLostNetwork({ docker, onEnd }: DockerTask, id: string): void {
  docker.discard(id);
  onEnd({ failure: 'Container lost its network: the container that held it has ended' });
}
