/** @module-tag extended */
// The commands that replace an app's tasks warn if the upstream Marathon could stall on that.
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { beforeAll, beforeEach, expect, it, onTestFinished } from 'vitest';
import { startFakeMaster } from '#marathon/test/conformance/fake-master';
import { type MarathonForTests, startMarathon, startZooKeeper } from '#marathon/test/conformance/harness';
import { createMarathonClient, type MarathonClient } from '../../../src/clients/marathon.ts';
import { runInProcess } from '../../integration/in-process.ts';
import { createProject, type Project } from '../../unit/cli/recorded-cluster.ts';
import { recordClusterAt } from '../../unit/cli/stubbed-cluster.ts';

let server: MarathonForTests;
let marathon: MarathonClient;
let project: Project;

beforeAll(async () => {
  const [zk, master] = await Promise.all([startZooKeeper(), startFakeMaster()]);
  server = await startMarathon(zk, master);
  await server.service.ready;
  marathon = createMarathonClient({ urls: [server.url] });
  master.behave((task) => {
    if (task.command?.environment?.variables.some(({ value }) => value === 'bad')) return ['TASK_FAILED'];
    const checkStatus = { type: 'COMMAND', command: { exit_code: 0 } } as const;
    master.update(task.task_id.value, 'TASK_RUNNING', { healthy: true, check_status: checkStatus });
    return [];
  });
  return async () => {
    await server.stop();
    await Promise.all([master.close(), zk.close()]);
  };
});
beforeEach(async () => {
  project = await createProject();
  await recordClusterAt(project, server.url, ({ config }) => Object.assign(config, { strict: false }));
});

const healthChecks = [{ protocol: 'COMMAND', command: { value: 'true' } }];
const sleeper = { cmd: 'exec sleep 1000', cpus: 0.01, mem: 32 };
const withoutExtraTask = { upgradeStrategy: { minimumHealthCapacity: 0.5, maximumOverCapacity: 0 } };
const sound = { ...sleeper, check: { exec: { command: { shell: 'true' } } } };
const stalling = { ...sound, ...withoutExtraTask };

/** Runs a command that must succeed, and returns its stderr. */
async function submit(line: string): Promise<string> {
  const args = [...line.split(' '), '--force', '--no-wait'];
  const { code, stderr } = await runInProcess({ folder: project.cwd, environment: project.env }, args);
  expect(code, stderr).toBe(0);
  return stderr;
}

/** Deploys the versions of an app in order. Its file, `app.json`, is left with the first one. */
async function deployVersions(id: string, versions: readonly object[]): Promise<void> {
  onTestFinished(async () => void (await server.call('DELETE', `/v2/apps${id}?force=true`)));
  await writeFile(join(project.cwd, 'app.json'), JSON.stringify({ id, ...versions[0] }));
  for (const version of versions) {
    await expect.poll(marathon.deployments).toEqual([]);
    await marathon.putApp({ id, ...version });
  }
}

it.each([
  ['deploy app.json', '/a'],
  ['update /b --set upgradeStrategy.maximumOverCapacity=0', '/b'],
  ['rollback /c', '/c'],
])('warns when `%s` makes later upgrades stall', async (line, id) => {
  await deployVersions(id, [stalling, sound]);
  expect(await submit(line)).toContain(`${id}: healthChecks: the upstream Marathon 1.11 never finishes an upgrade`);
});

it.each([
  ['scale /scaled 1', '/scaled'],
  ['update /updated --set instances=1', '/updated'],
])('warns when `%s` rounds the extra instance away', async (line, id) => {
  const upgradeStrategy = { minimumHealthCapacity: 0.5, maximumOverCapacity: 0.5 };
  await deployVersions(id, [{ ...sound, instances: 2, upgradeStrategy }]);
  expect(await submit(line)).toContain('never finishes an upgrade');
});

it('takes a field that is set to null as unchanged, as Marathon does', async () => {
  await deployVersions('/checked', [{ ...stalling, healthChecks }]);
  expect(await submit('update /checked --set healthChecks=null --set mem=40')).not.toContain('warning');
});

it("doesn't repeat that warning for other edits on the embedded Marathon", async () => {
  await deployVersions('/d', [stalling]);
  for (const line of ['update /d --set env.A=1', 'restart-app /d', 'scale /d 2', 'scale /d 0', 'scale /d 1'])
    expect(await submit(line)).not.toContain('warning');
});

it.each([
  ['deploy app.json', '/e'],
  ['update /f --set env.STATE=good', '/f'],
  ['rollback /g', '/g'],
  ['restart-app /h', '/h'],
])('warns when `%s` replaces a crashing deployment', async (line, id) => {
  const app = { ...sleeper, ...withoutExtraTask, instances: 2, healthChecks };
  await deployVersions(id, [
    { ...app, env: { STATE: 'good' } },
    { ...app, env: { STATE: 'bad' } },
  ]);
  await expect.poll(async () => (await marathon.app(id)).lastTaskFailure).toBeDefined();
  expect(await submit(line)).toContain(`${id}: upgradeStrategy: the upstream Marathon 1.11 can stall`);
});
