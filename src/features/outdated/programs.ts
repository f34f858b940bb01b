// Finds the files that an app runs although git ignores them, such as a compiler's output.
import { createHash } from 'node:crypto';
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { valueOr } from '#support/errors';
import { folderContains } from '#support/files/links';
import { type CommandFields, isProgramName, listCommandPaths } from './internal/command-paths.ts';

/** This limits the files of a compiler's output that are hashed. */
const maxModules = 2000;
/** A compiler copies these files beside a program, which loads them like its modules. */
const templateName = /\.(html|css|hbs|ejs|erb)$/;
const compiledTestName = /[.-](test|spec)\.(d\.)?[cm]?[jt]s$/;

/**
 * Lists the ignored programs in the commands of apps or jobs, with their modules. There are none if one of those compiles.
 * @param files the files that git doesn't ignore; their paths are relative to the folder, like those of the result
 */
export function listPrograms(runners: readonly object[], folder: string, files: ReadonlyMap<string, string>): string[] {
  const commands = runners.map((each) => listCommandPaths(each as CommandFields, readPackageScript));
  const programs = commands.some(({ compiles }) => compiles) ? [] : commands.flatMap((each) => each.programs);
  const isIgnoredFile = (path: string) =>
    !files.has(path) && valueOr(() => statSync(join(folder, path)).isFile(), false);
  const withModules = (program: string) => {
    const parent = dirname(program);
    const isOutputFolder =
      parent !== '.' && ![...files.keys()].some((path) => path.startsWith(`${parent}/`) && isProgramName(path));
    return [program, ...(isOutputFolder && /\.([cm]?js|py|rb|dll)$/.test(program) ? listModules(folder, parent) : [])];
  };
  const inFolder = programs.filter((path) => folderContains(folder, path)).map((path) => relative(folder, path));
  return [...new Set(inFolder.filter(isIgnoredFile).flatMap(withModules))];
}

/** Returns undefined if the file is missing. */
export function hashProgram(file: string): string | undefined {
  return valueOr(() => createHash('sha256').update(readFileSync(file)).digest('base64'), undefined);
}

function readPackageScript(folder: string, name: string): string | undefined {
  const script: unknown = valueOr(
    () => JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8')).scripts[name],
    undefined,
  );
  return typeof script === 'string' ? script : undefined;
}

/** Lists the code beside and below a compiled program, which that program probably loads. */
function listModules(folder: string, top: string): string[] {
  const [parents, modules]: [string[], string[]] = [[top], []];
  for (const parent of parents) {
    if (parents.length + modules.length > maxModules) break;
    for (const entry of valueOr(() => readdirSync(join(folder, parent), { withFileTypes: true }), [])) {
      const path = join(parent, entry.name);
      if (entry.isDirectory() && entry.name !== 'node_modules') parents.push(path);
      else if (entry.isFile() && isModuleName(path)) modules.push(path);
    }
  }
  return modules;
}

const isModuleName = (path: string) => (isProgramName(path) || templateName.test(path)) && !compiledTestName.test(path);
