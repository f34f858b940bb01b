// What the files about single build tools share: a view of the repository, and ways to walk through it.
import { existsSync, lstatSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { formatShellLine } from '#support/processes/shell-quoting';
import { readGitSync } from '../../checkout/run-git.ts';
import { type Repository, readStart, readText } from './repository.ts';

export type Project = ReturnType<typeof openProject>;
/** A fixed command that runs in `folder`, and its unquoted operands. */
export interface Goal {
  folder: string;
  command: string;
  operands?: string[];
  /** Undefined unless the list is complete. Inputs that don't exist are dropped later. */
  inputs?: string[] | undefined;
  /** The outputs to remove first, since the tool would keep old files there. They are relative to `folder`. */
  stale?: string[];
  /** The goals that install libraries outside of the checkout, which is the user's decision. */
  prerequisites?: Goal[];
  /** A folder with tracked files that the goal would delete. */
  trackedOutput?: string | undefined;
  isScript?: boolean;
}

/** Only the project's own files and folders count here, so one that git ignores is missing and has no text. */
export function openProject(repository: Repository) {
  const [paths, texts] = [new Set(['.']), new Map<string, string>()];
  for (const file of [...repository.files, ...repository.fixtures])
    for (let path = file; !paths.has(path); path = dirname(path)) paths.add(path);
  const read = (path: string) => texts.getOrInsertComputed(path, () => readText(repository, path) ?? '');
  const has = (...parts: string[]): boolean => paths.has(join(...parts));
  return { ...repository, has, read: (...parts: string[]): string => (has(...parts) ? read(join(...parts)) : '') };
}

export const walkUp = (path: string): string[] => [path, ...(path === '.' ? [] : walkUp(dirname(path)))];
export const listCaptures = (text: string, pattern: RegExp) => [...text.matchAll(pattern)].map((match) => match[1]!);

/** Lists a module and all that it leads to, each once. */
export function collectModules(start: string, listNext: (module: string) => string[]): string[] {
  const modules = new Set([start]);
  for (const module of modules) for (const next of listNext(module)) modules.add(next);
  return [...modules];
}

const shellShebang = /^#!.*\b(sh|bash)\n/;

/** Says how to start a wrapper, unless it lacks a file that it needs or has the line endings of Windows. */
export function findWrapper(project: Project, folder: string, name: string, needed: string): string | undefined {
  const shell = shellShebang.exec(`${readStart(project, join(folder, name), Buffer.alloc(80))}`)?.[1];
  if (!shell || !existsSync(join(project.root, folder, needed))) return undefined;
  return lstatSync(join(project.root, folder, name)).mode & 0o100 ? `./${name}` : `${shell} ${name}`;
}

/** Computes a result once for each project and folder, so that modules share the work on their parents. */
export function memoize<T>(compute: (project: Project, folder: string) => T) {
  const caches = new WeakMap<Project, Map<string, T>>();
  return (project: Project, folder = '.'): T => {
    return caches.getOrInsert(project, new Map()).getOrInsertComputed(folder, () => compute(project, folder));
  };
}

/** Quotes a relative path for the shell, apart from its wildcards. */
export const formatGlob = (path: string) => `./${path}`.replace(/[^*?]+/g, (part) => formatShellLine([part]));

export function formatCommand({ folder, command, operands = [], stale = [] }: Goal): string {
  const removal = stale.length > 0 ? `rm -rf ${stale.map(formatGlob).join(' ')} && ` : '';
  const line = `${removal}${command} ${formatShellLine(operands)}`.trim();
  return folder === '.' ? line : `(${formatShellLine(['cd', `./${folder}`])} && ${line})`;
}

/** Lists the folders with files that git tracks, also those such as `target` that the repository's list of files leaves out. */
export const listTrackedFolders = memoize(({ root }) => {
  const output = readGitSync(root, ['-c', 'core.fsmonitor=', 'ls-files', '-z']);
  return new Set([...new Set(output.split('\0').map(dirname))].flatMap(walkUp));
});
