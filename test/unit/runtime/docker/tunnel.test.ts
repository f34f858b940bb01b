// A forwarder, a tunnel's server and its client run in this process. They share one network, so the client opens each
// port at another number.
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { type AddressInfo, connect, createServer, type Server, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Duplex } from 'node:stream';
import { buffer, text } from 'node:stream/consumers';
import { describe, expect, it, onTestFinished } from 'vitest';
import { startForwarder } from '#node-host/forwarder/forwarder';
import { serveTunnel } from '#node-host/forwarder/tunnel-server';
import { connectForwarder } from '#node-host/host/forwarder-link';
import type { ForwarderStatus } from '#protocols/devcluster/port-forwarder';
import { noLogger } from '#support/logging/logger';
import { createNetwork, type Network } from '#support/net/network';
import { systemClock } from '#support/time/clock';
import { createTunnelClient } from '../../../../src/runtime/docker/tunnel/client.ts';
import { createClockWithoutTimeouts } from '../../../support/fake-time.ts';
import { freePorts } from '../../../support/free-ports.ts';
import { skippedWithoutLoopbackRange } from '../../../support/loopback-addresses.ts';

const noRange = skippedWithoutLoopbackRange("a task's port in a tunnel");
const host = '127.0.0.1';

async function listen(server: Server, at: number | string = 0): Promise<number> {
  await once(typeof at === 'string' ? server.listen(at) : server.listen(at, host), 'listening');
  onTestFinished(() => void server.close());
  return (server.address() as AddressInfo).port;
}

/** Like the streams of `docker exec`, the result has no handle that HTTP/2 could use directly. */
function hideSocket(socket: Socket): Duplex {
  return Duplex.from({ readable: socket, writable: socket } as never).on('error', () => {});
}

