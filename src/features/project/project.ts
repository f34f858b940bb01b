// Loads what a configuration deploys. That works before its cluster exists, so that a mistake starts nothing.
import { resolve } from 'node:path';
import { folderContains } from '#support/files/links';
import { isOpenPipe } from '#support/files/text-file';
import { noProgress } from '#support/logging/progress';
import { isObject } from '#support/values/is-object';
import type { Json } from '#support/values/map-strings';
import type { RuntimeNeeds } from '../../cluster/up/choose-runtime.ts';
import type { AppsCommand, ClusterConfig } from '../../config/types.ts';
import { useBuiltImages } from '../builds/images.ts';
import { checkEntries, findEntryNeedingDocker } from '../catalog/configured-entries.ts';
import type { OperationContext } from '../context.ts';
import type { Definitions } from '../definitions/definition.ts';
import { type LocalSettings, toLocalSettings } from '../definitions/local-settings.ts';
import type { RenderedDefinitions } from '../definitions/render.ts';
import { describeFolderNeed, describeImageNeed } from '../definitions/runtime-needs.ts';
import { type ClusterValues, configuredValues, placeholderEndpoints } from '../loading/cluster-values.ts';
import { type DesiredFiles, type LoadOptions, loadDefinitions, previewDefinitions } from '../loading/load.ts';
import { patchObjects } from '../loading/local-patches.ts';
import { loadDefinitionObjects } from '../loading/objects.ts';
import { nameCommandOutput } from '../loading/read.ts';
import type { SelectionRequest } from '../loading/selection.ts';

/** What a configuration deploys on its cluster: catalog entries and app definitions. */
export interface Project {
  settings: LocalSettings & Pick<ClusterConfig, 'catalog'>;
  /** Fills in the definitions for the running cluster. */
  fillIn(cluster: ClusterValues): Promise<DesiredFiles>;
  findNeeds(): Promise<RuntimeNeeds>;
}

export interface ProjectOptions extends Pick<LoadOptions, 'runCommand' | 'checkBeforeBuilds'> {
  /** Paths of files and folders, commands that print definitions, and definitions as objects. */
  apps: readonly (string | object)[];
  /** Whether tasks can be containers. */
  containers: boolean;
  lenient?: boolean;
  /** By default, the images are built. */
  build?: 'missing' | 'never';
  configFile?: string | undefined;
  /** Narrows the apps to some of them, and what those need. */
  selection?: SelectionRequest | undefined;
  /** Is called when the apps and the catalog entries are accepted, and only the images remain to be built. */
  onAccepted?: ((project: Pick<Project, 'findNeeds'>) => void) | undefined;
}

/**
 * Reads a configuration's apps and builds their images.
 * @throws DevclusterError for invalid apps, and for entries that the catalog lacks
 */
export async function loadProject(
  context: OperationContext,
  config: ClusterConfig,
  { apps, configFile, selection, build = 'missing', onAccepted, ...options }: ProjectOptions,
): Promise<Project> {
  const cluster = { ...configuredValues(config), ...placeholderEndpoints };
  const local = { ...toLocalSettings(config, configFile), usage: new Map() };
  const objects = apps.filter((app): app is object => !isPathOrCommand(app));
  const loadObjects = (items: readonly object[], values: ClusterValues, warn: (text: string) => void = () => {}) => {
    const patch = (document: Json) => patchObjects(context, document, local, { cluster: values, usage: local.usage });
    // `loadDefinitions` rejects the objects' images if there are no containers.
    return items.length > 0 ? [loadDefinitionObjects(warn, items, true, patch)] : [];
  };
  const loaded = await loadDefinitions(context, {
    ...options,
    config,
    isStrict: config.strict,
    isCheckedLater: true,
    withLabels: true,
    objects: loadObjects(objects, cluster, context.progress.warn),
    paths: apps.filter(isPathOrCommand),
    cluster,
    local: apps.length > 0 ? local : undefined,
    image: { build },
    selection: selection && { ...selection, network: config.network },
    async onAccepted(definitions) {
      await checkEntries(context, config.catalog);
      onAccepted?.({ findNeeds: () => findNeeds(context, config, definitions) });
    },
  });
  return {
    settings: { ...local, catalog: config.catalog },
    async fillIn(values) {
      const files = await loaded.fillIn(values);
      const render = (items: readonly object[]) =>
        loaded.narrowObjects(loadObjects(items, values)).map((each) => useBuiltImages(loaded.imageSet, each));
      // The position of an object only matters to the jobs of `prepare`.
      const definitions = local.prepare?.length
        ? insertObjects(context, local, apps, files, render)
        : [...files, ...render(objects)];
      return { ...loaded, definitions };
    },
    findNeeds: () =>
      findNeeds(context, config, [...loaded.templates, ...loaded.narrowObjects(loadObjects(objects, cluster))]),
  };
}

