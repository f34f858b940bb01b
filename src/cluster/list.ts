import { messageOf } from '#support/errors';
import type { ClusterContext } from './context.ts';
import { openInspector } from './daemon/mismatch.ts';
import { findConfigFolder, findOwnerFolder } from './state/checkouts.ts';
import { isPlanned } from './state/record.ts';

/** A line of `list`. Its `state` comes from the runtime alone; only `status` probes the services too. */
export interface ListedCluster {
  name: string;
  state: 'running' | 'degraded' | 'stopped' | 'absent' | 'unknown';
  runtime?: string;
  engine?: string;
  nodes?: number;
  createdAt?: string;
  /** The project folder that it belongs to, if any. */
  folder?: string | undefined;
  /** Is set if `down` has kept the cluster. */
  dataKept?: true;
  /** Why the state is unknown. */
  reason?: string;
  /** Says that the cluster is, or may be, in another Docker daemon than the current one. */
  warning?: string | undefined;
}

/** All clusters of the user, sorted by name. Those with nothing left but data are `absent`. */
export async function listClusters(context: ClusterContext): Promise<ListedCluster[]> {
  const names = await context.records.names();
  return Promise.all(names.map((name) => describeListedCluster(context, name)));
}

export async function describeListedCluster(context: ClusterContext, name: string): Promise<ListedCluster> {
  try {
    const record = await context.records.read(name);
    const folder = record && (findOwnerFolder(record) ?? findConfigFolder(record));
    if (record?.phase === 'kept' && !isPlanned(record)) return { name, state: 'absent', folder, dataKept: true };
    if (!isPlanned(record))
      return { name, state: record ? 'degraded' : 'unknown', folder, reason: 'it was never started' };
    const summary = {
      name,
      runtime: record.plan.runtime,
      engine: record.plan.engine,
      nodes: record.plan.nodes.length,
      createdAt: record.createdAt,
      folder,
    };
    if (record.phase === 'kept') return { ...summary, state: 'absent', dataKept: true };
    const { inspector, ...warning } = await openInspector(context, record);
    const units = await inspector.inspect(record.plan);
    const runningCount = units.filter((unit) => unit.state === 'running' && unit.stoppedServices.length === 0).length;
    if (units.every((unit) => unit.state === 'stopped')) return { ...summary, state: 'stopped', ...warning };
    return { ...summary, state: runningCount === units.length ? 'running' : 'degraded', ...warning };
  } catch (error) {
    return { name, state: 'unknown', reason: messageOf(error) };
  }
}
