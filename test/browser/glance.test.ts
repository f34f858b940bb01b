// What the console shows at a glance about apps that have trouble.

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Browser, BrowserContext, Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { outputTimesPath } from '#protocols/mesos/output-times';
import { httpCall } from '#support/http/client';
import { createWorkspace, type Workspace } from '../integration/workspace.ts';
import { barriers, newContext, noBrowser, startBrowser, streamOf } from './browser.ts';

const server = `
console.log('INFO starting');
require('http').createServer(({ url }, response) => {
  if (url === '/ok') console.error('response:200');
  if (url.startsWith('/fail')) console.log('ERROR no cart');
  response.writeHead(url.startsWith('/fail') ? 500 : 200).end();
}).listen(process.env.LISTEN ?? process.env.PORT0, process.env.HOST);
`;

describe.skipIf(noBrowser)('the console at a glance', () => {
  let workspace: Workspace;
  let browser: Browser;
  let context: BrowserContext;
  let url: string;

  beforeAll(async () => {
    workspace = await createWorkspace();
    writeFileSync(join(workspace.folder, 'server.cjs'), server);
    [browser] = await Promise.all([
      startBrowser(),
      workspace.run('up', '--nodes', '1', '--no-samples', '--json').json(),
    ]);
    ({ url } = await workspace.run('open', '--json').json<{ url: string }>());
    context = await newContext(browser);
  });
  afterAll(async () => {
    await browser?.close();
    await workspace?.close();
  });

  async function visit(hash: string): Promise<Page> {
    const page = await context.newPage();
    onTestFinished(() => page.close());
    await page.goto(`${url}/${hash}`);
    return page;
  }

  /** @returns the exit code */
  async function deploy(name: string, fields: object = {}, ...options: string[]): Promise<number | null> {
    const cmd = `exec '${process.execPath}' '${join(workspace.folder, 'server.cjs')}'`;
    const healthChecks = [{ protocol: 'HTTP', path: '/', intervalSeconds: 1, maxConsecutiveFailures: 0 }];
    const file = join(workspace.folder, `${name}.json`);
    writeFileSync(file, JSON.stringify({ id: `/${name}`, cmd, cpus: 0.1, mem: 128, healthChecks, ...fields }));
    return (await workspace.run('deploy', file, ...options)).code;
  }

  async function request(name: string, ...paths: string[]): Promise<void> {
    const apps = await workspace.run('apps', '--json').json<{ id: string; url: string }[]>();
    const { host, port } = new URL(apps.find(({ id }) => id === `/${name}`)!.url);
    for (const path of paths) await httpCall(`http://127.0.0.1:${port}${path}`, { headers: { Host: host } });
  }

  /** The agent notes the time of a line a moment after it was written, so a request in that moment would seem earlier. */
  async function waitForOutputTimes(name: string): Promise<void> {
    const getJson = async (path: string) => JSON.parse(String((await httpCall(`${url}/api/${path}`)).body));
    const [{ id, slaveId }] = (await getJson(`marathon/v2/apps/${name}`)).app.tasks;
    const countMarks = async () => (await getJson(`agents/${slaveId}${outputTimesPath}?task=${id}`)).stdout.length;
    await expect.poll(countMarks).toBeGreaterThan(0);
  }

  it('lists the incident of a running app without a stored secret, and leads to its output with one click', async () => {
    writeFileSync(join(workspace.folder, 'secrets.env'), 'TOKEN=S3cretValue98xyz\n');
    await workspace.run('secret', 'import', 'secrets.env', '--json').json();
    expect(await deploy('cart')).toBe(0);
    await request('cart', '/fail/S3cretValue98xyz');
    const page = await visit('#/apps');
    await page
      .getByRole('row', { name: /cart 1 incident .* degraded .* GET \/fail\/\(secret\) returned 500/ })
      .waitFor();
    const item = page.getByRole('listitem').filter({ hasText: '/cart' });
    await item.getByText('GET /fail/(secret) returned 500').waitFor();
    expect(await barriers(page)).toEqual([]);
    await item.getByRole('link', { name: 'Logs' }).click();
    await streamOf(page).getByText('ERROR no cart').waitFor();
    await page.locator('.facts-line').getByText('GET /fail/(secret) returned 500').waitFor();
  });

  it('lists an app that has been starting for long, with the decisive fact first', async () => {
    // With port 0, the program gets any free port, and so not the one that is checked.
    expect(await deploy('search', { env: { LISTEN: '0' } }, '--no-wait')).toBe(0);
    const page = await visit('#/apps');
    await page.getByRole('row', { name: /search .*starting 0 of 1 It listens on \S+, but \$PORT0 is \d+/ }).waitFor();
    await page
      .getByRole('listitem')
      .filter({ hasText: '/search' })
      .getByText(/^It listens on/)
      .waitFor();
  });

  it('opens an app with both streams and its incidents in their order, and colours a line by its level', async () => {
    expect(await deploy('orders')).toBe(0);
    await waitForOutputTimes('orders');
    await request('orders', '/ok', '/fail');
    const page = await visit('#/apps/%2Forders');
    const stream = streamOf(page);
    await stream.getByText('GET /fail returned 500').waitFor();
    const colorOf = (text: string) =>
      stream.getByText(text).evaluate((line) => line.ownerDocument.defaultView.getComputedStyle(line).color);
    expect(await colorOf('response:200')).toBe(await colorOf('INFO starting'));
    expect(await colorOf('ERROR no cart')).not.toBe(await colorOf('INFO starting'));
    expect(await stream.textContent()).toMatch(/INFO starting.*response:200/);
    expect(await stream.textContent()).toMatch(/INFO starting.*GET \/fail returned 500/);
    expect(await stream.locator('time').allTextContents()).not.toContain('–');
    expect(await barriers(page)).toEqual([]);
    await page.getByRole('button', { name: 'Errors' }).click();
    await stream.getByText('response:200').waitFor({ state: 'detached' });
    expect(await stream.textContent()).toContain('ERROR no cart');
  });

  it('names the commit that runs, and preselects the version that `rollback` would restore', async () => {
    const { endpoints } = await workspace.run('status', '--json').json<{ endpoints: { marathon: string } }>();
    const putVersion = async (commit: string, fields: object) => {
      const labels = { 'devcluster.commit': commit.repeat(40) };
      const body = JSON.stringify({ cmd: 'exec sleep 1000', cpus: 0.1, mem: 32, labels, ...fields });
      const headers = { 'Content-Type': 'application/json' };
      await fetch(`${endpoints.marathon}/v2/apps/mail?force=true`, { method: 'PUT', headers, body });
    };
    const readHistory = () => workspace.run('history', '/mail', '--json').json<{ failure?: string }[]>();
    await putVersion('a', {});
    const page = await visit('#/apps/%2Fmail/versions');
    await page.getByText('1 of 1 running').waitFor();
    await page.getByRole('link', { name: 'deploying', exact: true }).waitFor({ state: 'detached' });
    // With a check that never passes, the first version's task stays.
    await putVersion('b', { cmd: 'exit 3', healthChecks: [{ protocol: 'HTTP' }] });
    await expect.poll(async () => (await readHistory())[0]?.failure).toBeDefined();
    await page.getByText('still running: commit aaaaaaa').waitFor();
    await putVersion('c', { mem: 64, healthChecks: [] });
    await page.locator('.code-version').getByText('commit ccccccc').waitFor();
    const versions = page.getByRole('list', { name: 'Versions' });
    await expect
      .poll(() => versions.getByRole('button').allTextContents())
      .toEqual([
        expect.stringMatching(/current.*commit ccccccc.*changed: .*\bmem\b/),
        expect.stringMatching(/commit bbbbbbb.*changed: .*\bcmd\b.*failed: exited with 3$/),
        expect.stringMatching(/commit aaaaaaa$/),
      ]);
    expect(await versions.getByRole('button', { pressed: true }).textContent()).toContain('aaaaaaa');
    expect(await barriers(page)).toEqual([]);
  });
});
