// Carries out the batches of a plan, when schedule.ts says so.
import { messageOf } from '#support/errors';
import { uniqueBy } from '#support/values/group-by';
import { createPeerGroup, mayNeed, type Peer, type PeerGroup } from '../../rollout/peers.ts';
import { type Deployed, hasStartedApps } from '../../rollout/run-deployment.ts';
import { type BatchState, hasReached, listAwaited, listJobWaits, type Stage, selectNextBatches } from '../schedule.ts';
import type { BatchRun, BatchTurn, Command, PlannedBatch } from '../types.ts';
import { formatTitle } from './batch-steps.ts';
import { isChanging } from './batch-waits.ts';
import { type CrashWatch, watchLateCrashes } from './late-crashes.ts';
import { type MergedBatch, mergeSettledBatches, splitOutcome, splitStep } from './settled-batches.ts';

interface Run {
  command: Command;
  deployBatch: (run: BatchRun) => Promise<Deployed>;
  batches: readonly MergedBatch[];
  states: BatchState[];
  /** These are absent if the batches run in turn. */
  peers: PeerGroup | undefined;
  crashes: CrashWatch | undefined;
  outcomes: Map<PlannedBatch, Deployed>;
  /** By the indexes of their batches. */
  errors: Map<number, unknown>;
  cleanups: DisposableStack;
  /** Resolves at the next change of a state. */
  change: PromiseWithResolvers<void>;
  /** A set is also iterated over what is added to it meanwhile. */
  work: Set<Promise<void>>;
}

/** Ends a batch whose jobs can't run, since an earlier batch is given up. */
class EarlierBatchFailed extends Error {}

/**
 * A failure only holds back the batches that wait for the failed one. It warns of those, and of all errors but the first.
 * @returns the results and the errors in the order of the plan
 */
export async function runBatches(
  command: Command,
  deployBatch: Run['deployBatch'],
): Promise<{ results: Deployed[]; errors: unknown[] }> {
  const { context, request, options } = command;
  const batches = await mergeSettledBatches(command);
  const isConcurrent = request.orderFacts !== undefined && batches.length > 1;
  using crashes = isConcurrent && options.wait !== false && !options.mayEnd ? watchLateCrashes(command) : undefined;
  const run: Run = {
    command,
    deployBatch,
    batches,
    crashes,
    states: batches.map(() => ({ stage: 'waiting' })),
    peers: isConcurrent ? createPeerGroup() : undefined,
    outcomes: new Map(),
    errors: new Map(),
    cleanups: new DisposableStack(),
    change: Promise.withResolvers(),
    work: new Set(),
  };
  startNextBatches(run);
  for (const work of run.work) await work;
  run.cleanups.dispose();
  const errors = uniqueBy(
    [...run.errors].sort(([a], [b]) => a - b).map(([, error]) => error),
    messageOf,
  );
  // An unchanged batch that has started has stopped at a due job.
  const isLeftOut = ({ stage }: BatchState, { steps }: PlannedBatch) =>
    stage !== 'up' && (stage !== 'waiting' || steps.some(isChanging));
  const skipped = batches.filter((batch, i) => isLeftOut(run.states[i]!, batch) && !run.errors.has(i));
  if (!context.signal.aborted) for (const error of errors.slice(1)) context.progress.warn(messageOf(error));
  const reason = isConcurrent && !context.signal.aborted ? ', for lack of what has failed' : '';
  if (skipped.length > 0)
    context.progress.warn(`not deployed: ${skipped.flatMap(({ roots }) => roots).join(', ')}${reason}`);
  return { results: request.batches.flatMap((batch) => run.outcomes.get(batch) ?? []), errors };
}

function startNextBatches(run: Run): void {
  const { starting, skipped } = selectNextBatches(run.batches, run.states);
  for (const index of skipped) run.states[index]!.isGivenUp = true;
  for (const index of starting) run.states[index]!.stage = 'started';
  for (const index of starting) run.work.add(runBatch(run, index));
  run.change.resolve();
  run.change = Promise.withResolvers();
}

