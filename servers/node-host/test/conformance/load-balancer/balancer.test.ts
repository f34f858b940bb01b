import { once } from 'node:events';
import { createServer as createHttpServer, get, type ServerResponse } from 'node:http';
import { connect, createServer } from 'node:net';
import { connect as connectTls } from 'node:tls';
import { afterEach, describe, expect, it } from 'vitest';
import { WebSocket, WebSocketServer } from 'ws';
import { createAppPeer, waitForEvent } from '#support/http/relay/peer';
import { createMovableClock, systemClock } from '#support/time/clock';
import { createStoppedClock, createTolerantClock } from '#test/support/server-clocks';
import { cleanUp } from '../console/harness.ts';
import { appWith, call, echo, serve, serveHttp, startBalancer, taskAt } from './harness.ts';

afterEach(cleanUp);

const shop = { HAPROXY_0_VHOST: 'shop.example.com' };
const startTask = async (name: string, more?: object) => taskAt(await serveHttp(echo(name)), more);
const appOf = ({ text }: { text: string }): string => (text.startsWith('{') ? JSON.parse(text).app : text);

/** A balancer with the app /shop. */
async function startShop(tasks: object[], labels: object = shop, clock = createMovableClock(createTolerantClock())) {
  const balancer = await startBalancer({}, { clock });
  const port = balancer.free[0]!;
  const setTasks = (...now: object[]) =>
    balancer.setApps({ ...appWith('/shop', port, labels, now), healthChecks: [{ protocol: 'MESOS_HTTP' }] });
  await setTasks(...tasks);
  return { ...balancer, clock, port, setTasks };
}

/** Sends bytes, closes its own side, and reads to the end. */
async function exchangeBytes(port: number, text: string): Promise<string> {
  return Buffer.concat(await connect(port, '127.0.0.1').end(text).toArray()).toString();
}

it('keeps serving virtual hosts if an app has their port as its service port', async () => {
  const { ports, free, setApps } = await startBalancer();
  const shopApp = appWith('/shop', free[0]!, shop, [await startTask('shop')]);
  await setApps(shopApp, appWith('/other', ports.http, {}, [await startTask('other')]));
  expect(appOf(await call(ports.http, { host: 'shop.example.com' }))).toBe('shop');
  expect(appOf(await call(ports.http))).toBe('other');
  await setApps(shopApp, appWith('/other', ports.http, {}, []));
  expect(appOf(await call(ports.http, { host: 'shop.example.com' }))).toBe('shop');
});

describe('the instances', () => {
  it('are only the healthy, running tasks', async () => {
    const { port } = await startShop([
      await startTask('sick', { healthCheckResults: [{ alive: true }, { alive: false }] }),
      await startTask('unchecked', { healthCheckResults: [] }),
      await startTask('killing', { state: 'TASK_KILLING' }),
      await startTask('staging', { state: 'TASK_STAGING' }),
      await startTask('unreachable', { state: 'TASK_UNREACHABLE' }),
      await startTask('well'),
    ]);
    for (let i = 0; i < 6; i++) expect(appOf(await call(port))).toBe('well');
  });

  it('stay while Marathon is away, and while its new leader has checked none', async () => {
    const task = await startTask('well');
    const { port, marathon, state, setTasks } = await startShop([task]);
    state.isAway = true;
    const count = () => marathon.requests.filter(({ path }) => path === '/v2/apps').length;
    const before = count();
    marathon.updatePorts({});
    await expect.poll(count).toBeGreaterThan(before + 1);
    expect(appOf(await call(port))).toBe('well');
    state.isAway = false;
    await setTasks({ ...task, healthCheckResults: [] });
    expect(appOf(await call(port))).toBe('well');
  });

  it('are containers at their own addresses, with the ports of their own version', async () => {
    const { free, setApps } = await startBalancer();
    const [first, second] = [await serveHttp(echo('first')), await serveHttp(echo('second'))];
    const task = taskAt(free[1]!, { host: '127.0.0.2', ipAddresses: [{ ipAddress: '127.0.0.1' }] });
    for (const containerPort of [first, second]) {
      const container = { portMappings: [{ containerPort, hostPort: 0, servicePort: free[0] }] };
      await setApps({ ...appWith('/shop', 0, shop, [task]), container });
      expect(appOf(await call(free[0]!))).toBe('first');
    }
  });
});

