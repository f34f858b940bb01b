/** @module-tag extended */
/** What the table of exchanges can't show: large bodies, the reuse of connections, timeouts and the log. */
import { once } from 'node:events';
import type { ServerResponse } from 'node:http';
import { connect, createServer, type Socket } from 'node:net';
import { connect as connectTls } from 'node:tls';
import * as fc from 'fast-check';
import { afterEach, describe, expect, it } from 'vitest';
import { createLogger } from '#support/logging/logger';
import { createNetwork } from '#support/net/network';
import { systemClock } from '#support/time/clock';
import { createTolerantClock } from '#test/support/server-clocks';
import { cleanUp, cleanUps, startConsole, startMarathon } from '../console/harness.ts';
import { rows } from './exchanges.ts';
import { appWith, call, echo, serve, serveHttp, startBalancer, taskAt } from './harness.ts';

afterEach(cleanUp);

const host = 'web.demo.localhost';
const get = (headers = '') => `GET / HTTP/1.1\r\nHost: ${host}\r\n${headers}\r\n`;
const upgrade = 'Connection: Upgrade\r\nUpgrade: echo\r\n';
const switched = `HTTP/1.1 101 \r\n${upgrade}\r\n`;

/** Each starts a proxy in front of an app, and returns its port. */
const proxies = {
  async 'the load balancer'(appPort: number, ...options: Parameters<typeof startBalancer>) {
    const { ports, free, setApps } = await startBalancer(...options);
    await setApps(appWith('/web', free[0]!, { HAPROXY_0_VHOST: host }, [taskAt(appPort)]));
    return ports.http;
  },
  async "an app's address at the console"(appPort: number, ...[, context]: Parameters<typeof startBalancer>) {
    const app = { id: '/web', tasks: [taskAt(appPort)] };
    const marathon = await startMarathon(() => ({ status: 200, body: { app } }));
    return (await startConsole({ marathon: [marathon.url] }, context)).appsPort;
  },
};
const startWeb = proxies['the load balancer'];

function openClient(port: number): Socket {
  const client = connect({ port, host: '127.0.0.1', allowHalfOpen: true }).on('error', () => {});
  cleanUps.push(() => client.destroy());
  return client;
}

async function ask(client: Socket, text: string): Promise<string> {
  client.write(text);
  return String((await once(client, 'data'))[0]);
}

function createSkippingClock() {
  const periodicWork = new Set<() => void>();
  const sweep = () => {
    for (const work of periodicWork) work();
  };
  // The test runs the balancer's periodic work itself, instead of thousands of times in the hour that it skips.
  const every = (_ms: number, work: () => void) => {
    periodicWork.add(work);
    return () => void periodicWork.delete(work);
  };
  let skippedMs = 0;
  const clock = { ...createTolerantClock(), every, monotonic: () => systemClock.monotonic() + skippedMs };
  const skipMinutes = (minutes: number) => {
    sweep();
    skippedMs += minutes * 60_000;
    sweep();
  };
  return { clock, skipMinutes };
}

