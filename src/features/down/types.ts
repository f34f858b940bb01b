// What `decideDown` is given, and what it returns.

import type { Listing } from '../../cluster/data/listing.ts';
import type { FinalSnapshotKind, SaveOutcome } from '../snapshots/down-snapshots.ts';

/** How `down` was called. */
export interface DownCall {
  /** `named` stands for -c, and `all` for --all. */
  target: 'own' | 'named' | 'all';
  keepsData: boolean;
  /** Whether --yes is given. */
  isConfirmed: boolean;
  isQuiet: boolean;
  isInCi: boolean;
  /** Whether a person sees stderr and can press Ctrl-C. That isn't so with --json, or in the background. */
  isWatched: boolean;
  /** Whether stdout is a terminal too, and no pipe or file. */
  showsResult: boolean;
}

/** What `down` has found out about one cluster so far. */
export interface Findings {
  cluster: string;
  /** Whether the cluster belongs to `run` or to a test. */
  isTemporary?: boolean;
  /** Whether another checkout uses the cluster too. */
  isShared?: boolean;
  /** Whether the cluster was set up from another folder. */
  isOfOtherProject?: boolean;
  /** The address of the Docker daemon that has the cluster's data, if that daemon can't be reached. */
  lostDaemon?: string | undefined;
  /** Is read before the countdown. */
  preview?: Preview | undefined;
  /** Is set once the save has ended. */
  save?: SaveOutcome;
}

/** What removing a cluster would delete. */
export interface Preview {
  /** Describes the volumes and the trash, in a phrase for each kind. */
  data: readonly string[];
  /** The secrets that no source brings back. */
  secrets?: Listing<string>;
  /** The command that makes all nodes run, if some don't. */
  startCommand?: 'start' | 'up' | undefined;
  /** Says why it isn't known what the cluster holds. */
  readError?: string;
  /** The expected outcome of a save. It is set if there may be data. */
  forecast?: SaveOutcome;
}

export interface DownMessage {
  level: 'warn' | 'note';
  text: string;
}

export interface DownDecision {
  /** The kind of snapshot to save, if any. */
  snapshot: FinalSnapshotKind | undefined;
  /** Says why the data stays in place although --keep-data isn't given. */
  reasonToKeep: string | undefined;
  /** What the user reads before the next step: before the countdown, or between the save and the removal. */
  messages: DownMessage[];
  countdown: 'dataLoss' | 'otherProject' | undefined;
}
