// Reads the present state of what the jobs of `prepare` depend on: their app, their files, and the data that they change.

import { join } from 'node:path';
import { isIdInGroup, parentOf } from '#protocols/marathon/definition/path-id';
import { sourceLabels } from '#protocols/marathon/source-labels';
import { DevclusterError, ifFound } from '#support/errors';
import { publishIgnoredError } from '#support/ignored-errors';
import { formatShellLine } from '#support/processes/shell-quoting';
import { fetchWorkloads } from '../../../clients/workloads.ts';
import { fetchLiveTaskIds } from '../../../cluster/access/live-tasks.ts';
import { fetchNodeVolumes } from '../../../cluster/data/volumes.ts';
import { hashJson } from '../../builds/build-inputs.ts';
import { commitOf, listBuiltImages } from '../../builds/code-version.ts';
import { readGitInfo } from '../../checkout/git.ts';
import { withoutIgnoreMatches } from '../../checkout/ignored.ts';
import { mentionsFolder } from '../../checkout/named-paths.ts';
import { omitTestFiles } from '../../checkout/test-files.ts';
import type { OperationContext } from '../../context.ts';
import { allApps } from '../../definitions/definition.ts';
import { type Batch, listDependencies } from '../../definitions/deployment-order.ts';
import { removeLiveFields } from '../../definitions/live-fields.ts';
import { catalogGroup } from '../../definitions/own-groups.ts';
import type { WorkloadDefinition } from '../../definitions/shape.ts';
import { hashProgram, listPrograms } from '../../outdated/programs.ts';
import { withoutProvenance } from '../../planner/inputs.ts';
import { openSecretStore } from '../../secrets/cluster-secrets.ts';
import type { ClusterDestination } from '../../targets/destination.ts';
import { differencesOf } from '../../versions/differences.ts';
import { type FileStates, listChangedFiles } from './job-written-files.ts';
import { type DataState, describeData, hashApp, isDevclusterLabel, type PrepareState } from './prepare-state.ts';

export interface PrepareInputs {
  /** Whether the app runs the project's files without a commit's label, so that only a hash can show a new migration. */
  mayRunUnversionedFiles: boolean;
  /** The project's folder, if the jobs see it. */
  sharedFolder: string | undefined;
  isKept: boolean;
  hasSameSource?: boolean | undefined;
  /** Whether the deployment creates or changes the app, or would do so with these labels in place of devcluster's. */
  isAppChanging(devclusterLabels?: object): Promise<boolean>;
  fetchData(): Promise<DataState>;
  /** Returns undefined if the jobs run from no folder, or its files can't be compared. */
  readFiles(): Promise<FileStates | undefined>;
  readState(data: DataState, files: FileStates | undefined): Promise<PrepareState>;
  /**
   * Adds the jobs' output to the state in which they began. A file that has changed meanwhile counts as output if it
   * matches .gitignore, whereas any other may have been saved by the user.
   */
  addOutput(state: PrepareState, before: FileStates, after: FileStates): PrepareState;
}

interface PreparedApp {
  definition: WorkloadDefinition;
  /** The deployment that the app is part of. */
  batch: Batch;
  /** The project's folder. */
  folder: string;
  /** Whether the jobs start in that folder. */
  startsInFolder: boolean | undefined;
  /** The jobs' programs with their arguments. */
  commands: readonly (readonly string[])[];
  /** Whether the app stays as it runs, even if that differs from its definition. */
  isKept: boolean;
  /** Whether the app gets new tasks from the same source. */
  hasSameSource?: boolean;
}

