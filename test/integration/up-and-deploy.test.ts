// Which of `up` and `deploy` restarts an app that runs from a folder, and runs its job.
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { commitAndAddWorktrees, noGit } from '../support/worktrees.ts';
import { it } from './fixture.ts';
import { listRunningTasks, plainApp } from './volume-apps.ts';

it.skipIf(noGit)(
  '`deploy` after `up` restarts an app only for a changed file, and `up` only after `deploy`',
  async ({ workspace }) => {
    const folder = join(workspace.folder, 'project');
    const write = (name: string, value: unknown) => writeFileSync(join(folder, name), JSON.stringify(value));
    const define = (fields: object = {}) => {
      const app = (id: string) => plainApp(id, { cmd: 'cd {{folder}} && exec sleep 1000', ...fields });
      write('apps.json', [app('/web'), { id: '/group', apps: [app('api')] }]);
    };
    mkdirSync(folder);
    define();
    write('devcluster.yml', {
      nodes: 1,
      samples: false,
      apps: ['apps.json'],
      prepare: [{ app: '/web', run: 'test ! -e ../fails && echo >>../runs' }],
    });
    commitAndAddWorktrees(folder);
    const shell = workspace.with({ folder });
    await shell.run('up', '--json').json();
    const countRuns = () => readFileSync(join(workspace.folder, 'runs'), 'utf8').length;
    const observe = async (command: string) => {
      const [tasks, runs] = [Object.values(await listRunningTasks(shell)).flat(), countRuns()];
      await shell.run(command, '--json').json();
      const remaining = Object.values(await listRunningTasks(shell)).flat();
      return { replaced: tasks.filter((id) => !remaining.includes(id)).length, jobs: countRuns() - runs };
    };

    write('code', 1);
    write('../fails', '');
    expect((await shell.run('deploy')).code).toBe(7);
    rmSync(join(workspace.folder, 'fails'));
    expect(await observe('up')).toEqual({ replaced: 0, jobs: 1 });
    write('broken.json', plainApp('/web', { cmd: 'exit 1', healthChecks: [] }));
    expect((await shell.run('deploy', 'broken.json', '--rollback', '--json')).stdout).toContain('ROLLED_BACK');
    write('code', 'edited');
    define({ instances: 2 });
    expect(await observe('up')).toEqual({ replaced: 0, jobs: 1 });
    define({ env: { MODE: 'new' } });
    expect(await observe('up')).toEqual({ replaced: 4, jobs: 1 });
    expect(await observe('deploy')).toEqual({ replaced: 0, jobs: 0 });
    expect(await observe('up')).toEqual({ replaced: 0, jobs: 1 });
    write('code', 2);
    expect(await observe('up')).toEqual({ replaced: 2, jobs: 1 });
  },
);
