// Hashes the inputs of an image that git's version of its context doesn't cover.
import { createHash } from 'node:crypto';
import { existsSync, lstatSync, readdirSync, readFileSync } from 'node:fs';
import { join, posix } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import { valueOr } from '../../support/errors.ts';
import type { ImageSource } from './image.ts';
import { gitIn } from './run-git.ts';
import { listFiles } from './uncommitted.ts';

/**
 * Hashes the build's settings, and the files of its context that git ignores and Docker doesn't, such as `target/app.jar`.
 * Their sizes and times stand for their content. A file that was only touched thus causes a build, but Docker's cache
 * then yields the same image, and the tasks stay.
 * @param isVersioned false outside of git, where all files count
 * @returns undefined if the image has no such inputs
 */
export async function hashUnversionedInputs(source: ImageSource, isVersioned: boolean): Promise<string | undefined> {
  const { folder, dockerfile, args = {}, target } = source;
  const hasOwnDockerfile = dockerfile !== join(folder, 'Dockerfile');
  const inputs = await describeFiles(source, isVersioned ? await listIgnored(folder) : ['']);
  if (inputs.length === 0 && !hasOwnDockerfile && target === undefined && Object.keys(args).length === 0)
    return undefined;
  const settings = [readText(dockerfile), readText(`${dockerfile}.dockerignore`), Object.entries(args).sort(), target];
  return createHash('sha256')
    .update(JSON.stringify([settings, inputs]))
    .digest('hex')
    .slice(0, 12);
}

const readText = (file: string) => valueOr(() => readFileSync(file, 'utf8'), undefined);

/** Lists the outermost ignored files and folders. If git can't list them, as in an ignored context, all files count. */
async function listIgnored(folder: string): Promise<string[]> {
  const args = ['ls-files', '--others', '--ignored', '--exclude-standard', '--directory', '-z'];
  const git = gitIn(folder);
  const listed = await Promise.all([git(args), listFiles(git, folder, folder)]).catch(() => undefined);
  if (!listed) return [''];
  const [output, { submodules, untracked }] = listed;
  const paths = output.toString().split('\0').filter(Boolean);
  // git lists nothing in a submodule or a nested repository.
  for (const nested of [...submodules, ...untracked.filter((name) => name.endsWith('/'))])
    if (existsSync(join(folder, nested, '.git')))
      paths.push(...(await listIgnored(join(folder, nested))).map((path) => posix.join(nested, path)));
  return paths.map((path) => path.replace(/^\.\/$|\/$/, ''));
}

async function describeFiles({ folder, dockerfile }: ImageSource, roots: readonly string[]): Promise<string[]> {
  // Only BuildKit reads a Dockerfile's own ignore file, so with one it is unknown which rules hold.
  const rules = existsSync(`${dockerfile}.dockerignore`) ? '' : (readText(join(folder, '.dockerignore')) ?? '');
  const { isExcluded: isListed, hasExceptions } = parseDockerignore(rules);
  // Docker reads these two files even if the rules list them.
  const isExcluded = (path: string) => isListed(path) && !['Dockerfile', '.dockerignore'].includes(path);
  const descriptions: string[] = [];
  const pending = [...roots];
  for (let count = 0; pending.length > 0; count++) {
    if (count % 1000 === 0) await setImmediate();
    const path = pending.pop()!;
    const isSkipped = isExcluded(path);
    const stats = isSkipped && !hasExceptions ? undefined : valueOr(() => lstatSync(join(folder, path)), undefined);
    if (stats?.isDirectory()) {
      for (const name of valueOr(() => readdirSync(join(folder, path)), []))
        if (name !== '.git') pending.push(posix.join(path, name));
    } else if (stats && !isSkipped) descriptions.push(`${path}\0${stats.size}\0${stats.ctimeMs}`);
  }
  return descriptions.sort();
}

/**
 * Parses a .dockerignore. The last rule that matches a path or one of its folders decides.
 * Source: docs.docker.com/build/concepts/context, "Syntax".
 */
export function parseDockerignore(text: string): { isExcluded(path: string): boolean; hasExceptions: boolean } {
  const rules = text
    .split('\n')
    .filter((line) => !line.startsWith('#') && line.trim() !== '')
    .map((line) => line.trim())
    .map((line) => ({ isException: line.startsWith('!'), pattern: toPattern(line.replace(/^!\s*/, '')) }));
  return {
    isExcluded: (path) => path !== '' && rules.findLast(({ pattern }) => pattern?.test(path))?.isException === false,
    hasExceptions: rules.some(({ isException }) => isException),
  };
}

const wildcards: Readonly<Record<string, string>> = { '**/': '(?:.*/)?', '**': '.*', '*': '[^/]*', '?': '[^/]' };

function toPattern(rule: string): RegExp | undefined {
  const source = posix
    .normalize(rule)
    .replace(/^\/|\/$/g, '')
    .replace(
      /\*\*\/?|[*?]|\[[^\]]+\]|\\.|[^\w/]/g,
      (part) => wildcards[part] ?? (part.length > 1 ? part : `\\${part}`),
    );
  return valueOr(() => new RegExp(`^${source}(?:/|$)`), undefined);
}
