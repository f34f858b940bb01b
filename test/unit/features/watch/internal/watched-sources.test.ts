import { join } from 'node:path';
import { expect, it } from 'vitest';
import type { OperationContext } from '../../../../../src/features/context.ts';
import type { Definitions } from '../../../../../src/features/definitions/definition.ts';
import { noProjectPaths } from '../../../../../src/features/definitions/file-scope.ts';
import { listAppFiles } from '../../../../../src/features/watch/internal/app-files.ts';
import {
  resolveDefinitionPaths,
  type WatchedSources,
  watchConfiguredSources,
  watchImageInputs,
  watchPlannedSources,
} from '../../../../../src/features/watch/internal/watched-sources.ts';
import { buildDestination } from '../../../../support/builders.ts';

const cwd = '/work/shop';
const context = { cwd, env: {} };

function createSources() {
  const watched = new Set<string>();
  const add = (paths: string[]) => {
    for (const path of paths) watched.add(path);
  };
  const sources = {
    files: { add, reselect() {} },
    copies: new Map(),
    definitionFiles: new Set(),
    writableFolders: new Set(),
  };
  return { ...(sources as unknown as WatchedSources), watched };
}

async function watchSettings(settings: object) {
  const sources = createSources();
  const destination = { readLocalSettings: async () => ({ file: join(cwd, 'devcluster.yml'), ...settings }) };
  await watchConfiguredSources(context, buildDestination(destination), sources, { paths: ['web.json'] });
  return sources;
}

function watchPlan(definitions: object) {
  const sources = createSources();
  const files: Definitions[] = [{ source: 'web.json', sources: cwd, apps: [], groups: [], ...definitions }];
  const builds = { context: context as OperationContext, local: { apps: [] }, images: [], names: new Map() };
  const apps = listAppFiles(files, builds, noProjectPaths).values();
  watchPlannedSources(context, sources, { definitions: files, apps }, new Date());
  return sources;
}

it('resolves the paths of definitions, and skips the commands that print some', () => {
  const paths = ['web.json', { command: 'make apps' }, '/etc/apps'];
  expect(resolveDefinitionPaths(context, { paths })).toEqual(['/work/shop/web.json', '/etc/apps']);
});

it("watches the definitions and the builds' contexts", async () => {
  expect(await watchSettings({ apps: ['web.json'], build: [{ app: '/web', context: 'web' }] })).toMatchObject({
    watched: new Set(['/work/shop/web.json', '/work/shop/web']),
    definitionFiles: new Set(['/work/shop/web.json']),
    writableFolders: new Set(),
  });
});

it.each([
  ['prints definitions', { apps: ['web.json', { command: 'make apps' }] }],
  ['precedes a build', { build: [{ context: 'api' }, { context: 'web', before: 'make' }] }],
])('watches the whole project if a command %s', async (_, settings) => {
  const { watched, writableFolders } = await watchSettings(settings);
  expect(watched).toContain(cwd);
  expect([...writableFolders]).toEqual([cwd]);
});

it("watches a build's inputs that are hidden or outside the project", async () => {
  const { watched } = await watchSettings({ build: [{ inputs: ['src', '.mvn', '../shared', '!.cache'] }] });
  expect([...watched]).toEqual(['/work/shop/web.json', cwd, '/work/shop/.mvn', '/work/shared']);
});

it("watches an image's context, its Dockerfile's folder and its .dockerignore", () => {
  const sources = createSources();
  watchImageInputs(sources, { folder: cwd, dockerfile: '/work/ops/Dockerfile' }, new Date());
  expect([...sources.watched]).toEqual([cwd, '/work/ops', '/work/shop/.dockerignore']);
});

it.each([
  ['an app', { apps: [{ id: '/web', cmd: `node ${cwd}/web.js` }] }],
  ["a group's app", { groups: [{ id: '/shop', apps: [{ id: 'web', cmd: `cd ${cwd} && serve` }] }] }],
])('watches the folder that %s runs from', (_, definitions) => {
  const { watched, writableFolders } = watchPlan(definitions);
  expect([...watched]).toEqual([cwd]);
  expect([...writableFolders]).toEqual([cwd]);
});

it("doesn't watch a folder that no app mentions", () => {
  const { watched, definitionFiles } = watchPlan({ apps: [{ id: '/web', cmd: 'serve' }] });
  expect([...watched]).toEqual([]);
  expect([...definitionFiles]).toEqual(['/work/shop/web.json']);
});
