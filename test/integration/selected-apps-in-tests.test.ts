// `run --app` and the library's `onlyApps` start only some of a project's apps.
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { type Cluster, startCluster } from '../../src/fixture/index.ts';
import { prepareRerun, startTestRun } from '../../src/fixture/runners/test-run.ts';
import { it } from './fixture.ts';
import { plainApp } from './volume-apps.ts';

const listIds = async ({ marathon }: Cluster) => (await marathon.apps()).map(({ id }) => id).sort();
const imageApp = { id: '/image', container: { type: 'DOCKER', docker: { image: 'never-built' } } };
const printIds =
  "fetch(process.env.MARATHON_URL + '/v2/apps').then((r) => r.json()).then(({ apps }) => console.log(apps.map(({ id }) => id).sort().join()))";

it('runs a command with the named apps and their needs, and builds and prepares no other', async ({ workspace }) => {
  const { folder } = workspace;
  const shop = { id: '/shop', apps: [plainApp('api', { dependencies: ['/db'] }), plainApp('admin')] };
  writeFileSync(join(folder, 'apps.json'), JSON.stringify([shop, plainApp('/db'), plainApp('/worker'), imageApp]));
  const prepare = ['/shop/api', '/shop/admin'].map((app) => ({ app, run: `echo ${app} >> ${folder}/jobs` }));
  const build = [{ app: '/image', context: '.', before: 'touch built' }];
  const config = { nodes: 1, runtime: 'process', apps: ['apps.json'], prepare, build };
  writeFileSync(join(folder, 'devcluster.yml'), JSON.stringify(config));

  const options = ['--app', 'api', '--app', '/worker'];
  const { code, stdout, stderr } = await workspace.spawn('run', ...options, '--', process.execPath, '-e', printIds);
  expect([code, stdout], stderr).toEqual([0, '/db,/shop/api,/worker\n']);
  expect(stderr).toContain('/db: a dependency of /shop/api\n2 other apps of the project are left out.');
  expect(readFileSync(join(folder, 'jobs'), 'utf8')).toBe('/shop/api\n');
  expect(existsSync(join(folder, 'built'))).toBe(false);
});

it('rejects an unknown id before a node is started', async ({ workspace }) => {
  writeFileSync(join(workspace.folder, 'web.json'), JSON.stringify(plainApp('/web')));
  writeFileSync(join(workspace.folder, 'devcluster.yml'), 'runtime: process\napps: [web.json]\n');
  const { code, stderr } = await workspace.spawn('run', '--app', '/wbe', '--', 'true');
  expect(code).toBe(2);
  expect(stderr).toMatch(/\/wbe is none of the project's apps.*Did you mean \/web\?/s);
  expect(stderr).not.toContain('Marathon');
});

it('selects among objects and files, and resets to the selection', async ({ workspace: { folder, stateHome } }) => {
  const file = join(folder, 'db.json');
  writeFileSync(file, JSON.stringify([plainApp('/db', { dependencies: ['/cache'] }), plainApp('/other')]));
  const container = { name: 'main', resources: { cpus: 0.1, mem: 16 }, exec: { command: { shell: 'sleep 1000' } } };
  const pods = ['/pod', '/other-pod'].map((id) => ({ id, containers: [container], networks: [{ mode: 'host' }] }));
  await using cluster = await startCluster({
    nodes: 1,
    stateHome,
    apps: [
      file,
      { id: '/shop', apps: [plainApp('api', { dependencies: ['/db'] })] },
      { id: '/tools', apps: [plainApp('used'), plainApp('unused')] },
      plainApp('/cache'),
      imageApp,
      ...pods,
    ],
    onlyApps: ['/shop', '/tools/used', '/pod'],
  });
  const selected = ['/cache', '/db', '/shop/api', '/tools/used'];
  expect(await listIds(cluster)).toEqual(selected);
  expect((await cluster.marathon.pods()).map(({ id }) => id)).toEqual(['/pod']);

  await cluster.deploy(plainApp('/other'));
  await cluster.reset();
  expect(await listIds(cluster)).toEqual(selected);
});

it("keeps a job ahead of a later file if a command's apps are left out", async ({ workspace }) => {
  const { folder, stateHome } = workspace;
  const file = join(folder, 'web.json');
  writeFileSync(file, JSON.stringify(plainApp('/web')));
  await using _cluster = await startCluster({
    nodes: 1,
    stateHome,
    apps: [{ command: `echo '${JSON.stringify(plainApp('/other'))}'` }, plainApp('/db'), file],
    prepare: ['/db', '/web'].map((app) => ({ app, run: `echo ${app} >> ${folder}/jobs` })),
    onlyApps: ['/db', '/web'],
  });
  expect(readFileSync(join(folder, 'jobs'), 'utf8')).toBe('/db\n/web\n');
});

it('deploys an app that an edit has made necessary before a rerun', async ({ workspace }) => {
  const { folder, stateHome } = workspace;
  const file = join(folder, 'apps.json');
  const writeApps = (dependencies: string[]) =>
    writeFileSync(file, JSON.stringify([plainApp('/web', { dependencies }), plainApp('/db'), plainApp('/other')]));
  writeApps([]);
  const options = { nodes: 1, stateHome, apps: [file], onlyApps: ['/web'], artifacts: join(folder, 'reports') };
  const started = await startTestRun(options, []);
  try {
    const fetchIds = () => workspace.run('apps', '--cluster', started.run.name, '--json').json();
    expect(await fetchIds()).toMatchObject([{ id: '/web' }]);
    writeApps(['/db']);
    expect((await prepareRerun(started, new AbortController().signal)).failure).toBeUndefined();
    expect(await fetchIds()).toMatchObject([{ id: '/db' }, { id: '/web' }]);
  } finally {
    await started.stop();
  }
});
