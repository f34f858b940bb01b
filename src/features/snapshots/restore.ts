/**
 * Restores a snapshot. Its data is unpacked beside the volumes while the apps still run, which also proves that it is
 * whole and fits on the disk. Only then are the apps stopped, and the data is swapped in by renames.
 */

import { type NodeTrash, readTrashes } from '../../cluster/data/trash.ts';
import { type NodeVolumes, stageVolumeData } from '../../cluster/data/volumes.ts';
import type { Journal, JournalSwap } from '../../cluster/state/snapshot-journal.ts';
import { adaptCommands } from '../../support/command-lines.ts';
import { DevclusterError, messageOf, withOutcome } from '../../support/errors.ts';
import { runStep, type StepHandle } from '../../support/steps/run-steps.ts';
import { endOfArchive } from '../../support/tar/header.ts';
import { type Omission, sanitizeArchive } from '../../support/tar/sanitize.ts';
import { formatByteSize } from '../../support/text/byte-size.ts';
import { describeEvictions } from '../trash/evictions.ts';
import { hasData, removalsOf } from '../trash/removals.ts';
import { assertNoneUnavailable, findNode } from '../volumes/nodes.ts';
import { type SnapshotReader, withSnapshotFile } from './file.ts';
import { checkEntries } from './internal/catalog-entries.ts';
import { describeUncovered, type UncoveredData, type VolumeApp } from './internal/inventory.ts';
import { type Finished, finishEarlierCommand, runWithJournal } from './internal/recovery.ts';
import { createMissingVolumeError, planReplacements, type Replacement } from './internal/restore-plan.ts';
import { stopApps, throwChangedError, waitForOtherDeployments } from './internal/stop-and-start-apps.ts';
import { listSavedVolumes, type SavedApp } from './manifest.ts';
import {
  assertFreeSpace,
  createByteCounter,
  createUncoveredError,
  fetchInventory,
  formatUpstreamHint,
  type Session,
} from './session.ts';
import { describeRestored, listRestoredApps, type RestoredApp } from './undo.ts';

export interface RestoreRequest {
  path: string;
  /** Whether the file is one that this user's devcluster has stored. Any other is sanitized. */
  isTrusted: boolean;
  /** Limits the restore to some of the snapshot's apps. The others aren't mentioned then. */
  select?: (saved: SavedApp, current: VolumeApp | undefined) => boolean;
}

export interface Restored {
  /** An app whose former data was empty has no `trashId`. */
  apps: RestoredApp[];
  /** The snapshot's apps that the cluster lacks. */
  notDeployed: string[];
  /** The apps with volumes that the snapshot lacks. */
  notInSnapshot: string[];
  uncovered: UncoveredData[];
  /** How many devices, links and privileges of an untrusted file weren't restored. */
  omitted: number;
}

interface RestorePlan extends Pick<Restored, 'notDeployed' | 'notInSnapshot' | 'uncovered'> {
  apps: VolumeApp[];
  replacements: Replacement[];
  nodes: NodeVolumes[];
  labels: JournalSwap['labels'];
}

/**
 * The caller holds the cluster's lock.
 * @returns the result, and the apps that are starting, for `waitUntilRunning`
 * @throws DevclusterError that says what became of the data and the apps
 */
export async function restoreSnapshot(
  session: Session,
  request: RestoreRequest,
): Promise<{ restored: Restored; started: string[] }> {
  const earlier = await finishEarlierCommand(session);
  return withSnapshotFile(request.path, async (reader) => {
    const plan = await planRestore(session, reader, request);
    const { apps, notDeployed, notInSnapshot, uncovered } = plan;
    const omissions: Omission[] = [];
    // A test's reset selects apps. It replaces data all the time, so it doesn't warn of evictions.
    const before = request.select ? [] : await fetchTrashes(session);
    const finished = hasRestored(earlier, reader, apps)
      ? earlier
      : await replaceData(session, plan, { ...request, reader, omissions });
    for (const { id } of apps) if (!finished.apps.includes(id)) throwChangedError(id);
    const after = await fetchTrashes(session).catch((error: unknown) => {
      throw withOutcome(error, describeRestored(listRestoredApps(finished)));
    });
    const { budgets } = session.destination.cluster.record.config;
    for (const warning of describeEvictions({ before, after }, budgets, Date.now()))
      session.context.progress.warn(warning);
    const restoredApps = dropEmptyTrashIds(listRestoredApps(finished), after);
    const restored = { apps: restoredApps, notDeployed, notInSnapshot, uncovered, omitted: omissions.length };
    return { restored, started: finished.started };
  });
}

