// Tells what restoring a version of an app or pod will change, before the user confirms it.

import type { PodJson } from '#protocols/marathon/pods';
import type { AppInfo } from '#protocols/marathon/types';
import { isObject } from '#support/values/is-object';
import { valueAt } from '#support/values/value-at';
import { commitOf, hasSameSource, shortCommit, splitGitVersion } from '../../features/builds/code-version.ts';
import { readInstanceCount } from '../../features/definitions/definition.ts';
import { maskDefinitions } from '../../features/definitions/masked-values.ts';
import { isOwnLabel, ownLabelPrefix } from '../../features/versions/difference-text.ts';
import { compareApp, type Difference } from '../../features/versions/differences.ts';
import {
  checkoutHint,
  differInSourceOnly,
  labelledFolder,
  type StoredVersion,
} from '../../features/versions/restore-plan.ts';
import { formatDefinition } from './definitions.ts';

export interface RestorePreview {
  /** The changes from the current version to the restored one, without devcluster's own labels. */
  differences: Difference[];
  /** Whether instances are wanted now, and none in the restored version. */
  stopsAllInstances: boolean;
  /** Sentences about what the differences don't show, such as the source. */
  notes: string[];
  /** It is false if the restore would change nothing that the console can restore. */
  isPossible: boolean;
}

export function previewRestore(current: AppInfo | PodJson, target: StoredVersion): RestorePreview {
  const differences = compareApp(current, { ...target }).differences.filter((each) => !isOwnLabel(each));
  const isPossible = !differInSourceOnly(current, target);
  const notes = isPossible ? describeSource(current, target) : explainSameDefinition(current, target);
  if (isPossible && differences.length === 0)
    notes.unshift('Only devcluster’s own labels change, such as those that identify a built image.');
  const stopsAllInstances = readInstanceCount(target) === 0 && readInstanceCount(current) > 0;
  return { differences, stopsAllInstances, notes, isPossible };
}

function explainSameDefinition(current: StoredVersion, target: StoredVersion): string[] {
  if (hasSameSource(current, target) && commitOf(current) === commitOf(target))
    return ['That version has the same definition as the current one.'];
  const path = labelledFolder(target, current);
  // The console can't read the folder, so the current version's label stands for its state.
  const version = commitOf(current) ?? '';
  const { commit, isDirty: dirty } = splitGitVersion(version);
  const git = { version, commit, dirty, branch: '' };
  return [
    `Only the source differs: ${compareCommits(current, target)}. The console can’t restore files.`,
    checkoutHint(target, { git, ...(path !== undefined && { path }) }),
  ];
}

function describeSource(current: StoredVersion, target: StoredVersion): string[] {
  if (hasSameSource(current, target)) return [];
  const path = labelledFolder(target, current);
  const difference = `The source differs: ${compareCommits(current, target)}.`;
  return [path === undefined ? difference : `${difference} The files in ${path} aren’t restored.`];
}

function compareCommits(current: StoredVersion, target: StoredVersion): string {
  const [now, then] = [current, target].map((version) => {
    const commit = commitOf(version);
    return commit === undefined ? 'no known commit' : `commit ${shortCommit(commit)}`;
  });
  return now === then
    ? `both versions have ${now}, but other files`
    : `that version has ${then}, and the current one has ${now}`;
}

/** Formats two definitions for a comparison, which hides what the list of their differences hides. */
export function formatForComparison(current: StoredVersion, target: StoredVersion): { before: string; after: string } {
  const [maskedCurrent, maskedTarget] = maskDefinitions([current, target]);
  const markedTarget = markHiddenChanges([current, target], [maskedCurrent, maskedTarget]) as StoredVersion;
  const [before, after] = [maskedCurrent!, markedTarget].map((definition) => {
    const labels = Object.entries(definition.labels ?? {}).filter(([name]) => !name.startsWith(ownLabelPrefix));
    return formatDefinition({ ...definition, labels: Object.fromEntries(labels) });
  });
  return { before: before!, after: after! };
}

type Sides = readonly [before: unknown, after: unknown];

/** Copies the masked `after` with a note on each text whose change the masking has hidden. */
function markHiddenChanges(plain: Sides, masked: Sides): unknown {
  const [before, after] = masked;
  if (typeof after === 'string') return before === after && plain[0] !== plain[1] ? `${after} (differs)` : after;
  const select = ([a, b]: Sides, key: string | number): Sides => [valueAt(a, [key]), valueAt(b, [key])];
  const mark = (key: string | number) => markHiddenChanges(select(plain, key), select(masked, key));
  if (Array.isArray(after)) return after.map((_, i) => mark(i));
  return isObject(after) ? Object.fromEntries(Object.keys(after).map((key) => [key, mark(key)])) : after;
}
