// Saves the data of a cluster that `down` is about to remove: for another checkout that uses it, or as the user's undo.

import { randomUUID } from 'node:crypto';
import { createClusterContext, type OpenCluster } from '../../cluster/context.ts';
import { findDaemonMismatch } from '../../cluster/daemon/mismatch.ts';
import { listFilledVolumes } from '../../cluster/data/removed-nodes.ts';
import { type DownOptions, down } from '../../cluster/down.ts';
import { start } from '../../cluster/lifecycle.ts';
import { hasStoppedServices } from '../../cluster/nodes/stopped-services.ts';
import { findClusterFolder } from '../../cluster/state/checkouts.ts';
import { type ClusterRecord, isPlanned, type PlannedRecord } from '../../cluster/state/record.ts';
import { hasUnreadableEntries } from '../../protocols/mesos/trash-folder.ts';
import { messageOf, withOutcome } from '../../support/errors.ts';
import { runsUpstream } from '../../topology/services.ts';
import { awaitOnInterrupt, type OperationContext } from '../context.ts';
import { createClusterDestination, withTimeout } from '../targets/destination.ts';
import { type ClusterTrash, readTrash, unreachableNodes } from '../trash/content.ts';
import { mayHaveData } from '../trash/stored-data.ts';
import { assertNoneUnavailable } from '../volumes/nodes.ts';
import { assessCoverage, type Coverage } from './internal/final-snapshots.ts';
import { createManifestHeader, type ManifestHeader } from './internal/manifest.ts';
import {
  assertGapsAccepted,
  chooseFinalName,
  describeGaps,
  firstLineOf,
  type Rescue,
  removeObsoleteSnapshots,
} from './internal/rescue.ts';
import { saveRemoval } from './internal/save-removal.ts';
import { saveSnapshot } from './save.ts';
import { createSession, fetchInventory, type Session } from './session.ts';
import { type FailedSave, saveStoppedNodes } from './stopped-nodes.ts';
import { openSnapshotStore, type SnapshotStore } from './store.ts';

/** A person waits for the countdown to begin, so Marathon gets less time than for a snapshot. */
const predictionSeconds = 5;

export type Purpose =
  /** All data must be saved. */
  | { kind: 'otherCheckout' }
  /** The user has been told that `gaps` won't be saved. */
  | { kind: 'undo' | 'undoFromDisks'; gaps: readonly string[] };

interface RescueRequest {
  store: SnapshotStore;
  purpose: Purpose;
}

export type { FailedSave, Rescue };

/** What a snapshot would lack, or why none can be saved. */
export type Prediction =
  | { kind: 'possible'; gaps: string[]; readsDisks?: boolean }
  | { kind: 'impossible'; reason: string }
  | { kind: 'unneeded' };

const notRunning = "The cluster isn't running";
const isRunning = ({ record }: OpenCluster) => record.phase !== 'stopped' && record.phase !== 'kept';

interface DownRequest extends DownOptions {
  purpose: Purpose;
  /** Is called if the data of stopped nodes couldn't be saved. Unless it throws, that data is deleted. */
  confirmLoss: (failure: FailedSave) => Promise<void>;
  /** Words the message for a removal that fails or is interrupted once the data is saved. */
  describeWayBack: (cluster: string, saved: Extract<Rescue, { kind: 'saved' }>) => string;
}

