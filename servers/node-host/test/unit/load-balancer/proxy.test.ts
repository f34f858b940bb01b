/** How the balancer uses its connections to instances. The sockets are in memory, and the test moves the clock. */
import { setImmediate as nextTurn } from 'node:timers/promises';
import { describe, expect, it } from 'vitest';
import type { AppInfo } from '#protocols/marathon/types';
import type { BalancerSettings } from '#protocols/marathon-lb/settings';
import { createLogger } from '#support/logging/logger';
import { createNetwork } from '#support/net/network';
import { createFakeHosts } from '#test/support/fake-hosts';
import { createManualClock } from '#test/support/manual-clock';
import { MemorySocket } from '#test/support/memory-socket';
import { createBalancer, sweepConnections } from '../../../src/load-balancer/balancer.ts';
import { createConnections } from '../../../src/load-balancer/connections.ts';
import { buildRoutes } from '../../../src/load-balancer/routes.ts';
import { appWith, taskAt } from '../../conformance/load-balancer/harness.ts';

const head = (start: string, ...headers: string[]) =>
  [`${start} HTTP/1.1`, 'Host: web', ...headers, '', ''].join('\r\n');
const get = head('GET /');
const post = (body: string) => head('POST /', `Content-Length: ${body.length}`) + body;
const ok = (length = 0) => `HTTP/1.1 200 OK\r\nContent-Length: ${length}\r\n\r\n`;
const statusesOf = ({ sent }: MemorySocket) => sent.match(/(?<=HTTP\/1.1 )\d+/g)?.join() ?? '';
const [browserPort, tcpPort, firstNodePort] = [8101, 10_001, 8100];
const production = { silenceMs: 30_000 };

/** A balancer for the virtual host `web` and for a port in TCP mode. Each has one instance, which the test plays. */
function createProxy(changes: Partial<BalancerSettings> = {}, labels: object = {}) {
  const settings: BalancerSettings = {
    address: '127.0.0.1',
    statusPort: 1,
    browsers: { host: '127.0.0.1', port: browserPort, domain: 'dev.test' },
    ports: { http: 80, https: 443, admin: 9090, appId: 9091 },
    reservedPorts: [],
    marathon: [],
    clusterNames: [],
    reachesContainers: false,
    servesVips: false,
    certificateFile: '',
    ...changes,
  };
  const clock = createManualClock();
  /** `apps` has the instances' ends of all connections. The next `refusals` connections are refused. */
  const state = { apps: [] as MemorySocket[], refusals: 0, log: [] as string[] };
  const hosts = createFakeHosts();
  const connect = (port: number, host: string) => {
    if (hosts.lost.has(host)) return hosts.connect(port, host);
    const app = new MemorySocket(false);
    Object.defineProperties(app, { bytesRead: { value: 0 }, bytesWritten: { get: () => app.sent.length } });
    if (state.refusals-- > 0) void app.fail('ECONNREFUSED');
    else process.nextTick(() => state.apps.push(app) && app.emit('connect'));
    return app.socket;
  };
  const log = createLogger((line) => state.log.push(line), '');
  const network = { ...createNetwork(), connect };
  const balancer = createBalancer(settings, { argv: [], env: {}, log, clock, random: () => 0, network });
  const setTasks = (...tasks: object[]) => {
    const withIds = (name: string) => tasks.map((task) => ({ ...task, id: name }));
    const apps = [
      appWith('/web', 10_000, { HAPROXY_0_VHOST: 'web', ...labels }, withIds('web.1')),
      appWith('/db', tcpPort, {}, withIds('db.1')),
    ];
    balancer.routes = buildRoutes({ apps: apps as unknown as AppInfo[], pods: [] }, settings);
  };
  setTasks(taskAt(31_000));
  const connections = createConnections(balancer);
  return Object.assign(state, {
    balancer,
    clock,
    hosts,
    setTasks,
    ...connections,
    async open(packets: string[], localPort = 80) {
      const client = Object.assign(new MemorySocket(), { localPort });
      connections.accept(client.socket);
      await nextTurn();
      await client.receive(...packets);
      return client;
    },
    /** Lets time pass, and then sweeps once. */
    async pass(ms: number) {
      clock.advance(ms);
      sweepConnections(balancer);
      await nextTurn();
    },
  });
}

