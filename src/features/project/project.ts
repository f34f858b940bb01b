import { resolve } from 'node:path';
import { adaptCommands } from '#support/command-lines';
import { folderContains } from '#support/files/links';
import { isOpenPipe } from '#support/files/text-file';
import { noProgress } from '#support/logging/progress';
import { isObject } from '#support/values/is-object';
import type { Json } from '#support/values/map-strings';
import { fetchWorkloads } from '../../clients/workloads.ts';
import type { RuntimeNeeds } from '../../cluster/up/choose-runtime.ts';
import type { AppsCommand, ClusterConfig } from '../../config/types.ts';
import { useBuiltImages } from '../builds/images.ts';
import { checkEntries, findEntryNeedingDocker, listEntryIds, readCatalogItem } from '../catalog/configured-entries.ts';
import type { OperationContext } from '../context.ts';
import { checkShape } from '../definitions/check-shape.ts';
import { allApps, type Definitions, listFolderApps, mapApps, omitApps } from '../definitions/definition.ts';
import { folderOf, type LocalSettings, toLocalSettings } from '../definitions/local-settings.ts';
import type { RenderedDefinitions } from '../definitions/render.ts';
import { describeFolderNeed, describeImageNeed } from '../definitions/runtime-needs.ts';
import { addEntry, entryTimeoutSeconds } from '../deploy/add-entry.ts';
import { deployDefinitions } from '../deploy/deploy.ts';
import { deployTogether } from '../deploy/deploy-together.ts';
import { adviseRemovingOrphans, trackOrphans } from '../deploy/orphans.ts';
import { planFiles, recordPlans } from '../deploy/plan-files.ts';
import type { DeployRequest } from '../deploy/types.ts';
import { warnOfForeignEntries } from '../jobs/foreign-entry-warning.ts';
import { warnOfUnknownApps } from '../jobs/prepare-warnings.ts';
import { checkDefinitions } from '../loading/check.ts';
import {
  type ClusterValues,
  clusterValuesOf,
  configuredValues,
  placeholderEndpoints,
} from '../loading/cluster-values.ts';
import { type LoadedDefinitions, loadDefinitions } from '../loading/load.ts';
import { patchFiles, patchObjects } from '../loading/local-patches.ts';
import { loadDefinitionObjects } from '../loading/objects.ts';
import { listChangedIds, warnOfProblems } from '../loading/problems.ts';
import { type ReadOptions, readDefinitions } from '../loading/read.ts';
import type { SelectionRequest } from '../loading/selection.ts';
import { findAppsWithOldSecrets } from '../outdated/find.ts';
import { findRebuiltApps } from '../outdated/rebuilt-programs.ts';
import type { GitReader } from '../outdated/types.ts';
import { identifySources, unfinishedInputs } from '../planner/inputs.ts';
import { type LabelOwner, openMarks } from '../planner/marks.ts';
import type { AppPlan } from '../planner/types.ts';
import type { Deployed, DeployOptions } from '../rollout/run-deployment.ts';
import type { Destination } from '../targets/destination.ts';
import { chooseLabelOwners } from './up-policy.ts';

type ProjectSettings = LocalSettings & Pick<ClusterConfig, 'catalog' | 'parallel'>;

/** What a configuration deploys on its cluster: catalog entries and app definitions. */
export interface Project extends Pick<LoadedDefinitions, 'images' | 'unreadFolders' | 'outlines'> {
  settings: ProjectSettings;
  labelledFile: string | undefined;
  followsEdits: boolean;
  /** Returns a folder's git state as it was read for the definitions. */
  readGit: GitReader;
  /** @param chooseLabelled is given the files without source labels, and returns the ids of the apps that get them */
  definitionsFor(
    cluster: ClusterValues,
    chooseLabelled?: (files: RenderedDefinitions[]) => Promise<Iterable<string>>,
  ): Promise<RenderedDefinitions[]>;
  findNeeds(): Promise<RuntimeNeeds>;
}

export interface ProjectOptions extends Pick<ReadOptions, 'runCommand'> {
  /** Paths of files and folders, commands that print definitions, and definitions as objects. */
  apps: readonly (string | object)[];
  /** Whether tasks can be containers. */
  containers: boolean;
  lenient?: boolean;
  /** By default, the images are built. */
  build?: 'missing' | 'never';
  configFile?: string | undefined;
  /** The absolute path of a file whose apps get source labels as from `deploy`, which then has no reason to restart them. */
  labelledFile?: string | undefined;
  /**
   * Whether all files follow the rules of `deploy --watch`: an edit restarts its app, an app without an edit stays as
   * other commands have left it, and only the jobs that are due run. The apps get no further labels for that.
   */
  followsEdits?: boolean | undefined;
  /** Narrows the apps to some of them, and what those need. */
  selection?: SelectionRequest | undefined;
}

