import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { streamDecode, streamEncode } from 'dns-packet';
import { afterEach, describe, expect, it } from 'vitest';
import { probe } from '../../../../src/cluster/readiness/probes.ts';
import { applyDefaults } from '../../../../src/config/defaults.ts';
import { makePlan } from '../../../../src/topology/plan.ts';
import { servicesOf } from '../../../../src/topology/services.ts';
import { deadlineMs, timeoutUnderTest } from '../../../support/deadline.ts';
import { startStubServer } from '../../../support/stub-server.ts';
import { makeAllocation } from '../fakes.ts';

const config = applyDefaults({}, 'test');
const plan = makePlan({ config, allocation: makeAllocation(config), runtime: 'process', engine: 'embedded' });
const [node] = plan.nodes;
const planned = node!.units.flatMap(({ services }) => services).find(({ component }) => component === 'mesos-dns')!;

const closing: (() => void)[] = [];
afterEach(() => {
  for (const close of closing.splice(0)) close();
});

/** A DNS server that is only reachable over TCP. `closed` is how a forwarded port behaves before the server listens. */
async function dnsServer(addresses: readonly string[] | 'silent' | 'closed') {
  const server = createServer((socket) => {
    closing.push(() => socket.destroy());
    socket.on('error', () => {});
    socket.on('data', (bytes: Buffer) => {
      if (addresses === 'silent') return;
      if (addresses === 'closed') return void socket.end();
      const { id = 0, questions } = streamDecode(bytes);
      const answers = addresses.map((data) => ({ type: 'A' as const, name: 'a.b', ttl: 60, data }));
      const reply = streamEncode({ type: 'response', id, flags: answers.length > 0 ? 0 : 3, questions, answers });
      socket.write(reply.subarray(0, 1), () => socket.write(reply.subarray(1)));
    });
  }).listen(0, '127.0.0.1');
  closing.push(() => server.close());
  await once(server, 'listening');
  const service = {
    ...planned,
    probe: { host: '127.0.0.1', port: (server.address() as AddressInfo).port, name: 'a.b' },
  };
  return (timeoutMs: number) => probe(service, node!, { timeoutMs });
}

describe('a probe that times out', () => {
  it('says that the service does not answer in time', async () => {
    const server = createServer((socket) => closing.push(() => socket.destroy())).listen(0, '127.0.0.1');
    closing.push(() => server.close());
    await once(server, 'listening');
    const marathon = node!.units.flatMap(({ services }) => services).find(({ component }) => component === 'marathon')!;
    const service = { ...marathon, probe: { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}` } };
    const health = await probe(service, node!, { timeoutMs: timeoutUnderTest(50) });
    expect(health).toEqual({ ready: false, reason: 'it does not answer in time' });
  });
});

describe('asking Mesos-DNS whether it is ready', () => {
  it('succeeds when it gets an address over TCP', async () => {
    const ask = await dnsServer(['10.0.0.1']);
    expect(await ask(deadlineMs)).toEqual({ ready: true, leader: false });
  });

  it('does not wait for the timeout when the connection is closed', async () => {
    const ask = await dnsServer('closed');
    expect(await ask(3_600_000)).toEqual({ ready: false, reason: 'it does not answer' });
  });

  it('distinguishes an unknown name from no answer', async () => {
    const unknown = await dnsServer([]);
    expect(await unknown(deadlineMs)).toEqual({ ready: false, reason: 'it knows no a.b yet' });
    const silent = await dnsServer('silent');
    expect(await silent(timeoutUnderTest(50))).toEqual({ ready: false, reason: 'it does not answer' });
  });
});

it.each([
  ['mesos-agent', { 'slave/registered': 1 }, { ready: true }],
  [
    'mesos-agent',
    { 'slave/registered': 0 },
    { ready: false, reason: 'it is not registered with a master', isRegistering: true },
  ],
  [
    'mesos-master',
    { slaves: [], frameworks: [], devcluster_unenforced: ['quotas', 'windows'] },
    { troubles: ["the master stores quotas, maintenance windows, but they don't shape its offers"] },
  ],
])('the probe of a %s that responds with %j finds %j', async (name, json, expected) => {
  const service = servicesOf(node!).find(({ component }) => component === name)!;
  const url = await startStubServer(() => ({ json }));
  expect(await probe({ ...service, probe: { url } } as typeof service, node!, { timeoutMs: deadlineMs })).toMatchObject(
    expected,
  );
});

it.each([401, 403])('leaves it to the master to judge an agent that refuses its metrics with %i', async (status) => {
  const service = servicesOf(node!).find(({ component }) => component === 'mesos-agent')!;
  const url = await startStubServer(() => ({ status, json: null }));
  const health = await probe({ ...service, probe: { url } } as typeof service, node!, { timeoutMs: deadlineMs });
  expect(health).toEqual({ ready: true, leader: false });
});
