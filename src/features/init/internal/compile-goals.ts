// Proposes what creates an output outside of the JVM's tools: npm, Go, or the repository's own script.
import { basename, dirname, join } from 'node:path';
import { valueOr } from '#support/errors';
import { listTreeSync } from '#support/files/list-tree';
import { type Goal, listCaptures, listTrackedFolders, memoize, type Project, walkUp } from './compile-project.ts';

const knownCompiler = /^((vue-)?tsc|webpack|rollup|esbuild|babel|(vite|ng|nest|react-scripts) build)( [\w./=:-]+)*$/;
/** The groups have the line before `docker build` or the prerequisites of its rule, and then its context. */
const precedingStep =
  /^(?:[ \t@-]*(?:run: )?((?:make |\.\/|(?:ba)?sh )\w[\w./-]*)|[\w-]+: *(\w[\w./ -]*))\n[ \t@-]*(?:run: )?docker build.* (\S+)$/gm;
/** These files of a package may refer to other folders. */
const packageSettings = [
  'package.json',
  'angular.json',
  ...['', '.app', '.build'].map((kind) => `tsconfig${kind}.json`),
  ...['vite', 'webpack', 'rollup', 'babel'].flatMap((tool) =>
    ['js', 'mjs', 'cjs', 'ts'].map((type) => `${tool}.config.${type}`),
  ),
];
/** With `-buildvcs=false`, an unrelated edit or commit yields the same program, and so restarts nothing. */
export const goBuild = 'CGO_ENABLED=0 GOOS=linux go build -buildvcs=false';

const webSourceFile = /\.([cm]?[jt]sx?|vue|svelte|s?css)$/;
/** The group has the leading `../` steps of an imported path. */
const importFromParent = /\b(?:from|import|require|use)[ (]*['"]((?:\.\.\/)+)/g;

/** Lists the folders out of which a source file imports another by a relative path. */
const listImportingFolders = memoize(({ files, read }) => {
  const sources = files.filter((file) => webSourceFile.test(file));
  const listLeftFolders = (file: string) =>
    listCaptures(read(file), importFromParent).flatMap((steps) =>
      walkUp(dirname(file)).slice(0, steps.length / '../'.length),
    );
  return new Set(sources.flatMap(listLeftFolders));
});

const localDependencyOrParentPath = /"(file|link|portal|workspace):|(?<!\.)\.\.[/"']/;

/** The script `build` is a known goal only if it just runs compilers and bundlers, and has no hooks. */
export function proposeNpmGoal(project: Project, folder: string, output: string): Goal | undefined {
  const { read, has } = project;
  const { build, prebuild, postbuild } = valueOr(() => JSON.parse(read(folder, 'package.json')).scripts, {}) ?? {};
  const { outDir } = readTsconfig(project, folder);
  const written = /react-scripts/.test(build) ? ['build'] : ['dist', outDir && join(outDir, '.').split('/')[0]];
  if (typeof build !== 'string' || !written.includes(output.split('/')[0])) return undefined;
  // Workspaces and Yarn 2 are installed in other ways.
  const isWorkspace = (at: string) =>
    read(at, 'package.json').includes('"workspaces"') || has(at, 'pnpm-workspace.yaml');
  if (has(folder, '.yarnrc.yml') || walkUp(folder).slice(1).some(isWorkspace)) return undefined;
  const isScript = prebuild || postbuild || build.split('&&').some((part) => !knownCompiler.test(part.trim()));
  // `npm ci` would delete node_modules, with all that install scripts have created there.
  const npm = `npm install ${has(folder, 'package-lock.json') ? '--no-save' : '--no-package-lock'} --include=dev`;
  const other = ['yarn', 'pnpm'].find((name) => has(folder, `${name}.lock`) || has(folder, `${name}-lock.yaml`));
  const install = other ? `${other} install --frozen-lockfile` : npm;
  const settings = packageSettings.map((name) => read(folder, name)).join('\n');
  const readsOutside = localDependencyOrParentPath.test(settings) || listImportingFolders(project).has(folder);
  return {
    folder,
    command: `${install} --ignore-scripts && npm run build`,
    inputs: readsOutside ? undefined : [folder],
    stale: listStaleOutput(project, folder, build, output),
    isScript,
  };
}

const jsonStringOrComment = /("(?:[^"\\\n]|\\.)*")|\/\/.*|\/\*[\s\S]*?(?:\*\/|$)/g;

function readTsconfig({ read }: Project, folder: string): { outDir: string | undefined; mayBeIncremental: boolean } {
  // Comments are removed, and strings are kept.
  const text = read(folder, 'tsconfig.json').replace(jsonStringOrComment, '$1');
  return {
    outDir: /"outDir": *"([^"]+)"/.exec(text)?.[1],
    mayBeIncremental: /"(incremental|composite|extends)"/.test(text),
  };
}

