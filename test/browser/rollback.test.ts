// What the console shows before a rollback, and after a failed upgrade.

import type { Browser, BrowserContext, Locator, Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { createContainerCheck, createHealthChecks } from '../integration/health-checks.ts';
import { createWorkspace, type Workspace } from '../integration/workspace.ts';
import { barriers, expectTextToAppear, newContext, noBrowser, startBrowser, streamOf } from './browser.ts';

const resources = { cpus: 0.1, mem: 32 };
const sleeper = { ...resources, cmd: 'exec sleep 1000' };
const chatter = 'while :; do echo GET /health; sleep 0.2; done';
const crasher = 'echo "Error: no config"; exit 4';

describe.skipIf(noBrowser)('rollbacks in the console', () => {
  let workspace: Workspace;
  let browser: Browser;
  let context: BrowserContext;
  let url: string;
  let marathon: string;

  beforeAll(async () => {
    workspace = await createWorkspace();
    [browser] = await Promise.all([
      startBrowser(),
      workspace.run('up', '--nodes', '1', '--no-samples', '--json').json(),
    ]);
    ({ url } = await workspace.run('open', '--json').json<{ url: string }>());
    ({ marathon } = (await workspace.run('status', '--json').json<{ endpoints: { marathon: string } }>()).endpoints);
    context = await newContext(browser);
  });
  afterAll(async () => {
    await browser?.close();
    await workspace?.close();
  });

  async function visit(id: string): Promise<Page> {
    const page = await context.newPage();
    onTestFinished(() => page.close());
    await page.goto(`${url}/#/apps/${encodeURIComponent(id)}`);
    return page;
  }

  async function send(method: string, path: string, definition: object): Promise<void> {
    const request = { method, headers: { 'Content-Type': 'application/json' }, body: JSON.stringify(definition) };
    const response = await fetch(`${marathon}/v2/${path}?force=true`, request);
    expect(response.ok, await response.text()).toBe(true);
  }

  const listDeployments = async () => (await fetch(`${marathon}/v2/deployments`)).json();

  async function listChanges(scope: Locator): Promise<string[]> {
    const list = scope.getByRole('list', { name: 'Changes' });
    await list.waitFor();
    return list.getByRole('listitem').allTextContents();
  }

  it('disables Roll back for the only definition, and warns of a restore of 0 instances', async () => {
    await send('PUT', 'apps/scaled', { ...sleeper, instances: 0 });
    const page = await visit('/scaled');
    const button = page.getByRole('button', { name: 'Roll back', disabled: true });
    expect(await button.getAttribute('title')).toContain('There is nothing to go back to');

    await send('PUT', 'apps/scaled', { instances: 1 });
    await page.goto(`${url}/#/apps/%2Fscaled/versions`);
    await page.getByRole('list', { name: 'Versions' }).getByRole('button').nth(1).click();
    await page.getByRole('button', { name: 'Restore version…' }).click();
    const dialog = page.getByRole('dialog');
    expect(await listChanges(dialog)).toEqual(['instances: 1 → 0']);
    await dialog.getByText('all instances will be stopped').waitFor();
    expect(await barriers(page)).toEqual([]);
    await dialog.getByRole('button', { name: 'Restore' }).click();
    await page.getByRole('button', { name: 'Start', exact: true }).waitFor();
  });

  it('shows no password in versions, events and znodes, and rolls back to the real ones', async () => {
    const define = (password: string) => ({
      ...resources,
      instances: 0,
      cmd: `serve --password ${password} --workers ${password.length}`,
      env: { DB_PASSWORD: password },
      healthChecks: [{ protocol: 'HTTP', path: `/?token=${password}` }],
    });
    await send('PUT', 'apps/private', define('hunter'));
    const page = await visit('/private');
    await page.getByRole('button', { name: 'Roll back', disabled: true }).waitFor();
    const expectMasked = async (scope: Locator) => {
      await scope.getByText('--password (removed)').first().waitFor();
      expect(await page.locator('body').textContent()).not.toMatch(/hunter|swordfish/);
    };
    const open = (path: string) => page.goto(`${url}/#/${path}`);

    await open('events');
    await send('PUT', 'apps/private', define('swordfish'));
    await page.getByText('api_post_event').first().click();
    await expectMasked(page.locator('details[open]'));

    const listLeaves = async (path: string): Promise<string[]> => {
      const { children } = (await (await fetch(`${url}/api/zookeeper?path=${path}`)).json()) as { children: string[] };
      return children.length === 0
        ? [path]
        : (await Promise.all(children.map((each) => listLeaves(`${path}/${each}`)))).flat();
    };
    const znode = (await listLeaves('/marathon/state/apps')).find((path) => path.includes('private'))!;
    await open(`zookeeper/${encodeURIComponent(znode)}`);
    await expectMasked(page.getByRole('region', { name: 'Data' }));

    await open('apps/%2Fprivate/versions');
    await expectMasked(page.locator('.comparison'));
    await page.getByRole('button', { name: 'Restore version…' }).click();
    await expectMasked(page.getByRole('dialog'));
    await page.getByRole('dialog').getByRole('button', { name: 'Restore' }).click();
    const readApp = async () => (await fetch(`${marathon}/v2/apps/private`)).json();
    await expect.poll(readApp).toMatchObject({ app: define('hunter') });
  });

  it("shows the server's warnings about a rollback", async () => {
    for (const mem of [32, 64]) await send('PUT', 'apps/warned', { ...sleeper, mem, instances: 0 });
    const page = await visit('/warned');
    const headers = { 'Devcluster-Warning': 'web%3A1%20is%20gone, db%3A1%20is%20gone' };
    await page.route(/apps\/warned\?force=/, (route) => route.fulfill({ json: {}, headers }));
    await page.getByRole('button', { name: 'Roll back', disabled: false }).click();
    await page.getByRole('dialog').getByRole('button', { name: 'Roll back' }).click();
    await expect.poll(() => page.locator('.notice .bad').allTextContents()).toEqual(['web:1 is gone', 'db:1 is gone']);
  });

  const healthChecks = createHealthChecks('test -e up');
  const healthCheck = createContainerCheck('test -e up');
  const defineApp = (cmd: string, labels: object) => ({ id: '/shop', ...resources, cmd, labels, healthChecks });
  const definePod = (shell: string, labels: object) => ({
    id: '/shop-pod',
    labels,
    containers: [{ name: 'web', resources, exec: { command: { shell } }, healthCheck }],
  });

  it.for([
    { kind: 'apps', define: defineApp, field: 'cmd' },
    { kind: 'pods', define: definePod, field: 'containers.0.exec.command.shell' },
  ])('shows the failing tasks of $kind first, and rolls the upgrade back', async ({ kind, define, field }) => {
    const working = define(`touch up; ${chatter}`, { 'devcluster.commit': 'a'.repeat(40) });
    await send('POST', kind, working);
    const page = await visit(working.id);
    const stream = streamOf(page);
    await stream.getByText('GET /health').first().waitFor();
    await expect.poll(listDeployments).toEqual([]);
    await send('PUT', `${kind}${working.id}`, define(crasher, { 'devcluster.commit': 'b'.repeat(40) }));

    await page.getByRole('button', { name: 'New version', pressed: true }).waitFor();
    await stream
      .locator('.stdout', { hasText: /new .*Error: no config/ })
      .first()
      .waitFor();
    expect(await stream.textContent()).not.toContain('GET /health');
    await page.getByRole('button', { name: 'Old version' }).click();
    await stream
      .locator('.stdout', { hasText: /old .*GET \/health/ })
      .first()
      .waitFor();
    expect(await stream.textContent()).not.toContain('no config');

    const change = `${field}: ${JSON.stringify(crasher)} → "touch up; ${chatter}"`;
    await page.getByRole('link', { name: 'Versions' }).click();
    const comparison = page.getByRole('region', { name: 'What restoring it will change' });
    expect(await listChanges(comparison)).toEqual([change]);
    await comparison.locator('.cm-merge-a .cm-changedLine', { hasText: 'exit 4' }).waitFor();
    expect(await comparison.getByText('devcluster.commit').count()).toBe(0);

    await page.getByRole('region', { name: 'Why it doesn’t run' }).getByRole('button', { name: 'Roll back' }).click();
    const dialog = page.getByRole('dialog');
    expect(await listChanges(dialog)).toEqual([change]);
    const confirm = () => dialog.getByRole('button', { name: 'Roll back' }).click();
    await expectTextToAppear(page, `Rolled back ${working.id}`, confirm);
    await page.locator('header .condition', { hasText: 'running' }).waitFor();
    await page.goto(`${url}/#/apps/${encodeURIComponent(working.id)}`);
    await stream.getByText('GET /health').first().waitFor();
  });
});
