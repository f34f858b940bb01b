import { realpathSync } from 'node:fs';
import { mkdir, readFile, rm, stat, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { noProgress } from '#support/logging/progress';
import { applyDefaults } from '../../../../src/config/defaults.ts';
import { loadScope } from '../../../../src/config/load.ts';
import { forgetListedApp } from '../../../../src/features/app-index/listed-apps.ts';
import { toDefinitions } from '../../../../src/features/definitions/definition.ts';
import { readDefinitionFiles } from '../../../../src/features/definitions/files.ts';
import { describeOrphan } from '../../../../src/features/deploy/internal/orphan-text.ts';
import { type ProjectReading, trackOrphans } from '../../../../src/features/deploy/orphans.ts';
import { statePaths } from '../../../../src/runtime/paths.ts';
import { buildDestination } from '../../../support/builders.ts';
import { createRepository, type Files } from '../../cli/init-repository.ts';

const app = (id: string) => ({ id, cmd: 'serve' });

/** Creates a project whose cluster runs every app that has an entry in `instances`. */
async function createShop(files: Files, runningIds = ['/web', '/worker']) {
  const folder = realpathSync(await createRepository(files));
  const env = { XDG_STATE_HOME: dirname(folder) };
  const memoryFile = join(statePaths(env).cluster('test').folder, 'listed-apps.json');
  await mkdir(dirname(memoryFile), { recursive: true });
  const instances = new Map(runningIds.map((id) => [id, 1]));
  const requests: string[] = [];
  const appsWithTasks = async () => {
    requests.push('apps');
    return [...instances].map(([id, count]) => ({ ...app(id), instances: count }));
  };
  const cluster = { record: { name: 'test', config: applyDefaults({}, 'test') } };
  const destination = buildDestination({ name: 'test', marathon: { appsWithTasks, pods: async () => [] }, cluster });
  const baseContext = { env, signal: new AbortController().signal };
  /** @returns the ids that the command warns of */
  const run = async (command: ProjectReading['command'], paths: string[], { from = '.', ...reading } = {}) => {
    const cwd = join(folder, from);
    const warnedIds: string[] = [];
    const progress = { ...noProgress, warn: (text: string) => warnedIds.push(text.split(' ')[0]!) };
    const read = await readDefinitionFiles(paths.map((path) => join(cwd, path)));
    const definitions = read.map(({ path, document }) => toDefinitions(path, document));
    const context = { ...baseContext, cwd, progress, scope: await loadScope({ cwd, env }) };
    await trackOrphans(context, destination, { command, paths, definitions, ...reading });
    return warnedIds;
  };
  const write = (name: string, content: object) => writeFile(join(folder, name), JSON.stringify(content));
  const remove = (name: string) => rm(join(folder, name), { recursive: true });
  const forget = (id: string) => forgetListedApp(baseContext, destination, id);
  return { run, write, remove, forget, instances, requests, memoryFile };
}

const twoApps = {
  'devcluster.yml': { apps: ['apps'] },
  'apps/web.json': app('/web'),
  'apps/worker.json': app('/worker'),
};

async function createShopWithoutWorker(files: Files = {}) {
  const shop = await createShop({ ...twoApps, ...files });
  await shop.run('up', ['apps']);
  await shop.remove('apps/worker.json');
  return shop;
}

describe('an app that has left `apps`', () => {
  it.each(['up', 'deploy', 'preview'] as const)('is named by each %s', async (command) => {
    const { run } = await createShopWithoutWorker();
    expect(await run(command, ['apps'])).toEqual(['/worker']);
    expect(await run(command, ['apps'])).toEqual(['/worker']);
  });

  it('is named by `up` if the configuration lists nothing any more', async () => {
    const { run, write } = await createShopWithoutWorker();
    await write('devcluster.yml', {});
    expect(await run('up', [])).toEqual(['/web', '/worker']);
  });

  it.each<[string, string[], object]>([
    ['one file', ['apps/web.json'], {}],
    ['a selection', ['apps'], { outlines: [] }],
    ['a project with a broken file', ['apps'], { hasBrokenFiles: true }],
    ['a group that removes it', ['apps'], { plans: [{ id: '/worker', change: 'remove' }] }],
  ])("isn't named by the deployment of %s", async (_, paths, reading) => {
    const { run } = await createShopWithoutWorker({ 'apps/db.json': app('/db') });
    expect(await run('deploy', paths, reading)).toEqual([]);
    expect(await run('deploy', ['apps'])).toEqual(['/worker']);
  });

  it('is only named while it has instances', async () => {
    const { run, instances } = await createShopWithoutWorker();
    instances.set('/worker', 0);
    expect(await run('deploy', ['apps'])).toEqual([]);
    instances.set('/worker', 1);
    expect(await run('deploy', ['apps'])).toEqual(['/worker']);
  });

  it('is forgotten once it is gone', async () => {
    const { run, instances } = await createShopWithoutWorker();
    instances.delete('/worker');
    await run('deploy', ['apps']);
    instances.set('/worker', 1);
    expect(await run('deploy', ['apps'])).toEqual([]);
  });

  it.each(['hand.json', 'apps/more/hand.json'])('is forgotten once it is deployed by hand from %s', async (file) => {
    const { run } = await createShopWithoutWorker({ [file]: app('/worker') });
    await run('deploy', [file]);
    expect(await run('deploy', ['apps'])).toEqual([]);
  });

  it("isn't forgotten by a preview", async () => {
    const { run } = await createShopWithoutWorker({ 'hand.json': app('/worker') });
    await run('preview', ['hand.json']);
    expect(await run('deploy', ['apps'])).toEqual(['/worker']);
  });
});

describe('with marathon.json', () => {
  it.each<[string, Files]>([
    ['without', {}],
    ['with', { 'devcluster.yml': { name: 'test' } }],
  ])('a renamed app is named %s a configuration', async (_, files) => {
    const { run, write } = await createShop({ ...files, 'marathon.json': app('/web') });
    await run('deploy', ['marathon.json']);
    expect(await run('up', [])).toEqual([]);
    await write('marathon.json', app('/front'));
    expect(await run('up', [])).toEqual(['/web']);
    expect(await run('deploy', ['marathon.json'])).toEqual(['/web']);
  });

  const besideApps = {
    'devcluster.yml': { apps: ['marathon.json', 'worker.json'] },
    'marathon.json': app('/web'),
    'worker.json': app('/worker'),
  };

  it('the other `apps` are only left out', async () => {
    const { run, requests } = await createShop(besideApps);
    await run('up', ['marathon.json', 'worker.json']);
    expect(await run('deploy', ['marathon.json'])).toEqual([]);
    expect(requests).toEqual([]);
  });

  it.each([
    ['moved to another file', [app('/web'), app('/worker')]],
    ['may be in a file whose ids are unknown', app('/{{git.branch}}')],
  ])("an app isn't named if it %s", async (_, content) => {
    const { run, write } = await createShop(besideApps);
    await run('up', ['marathon.json', 'worker.json']);
    await write('marathon.json', app('/front'));
    await write('worker.json', content);
    expect(await run('deploy', ['marathon.json'])).toEqual([]);
  });

  it("the variant for production doesn't keep an app in the project", async () => {
    const { run } = await createShopWithoutWorker({
      'devcluster.yml': { apps: ['apps'], variables: { A: 'b' } },
      'marathon.json': app('/worker'),
    });
    expect(await run('deploy', ['apps'])).toEqual(['/worker']);
  });

  it('a subfolder that `apps` lacks is a project of its own', async () => {
    const { run, write } = await createShop({ ...twoApps, 'tool/marathon.json': app('/tool') }, ['/web', '/tool']);
    await run('up', ['apps']);
    expect(await run('deploy', ['marathon.json'], { from: 'tool' })).toEqual([]);
    await write('tool/marathon.json', app('/renamed'));
    expect(await run('up', ['apps'])).toEqual([]);
    expect(await run('deploy', ['marathon.json'], { from: 'tool' })).toEqual(['/tool']);
  });
});

describe('a catalog entry', () => {
  async function createShopWithEntries() {
    const catalog = ['redis', { entry: './entries/search' }];
    const files = { ...twoApps, 'devcluster.yml': { apps: ['apps'], catalog } };
    const shop = await createShop(files, ['/catalog/redis', '/catalog/search/node', '/catalog/by-hand']);
    await shop.run('up', ['apps']);
    return shop;
  }

  it('is named once it has left `catalog`', async () => {
    const { run, write, requests } = await createShopWithEntries();
    expect(await run('deploy', ['apps'])).toEqual([]);
    expect(requests).toEqual([]);
    await write('devcluster.yml', { apps: ['apps'] });
    expect(await run('deploy', ['apps'])).toEqual(['/catalog/redis', '/catalog/search']);
  });

  it('is forgotten once it is added by hand', async () => {
    const { run, write, forget } = await createShopWithEntries();
    await write('devcluster.yml', { apps: ['apps'] });
    await forget('/catalog/redis');
    expect(await run('up', ['apps'])).toEqual(['/catalog/search']);
  });

  it("is described with its own command, and with what becomes of its members' data", () => {
    const losses = ['/catalog/search/node', '/other'].map((id) => ({ app: id, outcome: 'trash' as const }));
    expect(describeOrphan({ id: '/catalog/search', isEntry: true }, losses)).toBe(
      '/catalog/search still runs, but this project no longer lists it. To remove it, run `devcluster catalog remove search`. Removing /catalog/search/node moves its data to the trash; `devcluster trash restore /catalog/search/node` brings both back. If you have renamed it, run `devcluster trash restore /catalog/search/node --as NEW_ID` after the removal.',
    );
  });
});

describe('on a shared cluster', () => {
  const otherProject = { '../other/devcluster.yml': {}, '../other/marathon.json': app('/worker') };

  it('only the last project that drops an app names it', async () => {
    const { run, write } = await createShopWithoutWorker(otherProject);
    expect(await run('deploy', ['marathon.json'], { from: '../other' })).toEqual([]);
    expect(await run('deploy', ['apps'])).toEqual([]);
    await write('../other/marathon.json', app('/own'));
    expect(await run('deploy', ['marathon.json'], { from: '../other' })).toEqual(['/worker']);
  });

  it('a deleted clone lists nothing', async () => {
    const { run, remove } = await createShopWithoutWorker(otherProject);
    await run('deploy', ['marathon.json'], { from: '../other' });
    await remove('../other');
    expect(await run('deploy', ['apps'])).toEqual(['/worker']);
  });
});

describe('the stored list', () => {
  it("isn't written again, and causes no request, while the project stays the same", async () => {
    const { run, requests, memoryFile } = await createShop(twoApps);
    await run('up', ['apps']);
    const { ino } = await stat(memoryFile);
    await run('deploy', ['apps']);
    expect([(await stat(memoryFile)).ino, requests]).toEqual([ino, []]);
  });

  it.each(['{"a', 'null', '{"/a":null}', '{"/a":{"/web":1}}'])('starts anew if it is %s', async (text) => {
    const { run, memoryFile } = await createShopWithoutWorker();
    await writeFile(memoryFile, text);
    expect(await run('deploy', ['apps'])).toEqual([]);
    expect(await readFile(memoryFile, 'utf8')).toContain('web.json');
  });

  it('keeps the apps of two commands that run at once', async () => {
    const { run, write } = await createShop(twoApps);
    await Promise.all([run('deploy', ['apps/web.json']), run('deploy', ['apps/worker.json'])]);
    await write('devcluster.yml', {});
    expect(await run('up', [])).toEqual(['/web', '/worker']);
  });
});
