// A missing secret is reported before anything starts, and no command starts a task with a former value.
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { openSecretStore } from '../../src/features/secrets/cluster-secrets.ts';
import { startCluster } from '../../src/fixture/start.ts';
import { statePaths } from '../../src/runtime/paths.ts';
import { it } from './fixture.ts';
import { plainApp } from './volume-apps.ts';
import type { Workspace } from './workspace.ts';

const env = { KEY: '{{secret.pay}}' };
const web = plainApp('/web', { env });
const resources = { cpus: 0.1, mem: 16 };
const pod = {
  id: '/pod',
  containers: [{ name: 'main', resources, environment: env, exec: { command: { shell: 'exec sleep 1000' } } }],
};

function createProject(workspace: Workspace, apps: object, settings: object = {}) {
  const folder = join(workspace.folder, 'project');
  mkdirSync(folder);
  const write = (name: string, value: unknown) =>
    writeFileSync(join(folder, name), typeof value === 'string' ? value : JSON.stringify(value));
  const configure = (pay: object) =>
    write('devcluster.yml', { nodes: 1, samples: false, apps: ['marathon.json'], secrets: { pay }, ...settings });
  write('marathon.json', apps);
  configure({ env: 'PAYMENTS_KEY' });
  const shell = workspace.with({ folder });
  return {
    folder,
    write,
    configure,
    shell,
    readError: async (line: string) => {
      const [command, ...rest] = line.split(' ');
      return JSON.parse((await shell.spawn(command!, '--json', ...rest)).stdout).error;
    },
    readKey: async () => (await shell.spawn('exec', '/web', '--', 'printenv', 'KEY')).stdout.trim(),
    setKey: (input: string, variables = {}) => shell.with({ input, env: variables }).spawn('secret', 'set', 'pay'),
  };
}

const prepare = [{ app: '/web', run: 'true' }];

it.for<[string, string, object, object?]>([
  ['an app', 'up', web],
  ['a pod', 'up', pod],
  ['a group', 'up', { id: '/shop', groups: [{ id: 'inner', apps: [{ ...web, id: 'web' }] }] }],
  ["a suspended app's job", 'up', { ...web, instances: 0 }, { prepare }],
  ['an app', 'run -- true', web],
  ['a selected pod', 'run --app /pod -- true', [plainApp('/plain'), pod]],
  ["the folder's own app", 'onboard --yes', web, { apps: [] }],
])('names the variable that %s lacks, before `%s` starts anything', async ([, line, apps, settings], { workspace }) => {
  const { shell } = createProject(workspace, apps, settings);
  const { code, stderr } = await shell.spawn(...line.split(' '));
  expect(code).not.toBe(0);
  expect(stderr).toMatch(/^hint: Set the variable PAYMENTS_KEY/m);
  // A cluster that has started warns of each source that it can't read.
  expect(stderr).not.toContain("warning: the secret 'pay'");
  expect(workspace.leftovers()).toEqual([]);
});

it("rejects the library's start for a missing secret", async ({ workspace }) => {
  const stateHome = join(workspace.folder, 'library');
  const app = plainApp('/web', { env: { KEY: { secret: 'pay' } }, secrets: { pay: { source: 'pay' } } });
  const starting = startCluster({ stateHome, apps: [app], secrets: { pay: { file: 'absent.key' } } });
  await expect(starting).rejects.toMatchObject({ code: 'SECRET_MISSING', hint: expect.stringContaining('absent.key') });
  expect(existsSync(stateHome)).toBe(false);
});

it('needs no secret of what is suspended or not selected', async ({ workspace }) => {
  const shop = { id: '/shop', apps: [plainApp('/shop/plain'), { ...web, id: '/shop/web' }] };
  const { write, shell } = createProject(workspace, shop, { apps: ['marathon.json', 'pod.json'] });
  write('pod.json', { ...pod, scaling: { kind: 'fixed', instances: 0 } });
  const ran = await shell.spawn('run', '--app', '/shop/plain', '--', 'true');
  expect(ran.code, ran.stderr).toBe(0);
  await shell.run('up', '/shop/plain', '/pod', '--json').json();
});

it('takes a value from `secret set` before the first `up`, and after each kind of `down`', async ({ workspace }) => {
  const { shell, setKey, readKey } = createProject(workspace, web);
  const upAndReadKey = () => shell.run('up', '--json').json().then(readKey);
  expect((await setKey('first')).code).toBe(0);
  expect(await upAndReadKey()).toBe('first');
  await shell.run('down', '--json').json();
  expect(await upAndReadKey()).toBe('first');
  await shell.run('down', '--keep-data', '--json').json();
  await setKey('second');
  expect(await upAndReadKey()).toBe('second');
});