describe.each(Object.entries(proxies))('%s', (_, startProxy) => {
  it.each(['', 'Connection: close\r\n'])('relays a 413 of an app that resets an upload with %j', async (header) => {
    // The reset reaches the proxy before the response is read, and while more of the upload is waiting.
    const app = createServer((socket) =>
      socket.once('data', () =>
        socket.pause().write('HTTP/1.1 413 No\r\nContent-Length: 2\r\n\r\nno', () => socket.destroy()),
      ),
    );
    const port = await startProxy(await serve(app));
    const body = Buffer.alloc(8 << 20);
    for (let i = 0; i < 5; i++) {
      const client = openClient(port).pause();
      client.write(`POST / HTTP/1.1\r\nHost: ${host}\r\n${header}Content-Length: ${body.length}\r\n\r\n`);
      // Like a browser, this client only reads when it has sent everything.
      expect(await new Promise((resolve) => client.write(body, resolve))).toBeFalsy();
      expect(String(await once(client.resume(), 'data'))).toMatch(/^HTTP\/1.1 413 /);
    }
  });

  it('relays a large body both ways at once', { tags: ['slow'] }, async () => {
    const port = await startProxy(await serveHttp((request, response) => request.pipe(response)));
    const body = Array.from({ length: 1 << 20 }, (_, i) => i).join();
    expect((await call(port, { host, body })).text === body).toBe(true);
  });

  it('ends a stream when its client resets the connection', async () => {
    const closed = Promise.withResolvers<void>();
    const port = await startProxy(
      await serveHttp((_, response) => response.once('close', closed.resolve).flushHeaders()),
    );
    const client = openClient(port);
    expect(await ask(client, get())).toMatch(/^HTTP\/1.1 200/);
    client.resetAndDestroy();
    await closed.promise;
  });

  it('responds to a client that closes its sending side after the request', async () => {
    const client = openClient(await startProxy(await serveHttp((_, response) => response.end('hello'))));
    expect(String(await client.end(get()).toArray())).toMatch(/^HTTP\/1.1 200 .*hello$/s);
  });

  it('ends a silent stream whose client has left, but not one whose client waits', async () => {
    const { clock, skipMinutes } = createSkippingClock();
    const streams: ServerResponse[] = [];
    const app = await serveHttp((_, response) => streams.push(response) && response.flushHeaders());
    const port = await startProxy(app, {}, { clock });
    const [leaving, waiting] = [openClient(port), openClient(port)];
    for (const client of [leaving, waiting]) await ask(client, get());
    leaving.destroy();
    const hasEnded = () => {
      skipMinutes(120);
      return streams[0]!.destroyed;
    };
    await expect.poll(hasEnded).toBe(true);
    streams[1]!.write('event');
    expect(String(await once(waiting, 'data'))).toContain('event');
  });

  it('passes a large stream through a tunnel, and then its end', async () => {
    const app = createServer((socket) => socket.once('data', () => socket.end(switched + 'x'.repeat(8 << 20))));
    const client = openClient(await startProxy(await serve(app)));
    client.write(get(upgrade));
    expect(
      Buffer.concat(await client.toArray())
        .toString()
        .split('\r\n\r\n')[1],
    ).toHaveLength(8 << 20);
  });

  it("keeps a tunnel open for the app's bytes after the client has closed its side", async () => {
    const app = createServer({ allowHalfOpen: true }, (socket) => {
      socket.once('data', () => socket.write(switched)).on('end', () => socket.end('bye'));
    });
    const client = openClient(await startProxy(await serve(app)));
    await ask(client, get(upgrade));
    expect(String(await client.end().toArray())).toBe('bye');
  });
});

it.each([
  ['a long poll', false],
  ['a stream', true],
])('the console ends %s at once when its client leaves', async (_, hasBegun) => {
  const { clock, skipMinutes } = createSkippingClock();
  const arrived = Promise.withResolvers<ServerResponse>();
  const app = await serveHttp((_, response) => arrived.resolve(response));
  const client = openClient(await proxies["an app's address at the console"](app, {}, { clock }));
  client.write(get());
  const response = await arrived.promise;
  if (hasBegun) await Promise.all([once(client, 'data'), response.flushHeaders()]);
  else skipMinutes(0.01);
  client.destroy();
  await once(response, 'close');
  expect(response.writableEnded).toBe(false);
});

it.each([
  ['a length together with chunks', 'Content-Length: 9\r\nTransfer-Encoding: chunked\r\n\r\n2\r\nok\r\n0\r\n\r\n'],
  ['a repeated length', 'Content-Length: 2\r\nContent-Length: 2\r\n\r\nok'],
  ['a length that is too small', 'Content-Length: 2\r\n\r\nokHTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nno'],
])("doesn't reuse an app's connection after %s", async (_, rest) => {
  let connections = 0;
  const app = createServer((socket) => {
    connections++;
    socket.on('data', () => socket.write(`HTTP/1.1 200 OK\r\n${rest}`));
  });
  const port = await startWeb(await serve(app));
  for (let i = 0; i < 3; i++) expect((await call(port, { host })).text).toBe('ok');
  expect(connections).toBe(3);
});

