/** @module-tag release */
import type { Browser, BrowserContext, Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { cleanUp, cleanUps, startConsole, startMarathon } from '#node-host/test/conformance/console/harness';
import { newContext, noBrowser, startBrowser, writeDefinition } from './browser.ts';

describe.skipIf(noBrowser)('a page that is open while another build takes over', () => {
  let browser: Browser;
  let context: BrowserContext;
  beforeAll(async () => {
    browser = await startBrowser();
    context = await newContext(browser);
  });
  afterEach(cleanUp);
  afterAll(() => browser?.close());

  async function newPage(): Promise<{ page: Page; url: string; restart(): Promise<unknown> }> {
    const empty = await startMarathon(({ path }) => ({
      status: 200,
      body: /pods|deployments/.test(path) ? [] : { apps: [], queue: [] },
    }));
    const marathon = [empty.url];
    const { url } = await startConsole({ marathon });
    const page = await context.newPage();
    onTestFinished(() => page.close());
    const restart = async () => {
      await cleanUps.pop()?.();
      return startConsole({ marathon, listen: { host: '127.0.0.1', port: Number(new URL(url).port) } });
    };
    return { page, url, restart };
  }

  const makeOutdated = (page: Page) =>
    page.evaluate(`document.querySelector('script').setAttribute('src', './assets/index-earlier.js')`);
  const showsDraft = (page: Page) => page.getByRole('textbox').getByText('/unsaved').waitFor();

  it('reloads when it connects again, with its draft, which doesn’t stay stored', async () => {
    const { page, url, restart } = await newPage();
    await page.goto(`${url}/#/new`);
    await writeDefinition(page, { id: '/unsaved' });
    await makeOutdated(page);
    await Promise.all([page.waitForEvent('load'), restart()]);
    await showsDraft(page);
    expect(await page.evaluate('sessionStorage.length')).toBe(0);
  });

  it('reloads when one of its scripts is gone', async () => {
    const { page, url } = await newPage();
    await page.goto(url);
    await makeOutdated(page);
    await page.route(/json-editor/, (route) => route.continue({ url: `${url}/assets/gone.js` }), { times: 1 });
    await Promise.all([page.waitForEvent('load'), page.evaluate(`location.hash = '#/new'`)]);
    await page.getByRole('textbox').getByText('/my-app').waitFor();
  });
});
