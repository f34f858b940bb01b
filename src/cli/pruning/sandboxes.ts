// Words the sandboxes of ended tasks that `prune` finds, skips and removes.

import { formatByteSize } from '#support/text/byte-size';
import type { ClusterSandboxes } from '../../cluster/cleanup/ended-sandboxes.ts';

/** The removed sandboxes of a cluster; `failures` says why some are left. */
export interface RemovedSandboxes {
  name: string;
  count: number;
  bytes: number;
  failures: string[];
}

function formatSandboxCount({ count, bytes }: { count: number; bytes: number }): string {
  return `${count === 1 ? '1 sandbox of an ended task' : `${count} sandboxes of ended tasks`} (${formatByteSize(bytes)})`;
}

export function describeSandboxes(cluster: ClusterSandboxes): string {
  return `${cluster.name}: ${formatSandboxCount(cluster)} can be removed, with their output; the cluster and its volumes stay`;
}

export function describeSkippedSandboxes({ name, skipped }: ClusterSandboxes): string[] {
  return [...Map.groupBy(skipped, ({ why }) => why)].map(
    ([why, nodes]) => `${name}: sandboxes on ${nodes.map(({ node }) => node).join(', ')} are skipped: ${why}.`,
  );
}

export function describeRemovedSandboxes(removed: RemovedSandboxes): string[] {
  return removed.count > 0 ? [`Removed ${formatSandboxCount(removed)} from ${removed.name}.`] : [];
}
