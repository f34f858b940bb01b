// Plans the restore of an app's earlier version. Marathon stores definitions, but not the files of an app that runs
// from `{{folder}}`. If those files have changed, the restored app gets labels that describe the current files, and the
// user is told how to check out the old ones.

import { responseOnlyFields } from '#protocols/marathon/app-fields';
import type { PodJson } from '#protocols/marathon/pods';
import { sourceLabels } from '#protocols/marathon/source-labels';
import type { AppJson } from '#protocols/marathon/types';
import { adaptCommands } from '#support/command-lines';
import { quoteShellWord } from '#support/processes/shell-quoting';
import { sameJson } from '#support/values/same-json';
import { chooseDeployWording } from '#support/wording';
import { commitOf, hasSameSource, omitSourceLabels, selectComparedLabels } from '../builds/code-version.ts';
import type { GitInfo } from '../checkout/git-info.ts';
import { mentionsFolder } from '../checkout/named-paths.ts';
import type { WorkloadDefinition } from '../definitions/shape.ts';

/** A version of an app or pod, as Marathon stores it. */

export type StoredVersion = AppJson | PodJson;

/** The folder whose files an app runs. */
export interface SourceFolder {
  path: string;
  /** The folder's git state. It is undefined if it can't be read, as in the console. */
  git?: Pick<GitInfo, 'version' | 'commit' | 'branch' | 'dirty'> | undefined;
  /** The present values of the version's labels `devcluster.files` and `devcluster.checkout`, if they are known. */
  labels?: Record<string, string> | undefined;
}

/** Says that a folder's files aren't those of a version, and how to get them. */
interface SourceMismatch {
  message: string;
  hint: string;
}

/** How to restore a version. */
type VersionRestorePlan =
  /** Restore the version exactly as Marathon has stored it. */
  | { kind: 'stored' }
  /**
   * Deploy it with labels for the folder's current files. `isSourceOnly` means that the current version only differs in
   * such labels.
   */
  | { kind: 'relabelled'; definition: WorkloadDefinition; mismatch: SourceMismatch | undefined; isSourceOnly: boolean };

/**
 * @param folder the folder that the desired version runs from, if any
 * @param alias a later commit with the desired version's files, which a mismatch then names
 */
export function planRestore(
  current: StoredVersion | undefined,
  desired: StoredVersion,
  folder: SourceFolder | undefined,
  now: Date,
  alias?: string,
): VersionRestorePlan {
  const keepsTasks = current !== undefined && differInScaleOnly(current, desired);
  const named = alias ? { ...desired, labels: { ...desired.labels, [sourceLabels.commit]: alias } } : desired;
  if (!folder || keepsTasks || hasFilesOf(folder, named)) return { kind: 'stored' };
  const isSourceOnly = current !== undefined && differInSourceOnly(current, desired);
  const canDescribeMismatch = isSourceOnly || commitOf(desired) !== undefined;
  // The commit label also changes with the definition's own file, which tasks don't run.
  const hasSameCode = folder.labels && folder.labels[sourceLabels.files] === desired.labels?.[sourceLabels.files];
  return {
    kind: 'relabelled',
    definition: { ...definitionOf(desired), labels: labelsFor(desired, folder, now) },
    mismatch: canDescribeMismatch && !hasSameCode ? describeMismatch(named, folder) : undefined,
    isSourceOnly,
  };
}

/** Returns the folder that a version runs from, according to its own label or that of another version of the app. */
export function labelledFolder(app: StoredVersion, other?: StoredVersion): string | undefined {
  const folders = [app, other].flatMap((each) => each?.labels?.[sourceLabels.folder] ?? []);
  return folders.find((folder) => mentionsFolder(folder, withoutSource(app)));
}

/** Whether the folder now has the files that this version of the app was deployed from. */
export function hasFilesOf({ git, labels }: SourceFolder, app: Pick<StoredVersion, 'labels'>): boolean {
  const commit = commitOf(app);
  if (!hasSameSource(app, { labels: { ...app.labels, ...labels } })) return false;
  return git !== undefined && (git.version === commit || (git.commit === commit && !git.dirty));
}