/** Removes a cluster once its data is in snapshots, and otherwise keeps that data, unless its loss is confirmed. */
export async function downAfterSaving(
  context: OperationContext,
  before: PlannedRecord,
  { purpose, describeWayBack, confirmLoss, ...options }: DownRequest,
): Promise<{ removed: boolean; rescue: Rescue | undefined }> {
  const clusterContext = createClusterContext({ env: context.env, progress: context.progress, signal: context.signal });
  const runtime = await clusterContext.runtime(before.runtime);
  if (purpose.kind === 'otherCheckout') await startNodesWithData(context, { record: before, runtime }, options);
  const store = openSnapshotStore(context.env, before.worktreeOf ?? before.name);
  const save = (cluster: OpenCluster) =>
    purpose.kind === 'undoFromDisks'
      ? awaitOnInterrupt(context, saveStoppedNodes(context, cluster, { store, gaps: purpose.gaps, confirmLoss }))
      : saveBeforeDown(context, cluster, { store, purpose });
  // `down` runs the save while it holds the cluster's lock. The result is also needed if the removal then fails.
  let rescue: Rescue | undefined;
  const formatWayBack = () => (rescue?.kind === 'saved' ? describeWayBack(before.name, rescue) : undefined);
  const saveData = async (record: ClusterRecord) => {
    if (isPlanned(record)) rescue = await save({ record, runtime });
    const wayBack = formatWayBack();
    // From here on, Ctrl-C can't keep the data any more.
    if (wayBack) context.interruptMessages?.add(wayBack);
    return { keepData: rescue?.kind === 'failed' };
  };
  try {
    const removed = await down(clusterContext, before.name, { ...options, beforeDeletingData: saveData });
    return { removed, rescue };
  } catch (error) {
    const outcome = context.signal.aborted && !rescue ? 'Nothing was removed.' : formatWayBack();
    throw outcome ? withOutcome(error, outcome) : error;
  } finally {
    const wayBack = formatWayBack();
    if (wayBack) context.interruptMessages?.delete(wayBack);
  }
}

/** Only running nodes can copy their data, so this starts the others. If it fails, so does the snapshot. */
async function startNodesWithData(
  context: OperationContext,
  { record, runtime }: OpenCluster,
  { wait }: { wait: boolean },
): Promise<void> {
  try {
    if (record.phase === 'kept') return;
    if ((await findDaemonMismatch(createClusterContext(context), record))?.isDataElsewhere) return;
    if (!(await hasStoppedServices({ record, runtime }))) return;
    if (!(await mayHaveData(context, { record, runtime }))) return;
    context.progress.note('Another checkout uses the cluster, so it is started to save its data.');
    await start(createClusterContext(context), record.name, { wait });
  } catch (error) {
    context.signal.throwIfAborted();
    context.progress.detail(messageOf(error));
  }
}

/** Finds out what `saveBeforeDown` could save, without changing anything. @throws only if the command is interrupted */
export async function predictSave(context: OperationContext, cluster: OpenCluster): Promise<Prediction> {
  if (!isRunning(cluster)) return { kind: 'impossible', reason: notRunning };
  try {
    const destination = withTimeout(createClusterDestination(context, cluster), predictionSeconds);
    const session = createSession(context, destination, { timeoutSeconds: predictionSeconds });
    const { hasFiles, removals, gaps } = (await fetchCoverage(session)).coverage;
    if (hasFiles || removals.length > 0) return { kind: 'possible', gaps };
    return gaps.length > 0 ? { kind: 'impossible', reason: describeGaps(gaps) } : { kind: 'unneeded' };
  } catch (error) {
    context.signal.throwIfAborted();
    return { kind: 'impossible', reason: firstLineOf(error) };
  }
}

/** The caller holds the cluster's lock. @throws only if the command is interrupted */
export function saveBeforeDown(
  context: OperationContext,
  cluster: OpenCluster,
  request: RescueRequest,
): Promise<Rescue> {
  // Ctrl-C waits until the snapshots that are already written are removed again.
  return awaitOnInterrupt(context, saveOrDiscard(context, cluster, request));
}

