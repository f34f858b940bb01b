import { once } from 'node:events';
import { createServer, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, it, onTestFinished } from 'vitest';
import { noLogger } from '#support/logging/logger';
import { createManualClock } from '#test/support/manual-clock';
import { createActivityRecorder } from '../../../src/activity/recorder.ts';

const instanceId = 'web.instance-0b6a7f3e-1c2d-4e5f-8a9b-0c1d2e3f4a5b';
const taskIdOf = (incarnation: number) => `${instanceId}._app.${incarnation}`;

function createMarathonWithInstance() {
  const version = '2020-01-01T00:00:00.000Z';
  const spec = { id: '/web', version, instances: 0, healthChecks: [], versionInfo: { lastConfigChangeAt: version } };
  const placement = { agentId: 'S1', attributes: [], host: 'node-1' };
  const instance = { id: instanceId, appId: '/web', appVersion: version, goal: 'Running', placement };
  return {
    specs: new Map([['/web', spec]]),
    instances: new Map([[instanceId, instance]]),
    kills: new Map(),
    health: new Map(),
    sources: { now: () => 0 },
    electedAt: 0,
  };
}

/** Starts a recorder whose only agent leaves each request to the test. */
async function startRecorder() {
  const requests: { task: string | null; response: ServerResponse }[] = [];
  const agent = createServer(({ url = '' }, response) => {
    requests.push({ task: new URL(url, 'http://agent').searchParams.get('task'), response });
  });
  await once(agent.listen(0, '127.0.0.1'), 'listening');
  const address = `127.0.0.1:${(agent.address() as AddressInfo).port}`;
  const clock = createManualClock();
  const marathon = createMarathonWithInstance();
  const stored: string[] = [];
  const recorder = createActivityRecorder({
    stored: { entries: [], nodes: new Map([['node-1', { agentId: 'S1', address }]]), paths: [] },
    writer: { put: (_: string, document: unknown) => stored.push(JSON.stringify(document)), remove() {} },
    marathon: () => marathon,
    network: {},
    clock,
    log: noLogger,
  } as unknown as Parameters<typeof createActivityRecorder>[0]);
  onTestFinished(() => {
    recorder.close();
    agent.close().closeAllConnections();
  });
  const crash = (incarnation: number) =>
    recorder.onEvent({
      eventType: 'status_update_event',
      appId: '/web',
      taskId: taskIdOf(incarnation),
      taskStatus: 'TASK_FAILED',
      message: 'Command exited with status 3',
    } as never);
  /** Lets the recorder save, and returns the agent's next request. */
  const takeRequest = async () => {
    clock.advance(500);
    await expect.poll(() => requests.length).toBeGreaterThan(0);
    return requests.shift()!;
  };
  const readCrashes = () => recorder.read({ app: '/web' });
  return { recorder, clock, stored, crash, takeRequest, readCrashes };
}

const sendLine = (response: ServerResponse, line: string) => response.end(JSON.stringify({ line }));

it('saves a crash without waiting for a slow agent, and adds the line when it comes', async () => {
  const { recorder, clock, stored, crash, takeRequest, readCrashes } = await startRecorder();
  crash(1);
  const { response } = await takeRequest();
  clock.advance(5000);
  await expect.poll(() => stored.join()).toContain('"exitCode":3');
  const [before] = readCrashes();
  const { revision } = before!;

  sendLine(response, 'no database');
  await expect.poll(() => recorder.read({ app: '/web', after: revision })).toMatchObject([{ line: 'no database' }]);
  await recorder.update({ app: '/other' });
  expect(stored.at(-1)).toContain('no database');
});

it.each([
  ['drops the connection', (response: ServerResponse) => response.destroy()],
  ['is still starting', (response: ServerResponse) => response.writeHead(503).end()],
])('asks again if the agent %s, and lets no reader wait for that', async (_, fail) => {
  const { recorder, crash, takeRequest, readCrashes } = await startRecorder();
  crash(1);
  fail((await takeRequest()).response);
  await recorder.update({ app: '/other' });
  sendLine((await takeRequest()).response, 'no database');
  await expect.poll(readCrashes).toMatchObject([{ line: 'no database' }]);
});

it("asks for the next crash's line while the request for the last one hangs", async () => {
  const { recorder, clock, crash, takeRequest, readCrashes } = await startRecorder();
  crash(1);
  await takeRequest();
  clock.advance(5000);
  await recorder.update({ app: '/other' });
  crash(2);
  const second = await takeRequest();
  expect(second.task).toBe(taskIdOf(2));
  sendLine(second.response, 'second');
  await expect.poll(readCrashes).toMatchObject([{ count: 2, line: 'second' }]);
});
