// Decides whether Marathon may stop healthy tasks although the failed ones are wiped first; see `wipeFailedUpgrades`.
// Everything in this file is pure, and the console's page uses it too.
//
// Marathon stops a surplus of instances at once. It begins with those that it doesn't count as healthy, and otherwise
// follows no order. An instance counts as healthy if Mesos says so, or if its version has no check of any kind.
// Marathon 1.9 follows no order at all.

import { findKillOrder } from '#protocols/marathon/known-version';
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
  /** Whether a running instance of a pod's new version passes its health checks. */
  hasPassingNewPod?: boolean;
  /** Whether instances of an app wait for their first launch, and can't be wiped since their ids are unknown. */
  hasUnknownInstances?: boolean;
}

/** The reason why Marathon may keep a task of the new version, and stop a healthy old one. */
export type HealthyTaskRisk =
  | 'newVersionUnchecked'
  | 'newPodsCounted'
  | 'waitingInstancesCounted'
  | 'waitingInstancesKept'
  | 'healthIgnored'
  | 'unknownMarathon';

/** The event that may stop the tasks: this change, or the rollback that may follow it. */
export type RiskOccasion = 'change' | 'rollback' | 'scaling';

/** Returns undefined if the old tasks are safe. */
export function decideHealthyTaskRisk(upgrade: Upgrade, marathonVersion: string): HealthyTaskRisk | undefined {
  const { oldVersions, newVersion, hasPassingNewPod, hasUnknownInstances } = upgrade;
  if (oldVersions.length === 0) return undefined;
  const killOrder = findKillOrder(marathonVersion);
  if (!killOrder) return 'unknownMarathon';
  // A pod's instances aren't wiped.
  if (killOrder === 'arbitrary') return hasUnknownInstances || newVersion.containers ? 'healthIgnored' : undefined;
  if (!hasAnyCheck(newVersion)) return 'newVersionUnchecked';
  if (hasPassingNewPod) return 'newPodsCounted';
  const countsAsHealthy = (version?: CheckFields) =>
    version && (!hasAnyCheck(version) || version.healthChecks?.some(isRunByMesos));
  return hasUnknownInstances && !oldVersions.every(countsAsHealthy) ? 'waitingInstancesCounted' : undefined;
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

function hasAnyCheck({ healthChecks, readinessChecks, check, containers }: CheckFields): boolean {
  return Boolean(
    healthChecks?.length || readinessChecks?.length || check || containers?.some((each) => each.healthCheck),
  );
}

const occasionTexts: Record<RiskOccasion, string> = {
  change: ', as this replaces an unfinished upgrade',
  rollback: ' if this upgrade fails and is rolled back',
  scaling: ', as this scales the app while instances wait',
};

const listRiskTexts = (marathon: string): Record<HealthyTaskRisk, readonly string[]> => ({
  unknownMarathon: [
    `devcluster doesn't know which tasks ${marathon} stops first.`,
    'It only protects them on Marathon 1.9 to 1.11.',
  ],
  healthIgnored: [
    `${marathon} stops the extra instances without regard to their health.`,
    'No health check prevents that, not even MESOS_HTTP.',
  ],
  waitingInstancesCounted: [
    `New instances wait for room, so ${marathon} stops as many running tasks.`,
    'A health check that Mesos runs, such as MESOS_HTTP, protects later upgrades.',
  ],
  newVersionUnchecked: [
    `The new version has no check, so ${marathon} counts its crashing tasks too.`,
    'Give every version a health check that Mesos runs, such as MESOS_HTTP.',
  ],
  waitingInstancesKept: [
    `${marathon} stops running tasks first, and keeps those that wait to start.`,
    'No health check prevents that, not even MESOS_HTTP.',
  ],
  newPodsCounted: [
    `New instances pass their checks, so ${marathon} may keep them and stop old ones.`,
    "A pod's checks only protect old instances while the new ones fail them.",
  ],
});

/** Returns the sentences of the warning: the risk, its reason and the remedy. */
export function describeHealthyTaskRisk(
  ids: readonly string[],
  risk: HealthyTaskRisk,
  occasion: RiskOccasion,
  marathonVersion: string,
): string[] {
  const marathon = `Marathon ${/\d+\.\d+/.exec(marathonVersion) ?? marathonVersion}`;
  return [`${ids.join(', ')}: healthy tasks may stop${occasionTexts[occasion]}.`, ...listRiskTexts(marathon)[risk]];
}
