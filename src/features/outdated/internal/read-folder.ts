// Reads the folder that an app runs from, for compare.ts.
import { dirname, join, relative } from 'node:path';
import { sourceLabels } from '#protocols/marathon/source-labels';
import { hasSameSource } from '../../builds/code-version.ts';
import { statsOf } from '../../checkout/file-hashes.ts';
import { toFileLabels } from '../../checkout/files-label.ts';
import type { GitInfo } from '../../checkout/git-info.ts';
import type { StoredVersion } from '../../versions/restore-plan.ts';
import { hashProgram, listPrograms } from '../programs.ts';
import type { FolderState } from './compare.ts';

/**
 * @param settingsFiles the definitions and the configuration, which are no app's code
 * @returns also a hash of the files, or undefined if git can't list them
 */
export async function readFolderState(
  app: StoredVersion,
  folder: string,
  git: GitInfo,
  settingsFiles: readonly string[],
): Promise<(FolderState & { hash: string }) | undefined> {
  const listed = await git.readFiles?.();
  if (!listed) return undefined;
  const files = new Map(listed);
  const labels = toFileLabels(listed, folder, app.labels?.[sourceLabels.files]?.replace(/^\S+ /, '') ?? '', app);
  const untracked = new Set(git.untracked);
  const settings = new Set(settingsFiles.map((path) => relative(folder, path)));
  return {
    files,
    hash: labels[sourceLabels.checkout]!,
    matchesLabels: hasSameSource(app, { labels: { ...labels, [sourceLabels.commit]: git.version } }),
    isTracked: (path) => !untracked.has(path),
    isSettings: (path) => settings.has(path),
    hasChangedSince: (path, time) => (statsOf(folder, path)?.ctimeMs ?? 0) > time,
    listPrograms: () => listPrograms([app], folder, files),
    hashProgram: (path) => hashProgram(join(folder, path)),
  };
}

/** Tells without git that none of these files has been written or removed since a time, and none added beside them. */
export function areUntouchedSince(folder: string, files: readonly string[], time: number): boolean {
  const paths = new Set(files);
  for (const path of paths) paths.add(dirname(path));
  return [...paths].every((path) => (statsOf(folder, path)?.ctimeMs ?? Infinity) < time);
}
