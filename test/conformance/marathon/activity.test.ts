import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, onTestFinished, test } from 'vitest';
import { type MesosForTests, startEmbeddedMesos } from '#marathon/test/conformance/embedded-mesos';
import { noProgress } from '#support/logging/progress';
import { createMarathonClient } from '../../../src/clients/marathon.ts';
import { formatActivityEntry } from '../../../src/features/activity/entry-text.ts';
import { readActivity } from '../../../src/features/activity/read.ts';
import type { OperationContext } from '../../../src/features/context.ts';
import { planRollback } from '../../../src/features/deploy/restore-version.ts';
import { type ChangeRequest, sendChange } from '../../../src/features/rollout/change.ts';
import { openTarget } from '../../../src/features/targets/destination.ts';
import { appHistory } from '../../../src/features/versions/history.ts';
import { createTolerantClock } from '../../support/server-clocks.ts';

let mesos: MesosForTests;
let secrets: string;
let aheadMs = 0;

// Each test has its own servers, since tests move the clock and count leaders.
beforeEach(async () => {
  aheadMs = 0;
  secrets = await mkdtemp(join(tmpdir(), 'activity-'));
  await writeFile(join(secrets, 'word'), 'swordfish');
  const clock = { ...createTolerantClock(), now: () => Date.now() + aheadMs };
  mesos = await startEmbeddedMesos({
    clock,
    agent: { secrets_dir: secrets },
    marathon: { enable_features: 'secrets' },
  });
});
afterEach(async () => {
  await mesos.close();
  await rm(secrets, { recursive: true });
});

const force = { force: true };
const client = () => createMarathonClient({ urls: [mesos.marathon.url] });
const entriesOf = async (app: string) => (await readActivity(client(), { app })).entries;
const linesOf = async (app: string) =>
  (await entriesOf(app)).map((entry) => formatActivityEntry(entry, undefined).text);
const put = (id: string, fields: object) =>
  client().putApp({ id, cpus: 0.01, mem: 8, backoffSeconds: 0, ...fields }, force);
const isDone = () => expect.poll(() => client().deployments()).toEqual([]);
const hasCrashed = (app: string, exitCode: number, times: number) =>
  expect
    .poll(async () =>
      (await entriesOf(app)).flatMap((e) => (e.type === 'crash' && e.exitCode === exitCode ? e.count : [])),
    )
    .toSatisfy(([count]) => count >= times);

test('`history` marks failed versions, and `rollback` skips them', { tags: ['slow'] }, async () => {
  const good = await put('/web', { cmd: 'exec sleep 1000' });
  await isDone();
  await put('/web', { cmd: 'exit 1' });
  await hasCrashed('/web', 1, 2);
  await client().patchApp('/web', { instances: 2 }, force);
  await put('/web', { cmd: 'exec sleep 1000', cpus: 1000 });
  await expect
    .poll(async () => (await client().queue())[0]?.processedOffersSummary.unusedOffersCount)
    .toBeGreaterThan(0);
  await put('/web', { cmd: 'exit 2' });
  await hasCrashed('/web', 2, 2);
  expect((await appHistory(client(), '/web', 10)).map(({ failure }) => failure)).toEqual([
    'exited with 2',
    'no node could run it',
    'exited with 1',
    'exited with 1',
    undefined,
  ]);

  const notes: string[] = [];
  const progress = { ...noProgress, note: (text: string) => void notes.push(text) };
  const { title, change } = await planRollback({ progress }, client(), '/web', undefined);
  expect(title).toContain(good.version);
  // The failed version and its scaling are named once.
  expect(notes).toHaveLength(2);
  expect(notes[1]).toMatch(/^skipping \S+, which failed: exited with 1$/);
  await sendChange(client(), change as ChangeRequest, force);
  await isDone();
  await client().removeApp('/web');
  await isDone();
  expect((await linesOf('/web')).filter((line) => !line.startsWith('exited')).slice(-2)).toEqual([
    'rollback: done',
    'removal: done',
  ]);
});

test("a version that has run for long isn't marked as failed when its next tasks crash", async () => {
  const outage = join(secrets, 'outage');
  await put('/proven', { cmd: `until [ -e ${outage} ]; do sleep 0.05; done; exit 5` });
  await isDone();
  const taskIds = async () => (await client().tasks()).filter(({ appId }) => appId === '/proven').map(({ id }) => id);
  const [first] = await taskIds();
  aheadMs = 61_000;
  await fetch(`${mesos.marathon.url}/v2/apps/proven/tasks`, { method: 'DELETE' });
  await expect.poll(taskIds).not.toContain(first);
  aheadMs = 0;
  await writeFile(outage, '');
  await hasCrashed('/proven', 5, 2);
  const [version] = await appHistory(client(), '/proven', 1);
  await client().removeApp('/proven', force);
  expect(version?.failure).toBeUndefined();
});

