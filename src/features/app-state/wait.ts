// Waits until apps and pods run. Each caller chooses a condition and its times, and reports a timeout in its own words.

import type { DeploymentInfo } from '#protocols/marathon/types';
import type { Workload } from '#protocols/marathon/workload';
import { type BackoffPolicy, createBackoff } from '#support/async/backoff';
import { untilAborted } from '#support/async/promises';
import { sleep } from '#support/async/retry';
import { fetchLiveTaskIds } from '../../cluster/access/live-tasks.ts';
import type { MarathonResponses } from '../diagnosis/cause.ts';
import { fetchMarathonState } from '../diagnosis/fetch.ts';
import { type IsLive, isSettled } from './counts.ts';

type Condition = (workload: Workload, deployments: readonly DeploymentInfo[], isLive?: IsLive) => boolean;

interface Goal {
  /** It is `isServing` or, by default, `isSettled`. */
  condition?: Condition;
  isSelected?: (workload: Workload) => boolean;
  /** With a cluster, a task only counts if its agent runs it. Marathon lists those of a lost node for a while. */
  cluster?: Parameters<typeof fetchLiveTaskIds>[0];
}

export interface WorkloadCheck {
  /** These have only the selected apps and pods. */
  responses: MarathonResponses;
  /** The apps and pods that don't meet the condition. */
  pendingIds: string[];
  isLive(task: { id: string }): boolean;
}

/** Runs one round of a wait. */
export async function checkWorkloads(all: MarathonResponses, goal: Goal): Promise<WorkloadCheck> {
  const { condition = isSettled, isSelected = () => true, cluster } = goal;
  const responses = { ...all, apps: all.apps.filter(isSelected), pods: all.pods.filter(isSelected) };
  const workloads = [...responses.apps, ...responses.pods];
  const liveIds = cluster && workloads.length > 0 ? await fetchLiveTaskIds(cluster) : undefined;
  const isLive = ({ id }: { id: string }) => liveIds?.has(id) ?? true;
  const pendingIds = workloads.filter((each) => !condition(each, all.deployments, isLive)).map(({ id }) => id);
  return { responses, pendingIds, isLive };
}

export interface WaitOptions extends Goal {
  /** The default fetches all apps and pods. */
  fetchState?: () => Promise<MarathonResponses>;
  /** Returns the ids that are still awaited after a round. */
  listAwaited(check: WorkloadCheck): string[] | Promise<string[]>;
  /** A function returns the next pause in milliseconds. */
  pauses: BackoffPolicy | (() => number);
  timeoutMs: number;
  /** Whether a round that fails is repeated while there is time. */
  retriesErrors?: boolean;
  /** Is called with the error of each round that fails. */
  onError?: (error: unknown) => void;
  signal: AbortSignal;
}

/**
 * @returns the ids that were still awaited at the timeout, or none
 * @throws the error of the last round; the signal's reason
 */
export async function waitForWorkloads(
  marathon: Parameters<typeof fetchMarathonState>[0],
  { fetchState, listAwaited, pauses, timeoutMs, retriesErrors, onError, signal, ...goal }: WaitOptions,
): Promise<string[]> {
  const deadline = performance.now() + timeoutMs;
  const choosePauseMs = typeof pauses === 'function' ? pauses : createBackoff(pauses).next;
  const runRound = async () => {
    const check = await checkWorkloads(await (fetchState?.() ?? fetchMarathonState(marathon)), goal);
    signal.throwIfAborted();
    return listAwaited(check);
  };
  for (; ; await sleep(choosePauseMs(), signal)) {
    try {
      const awaitedIds = await untilAborted(runRound(), signal);
      if (awaitedIds.length === 0 || performance.now() >= deadline) return awaitedIds;
    } catch (error) {
      signal.throwIfAborted();
      onError?.(error);
      if (!retriesErrors || performance.now() >= deadline) throw error;
    }
  }
}