describe('a client that is slow to send its request', () => {
  /** Starts a balancer whose timers of 15 or 30 seconds end only when the test says so. */
  async function startWithTimers(settings: { silenceMs?: number } = { silenceMs: 30_000 }) {
    const timers = new Set<() => void>();
    const after = (ms: number, work: () => void) => {
      if (ms < 15_000) return systemClock.after(ms, work);
      timers.add(work);
      return () => void timers.delete(work);
    };
    const { ports, free, setApps } = await startBalancer(settings, { clock: { ...systemClock, after } });
    const app = await serveHttp((request, response) => {
      if (request.method === 'POST') response.flushHeaders();
      request.pipe(response);
    });
    await setApps(appWith('/web', free[0]!, { HAPROXY_0_VHOST: host }, [taskAt(app)]));
    const endTimers = () => {
      for (const work of timers) work();
    };
    /** Resolves with all that the client receives until its connection is closed. */
    const waitForTimeout = async (client: Socket) => {
      await expect.poll(() => timers.size).toBe(1);
      endTimers();
      return String(await client.toArray());
    };
    return { ports, endTimers, waitForTimeout };
  }

  it.each(['', 'GET / HTTP/1.1\r\nHost: '])('gets a 408 after %j with the timing of production', async (text) => {
    const { ports, waitForTimeout } = await startWithTimers();
    const client = openClient(ports.http);
    client.write(text);
    expect(await waitForTimeout(client)).toMatch(/^HTTP\/1.1 408 /);
  });

  it('may pause in a body and between requests, but not in the headers of a later request', async () => {
    const { ports, endTimers, waitForTimeout } = await startWithTimers();
    const client = openClient(ports.http);
    await ask(client, get('Content-Length: 2\r\n').replace('GET', 'POST'));
    endTimers();
    let rest = '';
    client.on('data', (chunk) => (rest += chunk)).write('hi');
    await expect.poll(() => rest).toMatch(/hi\r\n0\r\n\r\n$/);
    endTimers();
    expect(await ask(client, get())).toMatch(/^HTTP\/1.1 200 /);
    client.write('GET /');
    expect(await waitForTimeout(client)).toMatch(/^HTTP\/1.1 408 /);
  });

  it('is disconnected if it begins no TLS handshake', async () => {
    const { ports, waitForTimeout } = await startWithTimers();
    expect(await waitForTimeout(openClient(ports.https))).toBe('');
  });

  it('has no limit with the timing of development', async () => {
    const { ports, endTimers } = await startWithTimers({});
    const client = openClient(ports.http);
    await ask(client, `${get()}GET / HTTP/1.1\r\n`);
    endTimers();
    expect(await ask(client, `Host: ${host}\r\n\r\n`)).toMatch(/^HTTP\/1.1 200 /);
  });
});

it.each(['TLSv1.2', 'TLSv1.3'] as const)('routes a client that offers to resume a session of %s', async (version) => {
  const { ports, free, setApps } = await startBalancer();
  await setApps(appWith('/web', free[0]!, { HAPROXY_0_VHOST: host }, [taskAt(await serveHttp(echo('web')))]));
  const options = { host: '127.0.0.1', servername: host, maxVersion: version, rejectUnauthorized: false };
  let session: Buffer | undefined;
  for (let i = 0; i < 2; i++) {
    const client = connectTls({ ...options, port: ports.https, session }).on('session', (next) => (session = next));
    client.write(get('Connection: close\r\n'));
    expect(String(await client.toArray())).toMatch(/^HTTP\/1.1 200 /);
  }
});

it.each(['TCP connection', 'tunnel'])('closes an idle %s after an hour with the timing of production', async (kind) => {
  const { clock, skipMinutes } = createSkippingClock();
  const { free, setApps } = await startBalancer({ silenceMs: 30_000 }, { clock });
  const app = await serve(createServer((socket) => socket.on('data', () => socket.write(switched))));
  await setApps(appWith('/db', free[0]!, kind === 'tunnel' ? { HAPROXY_0_VHOST: host } : {}, [taskAt(app)]));
  const client = openClient(free[0]!);
  await ask(client, get(upgrade));
  for (let i = 0; i < 2; i++) {
    skipMinutes(59);
    expect(await ask(client, 'ping')).toBe(switched);
  }
  const ended = new Promise((resolve) => client.once('end', resolve).once('close', resolve));
  skipMinutes(61);
  await ended;
});