describe("an instance's connection", () => {
  it.each([
    ['is reused for the next GET', ok(), get, 1],
    ['is not reused for a POST', ok(), post(''), 2],
    ['is not reused after surplus bytes', `${ok()}HTTP/1.1 404 \r\n\r\n`, get, 2],
  ])('%s', async (_, response, next, count) => {
    const proxy = createProxy();
    const client = await proxy.open([get]);
    await proxy.apps[0]!.receive(response);
    await client.receive(next);
    await proxy.apps.at(-1)!.receive(ok());
    expect([statusesOf(client), proxy.apps.length, proxy.apps[0]!.destroyed]).toEqual([
      '200,200',
      count,
      response !== ok(),
    ]);
    expect(proxy.balancer.links.size).toBe(0);
  });

  it.each(['at the next sweep', 'with the balancer'])('is closed %s if it is idle', async (when) => {
    const proxy = createProxy();
    const clients = [await proxy.open([get]), await proxy.open([get])];
    for (const app of proxy.apps) await app.receive(ok());
    await (when === 'with the balancer' ? proxy.close() : proxy.pass(1_000));
    expect(proxy.apps.map(({ destroyed }) => destroyed)).toEqual([true, true]);
    expect([proxy.balancer.idleConnections.size, clients[0]!.destroyed]).toEqual([0, when === 'with the balancer']);
  });

  it.each([
    ['HTTP', 80],
    ['TCP', tcpPort],
  ])('in %s mode is closed at the second sweep after Marathon has lost the instance', async (_, port) => {
    const proxy = createProxy();
    await proxy.open([get], port);
    for (let i = 0; i < 2; i++) await proxy.pass(1_000);
    proxy.setTasks();
    await proxy.pass(1_000);
    expect([proxy.apps[0]!.sent.slice(0, 5), proxy.apps[0]!.destroyed]).toEqual(['GET /', false]);
    await proxy.pass(1_000);
    expect([proxy.apps[0]!.destroyed, proxy.balancer.links.size]).toEqual([true, 0]);
  });

  it("outlives its instance while the client hasn't read the response", async () => {
    const proxy = createProxy();
    (await proxy.open([get])).stall();
    await proxy.apps[0]!.receive(ok(2));
    proxy.setTasks();
    for (let i = 0; i < 2; i++) await proxy.pass(1_000);
    expect(proxy.apps[0]!.destroyed).toBe(false);
  });
});

describe('a request whose node leaves the network before Marathon notices', () => {
  it.each([
    ['is repeated at another instance if it is a GET', get, 80, ['200', false]],
    ['gets a 502 if it is a POST', post('hi'), 80, ['502', false]],
    ['is reset in TCP mode', get, tcpPort, ['', true]],
  ])('%s', async (_, request, port, expected) => {
    const proxy = createProxy();
    const [lost, other] = ['node-1', 'node-2'].map((host) => ({ ...taskAt(31_000), host }));
    proxy.setTasks(lost!);
    const client = await proxy.open([request], port);
    proxy.setTasks(other!);
    Object.assign(proxy.balancer.routes, { liveAddresses: new Set(['node-1:31000', 'node-2:31000']) });
    proxy.hosts.lost.add('node-1');
    await proxy.pass(3_000);
    await nextTurn();
    await proxy.apps[1]?.receive(ok());
    expect([statusesOf(client), client.wasReset]).toEqual(expected);
  });

  it('goes to another instance if it is still connecting, also on a busy machine', async () => {
    const proxy = createProxy();
    proxy.clock.overload(60_000);
    proxy.hosts.lost.add('node-1');
    proxy.setTasks({ ...taskAt(31_000), host: 'node-1' });
    const client = await proxy.open([post('hi')]);
    proxy.setTasks(taskAt(31_000));
    await proxy.pass(3_000);
    await nextTurn();
    await proxy.apps[0]?.receive(ok());
    expect(statusesOf(client)).toBe('200');
  });
});

