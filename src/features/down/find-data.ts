// Finds what a cluster has that `up` can't make again. What can't be read counts as data.

import { messageOf } from '#support/errors';
import { type ClusterContext, connectToCluster } from '../../cluster/context.ts';
import { findDaemonMismatch } from '../../cluster/daemon/mismatch.ts';
import type { StoredVolume } from '../../cluster/data/agents/types.ts';
import { readDataToDelete } from '../../cluster/data/inventory.ts';
import { mayHaveOwnMounts } from '../../cluster/data/own-mounts.ts';
import {
  hasDataOutsideNodes,
  mayGetFiles,
  mayHaveFiles,
  mayHaveTrash,
  mayHaveVolumes,
} from '../../cluster/data/stored-data.ts';
import { mayHaveUnrecordedData } from '../../cluster/data/unrecorded-data.ts';
import { isSavedForRemoval } from '../../cluster/down.ts';
import { type ClusterRecord, isPlanned, type PlannedRecord } from '../../cluster/state/record.ts';
import { openSecretStore } from '../secrets/cluster-secrets.ts';
import { listUnsourcedSecrets, type SecretSources } from '../secrets/configured.ts';

/** Reads the secrets' sources in today's configuration file, which the next `up` will use. */
export type ReadSecretSources = () => Promise<SecretSources | undefined>;

/** `mounts` are a worktree's own host folders and Docker volumes. `unknown` is whatever couldn't be read. */
export type DataKind = 'volumes' | 'trash' | 'mounts' | 'unknown';

export interface FoundData {
  kinds: DataKind[];
  /** The secrets whose values no source has. */
  secrets: string[];
}

export const hasData = ({ kinds, secrets }: FoundData): boolean => kinds.length + secrets.length > 0;

/** It never throws. The caller holds the cluster's lock. */
export async function findData(
  context: ClusterContext,
  { name, readSecretSources }: { name: string; readSecretSources?: ReadSecretSources | undefined },
  record: ClusterRecord | undefined,
): Promise<FoundData> {
  try {
    if (await isSavedForRemoval(context, record)) return { kinds: [], secrets: [] };
    const [kinds, hasMounts, secrets] = await Promise.all([
      findNodeData(context, name, record),
      mayHaveOwnMounts(context, name),
      findUnsourcedSecrets(context, name, record, readSecretSources),
    ]);
    return { kinds: hasMounts ? [...kinds, 'mounts'] : kinds, secrets };
  } catch (error) {
    if (!context.signal.aborted) context.progress.warn(`The data of '${name}' can't be read: ${messageOf(error)}`);
    return { kinds: ['unknown'], secrets: [] };
  }
}

async function findNodeData(
  context: ClusterContext,
  name: string,
  record: ClusterRecord | undefined,
): Promise<DataKind[]> {
  if (!isPlanned(record)) return (await mayHaveUnrecordedData(context, name)) ? ['unknown'] : [];
  if (await findDaemonMismatch(context, record)) return ['unknown'];
  const { records, signal } = context;
  const data = await readDataToDelete(await connectToCluster(context, record), { paths: records.paths, signal });
  if (data.nodes.some(({ volumes, trash }) => !volumes.isKnown || !trash.isKnown)) return ['unknown'];
  const hasVolumes = mayHaveVolumes(data.nodes, (volume) => countsAsData(record, volume)) || hasDataOutsideNodes(data);
  return [...(hasVolumes ? (['volumes'] as const) : []), ...(mayHaveTrash(data.nodes) ? (['trash'] as const) : [])];
}

/** If binds miss the volumes, an app with an image has its files where they can't be read. */
function countsAsData({ phase, allocation }: PlannedRecord, volume: StoredVolume): boolean {
  if (allocation.bindsMissVolumes) return true;
  return phase === 'stopped' || phase === 'kept' ? mayHaveFiles(volume) : mayGetFiles(volume);
}

async function findUnsourcedSecrets(
  context: ClusterContext,
  name: string,
  record: ClusterRecord | undefined,
  readSecretSources: ReadSecretSources | undefined,
): Promise<string[]> {
  const store = openSecretStore(context, name);
  const names = (await store.list()).map((secret) => secret.name);
  if (names.length === 0) return [];
  const recorded = record?.configFolder && { sources: record.config.secrets, folder: record.configFolder };
  const sources = (await readSecretSources?.()) ?? (recorded || { sources: {}, folder: '/' });
  return listUnsourcedSecrets(store, names, { ...sources, env: context.env });
}
