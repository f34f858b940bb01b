// Saves the persistent volumes of all apps: stops the apps, copies the volumes to one file, and starts the apps again.

import { existsSync, realpathSync, statSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { DevclusterError, valueOr, withOutcome } from '#support/errors';
import { runStep, type StepHandle } from '#support/steps/run-steps';
import { formatByteSize } from '#support/text/byte-size';
import { listAgents } from '../../cluster/data/agents/choose.ts';
import { warnOfMissedVolumes } from '../../cluster/nodes/missed-volumes.ts';
import type { Journal } from '../../cluster/state/snapshot-journal.ts';
import { assertNoneUnavailable } from '../volumes/nodes.ts';
import { describeEntries } from './internal/catalog-entries.ts';
import { copyApps, sumBytes } from './internal/copy-apps.ts';
import { describeIrregularFile, type SnapshotWriter } from './internal/file.ts';
import { describeUncovered, isPersistentVolume, type UncoveredData, type VolumeApp } from './internal/inventory.ts';
import { createManifestHeader, type Manifest, type ManifestHeader, type SavedApp } from './internal/manifest.ts';
import { type SnapshotTarget, savedOutcome, writeSnapshot } from './internal/publish.ts';
import { finishEarlierCommand } from './internal/recovery.ts';
import {
  findStoppedApps,
  startApps,
  stopApps,
  throwChangedError,
  waitForOtherDeployments,
  waitUntilRunning,
} from './internal/stop-and-start-apps.ts';
import {
  type ClusterVolumes,
  createByteCounter,
  createUncoveredError,
  fetchInventory,
  formatUpstreamHint,
  type Session,
} from './session.ts';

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

/**
 * The caller holds the cluster's lock. After a failure or Ctrl-C, `writeSnapshot` starts the stopped apps again.
 * @throws DevclusterError that says what became of the apps
 */
export async function saveSnapshot(session: Session, request: SaveRequest): Promise<Saved> {
  const { progress, signal } = session.context;
  const { path, header = createManifestHeader({ cluster: session.destination.name }) } = request;
  await finishEarlierCommand(session);
  if (existsSync(path)) request.onExisting?.();
  const inventory = await checkVolumes(session, request);
  const content = { apps: inventory.apps.map(({ id }) => id), bytes: sumBytes(inventory.apps) };
  const bytes = await writeSnapshot(session, request, content, async (writer, first) => {
    const entries = await describeEntries(session, inventory);
    const journal = await stopApps(session, first, inventory.apps);
    const copy = async (step: StepHandle) => {
      const apps = await copyVolumes(session, { inventory, entries, writer }, step);
      const bytes = await startAppsWhileFlushing(session, journal, writer, { ...header, apps });
      step.setResult(formatByteSize(bytes));
      return bytes;
    };
    return runStep(progress, 'copy the volumes', copy, { signal });
  });
  await waitUntilHealthyAgain(session, inventory.apps);
  return { createdAt: header.createdAt, bytes, apps: content.apps, uncovered: inventory.uncovered };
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

interface Copy {
  inventory: ClusterVolumes;
  /** Describes the data of the apps that are from the catalog. */
  entries: Map<string, SavedApp['entry']>;
  writer: SnapshotWriter;
}

function copyVolumes(
  { context, destination }: Session,
  { inventory, entries, writer }: Copy,
  step: StepHandle,
): Promise<SavedApp[]> {
  const countBytes = createByteCounter(step, sumBytes(inventory.apps));
  const agents = new Map(listAgents(destination.cluster, context.signal).map((agent) => [agent.node.name, agent]));
  const apps = inventory.apps.map(({ id, instances, holders }) => ({
    id,
    running: instances,
    holders,
    entry: entries.get(id),
  }));
  return copyApps(writer, apps, ({ node, id }) => countBytes(agents.get(node)!.packVolume(id)));
}

/** @returns the size of the complete file @throws DevclusterError if an app hasn't stayed stopped during the copy */
async function startAppsWhileFlushing(
  session: Session,
  journal: Journal,
  writer: SnapshotWriter,
  manifest: Manifest,
): Promise<number> {
  const stopped = await findStoppedApps(session, journal);
  for (const { id } of manifest.apps) if (!stopped.some(({ app }) => app.id === id)) throwChangedError(id);
  // If the start fails, it is repeated when the journal is finished.
  const starting = startApps(session, stopped).catch(() => {});
  return writer.finish(manifest).finally(() => starting);
}

/** An app that was failing before the snapshot isn't expected to work now. */
async function waitUntilHealthyAgain(session: Session, apps: readonly VolumeApp[]): Promise<void> {
  const ids = apps.filter(({ instances, isHealthy }) => isHealthy && instances > 0).map(({ id }) => id);
  await waitUntilRunning(session, ids).catch((error: unknown) => {
    throw withOutcome(error, savedOutcome);
  });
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
