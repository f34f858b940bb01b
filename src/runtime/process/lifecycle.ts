import { rm } from 'node:fs/promises';
import type { Component } from '#protocols/devcluster/components';
import { ControlError, createControlClient, type HostRecord } from '#protocols/devcluster/control';
import { entryGraceMs, isCatalogSandbox } from '#protocols/devcluster/graceful-stops';
import { writeHostRecord } from '#protocols/devcluster/host-record';
import { writeStopMarker } from '#protocols/mesos/task-processes';
import { settleAll } from '#support/async/promises';
import { adaptCommands } from '#support/command-lines';
import { DevclusterError, valueOr } from '#support/errors';
import { signalProcess } from '#support/processes/process';
import { servicesOf } from '../../topology/services.ts';
import type { ClusterPlan, NodePlan } from '../../topology/types.ts';
import { fileError } from '../allocation/file-error.ts';
import type { ClusterPaths, NodePaths } from '../paths.ts';
import { ensureSocket, requestHost, requireRunningHost, socketMissingError } from './control.ts';
import { findHost, readHostState } from './hosts.ts';
import { listBlockedDestinations, readPartitions, writePartitions } from './partitions.ts';
import { awaitEnd, endTasks, findNodeProcesses, killAll, signalAll } from './processes.ts';

/** A host that doesn't respond for this long is killed. */
const stopTimeoutMs = 10_000;
/** Many timers may become due on the way. */
const advanceTimeoutMs = 60_000;

const namesOf = (plan: ClusterPlan, node: NodePlan) => ({ cluster: plan.name, node: node.name });

/** @param taskGraceMs the time between SIGTERM and SIGKILL for tasks other than catalog entries */
export async function stopNode(nodePaths: NodePaths, agentDir: string, taskGraceMs: number): Promise<void> {
  // The agent stops first, or else its whole host, since the agent would report the end of its tasks as failures.
  if (!(await stopAgent(nodePaths))) await endHost(nodePaths);
  await writeStopMarker(agentDir);
  await settleAll([
    endTasks([nodePaths.dataDir], entryGraceMs, isCatalogSandbox),
    endTasks([nodePaths.dataDir], taskGraceMs, (sandbox) => !isCatalogSandbox(sandbox)),
  ]);
  await endHost(nodePaths);
  await killAll(() => findNodeProcesses(nodePaths));
  await rm(nodePaths.pidFile, { force: true });
}

/** @returns whether the node's host has confirmed that no agent runs */
async function stopAgent(nodePaths: NodePaths): Promise<boolean> {
  const { state, record } = await findHost(nodePaths);
  if (!record || state === 'failed') return false;
  if (state === 'paused') await resumeHost(record, nodePaths);
  if (!(await ensureSocket(record))) return false;
  return createControlClient(record.controlSocket, stopTimeoutMs)
    .act('mesos-agent', 'stop')
    .then(
      () => true,
      // 404 means that the node has no agent.
      (error: unknown) => error instanceof ControlError && error.status === 404,
    );
}

/** Ends a node's host, but not its tasks: the agent of the next host finds them. */
export async function endHost(nodePaths: NodePaths): Promise<void> {
  await endEachHost(nodePaths, async (host, state) => {
    if (state === 'paused') await resumeHost(host, nodePaths);
    signalProcess(host, 'SIGTERM');
    if ((await awaitEnd([host], stopTimeoutMs)).length > 0) await killHost(host);
  });
}

/**
 * Ends a node's host, and its successor too if the host has crashed at that moment.
 * @returns the last host that was running
 */
async function endEachHost(
  nodePaths: NodePaths,
  end: (host: HostRecord, state: 'running' | 'paused') => Promise<void>,
): Promise<HostRecord | undefined> {
  for (let last: HostRecord | undefined; ;) {
    const { state, record } = await findHost(nodePaths);
    if ((state !== 'running' && state !== 'paused') || record.pid === last?.pid) return last;
    await end(record, state);
    last = record;
  }
}

async function killHost(host: HostRecord): Promise<void> {
  signalProcess(host, 'SIGKILL');
  await awaitEnd([host], stopTimeoutMs);
}

