// Stores what an app's tasks have started from, in the cluster's folder. The lists of files are long, so tasks share them,
// and they are read on demand.
// Labels can't say this, since Marathon relaunches tasks under the same labels. A file that was written before its
// baseline was recorded counts as changed, since a needless restart is better than old code.
import { mkdir, readFile, rm } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { systemCode } from '#support/errors';
import { writeFileAtomic } from '#support/files/file-io';
import { fallBackTo } from '#support/ignored-errors';
import type { Variables } from '#support/processes/variables';
import { assertOwnStateFolder } from '../../../cluster/state/record.ts';
import { statePaths } from '../../../runtime/paths.ts';
import { hashJson } from '../../builds/build-inputs.ts';
import type { StartedFile, StartedProgram } from './compare.ts';

export interface Baseline {
  taskId: string;
  at: number;
  /** The time in the app's labels. */
  deployedAt: string | undefined;
  /** The hash of the app's folder. It is absent if a file was written before the baseline was recorded. */
  folderHash: string | undefined;
  /** The name of the list of files. */
  listName: string;
  programs: StartedProgram[];
}

export interface BaselineStore {
  read(): Promise<Baseline[]>;
  readList(name: string): Promise<StartedFile[]>;
  /** Replaces the baselines, adds their new lists, and removes the lists that none of them has. */
  write(baselines: readonly Baseline[], newLists: ReadonlyMap<string, StartedFile[]>): Promise<void>;
}

export function openBaselines(env: Variables, cluster: string, appId: string): BaselineStore {
  const paths = statePaths(env);
  const folder = join(paths.cluster(cluster).folder, 'task-baselines', hashJson(appId));
  const locate = (name: string) => join(folder, `${name}.json`);
  const readJson = async (name: string) => JSON.parse(await readFile(locate(name), 'utf8'));
  const read = (): Promise<Baseline[]> => readJson('tasks').catch(fallBackTo([]));
  return {
    read,
    readList: readJson,
    async write(baselines, newLists) {
      await assertOwnStateFolder(paths);
      const unused = (await read()).filter((old) => !baselines.some(({ listName }) => listName === old.listName));
      // This must not bring back the folder of a cluster that `down` has removed meanwhile.
      for (const level of [dirname(folder), folder])
        await mkdir(level, { mode: 0o700 }).catch((error: unknown) => {
          if (systemCode(error) !== 'EEXIST') throw error;
        });
      for (const [name, files] of newLists) await writeFileAtomic(locate(name), JSON.stringify(files));
      await writeFileAtomic(locate('tasks'), JSON.stringify(baselines));
      for (const { listName } of unused) await rm(locate(listName), { force: true });
    },
  };
}
