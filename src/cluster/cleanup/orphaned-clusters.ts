import { isDeepStrictEqual } from 'node:util';
import { adaptCommands } from '#support/command-lines';
import { DevclusterError, messageOf } from '#support/errors';
import { fallBackTo } from '#support/ignored-errors';
import type { FoundCluster } from '../../runtime/types.ts';
import type { ClusterContext } from '../context.ts';
import { readLocalNodes } from '../data/inventory.ts';
import { mayHaveOwnMounts } from '../data/own-mounts.ts';
import { createSecretStore } from '../data/secret-store.ts';
import { mayHaveVolumes } from '../data/stored-data.ts';
import { mayHaveUnrecordedData } from '../data/unrecorded-data.ts';
import { down } from '../down.ts';
import { findClusterLockHolder } from '../state/lock.ts';
import { probeOwner } from '../state/owner.ts';
import type { ClusterRecord } from '../state/record.ts';

/** A cluster that nobody uses any more. */
export interface OrphanedCluster {
  name: string;
  /** The reason, as a part of a sentence. */
  why: string;
  /** The kind of volumes that a removal deletes. */
  data: 'none' | 'persistent volumes' | 'Docker volumes';
  /** Tells the cluster from a later one of its name: the id of its record, and the ended job that has started it. */
  identity: { recordId: string | undefined; endedTest: string | undefined };
}

type OrphanReason = Pick<OrphanedCluster, 'why'> & { record?: ClusterRecord; isDamaged?: boolean };

/**
 * Finds the clusters that crashed commands and tests left behind: those that were never ready, whose record is missing
 * or damaged, or whose test has ended. It skips clusters with data that `up` could bring back, and those that a command
 * is changing right now. Of other state folders' clusters, it only finds the temporary ones of ended CI jobs.
 */
export async function findOrphanedClusters(context: ClusterContext): Promise<OrphanedCluster[]> {
  // The runtimes are listed first. A new cluster gets its record before any parts, so it can't look orphaned.
  const found = await findClustersInRuntimes(context);
  for (const { useNote } of found) if (useNote) context.progress.note(useNote);
  const inRuntimes = found.filter(isUnused);
  const namesWithFolder = await context.records.names();
  const orphans = await Promise.all(
    [...new Set([...namesWithFolder, ...inRuntimes.map(({ name }) => name)])].map(async (name) => {
      if ((await findClusterLockHolder(context.records.paths, name)) !== undefined) return [];
      return (await judgeCluster(context, name, inRuntimes, namesWithFolder)) ?? [];
    }),
  );
  return orphans.flat();
}

/** Finds the temporary clusters of CI jobs that have ended, and have taken the clusters' records along. */
export async function findClustersOfEndedJobs(context: ClusterContext): Promise<OrphanedCluster[]> {
  const inRuntimes = (await findClustersInRuntimes(context)).filter(isUnused);
  const namesWithFolder = await context.records.names();
  const candidates = inRuntimes.filter(({ name, endedTest }) => endedTest && !namesWithFolder.includes(name));
  const orphans = await Promise.all(
    candidates.map(({ name }) => judgeCluster(context, name, inRuntimes, namesWithFolder)),
  );
  return orphans.flatMap((orphan) => orphan ?? []);
}

/** @returns undefined unless the cluster is orphaned */
async function judgeCluster(
  context: ClusterContext,
  name: string,
  inRuntimes: readonly FoundCluster[],
  namesWithFolder: readonly string[],
): Promise<OrphanedCluster | undefined> {
  const foundParts = inRuntimes.filter((cluster) => cluster.name === name);
  const hasFolder = namesWithFolder.includes(name);
  if (!hasFolder && foundParts.length === 0) return undefined;
  const reason: OrphanReason | undefined = hasFolder
    ? await findOrphanReason(context, name)
    : { why: `its record is gone, but not ${foundParts.map(({ parts }) => parts).join(', ')}` };
  if (!reason) return undefined;
  const { why, record } = reason;
  const endedTest = foundParts.find((cluster) => cluster.endedTest)?.endedTest;
  // An ended job's cluster says nothing about the data in a folder of the same name.
  const isOfEndedJob = endedTest !== undefined && !hasFolder;
  if (!record?.owner && !isOfEndedJob && (await mayHaveRecoverableData(context, name, record))) {
    context.progress.note(describeRecoverableCluster(name, reason));
    return undefined;
  }
  const data = await findVolumeKind(context, name, foundParts);
  return { name, why, data, identity: { recordId: record?.id, endedTest } };
}

