import { existsSync, readdirSync } from 'node:fs';
import { appGraceMs } from '../protocols/graceful-stops.ts';
import { adaptCommands, verbatim } from '../support/command-lines.ts';
import { DevclusterError, valueOr } from '../support/errors.ts';
import { removeAbandonedTickets } from '../support/files/lock.ts';
import { removeTree } from '../support/files/remove-tree.ts';
import { runSteps } from '../support/steps/run-steps.ts';
import type { ClusterContext } from './context.ts';
import { assertInCurrentDaemon, type DaemonMismatch } from './daemon/mismatch.ts';
import { uninstallResolver } from './dns/system-resolver.ts';
import { withClusterLock } from './state/lock.ts';
import { assertOwnStateFolder, type ClusterRecord } from './state/record.ts';
import { removePartialSnapshot } from './state/snapshot-journal.ts';

/** The apps of a temporary cluster get this time in all to exit, so that they can write their coverage. */
const temporaryGraceMs = 2_000;

export interface DownOptions {
  keepData: boolean;
  /** Whether to wait for another command that is changing the cluster. */
  wait: boolean;
  /** Is called once the cluster is locked, to confirm a removal that was decided earlier. */
  onlyIf?: () => Promise<boolean>;
  /** Is called once the cluster is locked, before its data is deleted. It may save the data, or have it kept. */
  beforeDeletingData?: (record: ClusterRecord) => Promise<{ keepData: boolean }>;
  /** Is called after the removal if another Docker daemon has, or may have, parts of the cluster. */
  onLeftBehind?: (mismatch: DaemonMismatch) => void;
  /** Is called after the removal if the record was damaged, and Docker, which may have the data, is unavailable. */
  onDockerSkipped?: (cluster: string) => void;
}

/**
 * Removes a cluster in any state; it isn't an error if there is none.
 * @returns whether there was anything to remove
 * @throws DevclusterError conflict if the cluster is in another Docker daemon
 */
export async function down(context: ClusterContext, name: string, options: DownOptions): Promise<boolean> {
  const { records } = context;
  return withClusterLock(
    records.paths,
    name,
    { command: verbatim('devcluster down'), wait: options.wait, signal: context.signal, freesSpace: true },
    async () => {
      if (options.onlyIf && !(await options.onlyIf())) return false;
      const hasFolder = (await records.names()).includes(name);
      const { record, isDamaged } = await readRecordForRemoval(context, name, options);
      if (!hasFolder && !record) {
        // Parts may still exist, if a process was killed before it wrote a record, or somebody removed the record.
        return removeEverywhere(context, name, options.keepData);
      }
      const mismatch = await assertInCurrentDaemon(context, record);
      const decision = record && !options.keepData ? await options.beforeDeletingData?.(record) : undefined;
      const { keepData } = decision ?? options;
      if (keepData) await assertOwnStateFolder(records.paths);
      const mayBeInDocker = isDamaged && !hasLocalNodes(context, name);
      await runSteps(context.progress, [
        { run: () => uninstallResolver(context, name) },
        {
          title: `Removing the cluster '${name}'`,
          run: () => removeCluster(context, name, record, { ...options, keepData }),
        },
        // An `up` that was killed may have held other locks than the cluster's, such as that of the image.
        { run: () => removeAbandonedTickets(records.paths.locksDir) },
      ]);
      if (mismatch) options.onLeftBehind?.(mismatch);
      if (mayBeInDocker) await reportSkippedDocker(context, name, options);
      // After an earlier `down --keep-data`, only data was left, which doesn't count as a removed cluster.
      return record?.phase !== 'kept';
    },
  );
}

function hasLocalNodes({ records }: ClusterContext, name: string): boolean {
  const paths = records.paths.cluster(name);
  return valueOr(() => readdirSync(paths.nodesDir).some((node) => existsSync(paths.node(node).dataDir)), false);
}

async function reportSkippedDocker(context: ClusterContext, name: string, options: DownOptions): Promise<void> {
  if ((await context.detectDocker({ runtime: 'auto' }))?.available !== false) return;
  context.progress.warn(
    adaptCommands`The record of '${name}' was unreadable, and Docker is unavailable. If the cluster ran in Docker, its containers and data are still there: start Docker, and run \`devcluster down -c ${name}\`.`,
  );
  options.onDockerSkipped?.(name);
}

async function removeCluster(
  context: ClusterContext,
  name: string,
  record: ClusterRecord | undefined,
  options: DownOptions,
): Promise<void> {
  const { records } = context;
  const graceMs = record?.owner && temporaryGraceMs;
  if (record && options.keepData && !record.owner) {
    const { removeKeepingData } = await import('./nodes/stop-nodes.ts');
    await removeKeepingData(context, record);
  } else if (record)
    await (await context.runtime(record.runtime)).remove(name, { keepData: options.keepData, graceMs });
  else await removeEverywhere(context, name, options.keepData);
  await removeTree(records.paths.cluster(name).interceptDir);
  removePartialSnapshot(records.paths, name);
  if (!options.keepData) await records.remove(name);
  else if (record) await records.write({ ...record, phase: 'kept' });
}

/**
 * Without a record, the cluster's runtime is unknown, so the cluster is removed from both runtimes.
 * @returns whether Docker had containers or data to remove
 */
async function removeEverywhere(context: ClusterContext, name: string, keepData: boolean): Promise<boolean> {
  // Without a plan, the tasks' own times are unknown.
  const graceMs = keepData ? appGraceMs : undefined;
  await (await context.runtime('process')).remove(name, { keepData, graceMs });
  const docker = await context.detectDocker({ runtime: 'auto' });
  if (!docker?.available) return false;
  const runtime = await context.runtime('docker');
  const { containers = [], volumes = [] } = (await runtime.daemons?.fetchContent(name)) ?? {};
  await runtime.remove(name, { keepData, graceMs });
  return containers.length > 0 || (volumes.length > 0 && !keepData);
}

/** Removes all clusters of the user. @returns their names */
export async function downAll(context: ClusterContext, options: DownOptions): Promise<string[]> {
  const removed: string[] = [];
  let failure: unknown;
  for (const name of await context.records.names())
    try {
      if (await down(context, name, options)) removed.push(name);
    } catch (error) {
      context.progress.warn(`'${name}' was not removed: ${error instanceof Error ? error.message : String(error)}`);
      failure ??= error;
    }
  if (failure) throw failure;
  return removed;
}

/**
 * Treats an unreadable record as missing, so that it doesn't prevent a removal. With `keepData`, the error is thrown,
 * since kept data needs its record.
 */
async function readRecordForRemoval(
  context: ClusterContext,
  name: string,
  { keepData }: DownOptions,
): Promise<{ record: ClusterRecord | undefined; isDamaged: boolean }> {
  try {
    return { record: await context.records.read(name), isDamaged: false };
  } catch (error) {
    const isUnreadable =
      error instanceof DevclusterError && (error.code === 'RECORD_DAMAGED' || error.code === 'RECORD_TOO_NEW');
    if (isUnreadable && !keepData) return { record: undefined, isDamaged: true };
    throw error;
  }
}
