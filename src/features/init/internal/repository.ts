// Lists and reads the files of a repository for `init`, which searches it for definitions, Dockerfiles and defaults.
import { closeSync, constants, existsSync, lstatSync, openSync, readdirSync, readSync } from 'node:fs';
import { basename, join, relative, resolve } from 'node:path';
import { DevclusterError, valueOr } from '#support/errors';
import { isLinkedWorktreeTop } from '#support/files/git-worktree';
import { decodeText } from '#support/files/text-file';
import { gitIn } from '../../checkout/run-git.ts';

export interface Repository {
  /** The absolute path of the folder to which all other paths are relative. */
  root: string;
  /** The project's own files, sorted. */
  files: readonly string[];
  /** The files in the folders of tests. */
  fixtures: readonly string[];
  /** Lists those of `files` that have this name, in any folder. */
  findByName(name: string): readonly string[];
  /** Whether a file belongs to a submodule that the user hasn't named. It may be another project's. */
  isInSubmodule(path: string): boolean;
}

const vendoredFolder =
  /(^|\/)(\.git|node_modules|bower_components|vendors?|_vendor|third[-_]?party|Godeps|Pods|site-packages|\.?venv|\.terraform|\.devcontainer|target)\//;
/** In a folder of deployments, `test` is a stage. */
const fixtureFolder =
  /(^|(?<!\b(deploy(ments?)?|marathon|dcos|env(ironment)?s?|conf(igs?)?))\/)(_*(tests?|mocks?|fixtures?|snapshots)_*|test[-_]?(data|resources|files)|specs?|e2e|[\w-]+[-_]tests|src\/it)\//i;

const maxFiles = 300_000;

/** The search skips larger files. The largest definitions that people write have a tenth of this size. */
export const maxFileBytes = 1 << 20;

const submodulePath = /^\s*path *= *(.*\S)/gm;

/**
 * Lists the files in some folders, without those that git ignores, vendored code and linked worktrees. The rules apply
 * below each folder, so that the user can name one that would be skipped.
 * @throws DevclusterError usage if a folder has too many files
 */
export async function listRepository(root: string, folders: readonly string[]): Promise<Repository> {
  const [files, fixtures] = [new Set<string>(), new Set<string>()];
  for (const folder of new Set(folders)) {
    const prefix = relative(root, resolve(root, folder));
    for (const path of await listFolder(resolve(root, folder)))
      (fixtureFolder.test(path) ? fixtures : files).add(prefix ? `${prefix}/${path}` : path);
  }
  const submodules = [...(readText({ root }, '.gitmodules') ?? '').matchAll(submodulePath)]
    .map(([, path]) => `${path}/`)
    .filter((path) => !folders.some((folder) => `${folder}/`.startsWith(path)));
  let filesByName: Map<string, string[]> | undefined;
  return {
    root,
    findByName(name) {
      filesByName ??= Map.groupBy(files, (path) => basename(path));
      return filesByName.get(name) ?? [];
    },
    isInSubmodule: (path) => submodules.some((submodule) => path.startsWith(submodule)),
    files: [...files].sort(),
    fixtures: [...fixtures.difference(files)],
  };
}

/** Asks git for the files of each working tree, and walks through other folders without following links. */
async function listFolder(top: string): Promise<string[]> {
  const files: string[] = [];
  const pending = [''];
  for (const prefix of pending) {
    const folder = join(top, prefix);
    for (const path of await listChildren(folder, prefix === ''))
      if (!vendoredFolder.test(path)) (path.endsWith('/') ? pending : files).push(prefix + path);
    if (files.length + pending.length > maxFiles)
      throw new DevclusterError('usage', 'USAGE', `${top} has more than ${maxFiles} files, too many to search`, {
        hint: 'Run the command in the folder of one project.',
      });
  }
  return files;
}

async function listChildren(folder: string, isTop: boolean): Promise<string[]> {
  if (!isTop && !existsSync(join(folder, '.git'))) return listEntries(folder);
  if (!isTop && isLinkedWorktreeTop(folder)) return [];
  const listed = await listWithGit(folder);
  return listed.length > 0 ? listed : listEntries(folder);
}

/** Lists a folder's files, and its subfolders with a final slash. */
function listEntries(folder: string): string[] {
  const entries = valueOr(() => readdirSync(folder, { withFileTypes: true }), []);
  return entries.map((entry) => (entry.isDirectory() ? `${entry.name}/` : entry.name));
}

/** A nested working tree or a submodule is listed as a folder, with a final slash. The list is empty outside a repository. */
async function listWithGit(folder: string): Promise<string[]> {
  // A repository's configuration may name a program as its file system monitor, which git would run.
  const args = ['-c', 'core.fsmonitor=', 'ls-files', '-z', '--stage', '--others', '--exclude-standard'];
  const output = await gitIn(folder)(args).catch(() => '');
  // A tracked path follows its mode, object and stage. Submodules have the mode 160000.
  const toPath = (entry: string) => entry.replace(/^\d{6} \w+ \d\t/, '') + (entry.startsWith('160000 ') ? '/' : '');
  return output.toString().split('\0').filter(Boolean).map(toPath);
}

/** Reads the first bytes of a regular file into a buffer. Links aren't followed, since they may leave the repository. */
export function readStart({ root }: Pick<Repository, 'root'>, path: string, buffer: Buffer): Buffer {
  let descriptor: number | undefined;
  try {
    descriptor = openSync(`${root}/${path}`, constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK);
    return buffer.subarray(0, readSync(descriptor, buffer, 0, buffer.length, 0));
  } catch {
    return buffer.subarray(0, 0);
  } finally {
    if (descriptor !== undefined) closeSync(descriptor);
  }
}

/** Reads a text file. The result is undefined if the file is too large, and empty if it isn't text or can't be read. */
export function readText(repository: Pick<Repository, 'root'>, path: string): string | undefined {
  const size = valueOr(() => lstatSync(`${repository.root}/${path}`).size, 0);
  if (size > maxFileBytes) return undefined;
  return valueOr(() => decodeText(readStart(repository, path, Buffer.allocUnsafe(size))), '');
}