it('says in the body why it answers 503', async () => {
  const { ports, free, clock, setTasks } = await startShop([], { ...shop, HAPROXY_0_PATH: '/a' });
  const reason = async (host = 'shop.example.com', path = '/a') => {
    const { status, text } = await call(ports.http, { host, path });
    return `${status} ${text}`;
  };
  expect(await reason('other.test')).toContain("503 No app has the virtual host 'other.test'");
  expect(await reason('shop.example.com', '/b')).toMatch(/^503 .* has a rule for this path/);
  expect(await reason()).toContain('503 /shop has no running instance');
  await setTasks(taskAt(free[1]!, { healthCheckResults: [{ alive: false }] }));
  expect(await reason()).toContain('503 /shop has no healthy instance');
  await setTasks(taskAt(free[1]!));
  // The balancer waits two seconds for a successor.
  const stopSkipping = systemClock.every(10, () => void clock.advance(500));
  const lastReason = await reason().finally(stopSkipping);
  expect(lastReason).toContain(`503 The instance of /shop at 127.0.0.1:${free[1]} can't be reached`);
});

describe('a request', () => {
  const echoBody = () => serveHttp((request, response) => request.pipe(response));

  it.each(['http', 'tcp'])('goes to another instance with its body if one refuses, in %s mode', async (mode) => {
    const { port, free, setTasks } = await startShop([], { HAPROXY_0_MODE: mode });
    await setTasks(taskAt(free[1]!), taskAt(await echoBody()));
    const body = 'x'.repeat(200_000);
    for (let i = 0; i < 2; i++) expect((await call(port, { body })).text).toBe(body);
  });

  it('waits for the successor of the only instance', async () => {
    const { port, free, setTasks } = await startShop([], shop, createStoppedClock());
    const successor = await startTask('successor');
    await setTasks(taskAt(free[1]!));
    const reply = call(port);
    await setTasks(successor);
    expect(appOf(await reply)).toBe('successor');
  });

  it('is repeated with its body if an instance resets it and stops listening', async () => {
    const server = createServer((socket) =>
      socket.once('data', () => {
        server.close();
        socket.resetAndDestroy();
      }),
    );
    const resetting = await serve(server);
    const { port } = await startShop([taskAt(resetting), taskAt(await echoBody())]);
    for (let i = 0; i < 2; i++) expect((await call(port, { body: 'order' })).text).toBe('order');
  });

  it('counts as reset if the app closes its connection just before it arrives', async () => {
    const server = createServer();
    const socket = connect(await serve(server), '127.0.0.1');
    const [[accepted]] = await Promise.all([once(server, 'connection'), once(socket, 'connect')]);
    const app = createAppPeer(socket);
    accepted.destroy();
    socket.write('POST / HTTP/1.1\r\n\r\n');
    while (!app.isEnded) await waitForEvent(app);
    expect(app.error).toMatchObject({ code: expect.stringMatching(/^(EPIPE|ECONNRESET)$/) });
  });

  it.each(['destroy', 'resetAndDestroy'] as const)(
    'is not repeated if the app may have processed it before %s',
    async (close) => {
      let orders = 0;
      const dropping = await serveHttp((request, response) => {
        if (request.method === 'GET') return void response.end();
        orders++;
        request.resume().once('end', () => request.socket[close]());
      });
      const { port } = await startShop([taskAt(dropping)]);
      await call(port);
      expect([(await call(port, { body: 'order' })).status, orders]).toEqual([502, 1]);
    },
  );

  it('goes to another instance when Marathon has lost the one for which it waits', async () => {
    const arrived = Promise.withResolvers<void>();
    const { port, clock, setTasks } = await startShop([taskAt(await serveHttp(() => arrived.resolve()))]);
    const reply = call(port);
    await arrived.promise;
    await setTasks(await startTask('replacement'));
    await clock.advance(2_000);
    expect(appOf(await reply)).toBe('replacement');
  });

  it('is finished by an instance that is being killed, after its port has closed', async () => {
    const arrived = Promise.withResolvers<ServerResponse>();
    const task = taskAt(await serveHttp((_, response) => arrived.resolve(response)));
    const { port, setTasks } = await startShop([task]);
    const reply = call(port);
    const response = await arrived.promise;
    await setTasks({ ...task, state: 'TASK_KILLING' });
    expect((await call(port)).status).toBe('refused');
    response.end('done');
    expect((await reply).text).toBe('done');
  });

  it('gets the headers of a stream before its first event, and ends the stream when it leaves', async () => {
    const closed = Promise.withResolvers<void>();
    const streaming = await serveHttp((_, response) => response.once('close', () => closed.resolve()).flushHeaders());
    const { port } = await startShop([taskAt(streaming)]);
    const client = connect(port, '127.0.0.1');
    client.write('GET / HTTP/1.1\r\nHost: localhost\r\n\r\n');
    expect(String(await once(client, 'data'))).toMatch(/^HTTP\/1.1 200/);
    client.resetAndDestroy();
    await closed.promise;
  });

  it('may be HTTP/1.0 without a host, from a client that closes its side', async () => {
    const { port } = await startShop([await startTask('shop')]);
    expect(await exchangeBytes(port, 'GET / HTTP/1.0\r\n\r\n')).toMatch(/^HTTP\/1.1 200.*"app":"shop"/s);
  });

  it('that offers HTTP/2 does not take the next ones on its connection with it', async () => {
    const { ports, free, setApps } = await startBalancer();
    await setApps(
      appWith('/web', free[0]!, shop, [await startTask('web')]),
      appWith('/api', free[1]!, { ...shop, HAPROXY_0_PATH: '/api' }, [await startTask('api')]),
    );
    const get = (path: string, more = '') => `GET ${path} HTTP/1.1\r\nHost: shop.example.com\r\n${more}\r\n`;
    const text = await exchangeBytes(ports.http, get('/', 'Connection: Upgrade\r\nUpgrade: h2c\r\n') + get('/api'));
    expect(text.match(/"app":"\w+"/g)).toEqual(['"app":"web"', '"app":"api"']);
  });

  it.each(['HTTP/1.1 099 Odd\r\n\r\n', 'HTTP/1.1 101 \r\nConnection: upgrade\r\nUpgrade: x\r\n\r\n', 'no HTTP'])(
    'fails alone if the app responds %j',
    async (text) => {
      const odd = await serve(createServer((socket) => socket.once('data', () => socket.end(text))));
      const { port, ports } = await startShop([taskAt(odd)]);
      expect(
        await call(port).then(
          ({ status }) => status,
          () => 502,
        ),
      ).toBe(502);
      expect((await call(ports.admin, { path: '/_haproxy_health_check' })).status).toBe(200);
    },
  );
});

