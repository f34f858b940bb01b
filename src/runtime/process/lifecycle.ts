import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { servicesOf } from '../../plan/services.ts';
import type { ClusterPlan, NodePlan } from '../../plan/types.ts';
import type { Component } from '../../protocols/components.ts';
import { ControlError, createControlClient, type HostRecord } from '../../protocols/control.ts';
import { writeHostRecord } from '../../protocols/host-record.ts';
import { noteStop } from '../../protocols/mesos/task-processes.ts';
import { adaptCommands } from '../../support/command-lines.ts';
import { DevclusterError, valueOr } from '../../support/errors.ts';
import { signalProcess } from '../../support/process.ts';
import type { TaggedProcess } from '../../support/process-tree.ts';
import type { ClusterPaths, NodePaths } from '../paths.ts';
import { fileError } from '../places/file-error.ts';
import { ensureSocket, requestHost, runningHost, socketMissing } from './control.ts';
import { findHost, hostState } from './hosts.ts';
import { destinationsCut, readPartitions, writePartitions } from './partitions.ts';
import { awaitEnd, findNodeProcesses, findTasks, killAll, signalAll } from './processes.ts';

/** A host that doesn't respond for this long is killed. */
const stopTimeoutMs = 10_000;
/** Many timers may become due on the way. */
const advanceTimeoutMs = 60_000;

const namesOf = (plan: ClusterPlan, node: NodePlan) => ({ cluster: plan.name, node: node.name });

/** @param taskGraceMs the time between SIGTERM and SIGKILL for tasks */
export async function stopNode(own: NodePaths, taskGraceMs: number): Promise<void> {
  // The agent stops first, or else its whole host, since the agent would report the end of its tasks as failures.
  if (!(await stopAgent(own))) await endHost(own);
  await noteStop(join(own.dataDir, 'mesos-agent'));
  await endTasks([own.dataDir], taskGraceMs);
  await endHost(own);
  await killAll(() => findNodeProcesses(own));
  await rm(own.pidFile, { force: true });
}

/** @returns whether the node's host has confirmed that no agent runs */
async function stopAgent(own: NodePaths): Promise<boolean> {
  const { state, record } = await findHost(own);
  if (!record || state === 'failed') return false;
  if (state === 'paused') await resumeHost(record, own);
  if (!(await ensureSocket(record))) return false;
  return createControlClient(record.controlSocket, stopTimeoutMs)
    .act('mesos-agent', 'stop')
    .then(
      () => true,
      (error: unknown) => error instanceof ControlError && error.status === 404,
    );
}

/** Ends a node's host, but not its tasks: the agent of the next host finds them. */
export async function endHost(own: NodePaths): Promise<void> {
  await endEachHost(own, async (host, state) => {
    if (state === 'paused') await resumeHost(host, own);
    signalProcess(host, 'SIGTERM');
    if ((await awaitEnd([host], stopTimeoutMs)).length > 0) await killHost(host);
  });
}

/**
 * Ends a node's host, and its successor too if the host has crashed at that moment.
 * @returns the last host that was running
 */
async function endEachHost(
  own: NodePaths,
  end: (host: HostRecord, state: 'running' | 'paused') => Promise<void>,
): Promise<HostRecord | undefined> {
  for (let last: HostRecord | undefined; ; ) {
    const { state, record } = await findHost(own);
    if ((state !== 'running' && state !== 'paused') || record.pid === last?.pid) return last;
    await end(record, state);
    last = record;
  }
}

async function killHost(host: HostRecord): Promise<void> {
  signalProcess(host, 'SIGKILL');
  await awaitEnd([host], stopTimeoutMs);
}

export async function killNode(own: NodePaths): Promise<void> {
  const killed = await endEachHost(own, killHost);
  await killAll(() => findNodeProcesses(own));
  // Only `status` needs this, so a full disk is no error.
  if (killed) valueOr(() => writeHostRecord(own.pidFile, { ...killed, end: 'killed' }), undefined);
}

export async function pauseNode(own: NodePaths, plan: ClusterPlan, node: NodePlan): Promise<void> {
  const before = hostState(own);
  const host = before.state === 'paused' ? before.record : await runningHost(own, namesOf(plan, node));
  signalProcess(host, 'SIGSTOP');
  // The host is paused and starts no more tasks; the second round finds processes that were forked during the first.
  for (let round = 0; round < 2; round++) signalAll(await findNodeProcesses(own, host), 'SIGSTOP');
}

