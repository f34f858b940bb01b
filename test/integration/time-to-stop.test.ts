// The agent waits for a task's child processes only if time was requested for the task. So a child that saves for a
// moment shows whether it was, and no test has to outwait Mesos' default of 3 s.
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import type { AppInfo } from '../../src/protocols/marathon/types.ts';
import { httpJson } from '../../src/support/http/client.ts';
import { eventually } from '../support/eventually.ts';
import { createContainerCheck, createHealthChecks } from './health-checks.ts';
import { createWorkspace, type Workspace } from './workspace.ts';

let workspace: Workspace;
let marathon: string;
let consoleApi: string;

beforeAll(async () => {
  workspace = await createWorkspace();
  const { endpoints } = await workspace
    .run('up', '--nodes', '1', '--no-samples', '--json')
    .json<{ endpoints: { marathon: string; console: string } }>();
  marathon = `${endpoints.marathon}/v2`;
  consoleApi = `${endpoints.console}/api/marathon/v2`;
});
afterAll(() => workspace.close());

const run = (...words: string[]) => workspace.run(...words, '--json').json();
const waitForDeployments = () =>
  eventually(async () => expect((await httpJson(`${marathon}/deployments`)).json).toEqual([]));

/** Deploys `/NAME/db`. @returns a function that counts the tasks which have saved their data */
async function deployDatabase(
  name: string,
  { instances = 1, isPod = false, saveSeconds = 0.5, graceSeconds = 0 } = {},
) {
  const [saves = '', file = ''] = ['saves', 'json'].map((ending) => join(workspace.folder, `${name}.${ending}`));
  const cmd = `(trap 'trap "" TERM; sleep ${saveSeconds}; echo >>${saves}; exit' TERM; : >ready; while :; do sleep 0.1; done) & wait`;
  const resources = { cpus: 0.01, mem: 32 };
  const persistent = { size: 10 };
  const container = { type: 'MESOS', volumes: [{ containerPath: 'data', mode: 'RW', persistent }] };
  const ownPeriod = graceSeconds > 0 && { taskKillGracePeriodSeconds: graceSeconds };
  const app = {
    cmd,
    ...ownPeriod,
    instances,
    ...resources,
    container,
    healthChecks: createHealthChecks('test -e ready'),
  };
  const main = {
    name: 'main',
    resources,
    exec: { command: { shell: cmd } },
    healthCheck: createContainerCheck('test -e ready'),
    volumeMounts: [{ name: 'data', mountPath: 'data' }],
  };
  const pod = { containers: [main], volumes: [{ name: 'data', persistent }] };
  await writeFile(saves, '');
  await writeFile(file, JSON.stringify({ id: `/${name}/db`, role: name, ...(isPod ? pod : app) }));
  onTestFinished(async () => void (await httpJson(`${marathon}/groups/${name}?force=true`, { method: 'DELETE' })));
  await run('deploy', file);
  return async () => (await readFile(saves, 'utf8')).length;
}

it('lets an app save its data when a command replaces or removes its task', async () => {
  const countSaves = await deployDatabase('app');
  await run('restart', '/app/db');
  expect(await countSaves()).toBe(1);
  await run('update', '/app/db', '--set', 'env.A=b');
  expect(await countSaves()).toBe(2);
  await run('remove', '/app', '--yes');
  expect(await countSaves()).toBe(3);
});

it('adds the time that a pod takes to stop to --timeout', async () => {
  const countSaves = await deployDatabase('pod', { isPod: true, saveSeconds: 4 });
  await run('scale', '/pod/db', '0', '--timeout', '3');
  expect(await countSaves()).toBe(1);
});

it.for([
  ['restart-app', '/slow-restart-app/db'],
  ['restart', '/slow-restart/db'],
  ['remove', '/slow-remove', '--yes'],
  ['snapshot', 'save'],
])('adds the time that an app takes to stop to the --timeout of %s', { tags: ['slow'] }, async (command) => {
  const countSaves = await deployDatabase(`slow-${command[0]}`, { saveSeconds: 7 });
  await run(...command, '--timeout', '6');
  expect(await countSaves()).toBe(1);
});

it("adds the time that an app takes to stop to the --timeout of the cluster's restart", {
  tags: ['slow'],
}, async () => {
  const countSaves = await deployDatabase('cluster', { saveSeconds: 15, graceSeconds: 60 });
  const { code, stderr } = await workspace.run('restart', '--timeout', '15');
  expect([code, await countSaves()]).toEqual([0, 1]);
  expect(stderr).not.toContain('✖');
});

it("doesn't add the time that tasks haven't used to --timeout", async () => {
  await deployDatabase('quick', { instances: 3, saveSeconds: 0 });
  const { code, stderr } = await workspace.run('update', '/quick/db', '--set', 'cmd=exec sleep 9999', '--timeout', '1');
  expect([code, stderr]).toEqual([7, expect.stringMatching(/is not done after \d(\.\d)? s/)]);
});

it('gives the time with --no-wait, but not to a later call of the API', async () => {
  const countSaves = await deployDatabase('pair', { instances: 2, saveSeconds: 2 });
  await run('scale', '/pair/db', '1', '--no-wait');
  await waitForDeployments();
  expect(await countSaves()).toBe(1);
  await run('restart-app', '/pair/db', '--no-wait');
  await waitForDeployments();
  expect(await countSaves()).toBe(2);
  await httpJson(`${marathon}/apps/pair/db`, { method: 'PUT', json: { instances: 0 } });
  await waitForDeployments();
  expect(await countSaves()).toBe(2);
});

it('lets an app save its data when the console restarts it or kills its task', async () => {
  const countSaves = await deployDatabase('page');
  const headers = { Origin: new URL(consoleApi).origin };
  await httpJson(`${consoleApi}/apps/page/db/restart?force=false`, { method: 'POST', headers });
  await waitForDeployments();
  expect(await countSaves()).toBe(1);
  const { json } = await httpJson<{ app: AppInfo }>(`${marathon}/apps/page/db`);
  await httpJson(`${consoleApi}/apps/page/db/tasks/${json?.app.tasks?.[0]?.id}?scale=false`, {
    method: 'DELETE',
    headers,
  });
  await eventually(async () => expect(await countSaves()).toBe(2));
});