it('gives an app the default, until the user sets a value', async ({ workspace }) => {
  const { configure, shell, setKey, readKey, readError } = createProject(workspace, web);
  const listOrigins = () => shell.run('secret', 'list', '--json').json();
  configure({ env: 'PAYMENTS_KEY', default: 'mock' });
  await shell.run('up', '--json').json();
  expect([await readKey(), await listOrigins()]).toMatchObject(['mock', [{ from: 'default' }]]);
  configure({ env: 'PAYMENTS_KEY' });
  expect(await readError('deploy')).toMatchObject({ code: 'SECRET_MISSING' });
  configure({ default: 'edited' });
  await shell.run('deploy', '--json').json();
  expect(await readKey()).toBe('edited');
  await setKey('own');
  await shell.run('up', '--json').json();
  expect([await readKey(), await listOrigins()]).toMatchObject(['own', [{ from: 'devcluster secret' }]]);
});

it('lists and removes a secret before the first `up`', async ({ workspace }) => {
  const { shell, setKey } = createProject(workspace, web);
  const list = (variables = {}) => shell.with({ env: variables }).run('secret', 'list', '--json').json();
  await setKey('first');
  expect(await list()).toMatchObject([{ name: 'pay', available: true }]);
  await shell.run('secret', 'remove', 'pay', '--json').json();
  expect(await list({ PAYMENTS_KEY: 'live' })).toMatchObject([{ name: 'pay', available: true }]);
  expect(await list()).toMatchObject([{ name: 'pay', available: false }]);
});

it('names a mistake in the configuration before the first `up`', async ({ workspace }) => {
  const { configure, readError } = createProject(workspace, web);
  configure({ env: 'PAYMENTS_KEY', file: 'pay.key' });
  expect(await readError('secret list')).toMatchObject({
    code: 'CONFIG_INVALID',
    message: expect.stringContaining('secrets.pay.env'),
  });
});

it.for(['secret list', 'job run --env K={{secret.pay}} -- true'])(
  'keeps the stored values when `%s` runs without their sources',
  async (line, { workspace }) => {
    const secrets = { pay: { env: 'PAYMENTS_KEY', default: 'mock' }, other: { file: 'other.key', default: 'mock' } };
    const { folder, write, shell } = createProject(workspace, web, { secrets });
    write('other.key', 'live');
    await shell
      .with({ env: { PAYMENTS_KEY: 'live' } })
      .run('up', '--json')
      .json();
    rmSync(join(folder, 'other.key'));
    const { code, stderr } = await shell.spawn(...line.split(' '));
    expect(code, stderr).toBe(0);
    const store = openSecretStore({ env: workspace.environment }, workspace.cluster);
    expect([await store.read('pay'), await store.read('other')].map(String)).toEqual(['live', 'live']);
    expect((await shell.spawn('deploy')).stderr).toContain('PAYMENTS_KEY is not set; its default replaces');
  },
);

it('takes a value from `secret set` while the nodes are too old for other commands', async ({ workspace }) => {
  const { shell, setKey, readKey, readError } = createProject(workspace, web);
  await setKey('first');
  await shell.run('up', '--json').json();
  const file = join(statePaths(workspace.environment).cluster(workspace.cluster).folder, 'cluster.json');
  const text = readFileSync(file, 'utf8');
  // Early releases planned an agent's container without a sidecar.
  const addContainer = (_: string, value: { component?: string } | null) =>
    value?.component === 'mesos-agent' ? { ...value, container: {} } : value;
  writeFileSync(file, JSON.stringify(JSON.parse(text), addContainer));
  const [error, { stderr, code }] = [await readError('apps'), await setKey('second')];
  writeFileSync(file, text);
  expect(error).toMatchObject({ code: 'NODES_OUTDATED' });
  expect(code, stderr).toBe(0);
  await shell.run('up', '--json').json();
  expect(await readKey()).toBe('second');
});

it('says that a source will replace a value from `secret set`, which a restart keeps', async ({ workspace }) => {
  const { shell, setKey, readKey } = createProject(workspace, web);
  const variables = { PAYMENTS_KEY: 'of-the-shell' };
  await shell.with({ env: variables }).run('up', '--json').json();
  expect((await setKey('own')).stderr).not.toContain('replaces');
  expect((await setKey('own', variables)).stderr).toContain(
    "replaces 'pay' with the value of the variable PAYMENTS_KEY",
  );
  await shell.with({ env: variables }).run('restart', '/web', '--json').json();
  expect(await readKey()).toBe('own');
});

it("starts no task with the former value of a file that can't be read", async ({ workspace }) => {
  const { folder, write, configure, shell, readError, setKey } = createProject(workspace, [web, pod]);
  write('live.key', 'live');
  configure({ file: 'live.key' });
  await shell.run('up', '--json').json();
  await shell.run('update', '/web', '--set', 'env.A=1', '--json').json();
  // Outside the project, the file is still found beside the configuration.
  await workspace.run('scale', '/web', '2', '--json').json();
  rmSync(join(folder, 'live.key'));
  const edits = ['restart /web', 'restart-app /pod', 'scale /web 3', 'update /web --set env.A=2', 'rollback /web'];
  for (const line of [...edits, 'job run --app /web -- true'])
    expect(await readError(line), line).toMatchObject({ code: 'SECRET_MISSING' });
  await shell.run('scale', '/web', '1', '--json').json();
  await shell.run('stop', '/web', '--json').json();
  expect(await readError('start /web')).toMatchObject({ code: 'SECRET_MISSING' });
  await setKey('own');
  await shell.run('start', '/web', '--json').json();
});
