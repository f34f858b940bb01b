import { toDefinitions } from '../apps/definitions/definition.ts';
import type { RenderedDefinitions } from '../apps/definitions/render.ts';
import type { Json } from '../apps/definitions/template.ts';
import { planChanges } from '../apps/deployments/plan-changes.ts';
import type { ClusterConfig } from '../config/types.ts';
import { adaptCommands } from '../support/command-lines.ts';
import { addEntry, checkEntries, entryTimeoutSeconds } from './catalog.ts';
import type { OperationContext } from './context.ts';
import { checkDefinitions } from './definitions/check.ts';
import {
  type ClusterValues,
  clusterValuesOf,
  configuredValues,
  placeholderEndpoints,
} from './definitions/cluster-values.ts';
import { loadDefinitions } from './definitions/load.ts';
import { patchObjects } from './definitions/local-patches.ts';
import { loadDefinitionObjects } from './definitions/objects.ts';
import type { Deployed, DeployOptions } from './deploy/deploy.ts';
import { deployDefinitions } from './deploy/deploy-definitions.ts';
import type { Destination } from './destination.ts';

/** What a configuration deploys on its cluster: catalog entries and app definitions. */
export interface Project {
  catalog: readonly string[];
  labelledFile?: string | undefined;
  definitionsFor(cluster: ClusterValues): Promise<RenderedDefinitions[]>;
}

export interface ProjectOptions {
  /** Paths of files and folders, and definitions as objects. */
  apps: readonly (string | object)[];
  /** Whether tasks can be containers. */
  containers: boolean;
  lenient?: boolean;
  configFile?: string | undefined;
  /** The absolute path of a file whose apps get source labels as from `deploy`, which then has no reason to restart them. */
  labelledFile?: string | undefined;
}

/**
 * Reads a configuration's apps and builds their images, which works before the cluster exists. By default, the apps
 * get no source labels, because new labels would make every `up` start a deployment.
 * @throws DevclusterError for invalid apps, and for entries that the catalog lacks
 */
export async function loadProject(
  context: OperationContext,
  config: ClusterConfig,
  { apps, configFile, labelledFile, ...options }: ProjectOptions,
): Promise<Project> {
  const cluster = { ...configuredValues(config), ...placeholderEndpoints };
  const local = { patches: config.patches, apps: config.apps, file: configFile, usage: new Map() };
  const objects = apps.filter((app) => typeof app !== 'string');
  const loadObjects = (values: ClusterValues, warn: (text: string) => void) => {
    const patch = (document: Json) => patchObjects(context, document, local, { cluster: values, usage: local.usage });
    return objects.length > 0 ? [loadDefinitionObjects(warn, objects, options.containers, patch)] : [];
  };
  loadObjects(cluster, context.progress.warn);
  const { fillIn } = await loadDefinitions(context, {
    ...options,
    paths: apps.filter((app) => typeof app === 'string'),
    cluster,
    local: apps.length > 0 ? local : undefined,
    image: { build: 'missing' },
    shouldLabel: (file) => file === labelledFile,
  });
  await checkEntries(context, config.catalog);
  return {
    catalog: config.catalog,
    labelledFile,
    definitionsFor: async (values) => [...(await fillIn(values)), ...loadObjects(values, () => {})],
  };
}

/** A project whose definitions are filled in for a running cluster, and accepted by it. */
interface CheckedProject {
  catalog: readonly string[];
  definitions: RenderedDefinitions[];
}

interface ProjectDeployOptions extends DeployOptions {
  /** Starts all entries at once, and then the apps of all files at once. By default, they start one after the other. */
  together?: boolean;
}

/** Checks a project against its running cluster, and deploys it. */
export async function deployProject(
  context: OperationContext,
  destination: Destination,
  project: Project,
  options: ProjectDeployOptions,
): Promise<Deployed[]> {
  return deployCheckedProject(context, destination, await checkProject(context, destination, project), options);
}

/** Fills in the definitions for the running cluster and validates them, without changing any app. */
export async function checkProject(
  context: OperationContext,
  destination: Destination,
  { catalog, labelledFile, definitionsFor }: Project,
): Promise<CheckedProject> {
  const definitions = await definitionsFor(clusterValuesOf(destination));
  if (definitions.length > 0) await checkDefinitions(context, destination, definitions);
  // An app that hasn't changed keeps the source labels that it has, and with them its tasks.
  const keepLabels = async (file: RenderedDefinitions) =>
    file.source === labelledFile ? (await planChanges(destination.marathon, file)).definitions : file;
  return { catalog, definitions: await Promise.all(definitions.map(keepLabels)) };
}

/** Adds the catalog entries first, and then deploys the apps. */
export async function deployCheckedProject(
  context: OperationContext,
  destination: Destination,
  { catalog, definitions }: CheckedProject,
  { together, ...options }: ProjectDeployOptions,
): Promise<Deployed[]> {
  const entryOptions = {
    ...options,
    timeoutSeconds: entryTimeoutSeconds,
    timeoutSetting: adaptCommands('only `devcluster catalog add --timeout`, on a cluster of your own,'),
  };
  const add = async (entry: string) => (await addEntry(context, destination, entry, entryOptions)).deployed;
  const added: Deployed[] = [];
  if (together) added.push(...(await Promise.all(catalog.map(add))));
  else for (const entry of catalog) added.push(await add(entry));
  const all = definitions.flatMap(({ apps, groups }) => [...apps, ...groups]);
  const files = together ? [toDefinitions('definition', all as Json)] : definitions;
  return [...added, ...(await deployDefinitions(context, destination, files, options))];
}