it.each(['http', 'https', 'browsers'] as const)(
  'closes a connection to the %s port whose client has left before it was admitted',
  async (name) => {
    const network = createNetwork(undefined, async () => {
      // The client has closed its side at once, so the balancer reads that end before this response.
      await call(await serveHttp(echo('other')));
      return true;
    });
    const { ports, setApps } = await startBalancer({}, { network });
    await setApps();
    expect(await openClient(ports[name]).end().toArray()).toEqual([]);
  },
);

it('closes a connection whose client leaves during the TLS handshake', async () => {
  const { ports } = await startBalancer();
  const startOfHello = Buffer.of(22, 3, 1, 1, 0, 1);
  await once(openClient(ports.browsers).end(startOfHello).resume(), 'close');
});

it('responds over TLS to a client that has closed its side', async () => {
  const { ports, free, setApps } = await startBalancer();
  const body = 'x'.repeat(8 << 20);
  const app = await serveHttp((_, response) => response.end(body));
  await setApps(appWith('/web', free[0]!, { HAPROXY_0_VHOST: host }, [taskAt(app)]));
  const client = connectTls({ socket: openClient(ports.https), servername: host, rejectUnauthorized: false });
  expect(String(Buffer.concat(await client.end(get()).toArray())).endsWith(body)).toBe(true);
});

it('ends every connection, and logs no error, whatever is damaged in a request and a response', async () => {
  const errors: string[] = [];
  let response = '';
  const app = createServer((socket) => socket.once('data', () => socket.end(response, 'latin1')));
  const port = await startWeb(await serve(app), {}, { log: createLogger((line) => errors.push(line), '', 'warn') });
  const edits = fc.array(fc.tuple(fc.noBias(fc.nat()), fc.nat(3), fc.constantFrom('', ...'\r\n\0 :;,0f-\xff')), {
    maxLength: 3,
  });
  const damage = (text: string, changes: [number, number, string][]) =>
    changes.reduce(
      (now, [at, count, insert]) => now.slice(0, at % text.length) + insert + now.slice((at % text.length) + count),
      text,
    );
  const property = fc.property(fc.constantFrom(...Object.values(rows)), edits, edits, async (row, first, second) => {
    response = damage(row.response, second);
    const received = await openClient(port).end(damage(row.request, first), 'latin1').toArray();
    expect(Buffer.concat(received).toString()).toMatch(/^(HTTP\/1.1 \d{3} |$)/);
  });
  await fc.assert(property, { numRuns: 500 });
  expect(errors).toEqual([]);
});

it('logs each request without its query, also those that no app gets', async () => {
  const lines: string[] = [];
  const log = createLogger(
    (line) => lines.push(line.replace(/^.*?: /, '').replace(/=\d+ms(\n$)?/, '=…')),
    'load-balancer',
  );
  const arrived = Promise.withResolvers<void>();
  const app = await serveHttp((request, response) =>
    request.url === '/' ? arrived.resolve() : echo('web')(request, response),
  );
  const port = await startWeb(app, {}, { log });
  lines.length = 0;
  await call(port, { host, path: '/cart?token=secret', body: 'order' });
  await call(port, { host: 'other.test', path: `/${'a'.repeat(10_000)}` });
  await ask(openClient(port), 'GET /?token=secret\r\n\r\n');
  const leaving = openClient(port);
  leaving.write(get());
  await arrived.promise;
  leaving.resetAndDestroy();
  await expect
    .poll(() => lines)
    .toEqual([
      `request method=POST host=${host} path=/cart app=/web task=task-${app} status=200 time=…`,
      `request method=GET host=other.test path=/${'a'.repeat(499)}… status=503 time=… reason="No app has the virtual host 'other.test'. An app gets it by the labels HAPROXY_GROUP and HAPROXY_0_VHOST."\n`,
      'request status=400 reason="The request is invalid: its first line is not of the form `GET /path HTTP/1.1`."\n',
      `request method=GET host=${host} path=/ app=/web task=task-${app} status=aborted time=… reason="The client left before the app responded."\n`,
    ]);
});

it('logs a response that the app cuts off as aborted', async () => {
  const lines: string[] = [];
  const log = createLogger((line) => lines.push(line), 'load-balancer');
  const app = await serveHttp((_, response) => response.write('half', () => response.destroy()));
  openClient(await startWeb(app, {}, { log })).write(get());
  await expect.poll(() => lines.join()).toMatch(/status=aborted .*response \(200\) was cut off/);
});
