import type { ConsoleCluster } from '#protocols/devcluster/console';
import {
  countDesiredInstances,
  definitionOf,
  isPodStatus,
  listInstances,
  type Workload,
} from '#protocols/marathon/workload';
import { isTerminal, type TaskState } from '#protocols/mesos/types';
import { readInstanceCount } from '../../features/definitions/definition.ts';
import { toAppDefinition } from '../../features/definitions/responses.ts';
import { predictAction } from '../../features/planner/plan.ts';
import {
  decideHealthyTaskRisk,
  decideScalingRisk,
  describeHealthyTaskRisk,
  type Upgrade,
} from '../../features/rollout/healthy-task-risk.ts';
import { listRunningInstances } from '../../features/rollout/read-upgrade.ts';
import { differInScaleOnly, type StoredVersion } from '../../features/versions/restore-plan.ts';

/** What a change does to one app or pod. `cancel` ends its deployment without undoing it. */
export interface Effect {
  kind: 'replace' | 'scale' | 'cancel' | 'remove';
  id: string;
  /** The number of instances afterwards, if it may be another one. */
  instances?: number;
}

/** Returns the effect of replacing one definition by another. */
export function toEffect(current: StoredVersion, next: StoredVersion): Effect {
  const instances = readInstanceCount(next);
  const isScaling = instances !== readInstanceCount(current) && differInScaleOnly(current, next);
  return { kind: isScaling ? 'scale' : 'replace', id: current.id, instances };
}

/** Words the warning that a change may stop healthy tasks. The result is undefined if they are safe, or meant to stop. */
export function describeTaskRisk(
  effect: Effect,
  workload: Workload,
  upgrade: Upgrade,
  marathonVersion: string,
): string | undefined {
  const { kind, id } = effect;
  const before = countDesiredInstances(workload);
  const after = effect.instances ?? before;
  if (after === 0) return undefined;
  const isUpgrading = upgrade.oldVersions.length > 0;
  // After a cancellation, Marathon scales the app down without regard to health. Only the known tasks of an app's upgrade
  // are wiped before, and not those of a restart.
  const hasCrashedRestart =
    isRestarting(workload, upgrade) && listInstances(workload).some(({ state }) => isTerminal(state as TaskState));
  if (kind === 'cancel' && isUpgrading && (upgrade.hasUnknownInstances || isPodStatus(workload) || hasCrashedRestart))
    return `${id}: healthy tasks may stop, as this leaves the upgrade’s extra instances behind. Marathon 1.11 then stops running tasks first, and keeps those that wait to start.`;
  const risk = decideHealthyTaskRisk(upgrade, marathonVersion);
  if (risk) return describeHealthyTaskRisk([id], risk, 'change', marathonVersion).join(' ');
  const scalingRisk = decideScalingRisk({
    instances: { before, after, running: listRunningInstances(workload).length },
    isDuringUpgrade: kind === 'scale' && isUpgrading,
  });
  return scalingRisk && describeHealthyTaskRisk([id], scalingRisk, 'scaling', marathonVersion).join(' ');
}

function isRestarting(workload: Workload, { oldVersions }: Upgrade): boolean {
  return oldVersions.every(
    (old) => old && predictAction(definitionOf(workload), toAppDefinition(old), false).kind !== 'replace',
  );
}

/** Whether the console's Marathon chooses the tasks to stop as Marathon 1.11 does. A lenient embedded one doesn't. */
export function mayStopHealthyTasks(cluster: ConsoleCluster | undefined): boolean {
  const { target, isStrict, nodes = [] } = cluster ?? {};
  const services = nodes.flatMap((node) => node.services);
  const isUpstream = services.some(({ component, engine }) => component === 'marathon' && engine !== 'embedded');
  return target !== undefined || isStrict === true || isUpstream;
}
