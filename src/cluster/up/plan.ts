// The steps of `up` that replace a cluster's previous plan with the new one.

import { findVolumeOwner } from '#protocols/marathon/persistence-id';
import { trace } from '#support/logging/trace';
import { makePlan } from '../../topology/plan.ts';
import type { OpenCluster } from '../context.ts';
import { createListing, listFound } from '../data/listing.ts';
import { usesOwnMounts } from '../data/own-mounts.ts';
import { listDataIds, mayGetFiles } from '../data/stored-data.ts';
import { createNodeStopRun, stopNodes } from '../nodes/stop-nodes.ts';
import type { PlannedRecord } from '../state/record.ts';
import type { AllocatedCluster } from './allocate.ts';
import { comparePlans, type PlanChanges } from './config-changes.ts';
import type { SignedAliases } from './https-aliases.ts';
import { measureStop, type UpRun } from './run.ts';

/** A cluster with its new plan. */
export interface PlannedCluster extends OpenCluster {
  record: PlannedRecord & { outdatedUnits: readonly string[] };
  /** How the new plan differs from the previous one. */
  changes: PlanChanges;
}

/** Makes the new plan. Units that an interrupted `up` didn't get to restart stay outdated. */
export function planCluster(
  { previous }: UpRun,
  { record, runtime }: AllocatedCluster,
  aliases: Pick<SignedAliases, 'isNew'>,
): PlannedCluster {
  const input = { ...record, usesOwnMounts: usesOwnMounts(record) };
  const plan = makePlan(input);
  // Running nodes get new aliases as a file, so those outdate no unit.
  const network = { ...record.config.network, aliases: previous?.config.network.aliases };
  const changes = comparePlans(
    previous?.plan,
    previous?.plan ? makePlan({ ...input, config: { ...record.config, network } }) : plan,
  );
  // Running tasks don't trust a new authority of the `https://` aliases.
  const untrusting =
    aliases.isNew && previous?.plan ? plan.nodes.flatMap(({ units }) => units.map(({ id }) => id)) : [];
  const outdatedUnits = [...new Set([...(previous?.outdatedUnits ?? []), ...changes.changedUnits, ...untrusting])];
  // What a returning node held when it left is soon out of date.
  const stillRemoved = Object.entries(record.removedNodeVolumes ?? {}).filter(
    ([node]) => !plan.nodes.some(({ name }) => name === node),
  );
  const removedNodeVolumes = stillRemoved.length > 0 ? Object.fromEntries(stillRemoved) : undefined;
  return { record: { ...record, plan, outdatedUnits, removedNodeVolumes }, runtime, changes };
}

/**
 * Stops the nodes that aren't configured any more, and adds what they hold to the record. This must precede `savePlan`,
 * since only the old plan has them.
 */
export async function stopRemovedNodes(
  run: UpRun,
  { record, runtime, changes: { removedNodes } }: PlannedCluster,
): Promise<void> {
  const { progress, signal } = run.context;
  const oldPlan = run.previous?.plan;
  if (!oldPlan || removedNodes.length === 0) return;
  const nodes = oldPlan.nodes.filter(({ name }) => removedNodes.includes(name));
  const { readNodes } = await import('../data/inventory.ts');
  const leaving = await readNodes({ record: { ...record, plan: { ...oldPlan, nodes } }, runtime }, { signal });
  signal.throwIfAborted();
  for (const name of removedNodes) {
    const data = leaving.find(({ node }) => node === name);
    const ids = data ? listDataIds(data, mayGetFiles) : createListing([]);
    if (ids.isKnown) record.removedNodeVolumes = { ...record.removedNodeVolumes, [name]: ids.items };
  }
  const stopRun = createNodeStopRun(run.context, runtime, { ...record, plan: oldPlan });
  await measureStop(run, () => stopNodes(stopRun, nodes));

  const names = removedNodes.join(', ');
  const volumes = leaving.flatMap((data) => listFound(data.volumes));
  const appsWithData = [...new Set(volumes.map(({ id }) => findVolumeOwner(id)))];
  if (appsWithData.length === 0)
    progress.note(`${names} left the cluster; what apps keep there comes back when it is added again`);
  else
    progress.warn(
      `${names} left the cluster with data of ${appsWithData.join(', ')}, which comes back when it is added again`,
    );
}

export async function savePlan({ context }: UpRun, { record }: PlannedCluster): Promise<void> {
  await context.records.write(record);
  trace('planned');
}
