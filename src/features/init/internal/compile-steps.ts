// Proposes `before` for images that copy what a compiler has to create first. It runs nothing from the repository.
//
// `before` runs with the user's credentials, and a CI file's line may also push or deploy, so commands are composed
// from a fixed list. A step gets `inputs` only if all that it reads can be listed, since an incomplete list would skip
// a needed build. A step never cleans a folder that has files which it won't write again.
import { basename, dirname, join, relative } from 'node:path';
import { listSources } from '../../builds/dockerfile-syntax.ts';
import { parsePathRule } from '../../builds/path-rules.ts';
import { listPrecedingScripts, proposeGoGoal, proposeNpmGoal } from './compile-goals.ts';
import { proposeGradleGoal, proposeSbtGoal } from './compile-jvm.ts';
import { proposeMavenGoal } from './compile-maven.ts';
import { formatCommand, type Goal, openProject, type Project, walkUp } from './compile-project.ts';
import { scriptFile } from './defaults.ts';
import type { ImageMatch } from './images.ts';
import type { Repository } from './repository.ts';

export interface CompileStep {
  before: string;
  inputs?: string[];
  outputs?: string[];
  /** False for a script, a target of make or a goal that deletes tracked files, which always stays a comment. */
  isKnownGoal: boolean;
  /** The file that shows it. */
  origin: string;
}

/** The tools by their build files. Git may not ignore what they write beside those, and it must not be an input. */
const tools = new Map([
  ['pom.xml', { propose: proposeMavenGoal, written: ['target'] }],
  ['build.gradle', { propose: proposeGradleGoal, written: ['build', '.gradle'] }],
  ['build.gradle.kts', { propose: proposeGradleGoal, written: ['build', '.gradle', '.kotlin'] }],
  ['build.sbt', { propose: proposeSbtGoal, written: ['target', 'project/target', 'project/project', '.bsp'] }],
  ['go.mod', { propose: proposeGoGoal, written: [] }],
  ['package.json', { propose: proposeNpmGoal, written: ['node_modules', 'dist'] }],
]);
/** Such a path leaves the repository, or has an unknown variable or characters that patterns or the tools interpret. */
export const unusablePath = /^\.\.(\/|$)|^\/|\$\?|[\p{C}\\[!,:]/u;
/** A step gets no inputs if one of them holds more outputs than this, since each step would repeat the list. */
const maxExceptions = 100;

/** @returns a step for each match; undefined if nothing is missing, or nothing known creates it */
export function proposeCompileSteps(
  repository: Repository,
  matches: readonly ImageMatch[],
): (CompileStep | undefined)[] {
  const project = openProject(repository);
  const scripts = project.files.flatMap((file) => (scriptFile.test(file) ? listPrecedingScripts(project, file) : []));
  const goals = matches.map((match) => listOutputs(project, match).flatMap((output) => findGoal(project, output)));
  const listWritten = (file: string) => tools.get(basename(file))?.written.map((name) => join(dirname(file), name));
  const outputs = goals.flat().map(({ output }) => output);
  const written = [...project.files.flatMap((file) => listWritten(file) ?? []), ...outputs];
  const writtenBelow = Map.groupBy(
    written.flatMap((path) =>
      walkUp(path)
        .slice(1)
        .map((folder) => ({ folder, path })),
    ),
    ({ folder }) => folder,
  );
  const listWrittenBelow = (folder: string) => writtenBelow.get(folder)?.map(({ path }) => path) ?? [];
  const scriptsByContext = Map.groupBy(scripts, ({ context }) => context);
  return matches.map(({ build, missing }, i) => {
    if (goals[i]!.length > 0) return combineGoals(project, goals[i]!, listWrittenBelow);
    const script = missing[0] && scriptsByContext.get(join(build.context ?? '.', '/'))?.[0];
    return script ? { before: formatCommand(script), isKnownGoal: false, origin: script.origin } : undefined;
  });
}

/** Lists what an image needs and the project's own files lack, even if an earlier build has left it there. */
export function listOutputs({ has }: Project, { dockerfile, build, missing }: ImageMatch): string[] {
  const sources = [...missing, ...listSources(dockerfile.instructions, build.args as Record<string, string>)];
  const paths = sources.map((source) => join(build.context ?? '.', source).replace(/\/$/, ''));
  return paths.filter((path, i) => (i < missing.length || !has(parsePathRule(path).root)) && !unusablePath.test(path));
}

/** Asks the tools of the nearest folder that has a build file. */
export function findGoal(project: Project, output: string): (Goal & { output: string; origin: string })[] {
  const listTools = (folder: string) => [...tools].filter(([file]) => project.has(folder, file));
  const module = walkUp(dirname(output)).find((folder) => listTools(folder).length > 0) ?? '.';
  return listTools(module).flatMap(([file, { propose }]) => {
    const goal = propose(project, module, relative(module, output));
    return goal ? { ...goal, output, origin: join(module, file) } : [];
  });
}

function combineGoals(
  project: Project,
  goals: ReturnType<typeof findGoal>,
  listWrittenBelow: (folder: string) => string[],
): CompileStep {
  const isBelow = (paths: Set<string>, path: string) => walkUp(path).some((up) => up !== path && paths.has(up));
  const listOutermost = (paths: Set<string>) => [...paths].filter((path) => !isBelow(paths, path));
  const inputs = new Set(goals.flatMap((goal) => goal.inputs ?? []).filter((path) => project.has(path)));
  const lists = listOutermost(inputs).map(listWrittenBelow);
  const hasInputs = goals.every((goal) => goal.inputs) && lists.every(({ length }) => length <= maxExceptions);
  const exceptions = hasInputs ? listOutermost(new Set(lists.flat())) : [];
  // A command that creates several outputs runs once, after all of them have been removed.
  const commands = [...Map.groupBy(goals, (goal) => formatCommand({ ...goal, stale: [] })).values()].map((same) =>
    formatCommand({ ...same[0]!, stale: [...new Set(same.flatMap(({ stale = [] }) => stale))] }),
  );
  return {
    before: commands.join(' && '),
    ...(hasInputs && { inputs: [...listOutermost(inputs), ...exceptions.map((path) => `!${path}`)] }),
    outputs: [...new Set(goals.map(({ output }) => output))],
    isKnownGoal: !goals.some(({ isScript, trackedOutput }) => isScript || trackedOutput),
    origin: goals[0]!.origin,
  };
}