/** `down` removes a damaged record, which would stop `up`. */
function describeRecoverableCluster(name: string, { why, record, isDamaged }: OrphanReason): string {
  return [
    `'${name}' has data, so it is left alone, although ${why}.`,
    isDamaged
      ? adaptCommands`  devcluster down -c ${name}   # keeps the data for the next \`up\``
      : adaptCommands`  devcluster up -c ${name}   # brings it back`,
    record
      ? adaptCommands`  devcluster down -c ${name}   # stops it, and keeps the data`
      : adaptCommands`  devcluster down -c ${name} --delete-data   # deletes it with its data`,
  ].join('\n');
}

/** The nodes of an `up` that didn't finish may have started anyway, and been used since. */
async function mayHaveRecoverableData(
  context: ClusterContext,
  name: string,
  record: ClusterRecord | undefined,
): Promise<boolean> {
  const secrets = createSecretStore(context.records.paths.cluster(name).secretsDir).list();
  const hasSecrets = await secrets.then(({ length }) => length > 0, fallBackTo(true));
  return (
    record?.hasData === true ||
    hasSecrets ||
    (await mayHaveOwnMounts(context, name)) ||
    mayHaveUnrecordedData(context, name)
  );
}

/** Formats a line that says why the cluster would be removed, and what happens to its data. */
export function describeOrphanedCluster({ name, why, data }: OrphanedCluster): string {
  const effects = {
    none: '',
    'persistent volumes': '; its persistent volumes will be deleted',
    'Docker volumes': '; its Docker volumes will be deleted, with any data of its apps',
  };
  return `${name}: ${why}${effects[data]}`;
}

/** @returns false if the cluster is left alone, because another command changed it while the user was prompted */
export async function removeOrphanedCluster(
  context: ClusterContext,
  { name, data, identity }: OrphanedCluster,
): Promise<boolean> {
  let isOrphaned = false;
  // `down` calls this while it holds the lock. The user agreed to one cluster, and to one outcome for its data.
  const onlyIf = async () => {
    const inRuntimes = (await findClustersInRuntimes(context, name)).filter(isUnused);
    const latest = await judgeCluster(context, name, inRuntimes, await context.records.names());
    isOrphaned = latest?.data === data && isDeepStrictEqual(latest.identity, identity);
    return isOrphaned;
  };
  await down(context, name, { keepData: false, wait: false, onlyIf });
  return isOrphaned;
}

/**
 * Lists the clusters of which a runtime has any parts, with or without a record. In Docker, only clusters of this
 * user's state folder count, so other people's containers and those of `generate compose` are never touched.
 */
async function findClustersInRuntimes(context: ClusterContext, name?: string): Promise<FoundCluster[]> {
  const docker = await context.detectDocker();
  const kinds = docker?.available ? (['process', 'docker'] as const) : (['process'] as const);
  const clusters: FoundCluster[] = [];
  for (const kind of kinds) clusters.push(...(await (await context.runtime(kind)).clusters(name)));
  return clusters;
}

const isUnused = ({ mayBeInUse }: FoundCluster): boolean => !mayBeInUse;

async function findOrphanReason(context: ClusterContext, name: string): Promise<OrphanReason | undefined> {
  try {
    const record = await context.records.read(name);
    if (!record) return { why: 'it has a folder, but no record' };
    const { folder } = context.records.paths.cluster(name);
    if (record.owner && (await probeOwner(record.owner, folder)) !== 'alive')
      return { why: 'the test that created it has ended', record };
    return record.phase === 'creating' ? { why: 'its `up` did not finish', record } : undefined;
  } catch (error) {
    if (error instanceof DevclusterError && error.code === 'RECORD_DAMAGED')
      return { why: 'its record is damaged', isDamaged: true };
    // The record of a newer version, or one that can't be read right now, may belong to a cluster that is in use.
    context.progress.warn(`'${name}' is left alone: ${messageOf(error)}`);
    return undefined;
  }
}

async function findVolumeKind(
  context: ClusterContext,
  name: string,
  foundParts: readonly FoundCluster[],
): Promise<OrphanedCluster['data']> {
  if (foundParts.some(({ hasVolumes }) => hasVolumes)) return 'Docker volumes';
  const nodes = await readLocalNodes({ name }, { paths: context.records.paths, signal: context.signal });
  return mayHaveVolumes(nodes) ? 'persistent volumes' : 'none';
}