async function saveOrDiscard(
  context: OperationContext,
  cluster: OpenCluster,
  { store, purpose }: RescueRequest,
): Promise<Rescue> {
  const { record } = cluster;
  const written: string[] = [];
  const header = createManifestHeader({
    cluster: record.name,
    ...(purpose.kind === 'undo' ? { undo: { folder: findClusterFolder(record) } } : { isAutomatic: true }),
  });
  let rescue: Rescue;
  try {
    if (!(await mayHaveData(context, cluster))) return { kind: 'unneeded' };
    if (!isRunning(cluster)) return { kind: 'failed', reason: notRunning };
    const destination = createClusterDestination(context, cluster);
    const session = createSession(context, destination, { timeoutSeconds: record.config.timeouts.deployment });
    rescue = await saveEverything(session, { store, header, purpose, written });
    context.signal.throwIfAborted();
  } catch (error) {
    // The cluster keeps its data, so a part of it needn't be kept twice.
    for (const name of written) store.remove(name);
    if (context.signal.aborted) throw error;
    return { kind: 'failed', reason: firstLineOf(error) };
  }
  if (rescue.kind === 'saved') await removeObsoleteSnapshots(context, store, header);
  return rescue;
}

/** @throws DevclusterError if an app's volumes need a node that isn't ready, since no snapshot is consistent then */
async function fetchCoverage(session: Session): Promise<{ coverage: Coverage; trash: ClusterTrash }> {
  const { context, destination } = session;
  const trash = await readTrash(destination, '/', context.signal);
  const inventory = await fetchInventory(session, { accountsForAllVolumes: true });
  assertNoneUnavailable(inventory.unavailable, inventory.nodes);
  // The disk shows what an unreachable agent has, unless it is in a container.
  const unlistedNodes = trash.nodes
    .filter(({ state, workDir }) => state === 'unreachable' && (!workDir || listFilledVolumes(workDir)?.length !== 0))
    .map(({ node }) => node);
  const damagedNodes = trash.nodes.flatMap(({ node, workDir }) =>
    workDir && hasUnreadableEntries(workDir) ? node : [],
  );
  const coverage = assessCoverage(inventory, {
    ...trash,
    unreachableNodes: unreachableNodes(trash),
    unlistedNodes,
    damagedNodes,
  });
  return { coverage, trash };
}

interface FinalSave {
  store: SnapshotStore;
  header: ManifestHeader;
  purpose: Purpose;
  /** Collects the names of the snapshots as they are saved. */
  written: string[];
}

async function saveEverything(session: Session, { store, header, purpose, written }: FinalSave): Promise<Rescue> {
  const acceptedGaps = purpose.kind === 'undo' ? purpose.gaps : [];
  const fetchAcceptedCoverage = async () => {
    const fetched = await fetchCoverage(session);
    assertGapsAccepted(fetched.coverage.gaps, acceptedGaps);
    return fetched;
  };
  const { record } = session.destination.cluster;
  const name = chooseFinalName(store, record);
  // The snapshots of one run share their time, and each has an id of its own.
  const createHeader = () => ({ ...header, id: randomUUID() });
  let bytes = 0;
  const { hasVolumes } = (await fetchAcceptedCoverage()).coverage;
  // Scripts of the other checkout rely on finding the volumes of upstream agents in place at their next `up`.
  if (hasVolumes && purpose.kind === 'otherCheckout' && runsUpstream(record.plan, 'mesos-agent'))
    return { kind: 'failed', reason: 'Upstream agents keep their volumes in place instead' };
  if (hasVolumes) {
    const request = { path: store.pathOf(name), header: createHeader(), isFinal: true };
    written.push(name);
    bytes += (await saveSnapshot(session, request)).bytes;
  }
  // Saving may have taken long, and an app may have been removed meanwhile.
  const { coverage, trash } = await fetchAcceptedCoverage();
  const trashSnapshots: string[] = [];
  for (const removal of coverage.removals) {
    const removalName = `${name}-trash-${removal.id}`;
    written.push(removalName);
    trashSnapshots.push(removalName);
    bytes += await saveRemoval(
      session,
      { trash, removal },
      { path: store.pathOf(removalName), header: createHeader() },
    );
  }
  if (written.length === 0) return { kind: 'unneeded' };
  return { kind: 'saved', snapshot: hasVolumes ? name : undefined, trashSnapshots, bytes, gaps: coverage.gaps };
}
