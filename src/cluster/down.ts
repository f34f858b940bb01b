import { existsSync, readdirSync } from 'node:fs';
import { appGraceMs } from '#protocols/devcluster/graceful-stops';
import { adaptCommands, verbatim } from '#support/command-lines';
import { DevclusterError, valueOr } from '#support/errors';
import { removeAbandonedTickets } from '#support/files/lock';
import { removeTree } from '#support/files/remove-tree';
import { runSteps } from '#support/steps/run-steps';
import { endEntryForwarder } from '../runtime/entry-forwarder.ts';
import { type ClusterContext, connectToCluster } from './context.ts';
import { assertInCurrentDaemon, type DaemonMismatch, findDaemonMismatch } from './daemon/mismatch.ts';
import { uninstallResolver } from './dns/system-resolver.ts';
import { loadDockerFeatures } from './docker-features.ts';
import { withClusterLock } from './state/lock.ts';
import { assertOwnStateFolder, type ClusterRecord, isPlanned } from './state/record.ts';
import { removePartialSnapshot } from './state/snapshot-journal.ts';

/** The apps of a temporary cluster get this time in all to exit, so that they can write their coverage. */
const temporaryGraceMs = 2_000;

export interface DownOptions {
  keepData: boolean;
  /** Whether to wait for another command that is changing the cluster. */
  wait: boolean;
  /** Whether the user has named the cluster for deletion, so that it needn't be provably this state folder's. */
  isNamed?: boolean;
  /** Is called once the cluster is locked, to confirm a removal that was decided earlier. */
  onlyIf?: () => Promise<boolean>;
  /** Is called once the cluster is locked, before anything is removed. Its result takes the place of `keepData`. */
  prepareRemoval?: (record: ClusterRecord | undefined) => Promise<{ keepData: boolean }>;
  /** Is called after the removal if another Docker daemon has, or may have, parts of the cluster. */
  onLeftBehind?: (mismatch: DaemonMismatch) => void;
  /** Is called if Docker's cluster of this name stays, since it is or may be somebody else's. */
  onLeftToOtherOwner?: () => void;
  /** Is called after the removal if the record was damaged, and Docker, which may have the data, is unavailable. */
  onDockerSkipped?: (cluster: string) => void;
}

/**
 * Removes a cluster in any state; it isn't an error if there is none.
 * @returns whether there was anything to remove
 * @throws DevclusterError conflict if the cluster is in another Docker daemon
 */
export async function down(context: ClusterContext, name: string, options: DownOptions): Promise<boolean> {
  const lock = { command: verbatim('devcluster down'), wait: options.wait, signal: context.signal, freesSpace: true };
  return withClusterLock(context.records.paths, name, lock, async () => {
    if (options.onlyIf && !(await options.onlyIf())) return false;
    return removeLockedCluster(context, name, options);
  });
}

async function removeLockedCluster(context: ClusterContext, name: string, options: DownOptions): Promise<boolean> {
  const { records } = context;
  const hasFolder = (await records.names()).includes(name);
  const { record, isDamaged } = await readRecordForRemoval(context, name, options);
  // Parts may still exist, if a process was killed before it wrote a record, or somebody removed the record.
  if (!hasFolder && !record) {
    const keepData = await decideKeepData(context, record, options);
    return removeEverywhere(context, name, { ...options, keepData });
  }
  const mismatch = await assertInCurrentDaemon(context, record);
  if (record?.runtime === 'docker' && (await isLeftToOtherOwner(context, name, options))) {
    // The runtime then only removes what this state folder has. The plan would lead the caller to the other owner's nodes.
    if (!(await decideKeepData(context, record.owner && record, options)))
      await removeCluster(context, name, record, options);
    return false;
  }
  const keepData = await decideKeepData(context, record, options);
  if (keepData) await assertOwnStateFolder(records.paths);
  const mayBeInDocker = !record && !hasLocalNodes(context, name);
  const isLeftInDocker = mayBeInDocker && (await describeOtherOwner(context, name, options)) !== undefined;
  await runSteps(context.progress, [
    { run: () => uninstallResolver(context, name) },
    {
      title: `Removing the cluster '${name}'`,
      run: () => removeCluster(context, name, record, { ...options, keepData }),
    },
    // An `up` that was killed may have held other locks than the cluster's, such as that of the image.
    { run: () => removeAbandonedTickets(records.paths.locksDir) },
  ]);
  // A damaged record would make `up` refuse the kept data.
  if (keepData && isDamaged) await records.removeFile(name);
  if (mismatch) options.onLeftBehind?.(mismatch);
  if (isDamaged && mayBeInDocker) await reportSkippedDocker(context, name, options);
  // After an earlier `down`, only data was left, which doesn't count as a removed cluster.
  return record?.phase !== 'kept' && !isLeftInDocker;
}

/**
 * Whether the `down` of 0.15.0 or earlier was killed while it deleted data that it had saved, so that only its snapshot is
 * whole. Another Docker daemon may have other data.
 */
