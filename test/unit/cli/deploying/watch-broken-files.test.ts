/** @module-tag extended */
// What `deploy --watch` sends to Marathon while some definitions can't be planned.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { startStubServer } from '../../../support/stub-server.ts';
import { createProject, startCommand } from '../recorded-cluster.ts';

const app = (id: string, fields = {}) => ({ id, cmd: 'serve', ...fields });

/** Watches a folder of definitions, against a Marathon that accepts every change and has these groups. */
async function watchFolder(files: Record<string, object | string>, groups: Record<string, object> = {}) {
  const changes: string[] = [];
  const responses: Record<string, unknown> = {
    '/v2/apps': { apps: [] },
    '/v2/deployments': [],
    '/v2/info': { version: '1.11.30', marathon_config: {} },
    ...groups,
  };
  const target = await startStubServer((path, method) => {
    if (method === 'GET') return path in responses ? { json: responses[path] } : { status: 404, json: {} };
    changes.push(`${method} ${path}`);
    return { json: { deploymentId: 'd', version: '1' } };
  });
  const project = await createProject(files);
  const { output } = startCommand(project, 'deploy', project.cwd, '--watch', '--yes', '--no-wait', '--target', target);
  const waitFor = (text: RegExp) => expect.poll(() => output.stderr, { interval: 10 }).toMatch(text);
  const save = (file: string, content: object) => writeFileSync(join(project.cwd, file), JSON.stringify(content));
  return { changes, output, waitFor, save };
}

it.each([
  ["doesn't parse", '{ "id": '],
  ['has an unknown placeholder', app('/api', { cmd: '{{cluster.nothing}}' })],
  ['is invalid', app('/api', { instances: -1 })],
])('deploys the other files if one %s, and prints its error once', async (_, content) => {
  const files = {
    'api.json': content,
    'front.json': app('/front', { dependencies: ['/api'] }),
    'web.json': app('/web'),
  };
  const { changes, output, waitFor, save } = await watchFolder(files);
  await waitFor(/\/front waits for \/api.*✔ deploy \/web/s);
  save('web.json', app('/web', { cmd: 'new' }));
  await waitFor(/saved: web\.json.*✔ deploy \/web/s);
  expect(changes).toEqual(['PUT /v2/apps/web', 'PUT /v2/apps/web']);
  save('api.json', app('/api'));
  await waitFor(/✔ deploy \/api.*✔ deploy \/front/s);
  expect(output.stderr.match(/^error: /gm)).toHaveLength(1);
});

it("deploys a group's other apps if one is invalid, names that one's line, and doesn't remove it", async () => {
  const text = `{"id": "/shop", "apps": [\n{"id": "api", "cmd": "serve", "mem": -1},\n{"id": "db", "cmd": "serve", "cpus": -1},\n{"id": "web", "cmd": "serve"}]}`;
  const groups = { '/v2/groups/shop': { id: '/shop', apps: [app('/shop/api'), app('/shop/db')] } };
  const { changes, output, waitFor } = await watchFolder({ 'shop.json': text }, groups);
  await waitFor(/✔ deploy \/shop\/web/);
  expect(output.stderr.match(/shop\.json:\d: \S+/g)).toEqual([
    'shop.json:2: /apps(0)/mem:',
    'shop.json:3: /apps(1)/cpus:',
  ]);
  expect(changes).toEqual(['PUT /v2/groups/shop', 'PUT /v2/apps/shop/web']);
});

it('sends a sound group as one change, even with --no-wait and dependencies', async () => {
  const shop = { id: '/shop', apps: [app('db'), app('web', { dependencies: ['db'] })] };
  const { changes, waitFor } = await watchFolder({ 'shop.json': shop });
  await waitFor(/✔ deploy \/shop submitted/);
  expect(changes).toEqual(['PUT /v2/groups/shop']);
});

it("doesn't remove a group's app whose new id is refused", async () => {
  const files = { 'shop.json': { id: '/shop', apps: [app('api_v2')] } };
  const groups = { '/v2/groups/shop': { id: '/shop', apps: [app('/shop/api')] } };
  const { changes, waitFor } = await watchFolder(files, groups);
  await waitFor(/error: .*not removed while .*\/shop\/api/s);
  expect(changes).toEqual([]);
});

it("removes no app of a group while another file can't be read", async () => {
  const files = { 'old.json': '{ "id": ', 'shop.json': { id: '/shop', apps: [app('web')] } };
  const responses = {
    '/v2/groups/shop': { id: '/shop', apps: [app('/shop/old')] },
    '/v2/apps/shop/old': { app: app('/shop/old') },
  };
  const { changes, waitFor } = await watchFolder(files, responses);
  await waitFor(/not removed while a definition or an app is broken.*\/shop\/old.*✔ deploy \/shop/s);
  expect(changes).toEqual(['PUT /v2/groups/shop', 'PUT /v2/apps/shop/web']);
});
