// Decides whether Marathon 1.11 may stop healthy tasks when a change replaces an unfinished upgrade. Everything in this
// file is pure, and the console's page uses it too.
//
// Such a change finds more instances than the app should have, and Marathon stops the surplus at once. It begins with
// the instances that it doesn't count as healthy, and otherwise follows no order. An instance counts as healthy if Mesos
// says so, or if its version has no check of any kind.

import type { AppDefinition } from '#protocols/marathon/types';
import { isRunByMesos } from '#protocols/marathon/upgrade-stall';

/** The fields that give an app or a pod its checks. */
export type CheckFields = Partial<Pick<AppDefinition, 'healthChecks' | 'readinessChecks' | 'check'>> & {
  containers?: readonly { healthCheck?: unknown }[];
};

/** An upgrade that is unfinished, or that is about to begin and may be rolled back. */
export interface Upgrade {
  /** The earlier versions whose tasks run. A version that can't be read is undefined. */
  oldVersions: readonly (CheckFields | undefined)[];
  newVersion: CheckFields;
  /** Whether a running task of the new version passes a health check. */
  hasPassingNewTask: boolean;
}

/** The reason why Marathon may keep a task of the new version, and stop a healthy old one. */
export type HealthyTaskRisk = 'oldTasksUncounted' | 'newVersionUnchecked' | 'newTasksCounted' | 'waitingInstancesKept';

/** The event that may stop the tasks: this change, the rollback that may follow it, or a change that the user may make. */
export type RiskOccasion = 'change' | 'rollback' | 'laterChange' | 'scaling';

/** Returns undefined if the old tasks are safe. */
export function decideHealthyTaskRisk({
  oldVersions,
  newVersion,
  hasPassingNewTask,
}: Upgrade): HealthyTaskRisk | undefined {
  if (oldVersions.length === 0) return undefined;
  // Tasks without a check always count, so they are safe unless a failed version, new or earlier, has no check either.
  const areUncheckedTasksSafe = oldVersions.length === 1 && hasAnyCheck(newVersion);
  const isSafe = (version: CheckFields) => hasMesosCheck(version) || (areUncheckedTasksSafe && !hasAnyCheck(version));
  if (!oldVersions.every((version) => version && isSafe(version))) return 'oldTasksUncounted';
  if (!hasAnyCheck(newVersion)) return 'newVersionUnchecked';
  return hasPassingNewTask && hasMesosCheck(newVersion) ? 'newTasksCounted' : undefined;
}

/** A change of an app's number of instances. */
interface Scaling {
  instances: { before: number; after: number; running: number };
  /** Whether the change does nothing but scale an app whose upgrade is unfinished. */
  isDuringUpgrade: boolean;
}

/** Marathon ignores health when it scales, and removes the instances that wait to be launched last. */
export function decideScalingRisk({ instances, isDuringUpgrade }: Scaling): HealthyTaskRisk | undefined {
  const { before, after, running } = instances;
  const removesBesideWaiting = after < before && running < before;
  return running > 0 && after > 0 && (isDuringUpgrade || removesBesideWaiting) ? 'waitingInstancesKept' : undefined;
}

const hasPodCheck = ({ containers }: CheckFields): boolean =>
  containers?.some(({ healthCheck }) => healthCheck) === true;

function hasMesosCheck(version: CheckFields): boolean {
  return hasPodCheck(version) || version.healthChecks?.some(isRunByMesos) === true;
}

function hasAnyCheck(version: CheckFields): boolean {
  const { healthChecks, readinessChecks, check } = version;
  return hasPodCheck(version) || Boolean(healthChecks?.length || readinessChecks?.length || check);
}

const occasionTexts: Record<RiskOccasion, string> = {
  change: ', as this replaces an unfinished upgrade',
  rollback: ' if this upgrade fails and is rolled back',
  scaling: ', as this scales the app while instances wait',
  laterChange: ' if you undo or replace this unfinished upgrade',
};

const riskTexts: Record<HealthyTaskRisk, readonly string[]> = {
  oldTasksUncounted: [
    "Marathon 1.11 stops surplus tasks at once, and can't tell which of them work.",
    'A health check that Mesos runs, such as MESOS_HTTP, protects later upgrades.',
  ],
  newVersionUnchecked: [
    'The new version has no check, so Marathon 1.11 counts its crashing tasks too.',
    'Give every version a health check that Mesos runs, such as MESOS_HTTP.',
  ],
  waitingInstancesKept: [
    'Marathon 1.11 stops running tasks first, and keeps those that wait to start.',
    'No health check prevents that, not even MESOS_HTTP.',
  ],
  newTasksCounted: [
    'New tasks pass their check, so Marathon 1.11 may keep them and stop old ones.',
    'A check such as MESOS_HTTP only protects old tasks while the new ones fail it.',
  ],
};

/** Returns the sentences of the warning: the risk, its reason and the remedy. */
export function describeHealthyTaskRisk(
  ids: readonly string[],
  risk: HealthyTaskRisk,
  occasion: RiskOccasion,
): string[] {
  return [`${ids.join(', ')}: healthy tasks may stop${occasionTexts[occasion]}.`, ...riskTexts[risk]];
}