/**
 * Reads a configuration's apps and builds their images, which works before the cluster exists.
 * @throws DevclusterError for invalid apps, and for entries that the catalog lacks
 */
export async function loadProject(
  context: OperationContext,
  config: ClusterConfig,
  { apps, configFile, labelledFile, followsEdits = false, selection, build = 'missing', ...options }: ProjectOptions,
): Promise<Project> {
  const cluster = { ...configuredValues(config), ...placeholderEndpoints };
  const local = { ...toLocalSettings(config, configFile), usage: new Map() };
  const objects = apps.filter((app): app is object => !isPathOrCommand(app));
  const loadObjects = (items: readonly object[], values: ClusterValues, warn: (text: string) => void = () => {}) => {
    const patch = (document: Json) => patchObjects(context, document, local, { cluster: values, usage: local.usage });
    // `loadDefinitions` rejects the objects' images if there are no containers.
    return items.length > 0 ? [loadDefinitionObjects(warn, items, true, patch)] : [];
  };
  const { fillIn, imageSet, images, unreadFolders, outlines, templates } = await loadDefinitions(context, {
    ...options,
    config,
    isStrict: config.strict,
    isCheckedLater: true,
    objects: loadObjects(objects, cluster, context.progress.warn),
    paths: apps.filter(isPathOrCommand),
    cluster,
    local: apps.length > 0 ? local : undefined,
    image: { build },
    selection: selection && { ...selection, network: config.network },
  });
  await checkEntries(context, config.catalog);
  const definitionsFor: Project['definitionsFor'] = async (values, chooseLabelled) => {
    // An app's id may depend on the cluster's values, so the ids are known only after rendering.
    const unlabelled = await fillIn(values, () => false);
    const ids = new Set(await chooseLabelled?.(unlabelled));
    // Only a labelled file says which folder its apps run from, and whether git knows that folder.
    const shouldLabel = (i: number) => followsEdits || allApps(unlabelled[i]!).some(({ id }) => ids.has(id));
    const labelled = followsEdits || ids.size > 0 ? await fillIn(values, shouldLabel) : unlabelled;
    const files = labelled.map((file, i) => keepLabelsOf(ids, file, unlabelled[i]!));
    const render = (items: readonly object[]) =>
      loadObjects(items, values).map((each) => useBuiltImages(imageSet, each));
    // The position of an object only matters to the jobs of `prepare`.
    return local.prepare?.length ? insertObjects(context.cwd, apps, files, render) : [...files, ...render(objects)];
  };
  const settings = { ...local, catalog: config.catalog, parallel: config.parallel };
  return {
    settings,
    labelledFile,
    followsEdits,
    images,
    unreadFolders,
    outlines,
    definitionsFor,
    findNeeds: () => findNeeds(context, config, [...templates, ...loadObjects(objects, cluster)]),
    readGit: imageSet.git,
  };
}

/**
 * Like a project's `findNeeds`, but it reads the apps only as far as `loadProject` does before it rejects their
 * images. It builds nothing, and leaves the warnings to `loadProject`.
 * @throws DevclusterError for invalid apps
 */
export async function previewNeeds(
  context: OperationContext,
  config: ClusterConfig,
  { apps, configFile, runCommand }: Pick<ProjectOptions, 'apps' | 'configFile' | 'runCommand'>,
): Promise<RuntimeNeeds> {
  const quiet = { ...context, progress: noProgress };
  const cluster = { ...configuredValues(config), ...placeholderEndpoints };
  const local = toLocalSettings(config, configFile);
  // A pipe can only be read once.
  const paths = apps.filter(isPathOrCommand).filter((path) => typeof path !== 'string' || !isOpenPipe(path));
  const files = await readDefinitions(quiet, { paths, local, runCommand });
  const patchedFiles = await patchFiles(quiet, files, local, { cluster, hasAllCommands: false });
  const patch = (document: Json) => patchObjects(quiet, document, local, { cluster });
  const objects = apps.filter((app) => !isPathOrCommand(app));
  const definitions = [
    ...patchedFiles.map(checkShape),
    ...objects.map((object) => loadDefinitionObjects(() => {}, object, true, patch)),
  ];
  return findNeeds(context, config, definitions);
}

