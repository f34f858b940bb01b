// What saving and restoring a snapshot share: the state of one run, and its view of the cluster.

import type { Workload } from '#protocols/marathon/workload';
import { retry } from '#support/async/retry';
import { adaptCommands } from '#support/command-lines';
import { DevclusterError } from '#support/errors';
import type { StepHandle } from '#support/steps/run-steps';
import { formatByteSize } from '#support/text/byte-size';
import { isUnreachable } from '../../clients/http.ts';
import { fetchWorkloads } from '../../clients/workloads.ts';
import { findUnsupportedWorkDir } from '../../cluster/data/agents/choose.ts';
import { readRemovedNodes } from '../../cluster/data/inventory.ts';
import { fetchNodeVolumes, type NodeVolumes } from '../../cluster/data/volumes.ts';
import { type JournalFile, openJournal } from '../../cluster/state/snapshot-journal.ts';
import { statePaths } from '../../runtime/paths.ts';
import type { OperationContext } from '../context.ts';
import type { DeployOptions } from '../rollout/run-deployment.ts';
import type { ClusterDestination } from '../targets/destination.ts';
import type { GracefulStopOptions } from '../volumes/graceful-stop.ts';
import {
  describeUncovered,
  type Inventory,
  type ScalableApp,
  takeInventory,
  toScalableApp,
  type UncoveredData,
} from './internal/inventory.ts';
import { addStrayVolumes } from './internal/stray-volumes.ts';

export type SessionOptions = Pick<DeployOptions, 'timeoutSeconds' | 'timeoutSetting' | 'stayUpMs'> &
  GracefulStopOptions;

export interface Session {
  context: OperationContext;
  destination: ClusterDestination;
  options: SessionOptions;
  journal: JournalFile;
}

/** Another Marathon leads within this time after a node is lost. */
const takeoverMs = 30_000;
/** The cluster's services need some space too. */
const spareBytes = 16 << 20;

export function createSession(
  context: OperationContext,
  destination: ClusterDestination,
  options: SessionOptions,
): Session {
  return { context, destination, options, journal: openJournal(statePaths(context.env), destination.name) };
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

/** Says what to do if upstream agents have no sidecar that could copy their volumes. */
export function formatUpstreamHint({ destination }: Session): string {
  const workDir = findUnsupportedWorkDir(destination.cluster);
  if (workDir)
    return `The upstream agents' work_dir ${workDir} lies outside their nodes' data, where snapshots can't reach it. Use the database's own dump, and leave work_dir out of a new cluster.`;
  return "Snapshots can't reach the volumes of upstream agents that require credentials. Use the database's own dump.";
}

export function createUncoveredError(session: Session, uncovered: readonly UncoveredData[]): DevclusterError {
  const message = `Snapshots can't cover ${uncovered.map(describeUncovered).join(', nor ')}`;
  const hint = uncovered.every(({ kind }) => kind === 'upstream')
    ? formatUpstreamHint(session)
    : "They need volumes of the type `root`. Otherwise use the database's own dump.";
  return new DevclusterError('missing', 'VOLUMES_NOT_COVERED', message, { hint, details: { uncovered } });
}

/** @param disk names the disk within a sentence @throws DevclusterError DISK_FULL */
export function assertFreeSpace(neededBytes: number, freeBytes: number, disk: string): void {
  if (neededBytes + spareBytes <= freeBytes) return;
  const [needed, free] = [neededBytes + spareBytes, freeBytes].map((bytes) => formatByteSize(bytes));
  throw new DevclusterError('missing', 'DISK_FULL', `The data needs ${needed}, but ${disk} has only ${free} free`, {
    hint: adaptCommands(
      'Nothing was changed. Free some space; `devcluster snapshot list` and `devcluster trash` show data that you may no longer need.',
    ),
    details: { neededBytes, freeBytes },
  });
}

/** Returns a function that passes archives through, and shows in the step how much of the total they have had. */
export function createByteCounter(step: StepHandle, totalBytes: number) {
  let [copiedBytes, lastText] = [0, ''];
  return async function* countBytes(archive: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
    for await (const chunk of archive) {
      copiedBytes += chunk.length;
      // The total is an estimate, which an archive may exceed.
      const percent = Math.min(99, Math.floor((100 * copiedBytes) / totalBytes));
      const text = totalBytes > 0 ? `${percent}% of ${formatByteSize(totalBytes)}` : '';
      if (text !== lastText) step.update(text);
      lastText = text;
      yield chunk;
    }
  };
}
