// Stops the rest of a partly stopped cluster for a copy. Marathon can't stop the apps, since it may have no quorum.

import type { OpenCluster } from '../../../cluster/context.ts';
import { stopNodes } from '../../../cluster/nodes/stop-nodes.ts';
import type { UnitStatus } from '../../../runtime/types.ts';
import { adaptCommands } from '../../../support/command-lines.ts';
import { messageOf } from '../../../support/errors.ts';
import { runStep } from '../../../support/steps/run-steps.ts';
import type { OperationContext } from '../../context.ts';

/** Selects all units that may have running tasks or none, so that Marathon can't move a task to another node. */
export async function selectUnitsToStop(
  { record, runtime }: OpenCluster,
  nodesWithVolumes: readonly string[],
): Promise<UnitStatus[]> {
  if (record.phase === 'kept') return [];
  const [units, failures = []] = await Promise.all([
    runtime.inspect(record.plan),
    runtime.inspectFailures?.(record.plan),
  ]);
  // Tasks outlive a node host that has crashed.
  const hasCrashed = ({ id, state }: UnitStatus) =>
    state === 'failed' && !failures.some(({ unit, cause }) => unit === id && cause === 'killed');
  const active = units.filter((unit) => unit.state === 'running' || hasCrashed(unit));
  return active.some(({ node }) => nodesWithVolumes.includes(node)) ? active : [];
}

export async function stopUnits(
  { progress }: OperationContext,
  { record: { plan }, runtime }: OpenCluster,
  units: readonly UnitStatus[],
): Promise<void> {
  const nodes = plan.nodes.filter(({ name }) => units.some(({ node }) => node === name));
  if (nodes.length === 0) return;
  const title = `stop ${nodes.map(({ name }) => name).join(', ')}`;
  const run = { runtime, plan, progress, drains: true };
  await runStep(progress, title, () => stopNodes(run, nodes));
}

/** Undoes `stopUnits` after Ctrl-C. It doesn't wait for readiness, which may need the nodes that were down before. */
export async function restartUnits(
  { progress }: OperationContext,
  { record: { plan, config }, runtime }: OpenCluster,
  units: readonly UnitStatus[],
): Promise<void> {
  const running = units.filter(({ state }) => state === 'running');
  if (running.length === 0) return;
  const start = async () => {
    for (const unit of plan.nodes.flatMap((node) => node.units))
      if (running.some(({ id }) => id === unit.id)) await runtime.start(plan, unit);
    await runtime.openPorts?.(plan, { timeoutMs: config.timeouts.up * 1000, signal: new AbortController().signal });
  };
  const names = [...new Set(running.map(({ node }) => node))].join(', ');
  await runStep(progress, `start ${names} again`, start).catch((error: unknown) =>
    progress.warn(adaptCommands`${messageOf(error)}. \`devcluster start\` starts the nodes.`),
  );
}
