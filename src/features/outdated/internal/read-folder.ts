// Reads the files that an app depends on, for compare.ts.
import { dirname, join, relative } from 'node:path';
import { sourceLabels } from '#protocols/marathon/source-labels';
import { toRealPath } from '#support/files/checkout';
import { fallBackTo } from '#support/ignored-errors';
import { hashJson } from '../../builds/build-inputs.ts';
import { hasSameSource } from '../../builds/code-version.ts';
import { statsOf } from '../../checkout/file-hashes.ts';
import {
  findFileScope,
  isOutsideFolder,
  labelFiles,
  type ProjectPaths,
  selectOwnFiles,
} from '../../definitions/file-scope.ts';
import type { WorkloadFields } from '../../definitions/shape.ts';
import { hashProgram, listPrograms } from '../programs.ts';
import type { GitReader } from '../types.ts';
import type { FolderState } from './compare.ts';

export interface FolderReading extends FolderState {
  /** Identifies all of `files`. */
  hash: string;
  /** The name of the checkout's top, if git can't list the files that the app depends on there. */
  unreadCheckout?: string;
}

type Listing = { files: [path: string, state: string][]; untracked: string[] };

/** @returns undefined if git can't list the files of the app's own folder */
export async function readFolderState(
  app: WorkloadFields,
  folder: string,
  project: ProjectPaths,
  readGit: GitReader,
): Promise<FolderReading | undefined> {
  const git = await readGit(folder);
  const listed = await git.readFiles?.();
  if (!listed) return undefined;
  const { checkout, includes, toName } = findFileScope(app, folder, project, listed);
  const rest = checkout ? await readRestOfCheckout(checkout, folder, readGit) : { files: [], untracked: [] };
  const sharedFiles = rest?.files.filter(([path]) => includes(path)) ?? [];
  const files = new Map([...sharedFiles, ...selectOwnFiles(app, folder, listed)]);
  const labels = labelFiles(listed, folder, app.labels?.[sourceLabels.files]?.replace(/^\S+ /, '') ?? '', app);
  const ownHash = labels[sourceLabels.checkout]!;
  const untracked = new Set([...(git.untracked ?? []), ...(rest?.untracked ?? [])]);
  const settings = new Set(project.settingsFiles.map(toName));
  return {
    files,
    hash: sharedFiles.length > 0 ? hashJson([ownHash, sharedFiles.map((file) => file.join('\0')).sort()]) : ownHash,
    ...(!rest && { unreadCheckout: toName(checkout!) }),
    matchesLabels: hasSameSource(app, { labels: { ...labels, [sourceLabels.commit]: git.version } }),
    isTracked: (path) => !untracked.has(path),
    isDependency: (path) => !settings.has(path) && (files.has(path) || includes(path)),
    hasChangedSince: createChangeTest(folder),
    listPrograms: () => listPrograms([app], folder, new Map(listed)),
    hashProgram: (path) => hashProgram(join(folder, path)),
  };
}

/** Lists a checkout's files outside a folder, relative to that folder. It returns undefined if git fails. */
async function readRestOfCheckout(checkout: string, folder: string, readGit: GitReader): Promise<Listing | undefined> {
  const git = await readGit(checkout).catch(fallBackTo(undefined));
  const files = await git?.readFiles?.();
  if (!files) return undefined;
  // `relative` is too slow for each file of a large checkout.
  const steps = relative(checkout, toRealPath(folder)).split('/');
  const prefixes = ['', ...steps.map((_, i) => `${steps.slice(0, i + 1).join('/')}/`)];
  const toName = (path: string) => {
    const depth = prefixes.findLastIndex((prefix) => path.startsWith(prefix));
    return '../'.repeat(steps.length - depth) + path.slice(prefixes[depth]!.length);
  };
  return {
    files: files
      .map(([path, state]): [string, string] => [toName(path), state])
      .filter(([path]) => isOutsideFolder(path)),
    untracked: git?.untracked?.map(toName) ?? [],
  };
}

/**
 * A missing file may have changed if its folder has. A file in a folder that was moved into place keeps its times, but
 * that folder's change time is then later than its modification time.
 */
function createChangeTest(folder: string): FolderState['hasChangedSince'] {
  const moveTimes = new Map<string, number>();
  const readMoveTime = (path: string): number => {
    if (path === '.' || path.endsWith('..')) return 0;
    return moveTimes.getOrInsertComputed(path, () => {
      const { ctimeMs = 0, mtimeMs = 0 } = statsOf(folder, path) ?? {};
      return Math.max(ctimeMs > mtimeMs ? ctimeMs : 0, readMoveTime(dirname(path)));
    });
  };
  const readChangeTime = (path: string): number =>
    statsOf(folder, path)?.ctimeMs ?? (path === '.' ? 0 : readChangeTime(dirname(path)));
  return (path, time) => Math.max(readChangeTime(path), readMoveTime(dirname(path))) > time;
}

/** Tells without git that none of these files has been written or removed since a time, and none added beside them. */
export function areUntouchedSince(folder: string, files: readonly string[], time: number): boolean {
  const paths = new Set(files);
  for (const path of paths) paths.add(dirname(path));
  return [...paths].every((path) => (statsOf(folder, path)?.ctimeMs ?? Infinity) < time);
}
