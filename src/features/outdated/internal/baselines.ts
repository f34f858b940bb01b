// Stores what an app's tasks have started from, in the cluster's folder. The lists of files are long, so tasks share them,
// and they are read on demand.
// Labels can't say this, since Marathon relaunches tasks under the same labels.
import { mkdir, readFile, rm } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { systemCode } from '#support/errors';
import { writeFileAtomic } from '#support/files/file-io';
import { withLock } from '#support/files/lock';
import { fallBackTo } from '#support/ignored-errors';
import type { Variables } from '#support/processes/variables';
import { sameJson } from '#support/values/same-json';
import { assertOwnStateFolder } from '../../../cluster/state/record.ts';
import { statePaths } from '../../../runtime/paths.ts';
import { hashJson } from '../../builds/build-inputs.ts';
import { type LateWrite, noPlannedPaths, type PlannedPaths, type StartedFile, type StartedProgram } from './compare.ts';

export interface Baseline {
  taskId: string;
  at: number;
  /** The hash of the app's files. It is absent if a file was written before the baseline was recorded. */
  folderHash: string | undefined;
  /** The name of the list of files. */
  listName: string;
  programs: StartedProgram[];
  /** It is absent if no file was written between the launch and this record. */
  writes?: LateWrite[];
}

export interface BaselineStore {
  read(): Promise<Baseline[]>;
  readList(name: string): Promise<StartedFile[]>;
  /** Replaces the baselines of the tasks that have ended, adds the new lists, and removes the lists that no baseline has. */
  write(baselines: readonly Baseline[], newLists: ReadonlyMap<string, StartedFile[]>): Promise<void>;
  readPlanned(): Promise<PlannedPaths>;
  writePlanned(paths: PlannedPaths): Promise<void>;
}

const lockTimeoutMs = 5000;

export function openBaselines(env: Variables, cluster: string, appId: string): BaselineStore {
  const paths = statePaths(env);
  const folder = join(paths.cluster(cluster).folder, 'task-baselines', hashJson(appId));
  const locate = (name: string) => join(folder, `${name}.json`);
  const readJson = async (name: string) => JSON.parse(await readFile(locate(name), 'utf8'));
  const read = (): Promise<Baseline[]> => readJson('tasks').catch(fallBackTo([]));
  const createFolder = async () => {
    await assertOwnStateFolder(paths);
    // This must not bring back the folder of a cluster that `down` has removed meanwhile.
    for (const level of [dirname(folder), folder])
      await mkdir(level, { mode: 0o700 }).catch((error: unknown) => {
        if (systemCode(error) !== 'EEXIST') throw error;
      });
  };
  const readPlanned = (): Promise<PlannedPaths> => readJson('planned').catch(fallBackTo(noPlannedPaths));
  return {
    read,
    readList: readJson,
    readPlanned,
    async writePlanned(planned) {
      if (sameJson(planned, await readPlanned())) return;
      await createFolder();
      await writeFileAtomic(locate('planned'), JSON.stringify(planned));
    },
    async write(found, newLists) {
      await createFolder();
      const update = async () => {
        const stored = await read();
        const baselines = mergeBaselines(stored, found);
        const isUsed = (name: string) => baselines.some(({ listName }) => listName === name);
        for (const [name, files] of newLists)
          if (isUsed(name)) await writeFileAtomic(locate(name), JSON.stringify(files));
        await writeFileAtomic(locate('tasks'), JSON.stringify(baselines));
        for (const { listName } of stored) if (!isUsed(listName)) await rm(locate(listName), { force: true });
      };
      await withLock(paths.locksDir, `baselines of ${appId} in ${cluster}`, update, { timeoutMs: lockTimeoutMs });
    },
  };
}

/**
 * Another command may have recorded a task meanwhile. The earlier record of a task has less in doubt, and a task that was
 * launched after all that were found hasn't ended.
 */
function mergeBaselines(stored: readonly Baseline[], found: readonly Baseline[]): Baseline[] {
  const later = stored.filter(({ at }) => found.every((each) => each.at < at));
  return [...new Set([...found.map((each) => stored.find(({ taskId }) => taskId === each.taskId) ?? each), ...later])];
}
