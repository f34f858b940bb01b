// `run --attach` gives a command the user's running cluster, after deploying the edits of its running apps.
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect } from 'vitest';
import { startStubServer } from '../support/stub-server.ts';
import { commitAndAddWorktrees, noGit, runGit } from '../support/worktrees.ts';
import { it } from './fixture.ts';
import { sleepAfter } from './health-checks.ts';
import { listRunningTasks, plainApp } from './volume-apps.ts';
import { bin } from './workspace.ts';

const server =
  "require('http').createServer((_, response) => response.end('mine')).listen(process.env.PORT0, process.env.HOST)";
const web = {
  id: '/web',
  args: [process.execPath, '-e', server],
  cpus: 0.1,
  mem: 64,
  healthChecks: [{ protocol: 'HTTP', intervalSeconds: 1 }],
};

it("gives a command the cluster's URLs despite `target use`, and keeps the cluster", async ({
  workspace,
  cluster: _,
}) => {
  const run = (...args: string[]) => workspace.run(...args, '--json').json();
  await writeFile(join(workspace.folder, 'web.json'), JSON.stringify(web));
  await run('deploy', 'web.json');
  await run('target', 'add', 'shared', await startStubServer(() => ({ status: 403, json: {} })));
  await run('target', 'use', 'shared');
  const script = `
    const listed = child_process.execFileSync(process.execPath, [${JSON.stringify(bin)}, 'apps', '--json']);
    fetch(process.env.DEVCLUSTER_URL_WEB).then(async (response) => {
      console.log(await response.text(), JSON.parse(listed)[0].id, process.env.DEVCLUSTER_TEST_RUN);
      process.exit(9);
    });`;
  const nested = workspace.with({ env: { DEVCLUSTER_TEST_RUN: '{}', DEVCLUSTER_KEEP: '1' } });
  const { code, stdout, stderr } = await nested.spawn('run', '--attach', '--', process.execPath, '-e', script);
  expect([code, stdout], stderr).toEqual([9, 'mine /web undefined\n']);
  expect(stderr).not.toContain('remove it');
  expect(await run('apps', '--target', 'local')).toMatchObject([{ id: '/web', tasksRunning: 1 }]);
});

it('gives an app the same URL each time, or another while that is taken', async ({ workspace, cluster: _ }) => {
  await writeFile(join(workspace.folder, 'web.json'), JSON.stringify(web));
  await workspace.run('deploy', 'web.json', '--json').json();
  const printUrl = () => workspace.spawn('run', '--attach', '--', 'printenv', 'DEVCLUSTER_URL_WEB');
  const first = await printUrl();
  expect(first).toMatchObject({ code: 0, stderr: '' });

  const attached = workspace.spawn('run', '--attach');
  await attached.waitForOutput('DEVCLUSTER_URL_WEB=');
  const second = await printUrl();
  attached.child.kill('SIGINT');
  expect((await attached).stderr).toContain(`DEVCLUSTER_URL_WEB=${first.stdout.trim()}`);
  expect(second.stdout).toMatch(/^http:/);
  expect(second.stdout).not.toBe(first.stdout);
});

it('starts no cluster, and refuses the options of a new one', async ({ workspace }) => {
  const attach = async (...options: string[]) =>
    JSON.parse((await workspace.spawn('run', '--attach', '--json', ...options, '--', 'true')).stdout).error;
  expect(await attach()).toMatchObject({ code: 'NO_SUCH_CLUSTER' });
  expect(await attach('--nodes', '2')).toMatchObject({ code: 'USAGE', message: expect.stringContaining('--nodes') });
  expect(await attach('--app', '/web')).toMatchObject({ code: 'USAGE', message: expect.stringContaining('--app') });
});

