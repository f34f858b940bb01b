// What is deleted from a project, or missing there, doesn't live on in its cluster.
import { existsSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { commitAndAddWorktrees, noGit } from '../support/worktrees.ts';
import { it } from './fixture.ts';
import { plainApp } from './volume-apps.ts';
import type { Workspace } from './workspace.ts';

function createProject(workspace: Workspace) {
  const folder = join(workspace.folder, 'project');
  mkdirSync(folder);
  const write = (name: string, value: unknown) =>
    writeFileSync(join(folder, name), typeof value === 'string' ? value : JSON.stringify(value));
  const configure = (settings: object) => write('devcluster.yml', { nodes: 1, samples: false, ...settings });
  return { folder, write, configure, shell: workspace.with({ folder }) };
}

it("fails while a secret's file is missing, unless a value is given in its place", async ({ workspace }) => {
  const { folder, write, configure, shell } = createProject(workspace);
  const useFile = (file: string) => configure({ apps: ['web.json'], secrets: { KEY: { file } } });
  const deploy = async () => JSON.parse((await shell.run('deploy', '--json')).stdout).error?.code;
  const writeApp = (instances: number) =>
    write('web.json', plainApp('/web', { instances, env: { KEY: '{{secret.KEY}}' } }));
  write('live.key', 'live-key');
  writeApp(1);
  useFile('live.key');
  await shell.run('up', '--json').json();
  useFile('missing.key');
  expect((await shell.run('deploy')).stderr).toContain('Provide the file missing.key');
  expect(await deploy()).toBe('SECRET_MISSING');
  await shell.with({ input: 'by-hand' }).spawn('secret', 'set', 'KEY', '--json').json();
  expect(await deploy()).toBeUndefined();
  write('missing.key', 'by-hand');
  expect(await deploy()).toBeUndefined();
  rmSync(join(folder, 'missing.key'));
  expect(await deploy()).toBe('SECRET_MISSING');
  await shell.with({ input: 'by-hand' }).spawn('secret', 'set', 'KEY', '--json').json();
  useFile('mistyped.key');
  expect(await deploy()).toBe('SECRET_MISSING');
  writeApp(0);
  expect(await deploy()).toBeUndefined();
});

it('returns a deleted option of the catalog to its default, and keeps one of --set', async ({ workspace }) => {
  const { folder, write, configure, shell } = createProject(workspace);
  mkdirSync(join(folder, 'queue'));
  write('queue/README.md', '---\nsummary: A queue\noptions: { size: 1, color: red }\n---\n');
  write('queue/process.yml', plainApp('queue', { env: { LOOK: '{{options.size}} {{options.color}}' } }));
  configure({ catalog: [{ entry: './queue', options: { size: 2 } }] });
  await shell.run('up', '--json').json();
  await shell.run('catalog', 'add', './queue', '--set', 'color=blue', '--json').json();
  configure({ catalog: ['./queue'] });
  await shell.run('up', '--json').json();
  const readLook = async () => (await shell.spawn('exec', '/catalog/queue', '--', 'printenv', 'LOOK')).stdout;
  expect(await readLook()).toBe('1 blue\n');
  await shell.run('catalog', 'add', './queue', '--set', 'size=3', '--json').json();
  await shell.run('up', '--json').json();
  expect(await readLook()).toBe('3 blue\n');
});

it.skipIf(noGit)('runs a job again once a file that it has created is gone', async ({ workspace }) => {
  const { folder, write, configure, shell } = createProject(workspace);
  const database = join(folder, 'var/dev.db');
  const hasPrepared = async (...options: string[]) =>
    (await shell.run('deploy', ...options)).stderr.includes('✔ prepare');
  mkdirSync(join(folder, 'var'));
  write('.gitignore', 'var');
  write('web.json', plainApp('/web', { cmd: 'cd {{folder}} && exec sleep 1000' }));
  configure({
    apps: ['web.json'],
    prepare: [{ app: '/web', run: 'test -e var/dev.db || { echo tables >var/dev.db; test -e ../mended; }' }],
  });
  commitAndAddWorktrees(folder);
  expect((await shell.run('up')).stderr).toContain('Preparing /web failed');
  write('../mended', '');
  expect([await hasPrepared(), await hasPrepared()]).toEqual([true, false]);
  rmSync(database);
  expect([await hasPrepared(), existsSync(database)]).toEqual([true, true]);
});

it.skipIf(noGit)('runs a job once more if a file was changed and restored while it ran', async ({ workspace }) => {
  const { folder, write, configure, shell } = createProject(workspace);
  const hasPrepared = async () => (await shell.run('deploy')).stderr.includes('✔ prepare');
  write('1.sql', 'present');
  write('web.json', plainApp('/web', { cmd: 'cd {{folder}} && exec sleep 1000' }));
  configure({ apps: ['web.json'], prepare: [{ app: '/web', run: 'printf earlier >1.sql; printf present >1.sql' }] });
  commitAndAddWorktrees(folder);
  await shell.run('up', '--json').json();
  expect([await hasPrepared(), await hasPrepared()]).toEqual([true, false]);
});
