import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { connect } from 'node:net';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import type { Activity } from '#protocols/marathon/activity';
import { buildActivityPath } from '#protocols/marathon/activity';
import { openTunnel, type TunnelRequest } from '#protocols/marathon/interception';
import type { HttpError } from '#support/http/server';
import { startAll } from './harness.ts';

let all: Awaited<ReturnType<typeof startAll>>;
beforeAll(async () => {
  all = await startAll();
});
afterAll(() => all.close());

function openTunnelWith(token: string, query: TunnelRequest) {
  const socket = connect(Number(new URL(all.marathon.url).port), '127.0.0.1');
  onTestFinished(() => void socket.destroy());
  return openTunnel(socket, token, query);
}

/** Creates an app, and intercepts it. @returns the connection that holds the interception */
async function intercept(app: string, token: string) {
  await all.marathon.call('POST', '/v2/apps', { id: app, cmd: 'sleep 1000', cpus: 0.1, mem: 32 });
  return openTunnelWith(token, { action: 'hold', app, runtime: 'process' });
}

/** @returns the status that a relay gets with this token */
const connectAsRelay = (token: string) =>
  openTunnelWith(token, { action: 'relay', portIndex: '0' }).then(
    () => 200,
    (error: HttpError) => error.result.status,
  );

test("only a relay with the interception's token is served", async () => {
  await intercept('/guarded', 'right');
  expect(await Promise.all(['right', 'wrong', ''].map(connectAsRelay))).toEqual([200, 403, 403]);
});

test('a token ends with its interception', async () => {
  const control = await intercept('/ended', 'expiring');
  await once(control.end().resume(), 'close');
  expect(await connectAsRelay('expiring')).toBe(403);
});

test("the token reaches the relays, but not the app's definition", async () => {
  const { master, marathon } = all;
  await intercept('/hidden', 'open-sesame');
  await master.until(() => master.running('/hidden').some(({ info }) => JSON.stringify(info).includes('open-sesame')));
  const { text } = await marathon.call('GET', '/v2/apps/hidden');
  expect(text).toContain('sleep 1000');
  expect(text).not.toContain('open-sesame');
});

test("an interception is in the activity log for clients that ask for it, but a relay's failure is not", async () => {
  const { master, marathon } = all;
  const [app, token] = [`/logged-${randomUUID()}`, randomUUID()];
  await intercept(app, token);
  const relay = await master.until(() => master.running(app).find(({ info }) => JSON.stringify(info).includes(token)));
  const { value: taskId } = relay.info.task_id;
  const events = await marathon.events();
  master.update(taskId, 'TASK_FAILED');
  await events.next('status_update_event', (event) => event.taskId === taskId && event.taskStatus === 'TASK_FAILED');
  const { json } = await marathon.call<Activity>('GET', buildActivityPath({ app }));
  expect(json.entries.map(({ type }) => type)).toEqual(['deployment', 'interception']);
});
