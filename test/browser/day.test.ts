import type { Browser, Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it, onTestFailed } from 'vitest';
import { followHint } from '../integration/follow-hint.ts';
import { createWorkspace, type Workspace } from '../integration/workspace.ts';
import { interceptForIde, signalAndWait } from '../support/interception.ts';
import {
  barriers,
  expectTextToAppear,
  keepPicture,
  newContext,
  noBrowser,
  startBrowser,
  streamOf,
  writeDefinition,
} from './browser.ts';

const checkout = {
  id: '/shop/checkout',
  // What programs write may look like a part of the page.
  cmd: '[ -n "$DATABASE_URL" ] || { echo "<b>DATABASE_URL</b> is not set" >&2; exit 3; }; echo "using $DATABASE_URL" | tee note.txt; exec sleep 1000',
  cpus: 0.1,
  mem: 32,
};

describe.skipIf(noBrowser)('a day with the console', () => {
  let workspace: Workspace;
  let browser: Browser;
  let page: Page;
  let currentStep: string;
  const complaints: string[] = [];

  beforeAll(async () => {
    workspace = await createWorkspace();
    [browser] = await Promise.all([startBrowser(), workspace.run('up', '--no-samples', '--json').json()]);
    const { endpoints } = await workspace.run('status', '--json').json<{ endpoints: { marathon: string } }>();
    const headers = { 'Content-Type': 'application/json' };
    const made = await fetch(`${endpoints.marathon}/v2/apps`, {
      method: 'POST',
      headers,
      body: JSON.stringify(checkout),
    });
    expect(made.status, await made.text()).toBe(201);
    page = await (await newContext(browser)).newPage();
    page.on('pageerror', (error) => complaints.push(String(error)));
    page.on('console', (message) => {
      if (message.text().includes('Content Security Policy')) complaints.push(message.text());
    });
  });
  afterAll(async () => {
    await browser?.close();
    await workspace?.close();
  });

  /** Runs a step of the day, and checks the accessibility of the page on which it ends. */
  async function step(title: string, act: () => Promise<void>): Promise<void> {
    currentStep = title;
    await act();
    expect(await barriers(page)).toEqual([]);
  }

  it('leads from a broken app to a lost quorum and back, without errors on the page', async () => {
    onTestFailed(async () =>
      console.log(`the page in the step “${currentStep}”: ${await keepPicture(page, currentStep)}`),
    );

    await step('the first page shows which app is broken, and why', async () => {
      const { url } = await workspace.run('open', '--json').json<{ url: string }>();
      await page.goto(url);
      await page.getByRole('heading', { name: 'One app needs attention' }).waitFor();
      const reason = page.getByRole('listitem').filter({ hasText: '/shop/checkout' });
      await expect.poll(() => reason.textContent()).toMatch(/Exited with 3: <b>DATABASE_URL<\/b> is not set/);
      await page.setViewportSize({ width: 400, height: 800 });
      expect(await page.evaluate('document.documentElement.scrollWidth'), 'nothing is beside the window').toBe(400);
      await page.setViewportSize({ width: 1100, height: 800 });
    });

    await step('one click leads to the output of the app', async () => {
      await page.getByRole('row').getByRole('link', { name: 'Logs of /shop/checkout' }).click();
      await streamOf(page).locator('.stderr').getByText('<b>DATABASE_URL</b> is not set').first().waitFor();
    });

    await step('mistakes in the definition are marked at their positions, with the words of `deploy`', async () => {
      await page.getByRole('link', { name: 'Edit the definition' }).click();
      await write({ ...checkout, cpus: '500m', memory: 64 });
      const question = page.getByRole('alert').filter({ hasText: 'Marathon would ignore a part of this' });
      await question.getByText('did you mean mem?').waitFor();
      await question.getByRole('button', { name: 'Save and deploy all the same' }).click();
      const refusal = page.getByRole('alert').filter({ hasText: 'The definition isn’t valid' });
      await refusal.getByText('a number is expected, not "500m": write 0.5 without quotes').waitFor();
      await page.locator('.cm-lintRange-error', { hasText: '500m' }).waitFor();
      await page.locator('.cm-lintRange-warning', { hasText: '64' }).waitFor();
    });

    await step('an unsaved definition is still there after visiting another page', async () => {
      await page.getByRole('link', { name: 'Tasks', exact: true }).click();
      await page.getByRole('link', { name: 'Definition', exact: true }).click();
      await page.getByText('Draft, not saved').waitFor();
      await page.getByRole('textbox', { name: 'Definition of the app' }).getByText('500m').waitFor();
    });

    await step('the corrected definition is deployed', async () => {
      await write({ ...checkout, env: { DATABASE_URL: 'postgres://db' } });
      await page.getByRole('heading', { name: 'shop / checkout' }).waitFor();
      await page.getByText('1 of 1 run').waitFor();
      await streamOf(page).getByText('using postgres://db').waitFor();
    });

    await step('the app is scaled', async () => {
      await page.getByRole('button', { name: 'Scale' }).click();
      await page.getByRole('spinbutton', { name: 'Instances' }).fill('3');
      await page.getByRole('dialog').getByRole('button', { name: 'Scale' }).click();
      await page.getByText('3 of 3 run').waitFor();
      await page.getByRole('link', { name: 'Tasks', exact: true }).click();
      await expect.poll(() => page.getByRole('row', { name: /running/ }).count()).toBe(3);
    });

    await step('a file of a task is shown', async () => {
      await page.getByRole('link', { name: 'Files' }).click();
      await page.getByRole('button', { name: 'note.txt' }).click();
      await page.getByRole('region', { name: 'note.txt' }).getByText('using postgres://db').waitFor();
    });

    await step('a shell is opened in a task', async () => {
      await page.getByRole('link', { name: 'Shell' }).click();
      await page.locator('.xterm-rows').getByText(/[#$]/).first().waitFor();
      await page.keyboard.type('cat note.txt\n');
      await page.locator('.xterm-rows').getByText('using postgres://db').waitFor();
    });

    await step('an earlier version can be compared and restored', async () => {
      await page.getByRole('link', { name: 'Versions' }).click();
      await page.getByRole('list', { name: 'Versions' }).getByRole('button').last().click();
      await page.getByRole('button', { name: 'Restore' }).waitFor();
      await page.locator('.cm-changedText, .cm-deletedChunk, .cm-changedLine').first().waitFor();
    });

    await step('the tab of requests needs no load balancer', async () => {
      await page.getByRole('link', { name: 'Requests' }).click();
      await page.getByText(/\d+ requests? in the last/).waitFor();
    });

    let localAddress: string;

    await step('an intercepted app says at which port it runs, until the command is killed', async () => {
      const badge = page.getByText('intercepted', { exact: true });
      const note = page.locator('dl', { hasText: 'Runs on your machine' });
      const { command, variables } = await interceptForIde(workspace, '/shop/checkout', '--yes');
      localAddress = `localhost:${variables.PORT0}`;
      try {
        await badge.waitFor();
        await expect.poll(() => note.allTextContents()).toEqual([expect.stringContaining(localAddress)]);
        expect(await barriers(page)).toEqual([]);
      } finally {
        await signalAndWait(command, 'SIGKILL');
      }
      await badge.waitFor({ state: 'detached' });
      await note.waitFor({ state: 'detached' });
    });

    await step('Activity shows when the interception began and ended, and `events` leaves it out', async () => {
      await page.getByRole('link', { name: 'Activity' }).click();
      await expect
        .poll(() => page.getByText(/^interception/).allTextContents())
        .toEqual([`interception began, at ${localAddress}`, 'interception ended']);
      const { stdout } = await workspace.run('events', '--since', '1h', '--json');
      expect(stdout).toContain('"deployment"');
      expect(stdout).not.toContain('interception');
    });

    for (const [name, seen] of [
      ['Deployments', '/shop/checkout'],
      ['Internals', 'marathon'],
      ['ZooKeeper', 'json.info_'],
      ['DNS names', 'checkout.shop.marathon.mesos.'],
      ['Events', 'status_update_event'],
      ['Services', 'INFO'],
    ] as const)
      await step(`${name} is readable in dark mode`, async () => {
        await page.emulateMedia({ colorScheme: 'dark' });
        await page
          .getByRole('link', { name, exact: name !== 'Deployments' })
          .first()
          .click();
        if (name === 'ZooKeeper') await page.getByRole('link', { name: 'mesos' }).click();
        await page.getByRole('main').getByText(seen).first().waitFor();
      });

    await step(
      'when the node that serves the page is killed, the page moves to another one, unless there is a draft',
      async () => {
        const before = new URL(page.url()).hostname;
        await page.getByRole('link', { name: 'Apps' }).click();
        await page.getByRole('link', { name: 'checkout', exact: true }).click();
        await page.getByRole('link', { name: 'Definition', exact: true }).click();
        await page.getByRole('textbox', { name: 'Definition of the app' }).click();
        await page.keyboard.type(' ');
        await page.getByRole('link', { name: 'Cluster', exact: true }).click();
        const node = page.getByRole('listitem').filter({ hasText: before });
        const name = await node.getAttribute('aria-label');
        await node.getByRole('button', { name: 'Kill' }).click();
        await page.getByRole('dialog').getByRole('button', { name: 'Kill' }).click();
        await page.getByText(`${name}, which serves this page, doesn’t answer.`).waitFor();
        await page.getByText('stays here until it answers').waitFor();
        await page.goBack();
        await page.getByRole('button', { name: 'Undo changes' }).click();
        // On a busy machine the page may begin its move twice, which `waitForURL` takes for a failure.
        await expect.poll(() => new URL(page.url()).hostname).not.toBe(before);
        await expect.poll(() => page.url()).toMatch(/\/definition$/);
        await page.getByRole('link', { name: 'Cluster', exact: true }).click();
        await page.getByRole('region', { name: 'What happened' }).getByText(`${name} has failed`).waitFor();
        await page.getByRole('listitem', { name: name! }).getByText('failed').waitFor();
        await page.getByRole('link', { name: 'Apps' }).click();
        await page.getByRole('row', { name: /checkout .*running 3 of 3/ }).waitFor();
      },
    );

    await step('without a quorum, a console that is opened says why it shows no apps', async () => {
      const { hostname } = new URL(page.url());
      await page.getByRole('link', { name: 'Cluster', exact: true }).click();
      const nodes = page.getByRole('listitem', { name: /^node-/ }).filter({ hasNotText: hostname });
      const other = nodes.filter({ has: page.getByRole('button', { name: 'Kill' }), hasNotText: 'failed' });
      await workspace.run('node', 'kill', (await other.getAttribute('aria-label'))!, '--json').json();
      await page.getByRole('region', { name: 'Outage' }).getByText('quorum').waitFor();
      await page.getByRole('link', { name: 'Apps' }).click();
      await page.getByText('No Marathon leads').waitFor();
      await page.reload();
      await page.getByText('The console can’t show the apps until Marathon is available.').waitFor();
    });

    await step('every page says which nodes are down, and how to bring them back', async () => {
      const bar = page.getByRole('region', { name: 'Outage' });
      for (const route of ['apps', 'deployments', 'frameworks', 'nodes']) {
        await page.goto(`${new URL(page.url()).origin}/#/${route}`);
        await bar.getByText(/2 of 3 nodes are down.*no quorum/).waitFor();
      }
      expect((await followHint(workspace, `\`${await bar.locator('code').textContent()}\``)).code).toBe(0);
      await bar.waitFor({ state: 'detached' });
    });

    await step(
      'when the node that serves the page is cut off, the page says so, and moves to another one',
      async () => {
        const { hostname } = new URL(page.url());
        const name = (await page.getByRole('listitem').filter({ hasText: hostname }).getAttribute('aria-label'))!;
        await expectTextToAppear(page, `${name}, which serves this page, is cut off from the others.`, () =>
          workspace.run('node', 'partition', name, '--json').json(),
        );
        await expect.poll(() => new URL(page.url()).hostname).not.toBe(hostname);
        await page.getByRole('region', { name: 'What happened' }).getByText(`${name} is cut off`).waitFor();
      },
    );

    expect(complaints).toEqual([]);
  });

  async function write(definition: object): Promise<void> {
    await writeDefinition(page, definition);
    await page.getByRole('button', { name: 'Save and deploy' }).click();
  }
});
