// The commands that change an existing cluster without changing its configuration: `stop`, `start`, `restart`, and the
// node faults. Each holds the cluster's lock.

import { settleAll } from '#support/async/promises';
import { adaptCommands, verbatim } from '#support/command-lines';
import { DevclusterError } from '#support/errors';
import { runStep } from '#support/steps/run-steps';
import { createIncompatibleNodesError, hasIncompatiblePlan } from '../compatibility/node-programs.ts';
import { endEntryForwarder } from '../runtime/entry-forwarder.ts';
import type { UnitStatus } from '../runtime/types.ts';
import type { NodePlan } from '../topology/types.ts';
import { type ClusterContext, type OpenCluster, openCluster } from './context.ts';
import { assertInCurrentDaemon, type DaemonMismatch } from './daemon/mismatch.ts';
import { assertNoOtherJob } from './daemon/other-job.ts';
import { findNode, findParts } from './nodes/parts.ts';
import { repairMissingParts } from './nodes/repair.ts';
import { endNodeFault, findStartActions, resumeUnknownHosts, runStartActions } from './nodes/start-actions.ts';
import { createNodeStopRun, stopIfIncompatible, stopNodes } from './nodes/stop-nodes.ts';
import { buildWaitOptions, startAndWait } from './readiness/wait.ts';
import { withClusterLock } from './state/lock.ts';
import { assertOwnStateFolder, type PlannedRecord } from './state/record.ts';
import { assertRouterIsPlanned } from './up/isolation.ts';

export interface LifecycleOptions {
  /** A node, `node/component` or a component; default: the whole cluster. */
  part?: string | undefined;
  timeoutSeconds?: number | undefined;
  /** Whether to wait for another command that is changing the cluster. */
  wait: boolean;
}

export interface LifecycleResult extends OpenCluster {
  seconds: number;
  /** How much of that time a restart took to stop, which counts towards no timeout. */
  stopSeconds?: number;
}

/** Stops a cluster, a node or a service; data and apps are kept. */
export function stop(context: ClusterContext, name: string, options: LifecycleOptions): Promise<LifecycleResult> {
  return changeCluster(context, { name, command: 'stop', wait: options.wait }, async (cluster) => {
    await stopParts(context, cluster, options);
    if (options.part === undefined) await endEntryForwarder(context.records.paths, name);
    return withPhase(cluster.record, 'stopped', options);
  });
}

/** Starts what was stopped or has failed, and waits until it is ready. */
export function start(context: ClusterContext, name: string, options: LifecycleOptions): Promise<LifecycleResult> {
  return changeCluster(context, { name, command: 'start', wait: options.wait }, async (storedCluster, mismatch) => {
    assertPlanIsUsable(storedCluster.record);
    const cluster = await repairMissingParts(context, storedCluster, mismatch);
    await resumeUnknownHosts(cluster, listWholeNodes(findParts(cluster.record.plan, options.part)), context.signal);
    const statuses = await inspectToStart(cluster, options);
    const effectiveOptions = await widenIfIncompatible(context, cluster, statuses, options);
    const wereAllStopped = effectiveOptions !== options;
    await startParts(context, cluster, effectiveOptions, wereAllStopped ? undefined : statuses);
    return withPhase(cluster.record, 'up', options);
  });
}

export async function restart(
  context: ClusterContext,
  name: string,
  options: LifecycleOptions,
): Promise<LifecycleResult> {
  let stopSeconds = 0;
  const change = { name, command: 'restart', wait: options.wait };
  const result = await changeCluster(context, change, async (storedCluster, mismatch) => {
    assertPlanIsUsable(storedCluster.record);
    const cluster = await repairMissingParts(context, storedCluster, mismatch);
    const statuses = await cluster.runtime.inspect(cluster.record.plan, { servicesOn: [] });
    const effectiveOptions = await widenIfIncompatible(context, cluster, statuses, options);
    const wereAllStopped = effectiveOptions !== options;
    await healNodes(context, cluster, statuses, effectiveOptions);
    try {
      const stopStartedMs = performance.now();
      if (!wereAllStopped) await stopParts(context, cluster, options);
      stopSeconds = (performance.now() - stopStartedMs) / 1000;
      await startParts(context, cluster, effectiveOptions);
    } catch (error) {
      if (context.signal.aborted)
        context.progress.warn(adaptCommands('interrupted: `devcluster start` starts what is stopped now'));
      throw error;
    }
    return withPhase(cluster.record, 'up', options);
  });
  return { ...result, stopSeconds };
}

/** Only `up` makes a new plan. @throws DevclusterError if the stored one must not be started */
function assertPlanIsUsable(record: PlannedRecord): void {
  assertRouterIsPlanned(record);
  if (hasIncompatiblePlan(record.plan)) throw createIncompatibleNodesError(record.name);
}

/**
 * If an incompatible node runs, this stops all nodes, and returns new options for the whole cluster. Otherwise it returns
 * the same `options` object, which is how callers tell the two cases apart.
 */
async function widenIfIncompatible(
  context: ClusterContext,
  { record, runtime }: OpenCluster,
  statuses: readonly UnitStatus[],
  options: LifecycleOptions,
): Promise<LifecycleOptions> {
  const wereStopped = await stopIfIncompatible(createNodeStopRun(context, runtime, record), statuses);
  return wereStopped ? { ...options, part: undefined } : options;
}