export async function killNode(nodePaths: NodePaths): Promise<void> {
  const killedHost = await endEachHost(nodePaths, killHost);
  await killAll(() => findNodeProcesses(nodePaths));
  // Only `status` needs this, so a full disk is no error.
  if (killedHost) valueOr(() => writeHostRecord(nodePaths.pidFile, { ...killedHost, end: 'killed' }), undefined);
}

export async function pauseNode(nodePaths: NodePaths, plan: ClusterPlan, node: NodePlan): Promise<void> {
  const before = readHostState(nodePaths);
  const host = before.state === 'paused' ? before.record : await requireRunningHost(nodePaths, namesOf(plan, node));
  signalProcess(host, 'SIGSTOP');
  // The host is paused and starts no more tasks; the second round finds processes that were forked during the first.
  for (let round = 0; round < 2; round++) signalAll(await findNodeProcesses(nodePaths, host), 'SIGSTOP');
}

export async function resumeNode(nodePaths: NodePaths, plan: ClusterPlan, node: NodePlan): Promise<void> {
  const { state, record } = readHostState(nodePaths);
  if (record && state === 'paused') await resumeHost(record, nodePaths);
  else await requireRunningHost(nodePaths, namesOf(plan, node));
}

/** Resumes tasks first, so that they pass the host's next health checks. */
async function resumeHost(record: HostRecord, paths: NodePaths): Promise<void> {
  signalAll(await findNodeProcesses(paths, record), 'SIGCONT');
  signalProcess(record, 'SIGCONT');
}

/** Cuts a node off from all others, or reconnects it. @throws DevclusterError missing if that isn't possible */
export async function partitionNode(
  cluster: ClusterPaths,
  plan: ClusterPlan,
  node: NodePlan,
  isCutOff: boolean,
): Promise<void> {
  if (isCutOff) assertCanPartition(node);
  await Promise.all(plan.nodes.map(({ name }) => requireSocket(cluster.node(name), name)));
  const partitionedNodes = new Set(await readPartitions(cluster.partitionsFile));
  if (isCutOff) partitionedNodes.add(node.name);
  else partitionedNodes.delete(node.name);
  await writePartitions(cluster.partitionsFile, partitionedNodes).catch((error: unknown) => {
    throw fileError(error, cluster.partitionsFile);
  });
  await Promise.all(
    plan.nodes.map(async (each) => {
      const { state, record } = await findHost(cluster.node(each.name));
      // A stopped host reads the list at its start; a paused one gets this request when it resumes.
      if (state !== 'running' && state !== 'paused') return;
      const destinations = listBlockedDestinations(plan, each, partitionedNodes);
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
async function requireSocket(nodePaths: NodePaths, node: string): Promise<void> {
  const { state, record } = await findHost(nodePaths);
  if ((state !== 'running' && state !== 'paused') || record.starting) return;
  if (!(await ensureSocket(record))) throw socketMissingError(node, record);
}

/** A partition relies on the embedded servers rejecting connections themselves, which upstream programs can't do. */
function assertCanPartition(node: NodePlan): void {
  const upstream = servicesOf(node).find(({ engine }) => engine !== 'embedded');
  if (upstream)
    throw new DevclusterError(
      'missing',
      'PARTITION_NOT_POSSIBLE',
      `${node.name} can't be cut off: it runs the upstream ${upstream.component}, and only the embedded servers support this`,
      {
        hint: adaptCommands`Use 'devcluster node pause ${node.name}', or a cluster with the embedded ${upstream.component}.`,
      },
    );
}

/** Starts or stops one service of a node. @throws DevclusterError notFound, conflict when the node isn't running */
export async function controlService(
  nodePaths: NodePaths,
  plan: ClusterPlan,
  node: NodePlan,
  component: Component,
  action: 'start' | 'stop',
): Promise<void> {
  await requestHost(nodePaths, namesOf(plan, node), (host) =>
    host.act(component, action).catch((error: unknown) => {
      if (error instanceof ControlError && error.status === 404)
        throw new DevclusterError('notFound', 'NO_SUCH_SERVICE', `${node.name} has no service '${component}'`);
      throw error;
    }),
  );
}

/** Advances the clock of a node's apps. */
export async function advanceClock(nodePaths: NodePaths, plan: ClusterPlan, node: NodePlan, ms: number): Promise<void> {
  await requestHost(nodePaths, namesOf(plan, node), (host) => host.advance(ms), {
    timeoutMs: advanceTimeoutMs,
    idempotent: false,
  });
}