export function createInputs(
  context: OperationContext,
  destination: ClusterDestination,
  app: PreparedApp,
): PrepareInputs {
  const { definition, folder, startsInFolder, isKept } = app;
  const namesFolder = mentionsFolder(folder, definition);
  // Otherwise a job only sees the project's folder through a path in the definition, such as a mount.
  const runsFromFolder = namesFolder || startsInFolder === true;
  const labels = Object.entries(definition.labels ?? {});
  return {
    mayRunUnversionedFiles: namesFolder && !commitOf(definition),
    sharedFolder: runsFromFolder ? folder : undefined,
    isKept,
    hasSameSource: app.hasSameSource,
    async isAppChanging(devclusterLabels) {
      if (isKept) return false;
      const userLabels = Object.fromEntries(labels.filter(([key]) => !isDevclusterLabel(key)));
      const desired = devclusterLabels ? { ...definition, labels: { ...userLabels, ...devclusterLabels } } : definition;
      const current = await ifFound(destination.marathon.app(definition.id));
      // The definition of an unchanged app has the running one's labels, so any difference counts.
      return !current || differencesOf(removeLiveFields(current, desired), desired, parentOf(definition.id)).length > 0;
    },
    fetchData: () => fetchDataState(context, destination, app),
    readFiles: async () => (runsFromFolder ? readProjectFiles(context, folder) : undefined),
    async readState({ data, volumes }, files) {
      const secrets = await openSecretStore(context, destination.name).list();
      const untagged = withoutProvenance(definition, listBuiltImages(definition));
      const untaggedApp = hashJson([hashApp(untagged, secrets), untagged.labels?.[sourceLabels.image]]);
      const hashes = files && { files: hashFiles(files), programs: hashPrograms(app, files) };
      return { app: hashApp(definition, secrets), untaggedApp, ...hashes, data, volumes };
    },
    addOutput(state, before, after) {
      const changed = listChangedFiles(before, after).map((path) => join(folder, path));
      // If any other file has changed, the jobs are due anyway.
      if (changed.length === 0 || withoutIgnoreMatches(changed).length > 0) return state;
      const labelsBeforeOutput = Object.fromEntries(labels.filter(([key]) => isDevclusterLabel(key)));
      return { ...state, files: hashFiles(after), labelsBeforeOutput };
    },
  };
}

const hashFiles = (files: FileStates): string => hashJson([...files].map((file) => file.join('\0')).sort());

/** Hashes the programs of an app and its jobs that git ignores, if there are any. */
function hashPrograms(
  { definition, folder, startsInFolder, commands }: PreparedApp,
  files: FileStates,
): string | undefined {
  const toLine = (command: readonly string[]) =>
    [...(startsInFolder ? [['cd', folder]] : []), command].map(formatShellLine).join(' && ');
  const jobs = commands.map((command) => ({ ...definition, cmd: toLine(command) }));
  const paths = listPrograms([definition, ...jobs], folder, files);
  return paths.length > 0 ? hashJson(paths.sort().map((path) => [path, hashProgram(join(folder, path))])) : undefined;
}

/** Returns a test for the apps that an app's jobs need: the catalog's entries and its `dependencies`. */
export function selectDependencies(batch: Batch, id: string): (other: { id: string }) => boolean {
  const roots = [catalogGroup, ...listDependencies(batch, id)];
  return (other) => other.id !== id && roots.some((root) => isIdInGroup(other.id, root));
}

async function fetchDataState(
  { signal }: OperationContext,
  { marathon, cluster }: ClusterDestination,
  { definition, batch }: PreparedApp,
): Promise<DataState> {
  const isNeeded = selectDependencies(batch, definition.id);
  const [workloads, nodes] = await Promise.all([fetchWorkloads(marathon), fetchNodeVolumes(cluster, { signal })]);
  const volumes = nodes.flatMap((node) => node.volumes);
  // A dependency that this deployment creates will bring new data.
  const upcoming = allApps(batch).filter((app) => isNeeded(app) && !workloads.some(({ id }) => id === app.id));
  const upcomingIds = Object.fromEntries(upcoming.map(({ id }) => [id, null]));
  const dependencies = workloads.filter(isNeeded);
  const liveIds = dependencies.length > 0 ? await fetchLiveTaskIds(cluster) : new Set<string>();
  const state = describeData(dependencies, volumes, liveIds);
  return { ...state, data: { ...state.data, ...upcomingIds } };
}

/** Reads the files that git doesn't ignore, whether they are committed or not. Without git, it returns undefined. */
async function readProjectFiles(
  { progress, testFiles }: OperationContext,
  folder: string,
): Promise<FileStates | undefined> {
  const git = await readGitInfo(folder).catch((error: unknown) => {
    publishIgnoredError(error);
    if (error instanceof DevclusterError && error.code === 'GIT_FAILED')
      progress.warn(`\`prepare\` may miss changed files, since ${error.message}`);
    return undefined;
  });
  const files = new Map(git && (await omitTestFiles(git, testFiles).readFiles?.()));
  // A folder that an outer repository ignores seems to have no files.
  return files.size > 0 ? files : undefined;
}
