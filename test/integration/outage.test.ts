/** @module-tag release */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, expect, it } from 'vitest';
import { removeApps, startServices } from './cleanup.ts';
import { followHint } from './follow-hint.ts';
import { createHealthChecks } from './health-checks.ts';
import { observe } from './observe.ts';
import { createWorkspace, type Workspace } from './workspace.ts';

/** A cluster that is full or lacks nodes: messages name the cause, and the commands in their hints help. */

let workspace: Workspace;

beforeAll(async () => {
  workspace = await createWorkspace();
  // Only a lenient cluster keeps the running instance when it scales down.
  await writeFile(join(workspace.folder, 'devcluster.yml'), 'strict: false');
  await workspace.run('up', '--no-samples', '--json').json();
});
afterEach(async () => {
  await startServices(workspace);
  await removeApps(workspace);
});
afterAll(() => workspace.close());

async function define(name: string, definition: object): Promise<string> {
  await writeFile(
    join(workspace.folder, name),
    JSON.stringify({ cmd: 'exec sleep 1000', mem: 16, healthChecks: createHealthChecks(), ...definition }),
  );
  return name;
}

const follow = (message: string) => followHint(workspace, message);

/** Runs a command until it has printed the text, and leaves its deployment unfinished. */
async function interruptAt(text: string | RegExp, ...args: string[]): Promise<void> {
  const { child, ended, waitForOutput } = workspace.spawn(...args);
  await waitForOutput(text);
  child.kill('SIGINT');
  await ended;
}

interface Listed {
  id: string;
  tasks: { id: string; node: string; state: string }[];
}
const tasksOf = async (app: string) =>
  (await workspace.run('apps', '--json').json<Listed[]>()).find(({ id }) => id === app)?.tasks ?? [];

it('a full cluster says so, and scaling down keeps an instance that runs', async () => {
  await workspace.run('deploy', await define('s.json', { id: '/s', cpus: 4 }), '--json').json();
  const [first] = await tasksOf('/s');
  await interruptAt('/s: waiting: ', 'scale', '/s', '60');
  await expect.poll(async () => (await workspace.run('up')).stdout).toContain('/s: waiting: no node has 4 cpus free');

  const other = await define('other.json', { id: '/team/other', role: 'team', cpus: 4 });
  await interruptAt(/\/team\/other: waiting: .*4 cpus.* free/, 'deploy', other);

  await workspace.run('scale', '/s', '1', '--json').json();
  expect(await tasksOf('/s')).toMatchObject([{ id: first!.id, state: 'TASK_RUNNING' }]);
});

it('a job that lacks the files of the folder is told how to get them', async () => {
  await writeFile(join(workspace.folder, 'my server.js'), 'console.log("served")');
  const failed = await workspace.spawn('job', 'run', '--', process.execPath, 'my server.js');
  expect(failed).toMatchObject({ code: 1, stderr: expect.stringContaining('Jobs start in an empty folder') });
  expect(await follow(failed.stderr)).toMatchObject({ code: 0, stdout: 'served\n' });
});

it('env names the variable of an entry whose node is down', async () => {
  const db = await define('db.json', {
    id: '/catalog/db',
    role: 'catalog',
    cpus: 0.1,
    labels: { 'devcluster.catalog.url': 'db://db.catalog.marathon.mesos:5432' },
    container: { type: 'MESOS', volumes: [{ containerPath: 'data', mode: 'RW', persistent: { size: 10 } }] },
  });
  await workspace.run('deploy', db, '--json').json();
  const [{ node } = { node: '' }] = await tasksOf('/catalog/db');
  await workspace.run('stop', `${node}/mesos-agent`, '--json').json();
  await expect.poll(async () => (await workspace.run('apps')).stdout).toMatch(/\/catalog\/db +0\/1 +0 healthy/);
  const { stdout, stderr } = await workspace.run('env');
  expect(stdout).not.toContain('DB_URL');
  expect(stderr).toContain(`DB_URL is left out. /catalog/db: its data is on ${node}`);
  expect((await follow(stderr)).code).toBe(0);
  await expect.poll(async () => (await workspace.run('env')).stdout).toContain('DB_URL=');
});

it('without a quorum, commands say which nodes are down', async () => {
  const app = await define('late.json', { id: '/late', cpus: 0.1 });
  for (const node of ['node-2', 'node-3']) await workspace.run('node', 'kill', node, '--json').json();
  // A leading Marathon answers until it notices that ZooKeeper has no quorum.
  await observe(workspace).statusUntil(({ nodes }) => !nodes[0]!.services.some(({ leader }) => leader));
  const cause = '2 of 3 nodes are down: node-2 (failed) and node-3 (failed). ZooKeeper has no quorum';
  const [apps, deploy, status, env] = await Promise.all([
    workspace.spawn('apps'),
    workspace.spawn('deploy', app),
    workspace.run('status'),
    workspace.run('env'),
  ]);
  for (const failed of [apps, deploy]) {
    expect(failed.stderr).toContain(cause);
    expect(failed.stderr).not.toMatch(/ECONNREFUSED|: 50[23] /);
  }
  expect(status.stdout).toContain(cause);
  expect(env.stderr).toContain(cause);
  expect((await follow(apps.stderr)).code).toBe(0);
  await workspace.run('deploy', app, '--json').json();
});
