import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect } from 'vitest';
import { noGit, runGit } from '../support/worktrees.ts';
import { it } from './fixture.ts';
import { sleepAfter } from './health-checks.ts';
import { listRunningTasks } from './volume-apps.ts';

it.skipIf(noGit)(
  'the first `deploy` replaces a task that a rollback has started from other files',
  async ({ workspace, cluster: _ }) => {
    const [folder, answerFile] = [join(workspace.folder, 'web'), join(workspace.folder, 'answer')];
    const upgradeStrategy = { minimumHealthCapacity: 0, maximumOverCapacity: 0 };
    const app = { id: '/web', ...sleepAfter(`cp {{folder}}/code '${answerFile}'`), mem: 16, upgradeStrategy };
    const commit = async (code: string, cpus: number) => {
      await writeFile(join(folder, 'code'), code);
      await writeFile(join(folder, 'app.json'), JSON.stringify({ ...app, cpus }));
      runGit(folder, 'add', '.');
      runGit(folder, 'commit', '-qm', code);
    };
    const deploy = (...options: string[]) => workspace.spawn('deploy', 'web/app.json', '--json', ...options);
    await mkdir(folder);
    runGit(folder, 'init', '-q');
    await commit('good', 0.1);
    await deploy().json();

    await commit('bug', 1000);
    expect((await deploy('--rollback')).stdout).toContain('ROLLED_BACK');
    expect(await readFile(answerFile, 'utf8')).toBe('bug');

    runGit(folder, 'reset', '--hard', 'HEAD~');
    await deploy().json();
    expect(await readFile(answerFile, 'utf8')).toBe('good');
    const tasks = await listRunningTasks(workspace);
    await deploy().json();
    expect(await listRunningTasks(workspace)).toEqual(tasks);
  },
);
