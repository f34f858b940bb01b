/** @module-tag release */
// What the console shows while its requests are delayed or fail.

import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Browser, BrowserContext, Locator, Page, Route } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import type { ConsoleCluster } from '#protocols/devcluster/console';
import { type ActivityEntry, activityPath } from '#protocols/marathon/activity';
import { httpCall } from '#support/http/client';
import { createWorkspace, type Workspace } from '../integration/workspace.ts';
import { until } from '../support/eventually.ts';
import { barriers, newContext, noBrowser, startBrowser, streamOf } from './browser.ts';

describe.skipIf(noBrowser)('the console with missing facts', () => {
  let workspace: Workspace;
  let browser: Browser;
  let context: BrowserContext;
  let url: string;

  beforeAll(async () => {
    workspace = await createWorkspace();
    [browser] = await Promise.all([
      startBrowser(),
      workspace.run('up', '--nodes', '1', '--no-samples', '--json').json(),
    ]);
    ({ url } = await workspace.run('open', '--json').json<{ url: string }>());
    context = await newContext(browser);
    await createApp('sound', 'echo ready to serve; sleep 1000');
  });
  afterAll(async () => {
    await browser?.close();
    await workspace?.close();
  });

  async function createApp(name: string, cmd: string): Promise<void> {
    const file = join(workspace.folder, `${name}.json`);
    writeFileSync(file, JSON.stringify({ id: `/${name}`, cmd, cpus: 0.1, mem: 32 }));
    expect((await workspace.run('deploy', file)).code).toBe(0);
  }

  async function openPage(): Promise<Page> {
    const page = await context.newPage();
    onTestFinished(() => page.close());
    return page;
  }

  /** All pages of a context share its clock, so a test that sets the clock needs its own context. */
  async function openPageWithOwnClock(): Promise<Page> {
    const ownContext = await newContext(browser);
    onTestFinished(() => ownContext.close());
    return ownContext.newPage();
  }

  /** Delays the matching requests until the returned function is called. */
  async function holdRequests(page: Page, pattern: RegExp): Promise<() => void> {
    let release = () => {};
    const released = new Promise<void>((resolve) => {
      release = resolve;
    });
    await page.route(pattern, (route) => released.then(() => route.continue()).catch(() => {}));
    return release;
  }

  /** Waits for the task after an app's second crash. Returns when it started, and the time between the crashes. */
  async function waitForRestart(id: string): Promise<{ gapMs: number; restartedAt: number }> {
    const fetchJson = async (path: string) => JSON.parse(String((await httpCall(`${url}/api/marathon${path}`)).body));
    const findLoop = async () =>
      ((await fetchJson(activityPath)).entries as ActivityEntry[])
        .filter((entry) => entry.type === 'crash')
        .find(({ app, count }) => app === id && count === 2);
    const { at, firstAt } = (await until(findLoop, Boolean))!;
    const fetchStart = async () => Date.parse((await fetchJson(`/v2/apps${id}`)).app.tasks[0]?.startedAt);
    const restartedAt = await until(fetchStart, (startedAt) => startedAt >= Date.parse(at));
    return { gapMs: Date.parse(at) - Date.parse(firstAt), restartedAt };
  }

  const findState = (page: Page, name: string, state: string): Locator =>
    page.getByRole('row', { name }).getByRole('cell', { name: state, exact: true });

  it('shows an app as checking on every page until its incidents have arrived', async () => {
    const page = await openPage();
    const release = await holdRequests(page, /incident-facts/);
    await page.goto(`${url}/#/apps`);
    await findState(page, 'sound', 'checking').waitFor();
    await page.getByRole('button', { name: /crashing ?\?/ }).waitFor();
    await page.getByTitle('Checking the apps').waitFor();
    expect(await page.title()).toMatch(/^\(checking\) Apps/);
    expect(await barriers(page)).toEqual([]);
    await page.goto(`${url}/#/activity`);
    await page.getByRole('button', { name: '/sound checking' }).waitFor();
    await page.goto(`${url}/#/apps/%2Fsound/tasks`);
    await page.getByRole('cell', { name: 'checking' }).waitFor();
    await page.locator('header').getByText('checking', { exact: true }).waitFor();
    release();
    await page.locator('header').getByText('running', { exact: true }).waitFor();
    await expect.poll(() => page.title()).not.toContain('checking');
  });

  it('shows a running app as checking while a request fails', async () => {
    const page = await openPage();
    await page.route(/v2\/queue/, (route) => route.abort());
    await page.goto(`${url}/#/apps`);
    await page.waitForResponse(/incident-facts/);
    await page.waitForResponse(/incident-facts/);
    await findState(page, 'sound', 'checking').waitFor();
    await page.unrouteAll();
    await findState(page, 'sound', 'running').waitFor();
    await page.route(/incident-facts/, (route) => route.abort());
    await findState(page, 'sound', 'checking').waitFor();
  });

  it("ends its doubt after a failed request, also if the computer's clock was set back", async () => {
    const page = await openPageWithOwnClock();
    await page.goto(`${url}/#/apps`);
    await findState(page, 'sound', 'running').waitFor();
    await page.route(/v2\/queue/, (route) => route.abort());
    await createApp('late', 'sleep 1000');
    await findState(page, 'sound', 'checking').waitFor();
    await page.clock.setFixedTime(Date.now() - 3_600_000);
    await page.unrouteAll();
    await findState(page, 'sound', 'running').waitFor();
  });

  it('shows a running app as checking while a request gets no response', async () => {
    const page = await openPage();
    await page.goto(`${url}/#/apps`);
    await findState(page, 'sound', 'running').waitFor();
    const release = await holdRequests(page, /v2\/queue/);
    await createApp('unnoticed', 'sleep 1000');
    await findState(page, 'sound', 'checking').waitFor();
    release();
    await findState(page, 'unnoticed', 'running').waitFor();
  });

  it('never shows a loading text with too little contrast while it appears', async () => {
    const page = await openPage();
    await holdRequests(page, /api\/marathon/);
    await page.goto(`${url}/#/apps/%2Fsound`);
    const placeholder = await page.getByText('Loading /sound…').evaluate((element) => element.outerHTML);
    // A paused copy of the placeholder lets the test choose the moments of its animation.
    await page.evaluate(`{
      document.body.insertAdjacentHTML('afterbegin', ${JSON.stringify(placeholder)});
      [globalThis.appearance] = document.body.firstElementChild.getAnimations();
      appearance.pause();
    }`);
    for (const progress of [0, 0.5, 0.75, 1]) {
      await page.evaluate(`appearance.currentTime = ${progress} * appearance.effect.getComputedTiming().endTime`);
      expect((await barriers(page)).filter((barrier) => barrier.startsWith('color-contrast'))).toEqual([]);
    }
  });

  it('says that output is loading until it has arrived, also below events', async () => {
    const page = await openPage();
    const { body } = await httpCall(`${url}/api/marathon${activityPath}`);
    const history = { type: 'history', entries: JSON.parse(String(body)).entries, isAll: true, partial: false };
    const release = await holdRequests(page, /api\/activity/);
    const onlyHistory = { contentType: 'text/event-stream', body: `data: ${JSON.stringify(history)}\n\n` };
    await page.route(/api\/activity/, (route) => route.fulfill(onlyHistory), { times: 1 });
    await page.goto(`${url}/#/apps/%2Fsound`);
    await streamOf(page).locator('.event').first().waitFor();
    await streamOf(page).getByText('Loading output…').waitFor();
    release();
    await streamOf(page).getByText('Loading output…').waitFor({ state: 'detached' });
    expect(await streamOf(page).textContent()).toContain('ready to serve');
  });

  it('shows an app that keeps crashing as degraded until it outlasts its crashes, without facts from Mesos', async () => {
    const trigger = join(workspace.folder, 'crash');
    const crashOnce = async () => {
      writeFileSync(trigger, '');
      await expect.poll(() => existsSync(trigger)).toBe(false);
    };
    const page = await openPageWithOwnClock();
    // A busy server returns incomplete facts, for which the page rightly shows every app as checking.
    const markFactsComplete = async (route: Route) =>
      route.fulfill({ json: { ...(await (await route.fetch()).json()), isIncomplete: false } });
    // Reloading or closing the page cancels a pending request.
    await page.route(/incident-facts/, (route) => markFactsComplete(route).catch(() => {}));
    await page.goto(`${url}/#/apps`);
    await findState(page, 'sound', 'running').waitFor();
    await page.evaluate(`new MutationObserver(() => {
      globalThis.hasFlickered ||= document.querySelector('.app-row:has([href*=sound]) .checking') !== null;
    }).observe(document.body, { attributes: true, childList: true, subtree: true })`);
    await createApp('fragile', `until rm '${trigger}' 2>/dev/null; do sleep 0.1; done; exit 1`);
    await findState(page, 'fragile', 'running').waitFor();
    // A new master doesn't know how earlier tasks ended.
    await page.route(/mesos\/tasks/, (route) => route.fulfill({ json: { tasks: [] } }));
    await crashOnce();
    await crashOnce();
    const { gapMs, restartedAt } = await waitForRestart('/fragile');
    await page.waitForResponse(/incident-facts/);
    await page.waitForResponse(/incident-facts/);
    expect(await page.evaluate('hasFlickered')).toBe(false);
    // The crashes keep their real times. The page's clock stands still, so that a slow machine misses no state. After
    // such a leap, the page may take its server for silent, and show every app as checking for a moment.
    await page.clock.setFixedTime(restartedAt + gapMs + 1000);
    await findState(page, 'fragile', 'degraded').waitFor();
    await page.getByRole('row', { name: /fragile.* 1 of 1/ }).waitFor();
    await page.evaluate(`new MutationObserver(() => {
      globalThis.hasRecovered ||= document.querySelector('.app-row:has([href*=fragile]) .running') !== null;
    }).observe(document.body, { attributes: true, childList: true, subtree: true })`);
    await page.waitForResponse(/incident-facts/);
    await page.waitForResponse(/incident-facts/);
    expect(await page.evaluate('globalThis.hasRecovered ?? false')).toBe(false);
    await page.clock.setFixedTime(restartedAt + 2 * gapMs + 1000);
    await findState(page, 'fragile', 'running').waitFor();
    expect(await page.evaluate('hasRecovered')).toBe(true);

    const release = await holdRequests(page, /mesos\/tasks/);
    await page.reload();
    await findState(page, 'fragile', 'checking').waitFor();
    release();
  });

  it('calls a server slow, and reports neither an outage nor a change of leader', async () => {
    const page = await openPage();
    const well: ConsoleCluster = JSON.parse(String((await httpCall(`${url}/api/cluster`)).body));
    const nodes = well.nodes.map((node) => ({
      ...node,
      services: node.services.map(({ leader: _, ...service }) => ({ ...service, slow: true })),
    }));
    const slow = { ...well, nodes };
    const body = [well, slow, well, slow].map((each) => `event: cluster\ndata: ${JSON.stringify(each)}\n\n`).join('');
    await page.route(/api\/events/, (route) => route.fulfill({ contentType: 'text/event-stream', body }));
    await page.goto(`${url}/#/nodes`);
    await page.getByText('Marathon is slow to respond').waitFor();
    await page.getByTitle('A server is slow to respond').waitFor();
    expect(await page.getByText(/is down|: node-1 (leads|doesn’t lead)/).count()).toBe(0);
  });
});
