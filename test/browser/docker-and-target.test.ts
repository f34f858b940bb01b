// The console of nodes in Docker, and the console that `open --target` runs for the Marathon of the same cluster.

import { once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Browser, BrowserContext, Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import type { AppInfo } from '#protocols/marathon/types';
import { createDockerWorkspace, type DockerWorkspace } from '../docker/cluster.ts';
import { engineAnswers } from '../docker/test-engine.ts';
import { skipped } from '../support/skipped.ts';
import { newContext, noBrowser, startBrowser, streamOf, writeDefinition } from './browser.ts';

const none = noBrowser || skipped(await engineAnswers(), 'the console of nodes in Docker', 'no Docker engine answers');

const writer = { cpus: 0.1, mem: 32, cmd: 'echo row >> data/rows; echo "has written"; exec sleep 1000' };
const container = { type: 'MESOS', volumes: [{ containerPath: 'data', mode: 'RW', persistent: { size: 5 } }] };

describe.skipIf(none)('the console', () => {
  let workspace: DockerWorkspace;
  let browser: Browser;
  let context: BrowserContext;
  let marathon: string;

  beforeAll(async () => {
    workspace = await createDockerWorkspace();
    await workspace.run('up', '--nodes', '1', '--no-samples', '--json').json();
    ({ marathon } = (await workspace.run('status', '--json').json<{ endpoints: { marathon: string } }>()).endpoints);
    browser = await startBrowser();
    context = await newContext(browser);
  });
  afterAll(async () => {
    await browser?.close();
    await workspace?.close();
  });

  async function deployAndVisit(url: string, id: string): Promise<Page> {
    await writeFile(join(workspace.folder, 'app.json'), JSON.stringify({ id, role: 'data', ...writer, container }));
    await workspace.run('deploy', 'app.json', '--json').json();
    const page = await context.newPage();
    onTestFinished(() => page.close());
    await page.goto(`${url}/#/apps/${encodeURIComponent(id)}`);
    return page;
  }

  async function openTarget(): Promise<string> {
    const { child, ended } = workspace.spawn('open', '--target', marathon);
    onTestFinished(async () => {
      child.kill('SIGINT');
      await ended;
    });
    return String((await once(child.stdout!, 'data'))[0]).trim();
  }

  const readApp = async (id: string) =>
    ((await (await fetch(`${marathon}/v2/apps${id}`)).json()) as { app?: AppInfo }).app;
  const click = (page: Page, name: string) => page.getByRole('button', { name, exact: true }).click();
  const confirm = (page: Page, name: string) => page.getByRole('dialog').getByRole('button', { name }).click();

  it('of nodes in Docker restarts an app at once, and removes it with the command that brings its data back', async () => {
    const { url } = await workspace.run('open', '--json').json<{ url: string }>();
    const page = await deployAndVisit(url, '/data/own');
    await streamOf(page).getByText('has written').waitFor();
    await click(page, 'Restart');
    await streamOf(page).getByText('has written').nth(1).waitFor();

    await click(page, 'Remove');
    const note = page.getByRole('dialog').getByText('Removing /data/own moves its data to the trash;');
    const [, ...command] = (await note.locator('code').first().innerText()).split(' ');
    await confirm(page, 'Remove');
    await page.getByRole('heading', { name: 'Apps', exact: true }).waitFor();
    await workspace.run(...command, '--json').json();
    expect((await workspace.spawn('exec', '/data/own', '--', 'cat', 'data/rows')).stdout).toBe('row\n'.repeat(3));
  });

  it('of a target asks before each change, and says that Remove deletes the data', async () => {
    const url = await openTarget();
    const page = await deployAndVisit(url, '/data/shared');
    const { version } = (await readApp('/data/shared'))!;
    const expectQuestion = async (button: string, answer = 'Cancel') => {
      await click(page, button);
      await page.getByRole('dialog').getByText(`This changes the target ${marathon}`).waitFor();
      await confirm(page, answer);
      await page.getByRole('dialog').waitFor({ state: 'detached' });
    };
    for (const button of ['Restart', 'Stop', 'Scale']) await expectQuestion(button);
    await page.getByRole('link', { name: 'Definition', exact: true }).click();
    await writeDefinition(page, { id: '/data/shared', role: 'data', ...writer, container, env: { MODE: 'new' } });
    await expectQuestion('Save and deploy');
    await click(page, 'Undo changes');
    await page.goto(`${url}/#/apps`);
    await expectQuestion('Restart /data/shared');
    await page.goto(`${url}/#/new`);
    await expectQuestion('Create');
    expect(await readApp('/data/shared')).toMatchObject({ version });
    expect(await readApp('/my-app')).toBeUndefined();

    await page.goto(`${url}/#/apps/%2Fdata%2Fshared`);
    await expectQuestion('Stop', 'Stop');
    expect(await readApp('/data/shared')).toMatchObject({ instances: 0 });
    await expectQuestion('Start');
    await click(page, 'Remove');
    const loss = "Removing /data/shared deletes its data, which can't be restored: targets have no trash.";
    await page.getByRole('dialog').getByText(loss).waitFor();
    await confirm(page, 'Remove');
    await expect.poll(() => readApp('/data/shared')).toBeUndefined();
  });
});
