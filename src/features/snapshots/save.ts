// Saves the persistent volumes of all apps: stops the apps, copies the volumes to one file, and starts the apps again.
import { existsSync } from 'node:fs';
import { downloadVolume } from '../../cluster/data/volumes.ts';
import type { Journal } from '../../cluster/state/snapshot-journal.ts';
import { withOutcome } from '../../support/errors.ts';
import { runStep, type StepHandle } from '../../support/steps/run-steps.ts';
import { formatByteSize } from '../../support/text/byte-size.ts';
import { assertNoneUnavailable, findNode } from '../volumes/nodes.ts';
import type { SnapshotWriter } from './file.ts';
import { describeEntries } from './internal/catalog-entries.ts';
import { describeUncovered, isPersistentVolume, type UncoveredData, type VolumeApp } from './internal/inventory.ts';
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
import type { ManifestHeader, SavedApp, SavedVolume } from './manifest.ts';
import {
  type ClusterVolumes,
  createByteCounter,
  createUncoveredError,
  fetchInventory,
  type Session,
} from './session.ts';

export interface SaveRequest extends SnapshotTarget {
  header: ManifestHeader;
  /** Whether it is an error that a persistent volume can't be covered. Otherwise there is a warning. */
  needsAllVolumes?: boolean;
  /** Whether `down` follows. It has checked which persistent volumes aren't covered, and needs no app to run again. */
  isFinal?: boolean;
  /** Is called if no app has a volume, before the empty snapshot is saved. It may throw. */
  onEmpty?: () => void;
}

export interface Saved {
  createdAt: string;
  /** The size of the snapshot's file. */
  bytes: number;
  apps: string[];
  uncovered: UncoveredData[];
}

const sumBytes = (apps: readonly VolumeApp[]) =>
  apps.flatMap(({ holders }) => holders.flatMap(({ volumes }) => volumes)).reduce((sum, { bytes }) => sum + bytes, 0);

/** The caller holds the cluster's lock. @throws DevclusterError that says what became of the apps */
export async function saveSnapshot(session: Session, request: SaveRequest): Promise<Saved> {
  const { path, header } = request;
  await finishEarlierCommand(session);
  if (existsSync(path)) request.onExisting?.();
  const inventory = await checkVolumes(session, request);
  const { apps, uncovered } = inventory;
  const content = { apps: apps.map(({ id }) => id), bytes: sumBytes(apps) };
  const bytes = await writeSnapshot(session, request, content, (writer, journal) =>
    copyStoppedApps(session, { journal, inventory, writer, header }),
  );
  // An app that was failing before isn't expected to work now, and `down` is about to remove all of them.
  const awaited = apps.filter(({ instances, isHealthy }) => isHealthy && instances > 0 && !request.isFinal);
  await waitUntilRunning(
    session,
    awaited.map(({ id }) => id),
  ).catch((error: unknown) => {
    throw withOutcome(error, savedOutcome);
  });
  return { createdAt: header.createdAt, bytes, apps: content.apps, uncovered };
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
  if (request.needsAllVolumes && uncoveredVolumes.length > 0) throw createUncoveredError(uncoveredVolumes);
  for (const data of inventory.uncovered.filter((each) => !request.isFinal || !isPersistentVolume(each)))
    session.context.progress.warn(`The snapshot doesn't cover ${describeUncovered(data)}.`);
  if (inventory.apps.every(({ holders }) => holders.length === 0)) request.onEmpty?.();
  return inventory;
}

interface Copy {
  journal: Journal;
  inventory: ClusterVolumes;
  writer: SnapshotWriter;
  header: ManifestHeader;
}

/** @returns the size of the complete file */
async function copyStoppedApps(session: Session, copy: Copy): Promise<number> {
  const { progress, signal } = session.context;
  const { inventory, writer, header } = copy;
  const entries = await describeEntries(session, inventory);
  const journal = await stopApps(session, copy.journal, inventory.apps);
  const copyAll = async (step: StepHandle) => {
    const apps = await copyVolumes(session, copy, step);
    const stopped = await findStoppedApps(session, journal);
    for (const { id } of apps) if (!stopped.some(({ app }) => app.id === id)) throwChangedError(id);
    // The apps start while the file is flushed. If that fails, it is repeated when the journal is finished.
    const starting = startApps(session, stopped).catch(() => {});
    const bytes = await writer
      .finish({ ...header, apps: apps.map((app) => ({ ...app, entry: entries.get(app.id) })) })
      .finally(() => starting);
    step.setResult(formatByteSize(bytes));
    return bytes;
  };
  return runStep(progress, 'copy the volumes', copyAll, { signal });
}

async function copyVolumes({ context }: Session, { inventory, writer }: Copy, step: StepHandle): Promise<SavedApp[]> {
  const countBytes = createByteCounter(step, sumBytes(inventory.apps));
  const savedApps: SavedApp[] = [];
  for (const { id, instances: running, holders } of inventory.apps) {
    const instances: SavedApp['instances'] = [];
    for (const holder of holders) {
      const volumes: SavedVolume[] = [];
      for (const { isEmpty: _, ...volume } of holder.volumes) {
        const archive = downloadVolume(findNode(inventory.nodes, holder.node), volume.id, context.signal);
        volumes.push({ ...volume, ...(await writer.addVolume(countBytes(archive))) });
      }
      instances.push({ volumes });
    }
    savedApps.push({ id, running, instances });
  }
  return savedApps;
}
