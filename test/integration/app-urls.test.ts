// What scripts get of the apps' stable URLs. screens.test.ts has what a terminal shows.
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { fetchLocalStatus } from '../support/local-urls.ts';
import { createWorkspace, type Workspace } from './workspace.ts';

const earlierSeconds = 30;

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
  const config = { nodes: 1, samples: false, apps: ['../marathon.json'] };
  mkdirSync(join(workspace.folder, 'project'));
  writeFileSync(join(workspace.folder, 'project', 'devcluster.yml'), JSON.stringify(config));
  // With this clock, the process seems to have started earlier.
  const readRealTime = performance.now.bind(performance);
  const clock = vi.spyOn(performance, 'now').mockImplementation(() => readRealTime() + earlierSeconds * 1000);
  const up = workspace.run('up', '--config', 'project/devcluster.yml');
  upOutput = (await up.finally(() => clock.mockRestore())).stdout;
  writeFileSync(join(workspace.folder, 'project', 'devcluster.yml'), JSON.stringify({ ...config, apps: [] }));
  url = (await workspace.run('open', '/shop/web', '--json').json<{ named: string }>()).named;
});
afterAll(() => workspace.close());

it("`up` counts the time before the cluster's start", () => {
  expect(Number(/^Cluster \S+ is ready in ([\d.]+) s/.exec(upOutput)?.[1])).toBeGreaterThan(earlierSeconds);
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

it('`deploy` prints URLs on stderr, and `apps` in its table', async () => {
  const { stdout, stderr } = await workspace.run('deploy');
  expect([stdout, stderr]).toEqual(['deployed: nothing to change\n', expect.stringContaining(url)]);
  expect((await workspace.run('apps')).stdout).toContain(`1 healthy  ${url}`);
});
