// Divides a plan into batches, and decides what each one waits for: an app only waits for another if there is a reason.
// Everything in this file is pure.

import { isIdInGroup, toAbsoluteId } from '#protocols/marathon/definition/path-id';
import { allApps } from '../definitions/definition.ts';
import { type Batch, orderByDependencies } from '../definitions/deployment-order.ts';
import { listWritableMounts } from '../definitions/mounts.ts';
import { declaredVolumes } from '../definitions/volumes.ts';
import { listAddressWaits, listWaits, type UnorderedBatch } from './internal/batch-waits.ts';
import type { AppStep, OrderFacts, PlannedBatch } from './types.ts';

/** @param facts without these, each batch waits for the one before it */
export function planBatches(
  files: readonly Batch[],
  steps: readonly AppStep[],
  facts: OrderFacts | undefined,
): PlannedBatch[] {
  const stepsById = Map.groupBy(steps, ({ id }) => id);
  const removals = steps.filter(({ change }) => change === 'remove');
  const preparedIds = steps.filter(({ jobs }) => jobs.length > 0).map(({ id }) => id);
  const listed = orderByDependencies(files, preparedIds).map((definitions): UnorderedBatch => {
    const roots = [...definitions.apps, ...definitions.groups].map(({ id }) => id);
    const ids = new Set(allApps(definitions).map(({ id }) => id));
    const isRemoved = ({ id }: AppStep) => definitions.groups.some((group) => isIdInGroup(id, toAbsoluteId(group.id)));
    const own = [...ids].flatMap((id) => stepsById.get(id) ?? []);
    return { definitions, roots, steps: [...new Set([...own, ...removals.filter(isRemoved)])] };
  });
  if (!facts)
    return listed.map((batch, i) => ({
      ...batch,
      after: i > 0 ? [{ index: i - 1, until: 'up' }] : [],
      laterNeeds: [],
    }));
  const moved = moveBehindNamedBatches(listed, facts);
  const [waits, named] = [listWaits(moved, facts), listAddressWaits(moved, facts)];
  const listPositions = new Map(listed.map((batch, i) => [batch, i]));
  return moved.map((batch, i) => {
    const mayNeed = (other: UnorderedBatch, index: number) =>
      facts.isUnordered || named[i]!.includes(index) || listPositions.get(other)! < listPositions.get(batch)!;
    const laterNeeds = moved.flatMap((other, index) => (index > i && mayNeed(other, index) ? index : []));
    return { ...batch, after: waits[i]!, laterNeeds };
  });
}

/**
 * Moves each batch behind the later ones whose addresses it names. The list's order stays if the batch has a job, or if
 * the other one has to wait for it, directly or not. So nothing that follows a job in the list ever precedes it. A batch
 * that may be the database of a later job stays before that too, unless it calls the job's own app.
 */
function moveBehindNamedBatches(batches: readonly UnorderedBatch[], facts: OrderFacts): readonly UnorderedBatch[] {
  const hasJobs = ({ steps }: UnorderedBatch) => steps.some(({ jobs }) => jobs.length > 0);
  const named = listAddressWaits(batches, facts);
  const wished = named.map((indexes, i) => (hasJobs(batches[i]!) ? [] : indexes.filter((index) => index > i)));
  if (wished.flat().length === 0) return batches;
  const required = listWaits(batches, facts).map((waits) =>
    waits.flatMap(({ index, isForCapacity }) => (isForCapacity ? [] : index)),
  );
  const holders = batches.flatMap((batch, i) => (mayHoldData(batch) ? i : []));
  for (const [i, batch] of batches.entries())
    if (hasJobs(batch)) required[i]!.push(...holders.filter((index) => index < i && !named[index]!.includes(i)));
  const all = required.map((indexes, i) => [...indexes, ...wished[i]!]);
  const listReached = (start: number) => {
    const reached = new Set([start]);
    // The loop also visits the indexes that it adds.
    for (const index of reached) for (const next of all[index]!) reached.add(next);
    return reached;
  };
  const needs = required.map((indexes, i) => [...indexes, ...wished[i]!.filter((other) => !listReached(other).has(i))]);
  const placed = new Set<number>();
  while (placed.size < batches.length)
    placed.add(needs.findIndex((needed, i) => !placed.has(i) && needed.every((index) => placed.has(index))));
  return [...placed].map((index) => batches[index]!);
}

/** Whether any app or pod of the batch has a volume of any kind that it can write to. */
function mayHoldData({ definitions }: UnorderedBatch): boolean {
  return allApps(definitions).some(
    ({ definition }) => declaredVolumes(definition).length + listWritableMounts(definition).length > 0,
  );
}