export async function resumeNode(own: NodePaths, plan: ClusterPlan, node: NodePlan): Promise<void> {
  const { state, record } = hostState(own);
  if (record && state === 'paused') await resumeHost(record, own);
  else await runningHost(own, namesOf(plan, node));
}

/** Resumes tasks first, so that they pass the host's next health checks. */
async function resumeHost(record: HostRecord, paths: NodePaths): Promise<void> {
  signalAll(await findNodeProcesses(paths, record), 'SIGCONT');
  signalProcess(record, 'SIGCONT');
}

/** Sends SIGTERM to tasks, and SIGKILL after the grace period. */
async function endTasks(dataDirs: readonly string[], graceMs: number): Promise<void> {
  const tasks: TaggedProcess[] = await findTasks(dataDirs);
  if (tasks.length === 0) return;
  signalAll(tasks, 'SIGTERM');
  await awaitEnd(tasks, graceMs);
  await killAll(() => findTasks(dataDirs));
}

/** Cuts a node off from all others, or reconnects it. @throws DevclusterError missing if that isn't possible */
export async function partitionNode(
  cluster: ClusterPaths,
  plan: ClusterPlan,
  node: NodePlan,
  cut: boolean,
): Promise<void> {
  if (cut) refuseToCutPrograms(node);
  await Promise.all(plan.nodes.map(({ name }) => requireSocket(cluster.node(name), name)));
  const partitioned = new Set(await readPartitions(cluster.partitionsFile));
  if (cut) partitioned.add(node.name);
  else partitioned.delete(node.name);
  await writePartitions(cluster.partitionsFile, partitioned).catch((error: unknown) => {
    throw fileError(error, cluster.partitionsFile);
  });
  await Promise.all(
    plan.nodes.map(async (each) => {
      const { state, record } = await findHost(cluster.node(each.name));
      // A stopped host reads the list at its start; a paused one gets this request when it resumes.
      if (state !== 'running' && state !== 'paused') return;
      const destinations = destinationsCut(plan, each, partitioned);
      if (state === 'running')
        await requestHost(cluster.node(each.name), namesOf(plan, each), (host) => host.cut(destinations));
      else
        void createControlClient(record.controlSocket)
          .cut(destinations)
          .catch(() => {});
    }),
  );
}

/**
 * Checks that a running host can be controlled, before a change that all hosts have to make.
 * @throws DevclusterError missing
 */
async function requireSocket(own: NodePaths, node: string): Promise<void> {
  const { state, record } = await findHost(own);
  if ((state !== 'running' && state !== 'paused') || record.starting) return;
  if (!(await ensureSocket(record))) throw socketMissing(node, record);
}

/** A partition relies on the embedded servers rejecting connections themselves, which upstream programs can't do. */
function refuseToCutPrograms(node: NodePlan): void {
  const real = servicesOf(node).find(({ engine }) => engine !== 'embedded');
  if (real)
    throw new DevclusterError(
      'missing',
      'PARTITION_NOT_POSSIBLE',
      `${node.name} can't be cut off: it runs the upstream ${real.component}, and only the embedded servers support this`,
      {
        hint: adaptCommands`Use 'devcluster node pause ${node.name}', or a cluster with the embedded ${real.component}.`,
      },
    );
}

/** Starts or stops one service of a node. @throws DevclusterError notFound, conflict when the node isn't running */
export async function controlService(
  own: NodePaths,
  plan: ClusterPlan,
  node: NodePlan,
  component: Component,
  action: 'start' | 'stop',
): Promise<void> {
  await requestHost(own, namesOf(plan, node), (host) =>
    host.act(component, action).catch((error: unknown) => {
      if (error instanceof ControlError && error.status === 404)
        throw new DevclusterError('notFound', 'NO_SUCH_SERVICE', `${node.name} has no service '${component}'`);
      throw error;
    }),
  );
}

/** Advances the clock of a node's apps. */
export async function advanceClock(own: NodePaths, plan: ClusterPlan, node: NodePlan, ms: number): Promise<void> {
  await requestHost(own, namesOf(plan, node), (host) => host.advance(ms), {
    timeoutMs: advanceTimeoutMs,
    idempotent: false,
  });
}
