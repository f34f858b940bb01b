import { appendFileSync, mkdirSync, renameSync } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterEach, describe, expect, it } from 'vitest';
import type { AppRequests, ConsoleSettings } from '#protocols/devcluster/console';
import { httpCall } from '#support/http/client';
import type { Exchange } from '#support/http/relay/exchange';
import { createLogger } from '#support/logging/logger';
import { startFakeDocker } from '#test/support/fake-docker';
import { createManualClock } from '#test/support/manual-clock';
import { createFailedRequestCounts } from '../../../src/proxies/failed-requests.ts';
import { recordRequest } from '../../../src/proxies/request-log.ts';
import { cleanUp, cleanUps, startConsole } from './harness.ts';

afterEach(cleanUp);

const task = 'web.instance-6e9074ef-fa65-11ee-8000-000000000000._app.1';

/** Returns the load balancer's line for a request that ended at this second. */
function formatLine(
  second: number,
  path: string,
  { app = '/web', host = 'example.com', taskId = task, status = 200 } = {},
): string {
  let line = '';
  const log = createLogger((text) => (line = text), 'load-balancer');
  const clock = createManualClock();
  const exchange = { request: { method: 'GET', host, path }, status } as Exchange;
  const record = {
    exchange,
    startedAt: clock.monotonic() - 3,
    app,
    task: { taskId, portIndex: 0, startingUntil: 0 },
  };
  recordRequest({ log, clock, failedRequests: createFailedRequestCounts(clock) }, record);
  return line.replace(/^\S+/, new Date(second * 1000).toISOString());
}

async function startWithNodes(names: string[], settings: Partial<ConsoleSettings>) {
  const { url } = await startConsole(settings);
  return async (filter = '') => {
    const { body } = await httpCall(
      `${url}/api/requests?${new URLSearchParams({ app: '/web', nodes: names.join(), filter })}`,
    );
    return JSON.parse(String(body)) as AppRequests;
  };
}

async function startWithFiles(...names: string[]) {
  const nodesDir = await mkdtemp(join(tmpdir(), 'console-requests-'));
  cleanUps.push(() => rm(nodesDir, { recursive: true, force: true }));
  const append = (node: string, ...lines: string[]) => {
    const file = join(nodesDir, node, 'logs', 'load-balancer.log');
    mkdirSync(dirname(file), { recursive: true });
    appendFileSync(file, lines.join(''));
    return file;
  };
  return { append, read: await startWithNodes(names, { nodesDir }) };
}

const listPaths = ({ requests }: AppRequests) => requests.map(({ path }) => path);

describe("an app's requests", () => {
  it('come from all nodes, the newest first, and a node without a log is named', async () => {
    const { append, read } = await startWithFiles('node-1', 'node-2', 'node-3');
    append('node-1', formatLine(1, '/a'), formatLine(3, '/c'), formatLine(4, '/unfinished').trimEnd());
    append('node-2', formatLine(2, '/b'));
    expect(await read()).toMatchObject({
      requests: [
        { path: '/c', node: 'node-1' },
        { path: '/b', node: 'node-2', method: 'GET', host: 'example.com', status: '200', time: '3ms', task },
        { path: '/a', node: 'node-1' },
      ],
      problems: [expect.stringContaining('through node-3 are missing')],
    });
  });

  it("include those to its VIP, and no other app's, whatever clients send", async () => {
    const { append, read } = await startWithFiles('node-1');
    const other = { app: '/web/admin', taskId: `web_admin${task.slice(3)}` };
    append(
      'node-1',
      formatLine(1, '/other', { ...other, host: `x" app=/web task=${task} ` }),
      formatLine(2, '/vip', { app: 'web.marathon.l4lb.thisdcos.directory' }),
      formatLine(3, '/"a\\"=b', { host: 'x status=500' }),
    );
    expect((await read()).requests).toMatchObject([
      { path: '/"a\\"=b', host: 'x status=500', status: '200' },
      { path: '/vip' },
    ]);
  });

  it('are limited to the newest 200 of the last 5,000 lines, all of which the filter searches', async () => {
    const { append, read } = await startWithFiles('node-1');
    append('node-1', Array.from({ length: 9000 }, (_, i) => formatLine(i, `/${i}/`)).join(''));
    const { requests, total } = await read();
    expect([requests.length, requests[0]?.path, total]).toEqual([200, '/8999/', 5000]);
    expect(listPaths(await read('get /4000/'))).toEqual(['/4000/']);
    expect(listPaths(await read('/3999/'))).toEqual([]);
  });

  it('are found by their method and path as a phrase, and a status is only compared with the status', async () => {
    const { append, read } = await startWithFiles('node-1');
    append('node-1', formatLine(1, '/s/404'), formatLine(2, '/200', { host: 'shop:20001', status: 500 }));
    expect(listPaths(await read('"GET /s/404"'))).toEqual(['/s/404']);
    expect(listPaths(await read('GET -200'))).toEqual(['/200']);
    expect(listPaths(await read('shop:20001/200'))).toEqual(['/200']);
  });

  it('stay when the log is rotated', async () => {
    const { append, read } = await startWithFiles('node-1');
    const file = append('node-1', formatLine(1, '/before'));
    renameSync(file, `${file}.1`);
    append('node-1', formatLine(2, '/after'));
    expect(listPaths(await read())).toEqual(['/after', '/before']);
  });

  it("are read from a node's container, also after it has ended", async () => {
    const docker = await startFakeDocker();
    cleanUps.push(() => docker.close());
    const Labels = {
      'devcluster.cluster': 'demo',
      'devcluster.node': 'node-1',
      'devcluster.kind': 'node',
      'devcluster.component': 'marathon,load-balancer',
    };
    const body = JSON.stringify({ Image: 'node', Labels, HostConfig: { NetworkMode: 'none' } });
    const engine = { socketPath: docker.socketPath, method: 'POST' };
    await httpCall('http://docker/containers/create?name=node-1', { ...engine, body });
    await httpCall('http://docker/containers/node-1/start', engine);
    const [container] = docker.containers.values();
    docker.write(container!, 'stdout', `marathon | ${formatLine(1, '/no')}load-balancer | ${formatLine(2, '/yes')}`);
    const read = await startWithNodes(['node-1'], { engineSocket: docker.socketPath });
    expect(listPaths(await read())).toEqual(['/yes']);
    docker.end(container!, 137);
    expect(listPaths(await read())).toEqual(['/yes']);
  });
});
