import { writeFile } from 'node:fs/promises';
import { connect } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import type { Browser, BrowserContext, Page } from 'playwright-core';
import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { httpCall } from '#support/http/client';
import { removeAfterTest } from '../docker/cleanup.ts';
import { createWorkspace, type Workspace } from '../integration/workspace.ts';
import { barriers, newContext, noBrowser, startBrowser } from './browser.ts';

const config = {
  samples: false,
  platform: 'dcos',
  loadBalancer: true,
  network: { aliases: { 'web.service.consul': '/shop/web' } },
};
const web = {
  id: 'web',
  cmd: `exec node -e "require('http').createServer((q, s) => s.writeHead(q.method === 'GET' ? 200 : 418).end('hi')).listen(process.env.PORT0, process.env.HOST)"`,
  cpus: 0.1,
  mem: 4096,
  constraints: [['rack', 'UNIQUE']],
  portDefinitions: [{ port: 0, labels: { VIP_0: '/shop/web:17777', VIP_1: '10.0.0.1:80' } }],
  labels: { HAPROXY_GROUP: 'external', HAPROXY_0_VHOST: 'shop.example.com' },
};

const idle = { cmd: 'exec sleep 1000', cpus: 0.1, mem: 32, instances: 0 };
const others = [
  { ...idle, id: 'api', portDefinitions: [{ port: 0 }] },
  { ...idle, id: 'worker' },
];