/** Whether finishing an interrupted command has just done this restore. Another would hide the former data in the trash. */
function hasRestored(
  earlier: Finished | undefined,
  { manifest }: SnapshotReader,
  apps: VolumeApp[],
): earlier is Finished {
  return earlier?.journal.swap?.snapshot === manifest.id && apps.every(({ id }) => earlier.apps.includes(id));
}

async function planRestore(
  session: Session,
  { manifest }: SnapshotReader,
  { select }: RestoreRequest,
): Promise<RestorePlan> {
  const savedIds = manifest.apps.map(({ id }) => id);
  await waitForOtherDeployments(session, savedIds);
  const inventory = await fetchInventory(session);
  const { nodes, uncovered, workloads } = inventory;
  const findApp = (id: string) => inventory.apps.find((app) => app.id === id);
  const selected = manifest.apps.filter((saved) => select?.(saved, findApp(saved.id)) ?? true);
  const deployed = selected.filter(({ id }) => workloads.some((workload) => workload.id === id));
  const isDeployed = (id: string) => deployed.some((saved) => saved.id === id);
  assertNoneUnavailable(inventory.unavailable.filter(isDeployed), nodes);
  const onUpstream = uncovered.filter(({ app, kind }) => kind === 'upstream' && isDeployed(app));
  if (onUpstream.length > 0) throw createUncoveredError(onUpstream);
  const notDeployed = selected.map(({ id }) => id).filter((id) => !isDeployed(id));
  if (deployed.length === 0 && !select) throw createNothingToRestoreError(notDeployed, nodes);

  const entries = await checkEntries(session, inventory, deployed);
  const plans = deployed.flatMap((saved) => planApp(saved, findApp(saved.id)) ?? []);
  const notInSnapshot = [...inventory.apps.map(({ id }) => id), ...inventory.unavailable].filter(
    (id) => !savedIds.includes(id),
  );
  const warnings = [
    ...entries.warnings,
    ...plans.flatMap((each) => each.warnings),
    ...notDeployed.map((id) => `${id} isn't deployed, so its data isn't restored.`),
    ...notInSnapshot.map((id) => `${id} isn't in the snapshot, so it keeps its data.`),
    ...uncovered.map((data) => `The snapshot doesn't cover ${describeUncovered(data)}.`),
  ];
  for (const warning of select ? [] : warnings) session.context.progress.warn(warning);
  const [apps, replacements] = [plans.map(({ app }) => app), plans.flatMap((each) => each.replacements)];
  return { apps, replacements, nodes, labels: entries.labels, notDeployed, notInSnapshot, uncovered };
}

/** @param app undefined if the deployed app has no volume that can be copied */
function planApp(saved: SavedApp, app: VolumeApp | undefined) {
  const [firstVolume] = listSavedVolumes(saved);
  if (!app && firstVolume) throw createMissingVolumeError(saved.id, firstVolume.name);
  return app && { app, ...planReplacements(saved, app) };
}

function createNothingToRestoreError(notDeployed: readonly string[], nodes: readonly NodeVolumes[]): DevclusterError {
  const message = `None of the snapshot's apps is deployed: ${notDeployed.join(', ') || 'it has none'}`;
  return new DevclusterError('notFound', 'NOTHING_TO_RESTORE', message, {
    hint: nodes.some(({ state }) => state === 'upstream')
      ? formatUpstreamHint()
      : adaptCommands(
          'A snapshot has no definitions. Start the apps with `devcluster up`, `deploy` or `catalog add`, then restore again.',
        ),
    details: { notDeployed },
  });
}

interface Source extends RestoreRequest {
  reader: SnapshotReader;
  /** Collects what is left out of an untrusted file. */
  omissions: Omission[];
}

