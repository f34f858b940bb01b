// Reads from a pom.xml what decides a module's goal and its inputs.
import { join } from 'node:path';
import { listCaptures } from './compile-project.ts';
import {
  extractElements,
  hasElement,
  listAllTexts,
  listElements,
  listTexts,
  removeClosedElements,
  removeComments,
  removeElements,
  removeTexts,
} from './xml-elements.ts';

export interface Pom {
  id: string | undefined;
  /** The other artifacts that the module needs: its parent, dependencies, plugins and imported POMs. */
  usedIds: string[];
  /** The versions of the parent and of the dependencies. */
  versions: { id: string | undefined; version: string }[];
  snapshotProperties: string[];
  /** The folders of its modules. */
  children: string[];
  /** The folders that `relativePath` names. */
  parents: string[];
  /** Any value in a plugin's settings may name a file or folder of the module. */
  values: string[];
  isParent: boolean;
  readsOutside: boolean;
  hasCustomFolder: boolean;
  hasAssembly: boolean;
  buildsImage: boolean;
  runsDocker: boolean;
  hasCustomClean: boolean;
}

/** A tag such as `sourceDirectory` without a usual folder after it. A closing tag matches too. */
const customDirectoryTag = /([dD]irectory|descriptor)>(?!src|target|\$\{)/;
const customFolderBelowBasedir = /basedir\}\/(?!src|target)/;
const pluginWithOwnFolders = /frontend|antrun/;
const imagePlugin = /(docker(file)?|jib)-maven-plugin/;
const parentFolder = /\.\.[/\\<]/;
/** Matches `${parent.basedir}`, `${session.executionRootDirectory}`, `${user.home}` and `${env.HOME}`. */
const outsideProperty = /\$\{[^}]*(\w\.basedir|[rR]ootDir|ProjectDirectory|user\.|env\.)/;
const ownBasedir = /\b(project|pom)\.basedir/g;
/** The group has `conf` in `conf`, `./conf/app.yml` and `a>conf/app.yml`. */
const firstPathSegment = /(?:^|>)(?:\.\/)?(\w[\w.-]*)(?=\/|$)/g;

/** @param folder the folder of the file, which is the base of `children` and `parents` */
export function parsePom(source: string, folder: string): Pom {
  const whole = removeComments(source);
  // Managed dependencies only set versions, so the module needs none of them apart from the imported ones.
  const xml = removeElements(whole, 'dependencyManagement');
  const references = extractElements(whole, 'dependency', 'parent');
  const imports = references.filter((each) => listTexts(each, 'scope').includes('import'));
  const settings = extractElements(xml, 'configuration', 'filters', 'properties').join('');
  const [id] = listIds(removeElements(xml, 'parent', 'dependencies', 'build'));
  return {
    id,
    usedIds: listIds(xml + imports.join('')).filter((each) => each !== id),
    versions: references.map((each) => ({ id: listIds(each)[0], version: listTexts(each, 'version')[0] ?? '' })),
    snapshotProperties: listElements(whole).flatMap(({ name, text }) => (text.endsWith('-SNAPSHOT') ? name : [])),
    children: listFolders(xml, 'module', folder),
    parents: listFolders(xml, 'relativePath', folder),
    values: listAllTexts(settings).flatMap((text) => listCaptures(text, firstPathSegment)),
    isParent: listTexts(xml, 'packaging').includes('pom'),
    readsOutside: mayReadOutside(xml),
    hasCustomFolder: [customDirectoryTag, customFolderBelowBasedir, pluginWithOwnFolders].some((sign) =>
      sign.test(xml),
    ),
    hasAssembly: listTexts(xml, 'goal').some((goal) => goal === 'single' || goal === 'shade'),
    buildsImage: imagePlugin.test(xml),
    runsDocker:
      listTexts(xml, 'executable').some((name) => name.startsWith('docker')) || xml.includes('executable="docker'),
    hasCustomClean:
      hasElement(xml, 'filesets') ||
      listTexts(xml, 'phase').some((phase) => phase === 'clean' || phase === 'pre-clean') ||
      hasElement(removeClosedElements(xml, 'resources', 'testResources', 'configuration'), 'directory'),
  };
}

function listIds(xml: string): string[] {
  return listTexts(xml, 'artifactId').flatMap((text) => /\S+/.exec(text)?.[0] ?? []);
}

/** Such an element names a module's folder, or the pom.xml in it. */
function listFolders(xml: string, name: 'module' | 'relativePath', base: string): string[] {
  const paths = listTexts(xml, name).filter(Boolean);
  return paths.map((path) => join(base, path.trim().replace(/(^|\/)pom\.xml$/, ''), '.'));
}

/** Whether a property hides which modules are needed, or a path may lead out of the module. */
function mayReadOutside(xml: string): boolean {
  const references = [...listTexts(xml, 'artifactId'), ...listTexts(xml, 'module')];
  if (references.some((text) => text.includes('${')) || hasElement(xml, 'systemPath')) return true;
  // Literal paths of modules and parents are followed, so those folders are known inputs.
  const rest = removeTexts(xml, ({ name, text }) => ['module', 'relativePath'].includes(name) && !text.includes('$'));
  return parentFolder.test(rest) || outsideProperty.test(rest.replace(ownBasedir, 'basedir'));
}
