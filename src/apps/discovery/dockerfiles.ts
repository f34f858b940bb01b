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
  copiesContext: boolean;
  /** Whether it copies the archive that Maven's or Gradle's plugin names in the argument `JAR_FILE`. */
  needsJarFile: boolean;
  /** The named stages that no other stage uses. */
  finalStages: string[];
  /** The first port that it exposes. */
  port: number | undefined;
  /** Whether another program has to fill it in before Docker can build it. */
  isTemplate: boolean;
}

const dockerfileName = /(^|\/)((docker|container)file[^/]*|[^/]+([._-]dockerfile|\.docker))$/i;
const otherFile = /\.(dockerignore|md|bak|orig|old|go|py|rb|[jt]s|java|sh)$/i;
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
  const isForCompiler = /\b(build(er)?|base|ci)\b/i.test(basename(path));
  const flaws = [
    isForCompiler,
    suffix !== '',
    findStage(path) < noStage,
    basename(path) !== 'Dockerfile',
    path.includes('/'),
  ];
  const rank = flaws.reduce((sum, flaw) => 2 * sum + Number(flaw), folder === '.' ? 0 : folder.split('/').length);
  return { path, folder, names: suffix ? [suffix, `${name}-${suffix}`] : [name], rank };
}

function parseDockerfile(text: string): Omit<Dockerfile, 'path' | 'folder' | 'names' | 'rank'> {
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
  const bases = argumentsOf('FROM').flatMap((words) => words.slice(0, 1));
  const stages = argumentsOf('FROM').flatMap((words) => words.slice(2, 3));
  return {
    bases,
    sources: sources.filter((source) => !/^[.*]$/.test(source)),
    copiesContext: sources.includes('.'),
    needsJarFile: /^ARG +JAR_FILE\s*$/m.test(text),
    finalStages: stages.filter((stage) => !bases.includes(stage) && !text.includes(`--from=${stage} `)),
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
  { path, folder: serviceFolder, sources, copiesContext }: Dockerfile,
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
  if (hasEvidence || usualContext) return hasEvidence ? best : { context: usualContext!, missing: sources };
  const copiesArchives = sources.length > 0 && sources.every((source) => /^[^/]+\.[jw]ar$/.test(source));
  const output = copiesArchives ? findJavaOutput(repository, serviceFolder) : undefined;
  const isAlone =
    copiesContext &&
    !repository.files.some((file) => file.startsWith(`${serviceFolder}/`) && !dockerfileName.test(file));
  const folder = isAlone ? findServiceFolder(serviceFolder) : serviceFolder;
  return { context: join(folder, output ?? ''), missing: sources };
}

/** Returns the subfolder in which Maven or Gradle puts a project's archive. */
export function findJavaOutput(repository: Repository, folder: string): string | undefined {
  if (hasMatch(repository, join(folder, 'pom.xml'))) return 'target';
  return hasMatch(repository, join(folder, 'build.gradle*')) ? 'build/libs' : undefined;
}

/** Whether a path exists, in whose last part `*` and `?` are wildcards. */
function hasMatch({ root }: Repository, pattern: string): boolean {
  if (!/[*?]/.test(pattern)) return existsSync(resolve(root, pattern));
  const [start = '', ...others] = basename(pattern).split(/[*?]/);
  const names = valueOr(() => readdirSync(resolve(root, dirname(pattern))), []);
  return names.some((name) => name.startsWith(start) && name.endsWith(others.at(-1) ?? ''));
}
