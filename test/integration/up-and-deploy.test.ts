/** @module-tag release */
// What `up` and `deploy` do to a project whose cluster has changed beneath it. same-path.test.ts has ordinary edits.
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { commitAndAddWorktrees, noGit } from '../support/worktrees.ts';
import { it } from './fixture.ts';
import { sleepAfter } from './health-checks.ts';
import { plainApp } from './volume-apps.ts';

it.skipIf(noGit)(
  "`deploy` replaces tasks that the cluster's start has launched from discarded code",
  async ({ workspace }) => {
    const folder = join(workspace.folder, 'project');
    const write = (name: string, value: unknown) => writeFileSync(join(folder, name), JSON.stringify(value));
    mkdirSync(folder);
    write('web.json', plainApp('/web', { cmd: 'cd {{folder}} && exec sleep 1000' }));
    const prepare = [{ app: '/web', run: 'echo >>../runs' }];
    write('devcluster.yml', { nodes: 1, samples: false, apps: ['web.json'], prepare });
    commitAndAddWorktrees(folder);
    const shell = workspace.with({ folder });
    await shell.run('up', '--json').json();
    write('experiment', 1);
    for (const command of ['stop', 'start']) await shell.run(command, '--json').json();
    rmSync(join(folder, 'experiment'));
    expect((await shell.run('deploy')).stdout).toBe('deployed: /web\n');
    expect((await shell.run('deploy')).stdout).toBe('deployed: nothing to change\n');
    expect(readFileSync(join(workspace.folder, 'runs'), 'utf8'), 'the job has seen the present files').toBe('\n');
  },
);

it("a project's root group leaves its catalog entries alone, unlike another file", async ({ workspace }) => {
  const write = (name: string, text: string) => writeFileSync(join(workspace.folder, name), text);
  mkdirSync(join(workspace.folder, 'queue'));
  write('queue/README.md', '---\nsummary: A queue\n---\n');
  write('queue/process.yml', JSON.stringify({ id: 'queue', cmd: 'exec sleep 1000', cpus: 0.1, mem: 32 }));
  for (const name of ['all.json', 'other.json']) write(name, '{"id": "/", "groups": []}');
  write('devcluster.yml', JSON.stringify({ nodes: 1, samples: false, catalog: ['./queue'], apps: ['all.json'] }));
  await workspace.run('up', '--json').json();
  expect(await workspace.run('diff', '--json').json()).toMatchObject({ changes: [] });
  await workspace.run('deploy', '--json').json();
  const { changes } = await workspace.run('diff', 'other.json', '--json').json();
  expect(changes).toMatchObject([{ id: '/catalog/queue', change: 'remove' }]);
});

it("fails `start`, `restart` and `up` for an app that doesn't come back, but `up` only for the project's", async ({
  workspace,
}) => {
  const write = (name: string, value: unknown) => writeFileSync(join(workspace.folder, name), JSON.stringify(value));
  const createApp = (id: string) => plainApp(id, sleepAfter(`test -e ${workspace.folder}${id}.needed || exit 1`));
  const runAfterStop = async (...args: string[]) => {
    await workspace.run('stop', '--json').json();
    const { code, stdout, stderr } = await workspace.run(...args, '--json');
    return { code, error: JSON.parse(stdout).error, stderr };
  };
  for (const name of ['web', 'other', 'extra']) {
    write(`${name}.json`, createApp(`/${name}`));
    write(`${name}.needed`, '');
  }
  write('devcluster.yml', { nodes: 1, samples: false, apps: ['web.json', 'other.json'] });
  await workspace.run('up', '--json').json();
  await workspace.run('deploy', 'extra.json', '--json').json();

  rmSync(join(workspace.folder, 'extra.needed'));
  const failure = (id: string) => ({ code: 7, error: { code: 'APPS_NOT_BACK', details: { apps: [id] } } });
  for (const command of ['start', 'restart'])
    expect(await runAfterStop(command), command).toMatchObject(failure('/extra'));
  expect(await runAfterStop('up')).toMatchObject({ code: 0, stderr: expect.stringContaining('/extra is not back') });

  rmSync(join(workspace.folder, 'other.needed'));
  expect(await runAfterStop('up', '/web')).toMatchObject(failure('/other'));
  write('other.json', plainApp('/other'));
  expect(await runAfterStop('up')).toMatchObject({ code: 0 });
});

it.skipIf(noGit)("notices a program that a later file's job has rebuilt", async ({ workspace }) => {
  const folder = join(workspace.folder, 'project');
  const write = (name: string, value: unknown) => writeFileSync(join(folder, name), JSON.stringify(value));
  mkdirSync(folder);
  write('worker.json', plainApp('/worker', sleepAfter('sh {{folder}}/main.sh')));
  write('web.json', plainApp('/web'));
  write('main.sh', 'true');
  writeFileSync(join(folder, '.gitignore'), 'main.sh');
  const prepare = [{ app: '/web', run: 'echo : new >main.sh' }];
  write('devcluster.yml', { nodes: 1, samples: false, apps: ['worker.json', 'web.json'], prepare });
  commitAndAddWorktrees(folder);
  const shell = workspace.with({ folder });
  await shell.run('up', '--json').json();
  expect((await shell.run('deploy')).stdout).toContain('deployed: /worker\n');
});