/**
 * Returns the labels for tasks that start from the folder now. If the folder's git state is unknown, they name no
 * commit.
 */
export function labelsFor(app: Pick<StoredVersion, 'labels'>, { path, git, labels }: SourceFolder, now: Date) {
  return {
    ...omitSourceLabels(app),
    ...labels,
    ...(git && { [sourceLabels.commit]: git.version, [sourceLabels.branch]: git.branch }),
    [sourceLabels.time]: now.toISOString(),
    [sourceLabels.folder]: path,
  };
}

export function scaleTo<T extends StoredVersion>(version: T, instances: number): T {
  return 'containers' in version
    ? { ...version, scaling: { ...version.scaling, instances } }
    : { ...version, instances };
}

export function differInScaleOnly(a: StoredVersion, b: StoredVersion): boolean {
  return sameJson(withoutScale(a), withoutScale(b));
}

export function differInSourceOnly(a: StoredVersion, b: StoredVersion): boolean {
  return sameJson(withoutSource(a), withoutSource(b));
}

/** Whether restoring `desired` leaves the app's definition, its images and the files that it runs as they are. */
export function restoresNothing(current: StoredVersion, desired: StoredVersion, folder?: SourceFolder): boolean {
  const [currentFiles, desiredFiles] = [current, desired].map(({ labels }) => labels?.[sourceLabels.files]);
  const hasSameFiles = currentFiles && desiredFiles ? currentFiles === desiredFiles : hasSameSource(current, desired);
  return differInSourceOnly(current, desired) && (!folder || hasSameFiles);
}

function describeMismatch(desired: StoredVersion, folder: SourceFolder): SourceMismatch {
  const { path, git } = folder;
  const label = commitOf(desired);
  const [now, then] = [git?.version.slice(0, 7), label?.slice(0, 7)];
  const state = now ? `which are at ${now}, not` : 'which may not be';
  const difference = now === then ? 'which have changed since that version' : `${state} at that version's ${then}`;
  const what = then ? difference : "and that version's commit is unknown";
  return { message: `${desired.id} runs the files in ${path}, ${what}`, hint: checkoutHint(desired, folder) };
}

/** Returns a hint on how to check out and deploy the files of a version. */
export function checkoutHint(desired: StoredVersion, { path, git }: Partial<SourceFolder> = {}): string {
  const [commit, dirtyHash] = commitOf(desired)?.split('-dirty.') ?? [];
  // Under `--watch`, restoring the files deploys them.
  const thenDeploy = (verb: string) =>
    chooseDeployWording({ deploy: adaptCommands`, then ${verb}\`devcluster deploy\``, save: '' });
  if (!commit) return `Check out the files that you want${thenDeploy('run ')}.`;
  if (git && (git.commit === commit || git.version.startsWith(commit)))
    return dirtyHash === undefined
      ? `Stash your changes, including untracked files${thenDeploy('run ')}.`
      : `That version ran uncommitted changes, which a checkout can't restore. Make them again${thenDeploy('run ')}.`;
  const folderOption = path === undefined ? '' : ` -C ${/^[\w/.-]+$/.test(path) ? path : quoteShellWord(path)}`;
  const first = git?.dirty ? 'Commit or stash your changes, run' : 'Run';
  const uncommittedNote =
    dirtyHash === undefined ? '' : " That version also had uncommitted changes, which git can't restore.";
  return `${first} \`git${folderOption} checkout ${commit.slice(0, 12)}\`${thenDeploy('')}.${uncommittedNote}`;
}

function definitionOf(app: StoredVersion): WorkloadDefinition {
  return { ...Object.fromEntries(Object.entries(app).filter(([key]) => !responseOnlyFields.has(key))), id: app.id };
}

function withoutScale(app: StoredVersion): object {
  return { ...definitionOf(app), instances: 0, scaling: 0 };
}

function withoutSource(app: StoredVersion): object {
  return { ...definitionOf(app), labels: selectComparedLabels(app) };
}
