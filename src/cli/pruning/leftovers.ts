// Finds what `prune` can remove, and asks the user. All questions come first, so that Ctrl-C at one changes nothing.

import { adaptCommands } from '#support/command-lines';
import { DevclusterError } from '#support/errors';
import { type ClusterSandboxes, findEndedSandboxes } from '../../cluster/cleanup/ended-sandboxes.ts';
import {
  describeOrphanedCluster,
  findOrphanedClusters,
  type OrphanedCluster,
} from '../../cluster/cleanup/orphaned-clusters.ts';
import { findLeftSnapshots, type LeftSnapshot } from '../../features/prune/left-snapshots.ts';
import type { OwnTag } from '../../runtime/docker/images/prune.ts';
import { toClusterContext } from '../cluster/open-cluster.ts';
import type { CommandContext } from '../table/spec.ts';
import { canPrompt, confirm } from '../terminal/user-input.ts';
import { describeImages, findImages } from './images.ts';
import { describeSandboxes, describeSkippedSandboxes } from './sandboxes.ts';
import { canChooseSnapshots, chooseSnapshots } from './snapshots.ts';

export interface Leftovers {
  orphans: OrphanedCluster[];
  sandboxes: ClusterSandboxes[];
  images: OwnTag[];
  snapshots: LeftSnapshot[];
}

const nothing: Leftovers = { orphans: [], sandboxes: [], images: [], snapshots: [] };

/** @returns `isAnyFound` also counts the sandboxes that are skipped */
export async function findLeftovers(context: CommandContext): Promise<Leftovers & { isAnyFound: boolean }> {
  const clusterContext = toClusterContext(context);
  const orphans = await findOrphanedClusters(clusterContext);
  const names = orphans.map(({ name }) => name);
  const sandboxesByCluster = await findEndedSandboxes(clusterContext, names);
  const skipped = sandboxesByCluster.flatMap(describeSkippedSandboxes);
  for (const line of skipped) context.progress.note(line);
  const sandboxes = sandboxesByCluster.filter(({ count }) => count > 0);
  const images = await findImages(clusterContext, names);
  const snapshots = await findLeftSnapshots(context.env);
  const isAnyFound = [orphans, sandboxes, images, snapshots, skipped].some(({ length }) => length > 0);
  return { orphans, sandboxes, images, snapshots, isAnyFound };
}

/** @throws DevclusterError NEEDS_CONSENT, or DECLINED if the user says no and picks no snapshot either */
export async function chooseLeftovers(context: CommandContext, found: Leftovers): Promise<Leftovers> {
  const pickSnapshots = async () => (canChooseSnapshots(context) ? chooseSnapshots(context, found.snapshots) : []);
  let isConfirmed: boolean;
  try {
    isConfirmed = await confirmRemoval(context, found);
  } catch (error) {
    const isDeclined = error instanceof DevclusterError && error.code === 'DECLINED';
    const snapshots = isDeclined ? await pickSnapshots() : [];
    if (snapshots.length === 0) throw error;
    return { ...nothing, snapshots };
  }
  return { ...(isConfirmed ? found : nothing), snapshots: await pickSnapshots() };
}

/** Asks one question for everything but the snapshots. */
async function confirmRemoval(context: CommandContext, { orphans, sandboxes, images }: Leftovers): Promise<boolean> {
  const lines = [
    ...orphans.map(describeOrphanedCluster),
    ...sandboxes.map(describeSandboxes),
    ...describeImages(images),
  ];
  if (lines.length === 0) return false;
  // Nearly every machine has ended tasks and old images, so those alone must not make a script fail for lack of consent.
  if (orphans.length === 0 && !context.globals.yes && !canPrompt(context)) {
    for (const line of [...lines, adaptCommands('`devcluster prune --yes` removes them.')]) context.progress.note(line);
    return false;
  }
  await confirm(context, `Remove ${orphans.length === 1 && lines.length === 1 ? 'it' : 'them'}?`, lines);
  return true;
}
