/** @module-tag release */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Browser, BrowserContext, Page, Route } from 'playwright-core';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { createHealthChecks } from '../integration/health-checks.ts';
import { createWorkspace, type Workspace } from '../integration/workspace.ts';
import { expectTextToAppear, newContext, noBrowser, startBrowser, writeDefinition } from './browser.ts';

const sleeper = { cmd: 'exec sleep 1000', cpus: 0.01, mem: 32, healthChecks: createHealthChecks() };

describe.skipIf(noBrowser)('a console whose requests are aborted', () => {
  let workspace: Workspace;
  let browser: Browser;
  let context: BrowserContext;
  let page: Page;
  let url: string;

  const findButton = (name: string) => page.getByRole('button', { name, exact: true });
  const openApp = (name: string, tab = '') => page.goto(`${url}/#/apps/%2F${name}${tab}`);
  const waitForText = (text: string | RegExp) => page.getByText(text).first().waitFor();
  const abortAfterArrival = (route: Route) => route.fetch().then(() => route.abort());

  async function countVersions(name: string): Promise<number> {
    const response = await page.request.get(`${url}/api/marathon/v2/apps/${name}/versions`);
    return (await response.json()).versions.length;
  }

  /** Passes the page's next change to `handle`. @returns the methods of all changes that the page sends */
  async function interceptChange(handle: (route: Route) => unknown): Promise<string[]> {
    const methods: string[] = [];
    await page.route(/\/api\/marathon\//, async (route) => {
      const method = route.request().method();
      await (method !== 'GET' && methods.push(method) === 1 ? handle(route) : route.continue());
    });
    return methods;
  }

  /** Aborts the first two requests for each matching address. */
  async function abortTwice(pattern: RegExp): Promise<void> {
    const counts = new Map<string, number>();
    await page.route(pattern, (route) => {
      const count = (counts.get(route.request().url()) ?? 0) + 1;
      counts.set(route.request().url(), count);
      return count > 2 ? route.continue() : route.abort();
    });
  }

  /** Holds the page's requests to Marathon during `act`, so that the page only sees the state before and after it. */
  async function runBetweenReads(act: () => Promise<unknown>): Promise<void> {
    const ended = Promise.withResolvers<void>();
    await page.route(/\/api\/marathon\//, (route) => ended.promise.then(() => route.continue()));
    await act().finally(ended.resolve);
  }

  beforeAll(async () => {
    workspace = await createWorkspace();
    browser = await startBrowser();
    context = await newContext(browser);
    const apps = ['restarted', 'delayed', 'versioned'].map((id) => ({ id, ...sleeper }));
    const fragile = {
      ...sleeper,
      id: 'fragile',
      cmd: `until test -e ${workspace.folder}/broken; do sleep 0.1; done; exit 1`,
    };
    const suspended = { ...sleeper, id: 'suspended', instances: 0 };
    const group = { id: '/', apps: [...apps, fragile, suspended] };
    await writeFile(join(workspace.folder, 'apps.json'), JSON.stringify(group));
    await workspace.run('up', '--nodes', '1', '--no-samples', '--json').json();
    await workspace.run('deploy', 'apps.json', '--json').json();
    await workspace.run('update', '/versioned', '--set', 'mem=48', '--json').json();
    ({ url } = await workspace.run('open', '--json').json<{ url: string }>());
  });
  beforeEach(async () => {
    page = await context.newPage();
    return () => page.close();
  });
  afterAll(async () => {
    await browser?.close();
    await workspace?.close();
  });

  it('doesn’t repeat a restart that has arrived', async () => {
    const before = await countVersions('restarted');
    const sent = await interceptChange(abortAfterArrival);
    await openApp('restarted');
    await expectTextToAppear(page, '/restarted is being restarted', () => findButton('Restart').click());
    expect(sent).toEqual(['POST']);
    expect(await countVersions('restarted')).toBe(before + 1);
  });

  it('shows that a delayed restart is under way, and ignores another click', async () => {
    const delayed = Promise.withResolvers<Route>();
    const sent = await interceptChange(delayed.resolve);
    await openApp('delayed');
    await findButton('Restart').click();
    const route = await delayed.promise;
    expect(await findButton('Restart').getAttribute('aria-busy')).toBe('true');
    await findButton('Restart').click();
    await expectTextToAppear(page, '/delayed is being restarted', () => route.continue());
    await page.locator('[aria-busy=true]').waitFor({ state: 'detached' });
    // This is the second click of a double click.
    await findButton('Restart').dispatchEvent('click', { detail: 2 });
    expect(await findButton('Restart').getAttribute('aria-busy')).toBe('false');
    expect(sent).toEqual(['POST']);
  });

  it('loads the editor, and opens an app whose creation has arrived', async () => {
    await abortTwice(/\/assets\/(?!index|style)/);
    const sent = await interceptChange(abortAfterArrival);
    await page.goto(`${url}/#/new`);
    await writeDefinition(page, { id: 'created', ...sleeper });
    await findButton('Create').click();
    await page.getByRole('heading', { name: 'created' }).waitFor();
    expect(sent).toEqual(['POST']);
  });

  it('restores nothing if the app has changed since the dialog listed the changes', async () => {
    const sent = await interceptChange((route) => route.continue());
    await openApp('versioned');
    await page.getByRole('button', { name: /^Roll back/ }).click();
    await page.getByRole('dialog').getByRole('list', { name: 'Changes' }).waitFor();
    const { app } = await (await page.request.get(`${url}/api/marathon/v2/apps/versioned`)).json();
    const changed = { ...app, version: new Date().toISOString() };
    await page.route(/\/v2\/apps\/versioned$/, (route) => route.fulfill({ json: { app: changed } }));
    await page.getByRole('dialog').getByRole('button', { name: 'Roll back' }).click();
    await waitForText('Nothing was restored, since /versioned has changed meanwhile');
    expect(sent).toEqual([]);
  });

  it('says that a change is live if its deployment ends before Undo is confirmed', async () => {
    const cmd = `until test -e ${workspace.folder}/ready; do sleep 0.1; done; touch up; ${sleeper.cmd}`;
    const app = { ...sleeper, id: 'late', cmd, healthChecks: createHealthChecks('test -e up') };
    await writeFile(join(workspace.folder, 'late.json'), JSON.stringify(app));
    await workspace.run('deploy', 'late.json', '--no-wait', '--json').json();
    await page.goto(`${url}/#/deployments`);
    const deployment = page.getByRole('region', { name: 'Deployment of /late', includeHidden: true });
    await deployment.getByRole('button', { name: 'Undo' }).click();
    await page.getByRole('dialog').waitFor();
    await writeFile(join(workspace.folder, 'ready'), '');
    await deployment.waitFor({ state: 'detached' });
    await findButton('Remove').click();
    await waitForText('The deployment has ended meanwhile, so its change is live.');
  });

  it('shows the versions and the Roll back dialog without an error', async () => {
    await abortTwice(/\/api\/marathon\//);
    await page.addInitScript(`new MutationObserver(() => {
      globalThis.hasShownError ||= document.body?.innerText.includes('didn’t answer');
    }).observe(document, { childList: true, characterData: true, subtree: true })`);
    await openApp('versioned');
    await page.getByRole('button', { name: /^Roll back/ }).click();
    await page.getByRole('dialog').getByRole('button', { name: 'Roll back', disabled: false }).waitFor();
    await page.keyboard.press('Escape');
    await abortTwice(/\/api\/marathon\//);
    await page.getByRole('link', { name: 'Versions' }).click();
    await page.getByRole('button', { name: /^Restore/ }).waitFor();
    expect(await page.evaluate('hasShownError')).toBe(false);
  });

  it('lists a deployment that begins and ends between two reads', async () => {
    await writeFile(join(workspace.folder, 'quick.json'), JSON.stringify({ ...sleeper, id: 'quick' }));
    await page.goto(`${url}/#/deployments`);
    await page.getByRole('heading', { name: 'Ended', exact: true }).waitFor();
    await waitForText('Nothing is being changed.');
    await runBetweenReads(() => workspace.run('deploy', 'quick.json', '--json').json());
    await page.getByRole('row', { name: /quick .*done/ }).waitFor();
  });

  it('lists a task that starts and ends between two reads', async () => {
    await openApp('suspended', '/tasks');
    await waitForText('It is stopped: its number of instances is 0.');
    await runBetweenReads(async () => {
      await workspace.run('scale', '/suspended', '1', '--json').json();
      await workspace.run('scale', '/suspended', '0', '--json').json();
    });
    await page.getByRole('row', { name: /killed/ }).waitFor();
  });

  it('lists a file that a task writes after its folder was opened', async () => {
    const cmd = `until test -e ${workspace.folder}/go; do sleep 0.1; done; touch late.txt; ${sleeper.cmd}`;
    await writeFile(join(workspace.folder, 'writer.json'), JSON.stringify({ ...sleeper, id: 'writer', cmd }));
    await workspace.run('deploy', 'writer.json', '--json').json();
    await openApp('writer', '/tasks');
    await page.getByRole('link', { name: 'Files' }).click();
    await findButton('stdout').waitFor();
    await writeFile(join(workspace.folder, 'go'), '');
    await findButton('late.txt').waitFor();
  });

  it('lists a restart as failed when its tasks crash after the deployment has ended', async () => {
    await page.goto(`${url}/#/deployments`);
    await page.getByRole('heading', { name: 'Ended', exact: true }).waitFor();
    await workspace.run('restart', '/fragile', '--json').json();
    await page.getByRole('row', { name: /fragile restart: done/ }).waitFor();
    await writeFile(join(workspace.folder, 'broken'), '');
    await page.getByRole('row', { name: /fragile restart failed/ }).waitFor();
  });
});
