// What scripts get of the apps' stable URLs. screens.test.ts has what a terminal shows.
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { fetchLocalStatus } from '../support/local-urls.ts';
import { createWorkspace, type Workspace } from './workspace.ts';

let workspace: Workspace;
let upOutput: string;
let url: string;

beforeAll(async () => {
  workspace = await createWorkspace();
  const cmd = `exec '${process.execPath}' -e "http.createServer((_, r) => r.end()).listen(process.env.PORT0, process.env.HOST)"`;
  const apps = [
    { id: '/shop/web', cmd, cpus: 0.1, mem: 32, healthChecks: [{ protocol: 'HTTP', path: '/', intervalSeconds: 1 }] },
    { id: '/shop/worker', cmd: 'exec sleep 1000', cpus: 0.1, mem: 16, portDefinitions: [] },
  ];
  writeFileSync(join(workspace.folder, 'marathon.json'), JSON.stringify(apps));
  mkdirSync(join(workspace.folder, 'slow'));
  const config = { nodes: 1, samples: false, apps: [{ command: 'sleep 4; cat ../marathon.json' }] };
  writeFileSync(join(workspace.folder, 'slow', 'devcluster.yml'), JSON.stringify(config));
  upOutput = (await workspace.spawn('up', '--config', 'slow/devcluster.yml')).stdout;
  writeFileSync(join(workspace.folder, 'slow', 'devcluster.yml'), JSON.stringify({ ...config, apps: [] }));
  url = (await workspace.run('open', '/shop/web', '--json').json<{ named: string }>()).named;
});
afterAll(() => workspace.close());

it("`up` counts the time before the cluster's start", () => {
  expect(Number(/^Cluster \S+ is ready in ([\d.]+) s/.exec(upOutput)?.[1])).toBeGreaterThan(4);
});

it("`up` keeps the console's address as its first URL, and adds those of the apps", async () => {
  expect(/^.*http:.*$/m.exec(upOutput)?.[0]).toMatch(/^ +Console +http:/);
  expect(upOutput).toContain(`/shop/web  ${url}\n`);
  expect(await fetchLocalStatus(workspace, url)).toBe(200);
});

it('--json has the URL of each app that has one', async () => {
  const apps = await workspace.run('apps', '--json').json<{ url?: string }[]>();
  expect(apps.map((app) => app.url)).toEqual([url, undefined]);
  for (const command of [['up', '--nodes', '1', '--no-samples'], ['status'], ['deploy']]) {
    const { appUrls } = await workspace.run(...command, '--json').json<{ appUrls: object }>();
    expect(appUrls).toEqual({ '/shop/web': url });
  }
});

it('`deploy` prints URLs on stderr, and `apps` keeps the address of a task', async () => {
  const { stdout, stderr } = await workspace.run('deploy');
  expect([stdout, stderr]).toEqual(['deployed: nothing to change\n', expect.stringContaining(url)]);
  expect((await workspace.run('apps')).stdout).toMatch(/^\/shop\/web +1\/1 +1 healthy +127[\d.]+:\d+$/m);
});

it("`open` warns if it prints one task's address, as where names below .localhost don't resolve", async () => {
  const noResolver = join(workspace.folder, 'no-resolver.cjs');
  writeFileSync(noResolver, "require('node:dns/promises').lookup = () => Promise.reject(new Error('unknown'));");
  const { stdout, stderr } = await workspace
    .with({ env: { NODE_OPTIONS: `--require ${noResolver}` } })
    .spawn('open', '/shop/web');
  expect(stdout).toMatch(/^http:\/\/127[\d.]+:\d+\n$/);
  expect(stderr).toMatch(/^warning: this is the address of one task/);
  expect(stderr).toContain(url);
});
