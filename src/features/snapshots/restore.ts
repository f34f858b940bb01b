/**
 * Restores a snapshot. Its data is unpacked beside the volumes while the apps still run, which also proves that it is
 * whole and fits on the disk. Only then are the apps stopped, and the data is swapped in by renames.
 */

import { withOutcome } from '#support/errors';
import { type NodeTrash, readTrashes } from '../../cluster/data/trash.ts';
import { warnOfMissedVolumes } from '../../cluster/nodes/missed-volumes.ts';
import type { Journal } from '../../cluster/state/snapshot-journal.ts';
import { warnOfDueJobs } from '../jobs/prepare-record.ts';
import type { Session } from '../recovery/session.ts';
import { throwChangedError, waitUntilRunning } from '../recovery/stop-and-start-apps.ts';
import { type Finished, finishEarlierCommand, withStoppedWriters } from '../recovery/stopped-writers.ts';
import { describeRestored, listRestoredApps, type RestoredApp } from '../recovery/undo.ts';
import { type Restarts, waitForUpdatedApps } from '../recovery/update-logins.ts';
import { confirmEvictions } from '../trash/confirm-evictions.ts';
import { listRemovals } from '../trash/content.ts';
import { describeEvictions } from '../trash/evictions.ts';
import { hasData } from '../trash/removals.ts';
import { type SnapshotReader, withSnapshotFile } from './internal/file.ts';
import { type AppSelector, planSnapshotRestore, type SnapshotRestorePlan } from './internal/restore-plan.ts';
import { assertSnapshotFits, type Source, unpackSnapshot } from './internal/unpack.ts';

export interface RestoreRequest {
  path: string;
  /** Whether the file is one that this user's devcluster has stored. Any other is sanitized. */
  isTrusted: boolean;
  /** Limits the restore to some of the snapshot's apps. The others aren't mentioned then. */
  select?: AppSelector;
}

export interface RestoredSnapshot extends Pick<SnapshotRestorePlan, 'notDeployed' | 'notInSnapshot' | 'uncovered'> {
  /** An app whose former data was empty has no `trashId`. */
  apps: RestoredApp[];
  /** How many devices, links and privileges of an untrusted file weren't restored. */
  omitted: number;
}

/** Restores a snapshot, and waits until its apps are healthy. The caller holds the cluster's lock. */
export async function restoreSnapshotAndWait(session: Session, request: RestoreRequest): Promise<RestoredSnapshot> {
  const { restored, started, updated } = await restoreSnapshot(session, request);
  if (restored.apps.length > 0) await warnOfDueJobs(session.context, session.destination);
  await waitUntilRunning(session, started).catch((error: unknown) => {
    throw withOutcome(error, describeRestored(restored.apps));
  });
  await waitForUpdatedApps(session, updated);
  return restored;
}

/**
 * The caller holds the cluster's lock.
 * @returns the result, and the apps that are starting, for `waitUntilRunning`
 * @throws DevclusterError that says what became of the data and the apps
 */
export async function restoreSnapshot(
  session: Session,
  { path, isTrusted, select }: RestoreRequest,
): Promise<{ restored: RestoredSnapshot } & Restarts> {
  const earlier = await finishEarlierCommand(session);
  warnOfMissedVolumes(session.context.progress, session.destination.cluster.record);
  return withSnapshotFile(path, async (reader) => {
    const plan = await planSnapshotRestore(session, reader.manifest, { select, isTrusted });
    // A test's reset selects apps. It replaces data all the time, so it neither asks about evictions nor warns of them.
    const trashBefore = select ? [] : await fetchTrashes(session);
    const { finished, omitted } = hasRestored(earlier, reader, plan)
      ? { finished: earlier, omitted: 0 }
      : await replaceData(session, plan, { reader, isTrusted }, trashBefore);
    for (const { id } of plan.apps) if (!finished.apps.includes(id)) throwChangedError(id);
    const apps = await findFormerData(session, finished, trashBefore);
    const { notDeployed, notInSnapshot, uncovered } = plan;
    return {
      restored: { apps, notDeployed, notInSnapshot, uncovered, omitted },
      started: finished.started,
      updated: finished.updated,
    };
  });
}

async function replaceData(
  session: Session,
  plan: SnapshotRestorePlan,
  source: Source,
  trashes: readonly NodeTrash[],
): Promise<{ finished: Finished; omitted: number }> {
  const stagingNodes = [...new Set(plan.replacements.map(({ node }) => node))];
  const first: Journal = { command: 'restore', apps: [], stagingNodes };
  if (plan.apps.length === 0) return { finished: { journal: first, apps: [], started: [], updated: [] }, omitted: 0 };
  assertSnapshotFits(plan, source.reader);
  await confirmEvictions(session, { trashes, volumes: plan.replacements.map(({ volume }) => volume) });
  const { result: omitted, finished } = await withStoppedWriters(session, first, plan.apps, async (stopWriters) => {
    const omitted = await unpackSnapshot(session, plan, source);
    commitToSwap(session, await stopWriters(), plan, source);
    return omitted;
  });
  return { finished, omitted };
}

/** Adds the swap to the journal, with all that a later command needs to carry it out. */
function commitToSwap(
  session: Session,
  stopped: Journal,
  { replacements, labels }: SnapshotRestorePlan,
  { reader }: Source,
): void {
  session.context.signal.throwIfAborted();
  const volumes = replacements.map(({ app, node, volume }) => ({ app, node, volume }));
  const swap = { snapshot: reader.manifest.id, replacedAt: Date.now(), volumes, labels };
  session.journal.write({ ...stopped, swap });
}

/** Whether finishing an interrupted command has just done this restore. Another would hide the former data in the trash. */
function hasRestored(
  earlier: Finished | undefined,
  { manifest }: SnapshotReader,
  { apps }: SnapshotRestorePlan,
): earlier is Finished {
  return earlier?.journal.swap?.snapshot === manifest.id && apps.every(({ id }) => earlier.apps.includes(id));
}

/** Finds each app's former data in the trash, unless it was empty, and warns of the older data that it evicts. */
async function findFormerData(session: Session, finished: Finished, before: NodeTrash[]): Promise<RestoredApp[]> {
  const apps = listRestoredApps(finished);
  const after = await fetchTrashes(session).catch((error: unknown) => {
    throw withOutcome(error, describeRestored(apps));
  });
  const { budgets } = session.destination.cluster.record.config;
  for (const warning of describeEvictions({ before, after }, budgets, Date.now()))
    session.context.progress.warn(warning);
  const filled = listRemovals(after).filter(hasData);
  return apps.map(({ id, trashId }) => ({ id, trashId: filled.find((removal) => removal.id === trashId)?.id }));
}

function fetchTrashes({ context, destination }: Session): Promise<NodeTrash[]> {
  return readTrashes(destination.cluster, context.signal);
}