export async function isSavedForRemoval(context: ClusterContext, record: ClusterRecord | undefined): Promise<boolean> {
  return record?.isSavedForRemoval === true && !(await findDaemonMismatch(context, record));
}

/** Reads a cluster's record, after finishing a removal that was killed once its data was saved. The caller holds the lock. */
export async function readRecordAfterRemoval(
  context: ClusterContext,
  name: string,
): Promise<ClusterRecord | undefined> {
  const record = await context.records.read(name);
  if (!(await isSavedForRemoval(context, record))) return record;
  await removeLockedCluster(context, name, { keepData: false, wait: false });
  return undefined;
}

async function decideKeepData(
  context: ClusterContext,
  record: ClusterRecord | undefined,
  options: DownOptions,
): Promise<boolean> {
  const { keepData } = (await options.prepareRemoval?.(record)) ?? options;
  // Stopping the apps in order needs the cluster's ports.
  if (options.keepData && isPlanned(record)) await connectToCluster(context, record);
  return keepData;
}

/** Whether Docker's cluster of this name is or may be somebody else's. The user is told of that. */
async function isLeftToOtherOwner(context: ClusterContext, name: string, options: DownOptions): Promise<boolean> {
  const note = await describeOtherOwner(context, name, options);
  if (!note) return false;
  context.progress.note(note);
  options.onLeftToOtherOwner?.();
  return true;
}

async function describeOtherOwner(
  context: ClusterContext,
  name: string,
  { isNamed = false }: DownOptions,
): Promise<string | undefined> {
  if ((await context.detectDocker())?.available === false) return undefined;
  return (await loadDockerFeatures(context)).daemons.describeOtherOwner(name, isNamed);
}

function hasLocalNodes({ records }: ClusterContext, name: string): boolean {
  const paths = records.paths.cluster(name);
  return valueOr(() => readdirSync(paths.nodesDir).some((node) => existsSync(paths.node(node).dataDir)), false);
}

async function reportSkippedDocker(context: ClusterContext, name: string, options: DownOptions): Promise<void> {
  if ((await context.detectDocker())?.available !== false) return;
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
  // This comes first, since the runtime may delete the file that names the process.
  await endEntryForwarder(records.paths, name);
  const graceMs = record?.owner && temporaryGraceMs;
  if (record && options.keepData && !record.owner) {
    const { removeKeepingData } = await import('./nodes/stop-nodes.ts');
    await removeKeepingData(context, record);
  } else if (record)
    await (await context.runtime(record.runtime)).remove(name, {
      keepData: options.keepData,
      graceMs,
      isNamed: options.isNamed,
    });
  else await removeEverywhere(context, name, options);
  await removeTree(records.paths.cluster(name).interceptDir);
  removePartialSnapshot(records.paths, name);
  if (!options.keepData) await records.remove(name);
  else if (record) await records.write({ ...record, phase: 'kept' });
}

/**
 * Without a record, the cluster's runtime is unknown, so the cluster is removed from both runtimes.
 * @returns whether Docker had containers or data to remove
 */
async function removeEverywhere(context: ClusterContext, name: string, options: DownOptions): Promise<boolean> {
  const { keepData } = options;
  // Without a plan, the tasks' own times are unknown.
  const graceMs = keepData ? appGraceMs : undefined;
  // Docker comes first, since the local removal deletes the file that proves whose Docker's cluster is.
  const wasInDocker = await removeFromDocker(context, name, { ...options, graceMs });
  await (await context.runtime('process')).remove(name, { keepData, graceMs });
  return wasInDocker;
}

async function removeFromDocker(
  context: ClusterContext,
  name: string,
  { graceMs, ...options }: DownOptions & { graceMs: number | undefined },
): Promise<boolean> {
  const { keepData, isNamed } = options;
  const docker = await context.detectDocker();
  if (!docker?.available || (await isLeftToOtherOwner(context, name, options))) return false;
  const runtime = await context.runtime('docker');
  const { containers, volumes } = await (await loadDockerFeatures(context)).daemons.fetchContent(name);
  await runtime.remove(name, { keepData, graceMs, isNamed });
  return containers.length > 0 || (volumes.length > 0 && !keepData);
}

/**
 * Treats a damaged record as missing, so that it doesn't prevent a removal. With `keepData`, the error is thrown, since
 * the cluster would lose its addresses and settings unasked. Only a newer release knows what its cluster consists of.
 */
async function readRecordForRemoval(
  context: ClusterContext,
  name: string,
  { keepData }: DownOptions,
): Promise<{ record: ClusterRecord | undefined; isDamaged: boolean }> {
  try {
    return { record: await context.records.read(name), isDamaged: false };
  } catch (error) {
    const isDamaged = error instanceof DevclusterError && error.code === 'RECORD_DAMAGED';
    if (isDamaged && !keepData) return { record: undefined, isDamaged };
    throw error;
  }
}
