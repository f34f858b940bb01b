// Finds out what still runs of a cluster that `down` is about to save.

import { listInstances } from '#protocols/marathon/workload';
import { withDeadline } from '#support/async/deadline';
import { fallBackTo } from '#support/ignored-errors';
import { fetchWorkloads } from '../../../../clients/workloads.ts';
import { createClusterClients } from '../../../../cluster/access/clients.ts';
import type { OpenCluster } from '../../../../cluster/context.ts';
import { findUnsupportedWorkDir } from '../../../../cluster/data/agents/choose.ts';
import { listFound } from '../../../../cluster/data/listing.ts';
import {
  type ClusterData,
  hasDataOutsideNodes,
  listDataIds,
  listNodesWithData,
  mayGetFiles,
} from '../../../../cluster/data/stored-data.ts';
import type { UnitStatus } from '../../../../runtime/types.ts';
import type { ClusterPlan } from '../../../../topology/types.ts';
import type { MarathonState } from './coverage.ts';

export interface ClusterState {
  units: readonly UnitStatus[];
  /** Is undefined if no Marathon responds. */
  marathon: MarathonState | undefined;
  /** Whether an agent with data is down. */
  isPartlyStopped: boolean;
}

/** The timeout is short, since the save also works without Marathon. */
const marathonTimeoutMs = 5000;

export async function fetchClusterState({ record, runtime }: OpenCluster, data: ClusterData): Promise<ClusterState> {
  const { plan, phase } = record;
  const [units, marathon] = await Promise.all([
    phase === 'kept' ? [] : runtime.inspect(plan),
    phase === 'kept' || phase === 'stopped' ? undefined : fetchMarathonState(plan).catch(fallBackTo(undefined)),
  ]);
  const holders = listNodesWithData(data);
  const isDown = ({ state, stoppedServices }: UnitStatus) =>
    state !== 'running' || stoppedServices.some(({ component }) => component === 'mesos-agent');
  const isPartlyStopped = units.some((unit) => holders.includes(unit.node) && isDown(unit));
  return { units, marathon, isPartlyStopped };
}

/** Upstream agents with their own `work_dir` can never be listed. They have no trash, so Marathon knows all of the apps' data. */
export function isFreeOfAppData({ record }: OpenCluster, data: ClusterData, { marathon }: ClusterState): boolean {
  if (!marathon || hasDataOutsideNodes(data) || findUnsupportedWorkDir(record) === undefined) return false;
  if (data.nodes.some((node) => listFound(listDataIds(node, mayGetFiles)).length > 0)) return false;
  return marathon.workloads.flatMap(listInstances).every(({ volumes }) => volumes.length === 0);
}

async function fetchMarathonState(plan: ClusterPlan): Promise<MarathonState> {
  const { marathon } = createClusterClients(plan, marathonTimeoutMs);
  const [workloads, stopTimes] = await withDeadline(
    Promise.all([fetchWorkloads(marathon), marathon.stopTimes()]),
    performance.now() + marathonTimeoutMs,
    () => new Error("Marathon doesn't respond"),
  );
  return { workloads, stopTimes };
}
