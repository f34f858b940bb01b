import { writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import Handlebars from 'handlebars';
import { expect, it, onTestFinished, vi } from 'vitest';
import { listProjectApps } from '../../../../src/features/app-index/list.ts';
import type { Files } from '../../cli/init-repository.ts';
import { createProject, recordCluster } from '../../cli/recorded-cluster.ts';

/** Lists the ids for a cluster that has stored /earlier as its project's app. */
async function listIds(settings: object, files: Files): Promise<string[]> {
  const project = await createProject({ 'devcluster.yml': { name: 'test', nodes: 1, ...settings }, ...files });
  const { file } = await recordCluster(project, 'http://127.0.0.1:1');
  await writeFile(join(dirname(file), 'project-apps.json'), JSON.stringify([{ id: '/earlier', hosts: [] }]));
  return (await listProjectApps(project.env, 'test')).map(({ id }) => id);
}

const api = { id: '/api', cmd: 'sleep 1000' };

it('forgets an app that the files no longer define', async () => {
  expect(await listIds({ apps: ['api.json'] }, { 'api.json': api })).toEqual(['/api']);
});

it('uses the stored apps in place of running a command', async () => {
  const apps = ['api.json', { command: 'cat other.json' }];
  expect(await listIds({ apps }, { 'api.json': api, 'other.json': { id: '/other' } })).toEqual(['/api', '/earlier']);
});

it("leaves out only the ids that need a variable which the shell doesn't have", async () => {
  const settings = { apps: ['apps.json'], variables: { TEAM: { env: 'TEAM' } } };
  const apps = [{ id: '/{{TEAM}}/web' }, { id: '/{{cluster.name}}/api', cmd: 'serve {{TEAM}}' }];
  expect(await listIds(settings, { 'apps.json': apps })).toEqual(['/test/api', '/earlier']);
});

it('compiles only the templates that name a value which is known without a cluster', async () => {
  const compile = vi.spyOn(Handlebars, 'compile');
  onTestFinished(() => compile.mockRestore());
  const app = { id: '/{{cluster.name}}/api', cmd: 'node {{folder}}/api.js', env: { KEY: '{{secret.KEY}}' } };
  expect(await listIds({ apps: ['api.json'] }, { 'api.json': app })).toEqual(['/test/api']);
  expect(compile.mock.calls.map(([text]) => text)).toEqual([app.id]);
});
