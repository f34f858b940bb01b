// Carries out `down`: it gathers the findings that `decideDown` needs, and saves and removes a cluster as that decides.

import { withOutcome } from '#support/errors';
import { fallBackTo } from '#support/ignored-errors';
import { type ClusterContext, createClusterContext } from '../../cluster/context.ts';
import type { DaemonMismatch } from '../../cluster/daemon/mismatch.ts';
import { type DownOptions, down } from '../../cluster/down.ts';
import { type ClusterRecord, isPlanned } from '../../cluster/state/record.ts';
import { awaitOnInterrupt, type OperationContext } from '../context.ts';
import { type FinalSnapshotKind, isTerminated, listUnsavedData, type SavedData } from '../snapshots/down-snapshots.ts';
import { decideDown, needsPreview } from './decide.ts';
import type { ReadSecretSources } from './internal/preview.ts';
import type { DownCall, DownDecision, Findings } from './types.ts';

export interface DownPlan {
  name: string;
  call: DownCall;
  found: Findings;
  decision: DownDecision;
}

export interface SavedRescue extends SavedData {
  kind: 'saved';
  snapshotKind: FinalSnapshotKind;
  /** Whether the snapshots lack some of the data. */
  isPartial: boolean;
  /** The project's folder, in which `up` brings the apps back. */
  folder: string | undefined;
}

/** What `down` has done to prevent a loss. With `none`, there was no data, or no copy of it was saved. */
type Rescue = { kind: 'none' } | SavedRescue | { kind: 'kept'; reason: string };

export interface Removal {
  name: string;
  /** Whether there was a cluster, and not only kept data. */
  removed: boolean;
  rescue: Rescue;
  /** Is set if another Docker daemon has, or may have, parts of the cluster. */
  leftBehind?: DaemonMismatch;
  /** Whether Docker may still have the cluster, since it was unavailable. */
  isUnconfirmed?: boolean;
}

interface RemovalOptions {
  /** Whether to wait for another command that is changing the cluster. */
  wait: boolean;
  /** Words the message for a removal that fails or is interrupted once the data is saved. */
  describeWayBack: (saved: SavedRescue) => string;
}

/** Decides what to announce and to save. It changes nothing. */
export async function planDown(
  context: OperationContext,
  call: DownCall,
  known: Pick<Findings, 'cluster' | 'isShared' | 'isOfOtherProject'>,
  readSecretSources?: ReadSecretSources,
): Promise<DownPlan> {
  const record = await createClusterContext(context).records.read(known.cluster).catch(fallBackTo(undefined));
  const found: Findings = { ...known, isTemporary: Boolean(record?.owner) };
  if (needsPreview(call, found)) {
    const { fetchPreview } = await import('./internal/preview.ts');
    Object.assign(found, await fetchPreview(context, found.cluster, readSecretSources));
  }
  return { name: found.cluster, call, found, decision: decideDown(call, found) };
}

/** Removes a cluster, after saving its data if the plan says so. */
export async function runDown(context: OperationContext, plan: DownPlan, options: RemovalOptions): Promise<Removal> {
  const { keepsData } = plan.call;
  const removal: Removal = { name: plan.name, removed: false, rescue: { kind: 'none' } };
  // After SIGTERM, `down --all` must still lock and end its remaining clusters.
  const signal = !keepsData && isTerminated(context.signal) ? new AbortController().signal : context.signal;
  const clusters = createClusterContext({ ...context, signal });
  const remove = async (beforeDeletingData?: DownOptions['beforeDeletingData']) => {
    removal.removed = await down(clusters, removal.name, {
      keepData: keepsData,
      wait: options.wait,
      beforeDeletingData,
      onLeftBehind: (mismatch) => Object.assign(removal, { leftBehind: mismatch }),
      onDockerSkipped: () => Object.assign(removal, { isUnconfirmed: true }),
    });
    return removal;
  };
  const { snapshot } = plan.decision;
  if (!snapshot) return remove();

  // `down` runs the save while it holds the cluster's lock. The outcome is also needed if the removal then fails.
  const progress: { hasBegun?: true; wayBack?: string } = {};
  const beforeDeletingData = async (record: ClusterRecord | undefined, mismatch?: DaemonMismatch) => {
    removal.rescue = await rescueData(context, clusters, { plan, snapshot, record, mismatch });
    progress.hasBegun = true;
    if (removal.rescue.kind === 'saved') {
      progress.wayBack = options.describeWayBack(removal.rescue);
      // From here on, Ctrl-C can't keep the data any more.
      context.interruptMessages?.add(progress.wayBack);
    }
    return { keepData: removal.rescue.kind === 'kept' };
  };
  try {
    // The removal is finished too, since the next `down` would save half-deleted volumes as the latest snapshot.
    return await awaitOnInterrupt(context, remove(beforeDeletingData));
  } catch (error) {
    const text = context.signal.aborted && !progress.hasBegun ? 'Nothing was removed.' : progress.wayBack;
    throw text ? withOutcome(error, text) : error;
  } finally {
    if (progress.wayBack) context.interruptMessages?.delete(progress.wayBack);
  }
}

interface LockedCluster {
  plan: DownPlan;
  snapshot: FinalSnapshotKind;
  record: ClusterRecord | undefined;
  mismatch: DaemonMismatch | undefined;
}

async function rescueData(
  context: OperationContext,
  clusters: ClusterContext,
  { plan: { call, found, decision }, snapshot, record, mismatch }: LockedCluster,
): Promise<Rescue> {
  if (decision.reasonToKeep) return { kind: 'kept', reason: decision.reasonToKeep };
  const { saveFinalSnapshots, reportUnrecordedData } = await import('../snapshots/final-save.ts');
  const save = isPlanned(record)
    ? await saveFinalSnapshots(context, { record, runtime: await clusters.runtime(record.runtime) }, snapshot)
    : await reportUnrecordedData(context, clusters, found.cluster);
  const lostDaemon = mismatch?.isDataElsewhere ? mismatch.recorded.address : undefined;
  const { reasonToKeep, messages } = decideDown(call, { ...found, lostDaemon, save });
  for (const { level, text } of messages) context.progress[level](text);
  if (reasonToKeep) {
    // The cluster keeps its data, so a part of it needn't be kept twice.
    save.discard();
    return { kind: 'kept', reason: reasonToKeep };
  }
  if (!save.hasSnapshot) return { kind: 'none' };
  await save.removeOlderSnapshots();
  const isPartial = listUnsavedData(save).length > 0;
  return { kind: 'saved', ...save.saved, snapshotKind: snapshot, isPartial, folder: save.folder };
}