async function runBatch(run: Run, index: number): Promise<void> {
  const { context, request } = run.command;
  const [batch, state] = [run.batches[index]!, run.states[index]!];
  const peer = run.peers?.join(index, batch.laterNeeds);
  const titles = batch.parts.map(({ roots }) => formatTitle(request, roots));
  const keptIds = batch.steps.filter(({ isKept }) => isKept).map(({ id }) => id);
  let hasChangedApps = false;
  try {
    // The batches that start together join their peers first.
    await Promise.resolve();
    context.signal.throwIfAborted();
    const deployed = await run.deployBatch({
      ...run.command,
      context: {
        ...context,
        progress: splitStep(context.progress, formatTitle(request, batch.roots), titles),
        // Node.js warns of more than ten listeners on one signal, so each deployment gets its own.
        signal: AbortSignal.any([context.signal]),
      },
      batch: batch.definitions,
      roots: batch.roots,
      steps: batch.steps,
      keptIds,
      awaitedApps: batch.roots.filter((id) => !keptIds.includes(id)),
      turn: createTurn(run, index, peer),
    });
    for (const [i, outcome] of splitOutcome(deployed, batch.parts).entries())
      run.outcomes.set(batch.parts[i]!, outcome);
    state.stage = 'up';
    hasChangedApps = hasStartedApps(deployed);
  } catch (error) {
    state.isGivenUp = true;
    if (!(error instanceof EarlierBatchFailed)) recordError(run, index, error);
  }
  peer?.leave(hasChangedApps);
  if (hasChangedApps) recheckCrashedBatches(run, index);
  startNextBatches(run);
}

/** The error is only printed when all batches have ended, so a terminal shows its beginning until then. */
function recordError({ command: { context }, errors, cleanups }: Run, index: number, error: unknown): void {
  errors.set(index, error);
  if (context.signal.aborted) return;
  const remove = context.progress.showLive?.(messageOf(error).split('\n', 2).join(' '));
  if (remove) cleanups.defer(remove);
}

function createTurn(run: Run, index: number, peer: Peer | undefined): BatchTurn {
  const { batches, states } = run;
  const listEarlier = () => listAwaited(listJobWaits(index), (each) => states[each]!.stage);
  const waitForEarlier = async () => {
    for (let awaited = listEarlier(); awaited.length > 0; awaited = listEarlier()) {
      if (awaited.some((each) => states[each]!.isGivenUp)) throw new EarlierBatchFailed();
      await run.change.promise;
    }
    await run.crashes?.waitForRechecks(index);
  };
  return {
    peer,
    listOtherRoots: () =>
      batches.flatMap(({ roots }, i) => (i !== index && hasReached(states[i]!.stage, 'stored') ? roots : [])),
    mayRunJobs: () => listEarlier().length === 0 && !run.crashes?.isRechecking(index),
    waitToRunJobs: () => peer?.whileIdle(waitForEarlier()) ?? waitForEarlier(),
    reach(stage: Stage) {
      if (states[index]!.isGivenUp || hasReached(states[index]!.stage, stage)) return;
      states[index]!.stage = stage;
      startNextBatches(run);
    },
  };
}

/** A batch that has seemed to run may have crashed since, for lack of the one that has just succeeded. */
function recheckCrashedBatches(run: Run, succeeded: number): void {
  const { crashes, peers } = run;
  if (!crashes || !peers) return;
  for (const index of crashes.listCrashed()) {
    const { laterNeeds } = run.batches[index]!;
    if (!mayNeed({ position: index, laterNeeds }, succeeded)) continue;
    const recheck = crashes.recheck(index, peers.join(index, laterNeeds));
    run.work.add(recheck.catch((error: unknown) => recordError(run, index, error)));
  }
  crashes.add(
    succeeded,
    run.batches[succeeded]!.steps.filter(isChanging).map(({ id }) => id),
  );
}
