// Every orderly stop of a node passes through this file, which first gives the node's tasks their time.

import { electedComponents } from '#protocols/devcluster/components';
import { nodeStopGraceMs } from '#protocols/devcluster/graceful-stops';
import { settlesWithin } from '#support/async/deadline';
import { settleAll } from '#support/async/promises';
import { DevclusterError, messageOf } from '#support/errors';
import type { Progress } from '#support/logging/progress';
import { runStep } from '#support/steps/run-steps';
import { describeIncompatibleNodes, runsIncompatibleNode } from '../../compatibility/node-programs.ts';
import type { Runtime, UnitStatus } from '../../runtime/types.ts';
import { hasService, nodeOf } from '../../topology/services.ts';
import type { ClusterPlan, NodePlan, UnitPlan } from '../../topology/types.ts';
import type { ClusterContext } from '../context.ts';
import { chooseAgent, listAgents } from '../data/agents/choose.ts';
import { hostTimeoutMs } from '../data/agents/stop-tasks.ts';
import type { Agent } from '../data/agents/types.ts';
import type { ClusterRecord } from '../state/record.ts';

/** What it takes to stop the nodes of a cluster. */
interface NodeStopRun {
  runtime: Runtime;
  plan: ClusterPlan;
  progress: Progress;
  /** Whether tasks with a volume get their time. Tests do without, since a test runner's hook may have only 10 s. */
  drains: boolean;
}

/** In Docker, an upstream Marathon and then an upstream master each have 20 s to stop. */
const upstreamResignTimeoutMs = 45_000;

/** Only a temporary cluster has an owner. */
export function createNodeStopRun(
  { progress, stopsQuickly }: ClusterContext,
  runtime: Runtime,
  { plan, owner }: Pick<ClusterRecord, 'owner'> & { plan: ClusterPlan },
): NodeStopRun {
  return { runtime, plan, progress, drains: !owner && !stopsQuickly };
}

/** Stops whole nodes with their tasks. */
export async function stopNodes(run: NodeStopRun, nodes: readonly NodePlan[]): Promise<void> {
  const { runtime, plan } = run;
  const stopsAllControlNodes = plan.nodes.every((node) => !node.control || nodes.includes(node));
  const resignTimeoutMs = selectResignTimeoutMs(nodes);
  const electionsLeft = stopsAllControlNodes && settlesWithin(leaveElections(runtime, plan, nodes), resignTimeoutMs);
  const stopNode = async (node: NodePlan) => {
    const [shouldDrain] = await Promise.all([needsDrain(run, node, { orMayHang: true }), electionsLeft]);
    const isHung = shouldDrain && (await drainNode(run, node)).isHung;
    // Docker would give the host over a minute for tasks that have ended already. Other units still stop in order.
    if (isHung && runtime.kind === 'docker' && node.units.length === 1) await runtime.kill(plan, node);
    await runtime.stop(plan, node);
  };
  await settleAll(nodes.map(stopNode));
}

const hasAgent = ({ services }: UnitPlan) => services.some(({ component }) => component === 'mesos-agent');

async function needsDrain(run: NodeStopRun, node: NodePlan, options?: { orMayHang: boolean }): Promise<boolean> {
  return run.drains && ((await chooseAgent(run, node)?.needsDrain(options)) ?? false);
}

/**
 * A failure only causes a warning, so that a broken node can still be stopped.
 * @throws DevclusterError missing if Docker is gone
 */
async function drainNode(
  run: NodeStopRun,
  node: NodePlan,
  { keepsContainers = false } = {},
): Promise<{ isHung: boolean }> {
  const { progress } = run;
  try {
    return (await chooseAgent(run, node)?.drain({ progress, keepsContainers })) ?? { isHung: false };
  } catch (error) {
    if (error instanceof DevclusterError && error.code === 'NO_DOCKER') throw error;
    progress.warn(`The tasks of ${node.name} may be killed before they have written their data: ${messageOf(error)}`);
    return { isHung: false };
  }
}

function selectResignTimeoutMs(nodes: readonly NodePlan[]): number {
  const hasUpstream = nodes.some((node) => electedComponents.some((component) => hasService(node, component, 'mesos')));
  return hasUpstream ? upstreamResignTimeoutMs : hostTimeoutMs;
}

/** Stops a unit for its restart. Local tasks outlive their node host, but in Docker tasks end with their agent's container. */
export async function stopUnit(run: NodeStopRun, unit: UnitPlan): Promise<void> {
  const { runtime, plan } = run;
  const node = nodeOf(plan, unit);
  const endsTasks = runtime.kind === 'docker' && hasAgent(unit);
  if (endsTasks && (await needsDrain(run, node)))
    await drainNode(run, node, { keepsContainers: node.units.length > 1 });
  await runtime.stop(plan, node, unit);
}

/** Removes a cluster except for its data. If a task uses a volume, all tasks stop in order first. */
export async function removeKeepingData(context: ClusterContext, record: ClusterRecord): Promise<void> {
  const { name, plan, phase } = record;
  const runtime = await context.runtime(record.runtime);
  const wasDrained =
    plan && phase !== 'kept' && (await drainCluster(createNodeStopRun(context, runtime, { ...record, plan })));
  // Processes that couldn't be traced to a task still get SIGTERM, as in `stop`.
  await runtime.remove(name, { keepData: true, plan, ...(wasDrained && { graceMs: nodeStopGraceMs }) });
}

/**
 * Unlike `stopNodes`, this leaves the node hosts running, since the removal that follows kills them anyway.
 * @returns whether tasks were stopped
 */
async function drainCluster(run: NodeStopRun): Promise<boolean> {
  const { runtime, plan } = run;
  if (!(await Promise.all(plan.nodes.map((node) => needsDrain(run, node)))).includes(true)) return false;
  // Marathon would replace the tasks that end.
  await settlesWithin(leaveElections(runtime, plan, plan.nodes), hostTimeoutMs);
  const endTasks = async ({ node, drainsAllTasks }: Agent) => {
    await drainNode(run, node);
    // A container that can't be stopped is still removed by force.
    if (!drainsAllTasks) await runtime.stop(plan, node).catch(() => {});
  };
  await settleAll(listAgents(run).map(endTasks));
  return true;
}

/**
 * Stops the masters and Marathons while ZooKeeper still runs, so that they resign. Otherwise, after the next start,
 * their old sessions would have to expire before a new leader could be elected.
 */
async function leaveElections(runtime: Runtime, plan: ClusterPlan, nodes: readonly NodePlan[]): Promise<void> {
  const units = await runtime.inspect(plan, { servicesOn: [] });
  const runningNodes = new Set(units.filter(({ state }) => state === 'running').map(({ node }) => node));
  await Promise.allSettled(
    nodes
      .filter((node) => node.control && runningNodes.has(node.name))
      .map(async (node) => {
        for (const component of electedComponents.toReversed())
          if (hasService(node, component)) await runtime.stopService(plan, node, component);
      }),
  );
}

/**
 * Stops all nodes if any of them can't work together with the nodes of this build. The caller must then start all nodes.
 * @returns whether they were stopped
 */
export async function stopIfIncompatible(run: NodeStopRun, statuses: readonly UnitStatus[]): Promise<boolean> {
  const { plan, progress } = run;
  if (!runsIncompatibleNode(statuses)) return false;
  progress.note(`${describeIncompatibleNodes(plan.name)}, so all of them restart, with their apps`);
  await runStep(progress, `Stopping the cluster '${plan.name}'`, () => stopNodes(run, plan.nodes));
  return true;
}