async function replaceData(session: Session, plan: RestorePlan, source: Source): Promise<Finished> {
  const { progress, signal } = session.context;
  const { apps, replacements, nodes } = plan;
  const stagingNodes = [...new Set(replacements.map(({ node }) => node))];
  const journal: Journal = { command: 'restore', apps: [], stagingNodes };
  if (apps.length === 0) return { journal, apps: [], started: [] };
  const neededBytes = replacements.reduce(
    (sum, { saved }) => sum + (saved ? Math.max(saved.bytes, source.reader.sizeOf(saved)) : 0),
    0,
  );
  // All nodes of a cluster share one disk.
  for (const { node } of replacements)
    assertFreeSpace(neededBytes, findNode(nodes, node).freeBytes, `the disk of ${node}`);
  const ids = apps.map(({ id }) => id);
  return runWithJournal(session, journal, ids, async () => {
    await runStep(progress, 'unpack the snapshot', (step) => stageVolumes(session, plan, source, step), { signal });
    for (const warning of describeOmissions(source.omissions)) progress.warn(warning);
    const stopped = await stopApps(session, journal, apps);
    signal.throwIfAborted();
    const volumes = replacements.map(({ app, node, volume }) => ({ app, node, volume }));
    const swap = { snapshot: source.reader.manifest.id, replacedAt: Date.now(), volumes, labels: plan.labels };
    session.journal.write({ ...stopped, swap });
  });
}

async function stageVolumes({ context }: Session, plan: RestorePlan, source: Source, step: StepHandle): Promise<void> {
  const { reader, isTrusted, omissions } = source;
  const totalBytes = plan.replacements.reduce((sum, { saved }) => sum + (saved ? reader.sizeOf(saved) : 0), 0);
  const countBytes = createByteCounter(step, totalBytes);
  for (const { app, node, volume: id, saved } of plan.replacements) {
    const stage = async (keepsAttributes: boolean) => {
      const omitted: Omission[] = [];
      const stored = saved && countBytes(reader.readVolume(saved));
      const archive = stored && !isTrusted ? sanitizeArchive(stored, (omission) => omitted.push(omission)) : stored;
      await stageVolumeData(
        findNode(plan.nodes, node),
        { id, keepsAttributes },
        archive ?? [endOfArchive],
        context.signal,
      );
      for (const omission of omitted) omissions.push(omission);
    };
    await stage(true).catch(async (error: unknown) => {
      // Unless it is root, GNU tar 1.34 can't unpack a read-only file that has an extended attribute.
      if (!messageOf(error).includes('setxattrat')) throw error;
      await stage(false);
      context.progress.warn(
        `The files of ${app} are restored without their extended attributes, which tar can't set here.`,
      );
    });
  }
  step.setResult(formatByteSize(totalBytes));
}

function describeOmissions(omissions: readonly Omission[]): string[] {
  const subjects: Record<Omission['kind'], string> = {
    device: 'Devices',
    outsideLink: 'Links that may lead out of their volume',
    privilege: 'Setuid bits, setgid bits, capabilities and access control lists',
  };
  return Object.entries(subjects).flatMap(([kind, subject]) => {
    const paths = omissions.flatMap((omission) => (omission.kind === kind ? omission.path : []));
    const more = paths.length > 3 ? ` and ${paths.length - 3} more` : '';
    return paths.length > 0 ? `${subject} aren't restored from a file: ${paths.slice(0, 3).join(', ')}${more}` : [];
  });
}

function fetchTrashes({ context, destination }: Session): Promise<NodeTrash[]> {
  return readTrashes(destination.cluster.plan, context.signal);
}

function dropEmptyTrashIds(apps: readonly RestoredApp[], nodes: readonly NodeTrash[]): RestoredApp[] {
  const removals = removalsOf(nodes.flatMap(({ node, entries }) => entries.map((entry) => ({ ...entry, node }))));
  const filled = removals.filter(hasData);
  return apps.map(({ id, trashId }) => ({ id, trashId: filled.find((removal) => removal.id === trashId)?.id }));
}
