import type { LoadedConfig } from '../../config/load.ts';
import type { PullPolicy } from '../../runtime/types.ts';
import type { ClusterContext } from '../context.ts';
import type { DaemonMismatch } from '../daemon/mismatch.ts';
import type { Ownership } from '../state/checkouts.ts';
import type { ClusterOwner } from '../state/owner.ts';
import type { ClusterRecord } from '../state/record.ts';
import type { RuntimeNeeds } from './choose-runtime.ts';
import type { ExistingState } from './undo.ts';

export interface UpOptions {
  loaded: LoadedConfig;
  /** Which images of upstream programs to pull; default: the missing ones. */
  pull?: PullPolicy;
  /** Whether to keep a new cluster when its start fails. */
  keepFailed: boolean;
  /** Whether to wait for another command that is changing the cluster. */
  wait: boolean;
  /** Makes the cluster a temporary one. The cluster must be new, or belong to this owner already. */
  owner?: ClusterOwner;
  /** Whether the owner's cluster must stop, and may be removed by the next job, if this job's container is killed. */
  endsWithJob?: boolean;
  /**
   * Returns the cluster's new owner, if any, or refuses the command. It is called with the lock held, since another command
   * may have created the cluster in the meantime.
   */
  claim?: (record: ClusterRecord | undefined) => Promise<Ownership | undefined>;
  /** Is called when a new cluster's record and folder exist, before anything is started. */
  onRecordCreated?: () => void;
  /** Is only called if `auto` chooses a new cluster's runtime. */
  findNeeds?: (() => Promise<RuntimeNeeds>) | undefined;
}

/** What the steps of one `up` share. */
export interface UpRun {
  readonly context: ClusterContext;
  readonly options: UpOptions;
  /** The record that the last command stored; undefined if there is no cluster, or only its kept data. */
  readonly previous: ClusterRecord | undefined;
  /** The record with the new configuration, before any step has changed the allocation or the plan. */
  readonly record: ClusterRecord;
  readonly daemonMismatch: DaemonMismatch | undefined;
  readonly existing: ExistingState;
  /** The result of `findNeeds`, if it was called. */
  readonly needs: RuntimeNeeds;
  readonly timings: UpTimings;
}

/** The steps update these. Moments are by `performance.now()`. */
interface UpTimings {
  /** When the command got the cluster's lock. */
  readonly startedMs: number;
  pullSeconds: number;
  /** How long nodes have taken to stop, which `timeouts.up` doesn't limit. */
  stopSeconds: number;
  /** When all images were available and all rolling restarts were done. The start-up report counts from here. */
  imagesMs: number;
}

export async function measureStop<T>({ timings }: UpRun, stop: () => Promise<T>): Promise<T> {
  const startedMs = performance.now();
  const result = await stop();
  timings.stopSeconds += (performance.now() - startedMs) / 1000;
  return result;
}
