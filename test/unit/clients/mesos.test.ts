import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, it } from 'vitest';
import { createMesosClient } from '../../../src/clients/mesos.ts';

it('finds the sandbox of each start of a pod, although all share their executor’s id', async () => {
  const run = (n: number) => ({
    type: 'DEFAULT',
    id: 'executor',
    directory: `/runs/${n}`,
    completed_tasks: [{ id: `pod.c.${n}` }],
  });
  const task = (n: number) => ({ id: `pod.c.${n}`, executor_id: 'executor', framework_id: 'f', slave_id: 's' });
  const framework = { id: 'f', tasks: [], completed_tasks: [task(1), task(2)], completed_executors: [run(2), run(1)] };
  const state = { frameworks: [framework], completed_frameworks: [], slaves: [{ id: 's', hostname: 'h', pid: '' }] };
  const server = createServer((_request, response) => response.end(JSON.stringify(state)));
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  try {
    const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
    const mesos = createMesosClient({ urls: [url] }, () => url);
    expect((await mesos.sandbox('pod.c.1')).directory).toBe('/runs/1/tasks/pod.c.1');
    expect((await mesos.sandbox('pod.c.2')).directory).toBe('/runs/2/tasks/pod.c.2');
  } finally {
    server.closeAllConnections();
    server.close();
  }
});

it('asks an agent for bytes only once if it answers with JSON, as upstream agents and older nodes do', async () => {
  let requests = 0;
  const server = createServer((_request, response) =>
    response.end(JSON.stringify({ offset: 0, data: `${++requests}` })),
  );
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  try {
    const agentUrl = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
    const read = [{ agentUrl, directory: '/run', taskId: 'a' }, 'stdout', 0, 100] as const;
    const mesos = createMesosClient({ urls: [] });
    expect([await mesos.readRaw(...read), await mesos.readRaw(...read)]).toEqual([undefined, undefined]);
    expect(await mesos.read(...read)).toEqual({ offset: 0, data: '2' });
  } finally {
    server.closeAllConnections();
    server.close();
  }
});
