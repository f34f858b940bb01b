import { expect, it } from 'vitest';
import type { AppInput, MarathonClient } from '../../../../src/clients/marathon.ts';
import { readCodeVersion } from '../../../../src/features/builds/code-version.ts';
import { imagesOf } from '../../../../src/features/definitions/shape.ts';
import { addAliases, listAliases } from '../../../../src/features/versions/commit-aliases.ts';
import { describeUntrackedSources, planChanges } from '../../../../src/features/versions/plan-changes.ts';

const source = (commit: string, time: string) => ({ 'devcluster.commit': commit, 'devcluster.time': time });
const running = { id: '/web', cmd: 'serve', instances: 1, labels: { team: 'shop', ...source('a1', 'before') } };

/** @param fields of the app, both as it runs and as it is deployed again from a later commit */
async function plan(fields: object, isStale?: (app: AppInput) => boolean) {
  const marathon = { apps: async () => [{ ...running, ...fields }], pods: async () => [] } as unknown as MarathonClient;
  const app = { ...running, labels: { team: 'shop', ...source('b2', 'now') }, ...fields };
  const definitions = { source: 'web.json', sources: '/home/me/shop', apps: [app], groups: [] };
  const planned = await planChanges(marathon, definitions, isStale);
  return { change: planned.changes[0]?.change, labels: planned.definitions.apps[0]?.labels };
}

it('a commit alone replaces no app that uses none of its files', async () => {
  expect(await plan({})).toEqual({ change: 'none', labels: running.labels });
  const labels = { team: 'shop', ...source('b2', 'now') };
  expect(await plan({ cmd: 'serve /home/me/shop/web' })).toEqual({ change: 'update', labels });
  expect((await plan({ cmd: 'cd /home/me/shop; exec ./web' })).change).toBe('update');
});

it.each([
  ['becomes an alias of the running version if it changes nothing', 'serve', ['b2']],
  ['is no alias of the version that it replaces', 'serve --fast', []],
])('a commit %s', async (_, cmd, expected) => {
  const marathon = { apps: async () => [running], pods: async () => [] } as unknown as MarathonClient;
  const app = { ...running, cmd, labels: { ...running.labels, ...source('b2', 'now') } };
  const definitions = { source: 'web.json', sources: '/home/me/shop', apps: [app], groups: [] };
  const { keptCode } = await planChanges(marathon, definitions);
  expect(listAliases(addAliases({}, keptCode)['/web'] ?? [], readCodeVersion(running))).toEqual(expected);
});

it('explains how to restart an app whose files are outside git', () => {
  const app = (id: string, folder: string) => ({ id, cmd: `cd ${folder} && exec sh run.sh` });
  const apps = [app('/same', '/home/me/shop'), app('/new', '/home/me/shop'), app('/other', '/srv')];
  const definitions = { source: 'web.json', sources: '/home/me/shop', apps, groups: [], isUnversioned: true };
  const changes = apps.map(({ id }) => {
    const change = id === '/new' ? ('create' as const) : ('none' as const);
    return { id, change, differences: [] };
  });
  expect(describeUntrackedSources({ definitions, changes })).toEqual([
    expect.stringContaining('`devcluster restart-app /same`'),
  ]);
  expect(describeUntrackedSources({ definitions: { ...definitions, isUnversioned: false }, changes })).toEqual([]);
});

it.each(['shop-old', 'shop.bak', 'shops', 'shop2'])('%s is another folder than shop', async (other) => {
  expect((await plan({ cmd: `serve /home/me/${other}/web` })).change).toBe('none');
});

it('replaces an app whose image has the same name but new content', async () => {
  const { change, labels } = await plan({}, () => true);
  expect(change).toBe('update');
  expect(labels).not.toMatchObject({ 'devcluster.time': 'before' });
});

/** Deploys a newer image, in an app and in a pod, and returns what then runs. */
async function deployImage({ built = 'c1', label = 'c1', after = 'shop:b2', cmd = 'serve' }) {
  const labels = { ...source('a1', 'before'), ...(label ? { 'devcluster.image': label } : {}) };
  const appWith = (image: string) => ({ id: '/web', container: { type: 'DOCKER', docker: { image } } });
  const podWith = (image: string) => ({
    id: '/pod',
    containers: [{ name: 'a', resources: { cpus: 1, mem: 32 }, image: { kind: 'DOCKER', id: image } }],
  });
  const marathon = {
    apps: async () => [{ ...appWith('shop:a1-dirty'), cmd: 'serve', labels }],
    pods: async () => [{ spec: { ...podWith('shop:a1-dirty'), labels } }],
  } as unknown as MarathonClient;
  const next = source('b2', 'now');
  const apps = [
    { ...appWith(after), cmd, labels: next },
    { ...podWith(after), labels: next },
  ];
  const planned = await planChanges(
    marathon,
    { source: 'shop.json', apps, groups: [] },
    (app) => imagesOf(app).includes('shop:b2'),
    new Map([['shop:b2', { content: built, id: 'sha256:b' }]]),
  );
  return planned.definitions.apps.map(
    (app) => `${planned.changes.find(({ id }) => id === app.id)?.change} ${imagesOf(app)}`,
  );
}

it('an image with another name but the same content replaces nothing', async () => {
  const kept = 'none shop:a1-dirty';
  const replaced = 'update shop:b2';
  expect(await deployImage({})).toEqual([kept, kept]);
  expect(await deployImage({ built: 'c2' })).toEqual([replaced, replaced]);
  // What else changes comes with the new image.
  expect(await deployImage({ cmd: 'serve --fast' })).toEqual([replaced, kept]);
  // Deployed by a release that didn't record the content.
  expect(await deployImage({ label: '' })).toEqual([replaced, replaced]);
  expect(await deployImage({ after: 'nginx:1' })).toEqual(['update nginx:1', 'update nginx:1']);
});

it.each([
  [{ groups: [{ id: 'sub', apps: [] }] }, ['/g/sub/b']],
  [{ groups: [{ id: 'sub', pods: [] }] }, []],
  [{ groups: [] }, ['/g/sub/b']],
  [{ apps: [] }, ['/g/a']],
  [{ apps: [{ id: 'a' }], pods: [{ id: '/g/other', containers: [] }] }, ['/g/p']],
  [{ dependencies: [] }, []],
])('a group with %j removes only what Marathon removes', async (members, removed) => {
  const child = { id: '/g/sub', apps: [{ id: '/g/sub/b' }], groups: [] };
  const before = { id: '/g', apps: [{ id: '/g/a' }], pods: [{ id: '/g/p' }], groups: [child] };
  const none = async () => [];
  const marathon = { apps: none, pods: none, group: async () => before } as unknown as MarathonClient;
  const group = { id: '/g', ...members };
  const { changes } = await planChanges(marathon, { source: 'group.json', apps: [], groups: [group] });
  expect(changes.filter(({ change }) => change === 'remove').map(({ id }) => id)).toEqual(removed);
});
