// In which order the apps of a project start, with default settings. The apps signal each other through files.
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { it } from './fixture.ts';
import { sleepAfter } from './health-checks.ts';
import { plainApp } from './volume-apps.ts';
import type { Workspace } from './workspace.ts';

type App = { id: string };

/** Writes a file for each app, and lists them in this order. */
function writeProject({ folder }: Workspace, apps: App[], settings: object = {}): void {
  const write = (name: string, value: unknown) => writeFileSync(join(folder, name), JSON.stringify(value));
  for (const app of apps) write(`${app.id}.json`, app);
  write('devcluster.yml', { nodes: 1, samples: false, apps: apps.map(({ id }) => `${id.slice(1)}.json`), ...settings });
}

const waitUntil = (condition: string) => `until ${condition}; do sleep 0.05; done`;
const readStates = async (workspace: Workspace, ...ids: string[]) =>
  Promise.all(ids.map(async (id) => (await workspace.run('status', id, '--json').json<{ state: string }>()).state));

it('starts independent apps together, and a caller after the app that it names', async ({ workspace }) => {
  const { folder } = workspace;
  const meet = (own: string, other: string) =>
    sleepAfter(`touch ${folder}/${own}; ${waitUntil(`test -e ${folder}/${other}`)}; echo ${own} >>${folder}/order`);
  const caller = plainApp('/api', {
    ...sleepAfter(`echo api >>${folder}/order`),
    env: { DB_HOST: 'db.marathon.mesos' },
  });
  writeProject(workspace, []);
  await workspace.run('up', '--json').json();
  writeProject(workspace, [caller, plainApp('/db', meet('db', 'mail')), plainApp('/mail', meet('mail', 'db'))]);
  expect((await workspace.run('diff')).stdout).toMatch(/^\/api waits for \/db$/m);
  await workspace.run('deploy', '--json').json();
  expect(readFileSync(join(folder, 'order'), 'utf8')).toMatch(/^db\n(mail\n)?api$/m);
});

it('starts an app that crashes until an earlier one runs, and leaves it sound', async ({ workspace }) => {
  const { folder } = workspace;
  // Five crashes in a row fail a deployment, and the second delay would outlast its timeout.
  const client = plainApp('/client', {
    ...sleepAfter(`test -e ${folder}/db || { echo >>${folder}/crashes; exit 1; }`),
    backoffSeconds: 0,
  });
  const patient = plainApp('/patient', {
    ...sleepAfter(`test -e ${folder}/db || { touch ${folder}/gave-up; exit 1; }`),
    backoffSeconds: 3000,
    maxLaunchDelaySeconds: 3000,
  });
  const hasCrashed = `test -e ${folder}/gave-up && test "$(cat ${folder}/crashes | wc -l)" -ge 12`;
  const db = plainApp('/db', sleepAfter(`${waitUntil(hasCrashed)}; touch ${folder}/db`));
  writeProject(workspace, [db, client, patient]);
  await workspace.run('up', '--json').json();
  expect(await readStates(workspace, '/client', '/patient')).toEqual(['running', 'running']);
  const { incidents } = await workspace.run('status', '/client', '--json').json<{ incidents: object[] }>();
  expect(incidents).toMatchObject([{ kind: 'ended', isExpected: true }]);
});

it('checks an app again that has given up after it seemed to run', async ({ workspace }) => {
  const { folder } = workspace;
  // `/next` only starts once `/client` has counted as up.
  const script = `test -e ${folder}/db || { ${waitUntil(`test -e ${folder}/next`)}; exit 1; }; touch ${folder}/back`;
  const client = plainApp('/client', {
    cmd: `${script}; exec sleep 100000`,
    backoffSeconds: 3000,
    maxLaunchDelaySeconds: 3000,
  });
  const next = plainApp('/next', { dependencies: ['/client'], cmd: `touch ${folder}/next; exec sleep 100000` });
  const db = plainApp('/db', sleepAfter(`${waitUntil(`test -e ${folder}/go`)}; touch ${folder}/db`));
  writeProject(workspace, []);
  await workspace.run('up', '--json').json();
  writeProject(workspace, [db, client, next]);
  const deployment = workspace.run('deploy', '--json').json();
  await expect.poll(() => readStates(workspace, '/client').catch(() => [])).toEqual(['crashing']);
  writeFileSync(join(folder, 'go'), '');
  await deployment;
  expect(existsSync(join(folder, 'back'))).toBe(true);
  expect(await readStates(workspace, '/client')).toEqual(['running']);
});

it('runs a due job after all earlier apps, and before later apps and jobs', async ({ workspace }) => {
  const log = (text: string) => `echo ${text} >>${workspace.folder}/order`;
  const apps = ['db', 'web', 'worker'].map((name) => plainApp(`/${name}`, sleepAfter(log(name))));
  const prepare = ['/web', '/worker'].map((app) => ({ app, run: log(`job${app}`) }));
  writeProject(workspace, apps, { prepare });
  await workspace.run('up', '--json').json();
  expect(readFileSync(join(workspace.folder, 'order'), 'utf8')).toBe('db\njob/web\nweb\njob/worker\nworker\n');
});

it('deploys what is independent of a failed app, and names the rest', async ({ workspace }) => {
  const apps = [
    plainApp('/broken', sleepAfter('exit 127')),
    plainApp('/caller', { dependencies: ['/broken', '/borken'] }),
    plainApp('/other'),
  ];
  writeProject(workspace, apps);
  const { code, stderr } = await workspace.run('up');
  expect(code).toBe(7);
  expect(stderr).toContain('not deployed: /caller');
  expect(stderr).toContain('it depends on /borken, which neither the project nor the cluster has');
  expect(await readStates(workspace, '/other')).toEqual(['running']);
});

it('fails at once for a broken first app, although a later one waits for it in vain', async ({ workspace }) => {
  const broken = plainApp('/broken', {
    ...sleepAfter(`echo >>${workspace.folder}/crashes; exit 1`),
    backoffSeconds: 0,
  });
  writeProject(workspace, [broken, plainApp('/waiting', sleepAfter(waitUntil(`test -e ${workspace.folder}/go`)))]);
  const up = workspace.spawn('up');
  await up.waitForOutput('✖ /broken');
  writeFileSync(join(workspace.folder, 'go'), '');
  expect(await up.ended).toMatchObject({ code: 7, stderr: expect.stringContaining('The deployment of /broken fails') });
});

it('leaves the room to an earlier app that waits for its dependency', async ({ workspace }) => {
  const small = ['/a', '/b', '/c', '/d'].map((id) => plainApp(id, { mem: 900 }));
  const big = plainApp('/big', { mem: 3500, dependencies: ['/db'] });
  writeProject(workspace, [plainApp('/db'), big, ...small], { nodes: 2 });
  expect(await workspace.run('up')).toMatchObject({ code: 0 });
});
