import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { noProgress } from '#support/logging/progress';
import { applyDefaults } from '../../../../src/config/defaults.ts';
import { readCatalogItem } from '../../../../src/features/catalog/configured-entries.ts';
import type { OperationContext } from '../../../../src/features/context.ts';
import { checkDefinitions } from '../../../../src/features/loading/check.ts';
import { planProject } from '../../../../src/features/project/deploy-project.ts';
import { loadProject } from '../../../../src/features/project/project.ts';
import { openSecretStore } from '../../../../src/features/secrets/cluster-secrets.ts';
import type { Destination } from '../../../../src/features/targets/destination.ts';
import { resolveTestEnvironment } from '../../../../src/features/temporary/cluster.ts';
import { buildDestination } from '../../../support/builders.ts';
import { fakeRuntime } from '../../cluster/fakes.ts';

let context: OperationContext;

beforeEach(async () => {
  const cwd = await mkdtemp(join(tmpdir(), 'project-'));
  const env = { XDG_STATE_HOME: cwd, STAGE: 'dev' };
  context = { cwd, env, progress: noProgress, signal: new AbortController().signal };
  await openSecretStore(context, 'test').set('dev/pw', 'value');
});
afterEach(() => rm(context.cwd, { recursive: true }));

const temporaryCluster = buildDestination({
  marathon: {
    info: async () => ({ version: '1.11.30', marathon_config: { features: ['secrets'] } }),
    apps: async () => [],
    appsWithTasks: async () => [],
    deployments: async () => [],
    pods: async () => [],
    group: async () => ({}),
  },
  cluster: {
    runtime: fakeRuntime(),
    record: { name: 'test', config: applyDefaults({}, 'test') },
    plan: { name: 'test', runtime: 'process', nodes: [] },
  },
});

const app = { id: '/a', cmd: 'sleep 1000' };

async function check(definition: object | string, destination = temporaryCluster): Promise<void> {
  const project = await loadProject(context, applyDefaults({}, 'test'), { apps: [definition], containers: false });
  await checkDefinitions(context, destination, (await project.fillIn({})).definitions);
}

async function fileWith(fields: object): Promise<string> {
  const file = join(context.cwd, 'app.json');
  await writeFile(file, JSON.stringify({ ...app, ...fields }));
  return file;
}

it('accepts objects with undefined members, and with values that JSON turns into text', async () => {
  await check({ ...app, env: { UNSET: undefined, URL: new URL('http://localhost/') }, labels: { at: new Date() } });
});

it('names no line for a mistake in an object', async () => {
  await expect(check({ ...app, cpus: -1 })).rejects.toThrow('\n  definition: /cpus: ');
});

it.each([
  ['has a placeholder', { env: { PW: { secret: 'pw' } }, secrets: { pw: { source: '{{env.STAGE}}/pw' } } }],
  ['differs from its name in {{secret.…}}', { env: { PW: '{{secret.pw}}' }, secrets: { pw: { source: 'dev/pw' } } }],
])('finds a secret whose source %s', async (_, fields) => {
  await check(await fileWith(fields));
});

it('needs no secrets for an app without instances', async () => {
  await check(await fileWith({ instances: 0, env: { PW: '{{secret.other}}' } }));
  await check({ ...app, instances: 0, env: { PW: { secret: 'pw' } }, secrets: { pw: { source: 'other' } } });
});

it("suggests `secret set` only for the user's own cluster", async () => {
  const file = await fileWith({ env: { PW: '{{secret.other}}' } });
  await expect(check(file)).rejects.toMatchObject({
    code: 'SECRET_MISSING',
    hint: 'Name where it is under `secrets` in devcluster.yml.',
  });
  const own = { ...temporaryCluster, secretSources: async () => ({ sources: {}, folder: context.cwd }) };
  await expect(check(file, own)).rejects.toMatchObject({
    hint: expect.stringMatching(/^Set it with `devcluster secret set other`, or name where/),
  });
});

it('names the source of a configured secret that an app of a temporary cluster lacks', async () => {
  const config = applyDefaults({ secrets: { PW: { env: 'UNSET' } } }, 'test');
  const cluster = { ...temporaryCluster.cluster, record: { name: 'test', config } };
  const file = await fileWith({ env: { PW: '{{secret.PW}}' } });
  await expect(check(file, { ...temporaryCluster, cluster } as Destination)).rejects.toMatchObject({
    kind: 'missing',
    code: 'SECRET_MISSING',
    hint: "Set the variable UNSET, or give 'PW' a `default`.",
  });
});

async function checkApps(apps: object[], destination: Destination) {
  const project = await loadProject(context, applyDefaults({}, 'test'), { apps, containers: false });
  return planProject(context, destination, project, await project.fillIn({}));
}

const { marathon } = temporaryCluster;

it('rejects a project with an invalid app', async () => {
  await expect(checkApps([{ ...app, cpus: -1 }], { marathon } as Destination)).rejects.toMatchObject({
    code: 'MARATHON_INVALID',
  });
});

it("accepts a project without apps even if Marathon's settings can't be read", async () => {
  const info = () => Promise.reject(new Error('The leader is changing'));
  const destination = buildDestination({ marathon: { ...marathon, info } });
  expect(await checkApps([], destination)).toMatchObject({ definitions: [] });
});

it('tells commands from definitions among the apps of a configuration', async () => {
  const apps = [{ command: `echo '${JSON.stringify({ ...app, id: '/printed' })}'` }, app];
  const env = { ...context.env, PATH: process.env.PATH };
  const project = await loadProject({ ...context, env }, applyDefaults({}, 'test'), { apps, containers: false });
  const { definitions } = await project.fillIn({});
  expect(definitions.map((each) => each.apps.map(({ id }) => id))).toEqual([['/printed'], ['/a']]);
});

it.each([
  ['redis', { entry: 'redis', settings: [] }],
  [
    { entry: 'redis', options: { mem: 64 } },
    { entry: 'redis', settings: ['mem=64'] },
  ],
])('reads the catalog item %j', (item, expected) => {
  expect(readCatalogItem(item)).toEqual(expected);
});

it('rejects an unknown option of a catalog entry before the cluster exists', async () => {
  const config = applyDefaults({ catalog: [{ entry: 'postgres', options: { colour: 'red' } }] }, 'test');
  await expect(loadProject(context, config, { apps: [], containers: false })).rejects.toThrow('colour');
});

it("keeps a temporary cluster's state in the home folder if that is writable", () => {
  expect(resolveTestEnvironment({}, { HOME: context.cwd })).toEqual({ HOME: context.cwd });
});
