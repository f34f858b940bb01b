import { hasService } from '../../plan/services.ts';
import type { ClusterPlan, NodePlan } from '../../plan/types.ts';
import { electedComponents } from '../../protocols/components.ts';
import type { Runtime, UnitStatus } from '../../runtime/types.ts';
import { settleAll } from '../../support/async/promises.ts';
import { runStep } from '../../support/steps/run-steps.ts';
import type { ClusterContext } from '../context.ts';

/** Stops whole nodes with their tasks. */
export async function stopNodes(runtime: Runtime, plan: ClusterPlan, nodes: readonly NodePlan[]): Promise<void> {
  const stopsAllControlNodes = plan.nodes.every((node) => !node.control || nodes.includes(node));
  if (stopsAllControlNodes) await leaveElections(runtime, plan, nodes);
  await settleAll(nodes.map((node) => runtime.stop(plan, node)));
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
 * Stops all nodes if any of them runs the first release, whose nodes can't work together with later ones. The caller
 * must then start all nodes.
 * @returns whether they were stopped
 */
export async function stopIfFirstReleaseRuns(
  { progress }: Pick<ClusterContext, 'progress'>,
  runtime: Runtime,
  plan: ClusterPlan,
  statuses: readonly UnitStatus[],
): Promise<boolean> {
  // `other` is set for a node that runs another build of devcluster.
  if (!statuses.some(({ other }) => other?.age === 'first')) return false;
  progress.note(
    `the nodes of '${plan.name}' run a devcluster that can't work together with this one, so all of them restart, with their apps`,
  );
  await runStep(progress, `Stopping the cluster '${plan.name}'`, () => stopNodes(runtime, plan, plan.nodes));
  return true;
}
