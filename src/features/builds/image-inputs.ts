// Tells from an image's Dockerfile and .dockerignore which files the image is made from.
import { statSync } from 'node:fs';
import { basename, dirname, join, relative } from 'node:path';
import { valueOr } from '#support/errors';
import { readText } from './build-inputs.ts';
import { type Copy, listSources, listUsedCopies, parseInstructions } from './dockerfile-syntax.ts';
import type { ImageSource } from './image.ts';
import { listEntries } from './internal/list-entries.ts';
import { isSelected, parseDocumentedRules } from './path-rules.ts';

type BuildContext = Pick<ImageSource, 'folder' | 'dockerfile'>;

/** The dependency manifests and lockfiles of the common package managers. */
const manifestNames = new Set(
  `package.json package-lock.json npm-shrinkwrap.json yarn.lock pnpm-lock.yaml pnpm-workspace.yaml bun.lock bun.lockb
  deno.json deno.jsonc deno.lock
  pyproject.toml poetry.lock pdm.lock uv.lock pylock.toml Pipfile Pipfile.lock setup.py setup.cfg environment.yml environment.yaml
  Gemfile Gemfile.lock composer.json composer.lock cpanfile cpanfile.snapshot mix.exs mix.lock rebar.config rebar.lock
  go.mod go.sum go.work Cargo.toml Cargo.lock packages.lock.json pubspec.yaml pubspec.lock renv.lock
  pom.xml build.gradle build.gradle.kts settings.gradle settings.gradle.kts gradle.lockfile build.sbt project.clj deps.edn`.split(
    /\s+/,
  ),
);
const manifestPattern = /^(.*[-_.])?(requirements|constraints)([-_.].*)?\.(txt|in|lock)$|\.(gemspec|[cf]sproj)$/;

/** Whether a file only takes effect through a build: the Dockerfile, .dockerignore, or a manifest at the context's top. */
export function isBuildFile({ folder, dockerfile }: BuildContext, file: string): boolean {
  if (file === dockerfile || file === `${dockerfile}.dockerignore`) return true;
  const name = basename(file);
  return (
    dirname(file) === folder && (name === '.dockerignore' || manifestNames.has(name) || manifestPattern.test(name))
  );
}

/** Lists the paths and patterns in the build context that the Dockerfile copies. */
export function readCopySources({ dockerfile, args }: Pick<ImageSource, 'dockerfile' | 'args'>): string[] {
  return listSources(parseInstructions(readText(dockerfile) ?? ''), toArgumentValues(args));
}

export function readUsedCopies({ dockerfile, args, target }: ImageSource): Copy[] {
  return listUsedCopies(parseInstructions(readText(dockerfile) ?? ''), toArgumentValues(args), target);
}

/** A value from the shell may be a secret, so it must not reach a message. */
function toArgumentValues(args: ImageSource['args'] = {}): Record<string, string> {
  return Object.fromEntries(
    Object.entries(args).map(([name, value]) => [name, typeof value === 'object' ? `$${name}` : `${value}`]),
  );
}

/** Returns a test of whether Docker ignores an absolute path. A folder only counts if no exception may match below it. */
export function readDockerignore(source: BuildContext): (path: string) => boolean {
  const rules = parseDocumentedRules(readDockerignoreText(source) ?? '');
  return (path) => {
    const inContext = relative(source.folder, path);
    if (!isSelected(rules, inContext)) return false;
    const hasException = rules.some((rule) => rule.isException && rule.mayMatchBelow(inContext));
    return !hasException || !valueOr(() => statSync(path).isDirectory(), false);
  };
}

/** Lists the outermost files and folders at and below `folders` that the image's .dockerignore excludes. */
export async function listExcludedPaths(source: BuildContext, folders: readonly string[]): Promise<string[]> {
  const { folder } = source;
  if (readDockerignoreText(source) === undefined) return [];
  const isIgnored = readDockerignore(source);
  const excluded: string[] = [];
  const recordIfExcluded = (path: string) => {
    const isExcluded = isIgnored(join(folder, path));
    if (isExcluded) excluded.push(join(folder, path));
    return isExcluded;
  };
  await listEntries(
    folder,
    folders.map((each) => relative(folder, each)),
    recordIfExcluded,
  );
  return excluded.sort();
}

function readDockerignoreText({ folder, dockerfile }: BuildContext): string | undefined {
  return readText(`${dockerfile}.dockerignore`) ?? readText(join(folder, '.dockerignore'));
}
