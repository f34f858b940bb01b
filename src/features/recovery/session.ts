// What saves and restores share: the state of one run, and its view of the cluster.

import type { Workload } from '#protocols/marathon/workload';
import { retry } from '#support/async/retry';
import { isUnreachable } from '../../clients/http.ts';
import { fetchWorkloads } from '../../clients/workloads.ts';
import { readRemovedNodes } from '../../cluster/data/inventory.ts';
import { fetchNodeVolumes, type NodeVolumes } from '../../cluster/data/volumes.ts';
import { findClusterLockHolder, withClusterLock } from '../../cluster/state/lock.ts';
import { type JournalFile, openJournal } from '../../cluster/state/snapshot-journal.ts';
import { statePaths } from '../../runtime/paths.ts';
import type { OperationContext } from '../context.ts';
import type { DeployOptions } from '../rollout/run-deployment.ts';
import type { ClusterDestination } from '../targets/destination.ts';
import type { GracefulStopOptions } from '../volumes/graceful-stop.ts';
import { type Inventory, type ScalableApp, takeInventory, toScalableApp } from './inventory.ts';
import { addStrayVolumes } from './stray-volumes.ts';

export type SessionOptions = Pick<
  DeployOptions,
  'timeoutSeconds' | 'timeoutSetting' | 'stayUpMs' | 'force' | 'logsInstanceChanges'
> &
  GracefulStopOptions & {
    /** Asks whether a restore may push data out of the trash, and throws if not. Without it, such a restore fails. */
    confirm?: (question: string, evictions: readonly string[]) => Promise<void>;
  };

export interface Session {
  context: OperationContext;
  destination: ClusterDestination;
  options: SessionOptions;
  journal: JournalFile;
  /**
   * The journal of the last restore from the trash that has swapped all its data. Such a restore uses up its entries, so
   * only this copy tells a repetition that nothing is lost. It stays until `trash restore` has waited for the app.
   */
  swappedJournal: JournalFile;
}

/** Another Marathon leads within this time after a node is lost. */
const takeoverMs = 30_000;

export function createSession(
  context: OperationContext,
  destination: ClusterDestination,
  options: SessionOptions,
): Session {
  const paths = statePaths(context.env);
  const swappedJournal = openJournal(paths, destination.name, 'swappedJournal');
  return { context, destination, options, journal: openJournal(paths, destination.name), swappedJournal };
}

/** Runs `work` with the cluster's lock. A command that holds it is named and waited for. */
export async function withLockedSession<T>(
  context: OperationContext,
  destination: ClusterDestination,
  { command, options }: { command: string; options: SessionOptions },
  work: (session: Session) => Promise<T>,
): Promise<T> {
  const paths = statePaths(context.env);
  const holder = await findClusterLockHolder(paths, destination.name);
  if (holder !== undefined) context.progress.note(`waiting for another command (${holder})`);
  const lock = { command, wait: true, signal: context.signal };
  return withClusterLock(paths, destination.name, lock, () => work(createSession(context, destination, options)));
}

/** Returns a session that Ctrl-C doesn't abort, for the steps that must follow in any case. */
export function withoutInterrupts(session: Session): Session {
  return { ...session, context: { ...session.context, signal: new AbortController().signal } };
}

/**
 * Repeats a request to Marathon while another one takes over.
 * @param request is given the end of the repetitions, on the clock of `performance.now()`
 */
export function retryDuringTakeover<T>(
  { context, options }: Session,
  request: (deadline: number) => Promise<T>,
): Promise<T> {
  const timeoutMs = Math.min(takeoverMs, options.timeoutSeconds * 1000);
  const deadline = performance.now() + timeoutMs;
  return retry(() => request(deadline), {
    retryable: isUnreachable,
    timeoutMs,
    maxDelayMs: 250,
    signal: context.signal,
  });
}

/** Fetches all apps and pods by their ids. */
export async function fetchApps(session: Session): Promise<Map<string, ScalableApp>> {
  const workloads = await retryDuringTakeover(session, () => fetchWorkloads(session.destination.marathon));
  return new Map(workloads.map((workload) => [workload.id, toScalableApp(workload)]));
}

export function fetchNodes({ context, destination }: Session, { measures = false } = {}): Promise<NodeVolumes[]> {
  return fetchNodeVolumes(destination.cluster, { measures, signal: context.signal });
}

export interface ClusterVolumes extends Inventory {
  workloads: Workload[];
  nodes: NodeVolumes[];
}

/** @param accountsForAllVolumes also names the volumes that no instance has on a node of the cluster, as uncovered */
export async function fetchInventory(
  session: Session,
  { measures = false, accountsForAllVolumes = false } = {},
): Promise<ClusterVolumes> {
  // Marathon is read first, so that the agents have every volume that it lists.
  const { marathon } = session.destination;
  const [workloads, stopTimes] = await Promise.all([fetchWorkloads(marathon), marathon.stopTimes()]);
  const nodes = await fetchNodes(session, { measures });
  const inventory = takeInventory(workloads, nodes, stopTimes);
  if (!accountsForAllVolumes) return { ...inventory, workloads, nodes };
  const { env, signal } = session.context;
  const removedNodes = await readRemovedNodes(session.destination.cluster.record, { paths: statePaths(env), signal });
  return { ...addStrayVolumes(inventory, { workloads, nodes, removedNodes }), workloads, nodes };
}
