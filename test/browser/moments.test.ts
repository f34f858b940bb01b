/** @module-tag release */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Browser, BrowserContext, Page, Route } from 'playwright-core';
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { startBusyCluster, taskIdOf } from '#node-host/test/conformance/console/busy-cluster';
import { cleanUp, startConsole } from '#node-host/test/conformance/console/harness';
import { removeAfterTest } from '../docker/cleanup.ts';
import { createWorkspace, type Workspace } from '../integration/workspace.ts';
import { freePorts } from '../support/free-ports.ts';
import {
  barriers,
  keepPicture,
  newContext,
  noBrowser,
  startBrowser,
  streamOf,
  watchMoves,
  writeDefinition,
} from './browser.ts';

const sleeper = { cmd: 'echo "I am $MESOS_TASK_ID"; exec sleep 1000', cpus: 0.1, mem: 32 };
const web = (answer = 'hi') =>
  `exec node -e "require('http').createServer((q, s) => s.end('${answer}')).listen(process.env.PORT0, process.env.HOST)"`;
const crashing = {
  id: '/loop/crash',
  cmd: 'echo "Error: no database" >&2; sleep 1; exit 3',
  cpus: 0.1,
  mem: 32,
  // Many crashes in a short time.
  backoffSeconds: 1,
  backoffFactor: 1,
};

const chosenStart = (page: Page) => page.getByRole('combobox', { name: 'Start' }).inputValue();

