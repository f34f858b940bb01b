import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import dnsPacket from 'dns-packet';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { noLogger } from '#support/logging/logger';
import { createNetwork } from '#support/net/network';
import type { ServerAddress } from '#support/net/server-address';
import { timeoutUnderTest } from '#test/support/deadline';
import { eventually } from '#test/support/eventually';
import { createManualClock, type ManualClock } from '#test/support/manual-clock';
import { createDnsForwarder, type DnsForwarder, type DnsForwarderOptions } from '../../src/forward.ts';
import { createGroupForwarder } from '../../src/resolver-groups.ts';

let clock: ManualClock;
let forward: DnsForwarder;
let options: DnsForwarderOptions;
let stopping: AbortController;

beforeEach(() => {
  clock = createManualClock();
  stopping = new AbortController();
  const { signal } = stopping;
  options = { network: createNetwork(), clock, log: noLogger, timeoutMs: timeoutUnderTest(5000), signal };
  forward = createDnsForwarder(options);
});
afterEach(() => stopping.abort());

const question = (id: number) => dnsPacket.encode({ type: 'query', id, questions: [{ type: 'A', name: 'a.test' }] });

/** A resolver that replies to the last query when it is told to. */
async function resolver(): Promise<
  ServerAddress & { queries: Buffer[]; reply(rcode: number, hasRecords?: boolean): Promise<void> }
> {
  const socket = createSocket({ type: 'udp4', signal: stopping.signal }).bind(0, '127.0.0.1');
  await once(socket, 'listening');
  const queries: Buffer[] = [];
  let from = 0;
  socket.on('message', (message, { port }) => {
    queries.push(message);
    from = port;
  });
  const server = { host: '127.0.0.1', port: socket.address().port };
  const reply = async (rcode: number, hasRecords = rcode === 0) => {
    const answers = hasRecords ? [{ type: 'A' as const, name: 'a.test', data: '192.0.2.1' }] : [];
    await eventually(() => expect(queries).not.toEqual([]));
    socket.send(
      dnsPacket.encode({ type: 'response', id: queries.at(-1)!.readUInt16BE(0), flags: rcode, answers }),
      from,
      server.host,
    );
  };
  return { ...server, queries, reply };
}

const ask = async (message: Buffer, ...resolvers: ServerAddress[]) => {
  const reply = await forward(
    message,
    resolvers.map(({ host, port }) => ({ host, port })),
    'udp',
  );
  return reply && dnsPacket.decode(reply);
};

it('skips an unresponsive resolver before clients time out', async () => {
  const [silent, second] = [await resolver(), await resolver()];
  const asking = ask(question(1), silent, second);
  clock.advance(2000);
  await second.reply(0);
  expect(await asking).toMatchObject({ id: 1, rcode: 'NOERROR' });
  expect(clock.timers).toBe(0);
});

it('sends a query again if asked to, until it has a reply', async () => {
  forward = createDnsForwarder({ ...options, resendMs: 500 });
  const forgetful = await resolver();
  const asking = ask(question(1), forgetful);
  await eventually(() => expect(forgetful.queries).toHaveLength(1));
  clock.advance(500);
  await eventually(() => expect(forgetful.queries).toHaveLength(2));
  await forgetful.reply(0);
  expect(await asking).toMatchObject({ id: 1, rcode: 'NOERROR' });
  expect(clock.timers).toBe(0);
});

it('still takes the answer of a slow resolver', async () => {
  const [slow, silent] = [await resolver(), await resolver()];
  const asking = ask(question(1), slow, silent);
  clock.advance(4000);
  await slow.reply(3);
  expect(await asking).toMatchObject({ rcode: 'NXDOMAIN' });
});

it('asks the next resolver after REFUSED, and passes on the last failure', async () => {
  const [refusing, failing] = [await resolver(), await resolver()];
  const asking = ask(question(1), refusing, failing);
  await refusing.reply(5);
  await failing.reply(2);
  expect(await asking).toMatchObject({ rcode: 'SERVFAIL' });
});

it('does not forward a query again that a resolver sends back', async () => {
  const [looping, second] = [await resolver(), await resolver()];
  const asking = ask(question(1), looping, second);
  await eventually(() => expect(looping.queries).toHaveLength(1));
  const [returned] = looping.queries as [Buffer];
  const again = ask(returned, looping, second);
  clock.advance(2000);
  await second.reply(0);
  expect(await asking).toMatchObject({ id: 1, rcode: 'NOERROR' });
  expect(await again).toMatchObject({ id: returned.readUInt16BE(0), rcode: 'NOERROR' });
  expect(looping.queries).toHaveLength(1);
});

describe("with the machine's resolvers and Docker's", () => {
  const [noError, noSuchName] = [0, 3];
  async function startGroups() {
    const [machine, docker] = [await resolver(), await resolver()];
    forward = createGroupForwarder(options, {
      first: [`${machine.host}:${machine.port}`],
      second: [`${docker.host}:${docker.port}`],
    });
    return { machine, docker, lookUp: (id = 1) => ask(question(id), machine, docker) };
  }

  it("doesn't send a name that the first group knows to the second", async () => {
    const { machine, docker, lookUp } = await startGroups();
    const lookup = lookUp();
    await machine.reply(noError);
    expect(await lookup).toMatchObject({ rcode: 'NOERROR' });
    expect([docker.queries.length, clock.timers]).toEqual([0, 0]);
  });

  it.each([
    [noError, 'NOERROR'],
    [noSuchName, 'NXDOMAIN'],
    [2, 'NXDOMAIN'],
  ])("asks the second group for a name that the first doesn't know, which replies %i", async (code, rcode) => {
    const { machine, docker, lookUp } = await startGroups();
    const lookup = lookUp();
    await machine.reply(noSuchName);
    await docker.reply(code);
    expect(await lookup).toMatchObject({ rcode });
  });

  it.each([
    [noError, 1],
    [noSuchName, 0],
  ])('asks the second group after a reply without records, and it replies %i', async (code, records) => {
    const { machine, docker, lookUp } = await startGroups();
    const lookup = lookUp();
    await machine.reply(noError, false);
    await docker.reply(code);
    expect(await lookup).toMatchObject({ rcode: 'NOERROR', answers: { length: records } });
  });

  it("waits for a slow first group if the second doesn't know the name", async () => {
    const { machine, docker, lookUp } = await startGroups();
    const lookup = lookUp();
    clock.advance(500);
    await docker.reply(noSuchName);
    // Only the first group's exchange and the limit of the wait are left.
    await eventually(() => expect(clock.timers).toBe(2));
    await machine.reply(noError);
    expect(await lookup).toMatchObject({ rcode: 'NOERROR' });
  });

  it('waits only once for an unreachable group', async () => {
    const { docker, lookUp } = await startGroups();
    const firstLookup = lookUp();
    clock.advance(500);
    await docker.reply(noSuchName);
    clock.advance(2500);
    expect(await firstLookup).toMatchObject({ rcode: 'NXDOMAIN' });
    clock.advance(2000);
    await eventually(() => expect(clock.timers).toBe(0));

    docker.queries.length = 0;
    const secondLookup = lookUp(2);
    await docker.reply(noSuchName);
    expect(await secondLookup).toMatchObject({ id: 2, rcode: 'NXDOMAIN' });
  });

  it("takes a zone's own resolver at its word", async () => {
    const { machine, docker } = await startGroups();
    const lookup = ask(question(1), docker);
    await docker.reply(noSuchName);
    expect(await lookup).toMatchObject({ rcode: 'NXDOMAIN' });
    expect(machine.queries).toEqual([]);
  });
});
