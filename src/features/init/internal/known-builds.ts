// Finds out how a repository builds its own images: in Compose files, and by `docker build` in scripts and CI files.
import { existsSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import type { ComposeService } from './compose.ts';
import { isSecret, listAssignments, scriptFile } from './defaults.ts';
import { findStage, noStage } from './names.ts';
import { type Repository, readText } from './repository.ts';

/** A build that the repository describes. Its paths may not exist. */
export interface KnownBuild {
  /** The names of its image, in which variables may be left. */
  images: string[];
  service?: ComposeService;
  dockerfile: string;
  context: string;
  args: Record<string, string>;
  target: string | undefined;
}

const buildCommand =
  /(?:\bcd\s+(\S+)\s*(?:&&|;)\s*(?:sudo\s+)?)?\b(?:docker|podman)[)}]?\s+(?:(?:buildx|image)\s+)?build\s([^\n;&|>]*)/gi;
/** A line that only enters or leaves a folder. The group has the path without a leading variable or `..`. */
const folderChange = /^[ \t-]*(?:cd|pushd|popd)\b[ "']*(?:\$[^/\s]+\/|\.\.?\/)?(?:(\w[\w./-]*)["']?|\S*)[ \t\r]*$/gm;
/** Variables that repeat each other can't make a command longer than this. */
const maxCommandLength = 2000;
const optionsWithoutValue = /^(-q|--(pull|no-cache|rm|force-rm|quiet|squash|compress|load|push))$/;

const packageOrReadme = /(^|\/)(package\.json|readme(\.md)?)$/i;

export function listKnownBuilds(repository: Repository, services: readonly ComposeService[]): KnownBuild[] {
  const isScript = (path: string) => scriptFile.test(path) || packageOrReadme.test(path);
  return [
    ...services.flatMap((service) => toKnownBuild(repository, service) ?? []),
    ...repository.files.filter(isScript).flatMap((path) => readBuildCommands(repository, path)),
  ];
}

const relativeMount = /^\.\.?([/:]|$)/;

function toKnownBuild({ root }: Repository, service: ComposeService): KnownBuild | undefined {
  const { settings } = service;
  const context = settings.context.at(-1) ?? settings.defaultContext[0];
  if (context === undefined) return undefined;
  // A Dockerfile or a stage for development expects the sources that Compose mounts, and a task has none.
  const mountsSources = settings.mounts.some((mount) => relativeMount.test(mount));
  const isComplete = (name: string) => !mountsSources || findStage(basename(name)) >= noStage;
  const fallback = existsSync(join(root, context, 'Dockerfile')) ? undefined : settings.dockerfile.at(-1);
  return {
    service,
    images: settings.image.slice(-1),
    dockerfile: join(context, settings.dockerfile.findLast(isComplete) ?? fallback ?? 'Dockerfile'),
    context,
    args: toBuildArgs(settings.args),
    target: toLiteral(settings.target.findLast(isComplete)),
  };
}

/** Matches `$NAME`, `${NAME}` and make's `$(NAME)`. */
const variableReference = /\$[({]?(\w+)[)}]?/g;
/** Matches `$(…)`, `${{…}}` and a command in backticks. */
const substitution = /\$\([^)]*\)|\$\{\{[^}]*\}\}|`[^`]*`/g;
const quoteOrComment = /["'`]\)?,?|\s#.*/g;
const leadingVariable = /^\$[^/]+\//;

function readBuildCommands(repository: Repository, path: string): KnownBuild[] {
  const text = (readText(repository, path) ?? '').replace(/\\\n/g, ' ');
  const commands = [...text.matchAll(buildCommand)];
  const changes = commands.length > 0 ? [...text.matchAll(folderChange)] : [];
  const values = new Map(
    commands.length > 0 ? listAssignments(text).filter(([, value]) => value.length < maxCommandLength) : [],
  );
  const expand = (line: string) =>
    line.slice(0, maxCommandLength).replace(variableReference, (whole, name) => values.get(name) ?? whole);
  let passedChanges = 0;
  return commands.flatMap(({ 1: ownFolder, 2: line = '', index }) => {
    while ((changes[passedChanges]?.index ?? index) < index) passedChanges++;
    const entered = changes[passedChanges - 1]?.[1] ?? '.';
    const hasEntered = [dirname(path), '.'].some((base) => existsSync(join(repository.root, base, entered)));
    const folder = ownFolder ?? (hasEntered ? entered : '.');
    // Variables may be defined by other variables. Spaces within a substitution don't separate words.
    const expanded = expand(expand(expand(line)))
      .slice(0, maxCommandLength)
      .replace(substitution, '$X');
    const { options, operands } = parseArguments(expanded.replace(quoteOrComment, '').match(/\S+/g) ?? []);
    const valuesOf = (...names: string[]) => options.flatMap(([name, value]) => (names.includes(name) ? value : []));
    // A variable at the start of a path, such as `$PWD` or `$WORKSPACE`, is taken for the script's working folder.
    const toRelative = (each: string) => each.replace(leadingVariable, './');
    const [context = '.'] = operands.map(toRelative).filter((operand) => !operand.includes('$'));
    // A script may run in its own folder, or in the repository's.
    return [...new Set([dirname(path), '.'])].map((base) => ({
      images: valuesOf('-t', '--tag'),
      dockerfile: join(base, folder, valuesOf('-f', '--file').map(toRelative)[0] ?? join(context, 'Dockerfile')),
      context: join(base, folder, context, '.'),
      args: toBuildArgs(valuesOf('--build-arg')),
      target: toLiteral(valuesOf('--target')[0]),
    }));
  });
}

function parseArguments(words: readonly string[]): { options: [string, string][]; operands: string[] } {
  const [options, operands]: [[string, string][], string[]] = [[], []];
  for (let i = 0; i < words.length; i++) {
    const [name = '', value] = words[i]!.split(/=(.*)/);
    if (!name.startsWith('-')) operands.push(words[i]!);
    else if (!optionsWithoutValue.test(name)) options.push([name, value ?? words[++i] ?? '']);
  }
  return { options, operands };
}

const substitutionStart = /[$`]|\{\{/;

const toLiteral = (value: unknown) => (typeof value === 'string' && !substitutionStart.test(value) ? value : undefined);

/** Keeps the arguments whose values are known, and may be copied. A proxy belongs to the machine that builds. */
function toBuildArgs(assignments: readonly string[]): Record<string, string> {
  const pairs = assignments.map((assignment) => assignment.split(/=(.*)/, 2) as [string, string]);
  return Object.fromEntries(
    pairs.filter(([name, value]) => toLiteral(value) && !isSecret(name, value) && !/proxy/i.test(name)),
  );
}
