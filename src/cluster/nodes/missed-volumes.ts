import { runsUpstream } from '../../topology/services.ts';
import type { PlannedRecord } from '../state/record.ts';

/** @returns a warning if the last `up` has found that tasks' bind mounts don't lead to the nodes' volumes */
export function describeMissedVolumes({ allocation, plan }: PlannedRecord): string | undefined {
  if (!allocation.bindsMissVolumes) return undefined;
  const problem =
    "With this Docker, apps with images either don't start, or write their data outside the cluster, so snapshots lack it.";
  return runsUpstream(plan, 'mesos-agent')
    ? `${problem} Under WSL, upstream agents need a Docker daemon that is installed in the distribution itself.`
    : `${problem} A new cluster in Docker 26 or later works. See "Move a cluster under WSL" in the manual's reference/upgrading.md.`;
}