/** @param templates aren't rendered yet */
async function findNeeds(
  context: OperationContext,
  { catalog }: ClusterConfig,
  templates: readonly Definitions[],
): Promise<RuntimeNeeds> {
  const docker = describeImageNeed(templates) ?? (await findEntryNeedingDocker(context, catalog));
  return { docker, process: describeFolderNeed(templates) };
}

/** Returns a labelled file in which only some apps have their labels. */
function keepLabelsOf(
  ids: ReadonlySet<string>,
  labelled: RenderedDefinitions,
  unlabelled: RenderedDefinitions,
): RenderedDefinitions {
  const plainApps = new Map(allApps(unlabelled).map(({ id, definition }) => [id, definition]));
  return mapApps(labelled, (app, id) => (ids.has(id) ? app : (plainApps.get(id) ?? app)));
}

/** Makes each object of `apps` a file of its own, at its position between the files of the other items. */
function insertObjects(
  cwd: string,
  apps: ProjectOptions['apps'],
  files: readonly RenderedDefinitions[],
  render: (objects: readonly object[]) => RenderedDefinitions[],
): RenderedDefinitions[] {
  const remaining = [...files];
  const takeFiles = (path: string) => {
    const end = remaining.findIndex(({ source }) => !folderContains(resolve(cwd, path), resolve(cwd, source)));
    return remaining.splice(0, end < 0 ? remaining.length : end);
  };
  const listed = apps.flatMap((item) => {
    if (typeof item === 'string') return takeFiles(item);
    return isPathOrCommand(item) ? remaining.splice(0, 1) : render([item]);
  });
  return [...listed, ...remaining];
}

function isPathOrCommand(item: string | object): item is string | AppsCommand {
  return typeof item === 'string' || (isObject(item) && !('id' in item) && typeof item.command === 'string');
}

/** A project whose definitions are filled in for a running cluster, and accepted by it. */
interface CheckedProject extends DeployRequest {
  settings: ProjectSettings;
  followsEdits?: boolean;
  changes?: readonly AppPlan[];
  definitions: RenderedDefinitions[];
}

interface ProjectDeployOptions extends DeployOptions {
  /** Starts all entries at once, and then the apps, as far as `prepare` allows. By default, they start in turn. */
  together?: boolean;
}

/** Checks a project against its running cluster, and deploys it. */
export async function deployProject(
  context: OperationContext,
  destination: Destination,
  project: Project,
  options: ProjectDeployOptions,
): Promise<Deployed[]> {
  const checked = await checkProject(context, destination, project);
  const plans = (project.followsEdits && checked.changes) || [];
  const marks = openMarks(context, destination);
  // If the deployment fails, the apps that it changes must be deployed again, even after their edits are undone.
  await marks.writeInputs(listChangedIds(plans).map((id) => ({ id, inputs: unfinishedInputs })));
  const keptIds = plans.filter((plan) => plan.keepsOutsideChange).map(({ id }) => id);
  const restartedIds = plans.filter(({ action }) => action.kind === 'replace').map(({ id }) => id);
  const deployed = await deployCheckedProject(context, destination, { ...checked, keptIds, restartedIds }, options);
  await marks.writeInputs(plans);
  return deployed;
}

/** Fills in the definitions for the running cluster and validates them, without changing any app. */
export async function checkProject(
  context: OperationContext,
  destination: Destination,
  project: Project,
): Promise<CheckedProject> {
  const { settings, labelledFile, followsEdits, definitionsFor, outlines, images, unreadFolders } = project;
  let owners = new Map<string, LabelOwner>();
  const definitions = await definitionsFor(clusterValuesOf(destination), async (files) => {
    owners = await chooseLabelOwners(context, destination, files, [labelledFile]);
    return owners.keys();
  });
  const reading = { command: 'up', paths: settings.apps, definitions, outlines } as const;
  if (definitions.length === 0) {
    await trackOrphans(context, destination, reading);
    return { settings, definitions };
  }
  const found = await checkDefinitions(context, destination, definitions, { project: outlines ?? definitions });
  warnOfUnknownApps(context, settings, outlines ?? definitions);
  const ignoresEditsOf = definitions.flatMap(listFolderApps).filter((id) => (owners.get(id) ?? 'up') === 'up');
  const protectedIds = listEntryIds(settings.catalog, context.cwd);
  const edits = followsEdits ? await observeEdits(context, destination, project) : undefined;
  const planned = await planFiles(
    context,
    destination,
    { images, unreadFolders, definitions, ...edits?.observed },
    { ignoresEditsOf, protectedIds, ...edits?.policy },
  );
  const orphans = await trackOrphans(context, destination, { ...reading, plans: planned.plans });
  const problems = adviseRemovingOrphans(found, orphans);
  warnOfProblems(context.progress, destination, problems, { changedIds: listChangedIds(planned.plans) });
  await recordPlans(context, destination, planned.plans);
  // An app that was deleted after its deployment stays deleted until its inputs change.
  const deletedIds = planned.plans
    .filter(({ id, change, inputs }) => change === 'create' && edits && inputs === edits.policy.deployedInputs.get(id))
    .map(({ id }) => id);
  const remaining = planned.definitions.map((file) => omitApps(file, deletedIds));
  const changes = planned.plans.filter(({ id }) => !deletedIds.includes(id));
  return { settings, followsEdits, definitions: remaining, changes, owners, protectedIds };
}

