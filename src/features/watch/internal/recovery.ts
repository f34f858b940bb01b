// Notices that an app whose deployment has failed runs after all, as it may once its database is up.
import { fetchWorkloads } from '../../../clients/workloads.ts';
import { definitionOf, isPodStatus, listTasks, type Workload } from '../../../protocols/marathon/workload.ts';
import { sleep } from '../../../support/async/retry.ts';
import { fallBackTo } from '../../../support/ignored-errors.ts';
import type { AppShape } from '../../definitions/shape.ts';
import { hasOldTasks, isFullyRunning } from '../../diagnosis/cause.ts';
import type { Destination } from '../../targets/destination.ts';
import { compareApp } from '../../versions/differences.ts';

const checkIntervalMs = 2000;

/**
 * Resolves when two checks in a row have found the same healthy tasks of this definition.
 * @throws the signal's reason
 */
export async function waitForRecovery(
  { marathon }: Destination,
  definition: AppShape,
  signal: AbortSignal,
): Promise<void> {
  for (let previousTasks: string | undefined; ; ) {
    await sleep(checkIntervalMs, signal);
    const tasks = identifyHealthyTasks(await fetchWorkloads(marathon).catch(fallBackTo([])), definition);
    signal.throwIfAborted();
    if (tasks !== undefined && tasks === previousTasks) return;
    previousTasks = tasks;
  }
}

function identifyHealthyTasks(workloads: readonly Workload[], definition: AppShape): string | undefined {
  const workload = workloads.find(({ id }) => id === definition.id);
  if (!workload) return undefined;
  const isHealthy = isPodStatus(workload)
    ? workload.status === 'STABLE'
    : isFullyRunning(workload) && !hasOldTasks(workload);
  // Another command may have deployed another version.
  if (!isHealthy || compareApp(definitionOf(workload), definition).change !== 'none') return undefined;
  return listTasks(workload)
    .map(({ id }) => id)
    .sort()
    .join(' ');
}