it.skipIf(noGit)(
  'deploys the edits of only those apps that run, and that nothing else looks after',
  async ({ workspace }) => {
    const folder = join(workspace.folder, 'project');
    const shell = workspace.with({ folder });
    const write = (name: string, value: unknown) => writeFile(join(folder, name), JSON.stringify(value));
    const createApp = (name: string, mem: number) =>
      plainApp(`/${name}`, { mem, ...sleepAfter(`echo ${mem} >${workspace.folder}/${name}`) });
    const names = ['edited', 'stopped', 'removed', 'watched', 'intercepted', 'replaced'];
    const define = (mem: number) => Promise.all(names.map((name) => write(`${name}.json`, createApp(name, mem))));
    await mkdir(folder);
    await define(16);
    await write('same.json', plainApp('/same'));
    await write('devcluster.yml', { nodes: 1, samples: false, apps: [...names, 'same'].map((name) => `${name}.json`) });
    await write('by-hand.json', createApp('replaced', 17));
    commitAndAddWorktrees(folder);
    for (const line of ['up', 'stop /stopped', 'remove /removed --yes', 'deploy by-hand.json'])
      await shell.run(...line.split(' '), '--json').json();
    // This watch reads a copy of the file, so it deploys nothing for the edit below.
    await mkdir(join(workspace.folder, 'copy'));
    await write('../copy/watched.json', createApp('watched', 16));
    const watch = shell.spawn('deploy', '--watch', '../copy/watched.json');
    await watch.waitForOutput('deploy /watched');
    await shell.run('deploy', '/watched', '--json').json();
    const intercept = shell.spawn('intercept', '/intercepted', '--', 'sh', '-c', 'echo serving; exec sleep 1000');
    await intercept.waitForOutput('serving\n');
    const before = await listRunningTasks(shell);

    await define(32);
    const attach = () => shell.spawn('run', '--attach', '--', 'cat', `${workspace.folder}/edited`);
    expect(await attach()).toMatchObject({ code: 0, stdout: '32\n' });
    const { changes } = await shell.run('diff', '--json').json<{ changes: { id: string; change: string }[] }>();
    const pendingIds = changes.flatMap(({ id, change }) => (change === 'none' ? [] : id));
    expect(pendingIds).toEqual(names.slice(1).map((name) => `/${name}`));
    expect(await listRunningTasks(shell)).toEqual({ ...before, '/edited': [expect.any(String)] });

    for (const command of [watch, intercept]) command.child.kill('SIGINT');
    await Promise.all([watch, intercept]);
    expect((await shell.spawn('run', '--attach', '--', 'false')).stderr).toContain('test-results');
    expect(runGit(folder, 'status', '--porcelain'), 'a report is no edit').not.toContain('test-results');
    expect(await readFile(join(workspace.folder, 'watched'), 'utf8')).toBe('32\n');

    await write('edited.json', plainApp('/edited', { cmd: 'exit 1', healthChecks: [] }));
    for (const round of ['edited', 'unchanged']) expect(await attach(), round).toMatchObject({ code: 7, stdout: '' });
  },
);

it("keeps a `scale` and an `update`, until the app's file is edited", async ({ workspace }) => {
  const write = (name: string, value: unknown) => writeFile(join(workspace.folder, name), JSON.stringify(value));
  const run = (...args: string[]) => workspace.run(...args, '--json').json<{ instances: number }[]>();
  async function attach(): Promise<unknown[]> {
    const { stdout } = await workspace.spawn('run', '--attach', '--', bin, 'exec', '/web', '--', 'printenv', 'FLAG');
    return [stdout.trim(), (await run('apps'))[0]!.instances];
  }
  await write('devcluster.yml', { nodes: 1, samples: false, apps: ['web.json'] });
  await write('web.json', plainApp('/web', { env: { FLAG: 'off' } }));
  await run('up');
  await run('scale', '/web', '2');
  await run('update', '/web', '--set', 'env.FLAG=on');
  expect(await attach()).toEqual(['on', 2]);
  await write('web.json', plainApp('/web', { env: { FLAG: 'edited' } }));
  expect(await attach()).toEqual(['edited', 1]);
});
