import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { expect, it, onTestFinished } from 'vitest';
import { createMesosClient } from '../../../src/clients/mesos.ts';
import { startStubServer } from '../../support/stub-server.ts';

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

it("reads an agent's state once for each state of the master, however many sandboxes are looked up", async () => {
  const ids = ['a', 'b', 'c'];
  const tasks = ids.map((id) => ({ id, framework_id: 'f', slave_id: 's' }));
  const frameworks = [
    { id: 'f', tasks, completed_tasks: [], executors: ids.map((id) => ({ id, directory: `/${id}` })) },
  ];
  const json = { frameworks, completed_frameworks: [], slaves: [{ id: 's', hostname: 'h', pid: '' }] };
  let requests = 0;
  const agentUrl = await startStubServer(() => {
    requests++;
    return { json };
  });
  const mesos = createMesosClient({ urls: [await startStubServer(() => ({ json }))] }, () => agentUrl);
  const state = await mesos.state();
  for (const id of ids) expect((await mesos.sandbox(id, state)).directory).toBe(`/${id}`);
  expect(requests).toBe(1);
  await mesos.sandbox('a');
  expect(requests).toBe(2);
});

it('asks an agent for bytes only once if it answers with JSON, as upstream agents do', async () => {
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

it("reads the master's JSON with GET, sends calls with POST, and reports a rejection", async () => {
  const url = await startStubServer((path, method) => ({ status: path === '/bad' ? 400 : 200, json: { method } }));
  const mesos = createMesosClient({ urls: [url] });
  const call = { type: 'GET_HEALTH' } as never;
  expect([await mesos.request('/good'), await mesos.request('/good', call)]).toEqual([{ method: 'GET' }, undefined]);
  await expect(mesos.request('/bad', call)).rejects.toThrow(/^GET_HEALTH \/bad: the Mesos master answered 400.*POST/s);
});

it.each([
  [200, undefined],
  [404, undefined],
  [500, expect.stringContaining('the agent answered 500')],
])(
  "sends a container's input without empty chunks, which would end it, to an agent that responds with %i",
  async (status, error) => {
    let body = '';
    const server = createServer(async (request, response) => {
      body = await text(request);
      response.writeHead(status).end();
    });
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    onTestFinished(() => server.close().closeAllConnections());
    const agentUrl = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
    const input = Readable.from(['a', '', 'b'].map((chunk) => Buffer.from(chunk)));
    const sandbox = { agentUrl, directory: '/run', taskId: 'a' };
    const sending = createMesosClient({ urls: [] }).sendInput(
      sandbox,
      { value: 'c' },
      input,
      new AbortController().signal,
    );
    expect(await sending.catch(({ message }: Error) => message)).toEqual(error);
    expect([...body.matchAll(/"data":"(.*?)"/g)].map(([, data]) => atob(data!))).toEqual(['a', 'b', '']);
  },
);
