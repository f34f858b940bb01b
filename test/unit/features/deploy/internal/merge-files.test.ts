import { expect, it } from 'vitest';
import { listAppsBeforeJob, mergeFiles } from '../../../../../src/features/deploy/internal/merge-files.ts';

const file = (id: string, dependencies: string[] = []) => ({ apps: [{ id, dependencies }], groups: [] });
const files = [file('/db'), file('/cache'), file('/web', ['/cache']), file('/worker')];
const prepare = [{ app: 'web', run: 'migrate' }];

it("lists the earlier apps that a job's app doesn't declare as dependencies", () => {
  expect(listAppsBeforeJob(files, '/web', { prepare })).toEqual(['/db']);
  expect(listAppsBeforeJob(files.slice(1), '/web', { prepare })).toEqual([]);
});

it('lists the later apps too if all files start at once', () => {
  expect(listAppsBeforeJob(files, '/web', { prepare, parallel: true })).toEqual(['/db', '/worker']);
});

it("doesn't list the dependencies of a dependency", () => {
  const chain = [file('/db'), file('/api', ['/db']), file('/web', ['/api'])];
  expect(listAppsBeforeJob(chain, '/web', { prepare })).toEqual([]);
});

it("merges the groups of files before the library's objects", () => {
  const group = (source: string, id: string) => ({ source, apps: [], groups: [{ id, apps: [] }] });
  const merged = mergeFiles([group('definition', '/shop'), group('infra.json', '/infra')]);
  expect(merged.groups.map(({ id }) => id)).toEqual(['/infra', '/shop']);
});

it("doesn't give a group's dependencies to an app that another file defines", () => {
  const group = { apps: [], groups: [{ id: '/shop', dependencies: ['/db'], groups: [] }] };
  const settings = { prepare: [{ app: '/shop/web', run: 'migrate' }] };
  expect(listAppsBeforeJob([file('/db'), group, file('/shop/web')], '/shop/web', settings)).toEqual(['/db']);
});
