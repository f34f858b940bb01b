/**
 * Runs a task as a container. If the engine is down, this waits for it: containers keep running, and are checked when it
 * is back. Sources: src/slave/containerizer/docker.cpp, src/docker/executor.cpp and src/launcher/default_executor.cpp of
 * Apache Mesos, and recorded updates.
 */
import { isJobTask, lostOutputPrefix } from '../../../protocols/budgets.ts';
import { taskLabels } from '../../../protocols/docker-labels.ts';
import { hasLostNetwork } from '../../../protocols/docker-network.ts';
import { endBySignal } from '../../../protocols/mesos/task-record.ts';
import { coalesce } from '../../../support/coalesce.ts';
import { messageOf } from '../../../support/errors.ts';
import { retry, sleep } from '../../../support/retry.ts';
import { withResolvers } from '../../../support/settle.ts';
import { whileAway } from '../../docker-engine.ts';
import { isDockers } from '../tasks/infos.ts';
import { causeWhileAway, type Started, type TaskBody, type TaskEnd } from '../tasks/lifecycle.ts';
import type { TaskTools } from '../tasks/prepare.ts';
import { commandLine, createProber } from '../tasks/probe.ts';
import type { TaskSpec } from '../tasks/task-spec.ts';
import { addressIn, networkInfosOf, statusData } from './describe.ts';
import type { ContainerInspect } from './engine.ts';
import { openForwards } from './forward.ts';
import { enterGroup, leaveGroup } from './group-network.ts';
import { findOutputLoss } from './job-output.ts';
import { followLogs, type LogSizes } from './logs.ts';
import type { TaskNetwork } from './network.ts';
import { networkOfTask, startContainer } from './task-start.ts';
import type { DockerTask, DockerTools, OpenNetwork, RunningContainer } from './tools.ts';

const stopAgainMs = 5000;
/** How long to wait for the rest of a container's output. */
const lastOutputMs = 20_000;
const lookAgainMs = 1000;

export function dockerTask(tools: TaskTools, docker: DockerTools, spec: TaskSpec): TaskBody {
  const ended = withResolvers<TaskEnd>();
  const task: DockerTask = {
    tools,
    docker,
    spec,
    name: docker.nameOf(spec.containerId),
    life: new AbortController(),
    onEnd: ended.resolve,
    group: undefined,
  };
  return {
    async start(killed, onPrepared) {
      task.group = enterGroup(docker, spec, false);
      return follow(task, await startContainer(task, killed, onPrepared));
    },
    async resume({ stopped }) {
      task.group = enterGroup(docker, spec, true);
      return resume(task, stopped);
    },
    ended: ended.promise,
    kill(graceMs) {
      const stop = () => docker.engine.stop(task.name, Math.ceil(graceMs / 1000));
      retry(stop, { delayMs: 100, maxDelayMs: stopAgainMs, signal: task.life.signal }).catch(() => {});
    },
    release(isOver) {
      task.life.abort(new Error('the agent no longer manages the task'));
      if (isOver && task.group) leaveGroup(docker, task.group);
    },
  };
}

/**
 * Takes over a container that an earlier agent may have started.
 * @param stopped whether the node was stopped with its tasks
 */
async function resume(task: DockerTask, stopped: boolean): Promise<Started | undefined> {
  const { docker } = task;
  const found = await find(task).catch(() => undefined);
  if (!found) return undefined;
  const { info, isLost, joined } = found;
  if (isLost) {
    cutOff(task, info.Id);
    return {};
  }
  const { Running, OOMKilled, ExitCode, StartedAt } = info.State;
  const started = await follow(task, { id: info.Id, at: networkOfTask(task, joined), joined, sizes: startOf(info) });
  const cause = stopped ? 'node-stopped' : causeWhileAway({ status: ExitCode });
  // A container that has ended gets no checks, which could only fail.
  if (!Running) return { endedBy: OOMKilled ? undefined : cause };
  return { ...started, runningForMs: Math.max(0, docker.clock.now() - Date.parse(StartedAt)) };
}