describe('a silent connection', () => {
  const upgrade = head('GET /', 'Connection: Upgrade', 'Upgrade: echo');
  const switched = 'HTTP/1.1 101 \r\n\r\n';
  const hourMs = 3_600_000;

  it.each<
    [string, Partial<BalancerSettings>, port: number, request: string, response: string, hasEnded: boolean, number]
  >([
    ['a request in production', production, 80, get, '', false, 30_000],
    ['a tunnel in production', production, 80, upgrade, switched, false, hourMs],
    ['TCP in production', production, tcpPort, get, '', false, hourMs],
    ['a stream whose client has ended', {}, 80, get, ok(2), true, 30_000],
    ['a stream', {}, 80, get, ok(2), false, 0],
    ['a request whose client has ended', {}, 80, get, '', true, 0],
    ['a tunnel', {}, 80, upgrade, switched, false, 0],
    ['TCP', {}, tcpPort, get, '', false, 0],
  ])('of %s has its time limit, or none', async (_, settings, port, request, response, hasEnded, limitMs) => {
    const proxy = createProxy(settings);
    const client = await proxy.open([request], port);
    await proxy.apps[0]!.receive(response);
    if (hasEnded) await client.receive(null);
    await proxy.pass(0);
    await proxy.pass((limitMs || 24 * hourMs) - 1);
    expect(proxy.apps[0]!.destroyed).toBe(false);
    await proxy.pass(1);
    expect(proxy.apps[0]!.destroyed).toBe(limitMs > 0);
  });

  it('has its time counted from the last byte, and then gets a 504', async () => {
    const proxy = createProxy(production);
    const client = await proxy.open([head('POST /', 'Content-Length: 2')]);
    await proxy.pass(0);
    await client.receive('h');
    await proxy.pass(30_000);
    expect(statusesOf(client)).toBe('');
    await proxy.pass(30_000);
    expect(statusesOf(client)).toBe('504');
  });

  it.each([
    ['before its first byte', [], true],
    ['while it waits for a response', [get], false],
  ])('of a browser in production is closed after 15 s %s: %s', async (_, packets, isClosed) => {
    const proxy = createProxy(production);
    const client = await proxy.open(packets, browserPort);
    await proxy.pass(15_000);
    expect(client.destroyed).toBe(isClosed);
  });
});

describe('a request whose connection fails', () => {
  it.each<[string, request: string, code: string, refusals: number, status: string]>([
    ['repeats a GET after a reset', get, 'ECONNRESET', 0, '200'],
    ['repeats a GET after a broken pipe', get, 'EPIPE', 0, '200'],
    ['repeats a GET whose instance is lost', get, 'EHOSTUNREACH', 0, '200'],
    ['gives up a GET after another error', get, 'EIO', 0, '502'],
    ['repeats a POST if the instance has reset it and stopped listening', post('hi'), 'ECONNRESET', 1, '200'],
    ['gives up a POST if the instance still listens', post('hi'), 'ECONNRESET', 0, '502'],
    ['gives up a POST after another error', post('hi'), 'EIO', 1, '502'],
    ['gives up a POST of over 64 kB', post('x'.repeat(65_537)), 'ECONNRESET', 1, '502'],
  ])('%s', async (_, request, code, refusals, status) => {
    const proxy = createProxy();
    const client = await proxy.open([request]);
    proxy.refusals = refusals;
    await proxy.apps[0]!.fail(code);
    await proxy.apps.at(-1)!.receive(ok());
    expect(statusesOf(client)).toBe(status);
  });

  it('is repeated on a new connection if a reused one closes', async () => {
    const proxy = createProxy();
    const [client] = [await proxy.open([get]), await proxy.open([get])];
    for (const app of proxy.apps) await app.receive(ok());
    await client.receive(get);
    await proxy.apps[1]!.receive(null);
    await proxy.apps[2]!.receive(ok());
    expect(statusesOf(client)).toBe('200,200');
  });

  it.each([
    ['HTTP', 80],
    ['TCP', tcpPort],
  ])('in %s mode opens no other connection once its client is gone', async (_, port) => {
    const proxy = createProxy();
    proxy.refusals = 1;
    await (await proxy.open([get], port)).fail('ECONNRESET');
    await proxy.pass(100);
    expect(proxy.apps).toHaveLength(0);
  });

  it.each([
    ['a 503 in HTTP mode', 80, ['503', false]],
    ['a reset in TCP mode', tcpPort, ['', true]],
  ])('gets %s if the instance refuses for 2 s', async (_, port, expected) => {
    const proxy = createProxy();
    proxy.refusals = 100;
    const client = await proxy.open([get], port);
    await proxy.pass(2_001);
    expect([statusesOf(client), client.wasReset]).toEqual(expected);
  });
});

