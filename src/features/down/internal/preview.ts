// Finds out what a `down` would delete, before its countdown. It changes nothing.

import { messageOf } from '#support/errors';
import { fallBackTo } from '#support/ignored-errors';
import { type ClusterContext, connectToCluster, createClusterContext } from '../../../cluster/context.ts';
import { findDaemonMismatch } from '../../../cluster/daemon/mismatch.ts';
import { readDataToDelete } from '../../../cluster/data/inventory.ts';
import { createListing, type Listing } from '../../../cluster/data/listing.ts';
import { createSecretStore } from '../../../cluster/data/secret-store.ts';
import { describeStoredData } from '../../../cluster/data/stored-data.ts';
import { mayHaveUnrecordedData } from '../../../cluster/data/unrecorded-data.ts';
import { hasStoppedServices } from '../../../cluster/nodes/stopped-services.ts';
import { findClusterFolder } from '../../../cluster/state/checkouts.ts';
import { isPlanned, type PlannedRecord } from '../../../cluster/state/record.ts';
import { statePaths } from '../../../runtime/paths.ts';
import type { OperationContext } from '../../context.ts';
import { listUnsourcedSecrets, type SecretSources } from '../../secrets/configured.ts';
import { createFailedSave } from '../../snapshots/down-snapshots.ts';
import type { Findings, Preview } from '../types.ts';

type PreviewFindings = Pick<Findings, 'preview' | 'lostDaemon'>;

/** Reads the secrets' sources in today's configuration file, which the next `up` will use. */
export type ReadSecretSources = () => Promise<SecretSources | undefined>;

/** @throws only if the command is interrupted, since a cluster in any state must be removable */
export async function fetchPreview(
  context: OperationContext,
  name: string,
  readSecretSources?: ReadSecretSources,
): Promise<PreviewFindings> {
  const found = await inspectCluster(context, name, readSecretSources).catch(async (error: unknown) => {
    const readError = messageOf(error);
    const preview = await previewUnrecordedData(createClusterContext(context), name, readError);
    return { preview: preview ?? { data: [], readError } };
  });
  context.signal.throwIfAborted();
  return found;
}

async function inspectCluster(
  context: OperationContext,
  name: string,
  readSecretSources: ReadSecretSources | undefined,
): Promise<PreviewFindings> {
  const clusters = createClusterContext(context);
  const record = await clusters.records.read(name);
  if (!isPlanned(record)) {
    const reason = 'Its record is missing or incomplete';
    return record?.owner ? {} : { preview: await previewUnrecordedData(clusters, name, reason) };
  }
  const mismatch = await findDaemonMismatch(clusters, record);
  // `down` refuses to remove a cluster that only the recorded daemon has.
  if (mismatch?.location === 'recorded') return {};
  if (mismatch?.isDataElsewhere) return { lostDaemon: mismatch.recorded.address };
  const cluster = await connectToCluster(clusters, record);
  const stored = await readDataToDelete(cluster, { paths: clusters.records.paths, signal: context.signal });
  const secrets = await listLostSecrets(context, record, stored.secrets, readSecretSources);
  const preview: Preview = { data: describeStoredData(stored), secrets };
  if (preview.data.length === 0) return { preview };
  if (record.phase === 'kept') preview.startCommand = 'up';
  else if (await hasStoppedServices(cluster).catch(fallBackTo(true))) preview.startCommand = 'start';
  const { predictFinalSave } = await import('../../snapshots/predict-final-save.ts');
  return { preview: { ...preview, forecast: await predictFinalSave(context, cluster, stored) } };
}

async function previewUnrecordedData(
  clusters: ClusterContext,
  name: string,
  reason: string,
): Promise<Preview | undefined> {
  if (!(await mayHaveUnrecordedData(clusters, name))) return undefined;
  return { data: [], readError: reason, forecast: createFailedSave(reason) };
}

async function listLostSecrets(
  { env, cwd }: OperationContext,
  record: PlannedRecord,
  stored: Listing<string>,
  readSecretSources: ReadSecretSources | undefined,
): Promise<Listing<string>> {
  if (record.owner) return createListing([]);
  if (!stored.isKnown || stored.items.length === 0) return stored;
  const openStore = (cluster: string) => createSecretStore(statePaths(env).cluster(cluster).secretsDir);
  const mainStore = record.worktreeOf ? openStore(record.worktreeOf) : undefined;
  const recordedSources = { sources: record.config.secrets, folder: findClusterFolder(record) ?? cwd };
  const sources = { ...((await readSecretSources?.()) ?? recordedSources), env, mainStore };
  return createListing(await listUnsourcedSecrets(openStore(record.name), stored.items, sources));
}
