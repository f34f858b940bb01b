import { settleAll } from '#support/async/promises';
import { settings } from '../../config/settings.ts';
import type { ClusterConfig } from '../../config/types.ts';
import type { Runtime } from '../../runtime/types.ts';
import { servicesOf } from '../../topology/services.ts';
import type { ClusterPlan } from '../../topology/types.ts';
import type { ClusterContext, OpenCluster } from '../context.ts';
import { enforceHardDeadline } from './deadline.ts';
import { createNotReadyError } from './not-ready-error.ts';
import { awaitReady } from './readiness.ts';
import type { ReadinessOptions, ReadinessResult } from './state.ts';

export interface WaitOptions extends Omit<ReadinessOptions, 'eventsOnlyMs' | 'contention'> {
  runtime: Runtime;
  /** Is set for a timeout that the user gave. Other timeouts are stretched on a busy machine. */
  isHardDeadline?: boolean;
}

/** Returns the timeout for a whole start, in seconds. The default is extended for programs that start slowly. */
export function computeStartTimeout({ timeouts }: ClusterConfig, plan: ClusterPlan): number {
  if (timeouts.up !== settings['timeouts.up'].default) return timeouts.up;
  const slowest = plan.nodes.flatMap(servicesOf).map(({ startSeconds }) => startSeconds ?? 0);
  return timeouts.up + Math.max(0, ...slowest);
}

export function buildWaitOptions(
  { progress, signal, probe }: ClusterContext,
  { record: { config, plan }, runtime }: OpenCluster,
  givenTimeout: number | undefined,
): Omit<WaitOptions, 'nodes'> {
  return {
    runtime,
    plan,
    timeoutSeconds: givenTimeout ?? computeStartTimeout(config, plan),
    isHardDeadline: givenTimeout !== undefined,
    serviceTimeoutSeconds: config.timeouts.service,
    progress,
    signal,
    probe,
  };
}

/**
 * Runs `start` while watching the units, and resolves when their services are ready. `start` must not stop a unit,
 * since the unit's end would count as a failure. The timeout begins now; a hard one also applies to the requests of the
 * runtime that is passed to `start`.
 * @throws DevclusterError naming the service at fault, with its last log lines; the signal's reason
 */
export async function startAndWait(
  requestedOptions: WaitOptions,
  start: (runtime: Runtime) => Promise<void>,
): Promise<Extract<ReadinessResult, { ready: true }>> {
  const options = requestedOptions.isHardDeadline
    ? { ...requestedOptions, ...enforceHardDeadline(requestedOptions.runtime, requestedOptions.timeoutSeconds) }
    : requestedOptions;
  const { runtime, plan, signal } = options;
  const stopWaiting = new AbortController();
  const readiness = awaitReady({
    ...options,
    signal: AbortSignal.any([signal, stopWaiting.signal]),
    eventsOnlyMs: chooseEventsOnlyMs(runtime, plan),
  });
  // Only the awaited nodes are watched, because watching a running node is expensive in Docker.
  const awaitedNodes = plan.nodes.filter((node) => options.nodes.some(({ name }) => name === node.name));
  runtime.watch({ ...plan, nodes: awaitedNodes }, readiness.event, stopWaiting.signal);
  const timeoutMs = Math.min(options.serviceTimeoutSeconds, options.timeoutSeconds) * 1000;
  const limits = { timeoutMs, signal: stopWaiting.signal };
  const portsOpened = runtime.docker?.openPorts(plan, limits);
  const routerStarted = Promise.resolve(runtime.docker?.ensureRouter(plan, limits));
  const unitsStarted = settleAll([start(runtime), Promise.resolve(portsOpened), routerStarted]).then(() => {});
  readiness.starting(unitsStarted);
  try {
    // A failed start ends the wait, and a failed service ends it before everything was started.
    const [result] = await Promise.all([readiness.result, unitsStarted]);
    if (!result.ready) throw await createNotReadyError(options, result.failure);
    return result;
  } finally {
    stopWaiting.abort();
    await Promise.allSettled([readiness.result, unitsStarted]);
  }
}

/**
 * Chooses for how long services are only probed after an event. In Docker this is longer, because its proxies accept
 * connections before a service listens, so an early probe may hang, and because containers start one after the other.
 * Upstream programs in containers send no events, so they are polled from the start.
 */
function chooseEventsOnlyMs(runtime: Runtime, plan: ClusterPlan): number {
  if (runtime.kind === 'process') return 500;
  return plan.engine === 'embedded' ? 5_000 : 0;
}
