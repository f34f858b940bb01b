// Proposes the goal of Maven that creates an output. Its path is relative to the module's folder.
import { basename, dirname, join, relative } from 'node:path';
import {
  collectModules,
  findWrapper,
  type Goal,
  listTrackedFolders,
  memoize,
  type Project,
  walkUp,
} from './compile-project.ts';
import { parsePom } from './maven-pom.ts';

/** Matches `target`, the archives in it, and its folders `classes` and `quarkus-app`. */
const packagedFile = /^target($|\/[^/]*(\.[jwe]ar|\*)$|\/(classes|quarkus-app)\b)/;
const assemblyFile = /^target\/.*(with-dependencies\.jar|\.zip|\.tar|gz)$/;
/** These properties turn off the plugins that may build and push images as a part of `package`. */
const skipImages =
  ' -Ddocker.skip -Ddockerfile.skip -DskipDocker -DskipDockerBuild -DskipDockerTag -DskipDockerPush -Djib.skip';
/** Matches `1.0-SNAPSHOT`, `LATEST`, `RELEASE` and a range such as `[1.0,2.0)`. */
const changingVersion = /SNAPSHOT|^(LATEST|RELEASE|[[(])/;

/** Reduces `${project.version}` and `${version}` to `version`. */
const toPropertyName = (text: string): string => text.replace(/^\$\{(project\.)?|\}$/g, '');

const readPom = memoize((project, folder) => parsePom(project.read(folder, 'pom.xml'), folder));

const indexModules = memoize((project) => {
  const folders = project.files.filter((file) => basename(file) === 'pom.xml').map(dirname);
  return Map.groupBy(folders, (folder) => readPom(project, folder).id ?? '');
});

const readReactor = memoize((project, root) => {
  const modules = collectModules(root, (folder) => readPom(project, folder).children);
  return { modules: new Set(modules), parents: modules.filter((folder) => readPom(project, folder).isParent) };
});

/** Whether a build file names a library of another repository that can change under one version. */
const usesOutsideSnapshot = memoize((project, folder) => {
  const properties = walkUp(folder).flatMap((at) => readPom(project, at).snapshotProperties);
  const isChanging = (version: string) => changingVersion.test(version) || properties.includes(toPropertyName(version));
  return readPom(project, folder).versions.some(
    ({ id, version }) => isChanging(version) && !(id && indexModules(project).has(id)),
  );
});

export function proposeMavenGoal(project: Project, module: string, output: string): Goal | undefined {
  const build = describeBuild(project, module);
  const isAssembly = assemblyFile.test(output);
  if (!(isAssembly ? build.poms.some((pom) => pom.hasAssembly) : packagedFile.test(output))) return undefined;
  // A library needs more modules than each library that it depends on, so this order installs the latter first.
  const libraries = build.outside
    .filter((folder) => !readPom(project, folder).isParent)
    .map((folder) => describeBuild(project, folder))
    .sort((a, b) => a.needed.length - b.needed.length);
  return {
    ...composeGoal(project, build, 'package'),
    inputs: listInputs(project, build),
    prerequisites: libraries.map((library) => composeGoal(project, library, 'install')),
  };
}

type MavenBuild = ReturnType<typeof describeBuild>;

/** Finds the modules that a module needs. Maven doesn't build those that are `outside` of its reactor. */
function describeBuild(project: Project, module: string) {
  const root = walkUp(module).findLast((folder) => readReactor(project, folder).modules.has(module))!;
  const { modules, parents } = readReactor(project, root);
  const findModules = (id: string) => {
    const folders = indexModules(project).get(id) ?? [];
    return folders.some((at) => modules.has(at)) ? folders.filter((at) => modules.has(at)) : folders;
  };
  const needed = collectModules(module, (folder) => {
    const pom = readPom(project, folder);
    return [...pom.usedIds.flatMap(findModules), ...pom.parents];
  });
  const folders = [...new Set([...walkUp(module), ...needed, ...parents])];
  const outside = needed.filter((folder) => !modules.has(folder) && project.has(folder, 'pom.xml'));
  return { module, root, needed, outside, folders, poms: folders.map((folder) => readPom(project, folder)) };
}

function listInputs(project: Project, { module, root, needed, outside, folders, poms }: MavenBuild) {
  const isUncertain = (at: string) =>
    !project.has(at, 'pom.xml') || readPom(project, at).readsOutside || usesOutsideSnapshot(project, at);
  // An aggregator may package any of its modules.
  if (outside.length > 0 || needed.some(isUncertain) || readPom(project, module).children.length > 0) return undefined;
  const values = new Set(needed.flatMap((at) => readPom(project, at).values));
  const names = poms.some((pom) => pom.hasCustomFolder) ? ['.'] : ['src', ...values];
  const sources = needed.filter((at) => at === module || !readPom(project, at).isParent);
  return [
    ...folders.map((folder) => join(folder, 'pom.xml')),
    join(root, '.mvn'),
    ...sources.flatMap((at) => names.map((name) => join(at, name))),
    ...folders.map((folder) => join(folder, 'lombok.config')).filter((path) => project.has(path)),
  ];
}

function composeGoal(project: Project, { module, root, needed, poms }: MavenBuild, phase: string): Goal {
  // Only old wrappers can't download their archive.
  const wrapperFile = project.read(root, 'mvnw').includes('curl') ? 'maven-wrapper.properties' : 'maven-wrapper.jar';
  const program = findWrapper(project, root, 'mvnw', `.mvn/wrapper/${wrapperFile}`) ?? 'mvn';
  // Maven would take a leading `-`, `!` or `:` for an operator, so such a path gets `./` before it.
  const selection = module === root ? [] : ['-pl', relative(root, module).replace(/^\W/, './$&'), '-am'];
  // A customised `clean` may delete more than `target`, such as the developer's node_modules.
  const canClean = !poms.some((pom) => pom.hasCustomClean);
  const built = needed.filter((at) => readReactor(project, root).modules.has(at) && project.has(at, 'pom.xml'));
  return {
    folder: root,
    command: `${program} -q -DskipTests${poms.some((pom) => pom.buildsImage) ? skipImages : ''}`,
    operands: [...selection, ...(canClean ? ['clean'] : []), phase],
    stale: canClean ? [] : built.map((at) => relative(root, join(at, 'target'))),
    // No property turns off a plugin that runs Docker itself, and may push.
    isScript: poms.some((pom) => pom.runsDocker),
    trackedOutput: built.map((at) => join(at, 'target')).find((path) => listTrackedFolders(project).has(path)),
  };
}
