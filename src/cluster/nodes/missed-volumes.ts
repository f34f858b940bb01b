import type { Progress } from '#support/logging/progress';
import { runsUpstream } from '../../topology/services.ts';
import type { PlannedRecord } from '../state/record.ts';

/** Warns if the last `up` has found that tasks' bind mounts don't lead to the nodes' volumes. */
export function warnOfMissedVolumes(progress: Progress, { allocation, plan }: PlannedRecord): void {
  if (!allocation.bindsMissVolumes) return;
  const problem =
    "With this Docker, apps with images either don't start, or write their data outside the cluster, where snapshots neither save nor restore it.";
  const remedy = runsUpstream(plan, 'mesos-agent')
    ? 'Under WSL, upstream agents need a Docker daemon that is installed in the distribution itself.'
    : 'A new cluster in Docker 26 or later works. See "Move a cluster under WSL" in the manual\'s reference/upgrading.md.';
  progress.warn(`${problem} ${remedy}`);
}