/**
 * Reads the apps only as far as `loadProject` does before it rejects their images. It renders and builds nothing, and
 * leaves the warnings to `loadProject`.
 * @throws UnknownIdError; DevclusterError for invalid apps
 */
export async function previewApps(
  context: OperationContext,
  config: ClusterConfig,
  {
    apps,
    ids,
    configFile,
    runCommand,
  }: Pick<ProjectOptions, 'apps' | 'configFile' | 'runCommand'> & { ids?: SelectionRequest['ids'] | undefined },
): Promise<Definitions[]> {
  const quiet = { ...context, progress: noProgress };
  const cluster = { ...configuredValues(config), ...placeholderEndpoints };
  const local = toLocalSettings(config, configFile);
  // A pipe can only be read once.
  const paths = apps.filter(isPathOrCommand).filter((path) => typeof path !== 'string' || !isOpenPipe(path));
  const patch = (document: Json) => patchObjects(quiet, document, local, { cluster });
  const objects = apps
    .filter((app) => !isPathOrCommand(app))
    .map((app) => loadDefinitionObjects(() => {}, app, true, patch));
  // A pipe may define any id.
  const isSelectable = ids !== undefined && paths.length + objects.length === apps.length;
  const selection = isSelectable ? { ids, network: config.network, report() {} } : undefined;
  return previewDefinitions(quiet, { paths, local, runCommand, cluster, objects, selection });
}

/** @param templates aren't rendered yet */
export async function findNeeds(
  context: OperationContext,
  { catalog }: ClusterConfig,
  templates: readonly Definitions[],
): Promise<RuntimeNeeds> {
  const docker = describeImageNeed(templates) ?? (await findEntryNeedingDocker(context, catalog));
  return { docker, process: describeFolderNeed(templates) };
}

/** Makes each object of `apps` a file of its own, at its position between the files of the other items. */
function insertObjects(
  context: OperationContext,
  local: LocalSettings,
  apps: ProjectOptions['apps'],
  files: readonly RenderedDefinitions[],
  render: (objects: readonly object[]) => RenderedDefinitions[],
): RenderedDefinitions[] {
  const { cwd } = context;
  const remaining = [...files];
  const takeFiles = (path: string) => {
    const end = remaining.findIndex(({ source }) => !folderContains(resolve(cwd, path), resolve(cwd, source)));
    return remaining.splice(0, end < 0 ? remaining.length : end);
  };
  const listed = apps.flatMap((item) => {
    if (typeof item === 'string') return takeFiles(item);
    if (!isPathOrCommand(item)) return render([item]);
    // A selection may have left out the command's output.
    return remaining[0]?.source === nameCommandOutput(context, item, local) ? remaining.splice(0, 1) : [];
  });
  return [...listed, ...remaining];
}

function isPathOrCommand(item: string | object): item is string | AppsCommand {
  return typeof item === 'string' || (isObject(item) && !('id' in item) && typeof item.command === 'string');
}
