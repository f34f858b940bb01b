/** @module-tag extended */
import { existsSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { beforeEach, describe, expect, test } from 'vitest';
import type { Resource, TaskInfo } from '#protocols/mesos/types';
import { httpJson } from '#support/http/client';
import { eventually } from '#test/support/eventually';
import { createStoppedClock } from '#test/support/server-clocks';
import { type Scene, setScene } from './harness.ts';

let scene: Scene;
let url: string;

beforeEach(async () => {
  scene = await setScene(createStoppedClock());
  url = `${(await scene.start()).url}/devcluster/graceful-stops`;
  return scene.close;
});

const killed = 'Command terminated with signal Killed';
const exited = 'Command exited with status 0';
const volume: Resource = {
  name: 'disk',
  type: 'SCALAR',
  scalar: { value: 10 },
  disk: { persistence: { id: 'rows' }, volume: { container_path: 'data', mode: 'RW' } },
  reservations: [{ role: 'web' }],
};

const put = (body: unknown) => httpJson(`${url}/request`, { method: 'PUT', json: body });
const requestTenSeconds = (id = 'rows') => put({ volumes: [{ id, graceMs: 10_000 }] });
const withdraw = async () => (await httpJson(`${url}/request`, { method: 'DELETE' })).json;

/** Kills a task that ignores SIGTERM, and lets it exit after that many seconds. @returns its last message */
async function killSlowTask(seconds: number, more: Partial<TaskInfo> = {}) {
  const { master, work, clock } = scene;
  const [up = '', go = ''] = ['up', 'go'].map((name) => join(work.path, name));
  const command = `trap '' TERM; : >${up}; until [ -e ${go} ]; do sleep 0.05; done`;
  master.launch('db', command, { resources: [volume], ...more });
  await master.update('db', 'TASK_RUNNING');
  await eventually(() => expect(existsSync(up)).toBe(true));
  master.kill('db');
  await master.update('db', 'TASK_KILLING');
  await clock.advance(seconds * 1000);
  await writeFile(go, '');
  return (await master.update('db', 'TASK_KILLED')).message;
}

describe('a grace period that is requested for a volume', () => {
  test('outlasts the default one', async () => {
    await requestTenSeconds();
    expect(await killSlowTask(4)).toBe(exited);
    expect(await withdraw()).toEqual({ volumes: [{ id: 'rows' }] });
  });

  test('ends with a kill that is reported', async () => {
    await requestTenSeconds();
    expect(await killSlowTask(11)).toBe(killed);
    expect(await withdraw()).toEqual({ volumes: [{ id: 'rows', killedAfterMs: 10_000 }] });
  });

  test("doesn't shorten the task's own", async () => {
    await requestTenSeconds();
    expect(await killSlowTask(20, { kill_policy: { grace_period: { nanoseconds: 100e9 } } })).toBe(exited);
  });

  test("doesn't apply to the tasks of other volumes", async () => {
    await requestTenSeconds('other');
    expect(await killSlowTask(4)).toBe(killed);
  });

  test("doesn't apply once it is withdrawn", async () => {
    await requestTenSeconds();
    await withdraw();
    expect(await killSlowTask(4)).toBe(killed);
  });

  test('is refused without a valid time', async () => {
    for (const volumes of [undefined, [null], [{ id: 'rows' }], [{ id: 'rows', graceMs: -1 }]])
      expect((await put({ volumes })).status).toBe(400);
  });
});

describe('a request that names its tasks', () => {
  const volumes = [{ id: 'rows', graceMs: 10_000 }];
  const putOwn = (id: string, taskIds: unknown) =>
    httpJson(`${url}/${id}`, { method: 'PUT', json: { volumes, taskIds } });
  const withdrawOwn = async (id: string) => (await httpJson(`${url}/${id}`, { method: 'DELETE' })).json;

  test('outlasts the requests of other commands', async () => {
    await putOwn('first', ['db']);
    await putOwn('second', ['db']);
    await requestTenSeconds('other');
    await withdrawOwn('second');
    expect(await withdraw()).toEqual({ volumes: [{ id: 'other' }] });
    expect(await killSlowTask(11)).toBe(killed);
    expect((await httpJson(`${url}/first`)).json).toEqual({ stoppingTaskIds: ['db'] });
    expect(await withdrawOwn('first')).toEqual({ volumes: [{ id: 'rows', killedAfterMs: 10_000 }] });
  });

  test("doesn't apply to a later task of the volume", async () => {
    expect((await putOwn('first', ['earlier-db'])).status).toBe(200);
    expect(await killSlowTask(4)).toBe(killed);
  });

  test('is refused with invalid task ids', async () => {
    for (const taskIds of [null, 'db', [1]]) expect((await putOwn('first', taskIds)).status).toBe(400);
  });
});

test('a catalog entry without a grace period of its own gets a minute', async () => {
  expect(await killSlowTask(30, { labels: { labels: [{ key: 'devcluster.catalog', value: 'redis' }] } })).toBe(exited);
});
