// An answer covers only the plan that its question has shown. A real cluster stands in for a team's Marathon.
import { once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import { createServer, request as sendRequest } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { createMarathonClient, type MarathonClient } from '../../src/clients/marathon.ts';
import { skipped } from '../support/skipped.ts';
import { noTerminal, openTerminal } from '../support/terminal.ts';
import { bin, createWorkspace, type Workspace } from './workspace.ts';

let workspace: Workspace;
let marathonUrl: string;
let marathon: MarathonClient;

const defineApp = (id: string) => ({ id, cmd: 'sleep 1000', instances: 0 });

async function addAsColleague(id: string, env: Record<string, string> = {}): Promise<void> {
  await marathon.putApp({ ...defineApp(id), env });
  await expect.poll(marathon.deployments).toEqual([]);
}

const listApps = async (group: string) =>
  (await marathon.apps()).flatMap(({ id }) => (id.startsWith(`/${group}/`) ? id : [])).sort();

const writeGroup = (group: string, ...members: string[]) =>
  writeFile(join(workspace.folder, `${group}.json`), JSON.stringify({ id: group, apps: members.map(defineApp) }));

/** Makes the cluster the default target, and types a command. @param beforeChange runs before each PUT is passed on */
async function typeForTarget(line: string, beforeChange = async () => {}, host = '0.0.0.0') {
  const gate = createServer(async (request, response) => {
    if (request.method === 'PUT') await beforeChange();
    const headers = { ...request.headers, host: new URL(marathonUrl).host };
    const forwarded = sendRequest(marathonUrl + request.url, { method: request.method, headers }, (result) =>
      result.pipe(response.writeHead(result.statusCode!, result.headers)),
    );
    response.on('close', () => forwarded.destroy());
    request.pipe(forwarded.on('error', () => response.destroy()));
  });
  await once(gate.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void gate.close().closeAllConnections());
  const env = { XDG_CONFIG_HOME: workspace.folder };
  // The default host leads to this machine, but doesn't count as its own.
  const url = `http://${host}:${(gate.address() as AddressInfo).port}`;
  await workspace.with({ env }).run('target', 'add', 'shared', url, '--json').json();
  await workspace.with({ env }).run('target', 'use', 'shared', '--json').json();
  const options = { cwd: workspace.folder, env: { ...workspace.environment, ...env }, columns: 250 };
  const terminal = openTerminal([process.execPath, bin, ...line.split(' ')], options);
  onTestFinished(terminal.kill);
  return terminal;
}

describe.skipIf(skipped(!noTerminal(), "a target's questions", noTerminal() ?? ''))('a question about a target', () => {
  beforeAll(async () => {
    workspace = await createWorkspace();
    const { endpoints } = await workspace
      .run('up', '--nodes', '1', '--no-samples', '--json')
      .json<{ endpoints: { marathon: string } }>();
    marathonUrl = endpoints.marathon;
    marathon = createMarathonClient({ urls: [marathonUrl] });
  });
  afterAll(() => workspace.close());

  it('names the default target, and then the removals, also with -q', async () => {
    await addAsColleague('/a/db');
    await writeGroup('a', 'web');
    const terminal = await typeForTarget('deploy a.json -q');
    await terminal.sees(/target use local.*Remove \/a\/db, and deploy \/a\/web on shared/s);
    terminal.type('y\r');
    expect([await terminal.ended, await listApps('a')]).toEqual([0, ['/a/web']]);
  });

  it.each([
    ['deploy b.json', 'b'],
    ['deploy c.json --watch', 'c'],
    ['remove /d', 'd'],
  ])("of `%s` doesn't cover an app that is added before the answer", async (line, group) => {
    await addAsColleague(`/${group}/db`);
    await writeGroup(group, 'web');
    const terminal = await typeForTarget(line);
    await terminal.sees(new RegExp(`/${group}/db.*y/N`, 's'));
    await addAsColleague(`/${group}/orders`);
    terminal.type('y\r');
    await terminal.sees(`That would remove /${group}/orders`);
    expect([await terminal.ended, await listApps(group)]).toEqual([6, [`/${group}/db`, `/${group}/orders`]]);
  });

  it.each([
    ['update /j/web --set env.A=1', 'j', 0, { A: '1' }],
    ['scale /k/web 0', 'k', 0, {}],
    ['rollback /l/web', 'l', 6, {}],
    ['deploy m.json', 'm', 6, {}],
  ])('of `%s` keeps a variable that is changed before the answer', async (line, group, code, added) => {
    const id = `/${group}/web`;
    await addAsColleague(id);
    await addAsColleague(id, { DB: 'old' });
    await writeGroup(group, 'web');
    const terminal = await typeForTarget(line);
    await terminal.sees('y/N');
    await addAsColleague(id, { DB: 'new' });
    terminal.type('y\r');
    expect([await terminal.ended, (await marathon.app(id)).env]).toEqual([code, { DB: 'new', ...added }]);
  });

  it.each([
    ['scale /n 1', '/n'],
    ['restart-app /o', '/o'],
  ])("of `%s` keeps a pod's variable that is changed before the answer", async (line, id) => {
    const containers = [{ name: 'a', resources: { cpus: 0.1, mem: 32 }, exec: { command: { shell: 'sleep 1000' } } }];
    const putPod = async (database: string) => {
      await marathon.putPod({
        id,
        containers,
        environment: { DB: database },
        scaling: { kind: 'fixed', instances: 0 },
      });
      await expect.poll(marathon.deployments).toEqual([]);
    };
    await putPod('old');
    const terminal = await typeForTarget(line);
    await terminal.sees('y/N');
    await putPod('new');
    terminal.type('y\r');
    expect(await terminal.ended).toBe(0);
    expect((await marathon.pods()).find((pod) => pod.id === id)?.spec.environment).toEqual({ DB: 'new' });
  });

  it("comes after an edit's warning, which isn't repeated after the answer", async () => {
    await marathon.putApp({ ...defineApp('/limited'), mem: 32, resourceLimits: { mem: 64 } });
    await expect.poll(marathon.deployments).toEqual([]);
    const terminal = await typeForTarget('update /limited --set mem=128');
    await terminal.sees(/resourceLimits becomes.*y\/N/s);
    terminal.type('y\r');
    expect(await terminal.ended).toBe(0);
    expect(terminal.shown.match(/resourceLimits becomes/g)).toHaveLength(1);
  });

  it('gives way to one countdown on loopback, at the first save of --watch that removes an app', async () => {
    await writeGroup('p', 'web', 'worker', 'mail');
    const terminal = await typeForTarget('deploy p.json --watch', undefined, '127.0.0.1');
    await terminal.sees(/deploy \/p\/mail/);
    await writeGroup('p', 'web', 'worker');
    await terminal.sees(/this removes \/p\/mail from.*press Ctrl-C/s);
    await expect.poll(() => listApps('p'), { timeout: 30_000 }).toHaveLength(2);
    await writeGroup('p', 'web', 'last');
    await terminal.sees(/deploy \/p\/last/);
    expect(terminal.shown.match(/press Ctrl-C/g)).toHaveLength(1);
  });

  it("doesn't cover an app that is added while an earlier file is deployed", async () => {
    await Promise.all([writeGroup('e', 'web'), writeGroup('f', 'web')]);
    const terminal = await typeForTarget('deploy e.json f.json', () => addAsColleague('/f/orders'));
    await terminal.sees('y/N');
    terminal.type('y\r');
    await terminal.sees('Already deployed: /e');
    expect([await terminal.ended, await listApps('f')]).toEqual([6, ['/f/orders']]);
  });

  it("of --watch doesn't cover a later save's removal", async () => {
    await writeGroup('g', 'web', 'worker');
    const terminal = await typeForTarget('deploy g.json --watch');
    await terminal.sees('y/N');
    terminal.type('y\r');
    await terminal.sees(/deploy \/g\/worker/);
    await writeGroup('g', 'web');
    await terminal.sees('That would remove /g/worker');
    expect(await listApps('g')).toEqual(['/g/web', '/g/worker']);
    await writeGroup('g', 'web', 'worker', 'mail');
    await terminal.sees(/deploy \/g\/mail/);
  });

  it('of --watch follows the errors of the files that its plan leaves out', async () => {
    await Promise.all([writeGroup('i', 'web'), writeFile(join(workspace.folder, 'broken.json'), '{ "id": ')]);
    const terminal = await typeForTarget('deploy broken.json i.json --watch');
    await terminal.sees(/error: .*broken\.json.*y\/N/s);
    terminal.type('y\r');
    await terminal.sees(/Each save is deployed(?:(?!error: ).)*deploy \/i\/web/s);
  });

  it('ends --watch if the answer is no', async () => {
    await writeGroup('h', 'web');
    const terminal = await typeForTarget('deploy h.json --watch');
    await terminal.sees('y/N');
    terminal.type('n\r');
    expect([await terminal.ended, await listApps('h')]).toEqual([130, []]);
  });
});
