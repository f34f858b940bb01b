import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { createWorkspace } from '../integration/workspace.ts';
import { program } from '../support/chromium.mjs';
import { skipped } from '../support/skipped.ts';
import { barriers, newContext, pageTimeoutMs, startBrowser } from './browser.ts';

const noBrowser = skipped(
  program !== undefined,
  "the console's routes",
  'no chromium on the PATH, nor in DEVCLUSTER_CHROMIUM',
);

const config = {
  samples: false,
  platform: 'dcos',
  loadBalancer: true,
  network: { aliases: { 'web.service.consul': '/shop/web' } },
};
const web = {
  id: 'web',
  cmd: `exec node -e "require('http').createServer((q, s) => s.end('hi')).listen(process.env.PORT0, process.env.HOST)"`,
  cpus: 0.1,
  mem: 4096,
  constraints: [['rack', 'UNIQUE']],
  portDefinitions: [{ port: 0, labels: { VIP_0: '/shop/web:17777', VIP_1: '10.0.0.1:80' } }],
  labels: { HAPROXY_GROUP: 'external', HAPROXY_0_VHOST: 'shop.example.com' },
};

it.skipIf(noBrowser)(
  "shows the routes, and an app's aliases, VIPs and patched fields",
  { timeout: 5 * pageTimeoutMs },
  async () => {
    const workspace = await createWorkspace();
    onTestFinished(() => workspace.close());
    const write = (name: string, value: object) => writeFile(join(workspace.folder, name), JSON.stringify(value));
    const patches = [{ app: '/shop/*', set: { mem: 64 }, remove: ['constraints', 'env.UNUSED'] }];
    await write('devcluster.yml', { ...config, patches });
    await write('shop.json', { id: '/shop', apps: [web] });
    const browser = await startBrowser();
    onTestFinished(() => browser.close());
    await workspace.spawn('up', '--nodes', '1', '--json').json();
    await workspace.spawn('deploy', 'shop.json', '--json').json();
    const { url } = await workspace.run('open', '--json').json<{ url: string }>();
    const page = await (await newContext(browser)).newPage();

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

    await write('devcluster.yml', config);
    await write('shop.json', { id: '/shop', apps: [{ ...web, mem: 32, constraints: [] }] });
    await workspace.spawn('deploy', 'shop.json', '--json').json();
    await expect.poll(listFacts).toEqual(names);
  },
);
