// Chooses the files and folders whose changes count as saves. Those that git ignores only count in a live folder, if
// a `COPY` names them, or if an app runs them.
import { existsSync, statSync } from 'node:fs';
import { join, relative } from 'node:path';
import { valueOr } from '#support/errors';
import { folderContains } from '#support/files/links';
import type { ImageSource } from '../../builds/image.ts';
import { readCopySources, readDockerignore } from '../../builds/image-inputs.ts';
import { unresolved } from '../../builds/interpolate.ts';
import { type PathRule, parsePathRule } from '../../builds/path-rules.ts';
import { withoutIgnored } from '../../checkout/ignored.ts';
import { findLiveFolder, isFolder, type LiveBuild } from './live-folders.ts';
import type { LiveState } from './live-state.ts';

export interface FileSelection {
  live: LiveState;
  /** What each image copies, by its context and its Dockerfile. */
  copies: Map<string, Copies>;
  /** The ignored programs of the apps, with the folders that lead to them. A compiler may delete them for a moment, so they stay. */
  programs?: Set<string>;
}

/** The sources that an image's `COPY` and `ADD` name. */
interface Copies {
  folder: string;
  rules: readonly PathRule[];
  isIgnoredByDocker(path: string): boolean;
  /** Until this time, a `before` may have written those files, and the image's build hadn't read them yet. */
  outputUntil?: number;
}

export const toCopiesKey = ({ folder, dockerfile }: ImageSource): string => JSON.stringify([folder, dockerfile]);

/** The output of a `before` is no save, so such an image has no rules. */
export function readCopies(source: ImageSource): Copies {
  // A final `*` selects no more than the folder's own name does. A variable without a value matches any name.
  const patterns = readCopySources(source).map((pattern) =>
    pattern.replace(/(^|\/)\*\*?$/, '').replaceAll(unresolved, '*'),
  );
  const isNamed = (pattern: string) => !['', '.'].includes(pattern) && !pattern.startsWith('..');
  const rules = source.before === undefined ? patterns.filter(isNamed).map(parsePathRule) : [];
  return { folder: source.folder, rules, isIgnoredByDocker: readDockerignore(source) };
}

export function selectWatched(selection: FileSelection, paths: readonly string[]): string[] {
  const watched = new Set(selectLive(selection.live, paths));
  for (const path of withoutIgnored(paths.filter((each) => !watched.has(each)))) watched.add(path);
  const ignored = paths.filter((path) => !watched.has(path));
  for (const path of selectCopied(selection, ignored)) watched.add(path);
  for (const path of ignored) if (selection.programs?.has(path) && existsSync(path)) watched.add(path);
  return paths.filter((path) => watched.has(path));
}

/** Selects the paths in live folders, except for those that Docker ignores, which git then decides about. */
function selectLive({ folders }: LiveState, paths: readonly string[]): string[] {
  return [...new Set(folders.values())].flatMap((build) => {
    const located = paths.flatMap((path) => {
      const found = findLiveFolder(build, path);
      return found ? { path, ...found } : [];
    });
    if (located.length === 0) return [];
    const isIgnoredByDocker = readDockerignore({ folder: build.context, dockerfile: build.dockerfile });
    const wholeFolders = listIgnoredFolders(build, isIgnoredByDocker, located);
    return located.flatMap(({ path, folder, pathInContext }) =>
      !isIgnoredByDocker(pathInContext) || wholeFolders.has(folder) ? path : [],
    );
  });
}

/** Lists the live folders that both Docker and git ignore as a whole, such as a compiler's output. */
function listIgnoredFolders(
  { context }: LiveBuild,
  isIgnoredByDocker: (path: string) => boolean,
  located: readonly { folder: string }[],
): Set<string> {
  const folders = [...new Set(located.map(({ folder }) => folder))];
  return selectIgnoredByGit(folders.filter((folder) => folder !== context && isIgnoredByDocker(join(folder, '_'))));
}

/** Among paths that git ignores, selects those that a `COPY` names itself, and the folders that lead to them. */
export function selectCopied({ copies }: Pick<FileSelection, 'copies'>, paths: readonly string[]): string[] {
  const candidates = [...copies.values()].flatMap((image) =>
    paths.flatMap((path) => listNamedPaths(image, path).map((named) => ({ path, named }))),
  );
  const ignored = selectIgnoredByGit([...new Set(candidates.map(({ named }) => named))]);
  return candidates.flatMap(({ path, named }) => (ignored.has(named) ? path : []));
}

/**
 * Runs the planning of a save with a `before`, which may also write what other items copy. All such commands end
 * before the first image is named, so `watchImageInputs` ends the period in which such changes are no saves.
 * @param kept the images that this plan doesn't build, and that so miss those changes
 */
export async function withoutCopiedOutputAsSaves<T>(
  { copies }: Pick<FileSelection, 'copies'>,
  kept: readonly ImageSource[],
  signal: AbortSignal,
  plan: () => Promise<T>,
): Promise<T> {
  const keptKeys = kept.map(toCopiesKey);
  for (const [key, image] of copies) image.outputUntil = keptKeys.includes(key) ? 0 : Infinity;
  try {
    return await plan();
  } finally {
    // The events of an interrupted command may still come, and the next save builds the same images.
    if (!signal.aborted) for (const image of copies.values()) if (image.outputUntil === Infinity) image.outputUntil = 0;
  }
}

/** Drops the copied files that a `before` may have written. As saves, they would run that command again and again. */
export function dropCopiedOutput({ copies, live }: FileSelection, files: readonly string[]): string[] {
  const mayBeOutput = (file: string) => {
    const images = [...copies.values()].filter((image) => listNamedPaths(image, file).length > 0);
    if (images.length === 0 || [...live.folders.values()].some((build) => findLiveFolder(build, file))) return false;
    const changedAt = valueOr(() => Math.floor(statSync(file).ctimeMs), Date.now());
    return images.every(({ outputUntil = 0 }) => changedAt <= outputUntil);
  };
  const output = new Set(files.filter(mayBeOutput));
  for (const file of withoutIgnored([...output])) output.delete(file);
  return files.filter((file) => !output.has(file));
}

/** Lists the paths at or above `path` that the image's rules name, and `path` itself if it may lead to such a path. */
export function listNamedPaths({ folder, rules, isIgnoredByDocker }: Copies, path: string): string[] {
  if (rules.length === 0 || !folderContains(folder, path)) return [];
  const steps = relative(folder, path).split('/');
  if (steps.includes('node_modules') || isIgnoredByDocker(path)) return [];
  const ancestors = steps.map((_, i) => steps.slice(0, i + 1).join('/'));
  return rules.flatMap((rule) => {
    const named = ancestors.find(rule.matches);
    if (named !== undefined) return join(folder, named);
    return rule.mayMatchBelow(steps.join('/')) && isFolder(path) ? path : [];
  });
}

/** A rule such as `dist/` or `dist/*` may only match the paths below a folder, so one of those is tested too. */
function selectIgnoredByGit(paths: readonly string[]): Set<string> {
  const unignored = new Set(withoutIgnored(paths.flatMap((path) => [path, join(path, '_')])));
  return new Set(paths.filter((path) => !unignored.has(path) || !unignored.has(join(path, '_'))));
}
