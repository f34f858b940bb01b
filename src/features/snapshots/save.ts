// Saves the persistent volumes of all apps: stops the apps, copies the volumes to one file, and starts the apps again.

import { existsSync, realpathSync, statSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { DevclusterError, valueOr, withOutcome } from '#support/errors';
import { runStep, type StepHandle } from '#support/steps/run-steps';
import { formatByteSize } from '#support/text/byte-size';
import { listAgents } from '../../cluster/data/agents/choose.ts';
import { warnOfMissedVolumes } from '../../cluster/nodes/missed-volumes.ts';
import type { Journal } from '../../cluster/state/snapshot-journal.ts';
import { statePaths } from '../../runtime/paths.ts';
import { describeUncovered, isPersistentVolume, type UncoveredData } from '../recovery/inventory.ts';
import { type ClusterVolumes, fetchInventory, type Session } from '../recovery/session.ts';
import {
  findStoppedApps,
  startApps,
  throwChangedError,
  waitForOtherDeployments,
  waitUntilRunning,
} from '../recovery/stop-and-start-apps.ts';
import { finishEarlierCommand, withStoppedWriters } from '../recovery/stopped-writers.ts';
import { assertNoneUnavailable } from '../volumes/nodes.ts';
import { describeEntries } from './internal/catalog-entries.ts';
import { type AppToCopy, copyApps, sumBytes } from './internal/copy-apps.ts';
import { createUncoveredError, formatUpstreamHint } from './internal/copying.ts';
import { describeIrregularFile, type SnapshotWriter } from './internal/file.ts';
import { createManifestHeader, type ManifestHeader } from './internal/manifest.ts';
import { type SnapshotTarget, writeSnapshot } from './internal/publish.ts';

export interface SaveRequest extends SnapshotTarget {
  header?: ManifestHeader;
  /** Whether it is an error that a persistent volume can't be covered. Otherwise there is a warning. */
  needsAllVolumes?: boolean;
  /** Whether it is an error that no app has a volume. Otherwise an empty snapshot is saved. */
  rejectsEmpty?: boolean;
}

export interface Saved {
  createdAt: string;
  /** The size of the snapshot's file. */
  bytes: number;
  apps: string[];
  uncovered: UncoveredData[];
}

const savedOutcome = 'The snapshot is saved.';

/**
 * The caller holds the cluster's lock.
 * @throws DevclusterError that says what became of the apps
 */
export async function saveSnapshot(session: Session, request: SaveRequest): Promise<Saved> {
  const { path, header = createManifestHeader({ cluster: session.destination.name }) } = request;
  await finishEarlierCommand(session);
  if (existsSync(path)) request.onExisting?.();
  const inventory = await checkVolumes(session, request);
  const entries = await describeEntries(session, inventory);
  const apps = inventory.apps.map(({ id, instances, holders }) => ({
    id,
    running: instances,
    holders,
    entry: entries.get(id),
  }));
  const owner = { paths: statePaths(session.context.env), cluster: session.destination.name };
  let bytes: number | undefined;
  try {
    await withStoppedWriters(session, { command: 'save', apps: [] }, inventory.apps, async (stopWriters) => {
      const fill = async (writer: SnapshotWriter) => copyVolumes(session, await stopWriters(), writer, header, apps);
      bytes = await writeSnapshot(owner, { ...request, expectedBytes: sumBytes(apps) }, fill);
    });
    // An app that was failing before the snapshot isn't expected to work now.
    const healthyIds = inventory.apps.flatMap(({ id, instances, isHealthy }) => (isHealthy && instances > 0 ? id : []));
    await waitUntilRunning(session, healthyIds);
  } catch (error) {
    // Starting the apps again can fail after the file is complete, and the user must learn that it exists.
    throw bytes === undefined ? error : withOutcome(error, savedOutcome);
  }
  return { createdAt: header.createdAt, bytes: bytes!, apps: apps.map(({ id }) => id), uncovered: inventory.uncovered };
}

async function checkVolumes(session: Session, request: SaveRequest): Promise<ClusterVolumes> {
  const { apps } = await fetchInventory(session);
  await waitForOtherDeployments(
    session,
    apps.map(({ id }) => id),
  );
  const inventory = await fetchInventory(session, { measures: true, accountsForAllVolumes: true });
  assertNoneUnavailable(inventory.unavailable, inventory.nodes);
  // A test may just have wiped an instance, whose volume is unused until it reaches the trash.
  const uncoveredVolumes = inventory.uncovered.filter((data) => isPersistentVolume(data) && data.kind !== 'unused');
  if (request.needsAllVolumes && uncoveredVolumes.length > 0) throw createUncoveredError(session, uncoveredVolumes);
  for (const data of inventory.uncovered)
    session.context.progress.warn(`The snapshot doesn't cover ${describeUncovered(data)}.`);
  warnOfMissedVolumes(session.context.progress, session.destination.cluster.record);
  if (request.rejectsEmpty && inventory.apps.every(({ holders }) => holders.length === 0))
    throwNothingToSave(session, inventory);
  return inventory;
}

function throwNothingToSave(session: Session, { nodes }: ClusterVolumes): never {
  const hint = nodes.some(({ state }) => state === 'upstream')
    ? formatUpstreamHint(session)
    : "The manual's data/data.md shows how to give an app one. The catalog's databases have one already.";
  throw new DevclusterError('notFound', 'NOTHING_TO_SAVE', 'No app has a persistent volume that can be saved', {
    hint,
  });
}

/** @returns the size of the complete file @throws DevclusterError if an app hasn't stayed stopped during the copy */
function copyVolumes(
  session: Session,
  journal: Journal,
  writer: SnapshotWriter,
  header: ManifestHeader,
  appsToCopy: readonly AppToCopy[],
): Promise<number> {
  const { progress, signal } = session.context;
  const agents = new Map(listAgents(session.destination.cluster, signal).map((agent) => [agent.node.name, agent]));
  const copy = async (step: StepHandle) => {
    const apps = await copyApps(writer, appsToCopy, ({ node, id }) => agents.get(node)!.packVolume(id), step);
    const stopped = await findStoppedApps(session, journal);
    for (const { id } of apps) if (!stopped.some(({ app }) => app.id === id)) throwChangedError(id);
    // The apps start while the file is flushed. If the start fails, it is repeated when the journal is finished.
    const starting = startApps(session, stopped).catch(() => {});
    const bytes = await writer.finish({ ...header, apps }).finally(() => starting);
    step.setResult(formatByteSize(bytes));
    return bytes;
  };
  return runStep(progress, 'copy the volumes', copy, { signal });
}

/** The finished snapshot is renamed to this path, which must not replace a device or a link. */
export function resolveOutputFile(cwd: string, file: string): string {
  const path = valueOr(() => realpathSync(resolve(cwd, file)), resolve(cwd, file));
  const isInFolder = valueOr(() => statSync(dirname(path)).isDirectory(), false);
  const reason = describeIrregularFile(resolve(cwd, file)) ?? (isInFolder ? undefined : "its folder doesn't exist");
  if (reason === undefined) return path;
  throw new DevclusterError('usage', 'FILE_NOT_WRITABLE', `Can't write ${file}: ${reason}`, {
    hint: 'Name a regular file in an existing folder with --file.',
  });
}
