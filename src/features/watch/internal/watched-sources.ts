/** What `deploy --watch` watches. Each deployment may add paths, as early as possible, since it may then fail. */

import { readdirSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { normalizeId } from '#protocols/marathon/definition/path-id';
import { sourceLabels } from '#protocols/marathon/source-labels';
import { valueOr } from '#support/errors';
import type { FileWatch } from '#support/files/file-watch';
import { isOpenPipe, resolveUserPath } from '#support/files/text-file';
import { fallBackTo } from '#support/ignored-errors';
import { formatShellLine } from '#support/processes/shell-quoting';
import { unreadableFileOf } from '../../../config/find.ts';
import { type ConfigSources, findFile } from '../../../config/load.ts';
import type { Build } from '../../../config/types.ts';
import type { ImageSource } from '../../builds/image.ts';
import { type PathRule, parsePathRule } from '../../builds/path-rules.ts';
import type { OperationContext } from '../../context.ts';
import { allApps, type Definitions } from '../../definitions/definition.ts';
import { folderOf } from '../../definitions/local-settings.ts';
import type { PlanOptions } from '../../deploy/types.ts';
import type { DesiredFiles } from '../../loading/load.ts';
import { listPrograms } from '../../outdated/programs.ts';
import type { Destination } from '../../targets/destination.ts';
import type { AppFiles } from './app-files.ts';
import { type FileSelection, listNamedPaths, readCopies, toCopiesKey } from './watched-files.ts';

export interface WatchedSources extends Pick<FileSelection, 'copies' | 'programs'> {
  files: FileWatch;
  /** The definitions and devcluster.yml. */
  definitionFiles: Set<string>;
  /** The folders that apps or the commands of devcluster.yml run in, and so may write into. */
  writableFolders: Set<string>;
}

export function resolveDefinitionPaths(
  { cwd }: Pick<OperationContext, 'cwd'>,
  { paths }: Pick<PlanOptions, 'paths'>,
): string[] {
  return paths.filter((item) => typeof item === 'string').map((path) => resolveUserPath(cwd, path));
}

/** Watches the definitions, devcluster.yml, and the folders of its builds and commands. @returns the items of `build` */
export async function watchConfiguredSources(
  sources: ConfigSources,
  { cluster, readLocalSettings }: Destination,
  { files, definitionFiles, writableFolders }: WatchedSources,
  options: Pick<PlanOptions, 'paths'>,
): Promise<readonly Build[]> {
  const ownFile = cluster && (await findFile(sources).then((file) => file?.path, unreadableFileOf));
  const configFiles = [ownFile, cluster?.record.configFile].flatMap((file) => file ?? []);
  const paths = [...resolveDefinitionPaths(sources, options), ...configFiles].filter((path) => !isOpenPipe(path));
  for (const path of paths) definitionFiles.add(path);
  files.add(paths);
  const { build = [], apps = [], file } = (await readLocalSettings?.()) ?? {};
  const folder = folderOf(sources, { file });
  // A command may read any file of the project.
  if (build.some(({ before }) => before) || apps.some((item) => typeof item !== 'string')) writableFolders.add(folder);
  files.add([...writableFolders, ...build.map((each) => resolve(folder, each.context ?? '.'))]);
  // The project's folder covers neither `../shared` nor `.mvn`.
  const inputRoots = build.flatMap(({ inputs = [] }) => inputs.map(parsePathRule).filter((rule) => !rule.isException));
  files.add(inputRoots.filter(({ root }) => /(^|\/)\./.test(root)).map(({ root }) => resolve(folder, root)));
  return build;
}

/**
 * Watches what an image is built from.
 * @param since the time at which the planning began
 * @param followsBefore whether the plan has had a `before` to run
 */
export function watchImageInputs(
  { files, copies }: Pick<WatchedSources, 'files' | 'copies'>,
  source: ImageSource,
  since: Date,
  followsBefore = false,
): void {
  const { folder, dockerfile } = source;
  const copied = readCopies(source);
  copies.set(toCopiesKey(source), { ...copied, outputUntil: followsBefore ? Date.now() : 0 });
  // Names that begin with a dot are only watched if they are listed.
  const dotPaths = copied.rules.flatMap((rule) => listDotPaths(folder, rule));
  const listed = ['.dockerignore', ...dotPaths.filter((path) => !/(^|\/)(\.git|node_modules)(\/|$)/.test(path))];
  files.add([folder, dirname(dockerfile), ...listed.map((path) => join(folder, path))], since);
  files.reselect((path) => listNamedPaths(copied, path).includes(path), since);
}

/** Lists the path that a rule leads through with a name that begins with a dot, and such names that its wildcard matches. */
function listDotPaths(folder: string, { root, matches }: PathRule): string[] {
  const names = matches(root) ? [] : valueOr(() => readdirSync(join(folder, root)), []);
  const matched = names.flatMap((name) => (name.startsWith('.') ? join(root, name) : [])).filter(matches);
  const named = /^(.*\/)?\.[^/]+/.exec(root)?.[0];
  return named ? [named, ...matched] : matched;
}

/** Watches the folders that the planned apps run from. @param since the time at which the planning began */
export function watchPlannedSources(
  { cwd }: Pick<OperationContext, 'cwd'>,
  { files, definitionFiles, writableFolders }: WatchedSources,
  { definitions, apps }: { definitions: readonly Definitions[]; apps: Iterable<Pick<AppFiles, 'sourceFolders'>> },
  since: Date,
): void {
  for (const { source } of definitions) definitionFiles.add(resolve(cwd, source));
  for (const { sourceFolders } of apps) for (const folder of sourceFolders) writableFolders.add(folder);
  files.add([...writableFolders], since);
}

/** Watches the programs that apps run from their folders although git ignores them, as the planner compares those too. */
export async function watchPrograms(
  { files, programs }: WatchedSources,
  { definitions, imageSet }: DesiredFiles,
  since: Date,
): Promise<void> {
  const apps = definitions.flatMap(allApps);
  const start = formatShellLine(['cd', folderOf(imageSet.context, imageSet.local)]);
  for (const { id, definition } of apps) {
    const folder = definition.labels?.[sourceLabels.folder];
    const neighbourIds = apps.flatMap((app) => (app.definition.labels?.[sourceLabels.folder] === folder ? app.id : []));
    // A job that compiles runs after each save in its folder anyway, and its output would start it again.
    const jobs = (imageSet.local?.prepare ?? [])
      .filter(({ app }) => neighbourIds.includes(normalizeId(app)))
      .map(({ run }) => ({ cmd: `${start}; ${[run].flat().join(' ')}` }));
    const listed = folder && (await imageSet.git(folder).then((git) => git.readFiles?.(), fallBackTo(undefined)));
    if (!folder || !listed) continue;
    const paths = new Set(listPrograms([{ ...definition, id }, ...jobs], folder, new Map(listed)));
    for (const path of paths) if (dirname(path) !== '.') paths.add(dirname(path));
    const added = new Set([...paths].map((path) => join(folder, path)).filter((path) => !programs?.has(path)));
    for (const path of added) programs?.add(path);
    if (added.size > 0) files.reselect((path) => added.has(path), since);
  }
}