describe.skipIf(noBrowser)('the console of a cluster with a load balancer', () => {
  let workspace: Workspace;
  let browser: Browser;
  let context: BrowserContext;
  let page: Page;
  let url: string;
  let balancerUrl: string;
  const write = (name: string, value: object) => writeFile(join(workspace.folder, name), JSON.stringify(value));

  async function writeProject(): Promise<void> {
    const patches = [{ app: '/shop/*', set: { mem: 64 }, remove: ['constraints', 'env.UNUSED'] }];
    await write('devcluster.yml', { ...config, patches });
    await write('shop.json', { id: '/shop', apps: [web, ...others] });
  }

  beforeAll(async () => {
    workspace = await createWorkspace();
    await writeProject();
    browser = await startBrowser();
    context = await newContext(browser);
    await workspace.run('up', '--nodes', '1', '--json').json();
    await workspace.run('deploy', 'shop.json', '--json').json();
    ({ url } = await workspace.run('open', '--json').json<{ url: string }>());
    ({ balancerUrl } = await workspace.run('open', '/shop/web', '--json').json<{ balancerUrl: string }>());
  });
  beforeEach(async () => {
    page = await context.newPage();
    return () => page.close();
  });
  afterAll(async () => {
    await browser?.close();
    await workspace?.close();
  });

  it('lists each app that has a port with its stable URL', async () => {
    await page.goto(`${url}/#/apps`);
    const findLink = (name: string) =>
      page.getByRole('row', { name: new RegExp(`^${name} `) }).getByRole('link', { name: '↗' });
    await expect.poll(() => findLink('web').allTextContents()).toEqual([`${new URL(balancerUrl).host} ↗`]);
    expect(await findLink('web').getAttribute('href')).toBe(balancerUrl);
    expect(await findLink('api').getAttribute('href')).toMatch(
      new RegExp(`^http://api.shop.${workspace.cluster}.localhost:\\d+/$`),
    );
    expect(await findLink('worker').count()).toBe(0);
    // The link that covers the whole row must not take this click.
    await findLink('web').click({ trial: true });
    expect(await barriers(page)).toEqual([]);
  });

  it("shows an app's requests as they arrive, as text, and filters them", async () => {
    const { host, port } = new URL(balancerUrl);
    const send = async (method: string, path: string) =>
      (await httpCall(`http://127.0.0.1:${port}${path}`, { method, headers: { Host: host } })).status;
    const listRequests = () =>
      page.getByRole('region', { name: 'Requests' }).locator('td:nth-child(3)').allTextContents();
    await page.goto(`${url}/#/apps/%2Fshop%2Fweb/requests`);
    await expect.poll(() => page.getByText('No recent request has reached this app').count()).toBe(1);
    await expect.poll(() => send('GET', '/ready')).toBe(200);

    await send('POST', '/cart?token=secret');
    const hostilePath = '/<img/src="x"onerror=alert(1)>';
    const client = connect(Number(port), '127.0.0.1');
    client.write(`GET ${hostilePath} HTTP/1.1\r\nHost: ${host}\r\nConnection: close\r\n\r\n`);
    await text(client);
    await expect.poll(async () => (await listRequests()).slice(0, 2)).toEqual([`GET ${hostilePath}`, 'POST /cart']);
    await page.getByRole('row', { name: /418 POST \/cart \d+\sms shop\.example\.com\S* [0-9a-f]{8} node-1/ }).waitFor();
    expect(await barriers(page)).toEqual([]);

    await page.getByRole('searchbox', { name: 'Filter' }).fill('node-1 -get');
    await expect.poll(listRequests).toEqual(['POST /cart']);
    await page.goto(`${url}/#/apps/%2Fshop%2Fapi/requests`);
    await page.getByText('No recent request has reached this app through its URL').waitFor();
  });

  it("doesn't carry a filter that was just typed to the next app", async () => {
    await page.goto(`${url}/#/apps/%2Fshop%2Fweb/requests`);
    await page.getByRole('searchbox', { name: 'Filter' }).waitFor();
    // On a busy page, timers can run after the address has changed, but before `hashchange`.
    const hash = await page.evaluate(`{
      const timers = [];
      const original = setTimeout;
      globalThis.setTimeout = (callback) => void timers.push(callback);
      Object.assign(document.querySelector('search input'), { value: 'POST' }).dispatchEvent(new Event('input'));
      globalThis.setTimeout = original;
      location.hash = '#/apps/%2Fshop%2Fapi/requests';
      for (const callback of timers) callback();
      location.hash;
    }`);
    expect(hash).toBe('#/apps/%2Fshop%2Fapi/requests');
  });

  it("shows the routes, and an app's aliases, VIPs and patched fields", async () => {
    await page.goto(`${url}/#/routes`);
    const row = page.getByRole('row', { name: /shop\.example\.com.*HTTP \/shop\/web 127\./ });
    const link = await row.getByRole('link', { name: 'shop.example.com' }).getAttribute('href');
    expect(link).toContain(`http://shop.example.com.${workspace.cluster}.localhost:`);
    await page.getByRole('row', { name: /shopweb\.marathon\.l4lb\.thisdcos\.directory:17777 TCP/ }).waitFor();
    expect(await barriers(page)).toEqual([]);

    await row.getByRole('link', { name: '/shop/web' }).click();
    const listFacts = () => page.locator('.local-facts dd code').allTextContents();
    const names = ['web.service.consul', 'shopweb.marathon.l4lb.thisdcos.directory:17777', '10.0.0.1:80'];
    await expect.poll(listFacts).toEqual([...names, 'constraints', 'mem']);
    await page.getByText('Not served: it is an IP address').waitFor();
    expect(await barriers(page)).toEqual([]);

    onTestFinished(async () => {
      await writeProject();
      await workspace.run('deploy', 'shop.json', '--force', '--json').json();
    });
    await write('devcluster.yml', config);
    await write('shop.json', { id: '/shop', apps: [{ ...web, mem: 32, constraints: [] }, ...others] });
    await workspace.run('deploy', 'shop.json', '--json').json();
    await expect.poll(listFacts).toEqual(names);
  });

  it("doesn't quote a stored secret that a crashing app has printed", async () => {
    removeAfterTest(workspace, '/leaky');
    await writeFile(join(workspace.folder, '.env'), 'DB=tulips-in-march');
    await workspace.run('secret', 'import', '.env', '--json').json();
    const cmd = 'echo "login with $LOGIN was refused" >&2; exit 3';
    const secrets = { env: { LOGIN: { secret: 'db' } }, secrets: { db: { source: 'DB' } } };
    await write('leaky.json', { id: '/leaky', cmd, cpus: 0.1, mem: 32, ...secrets });
    await workspace.run('deploy', 'leaky.json', '--no-wait', '--json').json();
    await page.goto(`${url}/#/apps`);
    await page.getByRole('link', { name: 'leaky', exact: true }).click();
    const panel = page.getByRole('region', { name: 'Why it doesn’t run as it should' });
    await panel.getByText('was refused').first().waitFor();
    expect(await panel.innerText()).not.toContain('tulips');
  });

  it('gives the same reason as `apps` for an upgrade that listens on another port', async () => {
    removeAfterTest(workspace, '/moved');
    const healthChecks = [
      { protocol: 'HTTP', path: '/', intervalSeconds: 1, gracePeriodSeconds: 0, maxConsecutiveFailures: 0 },
    ];
    const app = { id: '/moved', cmd: web.cmd, cpus: 0.1, mem: 32, healthChecks };
    await write('moved.json', app);
    await workspace.run('deploy', 'moved.json', '--json').json();
    await write('moved.json', { ...app, cmd: web.cmd.replace('process.env.PORT0', '0') });
    await workspace.run('deploy', 'moved.json', '--no-wait', '--json').json();
    await page.goto(`${url}/#/apps`);
    await page.getByRole('link', { name: 'moved', exact: true }).click();
    const panel = page.getByRole('region', { name: 'Why it doesn’t run as it should' });
    const fact = await panel.getByText(/^It listens on [\d.:]+, but \$PORT0 is \d+\.$/).innerText();
    const edit = await panel.getByText('Fix: Make the program listen on $HOST:$PORT0').innerText();
    await expect
      .poll(async () => (await workspace.run('apps')).stdout)
      .toContain(`  ${fact}\n  It failed its health check after its grace period of 0 s.\n  ${edit}`);
  });
});
