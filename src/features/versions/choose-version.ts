// Chooses the version that `rollback`, `deploy --rollback`, and the console's Roll back and Undo go back to. Everything in
// this file is pure.

import type { PodJson } from '#protocols/marathon/pods';
import { isWorking } from '#protocols/marathon/resident-upgrade';
import type { AppInfo } from '#protocols/marathon/types';
import { definitionOf, listInstances, type Workload } from '#protocols/marathon/workload';
import { hasSameSource, selectComparedLabels } from '../builds/code-version.ts';
import { readInstanceCount } from '../definitions/definition.ts';
import { compareApp } from './differences.ts';
import { differInScaleOnly, labelledFolder, type StoredVersion, scaleTo } from './restore-plan.ts';

export interface History {
  workload: Workload;
  /** The stored versions, newest first, without those that only stopped the app for a moment. */
  versions: readonly StoredVersion[];
  /** Returns why a version has failed, if a record says so. */
  failureOf(version: StoredVersion): string | undefined;
}

export type RestoreGoal =
  /** Another definition than today's, with today's number of instances. */
  | { kind: 'rollback' }
  /** What worked before a deployment, with its number of instances. `replaced` is the version that it found. */
  | { kind: 'undo'; replaced: string };

export interface VersionChoice {
  /** It is undefined if no version is left. */
  restored: StoredVersion | undefined;
  /** The newer versions that were passed over because they have failed. */
  skipped: { version: string; failure: string }[];
}

export const unfinishedUpgradeText = "its upgrade didn't finish";
/** What the record of failures says of a version that has only scaled an app down before its next change. */
export const interimStopText = "its instances weren't healthy, and were stopped for the next change";

export function chooseVersion(history: History, goal: RestoreGoal): VersionChoice {
  const current = definitionOf(history.workload);
  const candidates =
    goal.kind === 'undo'
      ? history.versions.filter(({ version }) => version <= goal.replaced)
      : listRollbackCandidates(history);
  // An interrupted command may have left the app stopped.
  const beforeStop = history.versions.find(({ version }) => version <= current.version) ?? current;
  const instances = Math.max(readInstanceCount(current), readInstanceCount(beforeStop));
  const skipped: VersionChoice['skipped'] = [];
  for (const candidate of candidates) {
    const failure = findFailure(history, candidate);
    if (failure === undefined)
      return { restored: goal.kind === 'undo' ? candidate : scaleTo(candidate, instances), skipped };
    // A scaling has the failure of the version before it, which is named once.
    if (skipped.at(-1)?.failure === failure && isScalingOf(history, skipped.at(-1)!.version, candidate)) skipped.pop();
    skipped.push({ version: candidate.version, failure });
  }
  return { restored: undefined, skipped };
}

/** If today's definition repeats an earlier one, as after a rollback, the search begins at the first of those. */
function listRollbackCandidates(history: History): StoredVersion[] {
  const current = definitionOf(history.workload);
  const others = history.versions.filter(({ version }) => version !== current.version);
  const isRepeated = createRepeatTest(current, others);
  // No rollback has restored a version that failed.
  const first = others.findLast((each) => isRepeated(each) && history.failureOf(each) === undefined) ?? current;
  return others.filter((each) => each.version < first.version && !haveSameConfiguration(current, each));
}

/**
 * A rollback can't restore a folder's files, so it gives the earlier definition the source labels of the version that it
 * replaces. Such a version repeats the earlier one although those labels differ.
 */
function createRepeatTest(current: StoredVersion, others: readonly StoredVersion[]): (each: StoredVersion) => boolean {
  const isSame = (each: StoredVersion) => haveSameConfiguration(current, each);
  const hasSameDefinition = (each: StoredVersion) => haveSameConfiguration(withoutSource(current), withoutSource(each));
  const replaced = labelledFolder(current) && others.find((each) => !isSame(each));
  const isRelabelled = replaced && hasSameSource(current, replaced) && !hasSameDefinition(replaced);
  return isRelabelled ? hasSameDefinition : isSame;
}

function findFailure(history: History, candidate: StoredVersion): string | undefined {
  const scalings = listScalings(history, candidate);
  const first = scalings.at(-1)!.version;
  const recorded = history.failureOf(candidate) ?? history.failureOf(scalings.at(-1)!);
  if (recorded !== undefined) return recorded;
  // An upgrade replaces all tasks. If an older one still runs, and none of this version works, it has never finished.
  const running = listInstances(history.workload).filter(({ state }) => state === 'TASK_RUNNING');
  const hasOlderTask = running.some(({ version = first }) => version < first);
  const hasWorkingTask = running.some(
    (each) => isWorking(each) && hasConfigurationOf(history, each.version, candidate),
  );
  return hasOlderTask && !hasWorkingTask ? unfinishedUpgradeText : undefined;
}

/** Lists a version, and those before it from which it was only scaled. The last one has set their configuration. */
function listScalings({ versions }: History, newest: StoredVersion): StoredVersion[] {
  const scalings = [newest];
  for (const earlier of versions.filter(({ version }) => version < newest.version)) {
    const later = scalings.at(-1)!;
    if (readInstanceCount(later) === readInstanceCount(earlier) || !differInScaleOnly(later, earlier)) break;
    scalings.push(earlier);
  }
  return scalings;
}

function isScalingOf(history: History, version: string, earlier: StoredVersion): boolean {
  const later = history.versions.find((each) => each.version === version)!;
  return listScalings(history, later).includes(earlier);
}

function hasConfigurationOf({ versions }: History, version: string | undefined, other: StoredVersion): boolean {
  const stored = versions.find((each) => each.version === version);
  return stored !== undefined && haveSameConfiguration(stored, other);
}

/** Whether two versions differ at most in their number of instances, and in labels that only say when they were deployed. */
function haveSameConfiguration(a: StoredVersion, b: StoredVersion): boolean {
  const [first, second] = [scaleTo(a, 0), scaleTo(b, 0)] as (AppInfo | PodJson)[];
  return [compareApp(first, { ...second! }), compareApp(second, { ...first! })].every(
    ({ change }) => change === 'none',
  );
}

const withoutSource = (version: StoredVersion): StoredVersion => ({
  ...version,
  labels: selectComparedLabels(version),
});
