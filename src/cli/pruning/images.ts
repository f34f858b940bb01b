// The unused images that `prune` offers. A problem with them is only a warning, since a script may prune for other reasons.

import { adaptCommands } from '#support/command-lines';
import { messageOf } from '#support/errors';
import { formatByteSize } from '#support/text/byte-size';
import type { ClusterContext } from '../../cluster/context.ts';
import { findUnusedImages, removeUnusedImages } from '../../features/prune/unused-images.ts';
import type { OwnTag } from '../../runtime/docker/images/prune.ts';

/** @param doomed the clusters that `prune` offers too */
export async function findImages(context: ClusterContext, doomed: readonly string[]): Promise<OwnTag[]> {
  try {
    const { tags, unreadCluster } = await findUnusedImages(context, doomed);
    if (unreadCluster !== undefined)
      context.progress.note(
        adaptCommands`Old images are skipped: '${unreadCluster}' may use them, and is stopped or someone else's. \`devcluster images prune\` removes them regardless.`,
      );
    return tags;
  } catch (error) {
    return warnOfFailure(context, "Images can't be listed", error);
  }
}

/** @returns the images that are removed */
export async function removeImages(context: ClusterContext, tags: readonly OwnTag[]): Promise<OwnTag[]> {
  if (tags.length === 0) return [];
  try {
    const { removed, notRemoved } = await removeUnusedImages(context, tags);
    for (const { tag, reason } of notRemoved) context.progress.warn(`${tag.reference} was not removed: ${reason}`);
    return removed;
  } catch (error) {
    return warnOfFailure(context, "Images can't be removed", error);
  }
}

function warnOfFailure({ signal, progress }: ClusterContext, text: string, error: unknown): [] {
  signal.throwIfAborted();
  progress.warn(`${text}: ${messageOf(error)}`);
  return [];
}

/** A tag has a whole commit, so each repository gets one line. The sizes include the layers that images share. */
export function describeImages(tags: readonly OwnTag[]): string[] {
  return [...Map.groupBy(tags, ({ group }) => group)].map(
    ([repository, images]) => `${repository}: ${formatImageCount(images)} that no version uses`,
  );
}

export function describeRemovedImages(tags: readonly OwnTag[]): string[] {
  return tags.length > 0 ? [`Removed ${formatImageCount(tags)}.`] : [];
}

function formatImageCount(tags: readonly OwnTag[]): string {
  const sizes = [...new Map(tags.map(({ id, bytes }) => [id, bytes])).values()];
  const size = formatByteSize(sizes.reduce((sum, bytes) => sum + bytes, 0));
  return `${sizes.length === 1 ? '1 image' : `${sizes.length} images`} (up to ${size})`;
}
