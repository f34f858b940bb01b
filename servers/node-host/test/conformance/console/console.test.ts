import { once } from 'node:events';
import { appendFile, mkdir, mkdtemp, rename, rm, writeFile } from 'node:fs/promises';
import { type AddressInfo, connect, connect as connectSocket } from 'node:net';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { Writable } from 'node:stream';
import { finished, pipeline } from 'node:stream/promises';
import { afterEach, describe, expect, it } from 'vitest';
import { WebSocket, WebSocketServer } from 'ws';
import type { ConsoleSettings } from '#protocols/devcluster/console';
import { httpCall, httpJson, httpStream } from '#support/http/client';
import { handled } from '#support/http/server';
import { systemClock } from '#support/time/clock';
import { eventually } from '#test/support/eventually';
import { startFakeDocker } from '#test/support/fake-docker';
import { buildPagePolicy, findOriginViolation } from '../../../src/console/browser-security.ts';
import { openContainerLog } from '../../../src/console/container-logs.ts';
import { openLog } from '../../../src/console/logs.ts';
import { cleanUp, cleanUps, listen, startConsole, startMarathon, startMaster, startService } from './harness.ts';

afterEach(cleanUp);

describe("services' own APIs", () => {
  it('are forwarded unchanged, including errors', async () => {
    const refusal = { message: 'Object is not valid', details: [{ path: '/cpus', errors: ['error.min'] }] };
    const marathon = await startMarathon(async (request) => {
      const body = JSON.parse((await request.body()).toString('utf8')) as object;
      return { status: 422, headers: { 'Marathon-Deployment-Id': 'x' }, body: { ...refusal, body } };
    });
    const { url } = await startConsole({ marathon: [marathon.url] });
    const reply = await httpJson(`${url}/api/marathon/v2/apps/shop%2Fweb?force=true`, {
      method: 'PUT',
      json: { cpus: -1 },
      headers: { Origin: url },
    });
    expect([reply.status, reply.json]).toEqual([422, { ...refusal, body: { cpus: -1 } }]);
    expect(reply.headers['marathon-deployment-id']).toBe('x');
    expect(marathon.requests.map((request) => `${request.method} ${request.url}`)).toEqual([
      'PUT /v2/apps/shop%2Fweb?force=true',
    ]);
  });

  it('use another instance when the nearest one is gone, and report if there is none', async () => {
    const [gone, other] = [await startMarathon(), await startMarathon(() => ({ status: 200, body: { apps: [] } }))];
    const { url } = await startConsole({ marathon: [gone.url, other.url] });
    await gone.close();
    expect((await httpJson(`${url}/api/marathon/v2/apps`)).json).toEqual({ apps: [] });
    await other.close();
    const { status, json } = await httpJson<{ message: string }>(`${url}/api/marathon/v2/apps`);
    expect([status, json?.message]).toEqual([503, expect.stringMatching(/^Marathon can't be reached: /)]);
  });

  it('of the master are those of the leading one', async () => {
    const [first, second] = [await startMaster(), await startMaster()];
    first.leader = second.address;
    const { url } = await startConsole({ mesos: [first.url, second.url] });
    const ask = async () => (await httpJson(`${url}/api/mesos/flags`)).json;
    expect(await ask()).toEqual({ answeredBy: second.address });
    [first.leader, second.leader] = [undefined, first.address];
    expect(await ask()).toEqual({ answeredBy: first.address });
  });

  it('of the master are requested without a new connection each time', async () => {
    const master = await startMaster();
    const { url } = await startConsole({ mesos: [master.url] });
    for (let i = 0; i < 10; i++) await httpJson(`${url}/api/mesos/flags`);
    // A connection is only free a moment after its answer, so two may take turns.
    expect(new Set(master.requests.map(({ raw }) => raw.socket)).size).toBeLessThanOrEqual(2);
  });

  it('end their streams on the one side when the other side does', async () => {
    const marathon = await startMarathon();
    const { url } = await startConsole({ marathon: [marathon.url] });
    (await httpStream(`${url}/api/marathon/v2/events`)).destroy();
    await eventually(() => expect(marathon.streams.size).toBe(0));
    const stream = await httpStream(`${url}/api/marathon/v2/events`);
    for (const each of marathon.streams) each.destroy();
    await expect(finished(stream.resume())).rejects.toThrow('aborted');
  });

  it("of agents are found by the agent's id", async () => {
    const agent = await startService(({ url }) => ({ status: 200, body: { url } }));
    const master = await startMaster();
    master.slaves = [{ id: 'x-S1', hostname: 'somewhere', pid: `slave(1)@${agent.address}` }];
    const { url } = await startConsole({ mesos: [master.url] });
    expect((await httpJson(`${url}/api/agents/x-S1/files/browse?path=/a`)).json).toEqual({
      url: '/files/browse?path=/a',
    });
    expect(await httpJson(`${url}/api/agents/x-S2/files/browse?path=/a`)).toMatchObject({
      status: 404,
      json: { code: 'UNKNOWN_AGENT' },
    });
  });
});

describe('events', () => {
  it('are subscribed to once and sent to every page', async () => {
    const [marathon, master] = [await startMarathon(), await startMaster()];
    const { url } = await startConsole({ marathon: [marathon.url], mesos: [master.url] });
    const pages = [await listen(url), await listen(url)];
    const connected = [
      { source: 'marathon', state: 'connected', leader: marathon.address },
      { source: 'mesos', state: 'connected', leader: master.address },
    ];
    for (const { heard } of pages) await eventually(() => expect(heard).toEqual(expect.arrayContaining(connected)));
    marathon.updatePorts({ eventType: 'status_update_event' });
    master.updatePorts({ type: 'AGENT_ADDED' });
    const told = [{ eventType: 'status_update_event' }, { type: 'AGENT_ADDED' }];
    for (const { heard } of pages) await eventually(() => expect(heard).toEqual(expect.arrayContaining(told)));
    expect(marathon.streams.size).toBe(1);
    for (const page of pages) page.close();
    await eventually(() => expect(marathon.streams.size).toBe(0));
  });

  it('continue from the next leader when the last one hangs, and pages are told about the gap', {
    tags: ['slow'],
  }, async () => {
    const [first, second] = [await startMarathon(), await startMarathon()];
    const { url } = await startConsole({ marathon: [first.url, second.url] });
    const { heard } = await listen(url);
    await eventually(() => expect(heard).toContainEqual(expect.objectContaining({ leader: first.address })));
    // Its stream stays open, but sends nothing any more.
    first.leader = second.address;
    await eventually(() =>
      expect(heard).toEqual(
        expect.arrayContaining([
          { source: 'marathon', state: 'lost' },
          { source: 'marathon', state: 'connected', leader: second.address },
        ]),
      ),
    );
  });
});

describe('other web pages', () => {
  it("can't change or read anything", async () => {
    const marathon = await startMarathon(() => ({ status: 200, body: {} }));
    const { url } = await startConsole({ marathon: [marathon.url] });
    const app = `${url}/api/marathon/v2/apps`;
    const statuses = await Promise.all(
      [
        { method: 'POST', body: '{}' },
        { method: 'POST', body: '{}', headers: { Origin: 'http://web.shop.demo.localhost' } },
        { method: 'DELETE', headers: { Origin: 'null' } },
        { headers: { 'Sec-Fetch-Site': 'same-site' } },
        { headers: { 'Sec-Fetch-Site': 'cross-site' } },
        { headers: { Host: 'evil.example' } },
      ].map(async (call) => (await httpCall(app, call)).status),
    );
    expect(statuses).toEqual([403, 403, 403, 403, 403, 403]);
    expect(marathon.requests).toEqual([]);
    expect((await httpCall(app, { method: 'POST', headers: { Origin: url } })).status).toBe(200);
  });

  it("can't open a shell", async () => {
    const { url } = await startConsole({});
    const socket = new WebSocket(`${url.replace('http', 'ws')}/api/tasks/x/shell`, { origin: 'http://evil.example' });
    const error = await new Promise<Error>((resolve) => socket.once('error', resolve));
    expect(error.message).toContain('403');
  });

  it("can't change anything or open a WebSocket without an origin", () => {
    const host = 'localhost:8000';
    const requests = [
      { method: 'GET', headers: { host } },
      { method: 'POST', headers: { host } },
      { method: 'GET', headers: { host, connection: 'Upgrade', upgrade: 'websocket' } },
    ];
    expect(requests.map((request) => findOriginViolation(request) !== undefined)).toEqual([false, true, true]);
  });

  it("can't frame the console's page", () => {
    expect(buildPagePolicy([]).split('; ')).toContain("frame-ancestors 'none'");
  });

  it("can't embed the console, and content from services is never executed as a part of it", async () => {
    const marathon = await startMarathon(() => ({
      status: 200,
      headers: { 'Content-Type': 'text/html', 'Set-Cookie': 'a=b' },
      body: '<script>steal()</script>',
    }));
    const { url } = await startConsole({ marathon: [marathon.url] });
    const { headers } = await httpCall(`${url}/api/marathon/anything`);
    expect(headers['content-security-policy']).toMatch(/default-src 'none'.*frame-ancestors 'none'.*sandbox/);
    expect([headers['x-content-type-options'], headers['set-cookie']]).toEqual(['nosniff', undefined]);
  });
});

describe('the host name of an app', () => {
  const task = (id: string, address: string, alive?: boolean) => ({
    id,
    host: address.split(':')[0],
    ports: [Number(address.split(':')[1])],
    state: 'TASK_RUNNING',
    healthCheckResults: alive === undefined ? [] : [{ alive }],
  });

  async function startApp(...addresses: string[]) {
    const tasks = addresses.map((address, i) => task(`t${i}`, address, i > 0));
    const marathon = await startMarathon(({ path }) =>
      path === '/v2/apps/shop/web'
        ? { status: 200, body: { app: { id: '/shop/web', healthChecks: [{}], tasks } } }
        : path === '/v2/apps'
          ? { status: 200, body: { apps: [] } }
          : { status: 404 },
    );
    const { appsPort } = await startConsole({ marathon: [marathon.url] });
    const get = (name: string, headers = {}) =>
      httpStream(`http://127.0.0.1:${appsPort}/path?a=b`, {
        headers: { Host: `${name}:${appsPort}`, ...headers },
        method: 'POST',
        body: 'hello',
      });
    return { appsPort, get };
  }

  it("leads to a healthy instance, which gets the browser's request unchanged", async () => {
    const [ill, well] = [
      await startService(() => ({ status: 500 })),
      await startService(async (request) => ({
        status: 201,
        headers: { 'Set-Cookie': ['a=1', 'b=2'] },
        body: { host: request.headers.host, url: request.url, body: (await request.body()).toString() },
      })),
    ];
    const { appsPort, get } = await startApp(ill.address, well.address);
    // Apps may be used by each other's pages.
    const response = await get('web.shop.demo.localhost', { Origin: 'http://other.shop.demo.localhost' });
    expect([response.statusCode, response.headers['set-cookie']]).toEqual([201, ['a=1', 'b=2']]);
    const chunks = await response.toArray();
    expect(JSON.parse(Buffer.concat(chunks).toString())).toEqual({
      host: `web.shop.demo.localhost:${appsPort}`,
      url: '/path?a=b',
      body: 'hello',
    });
    expect(ill.requests).toEqual([]);
  });

  it('forwards exactly one request, whatever the method and the headers', async () => {
    const app = await startService(async (request) => ({ status: 200, body: await request.body() }));
    const { appsPort } = await startApp('127.0.0.1:1', app.address);
    const inner = 'GET /second HTTP/1.1\r\nHost: x\r\n\r\n';
    const framings = [
      `Transfer-Encoding: chunked\r\n\r\n${inner.length.toString(16)}\r\n${inner}\r\n0\r\n\r\n`,
      `Content-Length: ${inner.length}\r\n\r\n${inner}`,
    ];
    for (const named of ['close', 'close, Transfer-Encoding, Content-Length'])
      for (const framing of framings) {
        const socket = connect(appsPort, '127.0.0.1');
        socket.write(`DELETE /x HTTP/1.1\r\nHost: web.shop.demo.localhost\r\nConnection: ${named}\r\n${framing}`);
        expect(Buffer.concat(await socket.toArray()).toString()).toContain(inner);
      }
    expect(app.requests.map(({ path }) => path)).toEqual(['/x', '/x', '/x', '/x']);
  });

  it('tells the app about the client, ignoring what the client claims', async () => {
    const app = await startService(({ headers }) => ({ status: 200, body: headers }));
    const { get, appsPort } = await startApp('127.0.0.1:1', app.address);
    const response = await get('web.shop.demo.localhost', {
      Connection: 'close, X-Forwarded-Proto',
      'X-Forwarded-For': '10.0.0.1',
      'x-forwarded-host': 'admin',
      Forwarded: 'for=10.0.0.1',
    });
    const headers = JSON.parse(Buffer.concat(await response.toArray()).toString());
    expect(headers).toMatchObject({
      'x-forwarded-for': '127.0.0.1',
      'x-forwarded-host': `web.shop.demo.localhost:${appsPort}`,
      'x-forwarded-proto': 'http',
    });
    expect(headers).not.toHaveProperty('forwarded');
  });

  it('only works with the right host name', async () => {
    const { get } = await startApp();
    const statusOf = async (name: string) => {
      const response = await get(name);
      response.resume();
      return response.statusCode;
    };
    expect(await statusOf('nothing.demo.localhost')).toBe(404);
    expect(await statusOf('web.shop.demo.localhost')).toBe(503);
    expect(await statusOf('evil.example')).toBe(421);
    expect(await statusOf('demo.localhost')).toBe(302);
  });

  it('streams answers', async () => {
    const app = await startService((_request, response) => {
      response.writeHead(200, { 'Content-Type': 'text/event-stream' });
      response.write('data: 1\n\n');
      return handled;
    });
    const { get } = await startApp('127.0.0.1:1', app.address);
    const stream = await get('web.shop.demo.localhost');
    const [first] = (await once(stream, 'data')) as [Buffer];
    expect(first.toString()).toBe('data: 1\n\n');
    stream.destroy();
  });

  it('supports WebSockets', async () => {
    const echo = new WebSocketServer({ port: 0, host: '127.0.0.1' });
    cleanUps.push(() => echo.close());
    echo.on('connection', (socket) => socket.on('message', (data) => socket.send(`heard ${data}`)));
    await once(echo, 'listening');
    const { port } = echo.address() as AddressInfo;
    const { appsPort } = await startApp('127.0.0.1:1', `127.0.0.1:${port}`);
    const headers = { Host: `web.shop.demo.localhost:${appsPort}` };
    const socket = new WebSocket(`ws://127.0.0.1:${appsPort}/`, { headers });
    cleanUps.push(() => socket.terminate());
    socket.once('open', () => socket.send('me'));
    expect(String((await once(socket, 'message'))[0])).toBe('heard me');
  });
});

it('a failed command for a node is reported, and the console keeps working', async () => {
  const { url } = await startConsole({
    node: 'node-1',
    nodesDir: '/nowhere',
    cluster: { name: 'demo', nodes: [], consoles: [], faults: true },
  });
  const response = await httpJson(`${url}/api/nodes/node-1/kill`, { method: 'POST', headers: { Origin: url } });
  expect([response.status, response.json]).toEqual([500, { message: expect.stringContaining('ENOENT') }]);
});

describe("a service's log", () => {
  async function startWithLog(text: string) {
    const nodesDir = await mkdtemp(join(tmpdir(), 'console-logs-'));
    cleanUps.push(() => rm(nodesDir, { recursive: true, force: true }));
    const file = join(nodesDir, 'node-1', 'logs', 'marathon.log');
    await mkdir(join(file, '..'), { recursive: true });
    await writeFile(file, text);
    const { url } = await startConsole({ nodesDir });
    return { url, file };
  }

  it('is complete even if it is long, without piling up listeners', async () => {
    const warnings: string[] = [];
    const note = ({ name }: Error) => void warnings.push(name);
    process.on('warning', note);
    cleanUps.push(() => process.off('warning', note));
    const size = 3 << 20;
    const { url } = await startWithLog('x'.repeat(size));
    const stream = await httpStream(`${url}/api/logs/node-1/marathon?bytes=${size}`);
    cleanUps.push(() => stream.destroy());
    let read = 0;
    stream.on('data', (chunk: Buffer) => {
      read += chunk.length;
    });
    await eventually(() => expect(read).toBe(size));
    expect(warnings).not.toContain('MaxListenersExceededWarning');
  });

  it("is the container's output if there is no file, at the reader's pace and to the last byte", async () => {
    const docker = await startFakeDocker();
    cleanUps.push(() => docker.close());
    const Labels = {
      'devcluster.cluster': 'demo',
      'devcluster.node': 'node-1',
      'devcluster.kind': 'node',
      'devcluster.component': 'zookeeper,marathon',
    };
    const body = JSON.stringify({ Image: 'node', Labels, HostConfig: { NetworkMode: 'none' } });
    const engine = { socketPath: docker.socketPath, method: 'POST' };
    await httpCall('http://docker/containers/create?name=node-1', { ...engine, body });
    await httpCall('http://docker/containers/node-1/start', engine);
    const [container] = docker.containers.values();
    const line = `marathon | ${'x'.repeat(99_999)}\n`;
    docker.write(container!, 'stdout', `zookeeper | not this\n${line.repeat(30)}marathon | the end`);
    docker.end(container!, 0);
    let read = '';
    let mostWaiting = 0;
    const reader = new Writable({
      write(chunk, _, done) {
        read += chunk;
        mostWaiting = Math.max(mostWaiting, reader.writableLength);
        setTimeout(done, 5);
      },
    });
    const service = { cluster: 'demo', node: 'node-1', component: 'marathon' };
    const range = { lines: 1000, follows: true, signal: new AbortController().signal };
    await pipeline(await openContainerLog(docker.socketPath, service, range), reader);
    expect([read.length, read.slice(-9)]).toEqual([30 * 100_000 + 7, 'x\nthe end']);
    expect(mostWaiting).toBeLessThan(1_000_000);
    expect(docker.requests.at(-1)).toMatch(/\/logs\?stdout=1&stderr=0&follow=1&tail=1000$/);
  });

  it('is never executed by a browser', async () => {
    const { url } = await startWithLog('<script>steal()</script>\n');
    const stream = await httpStream(`${url}/api/logs/node-1/marathon`);
    cleanUps.push(() => stream.destroy());
    expect(stream.headers).toMatchObject({
      'content-type': 'text/plain; charset=utf-8',
      'content-security-policy': expect.stringMatching(/default-src 'none'.*sandbox/),
      'x-content-type-options': 'nosniff',
    });
  });

  it('is streamed from its end, also when it is rotated', async () => {
    const { url, file } = await startWithLog('an old line\nthe last line\n');
    const stream = await httpStream(`${url}/api/logs/node-1/marathon?bytes=16`);
    cleanUps.push(() => stream.destroy());
    let read = '';
    stream.setEncoding('utf8').on('data', (text: string) => {
      read += text;
    });
    await eventually(() => expect(read).toBe('the last line\n'));
    await appendFile(file, 'more\n');
    await eventually(() => expect(read).toBe('the last line\nmore\n'));
    await rename(file, `${file}.1`);
    // The second line arrives in a later round than the first, so a whole round has passed without a file at the path.
    for (const line of ['late\n', 'later\n']) {
      await appendFile(`${file}.1`, line);
      await eventually(() => expect(read.endsWith(line)).toBe(true));
    }
    await writeFile(file, 'anew\n');
    await eventually(() => expect(read).toBe('the last line\nmore\nlate\nlater\nanew\n'));
    await rm(dirname(file), { recursive: true });
    await finished(stream);
    const outside = ['node-1/host%2f..%2f..', '..%2fx/host', 'node-1/passwd', 'node-9/marathon'];
    for (const path of outside) expect((await httpCall(`${url}/api/logs/${path}`)).status).toBe(404);
  });
});

it("accepts only a route's own method, and HEAD where it accepts GET", async () => {
  const { url } = await startConsole({});
  const send = async (method: string, path: string) => {
    const { status, headers } = await httpCall(`${url}${path}`, { method, headers: { Origin: url } });
    return [status, headers.allow];
  };
  expect(await send('POST', '/ready')).toEqual([405, 'GET']);
  expect(await send('DELETE', '/api/logs/node-1/marathon')).toEqual([405, 'GET']);
  for (const method of ['GET', 'HEAD'])
    expect(await send(method, '/api/logs/node-1/marathon')).toEqual([501, undefined]);
});

it("forwards to the Mesos-DNS of the node that is named, and reports a service that it doesn't have", async () => {
  const dns = await startService(({ path }) => ({ status: 200, body: path }));
  const service = { component: 'mesos-dns', address: dns.address, engine: 'embedded', version: '' } as const;
  const nodes = [[], [service]].map((services, i) => ({ name: `node-${i + 1}`, address: '', control: true, services }));
  const { url } = await startConsole({ cluster: { name: 'demo', nodes, consoles: [], faults: '' } });
  const read = async (path: string) => String((await httpCall(`${url}/api/${path}`)).body);
  expect(await read('dns/node-2/v1/version')).toBe('/v1/version');
  expect(await read('dns/node-1/v1/version')).toContain("There is no Mesos-DNS on a node 'node-1'");
  expect(await read('balancer/node-2/routes')).toContain("There is no load balancer on a node 'node-2'");
});

it("closes its ports and its apps' connections when it stops", async () => {
  const { url, appsPort, stop } = await startConsole({});
  const client = connectSocket(appsPort, '127.0.0.1').on('error', () => {});
  cleanUps.push(() => client.destroy());
  client.write('GET / HTTP/1.1\r\nHost: demo.localhost\r\n\r\n');
  await new Promise((resolve) => client.once('data', resolve));
  expect(JSON.parse(String((await httpCall(`${url}/failover`)).body))).toHaveProperty('isReady');
  await Promise.all([new Promise((resolve) => client.once('close', resolve)), stop()]);
  await expect(httpCall(`${url}/health`)).rejects.toThrow();
});

it.each([
  ['with the previous file if the current one is short', 100, false, 'old\nnew\n'],
  ['without the previous file if the current one has enough', 4, false, 'new\n'],
  ['without the previous file if it is followed', 100, true, 'new\n'],
])('a rotated log is read %s', async (_, bytes, follows, expected) => {
  const nodesDir = await mkdtemp(join(tmpdir(), 'console-logs-'));
  cleanUps.push(() => rm(nodesDir, { recursive: true, force: true }));
  const file = join(nodesDir, 'node-1', 'logs', 'marathon.log');
  await mkdir(dirname(file), { recursive: true });
  await writeFile(file, 'new\n');
  await writeFile(`${file}.1`, 'old\n');
  const stop = new AbortController();
  const settings = { nodesDir } as ConsoleSettings;
  const clock = { ...systemClock, after: (_: number, fn: () => void) => systemClock.after(0, fn) };
  const range = { bytes, lines: 0, follows, signal: stop.signal, clock };
  let read = '';
  for await (const chunk of await openLog(settings, { node: 'node-1', component: 'marathon' }, range)) {
    read += chunk;
    if (follows) stop.abort();
  }
  expect(read).toBe(expected);
});
