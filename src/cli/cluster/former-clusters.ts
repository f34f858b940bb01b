// A new `name` in devcluster.yml gives the project a new, empty cluster. This tells the user where the data is.

import { basename } from 'node:path';
import { adaptCommands } from '#support/command-lines';
import { DevclusterError } from '#support/errors';
import { fallBackTo } from '#support/ignored-errors';
import { formatShellLine } from '#support/processes/shell-quoting';
import { findOwnerFolder } from '../../cluster/state/checkouts.ts';
import { type ClusterRecord, isPlanned } from '../../cluster/state/record.ts';
import type { Scope } from '../../config/scope.ts';
import { openSnapshotStore } from '../../features/snapshots/store.ts';
import type { CommandContext } from '../table/spec.ts';
import { readRecordIfIntact, toClusterContext } from './open-cluster.ts';

type ScopedContext = CommandContext & { scope: Scope };

/**
 * Finds the other clusters that the configuration file has set up, if `up` is about to create one by the file's name.
 * @param record the record of the cluster that `up` acts on
 */
export async function findFormerClusters(
  context: ScopedContext,
  record: ClusterRecord | undefined,
): Promise<ClusterRecord[]> {
  const { file, projectFolder, cluster, checkout, isClusterNamed } = context.scope;
  const isNew = !record || (record.phase === 'creating' && !record.hasData);
  if (!isNew || file === undefined || checkout.worktree || isClusterNamed || context.env.DEVCLUSTER_NAME) return [];
  const names = await toClusterContext(context).records.names().catch(fallBackTo<string[]>([]));
  const records = await Promise.all(names.map((name) => readRecordIfIntact(context, name)));
  const isFormer = (other: ClusterRecord) =>
    other.name !== cluster &&
    !(other.worktreeOf || other.owner || other.wasTemporary || other.isNameOverridden) &&
    basename(other.configFile ?? '') === basename(file) &&
    findOwnerFolder(other) === projectFolder;
  return records.filter(isPlanned).filter(isFormer);
}

/**
 * Follows `up` even if that has failed: after an app's failure, the next `up` creates no cluster, and so says nothing.
 * If the new cluster doesn't exist, it only warns after a conflict, since a former cluster may have the file's ports.
 */
export async function warnOfFormerClusters(
  context: ScopedContext,
  formerClusters: readonly ClusterRecord[],
  error?: unknown,
): Promise<void> {
  if (formerClusters.length === 0) return;
  const isCreated = !error || (await readRecordIfIntact(context, context.scope.cluster))?.phase === 'up';
  if (!isCreated && !(error instanceof DevclusterError && error.kind === 'conflict')) return;
  for (const former of formerClusters) context.progress.warn(await describeFormerCluster(context, former, isCreated));
}

async function describeFormerCluster(context: ScopedContext, former: ClusterRecord, isCreated: boolean) {
  const { scope, env } = context;
  const { name } = former;
  const store = openSnapshotStore(env, name);
  const snapshot = store.chooseName('renamed-');
  const commands = [
    ...(await listStartCommands(context, former)),
    adaptCommands`devcluster snapshot save ${snapshot} -c ${name}`,
    ...(isCreated ? [] : [adaptCommands`devcluster down --keep-data -c ${name}`, adaptCommands('devcluster up')]),
    adaptCommands`devcluster snapshot restore --file ${formatShellLine([store.pathOf(snapshot)])}`,
  ];
  return [
    `${basename(scope.file!)} has also set up the cluster '${name}', which still has its data. If its apps have persistent volumes, copy them to '${scope.cluster}' with:`,
    ...commands.map((line) => `  ${line}`),
    adaptCommands`\`devcluster down -c ${name}\` stops it, and keeps its data.`,
  ].join('\n');
}

/** Only a running cluster can save a snapshot. After a reboot, the record doesn't show that the nodes are stopped. */
async function listStartCommands(context: CommandContext, { name, phase }: ClusterRecord): Promise<string[]> {
  if (phase === 'kept') return [adaptCommands`devcluster up -c ${name}`];
  const { describeListedCluster } = await import('../../cluster/list.ts');
  const { state } = await describeListedCluster(toClusterContext(context), name);
  return state === 'running' ? [] : [adaptCommands`devcluster start -c ${name}`];
}
