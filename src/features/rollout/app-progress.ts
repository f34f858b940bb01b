// Tells how far each app of a running deployment has got. Everything in this file is pure.

import type { DeploymentInfo } from '#protocols/marathon/types';
import { isPodStatus, type Workload } from '#protocols/marathon/workload';
import { hasOldTasks } from '../diagnosis/cause.ts';
import type { Diagnosis } from '../diagnosis/diagnose.ts';

/**
 * An app is `queued` until its deployment reaches its step, and `broken` if its tasks crash, are killed or can't be placed.
 * The time that it takes never makes it broken.
 */
export type AppProgress = 'queued' | 'starting' | 'up' | 'broken';

interface Observed {
  workloads: readonly Workload[];
  deployments: readonly DeploymentInfo[];
  diagnoses: readonly Diagnosis[];
  /** The apps whose tasks are killed again and again. */
  killedIds: readonly string[];
  /** Whether another deployment may be the reason why the apps don't run. */
  isExcused?: boolean;
}

export function listAppProgress(observed: Observed): Map<string, AppProgress> {
  const { workloads, deployments, diagnoses, killedIds, isExcused } = observed;
  const laterActions = deployments.flatMap(({ steps, currentStep }) =>
    steps.slice(currentStep).flatMap(({ actions }) => actions),
  );
  const judge = (workload: Workload): AppProgress => {
    const { id } = workload;
    if (laterActions.some((action) => (action.app ?? action.pod) === id)) return 'queued';
    const kind = diagnoses.find(({ app }) => app === id)?.kind;
    if (!isExcused && (kind === 'ended' || kind === 'unplaced' || killedIds.includes(id))) return 'broken';
    return kind !== undefined || (!isPodStatus(workload) && hasOldTasks(workload)) ? 'starting' : 'up';
  };
  return new Map(workloads.map((workload) => [workload.id, judge(workload)]));
}