it('passes TCP unchanged, also if the server speaks first and the client closes its side', async () => {
  const server = createServer({ allowHalfOpen: true }, (socket) => {
    socket.write('hello ');
    socket.pipe(socket);
  });
  const { port } = await startShop([taskAt(await serve(server))], {});
  expect(await exchangeBytes(port, 'world')).toBe('hello world');
  const silent = connect(port, '127.0.0.1');
  expect(String(await once(silent, 'data'))).toBe('hello ');
  silent.destroy();
});

it.each(['ws', 'wss'])('carries WebSockets from browsers by %s', async (scheme) => {
  const server = createHttpServer();
  new WebSocketServer({ server }).on('connection', (socket, { headers }) =>
    socket.on('message', (message) => socket.send(`${message} ${headers.host} ${headers['x-forwarded-port']}`)),
  );
  const { ports } = await startShop([taskAt(await serve(server))]);
  const headers = { Host: `shop.example.com.dev.localhost:${ports.browsers}` };
  const socket = new WebSocket(`${scheme}://127.0.0.1:${ports.browsers}/`, { headers, rejectUnauthorized: false });
  await once(socket, 'open');
  socket.send('hi');
  expect(String((await once(socket, 'message'))[0])).toBe(`hi shop.example.com ${scheme === 'ws' ? 80 : 443}`);
  socket.terminate();
});

