import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { type AddressInfo, connect, createServer, type Server, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { expect, it, onTestFinished } from 'vitest';
import { openApiPort } from '../../../../src/embedded/mesos-agent/docker/api-port.ts';
import { createNetwork } from '../../../../src/support/net/network.ts';
import { systemClock } from '../../../../src/support/time/clock.ts';
import { until } from '../../../support/eventually.ts';

/** An engine that answers with what it got, once the client has ended its side. */
async function portOf(
  admitted: boolean,
): Promise<{ connect: () => Socket; attached: () => boolean; close: () => void }> {
  const folder = mkdtempSync(join(tmpdir(), 'engine-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  const path = join(folder, 'docker.sock');
  let attached = false;
  const engine = createServer({ allowHalfOpen: true }, (client) => {
    attached = true;
    client.write('got ');
    client.pipe(client);
  });
  engine.listen(path);
  await once(engine, 'listening');
  const network = createNetwork(undefined, async () => admitted);
  let server!: Server;
  const listen: typeof network.listen = (each, at) => network.listen((server = each), at);
  const close = await openApiPort(path, { port: 0, address: '127.0.0.1' }, { network: { listen }, clock: systemClock });
  onTestFinished(() => {
    close();
    engine.close();
  });
  return {
    connect: () => connect((server.address() as AddressInfo).port, '127.0.0.1'),
    attached: () => attached,
    close,
  };
}

it('relays data between a client and the engine, also after one side has ended', async () => {
  const port = await portOf(true);
  const client = port.connect();
  client.end('the output of a container');
  expect(await text(client)).toBe('got the output of a container');
});

it('closes its connections with the agent', async () => {
  const port = await portOf(true);
  const client = port.connect();
  const closed = text(client).catch(() => {});
  client.write('an attached terminal');
  await until(async () => port.attached(), Boolean);
  port.close();
  await closed;
});

it('rejects clients that may not use the cluster', async () => {
  const port = await portOf(false);
  const client = port.connect();
  client.write('GET /containers/json');
  await expect(text(client)).rejects.toThrow('ECONNRESET');
});