const babelOutDir = /^babel [^&]*(?:-d|--out-dir) (\S+)[^&]*$/;
const plainRelativePath = /^\w[\w ./-]*$/;
const compiledScript = /\.([cm]?js|d\.[cm]?ts|map)$/;

/**
 * `tsc` and `babel` keep the output of a deleted source. Their folder is only removed if it only has scripts, and if
 * the build isn't incremental, since that wouldn't write the files again.
 */
function listStaleOutput(project: Project, folder: string, build: string, output: string): string[] {
  const tsconfig = readTsconfig(project, folder);
  const isPlainTsc = /^tsc( -p \.)?$/.test(build) && !tsconfig.mayBeIncremental;
  const named = isPlainTsc ? tsconfig.outDir : babelOutDir.exec(build)?.[1];
  const outDir = join(named ?? '.', '.');
  // If the image copies only a part of the folder, another program may write that part.
  if (!plainRelativePath.test(outDir) || !walkUp(outDir).includes(output)) return [];
  if (project.has(folder, outDir) || listTrackedFolders(project).has(join(folder, outDir))) return [];
  const entries = valueOr(() => listTreeSync(join(project.root, folder, outDir)), []);
  return entries.every(({ dirent }) => dirent.isDirectory() || compiledScript.test(dirent.name)) ? [outDir] : [];
}

const platformSuffix = /[-_.]linux([-_]amd64)?$/;
/** The group has the module's path without a major version such as `/v2`. */
const goModulePath = /^module +(\S+?)(\/v\d+)?\s/m;
/** The group has the folder in `replace example.com/lib => ../lib`. */
const localReplacement = /=>\s*"?([./][^\s"]*)/g;

/** The program's name has to show its main package. Without git's state in it, only its own sources change it. */
export function proposeGoGoal({ read, has }: Project, folder: string, output: string): Goal | undefined {
  const name = basename(output).replace(platformSuffix, '');
  const moduleName = basename(goModulePath.exec(read(folder, 'go.mod'))?.[1] ?? '');
  const packages = [`./cmd/${name}`, ...([moduleName, 'main', 'app', 'server'].includes(name) ? ['.'] : [])];
  const main = packages.find((each) => /^package main\b/m.test(read(folder, each, 'main.go')));
  const paths = listCaptures(read(folder, 'go.mod'), localReplacement);
  const isComplete =
    paths.every((path) => !path.startsWith('/') && has(folder, path, '.')) &&
    !walkUp(folder).some((at) => has(at, 'go.work'));
  const inputs = isComplete ? [folder, ...paths.map((path) => join(folder, path, '.'))] : undefined;
  return main ? { folder, command: goBuild, operands: ['-o', `./${output}`, main], inputs } : undefined;
}

const hiddenTopFolder = /^\.\w+\//;
const otherPurpose = /test|lint|check|clean|login|push|deploy|publish|release|docker(?!\/)/i;

/** Lists the scripts and targets of make that a CI file, Makefile or script runs right before `docker build`. */
export function listPrecedingScripts({ read, has }: Project, origin: string) {
  const folder = hiddenTopFolder.test(origin) ? '.' : dirname(origin);
  return [...read(origin).matchAll(precedingStep)].flatMap(([, line, targets = '', context = '']) => {
    const command = line ?? ['make', ...targets.split(/ +/).filter((name) => !has(folder, name))].join(' ');
    const exists = has(folder, command.startsWith('make ') ? 'Makefile' : command.replace(/^\w+ /, ''));
    const hasOtherPurpose = otherPurpose.test(command);
    return exists && !hasOtherPurpose ? { folder, command, origin, context: join(folder, context, '/') } : [];
  });
}
