import { statSync } from 'node:fs';
import { uptime } from 'node:os';
import type { ClusterPlan } from '../../plan/types.ts';
import type { HostRecord } from '../../protocols/control.ts';
import { findFinalErrorInLog } from '../host-log.ts';
import type { ClusterPaths, NodePaths } from '../paths.ts';
import type { UnitFailure } from '../types.ts';
import { findHost } from './hosts.ts';
import { lastLines } from './log-files.ts';

/** V8 prints a stack trace after a fatal error. */
const readLines = 60;

/** Finds out from their pid files and logs why node hosts have exited. */
export async function inspectFailures(cluster: ClusterPaths, plan: ClusterPlan): Promise<UnitFailure[]> {
  const found = await Promise.all(
    plan.nodes.map(async ({ name }): Promise<UnitFailure[]> => {
      const own = cluster.node(name);
      const { state, record } = await findHost(own);
      if (state === 'failed') return [{ unit: name, restart: 'none', ...(await causeOf(own, record)) }];
      return record?.crash ? [{ unit: name, restart: 'done', cause: 'internal-error', ...record.crash }] : [];
    }),
  );
  return found.flat();
}

async function causeOf(own: NodePaths, record: HostRecord | undefined): Promise<Omit<UnitFailure, 'unit' | 'restart'>> {
  if (record?.end === 'killed') return { cause: 'killed' };
  if (record?.crash && (record.end === 'crashed' || record.starting))
    return { cause: 'internal-error', ...record.crash };
  const logged = findFinalErrorInLog(await lastLines(own.logsDir, 'host', readLines).catch(() => []));
  if (logged) return { cause: 'internal-error', ...logged };
  const startedMs = statSync(own.pidFile, { throwIfNoEntry: false })?.mtimeMs ?? Date.now();
  return { cause: startedMs < Date.now() - uptime() * 1000 ? 'machine-restarted' : 'unknown' };
}
