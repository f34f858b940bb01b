// Connects compare.ts to an app's tasks, its folder and the stored baselines.

import { sourceLabels } from '#protocols/marathon/source-labels';
import { definitionOf, type Workload } from '#protocols/marathon/workload';
import { publishIgnoredError } from '#support/ignored-errors';
import type { Variables } from '#support/processes/variables';
import { hashJson } from '../../builds/build-inputs.ts';
import { readGitInfo } from '../../checkout/git.ts';
import { labelledFolder } from '../../versions/restore-plan.ts';
import type { GitReader } from '../types.ts';
import { type Baseline, type BaselineStore, openBaselines } from './baselines.ts';
import { compareFiles, comparePrograms, inferStartedFiles, inferStartedPrograms, type StartedFile } from './compare.ts';
import { listLaunches } from './launches.ts';
import { areUntouchedSince, readFolderState } from './read-folder.ts';

/** What the checks of one command's apps share. */
export interface FileCheck {
  env: Variables;
  cluster: string;
  settingsFiles: readonly string[];
  readGit?: GitReader | undefined;
  /** The time since which this command has launched tasks. */
  launchedSince?: number;
  /** The readings that the check has taken itself, by folder. */
  readings: Map<string, ReturnType<GitReader>>;
}

/** Lists the files that have changed since a task of an app started, and records what its new tasks have started from. */
export async function checkFiles(check: FileCheck, workload: Workload): Promise<string[]> {
  const app = definitionOf(workload);
  const [path, launches] = [labelledFolder(app), listLaunches(workload)];
  if (!path || launches.length === 0) return [];
  const store = openBaselines(check.env, check.cluster, app.id);
  const stored = await store.read();
  const findStored = (id: string | undefined) => stored.find(({ taskId }) => taskId === id);
  const tasks = launches.filter((launch): launch is Required<typeof launch> => launch.taskId !== undefined);
  const hasUnseenLaunch = launches.some(({ taskId }) => !findStored(taskId));
  if (!check.readGit && !hasUnseenLaunch && (await isFolderUntouched(path, store, stored))) return [];
  const folder = await readFolderState(app, path, await readGitOnce(check, path), check.settingsFiles);
  if (!folder) return [];
  // Nothing shows what an app without a task has crashed with, but its repair shouldn't wait for Marathon's backoff.
  if (tasks.length === 0) return folder.listPrograms().filter((file) => folder.hasChangedSince(file, launches[0]!.at));

  const deployedAt = app.labels?.[sourceLabels.time];
  const hasNewLabels = stored.every((baseline) => (baseline.deployedAt ?? '') < (deployedAt ?? ''));
  const newLists = new Map<string, StartedFile[]>();
  const createBaseline = (taskId: string, at: number): Baseline => {
    const launch = { at, hasNewLabels, isByThisCommand: at >= (check.launchedSince ?? Infinity) };
    const files = inferStartedFiles(folder, launch);
    const listName = hashJson(files);
    newLists.set(listName, files);
    const folderHash = files.every(([file, state]) => state === folder.files.get(file)) ? folder.hash : undefined;
    return { taskId, at, deployedAt, folderHash, listName, programs: inferStartedPrograms(folder, launch) };
  };
  const baselines = tasks.map(({ taskId, at }) => findStored(taskId) ?? createBaseline(taskId, at));
  if (newLists.size > 0) await store.write(baselines, newLists).catch(publishIgnoredError);

  for (const { listName } of baselines.filter(({ folderHash }) => folderHash !== folder.hash)) {
    const changed = compareFiles(folder, newLists.get(listName) ?? (await store.readList(listName)));
    if (changed.length > 0) return changed;
  }
  return [...new Set(baselines.flatMap((baseline) => comparePrograms(folder, baseline.programs, baseline)))];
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
