// Runs the deployments of one command, in turn or as far in parallel as their dependencies allow.
import { measureCriticalPath, runTaskGraph } from '#support/async/task-graph';
import { messageOf } from '#support/errors';
import type { OperationContext } from '../../context.ts';
import { type Batch, listPredecessors } from '../../definitions/deployment-order.ts';
import type { Deployed } from '../../rollout/run-deployment.ts';
import type { BatchRun } from '../types.ts';
import { formatTitle } from './batch-steps.ts';
import { groupSettledBatches, mergeBatches, splitOutcome, splitStep } from './settled-batches.ts';

/** Each running deployment follows Marathon's events and checks its apps. */
const maxParallelDeployments = 32;

/** A smaller saving isn't worth a line of advice. */
const minSuggestedSeconds = 10;

/** After a failure, it warns of the batches that were left out, and of all errors but the first. */
export async function runBatches(
  command: Pick<BatchRun, 'context' | 'destination' | 'request' | 'options'>,
  batches: readonly Batch[],
  deployBatch: (run: BatchRun) => Promise<Deployed>,
): Promise<{ results: Deployed[]; errors: unknown[] }> {
  const { context, request } = command;
  const { keptIds = [] } = request;
  const runs = await groupSettledBatches(command, batches);
  const merged = runs.map(mergeBatches);
  const toTitle = (batch: Batch) => formatTitle(request, listRoots(batch));
  const predecessors = listPredecessors(merged, request.local?.parallel);
  const { results, errors, skipped } = await runTaskGraph(predecessors, maxParallelDeployments, async (i) => {
    const progress = splitStep(context.progress, toTitle(merged[i]!), runs[i]!.map(toTitle));
    const deployed = await deployBatch({
      ...command,
      // Node.js warns of more than ten listeners on one signal, so each deployment gets its own.
      context: { ...context, progress, signal: AbortSignal.any([context.signal]) },
      batch: merged[i]!,
      keptIds,
      roots: listRoots(merged[i]!),
      awaitedApps: listRoots(merged[i]!).filter((id) => !keptIds.includes(id)),
      earlierRoots: merged.slice(0, i).flatMap(listRoots),
    });
    return splitOutcome(deployed, runs[i]!);
  });
  if (!context.signal.aborted) for (const error of errors.slice(1)) context.progress.warn(messageOf(error));
  if (skipped.length > 0)
    context.progress.warn(`not deployed: ${skipped.flatMap((i) => listRoots(merged[i]!)).join(', ')}`);
  return { results: results.flat(), errors };
}

/** Tells a user at a terminal how much sooner batches that ran in turn would have ended in parallel. */
export function suggestParallel(
  { progress }: OperationContext,
  batches: readonly Batch[],
  results: readonly Deployed[],
): void {
  const seconds = results.map((outcome) => ('seconds' in outcome ? outcome.seconds : 0));
  const saving =
    measureCriticalPath(listPredecessors(batches, false), seconds) -
    measureCriticalPath(listPredecessors(batches, true), seconds);
  if (progress.isBrief && saving > minSuggestedSeconds)
    progress.note(
      `With \`parallel: true\` in devcluster.yml, the apps would start at once, up to ${Math.round(saving)} s sooner.`,
    );
}

const listRoots = ({ apps, groups }: Batch): string[] => [...apps, ...groups].map(({ id }) => id);
