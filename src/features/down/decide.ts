// The rule of `down`: it saves a snapshot first, unless --yes is given or a script runs it in CI. If it can't, it keeps
// the data in a terminal, and elsewhere deletes it after a warning, since scripts rely on an empty cluster.

import type { FinalSnapshotKind, SaveOutcome } from '../snapshots/down-snapshots.ts';
import { describeLoss, describeUnsavedData, explainUnsavedData } from './internal/messages.ts';
import type { DownCall, DownDecision, DownMessage, Findings } from './types.ts';

/**
 * Decides what is saved, what is kept and what is said. It is asked before the countdown, and again after the save,
 * whose outcome then replaces the forecast.
 */
export function decideDown(call: DownCall, found: Findings): DownDecision {
  const snapshot = chooseSnapshot(call, found);
  const keepsDataOnFailure = snapshot === 'shared' || (isInTerminal(call) && !found.lostDaemon);
  const outcome = snapshot && (found.save ?? found.preview?.forecast);
  const keepsData = outcome && (outcome.isTerminated || (keepsDataOnFailure && hasFailed(outcome, snapshot, found)));
  const reasonToKeep = keepsData ? explainUnsavedData(outcome) : undefined;
  if (found.save) {
    const messages = keepsData ? [] : describeUnsavedData(found, found.save);
    return { snapshot, reasonToKeep, messages, countdown: undefined };
  }
  const announcesLoss = needsPreview(call, found) && !keepsData;
  const messages = announcesLoss ? describeLoss(call, found, { saves: Boolean(snapshot), keepsDataOnFailure }) : [];
  if (countsDown(call) && found.isOfOtherProject) {
    if (snapshot === 'shared') messages.push(sharedDataNote);
    return { snapshot, reasonToKeep, messages, countdown: 'otherProject' };
  }
  return { snapshot, reasonToKeep, messages, countdown: messages.length > 0 ? 'dataLoss' : undefined };
}

/** Whether the decision depends on a preview, which takes time to read. */
export function needsPreview(call: DownCall, { isShared }: Findings): boolean {
  return countsDown(call) && !call.keepsData && !isShared;
}

const sharedDataNote: DownMessage = {
  level: 'note',
  text: 'Any volumes are saved or kept, so only their deletion can be undone.',
};

const countsDown = ({ isWatched, isConfirmed, isQuiet }: DownCall): boolean => isWatched && !isConfirmed && !isQuiet;
const isInTerminal = ({ isWatched, showsResult }: DownCall): boolean => isWatched && showsResult;

function chooseSnapshot(call: DownCall, { isShared, isTemporary, preview }: Findings): FinalSnapshotKind | undefined {
  if (call.keepsData) return undefined;
  // Nobody in the other checkout has agreed to lose its data, so --yes and CI don't count.
  if (isShared) return 'shared';
  if (call.isConfirmed || isTemporary) return undefined;
  // Scripts may call any other form, and their `snapshot list` must not change.
  const isPlainInTerminal = isInTerminal(call) && call.target === 'own' && !call.isQuiet;
  if (isPlainInTerminal && preview?.forecast && !preview.forecast.hasNoAppData) return 'lasting';
  // A cluster without files may still need a snapshot, since a task may write its first file as it stops.
  return call.isInCi ? undefined : 'expiring';
}

/**
 * A snapshot may lack the volumes that no snapshot can hold, unless it is for another checkout, or the user has let a
 * countdown pass that didn't name them.
 */
function hasFailed(outcome: SaveOutcome, kind: FinalSnapshotKind, { preview }: Findings): boolean {
  const { hasSnapshot, gaps, failures, hasNoAppData } = outcome;
  if (kind === 'shared') return failures.length > 0 || gaps.length > 0;
  const hasNewGap = preview !== undefined && gaps.some((gap) => !preview.forecast?.gaps.includes(gap));
  return !hasNoAppData && (failures.length > 0 || hasNewGap || (gaps.length > 0 && !hasSnapshot));
}
