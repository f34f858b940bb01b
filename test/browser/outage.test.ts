import { expect } from 'vitest';
import { httpJson } from '#support/http/client';
import { it } from '../integration/fixture.ts';
import { expectTextToAppear, newContext, noBrowser, startBrowser } from './browser.ts';

const sleeper = { cmd: 'exec sleep 1000', cpus: 0.1, mem: 32 };
const web = {
  ...sleeper,
  cmd: `exec node -e "require('http').createServer((q, s) => s.end()).listen(process.env.PORT0, process.env.HOST)"`,
  healthChecks: [{ protocol: 'HTTP', path: '/', intervalSeconds: 1 }],
};

it.skipIf(noBrowser)(
  'the console names a dead node as the reason for what its apps lack, and stays when all nodes are gone',
  async ({ workspace, onTestFinished }) => {
    const { endpoints } = await workspace
      .run('up', '--no-samples', '--json')
      .json<{ endpoints: { marathon: string } }>();
    const { url } = await workspace.run('open', '--json').json<{ url: string }>();
    const browser = await startBrowser();
    onTestFinished(() => browser.close());
    const context = await newContext(browser);
    const [page, list] = [await context.newPage(), await context.newPage()];
    const createApp = async (app: object, nodes: string, constraints: string[][] = []) => {
      const json = { ...app, constraints: [['node', 'LIKE', nodes], ...constraints] };
      expect((await httpJson(`${endpoints.marathon}/v2/apps`, { method: 'POST', json })).status).toBe(201);
    };

    await createApp({ ...web, id: '/moved' }, 'node-[23]');
    await page.goto(`${url}/#/apps/%2Fmoved/tasks`);
    await page.getByText('1 of 1 healthy').first().waitFor();
    const [node] = /node-\d/.exec((await page.getByRole('row', { name: /healthy/ }).textContent())!)!;
    await createApp({ ...sleeper, id: '/unchecked' }, node);
    // The second instance gets no node, so the app keeps its problem when the page loses the cluster.
    await createApp({ ...sleeper, id: '/half', instances: 2 }, 'node-1', [['hostname', 'UNIQUE']]);
    await list.goto(`${url}/#/apps?search=unchecked`);
    await list.getByRole('row', { name: new RegExp(`unchecked .*running 1 of 1 .* ${node}`) }).waitFor();
    await list.getByText('running on 3 nodes').waitFor();

    // The list has to show the loss before Marathon reports it.
    await list.route(/\/marathon\//, (route) => route.abort());
    await expectTextToAppear(page, 'to be rescheduled', () => workspace.run('node', 'kill', node, '--json').json());
    await list
      .getByRole('row', { name: new RegExp(`unchecked .*checking \\? of 1 .* rescheduled: ${node} is unreachable`) })
      .waitFor();
    await list.getByText('running on 2 of 3 nodes').waitFor();
    await list.getByRole('region', { name: 'Outage' }).getByText(`1 of 3 nodes is down: ${node}`).waitFor();
    await list.getByRole('link', { name: 'Cluster', exact: true }).click();
    await list.getByRole('listitem', { name: node }).getByText('0 tasks').waitFor();
    const otherNode = node === 'node-2' ? 'node-3' : 'node-2';
    await page.getByRole('row', { name: new RegExp(`running, healthy ${otherNode}`) }).waitFor();
    await page.goto(`${url}/#/apps/%2Funchecked`);
    await page.getByRole('list', { name: 'Nodes that can’t take it' }).getByText(`${node} doesn’t answer`).waitFor();

    await list.goto(`${url}/#/apps/%2Fhalf/tasks`);
    await list.unrouteAll();
    await list.locator('header .condition.waiting').waitFor();
    await list.getByRole('link', { name: 'Resources' }).click();
    await list.getByRole('img', { name: /^Memory/ }).waitFor();
    await list.getByRole('row', { name: /running node-1/ }).waitFor();

    await page.getByRole('link', { name: 'Apps' }).click();
    await workspace.run('stop');
    await list.getByRole('row', { name: /checking node-1/ }).waitFor();
    await list.getByText('Waiting for figures').waitFor();
    await page.getByText('The cluster doesn’t answer').first().waitFor();
    await page.getByRole('link', { name: 'moved' }).first().click();
    await page.getByRole('heading', { name: 'moved' }).waitFor();
    await page.getByRole('link', { name: 'Tasks', exact: true }).click();
    await page.getByRole('row', { name: /checking node-\d/ }).waitFor();
  },
);

it.skipIf(noBrowser)(
  'the console heals its own partitioned node when no other console has a quorum',
  async ({ workspace, onTestFinished }) => {
    await workspace.run('up', '--no-samples', '--json').json();
    const { url } = await workspace.run('open', '--json').json<{ url: string }>();
    const browser = await startBrowser();
    onTestFinished(() => browser.close());
    const page = await (await newContext(browser)).newPage();
    const findServingNode = () => page.getByRole('listitem').filter({ hasText: new URL(page.url()).hostname });
    await page.goto(`${url}/#/nodes`);
    const killed = (await findServingNode().getAttribute('aria-label'))!;

    // The next console's events are held back, so that the page only has the state that it has brought along.
    const { origin } = new URL(page.url());
    let release = () => {};
    const released = new Promise<void>((resolve) => (release = resolve));
    await page.route(
      (to) => to.origin !== origin && to.pathname === '/api/events',
      (route) => released.then(() => route.continue()),
    );
    await workspace.run('node', 'kill', killed, '--json').json();
    await expect.poll(() => new URL(page.url()).origin).not.toBe(origin);
    await page.getByRole('listitem', { name: killed }).getByText('checking').waitFor();
    expect(await page.locator('.node .good').count()).toBe(0);
    release();

    const node = findServingNode();
    const name = (await node.getAttribute('aria-label'))!;
    const bar = page.getByRole('region', { name: 'Outage' });
    await node.getByRole('button', { name: 'Partition' }).click();
    await bar.getByText(/2 of 3 nodes are down.*no quorum/).waitFor();
    await page.getByText('The page tries again by itself.').waitFor();

    await page.goto(page.url().replace('#/nodes', '#/agents'));
    for (const row of [`${killed} failed`, `${name} partitioned`, /node-\d checking/])
      await page.getByRole('row', { name: row }).waitFor();

    await page.goBack();
    await node.getByRole('button', { name: 'Heal' }).click();
    await bar.getByText('1 of 3 nodes is down').waitFor();
  },
);
