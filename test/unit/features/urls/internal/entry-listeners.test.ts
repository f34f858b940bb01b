import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import { expect, it, onTestFinished } from 'vitest';
import { httpCall } from '#support/http/client';
import { createNetwork } from '#support/net/network';
import { createEntryListeners } from '../../../../../src/features/urls/internal/entry-listeners.ts';
import { listEntryPortCandidates } from '../../../../../src/runtime/allocation/candidates.ts';
import type { ClusterPlan } from '../../../../../src/topology/types.ts';
import { startStubServer } from '../../../../support/stub-server.ts';

const host = '127.0.0.1';
const id = '/catalog/db';
const volumes = [{ containerPath: 'data', mode: 'RW', persistent: { size: 1 } }];

/** Starts a task whose ports respond with these texts. @returns the task as Marathon lists it */
async function startTask(...texts: string[]) {
  const urls = await Promise.all(texts.map((json) => startStubServer(() => ({ json }))));
  return { id: texts[0], host, ports: urls.map((url) => Number(new URL(url).port)), state: 'TASK_RUNNING' };
}

/** Starts a Marathon whose only app is an entry with its URL at the second of two ports. */
async function startEntry(fields: object = {}) {
  const app = {
    id,
    networks: [{ mode: 'host' }],
    labels: { 'devcluster.catalog.url': 'db://db.catalog.marathon.mesos:5432' },
    portDefinitions: [{ port: 80 }, { port: 5432 }],
    tasks: [await startTask('page', 'data')],
    ...fields,
  };
  const marathon = { apps: [app], isFailing: false, requests: 0 };
  const url = await startStubServer(() => {
    marathon.requests++;
    return marathon.isFailing ? { status: 500, json: {} } : { json: { app, apps: marathon.apps } };
  });
  const name = randomUUID();
  const plan = { name, domain: 'mesos', runtime: 'process', nodes: [], endpoints: { marathon: [url], mesos: [] } };
  const listeners = createEntryListeners(async () => plan as unknown as ClusterPlan, createNetwork());
  onTestFinished(() => listeners.close());
  return { app, marathon, listeners, candidates: listEntryPortCandidates(name, id) };
}

async function fetchText(port: number | undefined): Promise<string> {
  const { body } = await httpCall(`http://${host}:${port}`, { headers: { Connection: 'close' } });
  return JSON.parse(`${body}`);
}

it("leads to the URL's port of whichever task runs", async () => {
  const { app, listeners } = await startEntry();
  const ports = await listeners.update();
  expect(await fetchText(ports[id])).toBe('data');
  app.tasks = [await startTask('page', 'moved')];
  expect(await fetchText(ports[id])).toBe('moved');
  expect(await listeners.update()).toEqual(ports);
});

it('takes a later candidate if another program has the first', async () => {
  const { listeners, candidates } = await startEntry();
  const other = createServer().listen(candidates[0], host);
  onTestFinished(() => void other.close());
  await once(other, 'listening').catch(() => {});
  const port = (await listeners.update())[id];
  expect(candidates.slice(1)).toContain(port);
  expect(await fetchText(port)).toBe('data');
});

it('closes the port of a removed entry', async () => {
  const { marathon, listeners } = await startEntry();
  const port = (await listeners.update())[id];
  marathon.apps = [];
  expect(await listeners.update()).toEqual({});
  await expect(fetchText(port)).rejects.toThrow();
});

it('reaches a task with a volume while Marathon fails', async () => {
  const { marathon, listeners } = await startEntry({ container: { volumes } });
  const port = (await listeners.update())[id];
  marathon.isFailing = true;
  expect(await fetchText(port)).toBe('data');
});

it('waits for Marathon before it connects to a task without a volume, whose port may be reused', async () => {
  const { app, marathon, listeners } = await startEntry();
  const port = (await listeners.update())[id]!;
  Object.assign(marathon, { isFailing: true, requests: 0 });
  const client = connect(port, host).setEncoding('utf8');
  onTestFinished(() => void client.destroy());
  client.write('GET / HTTP/1.0\r\n\r\n');
  await expect.poll(() => marathon.requests).toBeGreaterThan(1);
  app.tasks = [await startTask('page', 'moved')];
  marathon.isFailing = false;
  expect((await client.toArray()).join('')).toContain('moved');
});
