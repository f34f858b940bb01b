import type { ClusterPlan, NodePlan, UnitPlan } from '../plan/types.ts';
import type { Component } from '../protocols/components.ts';
import type { Runtime, UnitStatus } from '../runtime/types.ts';
import { settleAll } from '../support/settle.ts';
import { startUnits } from './start-units.ts';

/** One action that brings a cluster closer to running as planned. `heal` ends a partition. */
export type Work =
  | { kind: 'start'; unit: UnitPlan }
  | { kind: 'resume'; node: NodePlan }
  | { kind: 'heal'; node: NodePlan }
  | { kind: 'start-services'; node: NodePlan; components: readonly Component[] };

/**
 * Lists what must be started, resumed or reconnected on these nodes.
 * @param statuses what the runtime reports for each unit; a unit without a status isn't running
 */
export function findWork(nodes: readonly NodePlan[], statuses: readonly UnitStatus[]): Work[] {
  const byId = new Map(statuses.map((status) => [status.id, status]));
  const work: Work[] = [];
  for (const node of nodes) {
    const own = node.units.flatMap((unit) => byId.get(unit.id) ?? []);
    if (own.some(({ partitioned }) => partitioned)) work.push({ kind: 'heal', node });
    if (own.some(({ state }) => state === 'paused')) work.push({ kind: 'resume', node });
    for (const unit of node.units) {
      const status = byId.get(unit.id);
      if (status?.state !== 'running' && status?.state !== 'paused') work.push({ kind: 'start', unit });
      else if (status.stoppedServices.length > 0) {
        const components = status.stoppedServices.map(({ component }) => component);
        work.push({ kind: 'start-services', node, components });
      }
    }
  }
  return work;
}

/**
 * Resumes paused nodes, and reconnects partitioned ones.
 * @returns the remaining actions. They include the stopped services of the resumed nodes, which these couldn't report
 * while they were paused.
 */
export async function resumeNodes(runtime: Runtime, plan: ClusterPlan, work: readonly Work[]): Promise<Work[]> {
  await settleAll(
    work.map(async (item) => {
      if (item.kind === 'resume') await runtime.resume(plan, item.node);
      if (item.kind === 'heal') await runtime.partition(plan, item.node, false);
    }),
  );
  const resumed = work.flatMap((item) => (item.kind === 'resume' ? item.node : []));
  const found = resumed.length > 0 ? findWork(resumed, await runtime.inspect(plan, { servicesOn: resumed })) : [];
  return [
    ...work.filter((item) => item.kind === 'start' || (item.kind === 'start-services' && !resumed.includes(item.node))),
    ...found.filter(({ kind }) => kind === 'start-services'),
  ];
}

/** Carries out the actions. Paused and partitioned nodes come back first, since the others may need them. */
export async function doWork(
  runtime: Runtime,
  plan: ClusterPlan,
  work: readonly Work[],
  options: { signal: AbortSignal; onAsked?: () => void; onStarted?: (unit: UnitPlan) => void },
): Promise<void> {
  const rest = await resumeNodes(runtime, plan, work);
  options.onAsked?.();
  const units = rest.flatMap((item) => (item.kind === 'start' ? [item.unit] : []));
  await settleAll([
    startUnits(runtime, plan, units, options),
    ...rest.map(async (item) => {
      if (item.kind !== 'start-services') return;
      for (const component of item.components) await runtime.startService(plan, item.node, component);
    }),
  ]);
}
