import { sourceLabels } from '#protocols/marathon/source-labels';
import { fallBackTo } from '#support/ignored-errors';
import { readGitInfo } from '../checkout/git.ts';
import { labelFiles } from '../definitions/file-scope.ts';
import { removeLiveFields } from '../definitions/live-fields.ts';
import { labelledFolder, type SourceFolder, type StoredVersion } from './restore-plan.ts';

/**
 * Finds the folder whose files a version of an app runs, with its current git state. Returns undefined if the app runs
 * from no folder.
 * @param other another version of the app, which may have the labels that this one lacks
 */
export async function findSourceFolder(app: StoredVersion, other?: StoredVersion): Promise<SourceFolder | undefined> {
  // The mounts of a live version last only until the next deployment, so they don't make it an app that runs from a folder.
  const plain = removeLiveFields(app, { id: app.id });
  const path = labelledFolder(plain, other);
  if (path === undefined) return undefined;
  const definition = app.labels?.[sourceLabels.files]?.replace(/^\S+ /, '');
  const git = await readGitInfo(path).catch(fallBackTo(undefined));
  const files = definition ? await git?.readFiles?.() : undefined;
  const localApp = app.labels?.[sourceLabels.checkout] ? plain : undefined;
  return { path, git, labels: files && labelFiles(files, path, definition!, localApp) };
}
