// Stops whatever may write to a volume, for the last copy of a cluster. Whole nodes stop, since that needs no Marathon,
// and since no task can start then.

import { adaptCommands } from '#support/command-lines';
import { messageOf, valueOr } from '#support/errors';
import { runStep } from '#support/steps/run-steps';
import type { OpenCluster } from '../../../../cluster/context.ts';
import { listAgents } from '../../../../cluster/data/agents/choose.ts';
import { type ClusterData, mayHaveVolumes } from '../../../../cluster/data/stored-data.ts';
import { stopNodes } from '../../../../cluster/nodes/stop-nodes.ts';
import { type Journal, openJournal } from '../../../../cluster/state/snapshot-journal.ts';
import { statePaths } from '../../../../runtime/paths.ts';
import type { UnitStatus } from '../../../../runtime/types.ts';
import type { OperationContext } from '../../../context.ts';
import { createSession, fetchInventory } from '../../../recovery/session.ts';
import { stopApps } from '../../../recovery/stop-and-start-apps.ts';
import { runUndoably } from '../../../recovery/stopped-writers.ts';
import { createClusterDestination } from '../../../targets/destination.ts';
import type { ClusterState } from './cluster-state.ts';

export interface WriterStop {
  context: OperationContext;
  cluster: OpenCluster;
  /** `stopWriters` adds the units before it stops them. */
  stoppedUnits: UnitStatus[];
}

/** Leaders resign only to speed up the next start, which most of these clusters never have. */
const resignTimeoutMs = 500;

export async function stopWriters(save: WriterStop, data: ClusterData, state: ClusterState): Promise<void> {
  const { context, cluster } = save;
  const units = await selectUnitsToStop(cluster, data, state.units);
  if (units.length === 0) return;
  if (state.marathon && !state.isPartlyStopped) await stopUndrainedApps(save);
  context.signal.throwIfAborted();
  save.stoppedUnits.push(...units);
  const nodes = cluster.record.plan.nodes.filter(({ name }) => units.some(({ node }) => node === name));
  const run = { runtime: cluster.runtime, plan: cluster.record.plan, progress: context.progress, drains: true };
  await runStep(context.progress, `stop ${nodes.map(({ name }) => name).join(', ')}`, () =>
    stopNodes(run, nodes, resignTimeoutMs),
  );
}

/** Selects all units that may have running tasks or none, so that Marathon can't move a task to another node. */
async function selectUnitsToStop(
  { record, runtime }: OpenCluster,
  data: ClusterData,
  units: readonly UnitStatus[],
): Promise<UnitStatus[]> {
  const failures = units.some(({ state }) => state === 'failed') ? await runtime.inspectFailures(record.plan) : [];
  // Tasks outlive a node host that has crashed.
  const hasCrashed = ({ id, state }: UnitStatus) =>
    state === 'failed' && !failures.some(({ unit, cause }) => unit === id && cause === 'killed');
  const active = units.filter((unit) => unit.state === 'running' || unit.state === 'paused' || hasCrashed(unit));
  return mayHaveVolumes(data.nodes.filter(({ node }) => active.some((unit) => unit.node === node))) ? active : [];
}

/** Where a node's stop would cut the tasks without a container short, Marathon stops their apps first. */
async function stopUndrainedApps({ context, cluster }: WriterStop): Promise<void> {
  const destination = createClusterDestination(context, cluster);
  const session = createSession(context, destination, { timeoutSeconds: cluster.record.config.timeouts.deployment });
  const hasStoppedApps = (session.journal.read()?.apps.length ?? 0) > 0;
  if (listAgents(destination.cluster).every(({ drainsAllTasks }) => drainsAllTasks) || hasStoppedApps) return;
  const apps = (await fetchInventory(session)).apps.filter(({ definition }) => definition.container?.type !== 'DOCKER');
  const journal: Journal = { command: 'save', apps: [] };
  if (apps.length > 0) await runUndoably(session, journal, () => stopApps(session, journal, apps));
}

/** Undoes `stopWriters` after Ctrl-C. It doesn't wait for readiness, which may need the nodes that were down before. */
export async function restartWriters({ context: { env, progress }, cluster, stoppedUnits }: WriterStop): Promise<void> {
  const {
    record: { plan, config },
    runtime,
  } = cluster;
  const running = stoppedUnits.filter(({ state }) => state !== 'failed');
  const start = async () => {
    for (const unit of plan.nodes.flatMap((node) => node.units))
      if (running.some(({ id }) => id === unit.id)) await runtime.start(plan, unit);
    await runtime.docker?.openPorts(plan, {
      timeoutMs: config.timeouts.up * 1000,
      signal: new AbortController().signal,
    });
  };
  const names = [...new Set(running.map(({ node }) => node))].join(', ');
  if (running.length > 0)
    await runStep(progress, `start ${names} again, with new tasks`, start).catch((error: unknown) =>
      progress.warn(adaptCommands`${messageOf(error)}. \`devcluster start\` starts the nodes.`),
    );
  for (const { id } of valueOr(openJournal(statePaths(env), plan.name).read, undefined)?.apps ?? [])
    progress.warn(adaptCommands`${id} stays stopped until you run \`devcluster start\`.`);
}
