/** @module-tag extended */
import { chmodSync, readFileSync, writeFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { startStubServer } from '../../../support/stub-server.ts';
import { app, dockerfile } from '../init-repository.ts';
import { createProject, recordCluster, startCommand, useDockerRuntime } from '../recorded-cluster.ts';

const emptyMarathon = { version: '1.11.30', marathon_config: {}, id: '/', apps: [], groups: [], pods: [], tasks: [] };
const countRun = 'printf x >>"$HOME/runs"';

it.each([
  ['`before` again only for a save of its own files', { before: `${countRun}; exit 1`, inputs: ['api'] }, 'x'],
  ['`before` without `inputs` again for any save', { before: `${countRun}; exit 1` }, 'xx'],
  ['build again only for a save of its own files', {}, 'x'],
])('runs a failed %s, and deploys the other app of its file', async (_, item, runs) => {
  const defineApps = (cmd: string) => [app('/api'), { id: '/web', cmd }];
  const project = await createProject({
    'devcluster.yml': {
      name: 'test',
      nodes: 1,
      network: { allowed: 'all' },
      build: [{ app: '/api', context: 'api', ...item }],
    },
    'apps.json': defineApps('{{folder}}/web/serve'),
    'api/Dockerfile': dockerfile(),
    'web/serve': 'one',
    'bin/docker': `#!/bin/sh\nif [ "$1" = build ] && [ "$2" != --help ]; then ${countRun}; fi\nexit 1\n`,
  });
  const { cwd, env } = project;
  const respond = (path: string, method: string) => {
    if (method !== 'GET') return { json: { deploymentId: 'd', version: '1' } };
    if (path.includes('/state')) return { json: { frameworks: [], completed_frameworks: [], slaves: [] } };
    return { json: /^\/v2\/(pods|deployments)/.test(path) ? [] : emptyMarathon };
  };
  await recordCluster(project, await startStubServer(respond), useDockerRuntime);
  chmodSync(join(cwd, 'bin/docker'), 0o755);
  const PATH = `${join(cwd, 'bin')}${delimiter}${process.env.PATH}`;
  vi.stubEnv('PATH', PATH);
  vi.stubEnv('HOME', env.HOME);
  onTestFinished(() => void vi.unstubAllEnvs());
  const { output } = startCommand(
    { cwd, env: Object.assign({ PATH }, env) },
    'deploy',
    join(cwd, 'apps.json'),
    '--watch',
    '--no-wait',
  );
  const waitFor = (text: RegExp) => expect.poll(() => output.stderr, { interval: 10 }).toMatch(text);
  const readRuns = () => readFileSync(join(env.HOME, 'runs'), 'utf8');

  await waitFor(/error: .*✔ deploy \/web/s);
  writeFileSync(join(cwd, 'web/serve'), 'two');
  await waitFor(/saved: web\/serve.*✔ deploy \/web/s);
  expect([readRuns(), output.stderr.match(/^error: /gm)?.length]).toEqual([runs, 1]);
  writeFileSync(join(cwd, 'api/Dockerfile'), `${dockerfile()}\n# saved\n`);
  await expect.poll(readRuns, { interval: 10 }).toBe(`${runs}x`);
});
