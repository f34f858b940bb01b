// The local addresses that lead into the cluster. A stand-in for Marathon's leader echoes what is sent through it.
import { execFile, execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { createServer, type RequestListener } from 'node:http';
import { connect, createServer as createTcpServer, Socket } from 'node:net';
import { promisify } from 'node:util';
import dnsPacket from 'dns-packet';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import type { AppDefinition } from '#protocols/marathon/types';
import { createScope } from '#support/async/scope';
import { registerKnownServer } from '#support/net/known-servers';
import type { PlannedRecord } from '../../../../src/cluster/state/record.ts';
import { applyDefaults } from '../../../../src/config/defaults.ts';
import { forwardAddresses } from '../../../../src/features/intercept/internal/forwards.ts';
import { createSession, dialThroughLeader, trackSocket } from '../../../../src/features/intercept/internal/session.ts';
import { canIdentifyPeers } from '../../../../src/runtime/process/access.ts';
import { makePlan } from '../../../../src/topology/plan.ts';
import { skippedWithoutLoopbackRange } from '../../../support/loopback-addresses.ts';
import { skipped } from '../../../support/skipped.ts';
import { makeAllocation } from '../../cluster/fakes.ts';
import { recordProgress } from '../recorded-progress.ts';
import { listenUntilTestEnds, startFakeLeader } from './fake-leader.ts';

const nodeAddress = '10.210.0.11';
const noRange = skippedWithoutLoopbackRange("an interception's own addresses");
const notLinux = skipped(canIdentifyPeers(), "access to an interception's addresses", 'it needs Linux');

/** A Mesos-DNS that has one task, at the loopback address, for all names except those of the app /none. */
async function startDns(): Promise<string> {
  const server = createTcpServer((socket) =>
    socket.once('data', (data: Buffer) => {
      const { id, questions = [] } = dnsPacket.streamDecode(data);
      const { name } = questions[0]!;
      const alias = { type: 'CNAME', name, data: 'task.mesos' } as const;
      const answers = name.startsWith('none.') ? [alias] : [{ type: 'A', name, data: '127.0.0.1' } as const];
      socket.end(dnsPacket.streamEncode({ type: 'response', id, answers }));
    }),
  );
  return `127.0.0.1:${await listenUntilTestEnds(server)}`;
}

async function startSession(runtime: 'docker' | 'process' = 'docker') {
  const scope = createScope();
  onTestFinished(() => scope.close());
  const leader = await startFakeLeader();
  leader.onTunnel = (socket) => socket.pipe(socket);
  const config = applyDefaults({ nodes: 3, loadBalancer: true }, 'test');
  const allocation = makeAllocation(config);
  const nodes = allocation.nodes.map((node, i) => ({ ...node, address: `10.210.0.1${i + 1}` }));
  const planned = makePlan({ config, allocation: { ...allocation, nodes }, runtime, engine: 'embedded' });
  const plan = { ...planned, endpoints: { ...planned.endpoints, dns: [await startDns()] } };
  const { progress, notes, warnings } = recordProgress();
  const session = createSession('/api', plan, scope, progress);
  const { address } = leader;
  session.leader = { address, control: trackSocket(session, new Socket()), lastSeenAt: 0 };
  const forwardAll = (variables: Record<string, string>, apps: AppDefinition[] = []) =>
    forwardAddresses({ session, record: { config, plan } as unknown as PlannedRecord, apps }, variables);
  /** @returns the URL that the intercepted app gets in place of this one */
  const forward = async (url: string) => new URL((await forwardAll({ CHAT_URL: url })).CHAT_URL!);
  return { session, leader, address, notes, warnings, forward, forwardAll };
}

/** @returns the first data that comes back */
async function send(host: string, port: string, text: string): Promise<string> {
  const socket = connect(Number(port), host);
  onTestFinished(() => void socket.destroy());
  socket.write(text);
  return String((await once(socket, 'data'))[0]);
}

describe('a name in the cluster', () => {
  it("leads through Marathon's leader to a task in a container", async () => {
    const { forward, leader } = await startSession();
    const { hostname, port } = await forward(`redis://db.marathon.mesos:${leader.port}`);
    expect(await send(hostname, port, 'hello')).toBe('hello');
    expect(leader.tunnels.map(({ query }) => query)).toEqual([
      { action: 'dial', host: '127.0.0.1', port: `${leader.port}` },
    ]);
  });

  it('leads directly to a task that is a local process', async () => {
    const taskPort = await listenUntilTestEnds(createTcpServer((socket) => socket.write('from the task')));
    const { hostname, port } = await (await startSession('process')).forward(`redis://db.marathon.mesos:${taskPort}`);
    expect(await send(hostname, port, 'hello')).toBe('from the task');
  });

  it('resets connections with a warning while no task has it', async () => {
    const { forward, warnings } = await startSession();
    const { hostname, port } = await forward('redis://none.marathon.mesos:6379');
    await expect(send(hostname, port, 'hello')).rejects.toThrow(/ECONNRESET|EPIPE/);
    expect(warnings).toEqual(["none.marathon.mesos:6379 can't be reached: no running task has that name"]);
  });

  it.skipIf(noRange)("without a port gets an address with the app's fixed port", async () => {
    const { forwardAll, leader } = await startSession();
    // This port is taken at 127.0.0.1.
    const { port } = leader;
    const db = { id: '/db', requirePorts: true, portDefinitions: [{ port }] } as unknown as AppDefinition;
    const { DB_HOST = '' } = await forwardAll({ DB_HOST: 'db.marathon.mesos' }, [db]);
    expect(DB_HOST).toMatch(/^127\.\d+\.\d+\.250$/);
    expect(await send(DB_HOST, `${port}`, 'hello')).toBe('hello');
  });

  it('without a port stays, with a warning, if no app has a fixed one', async () => {
    const { forwardAll, warnings } = await startSession();
    expect(await forwardAll({ DB_HOST: 'db.marathon.mesos' })).toEqual({ DB_HOST: 'db.marathon.mesos' });
    expect(warnings).toEqual([
      "DB_HOST: db.marathon.mesos won't work on this machine: the variable names no port, and no app has a fixed one at that name",
    ]);
  });
});

it('names the local address that replaces one in the cluster', async () => {
  const { forward, notes } = await startSession();
  const { host } = await forward(`http://${nodeAddress}:8080`);
  expect(notes).toEqual([`CHAT_URL: ${nodeAddress}:8080 is at ${host}`]);
});

it("passes a WebSocket's upgrade request to the load balancer, with the original host name", async () => {
  const { hostname, port, host } = await (await startSession()).forward(`ws://${nodeAddress}/chat`);
  const request = (name: string) =>
    `GET /chat HTTP/1.1\r\nhost: ${name}\r\nconnection: Upgrade\r\nupgrade: websocket\r\n\r\n`;
  expect(await send(hostname, port, request(host))).toBe(request(nodeAddress));
});

describe('an upgrade request with a body', () => {
  const formatHead = (host: string, framing: string) =>
    `POST /orders HTTP/1.1\r\nhost: ${host}\r\nconnection: Upgrade\r\nupgrade: tcp\r\n${framing}\r\n\r\n`;

  /** Sends the headers and the first part, and waits until the load balancer has begun to echo them. */
  async function startRequest(framing: string, firstPart: string) {
    const { forward, leader } = await startSession();
    const { hostname, port, host } = await forward(`http://${nodeAddress}/orders`);
    const client = connect(Number(port), hostname).on('error', () => {});
    onTestFinished(() => void client.destroy());
    const chunks: Buffer[] = [];
    client.on('data', (chunk: Buffer) => chunks.push(chunk)).write(formatHead(host, framing) + firstPart);
    await once(client, 'data');
    return { client, leader, readEcho: () => chunks.join('') };
  }

  it.each([
    ['with the headers', 'content-length: 5', 'orderfirst', 'second'],
    ['in two parts', 'content-length: 5', 'or', 'derfirst'],
    ['in chunks', 'transfer-encoding: chunked', '2\r\nor\r\n', 'a\r\nder of tea\r\n0\r\n\r\nfirst'],
  ])('passes on a body that arrives %s, and then the later data', async (_, framing, firstPart, rest) => {
    const { client, readEcho } = await startRequest(framing, firstPart);
    await once(client.end(rest), 'close');
    expect(readEcho()).toBe(formatHead(nodeAddress, framing) + firstPart + rest);
  });

  it.each(['end', 'resetAndDestroy'] as const)('ends at the balancer after `%s` within the body', async (stop) => {
    const { client, leader } = await startRequest('content-length: 5', 'or');
    const closed = new Promise((resolve) => leader.tunnels[0]!.socket.once('close', resolve));
    client[stop]();
    await closed;
  });

  it('is reset if the leader refuses the tunnel before the body has arrived', async () => {
    const { forward, leader } = await startSession();
    leader.status = 502;
    const { hostname, port, host } = await forward(`http://${nodeAddress}/orders`);
    await expect(send(hostname, port, formatHead(host, 'content-length: 5'))).rejects.toThrow('ECONNRESET');
  });
});

it.skipIf(noRange)('listens only at the loopback address that it names', async () => {
  const { port } = await (await startSession()).forward(`http://${nodeAddress}:8080`);
  expect(await send('127.0.0.1', port, 'hello')).toBe('hello');
  await expect(send('127.0.0.2', port, 'hello')).rejects.toMatchObject({ code: 'ECONNREFUSED' });
});

it.skipIf(notLinux)("refuses another user's connection", async () => {
  // Root is always admitted, so its client runs as `nobody`. Any other user passes for somebody else here.
  const user = process.getuid?.() === 0 ? { uid: 65_534 } : {};
  const getuid = vi.spyOn(process, 'getuid').mockReturnValue(54_321);
  onTestFinished(() => getuid.mockRestore());
  const { port } = await (await startSession()).forward(`http://${nodeAddress}:8080`);
  const script = `exec 3<>/dev/tcp/127.0.0.1/${port} && echo hello >&3 && read -r line <&3 && echo "$line"`;
  const client = promisify(execFile)('bash', ['-c', script], { ...user, cwd: '/', env: { PATH: process.env.PATH } });
  await expect(client).rejects.toMatchObject({ stdout: '', stderr: expect.stringContaining('reset by peer') });
});

it("doesn't send the token to the address of a Marathon that has stopped", async () => {
  const { session, address } = await startSession();
  registerKnownServer(address, { key: () => 'closed' });
  onTestFinished(() => registerKnownServer(address, { key: () => undefined }));
  await expect(dialThroughLeader(session, nodeAddress, 8080)).rejects.toThrow(`Marathon at ${address} has stopped`);
});

it.each([
  ['an address outside of the cluster', 'docker', 'http://10.210.0.99:8080/'],
  ['a name outside of the cluster', 'docker', 'http://example.com:8080/'],
  ['the address of a node of local processes', 'process', `http://${nodeAddress}:8080/`],
] as const)('leaves %s as it is', async (_, runtime, url) => {
  expect((await (await startSession(runtime)).forward(url)).href).toBe(url);
});

it('closes its listeners and their connections when the interception ends', async () => {
  const { session, leader, forward } = await startSession();
  const server = createServer((_request, response) => response.end());
  leader.onTunnel = (socket) => server.emit('connection', socket);
  const port = Number((await forward(`http://${nodeAddress}`)).port);
  const client = connect(port, '127.0.0.1').on('error', () => {});
  client.write('GET / HTTP/1.1\r\nhost: local\r\n\r\nGET');
  await once(client, 'data');
  const closed = new Promise((resolve) => client.once('close', resolve));
  await session.scope.close();
  await closed;
  await expect(send('127.0.0.1', `${port}`, 'hello')).rejects.toMatchObject({ code: 'ECONNREFUSED' });
});

describe('a request to the load balancer', () => {
  async function startBalancer(respond: RequestListener) {
    const { leader, forward } = await startSession();
    const balancer = createServer(respond);
    leader.onTunnel = (socket) => balancer.emit('connection', socket);
    return { leader, url: await forward(`http://${nodeAddress}/orders`) };
  }

  it('has the original host name, and gets the whole response', async () => {
    const { url } = await startBalancer((request, response) => {
      request.pipe(response.writeHead(201, { 'x-seen': `${request.method} ${request.headers.host}${request.url}` }));
    });
    const response = await fetch(url, { method: 'POST', body: 'one order' });
    expect([response.status, response.headers.get('x-seen'), await response.text()]).toEqual([
      201,
      `POST ${nodeAddress}/orders`,
      'one order',
    ]);
  });

  it('is aborted if the balancer closes the connection', async () => {
    const { url } = await startBalancer((request) => request.socket.destroy());
    await expect(fetch(url)).rejects.toThrow('fetch failed');
  });

  it('is aborted if the leader refuses the tunnel', async () => {
    const { url, leader } = await startBalancer(() => {});
    leader.status = 502;
    await expect(fetch(url)).rejects.toThrow('fetch failed');
  });

  it('ends at the balancer when its client gives up', async () => {
    const { url, leader } = await startBalancer((_request, response) => response.write('first part'));
    const { body } = await fetch(url);
    const closed = new Promise((resolve) => leader.tunnels[0]!.socket.once('close', resolve));
    await body!.cancel();
    await closed;
  });
});

it('passes ports other than 80 on without reading them as HTTP', async () => {
  const { forward, leader } = await startSession();
  const { hostname, port } = await forward(`redis://${nodeAddress}:6379`);
  expect(await send(hostname, port, 'PING')).toBe('PING');
  expect(leader.tunnels.map(({ query }) => query)).toEqual([{ action: 'dial', host: nodeAddress, port: '6379' }]);
});

it.skipIf(notLinux)("refuses a connection whose client has closed it, since its user can't be told", async () => {
  const { forward, leader } = await startSession();
  const { port } = await forward(`http://${nodeAddress}:8080`);
  // The listener can't accept the connection while this process is blocked.
  execFileSync('bash', ['--norc', '-c', `echo unknown >/dev/tcp/127.0.0.1/${port}`], {
    env: { PATH: process.env.PATH },
  });
  expect(await send('127.0.0.1', port, 'hello')).toBe('hello');
  expect(leader.tunnels).toHaveLength(1);
});
