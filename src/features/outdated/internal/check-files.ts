// Connects compare.ts to an app's tasks, its folder and the stored baselines.

import { sourceLabels } from '#protocols/marathon/source-labels';
import { definitionOf, type Workload } from '#protocols/marathon/workload';
import { publishIgnoredError } from '#support/ignored-errors';
import type { Variables } from '#support/processes/variables';
import { hashJson } from '../../builds/build-inputs.ts';
import { readGitInfo } from '../../checkout/git.ts';
import { isOutsideFolder, type ProjectPaths } from '../../definitions/file-scope.ts';
import { removeLiveFields } from '../../definitions/live-fields.ts';
import type { WorkloadFields } from '../../definitions/shape.ts';
import { labelledFolder } from '../../versions/restore-plan.ts';
import type { FileComparison, GitReader } from '../types.ts';
import { type Baseline, type BaselineStore, openBaselines } from './baselines.ts';
import {
  compareFiles,
  comparePrograms,
  type FolderState,
  inferStartedState,
  type LateWrite,
  listEditedPaths,
  noPlannedPaths,
  type StartedFile,
} from './compare.ts';
import { listLaunches, type TaskLaunch } from './launches.ts';
import { areUntouchedSince, type FolderReading, readFolderState } from './read-folder.ts';

type Task = TaskLaunch & { taskId: string };

/** What the checks of one command's apps share. */
export interface FileCheck {
  env: Variables;
  cluster: string;
  project: ProjectPaths;
  readGit?: GitReader | undefined;
  /** The time since which this command has launched tasks. */
  launchedSince?: number;
  /** The readings that the check has taken itself, by folder. */
  readings: Map<string, ReturnType<GitReader>>;
}

/** Lists the files that have changed since a task of an app started, and records what its new tasks have started from. */
export async function checkFiles(check: FileCheck, workload: Workload): Promise<FileComparison> {
  const app = removeLiveFields(definitionOf(workload), { id: workload.id });
  const [path, launches] = [labelledFolder(app), listLaunches(workload)];
  if (!path || launches.length === 0) return { files: [] };
  const store = openBaselines(check.env, check.cluster, app.id);
  const stored = await store.read();
  const hasUnseenLaunch = launches.some((launch) => !stored.some(({ taskId }) => taskId === launch.taskId));
  if (!check.readGit && !hasUnseenLaunch && (await isFolderUntouched(path, store, stored))) return { files: [] };
  const folder = await readFolderState(app, path, check.project, (each) => readGitOnce(check, each));
  if (!folder) return { files: [] };
  if (folder.unreadCheckout) return { files: [folder.unreadCheckout] };
  const tasks = launches.filter((launch): launch is Task => launch.taskId !== undefined);
  // Nothing shows what an app without a task has crashed with, but its repair shouldn't wait for Marathon's backoff.
  if (tasks.length === 0) {
    const unlabelled = new Set([...listSharedFiles(folder), ...folder.listPrograms()]);
    return { files: [...unlabelled].filter((file) => folder.hasChangedSince(file, launches[0]!.at)) };
  }

  const { baselines, newLists } = await completeBaselines(check, { store, stored, folder }, tasks);
  for (const { listName } of baselines.filter(({ folderHash }) => folderHash !== folder.hash)) {
    const files = compareFiles(folder, newLists.get(listName) ?? (await store.readList(listName)));
    if (files.length > 0) return { files };
  }
  return {
    files: [...new Set(baselines.flatMap((baseline) => comparePrograms(folder, baseline.programs, baseline)))],
    hasOnlyOwnOutput: baselines.every(({ folderHash, writes }) => folderHash === folder.hash && writes !== undefined),
  };
}

/** Returns the baseline of each task, and stores those of the tasks that no command has seen before. */
async function completeBaselines(
  { launchedSince = Infinity }: FileCheck,
  { store, stored, folder }: { store: BaselineStore; stored: readonly Baseline[]; folder: FolderReading },
  tasks: readonly Task[],
): Promise<{ baselines: Baseline[]; newLists: ReadonlyMap<string, StartedFile[]> }> {
  const findStored = (task: Task) => stored.find(({ taskId }) => taskId === task.taskId);
  const planned = tasks.every(findStored) ? noPlannedPaths : await store.readPlanned();
  const earlierWrites = listLatestWrites(stored);
  const newLists = new Map<string, StartedFile[]>();
  const createBaseline = ({ taskId, at: launchedAt, notBefore = launchedAt }: Task): Baseline => {
    const isByThisCommand = launchedAt >= launchedSince;
    const at = isByThisCommand ? Math.max(notBefore, launchedSince) : launchedAt;
    const { files, programs, writes } = inferStartedState(folder, { at, isByThisCommand, earlierWrites, planned });
    const listName = hashJson(files);
    newLists.set(listName, files);
    const folderHash = files.every(([file, state]) => state === folder.files.get(file)) ? folder.hash : undefined;
    return { taskId, at, folderHash, listName, programs, ...(writes.length > 0 && { writes }) };
  };
  const baselines = tasks.map((task) => findStored(task) ?? createBaseline(task));
  if (newLists.size > 0) await store.write(baselines, newLists).catch(publishIgnoredError);
  return { baselines, newLists };
}

/** Records which files an app has before its deployment, since nothing else shows that one has been removed by its end. */
export async function recordPlannedPaths(check: FileCheck, id: string, app: WorkloadFields): Promise<void> {
  const path = app.labels?.[sourceLabels.folder];
  const folder = path && (await readFolderState(app, path, check.project, (each) => readGitOnce(check, each)));
  if (!folder) return;
  const store = openBaselines(check.env, check.cluster, id);
  const edited = listEditedPaths(folder, listLatestWrites(await store.read()));
  await store.writePlanned({ files: listSharedFiles(folder), programs: folder.listPrograms(), edited });
}

function listLatestWrites(baselines: readonly Baseline[]): LateWrite[] {
  return baselines.toSorted((a, b) => a.at - b.at).at(-1)?.writes ?? [];
}

function listSharedFiles({ files }: FolderState): string[] {
  return [...files.keys()].filter(isOutsideFolder);
}

async function isFolderUntouched(
  folder: string,
  store: BaselineStore,
  baselines: Iterable<Baseline>,
): Promise<boolean> {
  for (const { listName, programs, at } of baselines) {
    const paths = [...(await store.readList(listName)), ...programs].map(([path]) => path);
    if (!areUntouchedSince(folder, paths, at)) return false;
  }
  return true;
}

function readGitOnce({ readings, readGit = readGitInfo }: FileCheck, folder: string): ReturnType<GitReader> {
  return readings.getOrInsertComputed(folder, readGit);
}
