import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, it, onTestFinished, vi } from 'vitest';
import { memoryExcessPath } from '#protocols/mesos/task-inspection';
import { createAutoResetEvent } from '#support/async/promises';
import { followIncidents } from '../../../../src/features/incidents/follow.ts';
import type { Destination } from '../../../../src/features/targets/destination.ts';

it('has the agents measure memory for every third collection, and keeps the incident in between', async () => {
  const measured: string[] = [];
  const agent = createServer((request, response) => {
    measured.push(request.url!);
    response.end(JSON.stringify([{ taskId: 'web.1', usedMb: 100 }]));
  });
  await once(agent.listen(0, '127.0.0.1'), 'listening');
  const stop = new AbortController();
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] });
  onTestFinished(() => {
    stop.abort();
    agent.close();
    vi.useRealTimers();
  });
  const service = { component: 'mesos-agent', url: `http://127.0.0.1:${(agent.address() as AddressInfo).port}` };
  const plan = { nodes: [{ allocation: {}, units: [{ services: [service] }] }] };
  const web = { id: '/web', mem: 32, tasks: [{ id: 'web.1', state: 'TASK_RUNNING' }] };
  const marathon = { activity: async () => ({ entries: [] }), workloads: async () => [web] };
  const collected = createAutoResetEvent();
  const kinds: string[] = [];
  void followIncidents({ marathon, cluster: { plan } } as unknown as Destination, {
    signal: stop.signal,
    isSelected: () => true,
    onUpdate() {},
    onCollected(incidents) {
      kinds.push(incidents.map(({ kind }) => kind).join());
      collected.set();
    },
  });
  await collected.wait();
  while (kinds.length < 4) {
    vi.advanceTimersByTime(1500);
    await collected.wait();
  }
  expect(kinds).toEqual(Array(4).fill('memory'));
  expect(measured).toEqual([memoryExcessPath, memoryExcessPath]);
});