/** Reads what shows a rerun the edits that aren't in the definitions. The source labels are only computed, and never sent. */
async function observeEdits(
  context: OperationContext,
  destination: Destination,
  { definitionsFor, readGit, unreadFolders }: Project,
) {
  const listIds = (files: readonly Definitions[]) => files.flatMap(allApps).map(({ id }) => id);
  const files = await definitionsFor(clusterValuesOf(destination), async (unlabelled) => listIds(unlabelled));
  const labelled = new Map(files.flatMap(allApps).map(({ id, definition }) => [id, definition]));
  const sources = files.flatMap(listFolderApps).map((id) => [id, identifySources(labelled.get(id)!)] as const);
  // Edits outside git can't be detected, and a needless restart is better than a test of old code.
  const unversioned = files.flatMap((file) => (file.isUnversioned && file.sources) || []);
  const workloads = await fetchWorkloads(destination.marathon);
  return {
    observed: {
      unreadFolders: new Set([...unreadFolders, ...unversioned]),
      rebuiltIds: await findRebuiltApps(workloads, labelled, readGit),
      oldSecretIds: await findAppsWithOldSecrets(context, destination.name, workloads),
    },
    policy: {
      ignoresEditsOf: [],
      deployedInputs: await openMarks(context, destination).readInputs(listIds(files)),
      unlabelledFiles: new Map(sources.flatMap(([id, source]) => (source ? [[id, source]] : []))),
    },
  };
}

/** Adds the catalog entries first, and then deploys the apps. */
export async function deployCheckedProject(
  context: OperationContext,
  destination: Destination,
  { settings, followsEdits, definitions, ...plan }: CheckedProject,
  { together, ...options }: ProjectDeployOptions,
): Promise<Deployed[]> {
  const { catalog, parallel } = settings;
  const entryOptions = {
    ...options,
    timeoutSeconds: entryTimeoutSeconds,
    timeoutSetting: adaptCommands('`devcluster catalog add --timeout` on a cluster of your own'),
  };
  const takenPorts = catalog.flatMap((item) => (typeof item === 'string' ? [] : Number(item.options?.port) || []));
  const additions: Promise<{ deployed: Deployed }>[] = [];
  for (const { entry, settings } of catalog.map(readCatalogItem))
    await new Promise((startNext, fail) => {
      // Entries that start at once still choose their ports in the order of the list, so each always gets the same.
      const confirm = async () => (together || parallel ? startNext(undefined) : undefined);
      const addition = addEntry(context, destination, entry, {
        ...entryOptions,
        wish: { settings, takenPorts },
        confirm,
      });
      additions.push(addition);
      addition.then(startNext, fail);
    });
  const added = (await Promise.all(additions)).map(({ deployed }) => deployed);
  // The warning shows the addresses of this cluster's entries, which are only known by now.
  await warnOfForeignEntries(context, destination, definitions);
  // An app that runs from a folder can read any file there, so nothing shows that its jobs may be skipped.
  const folderApps = definitions.flatMap((file) => [
    ...listFolderApps(file),
    ...listFolderApps({ ...file, sources: folderOf(context, settings) }),
  ]);
  const request = {
    ...plan,
    definitions,
    local: settings,
    forcedJobs: new Set(followsEdits ? plan.restartedIds : folderApps),
    project: { parallel },
  };
  const deploy = together ? deployTogether : deployDefinitions;
  return [...added, ...(await deploy(context, destination, request, options))];
}
