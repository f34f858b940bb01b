// Proposes the goal of Maven that creates an output. Its path is relative to the module's folder.
import { basename, dirname, join, relative } from 'node:path';
import { groupBy } from '../../../support/values/group-by.ts';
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

const packagedFile = /^target($|\/[^/]*(\.[jwe]ar|\*)$|\/(classes|quarkus-app)\b)/;
const customFolder = /([dD]irectory|descriptor)>(?!src|target|\$\{)|basedir\}\/(?!src|target)|frontend|antrun/;
/** These properties turn off the plugins that may build and push images as a part of `package`. */
const skipImages =
  ' -Ddocker.skip -Ddockerfile.skip -DskipDocker -DskipDockerBuild -DskipDockerTag -DskipDockerPush -Djib.skip';
/** This pattern matches a property in an id, and paths that may lead out of the module. */
const outsideInput =
  /<(artifactId|module)>[^<]*\$\{|<systemPath>|\.\.[/\\<]|\$\{[^}]*(\w\.basedir|[rR]ootDir|ProjectDirectory|user\.|env\.)/;

const toFolder = (from: string, path: string) => join(from, path.trim().replace(/(^|\/)pom\.xml$/, ''), '.');
const listIds = (text: string) => listCaptures(text, /<artifactId>\s*([^<\s]+)/g);
const matchElements = (names: string) => new RegExp(`<(${names})>.*?(</\\1>|$)`, 'gs');

const readPom = memoize((project, folder) => {
  const whole = project.read(folder, 'pom.xml').replace(/<!--.*?(-->|$)/gs, '');
  const text = whole.replace(matchElements('dependencyManagement'), '');
  const references = [...(whole.match(matchElements('dependency|parent')) ?? [])];
  const imports = references.filter((each) => each.includes('<scope>import<'));
  const [id] = listIds(text.replace(matchElements('parent|dependencies|build'), ''));
  const settings = text.replace(/<(relativePath|module)>[^<$]*</g, '<').replace(/\b(project|pom)\.basedir/g, 'basedir');
  const versions = references.map((each) => ({
    ids: listIds(each).slice(0, 1),
    version: /<version>([^<]*)/.exec(each)?.[1] ?? '',
  }));
  return {
    id,
    usedIds: listIds(text + imports.join('')).filter((each) => each !== id),
    versions,
    snapshotProperties: listCaptures(whole, /<([\w.-]+)>[^<]*-SNAPSHOT</g),
    children: listCaptures(text, /<module>([^<]+)/g).map((name) => toFolder(folder, name)),
    parents: listCaptures(text, /<relativePath>([^<]+)/g).map((path) => toFolder(folder, path)),
    /** Any value in a plugin's settings may name a file or folder of the module. */
    values: listCaptures(
      text.match(matchElements('configuration|filters|properties'))?.join('') ?? '',
      />(?:\.\/)?(\w[\w.-]*)[/<]/g,
    ),
    isParent: text.includes('<packaging>pom<'),
    readsOutside: outsideInput.test(settings),
    hasCustomFolder: customFolder.test(text),
    hasAssembly: /<goal>(single|shade)</.test(text),
    buildsImage: /(docker(file)?|jib)-maven-plugin/.test(text),
    runsDocker: /<executable>docker|executable="docker/.test(text),
    hasCustomClean:
      /<filesets>|<phase>(pre-)?clean</.test(text) ||
      text.replace(/<(resources|testResources|configuration)>.*?<\/\1>/gs, '').includes('<directory>'),
  };
});

const indexModules = memoize((project) => {
  const folders = project.files.filter((file) => basename(file) === 'pom.xml').map(dirname);
  return groupBy(folders, (folder) => readPom(project, folder).id ?? '');
});

const readReactor = memoize((project, root) => {
  const modules = collectModules(root, (folder) => readPom(project, folder).children);
  return { modules: new Set(modules), parents: modules.filter((folder) => readPom(project, folder).isParent) };
});

/** Whether a build file names a library of another repository that can change under one version. */
const usesOutsideSnapshot = memoize((project, folder) => {
  const properties = walkUp(folder).flatMap((at) => readPom(project, at).snapshotProperties);
  const isChanging = (version: string) =>
    /SNAPSHOT|^(LATEST|RELEASE|[[(])/.test(version) ||
    properties.includes(version.replace(/^\$\{(project\.)?|\}$/g, ''));
  return readPom(project, folder).versions.some(
    ({ ids, version }) => isChanging(version) && !ids.some((id) => indexModules(project).has(id)),
  );
});

export function proposeMavenGoal(project: Project, module: string, output: string): Goal | undefined {
  const build = describeBuild(project, module);
  const isAssembly = /^target\/.*(with-dependencies\.jar|\.zip|\.tar|gz)$/.test(output);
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
