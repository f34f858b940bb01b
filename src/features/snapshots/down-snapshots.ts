// The kinds and names of the snapshots that one run of `down` saves, and the outcome of that save.

import { findAbortingSignal } from '#support/processes/aborting-signal';

/** A `lasting` snapshot is named `down-…`, and so is a `shared` one, which is for another checkout. `undo-…` expires. */
export type FinalSnapshotKind = 'lasting' | 'shared' | 'expiring';

/** A cluster keeps the snapshots of this many runs of `down`. */
export const keptRuns = 3;

export const finalSnapshotPrefix = 'down-';
export const expiringSnapshotPrefix = 'undo-';
/** A snapshot of one removal in the trash has the name of its run, this text, and the removal's id. */
export const trashInfix = '-trash-';

export interface SavedData {
  /** The snapshot with the volumes. */
  snapshot: string | undefined;
  /** Each of these has one removal from the trash. */
  trashSnapshots: string[];
  bytes: number;
}

export function listSavedSnapshots({ snapshot, trashSnapshots }: SavedData): string[] {
  return snapshot ? [snapshot, ...trashSnapshots] : trashSnapshots;
}

/** `data` names what isn't saved, within a sentence. */
export interface SaveFailure {
  data: string;
  reason: string;
}

/** What a save has achieved, or is expected to achieve. */
export interface SaveOutcome {
  hasSnapshot: boolean;
  /** Names the data that no snapshot can hold, each within a sentence. */
  gaps: readonly string[];
  /** The data that couldn't be read or written. */
  failures: readonly SaveFailure[];
  /** Is set if Marathon knows that the nodes which can't be read have no app's data. */
  hasNoAppData?: boolean;
  /** Is set if SIGTERM or SIGHUP has cut the save short. */
  isTerminated?: boolean;
}

export function createFailedSave(reason: string): SaveOutcome {
  return { hasSnapshot: false, gaps: [], failures: [{ data: 'the data', reason }] };
}

export function listUnsavedData({ failures, gaps }: SaveOutcome): string[] {
  return [...failures.map(({ data }) => data), ...gaps];
}

export const describeGaps = (gaps: readonly string[]): string => `Snapshots can't cover ${gaps.join(', nor ')}`;

/** Ctrl-C comes from a person who wants the cluster back. The other signals come from a program that wants it ended. */
export const isTerminated = (signal: AbortSignal): boolean => (findAbortingSignal(signal) ?? 'SIGINT') !== 'SIGINT';
