// Finds out whether a plain `down` can save the data, and whether it must read the nodes' disks for that.

import type { OpenCluster } from '../../cluster/context.ts';
import { hasStoppedServices } from '../../cluster/nodes/stopped-services.ts';
import { runsUpstream } from '../../topology/services.ts';
import type { OperationContext } from '../context.ts';
import { describeOwners } from '../trash/stored-data.ts';
import { type Prediction, predictSave } from './before-down.ts';
import { readDiskInventory, withDisks } from './internal/disk-inventory.ts';
import { describeGaps, firstLineOf } from './internal/rescue.ts';

interface UndoPrediction {
  prediction: Prediction;
  /** Describes the data, if the disks have shown all of it. */
  data?: string[];
}

/** It changes nothing. @throws only if the command is interrupted */
export async function predictUndo(context: OperationContext, cluster: OpenCluster): Promise<UndoPrediction> {
  try {
    const canReadDisks = !runsUpstream(cluster.record.plan, 'mesos-agent');
    const downNodes = await listDownNodes(cluster);
    if (downNodes.length > 0 && canReadDisks) return await predictFromDisks(context, cluster, downNodes);
    const prediction = await predictSave(context, cluster);
    if (prediction.kind !== 'impossible') return { prediction };
    if (downNodes.length > 0)
      return { prediction: { kind: 'impossible', reason: 'Upstream agents must run to copy their volumes' } };
    return canReadDisks && (await hasStoppedServices(cluster))
      ? await predictFromDisks(context, cluster, [])
      : { prediction };
  } catch (error) {
    context.signal.throwIfAborted();
    return { prediction: { kind: 'impossible', reason: firstLineOf(error) } };
  }
}

async function listDownNodes({ record: { plan, phase }, runtime }: OpenCluster): Promise<string[]> {
  if (phase === 'kept') return plan.nodes.map(({ name }) => name);
  const units = await runtime.inspect(plan, { servicesOn: [] });
  return units.filter(({ state }) => state !== 'running').map(({ node }) => node);
}

/** @param downNodes is empty if the servers have already failed to list the data */
async function predictFromDisks(
  context: OperationContext,
  cluster: OpenCluster,
  downNodes: readonly string[],
): Promise<UndoPrediction> {
  const { volumes, removals, gaps } = await withDisks(context, cluster, (disks) =>
    readDiskInventory(context, cluster, disks),
  );
  const used = volumes.filter(({ hasFiles, node }) => hasFiles || !downNodes.includes(node));
  const data = describeOwners({ volumes: used.map(({ app }) => app), trash: removals.map(({ app }) => app) });
  const described = gaps.length === 0 && { data };
  if (data.length === 0)
    return {
      ...described,
      prediction: described ? { kind: 'unneeded' } : { kind: 'impossible', reason: describeGaps(gaps) },
    };
  const needsDownNode = [...volumes, ...removals.flatMap(({ entries }) => entries)].some(({ node }) =>
    downNodes.includes(node),
  );
  const live = needsDownNode || downNodes.length === 0 ? undefined : await predictSave(context, cluster);
  return { ...described, prediction: live?.kind === 'possible' ? live : { kind: 'possible', gaps, readsDisks: true } };
}
