// Decides when the batches of a plan start, for every command and the library. Everything in this file is pure.

import type { BatchWait, PlannedBatch } from './types.ts';

/** How far a batch has got. It is `prepared` once its jobs have run or turned out not to be due. */
const stages = ['waiting', 'started', 'prepared', 'stored', 'up'] as const;
export type Stage = (typeof stages)[number];

export interface BatchState {
  stage: Stage;
  /** Whether it has failed or was left out, so that it stays at its stage. */
  isGivenUp?: boolean;
}

/** Marathon refuses more than 100 deployments at a time, and other commands may run some. */
export const maxRunningBatches = 64;

export const hasReached = (stage: Stage, goal: Stage): boolean => stages.indexOf(stage) >= stages.indexOf(goal);

const isRunning = ({ stage, isGivenUp }: BatchState): boolean => !isGivenUp && stage !== 'waiting' && stage !== 'up';

/** Lists the indexes of the batches that haven't got as far as these waits ask. */
export function listAwaited(waits: readonly BatchWait[], stageOf: (index: number) => Stage): number[] {
  return waits.filter(({ index, until }) => !hasReached(stageOf(index), until)).map(({ index }) => index);
}

/** A job may need anything that precedes it, such as its database. */
export function listJobWaits(index: number): BatchWait[] {
  return Array.from({ length: index }, (_, earlier) => ({ index: earlier, until: 'up' }));
}

/** Adds to the waits of each batch those of the batches that it waits for. */
export function listIndirectWaits(batches: readonly Pick<PlannedBatch, 'after'>[]): BatchWait[][] {
  const all: BatchWait[][] = [];
  for (const { after } of batches) {
    const strongest = new Map<number, BatchWait>();
    for (const wait of after.flatMap((direct) => [direct, ...all[direct.index]!]))
      if (hasReached(wait.until, strongest.get(wait.index)?.until ?? 'waiting')) strongest.set(wait.index, wait);
    all.push([...strongest.values()]);
  }
  return all;
}

/** Selects the waiting batches that start now, and those that never will, since one that they wait for is given up. */
export function selectNextBatches(
  batches: readonly Pick<PlannedBatch, 'after'>[],
  states: readonly BatchState[],
): { starting: number[]; skipped: number[] } {
  const [ready, skipped]: [number[], number[]] = [[], []];
  for (const [i, { after }] of batches.entries()) {
    if (states[i]!.stage !== 'waiting' || states[i]!.isGivenUp) continue;
    const isGivenUp = (index: number) => states[index]!.isGivenUp || skipped.includes(index);
    const waits = after.filter(({ index, isForCapacity }) => !(isForCapacity && isGivenUp(index)));
    const awaited = listAwaited(waits, (index) => states[index]!.stage);
    if (awaited.length === 0) ready.push(i);
    else if (awaited.some(isGivenUp)) skipped.push(i);
  }
  return { starting: ready.slice(0, Math.max(0, maxRunningBatches - states.filter(isRunning).length)), skipped };
}
