import { existsSync, readFileSync } from 'node:fs';
import { compareProgram, programOfUnitFile } from '../../migrations/node-programs.ts';
import type { ClusterPlan } from '../../plan/types.ts';
import { createControlClient, type HostRecord } from '../../protocols/control.ts';
import { valueOr } from '../../support/errors.ts';
import type { ClusterPaths, NodePaths } from '../paths.ts';
import { listStoppedServices } from '../stopped-services.ts';
import type { UnitStatus } from '../types.ts';
import { ensureSocket } from './control.ts';
import { findHost } from './hosts.ts';
import { readPartitions } from './partitions.ts';

const statusTimeoutMs = 2_000;

/** Gets the state of the plan's units from the operating system and the node hosts. */
export async function inspectUnits(cluster: ClusterPaths, plan: ClusterPlan): Promise<UnitStatus[]> {
  const partitioned = await readPartitions(cluster.partitionsFile);
  return Promise.all(
    plan.nodes.flatMap((node) =>
      node.units.map(async (unit): Promise<UnitStatus> => {
        const own = cluster.node(node.name);
        const { state, record } = await findHost(own);
        const isAlive = state === 'running' || state === 'paused';
        const defects = isAlive && !record.starting ? await findDefects(own, record) : {};
        return {
          id: unit.id,
          node: node.name,
          state,
          ...(record && state !== 'failed' ? { pid: record.pid } : {}),
          ...(state === 'running' ? await fetchHostStatus(record) : { stoppedServices: [] }),
          ...defects,
          partitioned: partitioned.has(node.name),
        };
      }),
    ),
  );
}

/**
 * Checks whether a host has lost its socket or its installation. Without the socket, only the unit file shows whether
 * the host can work with hosts of this version.
 */
async function findDefects(own: NodePaths, record: HostRecord): Promise<Pick<UnitStatus, 'defect' | 'other'>> {
  if (await ensureSocket(record))
    return record.program?.some((path) => !existsSync(path)) ? { defect: 'no-installation' } : {};
  const other = valueOr(() => programOfUnitFile(JSON.parse(readFileSync(own.unitFile, 'utf8'))), undefined);
  return { defect: 'no-control-socket', other };
}

/** If a host doesn't respond, none of its services is known to have stopped. */
async function fetchHostStatus(record: HostRecord): Promise<Pick<UnitStatus, 'stoppedServices' | 'lostMs' | 'other'>> {
  try {
    const status = await createControlClient(record.controlSocket, statusTimeoutMs).status();
    const stoppedServices = listStoppedServices(status.services);
    // Hosts of the first release report less.
    const other = status.lostMs === undefined ? { age: 'first' as const } : compareProgram(status.build);
    return { stoppedServices, lostMs: status.lostMs, other };
  } catch {
    return { stoppedServices: [] };
  }
}