test('a failed health check is recorded with its recovery', { tags: ['slow'] }, async () => {
  const flag = join(secrets, 'sick');
  const check = { protocol: 'COMMAND', command: { value: `test ! -e ${flag}` }, intervalSeconds: 1, delaySeconds: 0 };
  await put('/checked', { cmd: 'exec sleep 1000', healthChecks: [{ ...check, maxConsecutiveFailures: 100 }] });
  await isDone();
  await writeFile(flag, '');
  await expect
    .poll(() => linesOf('/checked'))
    .toEqual(['deployment: done', expect.stringMatching(/^failed its health/)]);
  await rm(flag);
  await expect.poll(async () => (await linesOf('/checked'))[1]).toContain('healthy again');
});

test('a last line has no secret that was changed since its task started', async () => {
  const [file, started, changed] = ['old', 'started', 'changed'].map((name) => join(secrets, name)) as [
    string,
    string,
    string,
  ];
  await writeFile(file, 'marlinspike');
  await put('/stale', {
    cmd: `touch ${started}; until [ -e ${changed} ]; do sleep 0.05; done; echo "$A was refused" >&2; exit 4`,
    env: { A: { secret: 'old' } },
    secrets: { old: { source: 'old' } },
    backoffSeconds: 300,
  });
  await expect.poll(() => existsSync(started)).toBe(true);
  await writeFile(file, 'another');
  await writeFile(changed, '');
  await expect.poll(() => linesOf('/stale')).toContain('exited with 4: `(removed) was refused`');
  await client().removeApp('/stale', force);
});

test("`history` of a target needs no path besides Marathon's own", async () => {
  await put('/remote', { cmd: 'true', instances: 0 });
  const proxy = createServer(({ url = '' }, response) => {
    if (url.startsWith('/v2/')) response.writeHead(307, { Location: `${mesos.marathon.url}${url}` }).end();
    else response.writeHead(503).end();
  }).listen(0, '127.0.0.1');
  onTestFinished(() => void proxy.close());
  await once(proxy, 'listening');
  const url = `http://127.0.0.1:${(proxy.address() as AddressInfo).port}`;
  const context = { cwd: secrets, env: { XDG_STATE_HOME: secrets } } as unknown as OperationContext;
  const { marathon } = await openTarget(context, { name: 'staging', url });
  expect(await appHistory(marathon, '/remote', 10)).toHaveLength(1);
  expect(await readActivity(marathon, { app: '/remote' })).toMatchObject({ partial: true });
});

test('crashes are counted with their last line, without secrets; the next leader has them until they are cleared', async () => {
  await put('/w1/job', {
    cmd: 'echo "no luck with $A and $API_TOKEN" >&2; exit 3',
    env: { A: { secret: 'word' }, API_TOKEN: 'Xy12345678' },
    secrets: { word: { source: 'word' } },
  });
  await put('/w2/other', { cmd: 'true', instances: 0 });
  await hasCrashed('/w1', 3, 3);
  await client().removeApp('/w1/job', force);
  await isDone();
  // The line of a crash just before the removal is fetched later.
  await expect.poll(async () => (await entriesOf('/w1'))[1]).toHaveProperty('line');
  const entries = await entriesOf('/w1');
  expect(entries).toMatchObject([
    { type: 'deployment', failure: 'Command exited with status 3' },
    { type: 'crash', exitCode: 3, node: 'node-1', line: 'no luck with (removed) and (removed)' },
    { type: 'removal', state: 'succeeded' },
  ]);

  await mesos.restartMarathon();
  expect(await entriesOf('/w1')).toEqual(entries);
  const leaders = (await entriesOf('/')).flatMap((entry) => (entry.type === 'leader' ? entry.component : []));
  expect(leaders).toEqual(['marathon', 'mesos-master', 'marathon']);
  expect((await client().clearActivity('/w1'))?.entries).toEqual(entries);
  await mesos.restartMarathon();
  expect(await entriesOf('/w1')).toEqual([]);
  expect(await entriesOf('/w2')).toHaveLength(1);
});

test("the time in which no Marathon led doesn't count as a task's uptime, but the time before does", async () => {
  const outage = join(secrets, 'second-outage');
  const cmd = `until [ -e ${outage} ]; do sleep 0.05; done; exit 6`;
  await put('/stopped/old', { cmd, backoffSeconds: 300 });
  await isDone();
  aheadMs = 61_000;
  await mesos.restartMarathon();
  aheadMs = 0;
  await put('/stopped/young', { cmd, backoffSeconds: 300 });
  await isDone();
  await mesos.restartMarathon(() => {
    aheadMs = 61_000;
  });
  await writeFile(outage, '');
  const failures = [];
  for (const id of ['/stopped/old', '/stopped/young']) {
    await hasCrashed(id, 6, 1);
    failures.push((await appHistory(client(), id, 1))[0]?.failure);
  }
  await client().removeGroup('/stopped', force);
  await isDone();
  expect(failures).toEqual([undefined, 'exited with 6']);
});
