// The checks and the progress of copying volumes to or from a snapshot.

import { adaptCommands } from '#support/command-lines';
import { DevclusterError } from '#support/errors';
import type { StepHandle } from '#support/steps/run-steps';
import { formatByteSize } from '#support/text/byte-size';
import { findUnsupportedWorkDir } from '../../../cluster/data/agents/choose.ts';
import { describeUncovered, type UncoveredData } from '../../recovery/inventory.ts';
import type { Session } from '../../recovery/session.ts';

/** The cluster's services need some space too. */
const spareBytes = 16 << 20;

/** Says what to do if upstream agents have no sidecar that could copy their volumes. */
export function formatUpstreamHint({ destination }: Session): string {
  const workDir = findUnsupportedWorkDir(destination.cluster);
  if (workDir)
    return `The upstream agents' work_dir ${workDir} lies outside their nodes' data, where snapshots can't reach it. Use the database's own dump, and leave work_dir out of a new cluster.`;
  return "Snapshots can't reach the volumes of upstream agents that require credentials. Use the database's own dump.";
}

export function createUncoveredError(session: Session, uncovered: readonly UncoveredData[]): DevclusterError {
  const message = `Snapshots can't cover ${uncovered.map(describeUncovered).join(', nor ')}`;
  const hint = uncovered.every(({ kind }) => kind === 'upstream')
    ? formatUpstreamHint(session)
    : "They need volumes of the type `root`. Otherwise use the database's own dump.";
  return new DevclusterError('missing', 'VOLUMES_NOT_COVERED', message, { hint, details: { uncovered } });
}

/** @param disk names the disk within a sentence @throws DevclusterError DISK_FULL */
export function assertFreeSpace(neededBytes: number, freeBytes: number, disk: string): void {
  if (neededBytes + spareBytes <= freeBytes) return;
  const [needed, free] = [neededBytes + spareBytes, freeBytes].map((bytes) => formatByteSize(bytes));
  throw new DevclusterError('missing', 'DISK_FULL', `The data needs ${needed}, but ${disk} has only ${free} free`, {
    hint: adaptCommands(
      'Nothing was changed. Free some space; `devcluster snapshot list` and `devcluster trash` show data that you may no longer need.',
    ),
    details: { neededBytes, freeBytes },
  });
}

/** Returns a function that passes archives through, and shows in the step how much of the total they have had. */
export function createByteCounter(step: StepHandle, totalBytes: number) {
  let [copiedBytes, lastPercent] = [0, -1];
  return async function* countBytes(archive: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
    for await (const chunk of archive) {
      copiedBytes += chunk.length;
      // The total is an estimate, which an archive may exceed.
      const percent = Math.min(99, Math.floor((100 * copiedBytes) / totalBytes));
      if (totalBytes > 0 && percent !== lastPercent) step.update(`${percent}% of ${formatByteSize(totalBytes)}`);
      lastPercent = percent;
      yield chunk;
    }
  };
}
