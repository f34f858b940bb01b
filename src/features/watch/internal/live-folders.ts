// Checks the `live` of a build against the file system and the app, and turns it into the app's live fields.
import { statSync } from 'node:fs';
import { join, posix, relative, resolve } from 'node:path';
import { DevclusterError, valueOr } from '#support/errors';
import { toRealPath } from '#support/files/checkout';
import { folderContains } from '#support/files/links';
import type { Live } from '../../../config/types.ts';
import { hashJson } from '../../builds/build-inputs.ts';
import { isPod } from '../../definitions/definition.ts';
import type { LiveFields } from '../../definitions/live-fields.ts';
import { listContainerPaths } from '../../definitions/mounts.ts';
import type { WorkloadDefinition } from '../../definitions/shape.ts';

/** The `live` of one item of `build`. */
export interface LiveBuild extends Live {
  /** The item's index. */
  index: number;
  /** The absolute path of the item's context. */
  context: string;
  /** The absolute path of the item's Dockerfile. */
  dockerfile: string;
  hasBefore?: boolean;
  /** The path of each live folder without the links within the context. */
  linkTargets?: ReadonlyMap<string, string>;
}

/** Mesos mounts a task's sandbox at this path in every container. */
const sandboxPath = '/mnt/mesos/sandbox';

export const listLiveFolders = ({ context, folders }: LiveBuild): string[] =>
  Object.keys(folders).map((folder) => resolve(context, folder));

/**
 * Finds the live folder that has a path. A live folder may be a link within the context, so its files have two paths.
 * @returns the folder and the path as Docker sees them, without that link
 */
export function findLiveFolder(build: LiveBuild, path: string): { folder: string; pathInContext: string } | undefined {
  if (!folderContains(build.context, path)) return undefined;
  for (const named of listLiveFolders(build)) {
    const folder = build.linkTargets?.get(named) ?? named;
    const match = [named, folder].find((each) => folderContains(each, path));
    if (match) return { folder, pathInContext: join(folder, relative(match, path)) };
  }
  return undefined;
}

/** Reads where the live folders lead. A folder that is missing stays as it is named. */
export function readLinkTargets(build: LiveBuild): Map<string, string> {
  const realContext = toRealPath(build.context);
  const locate = (folder: string) => join(build.context, relative(realContext, toRealPath(folder)));
  return new Map(
    listLiveFolders(build).flatMap((folder) => (isFolder(folder) ? [[folder, locate(folder)] as const] : [])),
  );
}

export const restartsOnSave = ({ restart, cmd }: Live): boolean => restart ?? cmd === undefined;

export const isFolder = (path: string): boolean => valueOr(() => statSync(path).isDirectory(), false);

/** Reads which folders are there now. A mount stays with the folder that it was made of, even if that is deleted. */
export function readLiveFields(build: LiveBuild): LiveFields {
  const { cmd } = build;
  const folders = listLiveFolders(build);
  const mounts = Object.fromEntries(Object.values(build.folders).map((path, i) => [normalize(path), folders[i]!]));
  const inodes = folders.map((folder) => valueOr(() => statSync(folder).ino, undefined));
  // An app without a reloader has missed the saves since the last `--watch`, even those that have restored its image's
  // files. So this command's start is a part of the id, which makes its first deployment replace the tasks.
  const watchStart = restartsOnSave(build) && performance.timeOrigin;
  const id = hashJson([mounts, inodes, cmd, watchStart]).slice(0, 12);
  return { version: { mounts, replacesCommand: cmd !== undefined, id }, cmd };
}

const normalize = (containerPath: string): string => posix.resolve('/', containerPath);

/**
 * @param selectedIds all apps and pods that the item selects
 * @throws DevclusterError usage if the app can't have these live folders
 */
export function assertLiveBuildFits(build: LiveBuild, app: WorkloadDefinition, selectedIds: readonly string[]): void {
  const problem = findAppProblem(build, app, selectedIds) ?? findFolderProblem(build) ?? findPathProblem(build, app);
  if (problem)
    throw new DevclusterError('usage', 'CONFIG_INVALID', `build[${build.index}].live: ${problem.text}`, {
      hint: problem.hint,
    });
}

type Problem = { text: string; hint: string } | undefined;

function findAppProblem({ cmd }: LiveBuild, app: WorkloadDefinition, selectedIds: readonly string[]): Problem {
  if (isPod(app))
    return {
      text: `${app.id} is a pod, and only apps can have live folders`,
      hint: 'Give the pod an item of `build` without `live`.',
    };
  if (cmd === undefined || selectedIds.length === 1) return undefined;
  return {
    text: `\`cmd\` is the command of one app, but the item selects ${selectedIds.join(', ')}`,
    hint: 'Give each app an item of its own. Items with the same context still share one image.',
  };
}

function findFolderProblem(build: LiveBuild): Problem {
  const { context } = build;
  const hint = `Each key of \`folders\` is a folder in ${context}, as in \`src: /app/src\`.`;
  for (const folder of listLiveFolders(build)) {
    if (!folderContains(context, folder) || !folderContains(toRealPath(context), toRealPath(folder)))
      return { text: `${folder} leads outside of the build's context`, hint };
    if (isFolder(folder)) continue;
    return valueOr(() => statSync(folder), undefined)
      ? { text: `${folder} is a file, whose mount would miss the saves of most editors`, hint: 'Name its folder.' }
      : { text: `there is no ${folder}`, hint: `${hint} If a command creates the folder, name that in \`before\`.` };
  }
  return undefined;
}

function findPathProblem({ folders }: LiveBuild, app: WorkloadDefinition): Problem {
  const paths = Object.values(folders);
  const ownPaths = [...listContainerPaths(app), sandboxPath].map(normalize);
  for (const [i, path] of paths.entries()) {
    if (!posix.isAbsolute(path))
      return { text: `${path} is a relative path in the container`, hint: 'Write the whole path, such as /app/src.' };
    if (path.includes(':'))
      return { text: `${path} has a colon`, hint: 'Write only the path. Live folders are always read-only.' };
    if (paths.slice(0, i).map(normalize).includes(normalize(path)))
      return { text: `two folders have the path ${path}`, hint: 'Give each folder its own path in the container.' };
    const covered = ownPaths.find((own) => folderContains(normalize(path), own));
    if (covered)
      return {
        text: `${path} is at or above ${covered}, where ${app.id} already has a mount`,
        hint: 'Name the subfolders that have your code instead, each with its own path.',
      };
  }
  return undefined;
}