describe.skipIf(noBrowser)('the console', () => {
  let workspace: Workspace;
  let browser: Browser;
  let context: BrowserContext;
  let marathon: string;
  let url: string;
  const open: Page[] = [];

  beforeAll(async () => {
    workspace = await createWorkspace();
    const up = workspace
      .run('up', '--nodes', '1', '--no-samples', '--json')
      .json<{ endpoints: { marathon: string } }>();
    [browser] = await Promise.all([startBrowser(), up]);
    ({ marathon } = (await up).endpoints);
    ({ url } = await workspace.run('open', '--json').json<{ url: string }>());
    context = await newContext(browser);
  });
  afterEach(async ({ task }) => {
    for (const [i, page] of open.splice(0).entries()) {
      if (task.result?.state === 'fail') console.log(`the page then: ${await keepPicture(page, `${task.name} ${i}`)}`);
      await page.close();
    }
  });
  afterAll(async () => {
    await browser?.close();
    await workspace?.close();
  });

  async function newPage(): Promise<Page> {
    const page = await context.newPage();
    open.push(page);
    return page;
  }

  const setVisibility = (page: Page, state: 'visible' | 'hidden') =>
    page.evaluate(`
      Object.defineProperty(document, 'visibilityState', { configurable: true, value: '${state}' });
      document.dispatchEvent(new Event('visibilitychange'));
    `);

  /** A new page of the console. */
  async function visit(hash = '', prepare?: (page: Page) => Promise<void>): Promise<Page> {
    const page = await newPage();
    await prepare?.(page);
    await page.goto(`${url}/${hash}`);
    return page;
  }

  async function ask(method: string, path: string, body?: object): Promise<void> {
    const answer = await fetch(`${marathon}/v2/${path}`, {
      method,
      headers: { 'Content-Type': 'application/json' },
      body: JSON.stringify(body),
    });
    expect(answer.ok, await answer.text()).toBe(true);
  }

  async function deploy(app: { id: string } & Record<string, unknown>): Promise<void> {
    await ask('POST', 'apps', app);
    removeAfterTest(workspace, app.id);
  }

  const seen = (page: Page, text: string | RegExp) => page.getByText(text).first().waitFor();

  describe('during a crash loop', () => {
    beforeAll(() => ask('POST', 'apps', crashing));
    // It keeps the cluster and every page busy.
    afterAll(() => workspace.run('remove', '/loop', '--force', '--json').json());

    it('whichever request fails, no page stays without what it shows', async () => {
      const page = await visit('', async (page) => {
        const failed = new Set<string>();
        page.on('framenavigated', () => failed.clear());
        await page.route(/\/(api|assets)\//, async (route) => {
          const path = new URL(route.request().url()).pathname;
          // Without the first script there is no page.
          if (failed.has(path) || /assets\/index/.test(path)) return route.continue();
          failed.add(path);
          return route.abort();
        });
      });
      for (const [hash, text] of [
        ['#/apps', 'Error: no database'],
        ['#/apps/%2Floop%2Fcrash', 'Error: no database'],
        ['#/apps/%2Floop%2Fcrash/definition', '"backoffFactor"'],
        ['#/nodes', 'node-1'],
        ['#/deployments', 'Nothing is being changed.'],
        ['#/services', 'INFO'],
        ['#/zookeeper', 'marathon'],
      ] as const) {
        await page.goto(`${url}/${hash}`);
        await page.getByRole('main').getByText(text).first().waitFor();
      }
      // The style sheet is retried on its own timer, so it may arrive after the pages' texts.
      const readMargin = () => page.evaluate('getComputedStyle(document.body).margin');
      await expect.poll(readMargin).toBe('0px');
    });

    it('says that it is loading before it knows anything', async () => {
      const page = await newPage();
      const held: Route[] = [];
      let slow = /\/api\/(marathon|activity)/;
      await page.route(/\/api\//, async (route) => {
        if (slow.test(route.request().url())) held.push(route);
        else await route.continue();
      });
      await page.goto(`${url}/#/apps/%2Floop%2Fcrash`);
      await seen(page, 'Loading /loop/crash…');
      await page.getByRole('link', { name: 'Cluster', exact: true }).click();
      await seen(page, 'Loading its tasks…');
      slow = /\/api\/activity/;
      for (const route of held.splice(0)) await route.continue();
      await page.getByText('Loading its tasks…').first().waitFor({ state: 'detached' });
      // The Cluster page only links to the app in the moments when its task runs.
      await page.goBack();
      await seen(page, 'Loading output…');
      expect(await page.getByText('There is no output yet').count()).toBe(0);
    });

    it('an app that was stopped is started with as many instances as before, whatever other apps wait for', async () => {
      await deploy({ id: '/rested', ...sleeper, instances: 2 });
      const page = await visit('#/apps/%2Frested');
      await seen(page, '2 of 2 run');
      // Why others crash stays unknown.
      await page.route(/\/mesos\/tasks/, () => {});
      await page.getByRole('button', { name: 'Stop', exact: true }).click();
      await seen(page, '0 of 0 run');
      await page.getByRole('button', { name: 'Start', exact: true }).click();
      await seen(page, '2 of 2 run');
      await page.getByRole('link', { name: 'Definition', exact: true }).click();
      await page.getByRole('textbox').getByText('"instances": 2').waitFor();
    });

    it('moves nothing under the mouse', async () => {
      const pages: Page[] = [];
      for (const hash of ['#/group/%2Floop', '#/apps/%2Floop%2Fcrash/tasks']) {
        const page = await visit(hash, (page) => page.emulateMedia({ reducedMotion: 'no-preference' }));
        // The task's output has the same text, and can arrive before the diagnosis.
        await page.locator('.why, .attention').getByText('Error: no database').first().waitFor();
        pages.push(page);
      }
      const firstStart = await chosenStart(pages[1]!);
      const since = Date.now() / 1000;
      const listNewTasks = async () => {
        const response = await fetch(`${url}/api/mesos/tasks`);
        const { tasks } = (await response.json()) as { tasks: { statuses: { timestamp: number }[] }[] };
        return tasks.filter(({ statuses: [first] }) => !first || first.timestamp > since);
      };
      for (const page of pages) {
        // As after a change of the master: the new one doesn't know earlier tasks yet.
        await page.route(/\/mesos\/tasks/, async (route) => route.fulfill({ json: { tasks: await listNewTasks() } }));
        await watchMoves(page);
      }
      await expect.poll(async () => (await listNewTasks()).length, { interval: 500 }).toBeGreaterThan(4);
      for (const page of pages) {
        await page.unrouteAll({ behavior: 'ignoreErrors' });
        expect(await page.evaluate('moves')).toEqual([]);
      }
      expect(await chosenStart(pages[1]!)).toBe(firstStart);
      await streamOf(pages[1]!).getByText('Error: no database').first().waitFor();
    });
  });

  describe('whichever request fails', () => {
    it('says that it didn’t load, until the script comes', async () => {
      const page = await newPage();
      let broken = true;
      await page.route(/\/assets\/index.*\.js/, (route) => (broken ? route.abort() : route.continue()));
      await page.goto(url);
      await seen(page, 'The console didn’t load.');
      broken = false;
      await page.getByRole('link', { name: 'Try again' }).click();
      await page.getByRole('heading', { name: 'Apps', exact: true }).waitFor();
    });

    it('a service isn’t shown with the settings of the one before', async () => {
      const page = await visit('#/services/node-1%2Fmarathon');
      await page.getByRole('button', { name: 'Settings' }).click();
      await seen(page, 'marathon_config.ha');
      await page.route(/\/api\/dns\//, (route) => route.abort());
      await page.getByRole('link', { name: 'Mesos-DNS' }).first().click();
      await seen(page, 'didn’t answer this request');
      expect(await page.getByText('marathon_config.ha').count()).toBe(0);
    });
  });

  it('says why the apps can’t be read, until they can', async () => {
    const page = await visit('', async (page) => {
      await page.route(/\/v2\/apps\?/, (route) => route.fulfill({ status: 500, json: { message: 'Out of memory' } }));
    });
    await seen(page, 'The apps can’t be read: Out of memory. The page tries again by itself.');
    await page.unroute(/\/v2\/apps\?/);
    await page.getByRole('heading', { name: 'Apps', exact: true }).waitFor();
    await page.getByText('The apps can’t be read').waitFor({ state: 'detached' });
  });

  it('says before Remove where an app’s data goes, and that command brings it back', async () => {
    const volumes = [{ containerPath: 'data', mode: 'RW', persistent: { size: 5 } }];
    const cmd = 'echo row >> data/rows; exec sleep 1000';
    await deploy({ id: '/kept/db', ...sleeper, cmd, role: 'kept', container: { type: 'MESOS', volumes } });
    const page = await visit('#/apps/%2Fkept%2Fdb');
    await seen(page, '1 of 1 run');
    await page.getByRole('button', { name: 'Remove' }).click();
    const dialog = page.getByRole('dialog');
    await dialog.getByText('Removing /kept/db moves its data to the trash;').waitFor();
    const [, ...command] = (await dialog.locator('code').first().innerText()).split(' ');
    await dialog.getByRole('button', { name: 'Remove' }).click();
    await dialog.waitFor({ state: 'hidden' });
    await workspace.run(...command, '--json').json();
    expect((await workspace.spawn('exec', '/kept/db', '--', 'cat', 'data/rows')).stdout).toBe('row\nrow\n');
  });

  describe('a definition', () => {
    it('with an id that is taken can get another one, or change the app that has it', async () => {
      await deploy({ id: '/my-app', ...sleeper });
      const page = await visit('#/new');
      await page.getByRole('textbox').getByText('/my-app-2').waitFor();
      await writeDefinition(page, { id: '/my-app', ...sleeper });
      await page.getByRole('button', { name: 'Create' }).click();
      await page.getByRole('alert').getByText('An app with id [/my-app] already exists.').waitFor();
      await page.locator('[data-words="is taken: choose another one"]').waitFor();
      expect(await barriers(page)).toEqual([]);
      await page.getByRole('link', { name: 'Change /my-app instead' }).click();
      await page.getByRole('textbox').getByText('I am $MESOS_TASK_ID').waitFor();
    });

    it('that isn’t JSON keeps its mark, with the reason at the line, and a reload asks before dropping it', async () => {
      const page = await visit('#/new');
      await writeDefinition(page, '{\n  "id": "/a",\n  "cpus": 1,\n}');
      const words = page.locator('[data-words*="there is a comma before"]');
      await words.waitFor();
      await page.getByRole('button', { name: 'Create' }).click();
      await page.getByRole('alert').getByText('The definition is not JSON').waitFor();
      await words.waitFor();
      await writeDefinition(page, { id: '/a', instnces: 2 });
      await page.locator('[data-words*="did you mean instances?"]').waitFor();

      await writeDefinition(page, { id: '/unsaved', ...sleeper });
      const asked = page.waitForEvent('dialog');
      await page.evaluate('setTimeout(() => location.reload())');
      const dialog = await asked;
      expect(dialog.type()).toBe('beforeunload');
      await dialog.dismiss();
      await page.getByRole('textbox').getByText('/unsaved').waitFor();
    });

    it('that somebody else has changed is compared before it is overwritten, and one they removed isn’t lost', async () => {
      await deploy({ id: '/shared', ...sleeper });
      const page = await visit('#/apps/%2Fshared/definition');
      await page.getByRole('textbox').getByText('sleep 1000').waitFor();
      await writeDefinition(page, { id: '/shared', ...sleeper, labels: { by: 'me' } });
      await ask('PUT', 'apps/shared?force=true', { labels: { by: 'somebody-else' } });
      // Saving during that upgrade would raise a further question.
      await expect.poll(async () => (await fetch(`${marathon}/v2/deployments`)).text()).not.toContain('/shared');
      await page.getByRole('button', { name: 'Save and deploy' }).click();
      await seen(page, 'It has been changed since you began');
      await page.getByRole('textbox', { name: 'Left side' }).getByText('somebody-else').waitFor();
      expect(await barriers(page)).toEqual([]);
      await page.getByRole('button', { name: 'Save mine all the same' }).click();
      await page.waitForURL((to) => !to.hash.endsWith('/definition'));
      await seen(page, '1 of 1 run');
      await page.getByRole('link', { name: 'Definition', exact: true }).click();
      await page.getByRole('textbox').getByText('"me"').waitFor();

      await writeDefinition(page, { id: '/shared', ...sleeper, labels: { by: 'me-again' } });
      await ask('DELETE', 'apps/shared?force=true');
      await seen(page, 'There is no app /shared');
      await page.getByRole('textbox').getByText('"me-again"').waitFor();
      await page.getByRole('button', { name: 'Create it again' }).click();
      await seen(page, '1 of 1 run');
    });

    it('that is saved late doesn’t take its writer away from another page, but reports a failure there', async () => {
      const page = await visit('#/new');
      removeAfterTest(workspace, '/late');
      const saving: Route[] = [];
      await page.route(/\/marathon\/v2\/apps$/, async (route) => void saving.push(route));
      await writeDefinition(page, { id: '/late', ...sleeper });
      await page.getByRole('button', { name: 'Create' }).click();
      await expect.poll(() => saving.length).toBe(1);
      await page.getByRole('link', { name: 'Cluster', exact: true }).click();
      await saving[0]!.continue();
      await page.getByRole('link', { name: '/late' }).waitFor();
      expect(page.url()).toContain('#/nodes');
      await page.getByRole('link', { name: '/late' }).click();
      await page.getByRole('link', { name: 'Definition', exact: true }).click();
      await page.route(/\/v2\/apps\/late\?partialUpdate/, async (route) => void saving.push(route));
      await writeDefinition(page, { id: '/late', ...sleeper, labels: { by: 'me' } });
      await page.getByRole('button', { name: 'Save and deploy' }).click();
      await expect.poll(() => saving.length).toBe(2);
      await page.getByRole('link', { name: 'Cluster', exact: true }).click();
      await saving[1]!.fulfill({ status: 403, json: { message: 'Not authorized' } });
      await seen(page, 'Your draft of /late isn’t saved');
    });
  });

  describe('an app', () => {
    it('that waits names the node that refused it, and is mended while it is deployed', async () => {
      await deploy({ id: '/large', ...sleeper, cpus: 1000 });
      const page = await visit('#/apps/%2Flarge');
      await page
        .getByRole('listitem')
        .filter({ hasText: /node-1 has .* cpus free, not 1000/ })
        .waitFor();
      expect(await barriers(page)).toEqual([]);
      let asked = 0;
      // As a new leader of Marathon answers, which has no offers yet.
      await page.route(/\/v2\/queue$/, async (route) => {
        const response = await route.fetch();
        const { queue } = (await response.json()) as { queue: { processedOffersSummary: object }[] };
        const processedOffersSummary = { processedOffersCount: 0, unusedOffersCount: 0, rejectSummaryLastOffers: [] };
        await route.fulfill({ response, json: { queue: queue.map((item) => ({ ...item, processedOffersSummary })) } });
        asked += 1;
      });
      await expect.poll(() => asked).toBeGreaterThan(2);
      expect(await page.locator('header .condition').textContent()).toBe('waiting');
      await page.unrouteAll({ behavior: 'ignoreErrors' });
      await page.getByRole('link', { name: 'Edit the definition' }).click();
      await writeDefinition(page, { id: '/large', ...sleeper });
      await page.getByRole('button', { name: 'Save and deploy' }).click();
      await seen(page, '1 of 1 run');
    });

    it('whose upgrade fails shows old and new instances and the reason, and goes back', async () => {
      const healthChecks = [{ protocol: 'HTTP', path: '/', intervalSeconds: 1, maxConsecutiveFailures: 0 }];
      await deploy({ ...sleeper, id: '/upgraded', cmd: web(), healthChecks });
      const page = await visit('#/apps/%2Fupgraded');
      await seen(page, '1 of 1 healthy');
      await page.getByText('upgraded.marathon.mesos').waitFor();
      await ask('PUT', 'apps/upgraded?force=true', { cmd: 'echo "Error: no config" >&2; exit 4' });
      await page.getByRole('link', { name: 'Deployments' }).click();
      const step = page.getByRole('region', { name: 'Deployment of /upgraded' });
      await step.getByText('0 of 1 new instances up, 1 old instance still runs').waitFor();
      await step.getByText('Exited with 4').waitFor();
      expect(await barriers(page)).toEqual([]);
      await step.getByRole('link', { name: '/upgraded' }).click();
      await page.getByRole('link', { name: 'Tasks', exact: true }).click();
      await page.getByRole('row', { name: /running, healthy, old version/ }).waitFor();
      await page.getByRole('link', { name: 'deploying', exact: true }).waitFor();
      await page.getByRole('row', { name: /exited with 4/ }).waitFor();
      await page.getByRole('button', { name: 'Roll back', exact: true }).click();
      await page.getByRole('dialog').getByRole('button', { name: 'Roll back' }).click();
      await page.locator('header .condition', { hasText: 'running' }).waitFor();
    });

    it('has the output of all its instances in one stream, whose search is in the address', async () => {
      const more = join(workspace.folder, 'more');
      const cmd = `echo "I am $MESOS_TASK_ID"; until [ -e '${more}' ]; do sleep 0.5; done; echo later >&2; exec sleep 1000`;
      await deploy({ id: '/many', ...sleeper, cmd, instances: 2 });
      const page = await visit('#/apps/%2Fmany/output');
      const lines = streamOf(page).getByText(/^I am many/);
      await expect.poll(() => lines.count()).toBe(2);
      await writeFile(more, '');
      await streamOf(page).getByText('later').nth(1).waitFor();
      await page.getByRole('searchbox').fill('later');
      await page.waitForURL(/text=later/);
      await page.reload();
      await streamOf(page).locator('mark').nth(1).waitFor();
      expect(await lines.count()).toBe(0);
    });

    it('has thousands of earlier lines in the view of a task', async () => {
      await deploy({ id: '/long', ...sleeper, cmd: 'echo first line; seq 3000; exec sleep 1000' });
      const page = await visit('#/apps/%2Flong/tasks?text=first');
      await streamOf(page).getByText('first line').waitFor();
    });

    it('has the same number of crashes on its page as on the Activity page', async () => {
      await deploy({ ...sleeper, id: '/twins', cmd: 'exit 3', instances: 2, backoffSeconds: 300 });
      const activity = await visit('#/activity');
      await activity.getByRole('button', { name: /^\/twins.* 2 crashes/ }).waitFor();
      await seen(await visit('#/apps/%2Ftwins'), /2 crashes$/);
    });

    it('that a deployment waits for has its reason nearer than the next app', async () => {
      removeAfterTest(workspace, '/huge');
      await ask('POST', 'groups', { id: '/huge', apps: ['a', 'b'].map((id) => ({ ...sleeper, id, mem: 9_999_999 })) });
      const page = await visit('#/deployments');
      const step = page.getByRole('region', { name: /huge/ }).locator('[aria-current=step]');
      await step.locator('.step-reason').nth(1).waitFor();
      const parts = [
        step.getByRole('link').first(),
        step.locator('.step-reason').first(),
        step.getByRole('link').last(),
      ];
      const [own, reason, next] = await Promise.all(parts.map(async (part) => (await part.boundingBox())!));
      expect(reason!.y - own!.y - own!.height).toBeLessThan(next!.y - reason!.y - reason!.height);
    });

    it('that uses more memory than it has is marked', async () => {
      await deploy({ id: '/greedy', ...sleeper, cmd: `${web()} # it needs more than that`, mem: 4 });
      const page = await visit('#/apps/%2Fgreedy/tasks');
      await page
        .locator('.over')
        .getByText(/of 4 MB/)
        .waitFor();
      expect(await barriers(page)).toEqual([]);
    });
  });

  it('refuses to restore only the files of an app, and warns when it restores the rest', async () => {
    const version = (commit: string, more = {}) => ({
      ...sleeper,
      cmd: 'exec /src/shop/run',
      instances: 0,
      labels: { 'devcluster.folder': '/src/shop', 'devcluster.commit': commit.repeat(40) },
      ...more,
    });
    await deploy({ id: '/folder', ...version('a') });
    await ask('PUT', 'apps/folder?force=true', version('b'));
    const page = await visit('#/apps/%2Ffolder/versions');
    await seen(
      page,
      'Only the source differs: that version has commit aaaaaaa, and the current one has commit bbbbbbb',
    );
    expect(await page.getByRole('button', { name: 'Restore version…' }).isDisabled()).toBe(true);
    await seen(page, 'git -C /src/shop checkout aaaaaaaaaaaa');
    await page.getByRole('button', { name: 'Roll back', exact: true, disabled: true }).waitFor();
    expect(await page.getByRole('list', { name: 'Versions' }).getByRole('listitem').count()).toBe(2);

    await ask('PUT', 'apps/folder?force=true', version('c', { mem: 64 }));
    await page.getByRole('list', { name: 'Versions' }).getByRole('listitem').nth(2).waitFor();
    await page.reload();
    await page.getByRole('button', { name: 'Restore version…' }).click();
    await page.getByRole('dialog').getByText('The files in /src/shop aren’t restored').waitFor();
    await page.getByRole('dialog').getByRole('button', { name: 'Restore' }).click();
    await seen(
      page,
      /Only the definition is restored: .* files in \/src\/shop, which may not be at that version's bbbbbbb/,
    );
    const { app } = (await (await fetch(`${marathon}/v2/apps/folder`)).json()) as {
      app: { mem: number; labels: object };
    };
    expect(app.mem).toBe(32);
    expect(Object.keys(app.labels)).not.toContain('devcluster.commit');
  });

  describe('the Activity page', () => {
    it('has history and output as text on one connection, filters in the address, and links to crashes', async () => {
      await deploy({ ...sleeper, id: '/lunch/calm' });
      const requests: URL[] = [];
      const page = await visit('#/activity?app=/lunch', async (page) => {
        page.on('request', (request) => requests.push(new URL(request.url())));
      });
      const stream = streamOf(page);
      await stream.getByText('I am lunch_calm').waitFor();
      const cmd = `echo starting; printf '\\033[31m<b>no</b> database\\n' >&2; exit 3`;
      await deploy({ ...sleeper, id: '/lunch/crash', cmd, backoffSeconds: 300 });
      await stream.getByText('exited with 3', { exact: true }).waitFor();
      await stream.locator('.stderr').getByText('<b>no</b> database', { exact: true }).first().waitFor();
      // On every page, a crash's diagnosis asks whether a snapshot has caused it.
      const paths = requests.filter((url) => url.searchParams.get('type') !== 'crash').map((url) => url.pathname);
      expect(paths.filter((path) => path.includes('activity'))).toEqual(['/api/activity']);
      const colorOf = (app: string) =>
        page.evaluate(`getComputedStyle(document.querySelector('.app-color[title="${app}"]')).color`);
      expect(await colorOf('/lunch/calm')).not.toBe(await colorOf('/lunch/crash'));
      // Red, yellow and green, which mean states, have lower hues.
      for (const app of ['/lunch/calm', '/lunch/crash'])
        expect(Number(/([\d.]+)\)$/.exec(String(await colorOf(app)))?.[1])).toBeGreaterThan(200);
      await page.getByRole('searchbox').fill('lunch');
      for (const colorScheme of ['light', 'dark'] as const) {
        await page.emulateMedia({ colorScheme });
        expect(await barriers(page)).toEqual([]);
      }

      await page.getByRole('button', { name: 'Show all' }).press('Enter');
      await page.getByRole('button', { name: /^\/lunch\/crash/ }).press('Space');
      await page.getByRole('searchbox').fill('database');
      await page.waitForURL(/app=%2Flunch%2Fcrash&text=database/);
      await page.setViewportSize({ width: 360, height: 700 });
      await page.reload();
      await stream.locator('.stderr mark').first().waitFor();
      expect(await stream.textContent()).not.toMatch(/calm|starting/);
      expect(await page.evaluate('document.documentElement.scrollWidth')).toBe(360);

      await ask('DELETE', 'apps/lunch/crash?force=true');
      await stream.getByRole('link', { name: 'Output' }).press('Enter');
      await page.getByRole('link', { name: 'Download stderr' }).waitFor();
      await stream.locator('.stderr').getByText('<b>no</b> database').waitFor();
      expect(await barriers(page)).toEqual([]);
      await page.goto(page.url().replace(/\d+$/, '99'));
      await seen(page, 'Its node no longer has the output of this task.');
    });

    it('keeps the place of a reader who switches to another tab and back', async () => {
      await deploy({ id: '/counted', ...sleeper, cmd: 'seq 150; echo last line; exec sleep 1000' });
      const page = await visit('#/activity?app=%2Fcounted');
      const stream = streamOf(page);
      await stream.getByText('last line', { exact: true }).waitFor();
      await page.getByRole('button', { name: 'Pause' }).click();
      await seen(page, 'Paused');
      await stream.evaluate((box) => box.scrollTo(0, 10));
      await setVisibility(page, 'hidden');
      await stream.getByText('Loading output…').waitFor();
      await setVisibility(page, 'visible');
      await stream.getByText('Loading output…').waitFor({ state: 'detached' });
      expect(await stream.evaluate(({ scrollTop }) => scrollTop)).toBe(10);
    });

    it('stays still while it is read, with 200 tasks and one that writes without pause', async () => {
      const busy = await startBusyCluster();
      onTestFinished(cleanUp);
      const page = await newPage();
      await page.goto(`${busy.url}/#/activity`);
      const stream = streamOf(page);
      await seen(page, 'This history is partial');
      await stream.getByText('y', { exact: true }).nth(150).waitFor();
      await page.getByRole('button', { name: 'Pause' }).focus();
      await page.keyboard.press('Tab');
      await page.keyboard.press('Home');
      await seen(page, 'Paused');
      await expect.poll(() => stream.evaluate(({ scrollTop }) => scrollTop)).toBe(0);
      await stream.getByText('Loading output…').waitFor({ state: 'detached' });
      const view = () => stream.evaluate(({ scrollTop, innerHTML }) => [scrollTop, innerHTML]);
      const before = await view();
      busy.stdout.set(taskIdOf('quiet', 7), 'hello from 7\nstill here\n');
      const hasRead = () => busy.agent.requests.findIndex(({ query }) => query.get('length') === '11');
      const roundsSince = () => busy.agent.requests.slice(hasRead()).filter(({ url }) => /noisy.*length/.test(url));
      await expect.poll(() => hasRead() >= 0 && roundsSince().length > 1).toBe(true);
      expect(await view()).toEqual(before);

      const first = await stream.locator('.entry').first().elementHandle();
      const workspace = await first!.boundingBox();
      await page.keyboard.press('Tab');
      await page.keyboard.press('Enter');
      await stream.locator('.entry').nth(399).waitFor();
      expect((await first!.boundingBox())!.y).toBeCloseTo(workspace!.y, -1);

      await page.keyboard.press('End');
      await page.getByRole('searchbox').fill('-noisy');
      await stream.getByText('still here').waitFor();
      expect(await stream.getByText('hello from').count()).toBe(199);
    });
  });

  it('more tabs than a browser has connections for are loaded, and the one that is shown is up to date', async () => {
    const tabs: Page[] = [];
    for (let i = 0; i < 8; i++) {
      const page = await visit('#/services/node-1%2Fmesos-master');
      tabs.push(page);
      await page.getByRole('region', { name: 'Log' }).getByText('INFO').first().waitFor();
      await setVisibility(page, 'hidden');
    }
    await deploy({ id: '/while-hidden', ...sleeper });
    await setVisibility(tabs[0]!, 'visible');
    await tabs[0]!.getByRole('link', { name: 'Apps' }).click();
    await tabs[0]!.getByRole('row', { name: /while-hidden .*running/ }).waitFor();
  });

  it('dismisses an error notice when the user leaves the page', async () => {
    await deploy({ id: '/refused', ...sleeper });
    const page = await visit('#/apps/%2Frefused');
    await page.route(/\/restart/, (route) => route.fulfill({ status: 403, json: { message: 'Not authorized' } }));
    await page.getByRole('button', { name: 'Restart', exact: true }).click();
    await seen(page, 'Not authorized');
    await page.getByRole('link', { name: 'Cluster', exact: true }).click();
    await page.getByText('Not authorized').waitFor({ state: 'detached' });
  });

  it('a filtered list is the same after a reload', async () => {
    await deploy({ id: '/filtered', ...sleeper, labels: { team: 'web' } });
    await deploy({ id: '/other', ...sleeper });
    const page = await visit('#/apps?state=running&search=team%3Dweb');
    await page.getByRole('row', { name: /filtered .*running/ }).waitFor();
    expect(await page.getByRole('table', { name: '1 app' }).count()).toBe(1);
    await page.getByRole('button', { name: /^running\s*1$/ }).waitFor();
    await page.getByRole('searchbox').fill('filtered');
    await page.waitForURL(/search=filtered/);
    await page.reload();
    await page.getByRole('table', { name: '1 app' }).waitFor();
    expect(await page.getByRole('searchbox').inputValue()).toBe('filtered');
    await page.getByRole('searchbox').press('Enter');
    await page.getByRole('heading', { name: 'filtered' }).waitFor();
  });

  it('the way back leads to the same place of a page, and links to its top', async () => {
    const page = await visit('#/nodes', (page) => page.setViewportSize({ width: 360, height: 300 }));
    await page.getByRole('button', { name: 'Kill' }).scrollIntoViewIfNeeded();
    const top = () => page.locator('main').evaluate(({ scrollTop }) => scrollTop);
    const before = await top();
    expect(before).toBeGreaterThan(100);
    await page.getByRole('link', { name: 'Deployments' }).click();
    await seen(page, 'Nothing is being changed.');
    await page.goBack();
    await expect.poll(top).toBe(before);
    await page.getByRole('link', { name: 'Deployments' }).click();
    await page.getByRole('link', { name: 'Cluster', exact: true }).click();
    await page.getByRole('listitem', { name: 'node-1' }).waitFor();
    expect(await top()).toBe(0);
  });

  it('on a phone, everything is within the window, and notices can be closed', async () => {
    const healthChecks = [{ protocol: 'HTTP', path: '/', intervalSeconds: 1, maxConsecutiveFailures: 0 }];
    await deploy({ ...sleeper, id: '/a-rather-long-name/of-an-app/on-a-small-screen', cmd: web(), healthChecks });
    const page = await visit('#/apps/%2Fa-rather-long-name%2Fof-an-app%2Fon-a-small-screen/tasks', (page) =>
      page.setViewportSize({ width: 360, height: 700 }),
    );
    const message = 'a-message-without-any-space-'.repeat(5);
    await page.route(/\/restart/, (route) => route.fulfill({ status: 403, json: { message } }));
    await page.getByRole('button', { name: 'More' }).click();
    await page.getByRole('button', { name: 'Restart', exact: true }).click();
    await seen(page, message);
    expect(await page.evaluate('document.documentElement.scrollWidth')).toBe(360);
    await page.getByRole('button', { name: 'Close' }).click();
    await page.getByText(message).waitFor({ state: 'detached' });
    const state = page.getByRole('cell', { name: 'running, healthy' });
    expect(await state.evaluate(({ scrollWidth, clientWidth }) => scrollWidth - clientWidth)).toBe(0);
    expect(await page.title()).toContain('on-a-small-screen');
  });

  it('lists pods on the Cluster page', async () => {
    const container = { name: 'a', resources: { cpus: 0.1, mem: 32 }, exec: { command: { shell: 'sleep 1000' } } };
    removeAfterTest(workspace, '/pair');
    await ask('POST', 'pods', { id: '/pair', containers: [container, { ...container, name: 'b' }] });
    const page = await visit('#/nodes', async (page) => {
      // A node only names its first few apps.
      await page.route(/\/v2\/apps\?/, (route) => route.fulfill({ json: { apps: [] } }));
    });
    await page.getByRole('link', { name: '/pair ×2' }).waitFor();
  });

  it('names the command for nodes that are containers', async () => {
    const node = { name: 'node-1', address: '172.17.0.2', control: true, services: [] };
    // Nothing listens there.
    const [port] = await freePorts(1);
    const agent = { component: 'mesos-agent' as const, address: `127.0.0.1:${port}`, engine: 'embedded' as const };
    const dead = { ...node, name: 'node-2', services: [{ ...agent, version: '1' }] };
    const settings = {
      name: 'demo',
      runtime: 'docker' as const,
      nodes: [node, dead],
      consoles: [],
      faults: 'By command only.',
    };
    onTestFinished(cleanUp);
    const { url: other } = await startConsole({ cluster: settings });
    await context.grantPermissions(['clipboard-read', 'clipboard-write'], { origin: other });
    const page = await newPage();
    await page.goto(`${other}/#/nodes`);
    await page.getByRole('listitem', { name: 'node-2' }).getByText('devcluster --cluster demo start node-2').waitFor();
    const first = page.getByRole('listitem', { name: 'node-1' });
    await first.getByRole('button', { name: 'Pause' }).click();
    await first.getByRole('button', { name: /^Copy/ }).click();
    await seen(page, 'Copied');
    expect(await page.evaluate('navigator.clipboard.readText()')).toBe('devcluster --cluster demo node pause node-1');
    // One node is down, and there is no Marathon.
    expect(await page.getByText('Kill a node').count()).toBe(0);
    await page.getByRole('link', { name: 'Activity' }).click();
    await seen(page, 'The console can’t show the history until Marathon is available.');
  });
});