/**
 * Finds the container that the agent's previous run started, and its group's network. A container that was only created
 * is removed.
 * @throws if the group's network is gone
 */
async function find(
  task: DockerTask,
): Promise<{ info: ContainerInspect; isLost?: true; joined?: OpenNetwork | undefined } | undefined> {
  const { docker, life, group, name } = task;
  const info = await retry(() => docker.engine.inspect(name), { delayMs: 100, signal: life.signal });
  if (!info) return undefined;
  if (info.State.Status === 'created') {
    docker.discard(info.Id);
    return undefined;
  }
  if (!info.State.Running) return { info };
  return (await isStale(task, info)) ? { info, isLost: true } : { info, joined: await group?.opened };
}

/**
 * A container has permanently lost its network if the container whose namespace it joined has ended or restarted since.
 */
async function isStale({ docker, life }: DockerTask, info: ContainerInspect): Promise<boolean> {
  const holder = /^container:(.+)/.exec(info.HostConfig.NetworkMode)?.[1];
  if (holder === undefined) return false;
  const held = await whileAway(() => docker.engine.inspect(holder), life.signal);
  const started = ({ Id, State }: ContainerInspect) => ({ id: Id, startedAt: State.StartedAt, pid: State.Pid });
  return !held?.State.Running || hasLostNetwork(started(info), started(held), docker.engine.processes);
}

/** The sizes of the sandbox's files before the container wrote anything. */
function startOf(info: ContainerInspect): LogSizes {
  const [stdout = 0, stderr = 0] = (info.Config.Labels?.[taskLabels.logStart] ?? '').split(',').map(Number);
  return { stdout: stdout || 0, stderr: stderr || 0 };
}

/** Supervises a started container until it ends: forwards its ports, copies its output, and watches its state. */
async function follow(task: DockerTask, container: RunningContainer): Promise<Started> {
  const { docker, spec, life, group } = task;
  const { id, at, joined, sizes } = container;
  const { signal } = life;
  const info = await whileAway(() => docker.engine.inspect(id), signal).catch((error) => {
    signal.throwIfAborted();
    noteSilence(task, id, error);
    return undefined;
  });
  const look = coalesce(() => lookAt(task, container, () => void look()));
  const logs = { sandbox: spec.directory, start: sizes, terminal: info?.Config.Tty ?? false, log: docker.log };
  if (!isJobTask(spec.task)) {
    container.output = followLogs(docker.engine, id, { ...logs, budget: spec.outputBytes });
    whenAborted(signal, container.output.stop);
  }
  if (info?.State.Running && at.forwards.length > 0 && docker.placement.nodeContainer !== undefined)
    await forward(task, container, info, () => void look());
  whenAborted(
    signal,
    docker.watch.watch(id, (action) => {
      if (action === 'oom') container.outOfMemory = true;
      void look();
    }),
  );
  void Promise.resolve(container.output?.quiet ?? container.jobOutput).then(look);
  // The group's network may have been lost during the start.
  if (group)
    whenAborted(group.lost.signal, () => {
      if (!signal.aborted) cutOff(task, id);
    });
  const reachedAt = joined?.reachedAt ?? reachable(info, at);
  const atNode = at.network.kind === 'HOST' ? ['127.0.0.1', docker.ip] : [];
  const prober = createProber({
    hosts: reachedAt === undefined ? atNode : [reachedAt],
    network: docker.network,
    clock: docker.clock,
    run: (command, stop) => docker.engine.exec(id, commandLine(command), stop),
  });
  return {
    checks: { prober, environment: {}, directory: spec.directory },
    networkInfos: joined?.infos ?? (info && !at.network.shared ? networkInfosOf(info, at.network, spec.networks) : []),
    ...(info && isDockers(spec.task) ? { data: statusData(info, spec.command) } : {}),
  };
}

