// Fits the advice for a change that needs `down` to the state of the existing cluster.
import { join } from 'node:path';
import { adaptCommands } from '../../support/command-lines.ts';
import { amendError, type DevclusterError } from '../../support/errors.ts';
import { fallBackTo } from '../../support/ignored-errors.ts';
import { adviseRecreation, type Recreation } from '../../support/recreation-advice.ts';
import { chooseWording } from '../../support/wording.ts';
import type { ClusterContext } from '../context.ts';
import { listFilledVolumes, listRemovedNodeData } from '../data/removed-nodes.ts';
import { readTrashes } from '../data/trash.ts';
import { fetchNodeVolumes } from '../data/volumes.ts';
import { type ClusterRecord, isPlanned } from '../state/record.ts';

const states: Record<ClusterRecord['phase'], NonNullable<Recreation['state']>> = {
  up: 'running',
  stopped: 'stopped',
  kept: 'unstartable',
  creating: 'unstartable',
};

/** @param error its hint names the ways to do without the change */
export async function withRecreationHint(
  context: ClusterContext,
  record: ClusterRecord,
  error: DevclusterError,
): Promise<DevclusterError> {
  const uncovered = await listUncoveredData(context, record).catch(fallBackTo([]));
  const hasVolumes = await detectVolumes(context, record).catch(fallBackTo(undefined));
  const advice = adviseRecreation({
    state: states[record.phase],
    // Following the advice for uncovered data creates volumes.
    hasVolumes: uncovered.length > 0 && !hasVolumes ? undefined : hasVolumes,
    uncovered,
    snapshot: `before-${new Date().toISOString().slice(0, 19).replace(/[-:]/g, '')}Z`,
    up: 'this command again',
  });
  const cli = `${error.hint}\nTo make the change, ${advice}`;
  return amendError(error, { hint: chooseWording({ cli, library: 'Undo that change, or use another name.' }) });
}

async function listUncoveredData(context: ClusterContext, record: ClusterRecord): Promise<string[]> {
  if (!isPlanned(record)) return [];
  const runtime = await context.runtime(record.runtime);
  const trashes = await readTrashes({ plan: record.plan, runtime }, context.signal);
  const hasTrash = trashes.some(({ entries }) => entries.some(({ bytes }) => bytes !== 0));
  return [
    ...(hasTrash
      ? [adaptCommands('the trash. Before you save, bring back what you need with `devcluster trash restore`')]
      : []),
    ...listRemovedNodeData(record, context.records.paths).map(
      ({ node }) =>
        `any data on ${node}, which has left the cluster. To include it, add that node again before you save`,
    ),
  ];
}

/** @returns undefined if a node's volumes can't be listed */
async function detectVolumes(context: ClusterContext, record: ClusterRecord): Promise<boolean | undefined> {
  if (record.phase === 'creating' && !record.hasData) return false;
  if (!isPlanned(record)) return undefined;
  const { plan } = record;
  if (plan.runtime === 'process')
    return plan.nodes.some(
      ({ allocation }) => listFilledVolumes(join(allocation.dataDir, 'mesos-agent'))?.length !== 0,
    );
  if (record.phase !== 'up') return undefined;
  const runtime = await context.runtime(record.runtime);
  const nodes = await fetchNodeVolumes({ plan, runtime }, { signal: context.signal });
  if (nodes.some(({ volumes }) => volumes.length > 0)) return true;
  return nodes.every(({ state }) => state === 'ready') ? false : undefined;
}