/** Starts a forwarder with one node, whose only service is `serve`, and opens a tunnel to it. */
async function openTunnel(serve: (socket: Socket) => void, { isPortTaken = false } = {}) {
  const folder = await mkdtemp(join(tmpdir(), 'devcluster-tunnel-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  const [socketPath, portsPath, execPath] = ['nodes', 'ports', 'exec'].map((name) => join(folder, name)) as [
    string,
    string,
    string,
  ];
  const service = createServer({ allowHalfOpen: true }, (socket) => serve(socket.on('error', () => {})));
  const [farPort, nearPort, farTaskPort, nearTaskPort] = (await freePorts(4)) as [number, number, number, number];
  const services = [{ protocol: 'tcp' as const, at: { address: host, port: farPort }, port: await listen(service) }];
  const nodes = [{ name: 'node-1', address: host, services, tasksAt: '127.0.0.2', lasting: true }];
  const seen: { status?: ForwarderStatus; problems?: readonly string[] } = {};
  const spec = { cluster: 'test', perl: 'perl', socketPath, nodes, tunnel: { socketPath: portsPath } };
  const forwarder = await startForwarder(
    spec,
    createClockWithoutTimeouts(),
    noLogger,
    (status) => (seen.status = status),
  );
  onTestFinished(() => forwarder.close());
  const rival = createServer();
  if (isPortTaken) await listen(rival, nearPort);

  await listen(
    createServer((socket) => void serveTunnel(hideSocket(socket), portsPath, systemClock)),
    execPath,
  );
  const exec = connect(execPath);
  const network: Pick<Network, 'listen'> = {
    listen: (server, at) =>
      createNetwork().listen(server, { host, port: at.port === farPort ? nearPort : nearTaskPort }),
  };
  const report = (problems: readonly string[]) => (seen.problems = problems);
  const tunnel = createTunnelClient({ network, clock: systemClock, report });
  const ended = tunnel.runSession(hideSocket(exec)).catch(() => {});
  const reconnect = () => {
    const next = connect(execPath);
    void tunnel.runSession(hideSocket(next)).catch(() => {});
    return next;
  };
  onTestFinished(async () => {
    exec.destroy();
    await ended;
    await tunnel.close();
  });
  await expect.poll(() => seen.problems).toBeDefined();
  const link = connectForwarder({ socketPath, node: 'node-1', clock: createClockWithoutTimeouts(), log: noLogger });
  onTestFinished(() => link.close());
  const dial = (port = nearPort) => connect({ port, host, allowHalfOpen: true });
  return { tunnel, reconnect, dial, seen, service, rival, exec, ended, link, farPort, farTaskPort, nearTaskPort };
}

const echo = (socket: Socket) => void socket.pipe(socket);

describe('a connection through a tunnel', () => {
  it('carries more data than a window holds in both directions, and a half-close', async () => {
    const { dial } = await openTunnel(echo);
    const data = randomBytes(12_000_000);
    expect((await buffer(dial().end(data))).equals(data)).toBe(true);
  });

  it('lets the server speak first, and still read after its own end', async () => {
    let received = '';
    const { dial } = await openTunnel((socket) => socket.end('hello').on('data', (chunk) => (received += chunk)));
    const client = dial().on('data', () => {});
    await once(client, 'end');
    client.end('bye');
    await expect.poll(() => received).toBe('bye');
  });

  it("isn't held up by others whose clients read nothing", async () => {
    const flood = Buffer.alloc(8_000_000);
    const { dial } = await openTunnel((socket) =>
      socket.once('data', (word) => socket.end(`${word}` === 'flood' ? flood : word)),
    );
    const stalled = Array.from({ length: 10 }, () => dial().end('flood'));
    await Promise.all(stalled.map((socket) => once(socket, 'readable')));
    const words = Array.from({ length: 200 }, (_, i) => `${i}`);
    expect(await Promise.all(words.map((word) => text(dial().end(word))))).toEqual(words);
    for (const socket of stalled) socket.destroy();
  });

  it('is reset if its server resets it, or nobody listens', async () => {
    const { dial, service } = await openTunnel((socket) => socket.once('data', () => socket.resetAndDestroy()));
    await expect(text(dial().end('hello'))).rejects.toThrow('ECONNRESET');
    service.close();
    await expect(text(dial())).rejects.toThrow('ECONNRESET');
  });

  it('passes on more resets of clients than HTTP/2 tolerates', async () => {
    let resets = 0;
    const { dial } = await openTunnel((socket) => echo(socket.once('error', () => resets++)));
    const reset = async () => {
      const client = dial();
      client.write('x');
      await once(client, 'data');
      client.resetAndDestroy();
    };
    for (let round = 0; round < 15; round++) await Promise.all(Array.from({ length: 100 }, reset));
    await expect.poll(() => resets).toBe(1500);
    expect(await text(dial().end('still open'))).toBe('still open');
  });

  it('is reset if the tunnel breaks, so that half a response never looks whole', async () => {
    const { tunnel, dial, exec, ended, seen } = await openTunnel((socket) => socket.write('half'));
    const client = dial();
    await once(client, 'data');
    expect(seen.status?.tunnels).toBe(1);
    exec.destroy();
    await expect(once(client, 'end')).rejects.toThrow('ECONNRESET');
    await ended;
    await tunnel.close();
    await expect(text(dial())).rejects.toThrow('ECONNREFUSED');
    await expect.poll(() => seen.status?.tunnels).toBe(0);
  });

  it('waits for the next session after each cut', async () => {
    const { dial, exec, ended, reconnect, seen } = await openTunnel(echo);
    let connection = exec;
    for (const word of ['first', 'second']) {
      connection.destroy();
      await ended;
      await expect.poll(() => seen.status?.tunnels).toBe(0);
      const client = dial().end(word);
      await once(client, 'connect');
      connection = reconnect();
      expect(await text(client)).toBe(word);
    }
    connection.destroy();
  });
});

describe("a tunnel's ports", () => {
  it.skipIf(noRange)(
    "include a task's port before the task may start, and lose it when the task has ended",
    async () => {
      const { dial, link, farTaskPort, nearTaskPort } = await openTunnel(echo);
      // A response shows that the link is connected.
      await link.admits({ address: host, port: 1 }, { address: host, port: 2 });
      await listen(createServer({ allowHalfOpen: true }, echo), farTaskPort);
      await link.openTaskPorts([farTaskPort]);
      expect(await text(dial(nearTaskPort).end('task'))).toBe('task');
      await link.openTaskPorts([]);
      await expect.poll(() => text(dial(nearTaskPort).end()).catch(({ code }) => code)).toBe('ECONNREFUSED');
    },
  );

  it('are reported while another program has them, and opened when it ends', async () => {
    const { dial, seen, rival, farPort } = await openTunnel(echo, { isPortTaken: true });
    expect(seen.problems).toEqual([`port ${host}:${farPort}/tcp is in use by another program`]);
    rival.close();
    await expect.poll(() => seen.problems).toEqual([]);
    expect(await text(dial().end('open'))).toBe('open');
  });
});

it("a tunnel's forwarder admits nobody who connects to a node directly", async () => {
  const { link, dial } = await openTunnel(echo);
  const own = dial();
  await once(own, 'connect');
  const ends = [own.remotePort, own.localPort].map((port) => ({ address: host, port: port! }));
  expect(await link.admits(ends[0]!, ends[1]!)).toBe(false);
  own.destroy();
});
