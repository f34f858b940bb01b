import { once } from 'node:events';
import { mkdir, writeFile } from 'node:fs/promises';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { expect, onTestFinished } from 'vitest';
import { httpCall } from '#support/http/client';
import { deadlineMs } from '../support/deadline.ts';
import { it } from './fixture.ts';
import { createWorkspace, type Workspace } from './workspace.ts';

const serve =
  "http.createServer((_, r) => r.end(process.env.WORD + ' ' + process.env.HOST)).listen(process.env.PORT1, process.env.HOST)";
const command = `exec "${process.execPath}" -e`;

/** Writes a project whose entries respond with their name and their node's address, at the second of two ports. */
async function writeProject({ folder }: Workspace, names: string[], nodes = 1): Promise<void> {
  for (const name of names) {
    const app = {
      id: name,
      cmd: `${command} "$SERVE"`,
      env: { WORD: name, SERVE: serve },
      cpus: 0.1,
      mem: 32,
      portDefinitions: [{ port: 0 }, { port: 0, name: 'outside' }],
      healthChecks: [{ protocol: 'TCP', portIndex: 1, intervalSeconds: 1 }],
    };
    await mkdir(join(folder, name), { recursive: true });
    await writeFile(join(folder, name, 'marathon.json'), JSON.stringify(app));
    await writeFile(join(folder, name, 'README.md'), '---\nurl: http://{{host}}:80/\n---\n');
  }
  const config = { runtime: 'process', nodes, samples: false, catalog: names.map((name) => `./${name}`) };
  await writeFile(join(folder, 'devcluster.yml'), JSON.stringify(config));
}

const succeed = <T>(workspace: Workspace, ...args: string[]) => workspace.run(...args, '--json').json<T>();
const fetchText = async (url: string) => `${(await httpCall(url, { headers: { Connection: 'close' } })).body}`;

async function readUrls(workspace: Workspace) {
  const { ONE_URL = '', TWO_URL = '' } = await succeed<Record<string, string>>(workspace, 'env');
  return { one: ONE_URL, two: TWO_URL };
}

it("gives entries the same addresses in a colleague's cluster, in any order, unless a port is taken", async ({
  workspace,
}) => {
  await writeProject(workspace, ['one', 'two']);
  await succeed(workspace, 'up');
  const urls = await readUrls(workspace);
  await succeed(workspace, 'down', '--delete-data');

  const colleague = await createWorkspace({ env: { DEVCLUSTER_NAME: workspace.cluster } });
  onTestFinished(() => colleague.close());
  await writeProject(colleague, ['two', 'one']);
  await succeed(colleague, 'up');
  expect([await fetchText(urls.one), await fetchText(urls.two)]).toEqual([
    expect.stringMatching(/^one /),
    expect.stringMatching(/^two /),
  ]);

  await succeed(colleague, 'stop');
  const other = createServer().listen(Number(new URL(urls.one).port), '127.0.0.1');
  onTestFinished(() => void other.close());
  await once(other, 'listening');
  const started = await colleague.run('start');
  expect([started.code, started.stderr]).toEqual([
    0,
    expect.stringMatching(/\/catalog\/one is at port \d+ of this machine/),
  ]);
  expect(await fetchText(urls.two)).toMatch(/^two /);
  const { one } = await readUrls(colleague);
  expect(one).not.toBe(urls.one);
  expect(await fetchText(one)).toMatch(/^one /);
});

it('keeps the address of an entry that moves to another node, beside a temporary cluster', async ({ workspace }) => {
  await writeProject(workspace, ['one'], 2);
  await succeed(workspace, 'up');
  const { one } = await readUrls(workspace);
  const before = await fetchText(one);
  const { MARATHON_URL } = await succeed<Record<string, string>>(workspace, 'env');
  const body = JSON.stringify({ constraints: [['hostname', 'UNLIKE', before.split(' ')[1]]] });
  await fetch(`${MARATHON_URL}/v2/apps/catalog/one`, {
    method: 'PATCH',
    body,
    headers: { 'Content-Type': 'application/json' },
  });
  await expect.poll(() => fetchText(one), { timeout: deadlineMs }).not.toBe(before);

  const temporary = await workspace.spawn('run', '--nodes', '1', '--', 'printenv', 'ONE_URL');
  expect(temporary.stdout).toMatch(/^http:/);
  expect(temporary.stdout.trim()).not.toBe(one);
  expect((await readUrls(workspace)).one).toBe(one);
});

it('shows no URL for an app without a port, but opens one that listens anyway', async ({ workspace, cluster }) => {
  const listen = "http.createServer().listen(process.env['PO' + 'RT0'], process.env.HOST)";
  const apps = Object.entries({ worker: 'exec sleep 600', quiet: `${command} "${listen}"` });
  await writeFile(
    join(workspace.folder, 'apps.json'),
    JSON.stringify(apps.map(([id, cmd]) => ({ id, cmd, cpus: 0.1, mem: 32 }))),
  );
  await succeed(workspace, 'deploy', 'apps.json');
  for (const args of [['apps'], ['apps', '--json'], ['status', '--json'], ['status', 'worker'], ['up']])
    expect((await workspace.run(...args)).stdout).not.toContain(`worker.${cluster.name}.localhost`);
  expect((await workspace.run('open', 'worker')).stderr).toContain('has no running task with a port');
  await expect.poll(async () => (await workspace.run('open', 'quiet')).code, { timeout: deadlineMs }).toBe(0);
});