describe('a browser', () => {
  const local = 'shop.example.com.dev.localhost:20101';

  it('is redirected to HTTPS at the same port, where the app sees its production name', async () => {
    const { ports } = await startShop([await startTask('shop')], { ...shop, HAPROXY_0_REDIRECT_TO_HTTPS: 'true' });
    expect((await call(ports.browsers, { host: local, path: '/a?b' })).headers.location).toBe(`https://${local}/a?b`);
    const headers = { Origin: `https://${local}`, Referer: `https://${local}/form` };
    expect(JSON.parse((await call(ports.browsers, { host: local, sni: 'any.test', headers })).text)).toMatchObject({
      host: 'shop.example.com',
      forwarded: ['port=443', 'proto=https', 'for=127.0.0.1'],
      headers: { origin: 'https://shop.example.com', referer: 'https://shop.example.com/form' },
    });
  });

  it.each([
    ['https://shop.example.com/login?a', `https://${local}/login?a`],
    ['http://shop.example.com:80', `http://${local}`],
    ['https://shop.example.com.other.test/', 'https://shop.example.com.other.test/'],
    ['/login', '/login'],
  ])('that the app redirects to %s goes to %s, and keeps its cookie', async (given, expected) => {
    const headers = { Location: given, 'Set-Cookie': 'a=b; Domain=.example.com; Secure' };
    const { ports } = await startShop([
      taskAt(await serveHttp((_, response) => response.writeHead(302, headers).end())),
    ]);
    expect((await call(ports.browsers, { host: local })).headers).toMatchObject({
      location: expected,
      'set-cookie': ['a=b; Domain=.example.com.dev.localhost; Secure'],
    });
  });

  it('gets early hints that lead to the local host name', async () => {
    const app = await serveHttp((_, response) =>
      response.writeEarlyHints({ link: '<https://shop.example.com/a.css>; rel=preload' }, () => response.end()),
    );
    const { ports } = await startShop([taskAt(app)]);
    const request = get({ host: '127.0.0.1', port: ports.browsers, headers: { host: local }, agent: false });
    const [[hints], [response]] = await Promise.all([once(request, 'information'), once(request, 'response')]);
    response.resume();
    expect(hints.headers.link).toBe(`<https://${local}/a.css>; rel=preload`);
  });

  it('reaches a service port by its number, and an app by its id', async () => {
    const { ports, port } = await startShop([await startTask('shop')]);
    expect(appOf(await call(ports.browsers, { host: `${port}.dev.localhost:1` }))).toBe('shop');
    expect(appOf(await call(ports.browsers, { headers: { 'X-Marathon-App-Id': '/shop' } }))).toBe('shop');
  });

  it('gets the same certificate after a restart', async () => {
    const { ports, restart } = await startBalancer();
    const fetchFingerprint = async () => {
      const socket = connectTls({ host: '127.0.0.1', port: ports.browsers, rejectUnauthorized: false });
      await once(socket, 'secureConnect');
      const { fingerprint256 } = socket.getPeerCertificate();
      socket.destroy();
      return fingerprint256;
    };
    const first = await fetchFingerprint();
    await restart();
    expect(await fetchFingerprint()).toBe(first);
  });

  it('gets nothing by a foreign name that leads to this machine', async () => {
    const { ports, port } = await startShop([await startTask('shop')]);
    const headers = { 'X-Marathon-App-Id': '/shop' };
    for (const each of [port, ports.appId, ports.browsers, ports.http])
      for (const host of ['foreign.test', 'localhost.foreign.test', 'mesos.foreign.test', local.replace(':', '.test:')])
        expect((await call(each, { host, headers })).status, `${host} at ${each}`).toBe(503);
    for (const host of [
      'localhost:1',
      '[::1]:1',
      'shop.example.com',
      local,
      'marathon-lb.marathon.mesos',
      'db.service.consul',
    ])
      expect((await call(port, { host })).status, host).toBe(200);
  });
});