function whenAborted(signal: AbortSignal, act: () => void): void {
  if (signal.aborted) act();
  else signal.addEventListener('abort', act, { once: true });
}

function noteSilence({ docker }: DockerTask, id: string, error: unknown): void {
  docker.log.warn("a container can't be inspected", { id, error: messageOf(error) });
}

/** The container's address for its node; undefined if it is in the node's own network. */
function reachable(info: ContainerInspect | undefined, { network }: TaskNetwork): string | undefined {
  return info && !network.shared ? addressIn(info, network.reachedIn) : undefined;
}

/** @throws Error with a message for the task's status; then the container is removed */
async function forward(
  { docker, life }: DockerTask,
  container: RunningContainer,
  info: ContainerInspect,
  onFailure: () => void,
): Promise<void> {
  const { ip, network, clock } = docker;
  const { at, id } = container;
  const hosts = [...new Set([ip, '127.0.0.1'])];
  try {
    const address = reachable(info, at);
    if (address === undefined) throw new Error('the container has no address that its node can reach');
    container.forwarder = await openForwards(at.forwards, { hosts, address, network, clock, onFailure });
    whenAborted(life.signal, container.forwarder.close);
  } catch (error) {
    docker.discard(id);
    throw error;
  }
}

/** Checks whether the container has ended, or has another address. */
async function lookAt(task: DockerTask, container: RunningContainer, again: () => void): Promise<void> {
  const { docker, life } = task;
  const { signal } = life;
  try {
    const info = await whileAway(() => docker.engine.inspect(container.id), signal);
    if (signal.aborted) return;
    if (!info || (!info.State.Running && !info.State.Restarting)) return await end(task, container, info);
    container.outOfMemory ||= info.State.OOMKilled;
    // Mesos' memory isolator destroys a container when any of its processes runs out of memory; Docker doesn't.
    if (container.outOfMemory && !isDockers(task.spec.task)) return await docker.engine.stop(container.id, 0);
    const address = reachable(info, container.at);
    if (address !== undefined) container.forwarder?.retarget(address);
  } catch (error) {
    if (signal.aborted) return;
    noteSilence(task, container.id, error);
    whenAborted(signal, docker.clock.after(lookAgainMs, again));
  }
}

async function end(task: DockerTask, container: RunningContainer, info: ContainerInspect | undefined): Promise<void> {
  const { docker, spec, life, onEnd } = task;
  const { forwarder, output, outOfMemory = false } = container;
  forwarder?.close();
  if (!info) return onEnd({ failure: 'Failed to get exit status of container: somebody else removed it' });
  const { ExitCode: status, OOMKilled, FinishedAt } = info.State;
  // A job's client assumes that the output is complete when the task ends, so wait for the copy however long it takes.
  const loss = isJobTask(spec.task) && findOutputLoss(await container.jobOutput, Date.parse(FinishedAt));
  const settle = async () => {
    const inTime = new AbortController();
    await Promise.race([output?.finish(), sleep(lastOutputMs, inTime.signal).catch(() => {})]);
    inTime.abort();
    if (!life.signal.aborted) docker.retire(info);
  };
  const settled = settle();
  const how = (isDockers(spec.task) ? undefined : endBySignal(status)) ?? { status };
  // With the Docker containerizer, only a container that ended by SIGKILL (status 137) has failed for lack of memory.
  const exceededMemory = (status === 137 || !isDockers(spec.task)) && (OOMKilled || outOfMemory);
  if (loss && status === 0) onEnd({ failure: `${lostOutputPrefix}${loss}`, settled });
  else onEnd({ how, outOfMemory: exceededMemory, settled });
  await settled;
}

/** Ends a task whose container has lost its network for good, because the one that held it has ended or restarted. */
function cutOff({ docker, onEnd }: DockerTask, id: string): void {
  docker.discard(id);
  onEnd({ failure: 'Container lost its network: the container that held it has ended' });
}
