import { describe, expect, it } from 'vitest';
import { noProgress } from '#support/logging/progress';
import { loadConfig } from '../../../../src/config/load.ts';
import type { RawConfig } from '../../../../src/config/types.ts';
import { chooseTemporaryRuntime, findProjectNeeds } from '../../../../src/features/temporary/project-needs.ts';
import { buildTestConfig } from '../../../../src/fixture/configuration.ts';
import { app, createRepository, type Files } from '../../cli/init-repository.ts';

describe('the runtime of a temporary cluster', () => {
  it.each<[RawConfig, string | undefined, string]>([
    [{}, undefined, 'process'],
    [{ components: { zookeeper: { engine: 'mesos' } } }, undefined, 'process'],
    [{ network: { allowed: 'all' } }, undefined, 'process'],
    [{}, 'the image of /web', 'auto'],
    [{ engine: 'mesos' }, undefined, 'auto'],
    [{ network: { allowed: [] } }, undefined, 'auto'],
    [{ components: { zookeeper: { engine: 'mesos', image: 'zookeeper:3.9' } } }, undefined, 'auto'],
  ])('without a file, with %j and the need %s, is %s', (raw, docker, runtime) => {
    expect(chooseTemporaryRuntime(buildTestConfig(raw, 'test', {}), { docker })).toBe(runtime);
  });

  it('is left to `auto` for a project, even one that needs no Docker', async () => {
    const loaded = await loadConfig({ cwd: await createRepository({ 'devcluster.yml': { nodes: 1 } }), env: {} });
    expect(chooseTemporaryRuntime(loaded, {})).toBe('auto');
  });
});

it.each([
  [{}, 'all'],
  [{ network: { allowed: ['db'] } }, ['db']],
])('with DEVCLUSTER_ALLOWED, a test with the options %j allows %j', (options, allowed) => {
  const { config, isOpenedByVariable = false } = buildTestConfig(options, 'test', { DEVCLUSTER_ALLOWED: 'all' });
  expect([config.network.allowed, isOpenedByVariable]).toEqual([allowed, allowed === 'all']);
});

describe("a project's needs", () => {
  const web = app('web');
  const plain = { id: 'web', cmd: 'serve' };
  const readme = (program: string) => `---\nsummary: A database\nprograms: [${program}]\n---\n`;
  const entry = { 'db/docker.json': web, 'db/process.json': plain };

  const findNeed = async (...args: Parameters<typeof findNeeds>) => (await findNeeds(...args)).docker;

  async function findNeeds(settings: object, files: Files, objects: object[] = []) {
    const cwd = await createRepository({ 'devcluster.yml': settings, ...files });
    const env = { PATH: process.env.PATH };
    const loaded = await loadConfig({ cwd, env });
    const context = { cwd, env, progress: noProgress, signal: new AbortController().signal };
    return findProjectNeeds(context, loaded, { apps: [...loaded.config.apps, ...objects] }, new Map());
  }

  it.each<[string, object, Files, object[]?]>([
    ['a file', { apps: ['web.json'] }, { 'web.json': web }],
    ['an object', {}, {}, [web]],
    ["a command's output", { apps: [{ command: 'cat web.json' }] }, { 'web.json': web }],
    ['a patch', { patches: [{ app: '/web', set: { container: web.container } }] }, {}, [plain]],
    ['a build', { apps: ['web.json'], build: [{ app: '/web', context: '.' }] }, { 'web.json': web }],
  ])('is an image in %s', async (_, settings, files, objects) => {
    expect(await findNeed(settings, files, objects)).toBe('the image of /web');
  });

  it.each<[string, object, string | undefined]>([
    ['an app without an image that uses it', { id: 'web', cmd: 'cd {{ folder }} && serve' }, '{{folder}} in /web'],
    ['an app with an image', { ...web, env: { FOLDER: '{{folder}}' } }, undefined],
    ['an absolute path', { id: 'web', cmd: 'cd /home/me && serve' }, undefined],
  ])('take {{folder}} as a need for local processes: %s', async (_, definition, need) => {
    expect((await findNeeds({ apps: ['web.json'] }, { 'web.json': definition })).process).toBe(need);
  });

  it.each<[string, Files]>([
    ['has no definition for processes', { 'db/docker.json': web }],
    ['has an image in its only definition', { 'db/marathon.json': web }],
    ['lacks its program', { ...entry, 'db/README.md': readme('no-such-server') }],
  ])('is a catalog entry that %s', async (_, files) => {
    expect(await findNeed({ catalog: ['./db'] }, files)).toContain('the catalog entry db');
  });

  it.each<[string, object, Files]>([
    ['an app without an image', { apps: ['web.json'] }, { 'web.json': plain }],
    [
      'an image that a patch removes',
      { apps: ['web.json'], patches: [{ app: '/web', remove: ['container'] }] },
      { 'web.json': web },
    ],
    [
      'a build for an app that is not listed',
      { apps: ['web.json'], build: [{ app: '/api', context: '.' }] },
      { 'web.json': plain },
    ],
    ['a broken file', { apps: ['web.json'] }, { 'web.json': '{' }],
    ['an entry whose program is installed', { catalog: ['./db'] }, { ...entry, 'db/README.md': readme('sh') }],
    [
      'an entry for processes only',
      { catalog: ['./db'] },
      { 'db/process.json': plain, 'db/README.md': readme('no-such-server') },
    ],
  ])('is none for %s', async (_, settings, files) => {
    expect(await findNeed(settings, files)).toBeUndefined();
  });
});
