// If a node was down when an app was removed or scaled down, only Marathon knows that its instance won't run again.

import { fetchWorkloads } from '../../../clients/workloads.ts';
import { createClusterClients } from '../../../cluster/access/clients.ts';
import type { OpenCluster } from '../../../cluster/context.ts';
import { listInstances, type Workload } from '../../../protocols/marathon/workload.ts';
import { fallBackTo } from '../../../support/ignored-errors.ts';
import { countInstances } from '../../app-state/counts.ts';

const marathonTimeoutMs = 2000;

/** @returns those of the persistence ids that no app needs, or none if Marathon can't tell */
export async function findRetiredVolumes({ record }: OpenCluster, ids: readonly string[]): Promise<string[]> {
  if (record.phase !== 'up' || ids.length === 0) return [];
  const { marathon } = createClusterClients(record.plan, marathonTimeoutMs);
  const needed = (await fetchWorkloads(marathon).catch(fallBackTo(undefined)))?.flatMap(listNeededVolumes);
  return needed ? ids.filter((id) => !needed.includes(id)) : [];
}

/** A killed instance starts again only while its app has too few others. */
function listNeededVolumes(workload: Workload): string[] {
  const instances = listInstances(workload);
  const alive = instances.filter(({ tasks }) => tasks.some(({ state }) => state !== 'TASK_KILLED'));
  return (alive.length >= countInstances(workload).desired ? alive : instances).flatMap(({ volumes }) => volumes);
}
