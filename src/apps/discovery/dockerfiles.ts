// Finds a repository's Dockerfiles, and the context in which each can be built.
import { existsSync, readdirSync } from 'node:fs';
import { basename, dirname, join, normalize, resolve } from 'node:path';
import { valueOr } from '../../support/errors.ts';
import { findServiceFolder, findStage, noStage, toServiceName } from './names.ts';
import { type Repository, readText } from './repository.ts';

export interface Dockerfile {
  path: string;
  /** The folder of its service, and the service's possible names. */
  folder: string;
  names: string[];
  /** Of two Dockerfiles that fit an image equally well, the one with the lower rank wins. */
  rank: number;
  /** The images that it starts from. */
  bases: string[];
  /** The paths in the context that it copies, other than the whole context. */
  sources: string[];
  /** The first port that it exposes. */
  port: number | undefined;
  /** Whether another program has to fill it in before Docker can build it. */
  isTemplate: boolean;
}

const dockerfileName = /(^|\/)((docker|container)file[^/]*|[^/]+[._-]dockerfile)$/i;
const otherFile = /\.(dockerignore|md|txt|bak|orig|old|go|py|rb|[jt]s|java|sh)$/i;
const templateSyntax = /^(\{\{|\{%|<%)|^(FROM|WORKDIR|COPY|ADD|EXPOSE)\s.*(\{\{|<%|@\w+@)/im;

export function listDockerfiles(repository: Repository): Dockerfile[] {
  return repository.files
    .filter((path) => dockerfileName.test(path) && !otherFile.test(path))
    .map((path) => ({ ...describeLocation(repository, path), ...parseDockerfile(readText(repository, path) ?? '') }))
    .filter(({ bases }) => bases.length > 0);
}

/** A plain Dockerfile near the top ranks first. One for development often expects its sources in a volume. */
function describeLocation({ root }: Repository, path: string): Pick<Dockerfile, 'path' | 'folder' | 'names' | 'rank'> {
  const folder = findServiceFolder(path);
  const [name = '', suffix] = [resolve(root, folder), path].map((each) => toServiceName(basename(each)));
  const flaws = [suffix !== '', findStage(path) < noStage, basename(path) !== 'Dockerfile', path.includes('/')];
  const rank = flaws.reduce((sum, flaw) => 2 * sum + Number(flaw), folder === '.' ? 0 : folder.split('/').length);
  return { path, folder, names: suffix ? [suffix, `${name}-${suffix}`] : [name], rank };
}

function parseDockerfile(text: string): Pick<Dockerfile, 'bases' | 'sources' | 'port' | 'isTemplate'> {
  const lines = text.replace(/^[ \t]*#.*\n|\\[ \t]*\n/gm, ' ').split('\n');
  const instructions = lines.filter((line) => !line.includes('--from')).map((line) => line.match(/[^\s,"[\]]+/g) ?? []);
  const argumentsOf = (...names: string[]) =>
    instructions
      .filter(([name = '']) => names.includes(name.toUpperCase()))
      .map(([, ...words]) => words.filter((word) => !word.startsWith('--')));
  const sources = argumentsOf('COPY', 'ADD')
    .flatMap((words) => words.slice(0, -1))
    .filter((source) => !/\$|^<<|^git@|:\/\//.test(source))
    .map((source) => normalize(`./${source}`).replace(/\/$/, ''));
  return {
    bases: argumentsOf('FROM').flatMap((words) => words.slice(0, 1)),
    sources: sources.filter((source) => !/^[.*]$/.test(source)),
    port: Number.parseInt(argumentsOf('EXPOSE')[0]?.[0] ?? '', 10) || undefined,
    isTemplate: templateSyntax.test(text),
  };
}

/**
 * Chooses the folder in which most sources of `COPY` and `ADD` exist.
 * @param usualContext the context that the repository's own builds use, which wins among equals
 * @returns `missing` has the sources that don't exist there, such as the output of a compiler
 */
export function findContext(
  repository: Repository,
  { path, folder: serviceFolder, sources }: Dockerfile,
  usualContext?: string,
): { context: string; missing: string[] } {
  const ancestors: string[] = [];
  for (let folder = dirname(path); !ancestors.includes(folder); folder = dirname(folder)) ancestors.push(folder);
  // A Dockerfile may be kept apart from its service, or copy what Maven or Gradle have built.
  const ending = `/${sources[0]}`;
  const holders = repository.files.filter((file) => file.endsWith(ending)).map((file) => file.slice(0, -ending.length));
  const outputs = ['target', 'build/libs'].map((output) => join(serviceFolder, output));
  const folders = [usualContext ?? [], ancestors, holders.length === 1 ? holders : [], outputs].flat();
  const options = folders.map((context) => ({
    context,
    missing: sources.filter((source) => !hasMatch(repository, join(context, source))),
  }));
  const best = options.reduce((a, b) => (b.missing.length < a.missing.length ? b : a));
  const hasEvidence = best.missing.length < sources.length;
  return hasEvidence ? best : { context: usualContext ?? serviceFolder, missing: sources };
}

/** Whether a path exists, in whose last part `*` and `?` are wildcards. */
function hasMatch({ root }: Repository, pattern: string): boolean {
  if (!/[*?]/.test(pattern)) return existsSync(resolve(root, pattern));
  const [start = '', ...others] = basename(pattern).split(/[*?]/);
  const names = valueOr(() => readdirSync(resolve(root, dirname(pattern))), []);
  return names.some((name) => name.startsWith(start) && name.endsWith(others.at(-1) ?? ''));
}
