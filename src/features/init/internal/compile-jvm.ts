// Proposes the goal of Gradle or sbt that creates an output. Its path is relative to the module's folder.
import { join, relative } from 'node:path';
import { parsePathRule } from '../../builds/path-rules.ts';
import {
  collectModules,
  findWrapper,
  type Goal,
  listCaptures,
  listTrackedFolders,
  memoize,
  type Project,
  walkUp,
} from './compile-project.ts';

const springBootPlugin = /\bid\W+org\.springframework\.boot["'](?!.*["']1\.)/;
const gradleFiles = ['build.gradle', 'build.gradle.kts', 'settings.gradle', 'settings.gradle.kts', 'gradle.properties'];
/** These patterns match what lets a build read other folders, or a library that changes under one version. */
const gradleOutsideInput =
  /\.\.[/"']|includeBuild|includeFlat|mavenLocal|\.projectDir\s*=|rootDir|rootProject\.(file|projectDir|layout)|:[\w.-]+-SNAPSHOT|\bproject\((?![\w :=]*['"])|apply\W+from/;
const sbtOutsideInput = /\.\.[/"]|file\("\/|RootProject|ProjectRef|mavenLocal|%\s*"[^"]*-SNAPSHOT/;
/** An archive of another version would stay in such a folder, match such a wildcard, or keep such a name. */
const versionedOutput = /^build\/(libs|distributions)$|[*?\d][^/]*$/;

/** The group has `:core` in `project(':core')` or `project(path: ':core')`. */
const projectReference = /\bproject\([\w :=]*['"]([^'"]+)/g;

const readGradleBuild = memoize((project, folder) => {
  const text = gradleFiles.map((name) => project.read(folder, name)).join('\n');
  const projects = listCaptures(text, projectReference);
  return { text, projects, readsOutside: gradleOutsideInput.test(text) };
});

const buildLogicSource = /(^|\/)(buildSrc|build-logic)\/.*\.(gradle|kts?|groovy|java)$/;

/** Whether a build's own plugins add dependencies or sources that its build files don't show. */
const hasHiddenInputs = memoize(({ files, read }) =>
  files
    .filter((file) => buildLogicSource.test(file))
    .some((file) => read(file).includes('project(') || gradleOutsideInput.test(read(file))),
);

const hasOutsideReader = memoize(({ files, read }) =>
  files.some((file) => /\.gradle(\.kts)?$/.test(file) && gradleOutsideInput.test(read(file))),
);

const listStaleArchives = ({ has }: Project, root: string, module: string, output: string) =>
  versionedOutput.test(output) && !has(parsePathRule(join(module, output)).root) && !/[*?]/.test(module)
    ? [relative(root, join(module, output))]
    : [];

export function proposeGradleGoal(project: Project, module: string, output: string): Goal | undefined {
  if (!/^build\/(libs|distributions|install)\b/.test(output)) return undefined;
  const read = (folder: string) => readGradleBuild(project, folder).text;
  const hasSettings = (at: string) => project.has(at, 'settings.gradle') || project.has(at, 'settings.gradle.kts');
  const root = walkUp(module).find(hasSettings) ?? module;
  let task = output.endsWith('-all.jar') ? 'shadowJar' : 'assemble';
  // `assemble` would write an archive without the dependencies, often under the same name.
  if (/\btask fatJar\(type: Jar\)/.test(read(module))) task = 'fatJar';
  if (output.startsWith('build/install')) task = 'installDist';
  // `assemble` would add a second archive to Spring Boot's, and a wildcard would match both.
  if (output.endsWith('.jar') && springBootPlugin.test(read(module))) task = 'bootJar';
  const listNeeded = (folder: string) => readGradleBuild(project, folder).projects;
  // A parent that names projects may add dependencies to any of them.
  const isConfiguredAbove = (folder: string) =>
    walkUp(folder)
      .slice(1)
      .some((at) => listNeeded(at).length > 0);
  const needed = collectModules(module, (each) => listNeeded(each).map((name) => join(root, ...name.split(':'))));
  const parents = needed.flatMap(walkUp);
  // If a project's name doesn't show its folder, the whole build is an input.
  const isUnknown = (at: string) => !project.has(at) || /\bprojects\.\w/.test(read(at)) || isConfiguredAbove(at);
  if (needed.some(isUnknown)) needed.push(root);
  const isComplete =
    !hasHiddenInputs(project) &&
    !parents.some((at) => readGradleBuild(project, at).readsOutside) &&
    !(needed.includes(root) && hasOutsideReader(project));
  const buildFiles = parents.flatMap((at) => gradleFiles.map((name) => join(at, name)));
  const shared = [...gradleFiles, 'gradle', 'buildSrc', 'build-logic'].map((name) => join(root, name));
  const command = `${findWrapper(project, root, 'gradlew', 'gradle/wrapper/gradle-wrapper.jar') ?? 'gradle'} -q`;
  const selection = module === root ? [] : ['-p', `./${relative(root, module)}`];
  return {
    folder: root,
    command,
    operands: [...selection, task],
    inputs: isComplete ? [...shared, ...needed, ...buildFiles] : undefined,
    stale: listStaleArchives(project, root, module, output),
  };
}

const sbtStageFolder = /^target\/(universal|docker)\/stage\b/;
const scalaArchive = /^target\/scala-[^/]+\/[^/]+\.jar$/;
const assemblyPluginBeforeVersion1 = /"sbt-assembly"\s*%\s*"0\./;

export function proposeSbtGoal(project: Project, folder: string, output: string): Goal | undefined {
  const { read, has } = project;
  const plugins = read(folder, 'project/plugins.sbt') + read(folder, 'project/assembly.sbt');
  const isSubproject = walkUp(folder)
    .slice(1)
    .some((at) => has(at, 'build.sbt'));
  const readsOutside = sbtOutsideInput.test(read(folder, 'build.sbt') + read(folder, 'project/Dependencies.scala'));
  const goal: Goal = { folder, command: 'sbt', inputs: isSubproject || readsOutside ? undefined : [folder] };
  const scope = sbtStageFolder.exec(output)?.[1];
  if (scope && plugins) return { ...goal, operands: [scope === 'docker' ? 'docker:stage' : 'stage'] };
  if (!scalaArchive.test(output) || !plugins.includes('sbt-assembly')) return undefined;
  // Before version 1 of the plugin, `assembly` runs the tests.
  const settings = assemblyPluginBeforeVersion1.test(plugins) ? ['set test in assembly := {}'] : [];
  return {
    ...goal,
    operands: [...settings, 'assembly'],
    stale: listTrackedFolders(project).has(join(folder, 'target'))
      ? []
      : listStaleArchives(project, folder, folder, output),
  };
}