it("closes its clients' connections when it stops", async () => {
  const { ports, stop } = await startBalancer();
  const client = connect(ports.browsers, '127.0.0.1');
  client.write('GET / HTTP/1.1\r\nHost: localhost\r\n\r\n');
  await once(client, 'data');
  await Promise.all([once(client, 'close'), stop()]);
  expect(client.readableEnded).toBe(true);
});

it('lets tasks in Docker call a service port by any name', async () => {
  const { free, setApps } = await startBalancer({ gateway: '127.0.0.9' });
  await setApps(appWith('/shop', free[0]!, shop, [await startTask('shop')]));
  expect(appOf(await call(free[0]!, { host: 'upstream_of_nginx' }))).toBe('shop');
});

describe('a port', () => {
  it('is given up for a task at once, and opened again after it', async () => {
    const { ports, agent } = await startShop([await startTask('shop')]);
    agent.takePorts([ports.http]);
    const own = createHttpServer(echo('own')).listen(ports.http, '127.0.0.1');
    await once(own, 'listening');
    expect(appOf(await call(ports.http))).toBe('own');
    await once(own.close(), 'close');
    agent.takePorts([]);
    await expect.poll(async () => appOf(await call(ports.http, { host: 'shop.example.com' }))).toBe('shop');
  });

  it("is left to the user's own /marathon-lb, while browsers are still served", async () => {
    const { ports, free, setApps } = await startBalancer();
    await setApps(appWith('/shop', free[0]!, shop, [await startTask('shop')]), {
      id: '/marathon-lb',
      instances: 1,
      networks: [],
    });
    for (const port of [free[0]!, ports.http, ports.admin]) expect((await call(port)).status).toBe('refused');
    expect(appOf(await call(ports.browsers, { host: 'shop.example.com' }))).toBe('shop');
  });

  it('is reported if the cluster, another program or another app has it, and opened once it is free', async () => {
    const clock = createMovableClock(createTolerantClock());
    const { ports, setApps, listProblems } = await startBalancer({}, { clock });
    const program = createServer();
    const taken = await serve(program);
    const tasks = async (name: string) => [await startTask(name)];
    await setApps(
      appWith('/a', ports.statusPort, {}, await tasks('a')),
      appWith('/b', taken, {}, await tasks('b')),
      appWith('/c', taken, {}, await tasks('c')),
    );
    expect((await listProblems())?.sort()).toEqual([
      expect.stringContaining(`/a on port ${ports.statusPort}: it belongs to the cluster`),
      expect.stringContaining(`/b on port ${taken}: another program or cluster uses it`),
      expect.stringContaining(`/c on port ${taken}, which /b has too`),
    ]);
    program.close();
    await clock.advance(1_000);
    await expect.poll(async () => appOf(await call(taken))).toBe('b');
  });
});

it('serves the VIPs of apps and pods whose ports differ from those of their tasks', async () => {
  const { ports, free, state, setApps } = await startBalancer();
  const networks = [{ mode: 'host' }];
  const withVip = async (id: string, vip: string) => ({
    id,
    networks,
    portDefinitions: [{ port: 0, protocol: 'tcp', labels: { VIP_0: vip } }],
    tasks: [await startTask(id)],
  });
  const endpoints = [{ name: 'http', hostPort: 0, labels: { VIP_0: `/db:${free[0]}` } }];
  const containers = [{ endpoints: [{ name: 'http', allocatedHostPort: await serveHttp(echo('/pod')) }] }];
  state.pods = [
    {
      id: '/pod',
      spec: { id: '/pod', networks, containers: [{ endpoints }] },
      instances: [{ id: 'pod.1', status: 'STABLE', agentHostname: '127.0.0.1', networks: [], containers }],
    },
  ];
  await setApps(await withVip('/db', `/db:${free[0]}`), await withVip('/a', '/a:80'), await withVip('/b', '/b:80'));
  expect([appOf(await call(free[0]!)), appOf(await call(free[0]!))].sort()).toEqual(['/db', '/pod']);
  for (const name of ['a', 'b'])
    expect(appOf(await call(ports.http, { host: `${name}.marathon.l4lb.thisdcos.directory` }))).toBe(`/${name}`);
});
