import { existsSync } from 'node:fs';
import { createControlClient, type HostRecord } from '#protocols/devcluster/control';
import { compareProgram, programOfHostRecord } from '../../compatibility/node-programs.ts';
import type { ClusterPlan } from '../../topology/types.ts';
import type { ClusterPaths } from '../paths.ts';
import { listStoppedServices } from '../stopped-services.ts';
import type { UnitStatus } from '../types.ts';
import { ensureSocket } from './control.ts';
import { findHost } from './hosts.ts';
import { readPartitions } from './partitions.ts';

const statusTimeoutMs = 2_000;

/** Gets the state of the plan's units from the operating system and the node hosts. */
export async function inspectUnits(cluster: ClusterPaths, plan: ClusterPlan): Promise<UnitStatus[]> {
  const partitionedNodes = await readPartitions(cluster.partitionsFile);
  return Promise.all(
    plan.nodes.flatMap((node) =>
      node.units.map(async (unit): Promise<UnitStatus> => {
        const { state, record } = await findHost(cluster.node(node.name));
        const isAlive = state === 'running' || state === 'paused';
        const defects = isAlive && !record.starting ? await findDefects(record) : {};
        return {
          id: unit.id,
          node: node.name,
          state,
          ...(record && state !== 'failed' ? { pid: record.pid } : {}),
          ...(isAlive && { other: programOfHostRecord(record) }),
          ...(state === 'running' ? await fetchHostStatus(record) : { stoppedServices: [] }),
          ...defects,
          partitioned: partitionedNodes.has(node.name),
        };
      }),
    ),
  );
}

/** Checks whether a host has lost its socket or its installation. */
async function findDefects(record: HostRecord): Promise<Pick<UnitStatus, 'defect'>> {
  if (!(await ensureSocket(record))) return { defect: 'no-control-socket' };
  return record.program?.some((path) => !existsSync(path)) ? { defect: 'no-installation' } : {};
}

/** If a host doesn't respond, none of its services is known to have stopped. */
async function fetchHostStatus(record: HostRecord): Promise<Pick<UnitStatus, 'stoppedServices' | 'lostMs' | 'other'>> {
  try {
    const status = await createControlClient(record.controlSocket, statusTimeoutMs).status();
    const stoppedServices = listStoppedServices(status.services);
    return { stoppedServices, lostMs: status.lostMs, other: compareProgram(status.build) };
  } catch {
    return { stoppedServices: [] };
  }
}