describe("a client's connection", () => {
  it.each([
    ['is routed by its host', undefined, '200'],
    ['is not routed by its host if Docker publishes that port', true, '503'],
  ] as const)("to the first node's port %s", async (_, isPublished, status) => {
    const proxy = createProxy({
      failover: { port: firstNodePort, peers: [], index: 1, ...(isPublished && { isPublished }) },
    });
    const client = await proxy.open([get], firstNodePort);
    await proxy.apps[0]?.receive(ok());
    expect(statusesOf(client)).toBe(status);
  });

  it('is closed if its client has left before it was accepted', async () => {
    const client = Object.assign(new MemorySocket(), { localPort: browserPort });
    await client.resume().receive(null);
    createProxy().accept(client.socket);
    expect(client.destroyed).toBe(true);
  });

  it('is closed if it sends plain HTTP to port 443', async () => {
    const client = await createProxy().open([get], 443);
    expect([client.sent, client.destroyed]).toEqual(['', true]);
  });

  it('has a line in the log for each request, with a printable host and a short path', async () => {
    const proxy = createProxy();
    const client = await proxy.open([get]);
    await proxy.apps[0]!.receive(ok());
    await client.receive(`GET /${'a'.repeat(500)} HTTP/1.1\r\nHost: w\xe9b\r\n\r\n`);
    expect(proxy.log.map((line) => line.replace(/^.*?request /, ''))).toEqual([
      'method=GET host=web path=/ app=/web task=web.1 status=200 time=0ms\n',
      `method=GET host=w?b path=/${'a'.repeat(499)}… status=503 time=0ms reason="No app has the virtual host 'w?b'. An app gets it by the labels HAPROXY_GROUP and HAPROXY_0_VHOST."\n`,
    ]);
  });
});

describe('the headers', () => {
  const forwarded = ['X-Forwarded-Port: 80', 'X-Forwarded-For: 127.0.0.2'];
  const closing = [...forwarded, 'Connection: close'];

  it.each([
    ['GET /', ['X-Forwarded-Port: 1', 'X-A: 1'], ['X-A: 1', ...forwarded]],
    ['POST /', [], ['Content-Length: 0', ...closing]],
    ['POST /', ['Content-Length: 0'], ['Content-Length: 0', ...closing]],
    ['POST /', ['Transfer-Encoding: chunked'], ['Transfer-Encoding: chunked', ...closing]],
  ])('of %s with %j reach the app as %j', async (start, given, expected) => {
    const proxy = createProxy();
    await proxy.open([head(start, ...given)]);
    expect(proxy.apps[0]!.sent).toBe(head(start, ...expected));
  });

  it('tell the app if the client has used TLS', async () => {
    const proxy = createProxy();
    const client = Object.assign(new MemorySocket(), { encrypted: true });
    proxy.accept(client.socket);
    await client.receive(get);
    expect(proxy.apps[0]!.sent).toContain('\r\nX-Forwarded-Proto: https\r\n');
  });

  it('of a sticky app have its cookie only until the client sends it', async () => {
    const proxy = createProxy({}, { HAPROXY_0_STICKY: 'true' });
    const client = await proxy.open([get]);
    await proxy.apps[0]!.receive(ok());
    const [cookie] = /mesosphere_server_id=\w+/.exec(client.sent)!;
    client.sent = '';
    await client.receive(head('GET /', `Cookie: ${cookie}`));
    await proxy.apps[0]!.receive(ok());
    expect(client.sent).toBe(ok());
  });
});

describe('a request that gets no response', () => {
  it('has one line in the log once its client has left, and counts as no failure', async () => {
    const proxy = createProxy();
    const client = await proxy.open([get]);
    await proxy.pass(60_000);
    expect(proxy.log).toEqual([]);
    await client.receive(null);
    await proxy.pass(1000);
    await proxy.pass(1000);
    expect(proxy.log).toEqual([
      expect.stringMatching(/path=\/ .* status=aborted time=61000ms reason="The client left/),
    ]);
    await proxy.apps[0]!.receive('HTTP/1.1 500 Broken pipe\r\nContent-Length: 0\r\n\r\n');
    expect(proxy.log).toHaveLength(1);
    expect(proxy.balancer.failedRequests.list()).toEqual([]);
  });

  it("has the balancer's reason in the log after a timeout, and is counted for its task", async () => {
    const proxy = createProxy(production);
    await proxy.open([get]);
    await proxy.pass(1000);
    await proxy.pass(30_000);
    expect(proxy.log).toEqual([expect.stringMatching(/status=504 .* reason=".* didn't respond in time\."/)]);
    expect(proxy.balancer.failedRequests.list()).toMatchObject([
      { taskId: 'web.1', status: 504, gatewayFailure: 'timeout' },
    ]);
  });
});
