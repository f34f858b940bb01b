// A cancelled deployment restores definitions under one fixed, old version.
import { afterEach, beforeEach, expect, test } from 'vitest';
import { type Activity, activityPath, purposeParameter } from '#protocols/marathon/activity';
import type { DeploymentResult } from '#protocols/marathon/types';
import { type MarathonForTests, startAll, startMarathon } from './harness.ts';

let all: Awaited<ReturnType<typeof startAll>>;
let marathon: MarathonForTests;

beforeEach(async () => {
  all = await startAll();
  marathon = all.marathon;
  hold('bad');
});
afterEach(async () => {
  await marathon.stop();
  await all.master.close();
  await all.zk.close();
});

/** Keeps new tasks with these commands from running. */
function hold(...commands: string[]): void {
  all.master.behave((task) => (commands.includes(task.command?.value ?? '') ? ['TASK_STARTING'] : undefined));
}

/** Lets a held task run. */
async function release(command: string): Promise<void> {
  const { info } = await all.master.until(() =>
    all.master.running('/web').find(({ info, state }) => info.command?.value === command && state === 'TASK_STARTING'),
  );
  all.master.update(info.task_id.value, 'TASK_RUNNING');
}

async function send(method: string, path: string, body?: object): Promise<DeploymentResult> {
  const response = await marathon.call<DeploymentResult>(method, `/v2${path}`, body);
  expect(response.status, response.text).toBeLessThan(300);
  return { version: response.json.version, deploymentId: String(response.headers['marathon-deployment-id']) };
}

async function finish(change: Promise<DeploymentResult>): Promise<DeploymentResult> {
  await marathon.deployed((await change).deploymentId);
  return change;
}

const put = (fields: object) => send('PUT', '/apps/web?force=true', { cpus: 0.1, mem: 32, ...fields });
const cancel = ({ deploymentId }: DeploymentResult, query = '') =>
  send('DELETE', `/deployments/${deploymentId}${query}`);
const failAndCancel = async (query = '') => cancel(await put({ cmd: 'bad', instances: 1 }), query);
const read = async (path: string) => (await marathon.call('GET', `/v2${path}`)).json;
const readActivity = async () => (await marathon.call<Activity>('GET', activityPath)).json.entries;
const listCommands = () => all.master.running('/web').map(({ info }) => info.command?.value);
const listTaskIds = () => all.master.running('/web').map(({ info }) => info.task_id.value);

/** Crashes the app's only task, and reads the stored definition that Marathon blames for it. */
async function crashAndReadDefinition() {
  all.master.update(listTaskIds()[0]!, 'TASK_FAILED');
  const findCrash = async () => (await readActivity()).find((entry) => entry.type === 'crash');
  await expect.poll(findCrash).toBeDefined();
  return read(`/apps/web/versions/${(await findCrash())?.version}`);
}

async function restartMarathon(): Promise<void> {
  const { subscriptions } = all.master;
  await marathon.stop();
  marathon = await startMarathon(all.zk, all.master);
  await marathon.service.ready;
  await all.master.until(() => all.master.subscriptions > subscriptions);
}

async function failOver(): Promise<void> {
  const standby = await startMarathon(all.zk, all.master);
  await standby.service.ready;
  const { subscriptions } = all.master;
  await marathon.stop();
  marathon = standby;
  await all.master.until(() => all.master.subscriptions > subscriptions);
}

test('gives the restored app, the response and the deployment a version older than all others', async () => {
  const first = await finish(put({ cmd: 'v1' }));
  const failed = await put({ cmd: 'bad' });
  hold('bad', 'v1');
  const { version, deploymentId } = await cancel(failed);
  expect(version < first.version).toBe(true);
  const versionInfo = { lastScalingAt: version, lastConfigChangeAt: version };
  expect(await marathon.app('/web')).toMatchObject({ cmd: 'v1', version, versionInfo });
  expect(await read('/apps/web/versions')).toEqual({ versions: [failed.version, first.version, version] });
  expect(await marathon.deployments()).toMatchObject([{ id: deploymentId, version }]);
});

test('gives a restored pod the old version too', async () => {
  const pod = (shell: string, instances: number) => ({
    id: '/pod',
    scaling: { kind: 'fixed', instances },
    containers: [{ name: 'main', resources: { cpus: 100, mem: 32 }, exec: { command: { shell } } }],
  });
  const first = await finish(send('POST', '/pods', pod('v1', 0)));
  const { version } = await cancel(await send('PUT', '/pods/pod', pod('v2', 1)));
  expect(version < first.version).toBe(true);
  expect(await read('/pods/pod')).toMatchObject({ ...pod('v1', 0), version });
});

test('keeps the last config change when a scaling is cancelled', async () => {
  const first = await finish(put({ cmd: 'v1' }));
  hold('v1');
  const { version } = await finish(cancel(await put({ instances: 2 })));
  expect(version < first.version).toBe(true);
  const versionInfo = { lastScalingAt: version, lastConfigChangeAt: first.version };
  expect(await marathon.app('/web')).toMatchObject({ instances: 1, version, versionInfo });
});

test('lets a cancelled restart continue', async () => {
  await finish(put({ cmd: 'v1' }));
  const { version } = await finish(failAndCancel());
  hold('v1');
  const restart = await send('POST', '/apps/web/restart');
  expect(await cancel(restart)).toMatchObject({ version });
  expect(await marathon.app('/web')).toMatchObject({ version: restart.version });
  expect(await marathon.deployments()).toMatchObject([{ id: restart.deploymentId }]);
});