/** Ends the partitions of the selected nodes, since a partitioned node would never get ready after its restart. */
async function healNodes(
  { signal }: ClusterContext,
  { record: { plan }, runtime }: OpenCluster,
  statuses: readonly UnitStatus[],
  { part }: LifecycleOptions,
): Promise<void> {
  const partitionedNodes = new Set(statuses.flatMap(({ node, partitioned }) => (partitioned ? node : [])));
  const nodes = new Set(findParts(plan, part).map(({ node }) => node));
  await settleAll(
    [...nodes]
      .filter(({ name }) => partitionedNodes.has(name))
      .map((node) => endNodeFault(runtime, plan, { kind: 'heal', node }, signal)),
  );
}

/** The record's phase only changes when the command applies to the whole cluster. */
function withPhase(record: PlannedRecord, phase: PlannedRecord['phase'], { part }: LifecycleOptions): PlannedRecord {
  return part === undefined ? { ...record, phase } : record;
}

export type Fault = 'kill' | 'pause' | 'resume' | 'partition' | 'heal';

/** Makes a node fail on purpose, or ends the failure. */
export function applyNodeFault(
  context: ClusterContext,
  name: string,
  fault: Fault,
  nodeName: string,
  options: LifecycleOptions,
): Promise<LifecycleResult> {
  return changeCluster(context, { name, command: `node ${fault}`, wait: options.wait }, async ({ record, runtime }) => {
    const { plan } = record;
    const node = findNode(plan, nodeName);
    if (fault === 'resume' || fault === 'heal')
      await endNodeFault(runtime, plan, { kind: fault, node }, context.signal);
    else if (fault === 'partition') await runtime.partition(plan, node, true);
    else await runtime[fault](plan, node);
    return record;
  });
}

/** Runs `work` while the cluster is locked, and stores the record that `work` returns if it is a new one. */
async function changeCluster(
  context: ClusterContext,
  { name, command, wait }: { name: string; command: string; wait: boolean },
  work: (cluster: OpenCluster, mismatch: DaemonMismatch | undefined) => Promise<PlannedRecord>,
): Promise<LifecycleResult> {
  await assertOwnStateFolder(context.records.paths);
  const lock = {
    command: verbatim`devcluster ${command}`,
    wait,
    signal: context.signal,
    freesSpace: command === 'stop',
  };
  return withClusterLock(context.records.paths, name, lock, async () => {
    const startedMs = performance.now();
    const cluster = await openCluster(context, name, { allowsIncompatibleNodes: true });
    const mismatch = await assertInCurrentDaemon(context, cluster.record);
    await assertNoOtherJob(context, cluster.record);
    const newRecord = await work(cluster, mismatch);
    const seconds = Math.round(performance.now() - startedMs) / 1000;
    if (newRecord !== cluster.record) await context.records.write(newRecord);
    return { record: newRecord, runtime: cluster.runtime, seconds };
  });
}

async function stopParts(
  context: ClusterContext,
  { record, runtime }: OpenCluster,
  { part }: LifecycleOptions,
): Promise<void> {
  const { plan } = record;
  const parts = findParts(plan, part);
  await runStep(context.progress, `Stopping ${part ?? `the cluster '${plan.name}'`}`, async () => {
    await settleAll([
      stopNodes(createNodeStopRun(context, runtime, record), listWholeNodes(parts)),
      ...parts.map(async ({ node, component }) => {
        if (component) await runtime.stopService(plan, node, component);
      }),
    ]);
  });
}

/** Fetches the units' state. The slow query for stopped services is only made for nodes that are started as a whole. */
function inspectToStart({ record: { plan }, runtime }: OpenCluster, { part }: LifecycleOptions): Promise<UnitStatus[]> {
  return runtime.inspect(plan, { servicesOn: listWholeNodes(findParts(plan, part)) });
}

function listWholeNodes(parts: ReturnType<typeof findParts>): NodePlan[] {
  return parts.flatMap(({ node, component }) => (component ? [] : node));
}

/**
 * Starts the selected nodes or services, and waits until they are ready.
 * @param knownStatuses the units' current state, if the caller has it; fetching it takes seconds if a node hangs
 */
async function startParts(
  context: ClusterContext,
  { record, runtime }: OpenCluster,
  options: LifecycleOptions,
  knownStatuses?: readonly UnitStatus[],
): Promise<void> {
  const { plan } = record;
  const parts = findParts(plan, options.part);
  const components = parts.flatMap(({ component }) => component ?? []);
  const statuses = knownStatuses ?? (await inspectToStart({ record, runtime }, options));
  for (const { node, component } of parts) {
    const pausedUnit = statuses.find((status) => status.node === node.name && status.state === 'paused');
    if (pausedUnit && component) throw pausedError(node);
  }
  await startAndWait(
    {
      ...buildWaitOptions(context, { record, runtime }, options.timeoutSeconds),
      nodes: parts.map(({ node }) => node),
      only: components.length > 0 ? components : undefined,
    },
    async (limitedRuntime) => {
      const wholeNodes = listWholeNodes(parts);
      await settleAll([
        runStartActions(limitedRuntime, plan, findStartActions(wholeNodes, statuses), { signal: context.signal }),
        ...parts.map(async ({ node, component }) => {
          if (component) await limitedRuntime.startService(plan, node, component);
        }),
      ]);
    },
  );
}

function pausedError(node: NodePlan): DevclusterError {
  return new DevclusterError('conflict', 'NODE_PAUSED', `${node.name} is paused`, {
    hint: adaptCommands`Run \`devcluster node resume ${node.name}\` first.`,
  });
}
