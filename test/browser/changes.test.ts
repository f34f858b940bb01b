// The buttons that change an app do what they show, and ask first where a change costs data or healthy tasks.

import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Browser, BrowserContext, Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { omitResponseFields } from '#protocols/marathon/app-fields';
import type { AppInfo, DeploymentInfo } from '#protocols/marathon/types';
import { removeAfterTest } from '../docker/cleanup.ts';
import { createHealthChecks } from '../integration/health-checks.ts';
import { createWorkspace, type Workspace } from '../integration/workspace.ts';
import { barriers, expectTextToAppear, newContext, noBrowser, startBrowser, writeDefinition } from './browser.ts';

const resources = { cpus: 0.1, mem: 32 };
const sleeper = { ...resources, cmd: 'exec sleep 1000' };
const checked = { ...resources, cmd: 'touch up; exec sleep 1000', healthChecks: createHealthChecks('test -e up') };
const container = { type: 'MESOS', volumes: [{ containerPath: 'data', mode: 'RW', persistent: { size: 5 } }] };

describe.skipIf(noBrowser)('changes in the console', () => {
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

  async function visit(route: string): Promise<Page> {
    const page = await context.newPage();
    onTestFinished(() => page.close());
    await page.goto(`${url}/#/${route}`);
    return page;
  }

  const read = async <T>(path: string) => (await (await fetch(`${marathon}/v2/${path}`)).json()) as T;
  const readApp = async (name: string) => (await read<{ app?: AppInfo }>(`apps/${name}`)).app;
  const isDeploying = async (name: string) =>
    (await read<DeploymentInfo[]>('deployments')).some(({ affectedApps }) => affectedApps.includes(`/${name}`));

  async function put(path: string, definition: object): Promise<void> {
    const request = {
      method: 'PUT',
      headers: { 'Content-Type': 'application/json' },
      body: JSON.stringify(definition),
    };
    const response = await fetch(`${marathon}/v2/${path}?force=true`, request);
    expect(response.ok, await response.text()).toBe(true);
  }

  /** Creates an app that is removed after the test, and waits until it runs. */
  async function deploy(name: string, definition: object): Promise<void> {
    await put(`apps/${name}`, definition);
    removeAfterTest(workspace, `/${name}`);
    await expect.poll(() => isDeploying(name)).toBe(false);
  }

  /** Adds a label in the editor, and leaves the rest of the text as it is. */
  async function saveLabel(page: Page): Promise<void> {
    await page.getByRole('textbox', { name: 'Definition of the' }).click();
    await page.keyboard.press('ControlOrMeta+Home');
    await page.keyboard.press('End');
    await page.keyboard.insertText('"labels": {"team": "web"},');
    await page.getByRole('button', { name: 'Save and deploy' }).click();
    await page.waitForURL((to) => !to.hash.endsWith('/definition'));
  }

  const click = (page: Page, name: string) => page.getByRole('button', { name, exact: true }).click();
  const confirm = (page: Page, name: string) => page.getByRole('dialog').getByRole('button', { name }).click();
  const clickInDeployment = (page: Page, id: string, name: string) =>
    page
      .getByRole('region', { name: `Deployment of ${id}` })
      .getByRole('button', { name })
      .click();

  it('refuses another id, and takes the draft to New', async () => {
    await deploy('web', { ...sleeper, instances: 0 });
    const before = await readApp('web');
    const page = await visit('apps/%2Fweb/definition');
    await writeDefinition(page, { id: '/web-copy', ...sleeper, instances: 0, env: { MODE: 'copy' } });
    await click(page, 'Save and deploy');
    await page.getByRole('alert').getByText('The id of /web can’t be changed').waitFor();
    await page.getByRole('link', { name: 'Create /web-copy as a new app' }).click();
    await click(page, 'Create');
    await page.getByRole('heading', { name: 'web-copy' }).waitFor();
    expect(await readApp('web-copy')).toMatchObject({ env: { MODE: 'copy' } });
    expect(await readApp('web')).toEqual(before);
  });

  it('changes only what was edited in an app', async () => {
    await deploy('worker', { ...sleeper, instances: 0, portDefinitions: [], acceptedResourceRoles: ['*'] });
    const before = omitResponseFields((await readApp('worker'))!);
    await saveLabel(await visit('apps/%2Fworker/definition'));
    expect(omitResponseFields((await readApp('worker'))!)).toEqual({ ...before, labels: { team: 'web' } });
  });

  it('changes only what was edited in a pod', async () => {
    const containers = [{ name: 'main', resources, exec: { command: { shell: sleeper.cmd } } }];
    await put('pods/pod', {
      id: '/pod',
      containers,
      networks: [{ mode: 'host' }],
      scaling: { kind: 'fixed', instances: 0 },
    });
    const before = await read<object>('pods/pod');
    await saveLabel(await visit('apps/%2Fpod/definition'));
    expect(await read('pods/pod')).toEqual({ ...before, labels: { team: 'web' }, version: expect.any(String) });
  });

  it('gives the edit that a new app with a volume needs', async () => {
    const page = await visit('new');
    await writeDefinition(page, { id: '/store/db', ...sleeper, container });
    await click(page, 'Create');
    await page.getByRole('alert').getByText('add "role": "store"').waitFor();
    await writeDefinition(page, { id: '/db', role: 'store', ...sleeper, container });
    await click(page, 'Create');
    await page.getByRole('alert').getByText('"id": "/store/db", "role": "store"').waitFor();
  });

  it('asks as Remove does before Undo removes a new app', async () => {
    await put('apps/data/db', { ...checked, cmd: sleeper.cmd, role: 'data', container });
    const page = await visit('deployments');
    await clickInDeployment(page, '/data/db', 'Undo');
    await page.getByRole('dialog').getByText('Removing /data/db moves its data to the trash;').waitFor();
    await confirm(page, 'Cancel');
    expect(await isDeploying('data/db')).toBe(true);
    await clickInDeployment(page, '/data/db', 'Undo');
    await confirm(page, 'Remove');
    await expect.poll(() => readApp('data/db')).toBeUndefined();
  });

  it('lets Undo pass over a version that has failed, and keeps the history in order', async () => {
    await deploy('twice', checked);
    const page = await visit('deployments');
    for (const code of [3, 4]) {
      await put('apps/twice', { cmd: `exit ${code}`, instances: 2 });
      await page.getByText(`exited with ${code}`).first().waitFor();
    }
    const failed = (await readApp('twice'))!;
    await clickInDeployment(page, '/twice', 'Undo');
    const dialog = page.getByRole('dialog');
    await dialog.getByText(`cmd: "exit 4" → "${checked.cmd}"`).waitFor();
    await dialog.getByText('This skips 1 version that failed.').waitFor();
    expect(await barriers(page)).toEqual([]);
    await confirm(page, 'Undo');
    await expect.poll(() => readApp('twice')).toMatchObject({ cmd: checked.cmd, instances: 1, deployments: [] });
    expect((await readApp('twice'))!.version > failed.version).toBe(true);
  });

  it('lets Undo restore a group, and remove the app that it has added', async () => {
    const toGroup = (...apps: object[]) => ({ id: '/mixed', apps });
    await put('groups/mixed', toGroup({ id: 'web', ...checked }));
    await expect.poll(() => isDeploying('mixed/web')).toBe(false);
    const sick = { ...checked, cmd: sleeper.cmd };
    await put('groups/mixed', toGroup({ id: 'new', ...sick }, { id: 'web', ...sick }));
    const page = await visit('deployments');
    await clickInDeployment(page, '/mixed/new, /mixed/web', 'Undo');
    await confirm(page, 'Undo');
    await expect.poll(() => readApp('mixed/web')).toMatchObject({ cmd: checked.cmd, deployments: [] });
    expect(await readApp('mixed/new')).toBeUndefined();
  });

  it.each(['Undo', 'Stop'])('lets %s end a restart without wiping its tasks', async (button) => {
    const name = `restarted-${button.toLowerCase()}`;
    const gate = join(workspace.folder, name);
    await deploy(name, { ...checked, cmd: `test -e '${gate}' || touch up; exec sleep 1000` });
    await writeFile(gate, '');
    await fetch(`${marathon}/v2/apps/${name}/restart`, { method: 'POST' });
    await expect.poll(async () => (await readApp(name))?.tasksRunning).toBe(2);
    const page = await visit('deployments');
    const changes: string[] = [];
    page.on('request', (request) => request.method() === 'GET' || changes.push(`${request.method()} ${request.url()}`));
    await clickInDeployment(page, `/${name}`, button);
    if (button === 'Undo') await confirm(page, button);
    await expect.poll(() => isDeploying(name)).toBe(false);
    expect(changes).toEqual([expect.stringMatching(/^DELETE .*\/deployments\/[\w-]+\?force=true$/)]);
  });

  it('lets Roll back pass over a scaling, and keep its number of instances', async () => {
    await deploy('scaled', checked);
    for (const fields of [{ env: { WORD: 'wrong' } }, { instances: 2 }]) {
      await put('apps/scaled', fields);
      await expect.poll(() => isDeploying('scaled')).toBe(false);
    }
    const page = await visit('apps/scaled');
    await page.getByRole('button', { name: 'Roll back', exact: true, disabled: false }).click();
    await confirm(page, 'Roll back');
    await expect.poll(async () => (await readApp('scaled'))?.env?.WORD).toBeUndefined();
    expect((await readApp('scaled'))?.instances).toBe(2);
  });

  it('warns before Stop leaves instances behind that have no room', async () => {
    await deploy('large', checked);
    await put('apps/large', { cpus: 100 });
    const page = await visit('deployments');
    await clickInDeployment(page, '/large', 'Stop');
    await page.getByRole('dialog').getByText('/large: healthy tasks may stop').waitFor();
    expect(await isDeploying('large')).toBe(true);
    await confirm(page, 'Stop');
    await expect.poll(() => isDeploying('large')).toBe(false);
  });

  it('gives the same warning in the list, on the app’s page and in the editor', async () => {
    await deploy('risky', sleeper);
    await put('apps/risky', { cpus: 100 });
    const { version } = (await readApp('risky'))!;
    const page = await visit('apps');
    const expectWarning = async (button: string) => {
      await click(page, button);
      await page.getByRole('dialog').getByText('/risky: healthy tasks may stop, as this replaces').waitFor();
      await confirm(page, 'Cancel');
    };
    await expectWarning('Restart /risky');
    await page.goto(`${url}/#/apps/%2Frisky/definition`);
    await expectWarning('Restart');
    await writeDefinition(page, { id: '/risky', ...sleeper });
    await expectWarning('Save and deploy');
    await click(page, 'Undo changes');
    expect(await readApp('risky')).toMatchObject({ version });
  });

  it.for([
    { route: 'apps', button: 'Restart /safe', notice: '/safe is being restarted' },
    { route: 'deployments', button: 'Stop', notice: '/safe: the deployment was stopped' },
  ])('asks nothing before $button in a crashing upgrade with checks, and keeps the healthy task', async (each) => {
    await deploy('safe', checked);
    const [healthy] = (await readApp('safe'))!.tasks!;
    await put('apps/safe', { cmd: 'exit 3', backoffSeconds: 300 });
    const page = await visit(each.route);
    await page.getByText('exited with 3').first().waitFor();
    await expectTextToAppear(page, each.notice, () => click(page, each.button));
    expect((await readApp('safe'))!.tasks).toContainEqual(
      expect.objectContaining({ id: healthy!.id, state: 'TASK_RUNNING' }),
    );
  });

  it('asks before a huge scaling, and says that it is too large where no dialog covers that', async () => {
    await deploy('many', { ...sleeper, instances: 0 });
    const page = await visit('apps/%2Fmany');
    await click(page, 'Scale');
    await page.getByRole('spinbutton').fill('99999999999');
    await confirm(page, 'Scale');
    const question = page.getByRole('dialog').filter({ hasText: '99,999,999,999 more instances' });
    await question.getByRole('button', { name: 'Scale' }).click();
    await page.getByText('/instances: 99999999999 is too large').waitFor();
    await expect.poll(() => page.getByRole('dialog').count()).toBe(0);
  });

  it('names the apps that depend on a removed one', async () => {
    await deploy('shop/queue', { ...sleeper, instances: 0 });
    await deploy('shop/api', { ...sleeper, instances: 0, dependencies: ['/shop/queue'] });
    const page = await visit('apps/%2Fshop%2Fqueue');
    await click(page, 'Remove');
    await page.getByRole('dialog').getByText('/shop/api depends on /shop/queue.').waitFor();
  });
});