test('replaces the tasks of an app that has one on every node', async () => {
  await finish(put({ cmd: 'v1', instances: 3, constraints: [['hostname', 'UNIQUE']] }));
  await finish(cancel(await put({ cmd: 'bad' })));
  expect(listCommands()).toEqual(['v1', 'v1', 'v1']);
});

test.for(['', `?${purposeParameter}=rollback`])(
  'reuses the version and its tasks, with the query "%s"',
  async (query) => {
    await finish(put({ cmd: 'v1' }));
    const { version } = await finish(failAndCancel(query));
    const taskIds = listTaskIds();
    expect(await finish(failAndCancel(query))).toMatchObject({ version });
    expect(listTaskIds()).toEqual(taskIds);
  },
);

test('adopts the tasks that were added by scaling between two rollbacks', async () => {
  await finish(put({ cmd: 'v1' }));
  await finish(failAndCancel());
  await finish(put({ instances: 2 }));
  const taskIds = listTaskIds();
  await finish(cancel(await put({ cmd: 'bad' }), `?${purposeParameter}=rollback`));
  expect(listTaskIds()).toEqual(taskIds);
});

test.for([
  ['a restart', restartMarathon],
  ['a failover', failOver],
] as const)('keeps the definition of a second cancellation through %s', async ([, replaceLeader]) => {
  await finish(put({ cmd: 'v1' }));
  const { version } = await finish(failAndCancel());
  await finish(put({ cmd: 'v2' }));
  const failed = await put({ cmd: 'bad' });
  hold('bad', 'v2');
  const second = await cancel(failed);
  await replaceLeader();
  expect(await marathon.app('/web')).toMatchObject({ cmd: 'v2', version });
  expect(await marathon.deployments()).toMatchObject([{ id: second.deploymentId, version }]);
  await release('v2');
  await marathon.deployed(second.deploymentId);
  expect(listCommands()).toEqual(['v2']);
});

test('takes a new version while a task runs another definition under the old one', async () => {
  await finish(put({ cmd: 'v1' }));
  const { version } = await finish(failAndCancel());
  hold('bad', 'v2');
  await put({ cmd: 'v2' });
  const failed = await put({ cmd: 'bad' });
  hold('bad');
  const second = await finish(cancel(failed));
  expect(second.version > failed.version).toBe(true);
  expect(listCommands()).toEqual(['v2']);
  expect(await read(`/apps/web/versions/${version}`)).toMatchObject({ cmd: 'v1' });
});

test('takes a new version when a cancellation is cancelled', async () => {
  await finish(put({ cmd: 'v1' }));
  hold('v1', 'v2');
  const failed = await put({ cmd: 'v2' });
  const first = await cancel(failed);
  hold('v1');
  expect((await finish(cancel(first))).version > failed.version).toBe(true);
  expect(listCommands()).toEqual(['v2']);
});

test('does not wait for an unready task of the old version when a scaling is cancelled', async () => {
  await finish(put({ cmd: 'v1' }));
  hold('bad', 'v1');
  await failAndCancel();
  await all.master.until(() => listCommands().filter((command) => command === 'v1').length === 2);
  const scaling = await put({ instances: 3 });
  expect((await cancel(scaling)).version > scaling.version).toBe(true);
});

test('knows the definition of an instance with a later version, also after a restart', async () => {
  await finish(put({ cmd: 'v2' }));
  // The restored definition fits nowhere, so the task of v2 stays.
  await put({ cmd: 'huge', cpus: 100 });
  await cancel(await put({ cmd: 'bad', cpus: 100 }));
  await restartMarathon();
  expect(await crashAndReadDefinition()).toMatchObject({ cmd: 'v2' });
});

test("keeps a running instance's definition beyond the limit of versions, and through a failover", async () => {
  await finish(put({ cmd: 'v1' }));
  await finish(failAndCancel());
  for (let i = 0; i < 52; i++) await put({ cmd: `huge ${i}`, cpus: 100 });
  await cancel(await put({ cmd: 'bad', cpus: 100 }));
  await failOver();
  expect(await crashAndReadDefinition()).toMatchObject({ cmd: 'v1' });
});

test('keeps the restored definition beyond the limit of versions, as long as a version of its group has it', async () => {
  for (let i = 0; i < 52; i++) await put({ cmd: `v${i}`, instances: 0 });
  const { version } = await finish(failAndCancel());
  const { version: groupVersion } = await read('/groups');
  await restartMarathon();
  expect(await marathon.app('/web')).toMatchObject({ cmd: 'v51', version });
  await put({ cmd: 'next' });
  await restartMarathon();
  await put({ cmd: 'last' });
  expect(await read(`/groups/versions/${groupVersion}`)).toMatchObject({ apps: [{ cmd: 'v51', version }] });
  expect((await read('/apps/web/versions')).versions).toHaveLength(50);
});

test("does not blame a definition for the crashes of the version's earlier one", async () => {
  await finish(put({ cmd: 'v1' }));
  await finish(failAndCancel());
  all.master.update(listTaskIds()[0]!, 'TASK_FAILED');
  await expect.poll(async () => (await marathon.app('/web')).lastTaskFailure).toBeDefined();
  await finish(put({ cmd: 'v2' }));
  const failed = await put({ cmd: 'bad' });
  hold('bad', 'v2');
  const readRollbacks = async () => (await readActivity()).filter(({ type }) => type === 'rollback');
  const [first] = await readRollbacks();
  const { deploymentId } = await cancel(failed);
  await release('v2');
  await marathon.deployed(deploymentId);
  all.master.update(listTaskIds()[0]!, 'TASK_FAILED', { message: 'v2 has crashed' });
  await expect.poll(async () => (await readRollbacks())[1]).toMatchObject({ failure: 'v2 has crashed' });
  expect((await readRollbacks())[0]).toEqual(first);
});
