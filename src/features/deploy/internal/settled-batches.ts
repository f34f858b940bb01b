// Files that change nothing share one deployment, which saves a request for each. They are still sent and checked, and
// each keeps its entry in the result.

import { fallBackTo } from '#support/ignored-errors';
import type { Progress, Step } from '#support/logging/progress';
import { isSettled } from '../../app-state/counts.ts';
import type { Deployed } from '../../rollout/run-deployment.ts';
import type { Command, PlannedBatch } from '../types.ts';
import { isChanging } from './batch-waits.ts';

export interface MergedBatch extends PlannedBatch {
  parts: PlannedBatch[];
}

/** A proxy in front of a target may limit a request to a megabyte. */
const maxMergedLength = 256 * 1024;

/** Merges the batches of apps that stay as they are, run, and have no jobs. Any other batch stays alone. */
export async function mergeSettledBatches({
  destination,
  request: { batches },
  options,
}: Command): Promise<MergedBatch[]> {
  const isKept = ({ definitions: { apps, enclosingGroups }, steps }: PlannedBatch) =>
    apps.length > 0 &&
    !enclosingGroups &&
    // An app that is defined twice has two steps.
    steps.length === apps.length &&
    steps.every((step) => !isChanging(step) && !step.isPod && step.jobs.length === 0);
  const kept = options.wait === false ? [] : batches.filter(isKept);
  const running = kept.length > 1 ? await destination.marathon.appsWithTasks().catch(fallBackTo([])) : [];
  const soundIds = new Set(running.filter((app) => isSettled(app)).map(({ id }) => id));
  return mergeBatches(batches, new Set(kept.filter(({ roots }) => roots.every((id) => soundIds.has(id)))));
}

/** Settled batches are merged if they wait, directly or through each other, for the same unsettled ones. */
function mergeBatches(batches: readonly PlannedBatch[], settled: ReadonlySet<PlannedBatch>): MergedBatch[] {
  const merged: MergedBatch[] = [];
  const positions: number[] = [];
  const unsettledWaits: string[][] = [];
  const open = new Map<string, { position: number; length: number }>();
  for (const [i, batch] of batches.entries()) {
    const waits = batch.after.flatMap(({ index, until }) => unsettledWaits[index] ?? `${index} ${until}`);
    const key = settled.has(batch) ? (unsettledWaits[i] = [...new Set(waits)].sort()).join() : undefined;
    const length = key === undefined ? 0 : JSON.stringify(batch.definitions).length;
    const host = key === undefined ? undefined : open.get(key);
    if (host && host.length + length <= maxMergedLength) {
      host.length += length;
      positions.push(host.position);
      merged[host.position]!.parts.push(batch);
      continue;
    }
    if (key !== undefined) open.set(key, { position: merged.length, length });
    const after = batch.after.map((wait) => ({ ...wait, index: positions[wait.index]! }));
    positions.push(merged.length);
    merged.push({ ...batch, after, parts: [batch] });
  }
  return merged.map((batch) => ({
    ...batch,
    definitions: { ...batch.definitions, apps: batch.parts.flatMap(({ definitions }) => definitions.apps) },
    laterNeeds: batch.laterNeeds.map((index) => positions[index]!),
    roots: batch.parts.flatMap(({ roots }) => roots),
    steps: batch.parts.flatMap(({ steps }) => steps),
  }));
}

/** Gives each of the merged batches the outcome, with its own apps and its share of the time. */
export function splitOutcome(deployed: Deployed, parts: readonly PlannedBatch[]): Deployed[] {
  if (parts.length === 1 || !('state' in deployed)) return [deployed];
  return parts.map(({ roots }) => ({
    ...deployed,
    seconds: Math.round((100 * deployed.seconds) / parts.length) / 100,
    apps: deployed.apps.filter((id) => roots.includes(id)),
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
