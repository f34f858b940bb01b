import type { Component } from '#protocols/devcluster/components';
import { settleAll } from '#support/async/promises';
import { mayRunIncompatibleNode } from '../../compatibility/node-programs.ts';
import type { Runtime, UnitStatus } from '../../runtime/types.ts';
import type { ClusterPlan, NodePlan, UnitPlan } from '../../topology/types.ts';
import type { ClusterRecord } from '../state/record.ts';
import { startUnits } from './start-units.ts';
import { waitForZooKeeperFailover } from './zookeeper-failover.ts';

/** One action that brings a cluster closer to running as planned. `heal` ends a partition. */
export type StartAction =
  | { kind: 'start'; unit: UnitPlan }
  | { kind: 'resume'; node: NodePlan }
  | { kind: 'heal'; node: NodePlan }
  | { kind: 'start-services'; node: NodePlan; components: readonly Component[] };

/**
 * Lists what must be started, resumed or reconnected on these nodes.
 * @param statuses what the runtime reports for each unit; a unit without a status isn't running
 */
export function findStartActions(nodes: readonly NodePlan[], statuses: readonly UnitStatus[]): StartAction[] {
  const byId = new Map(statuses.map((status) => [status.id, status]));
  const actions: StartAction[] = [];
  for (const node of nodes) {
    const nodeStatuses = node.units.flatMap((unit) => byId.get(unit.id) ?? []);
    if (nodeStatuses.some(({ partitioned }) => partitioned)) actions.push({ kind: 'heal', node });
    if (nodeStatuses.some(({ state }) => state === 'paused')) actions.push({ kind: 'resume', node });
    for (const unit of node.units) {
      const status = byId.get(unit.id);
      if (status?.state !== 'running' && status?.state !== 'paused') actions.push({ kind: 'start', unit });
      else if (status.stoppedServices.length > 0) {
        const components = status.stoppedServices.map(({ component }) => component);
        actions.push({ kind: 'start-services', node, components });
      }
    }
  }
  return actions;
}

/** Ends a node's pause or partition, as soon as that is safe for ZooKeeper. */
export async function endNodeFault(
  runtime: Runtime,
  plan: ClusterPlan,
  { kind, node }: { kind: 'resume' | 'heal'; node: NodePlan },
  signal: AbortSignal,
): Promise<void> {
  await waitForZooKeeperFailover(runtime, plan, node, signal);
  if (kind === 'resume') await runtime.resume(plan, node);
  else await runtime.partition(plan, node, false);
}

/**
 * Resumes paused nodes, and reconnects partitioned ones.
 * @returns the remaining actions, including those for the resumed nodes' stopped services, which a paused node can't
 * report
 */
export async function resumeNodes(
  runtime: Runtime,
  plan: ClusterPlan,
  actions: readonly StartAction[],
  signal: AbortSignal,
): Promise<StartAction[]> {
  await settleAll(
    actions.map(async (action) => {
      if (action.kind === 'resume' || action.kind === 'heal') await endNodeFault(runtime, plan, action, signal);
    }),
  );
  const resumedNodes = actions.flatMap((action) => (action.kind === 'resume' ? action.node : []));
  const actionsAfterResume =
    resumedNodes.length > 0
      ? findStartActions(resumedNodes, await runtime.inspect(plan, { servicesOn: resumedNodes }))
      : [];
  return [
    ...actions.filter(
      (action) => action.kind === 'start' || (action.kind === 'start-services' && !resumedNodes.includes(action.node)),
    ),
    ...actionsAfterResume.filter(({ kind }) => kind === 'start-services'),
  ];
}

/**
 * A paused local host can't report its build. So if it may be incompatible, a command that is about to resume it calls
 * this before it inspects the nodes.
 */
export async function resumeUnknownHosts(
  { record, runtime }: { record: ClusterRecord & { plan: ClusterPlan }; runtime: Runtime },
  nodes: readonly NodePlan[],
  signal: AbortSignal,
): Promise<void> {
  if (runtime.kind !== 'process' || !mayRunIncompatibleNode(record)) return;
  const actions = findStartActions(nodes, await runtime.inspect(record.plan, { servicesOn: [] }));
  const resumptions = actions.filter((action) => action.kind === 'resume');
  await settleAll(resumptions.map((action) => endNodeFault(runtime, record.plan, action, signal)));
}

/** Carries out the actions. Paused and partitioned nodes come back first, since the others may need them. */
export async function runStartActions(
  runtime: Runtime,
  plan: ClusterPlan,
  actions: readonly StartAction[],
  options: { signal: AbortSignal; onBeforeStart?: () => void; onStarted?: (unit: UnitPlan) => void },
): Promise<void> {
  const remainingActions = await resumeNodes(runtime, plan, actions, options.signal);
  options.onBeforeStart?.();
  const units = remainingActions.flatMap((action) => (action.kind === 'start' ? [action.unit] : []));
  await settleAll([
    startUnits(runtime, plan, units, options),
    ...remainingActions.map(async (action) => {
      if (action.kind !== 'start-services') return;
      for (const component of action.components) await runtime.startService(plan, action.node, component);
    }),
  ]);
}
