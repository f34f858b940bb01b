// Each deployment reads all apps several times, so files that change nothing share one. They are still sent and checked, and each
// keeps its entry in the result.

import { toAbsoluteId } from '#protocols/marathon/definition/path-id';
import { fallBackTo } from '#support/ignored-errors';
import type { Progress, Step } from '#support/logging/progress';
import { isFullyRunning } from '../../app-state/counts.ts';
import type { Batch } from '../../definitions/deployment-order.ts';
import type { Deployed } from '../../rollout/run-deployment.ts';
import type { BatchRun } from '../types.ts';

/** A proxy in front of a target may limit a request to a megabyte. */
const maxMergedLength = 256 * 1024;

/** Groups consecutive batches of apps that stay as they are, run, and have no jobs. Any other batch stays alone. */
export async function groupSettledBatches(
  { destination, request, options }: Pick<BatchRun, 'destination' | 'request' | 'options'>,
  batches: readonly Batch[],
): Promise<Batch[][]> {
  const appsWithJobs = request.local?.prepare?.map(({ app }) => toAbsoluteId(app)) ?? [];
  const changes = Map.groupBy(request.changes ?? [], ({ id }) => id);
  const isKept = ({ id }: { id: string }) => {
    const [planned, redefined] = changes.get(id) ?? [];
    return planned?.change === 'none' && planned.action.kind === 'keep' && !redefined && !appsWithJobs.includes(id);
  };
  const kept = batches.filter(({ apps, enclosingGroups }) => apps.length > 0 && !enclosingGroups && apps.every(isKept));
  // In parallel, a merged batch would make its dependents wait for the dependencies of all its apps.
  const mayMerge = ({ length }: Batch[]) => length > 1 && (!request.local?.parallel || length === batches.length);
  const separate = batches.map((batch) => [batch]);
  if (options.wait === false || !mayMerge(kept)) return separate;
  const running = await destination.marathon.appsWithTasks().catch(fallBackTo([]));
  const soundIds = new Set(running.filter(isFullyRunning).map(({ id }) => id));
  const settled = kept.filter(({ apps }) => apps.every(({ id }) => soundIds.has(id)));
  return mayMerge(settled) ? groupConsecutive(batches, new Set(settled)) : separate;
}

function groupConsecutive(batches: readonly Batch[], settled: ReadonlySet<Batch>): Batch[][] {
  const runs: Batch[][] = [];
  let runLength = Infinity;
  for (const batch of batches) {
    const length = settled.has(batch) ? JSON.stringify(batch).length : Infinity;
    if (runLength + length > maxMergedLength) {
      runs.push([]);
      runLength = 0;
    }
    runs.at(-1)!.push(batch);
    runLength += length;
  }
  return runs;
}

export function mergeBatches(batches: readonly Batch[]): Batch {
  return { ...batches[0]!, apps: batches.flatMap(({ apps }) => apps) };
}

/** Gives each of the merged batches the outcome, with its own apps and its share of the time. */
export function splitOutcome(deployed: Deployed, batches: readonly Batch[]): Deployed[] {
  if (batches.length === 1 || !('state' in deployed)) return [deployed];
  return batches.map(({ apps }) => ({
    ...deployed,
    seconds: Math.round((100 * deployed.seconds) / batches.length) / 100,
    apps: deployed.apps.filter((id) => apps.some((app) => app.id === id)),
  }));
}

/** In a log, the step of a merged deployment leaves the line of each of its batches. */
export function splitStep(progress: Progress, mergedTitle: string, titles: readonly string[]): Progress {
  if (titles.length === 1 || progress.isBrief) return progress;
  const withSplitResult = (step: Step): Step => ({
    ...step,
    done(text) {
      step.dismiss();
      for (const each of progress.steps(titles)) each.done(text);
    },
  });
  return {
    ...progress,
    steps: (shown) => progress.steps(shown).map((step, i) => (shown[i] === mergedTitle ? withSplitResult(step) : step)),
  };
}
