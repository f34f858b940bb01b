import { exitCodes } from '#support/errors';
import { removeEndedSandboxes } from '../../cluster/cleanup/ended-sandboxes.ts';
import { describeRemovedWorktree, findRemovedWorktrees } from '../../cluster/cleanup/removed-worktrees.ts';
import type { PrunedClusters } from '../../cluster/cleanup/temporary-clusters.ts';
import { toClusterContext } from '../cluster/open-cluster.ts';
import type { Context } from '../commands.ts';
import { pruneOrphans, pruneTests } from '../pruning/clusters.ts';
import { describeRemovedImages, removeImages } from '../pruning/images.ts';
import { chooseLeftovers, findLeftovers, type Leftovers } from '../pruning/leftovers.ts';
import { describeRemovedSandboxes, type RemovedSandboxes } from '../pruning/sandboxes.ts';
import {
  canChooseSnapshots,
  describeKeptSnapshots,
  describeRemovedSnapshot,
  removeSnapshots,
} from '../pruning/snapshots.ts';

type PruneContext = Context<'prune'>;

interface Outcome {
  /** The JSON. It only has `sandboxes` if there were any to remove. */
  document: PrunedClusters & { sandboxes?: RemovedSandboxes[] };
  /** Says what was removed besides clusters. */
  lines: string[];
}

/**
 * `prune`: frees disk space, after asking;
 * `prune --test`: removes clusters of tests whose process has ended, without asking.
 */
export async function run(context: PruneContext): Promise<number> {
  if (context.options.test === true) return report(context, { document: await pruneTests(context), lines: [] });
  // The clusters of removed worktrees stay, since they may hold the only copy of some data.
  const findWorktrees = () => findRemovedWorktrees(toClusterContext(context).records);
  const { found, outcome } = await pruneLeftovers(context).catch(async (error: unknown) => {
    // A user who declines the removal of other leftovers must still learn of these clusters.
    for (const each of await findWorktrees().catch(() => [])) context.progress.note(describeRemovedWorktree(each));
    throw error;
  });
  const removedWorktrees = await findWorktrees();
  const document = { ...outcome.document, ...(removedWorktrees.length > 0 && { removedWorktrees }) };
  const keptLines = [
    ...removedWorktrees.map(describeRemovedWorktree),
    ...describeKeptSnapshots(canChooseSnapshots(context) ? [] : found.snapshots),
  ];
  return report(context, { ...outcome, document }, { isAnyFound: found.isAnyFound, keptLines });
}

async function pruneLeftovers(context: PruneContext) {
  const found = await findLeftovers(context);
  return { found, outcome: await removeLeftovers(context, await chooseLeftovers(context, found)) };
}

async function removeLeftovers(context: PruneContext, chosen: Leftovers): Promise<Outcome> {
  const snapshots = await removeSnapshots(context, chosen.snapshots);
  const clusters = await pruneOrphans(context, chosen.orphans);
  const sandboxes = await Promise.all(
    chosen.sandboxes.map(async (each) => ({ name: each.name, ...(await removeEndedSandboxes(each, context.signal)) })),
  );
  const images = await removeImages(toClusterContext(context), chosen.images);
  const lines = [
    ...sandboxes.flatMap(describeRemovedSandboxes),
    ...describeRemovedImages(images),
    ...snapshots.map(describeRemovedSnapshot),
  ];
  return { document: sandboxes.length > 0 ? { ...clusters, sandboxes } : clusters, lines };
}

/** @returns the exit code */
function report(
  { progress, output }: PruneContext,
  { document, lines }: Outcome,
  { isAnyFound = false, keptLines = [] as string[] } = {},
): number {
  const { removed, failed, sandboxes = [] } = document;
  const failures = [
    ...failed.map(({ name, reason }) => `'${name}' was not removed: ${reason}`),
    ...sandboxes.flatMap(({ name, failures }) => failures.map((why) => `Sandboxes of '${name}' are left on ${why}`)),
  ];
  for (const failure of failures) progress.warn(failure);
  const isAnyLeft = isAnyFound || failures.length + keptLines.length > 0;
  const summary = [...(removed.length > 0 ? [`Removed ${removed.join(', ')}.`] : []), ...lines].join('\n');
  const fallback = isAnyLeft ? 'Nothing was removed.' : 'There was nothing to remove.';
  output.result(document, [summary || fallback, ...keptLines].join('\n'));
  return failures.length > 0 ? exitCodes.unexpected : exitCodes.ok;
}
