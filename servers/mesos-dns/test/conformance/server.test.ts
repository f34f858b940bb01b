import { execFile } from 'node:child_process';
import { createSocket } from 'node:dgram';
import { Resolver } from 'node:dns/promises';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { connect, createServer, type Server } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import dnsPacket from 'dns-packet';
import { afterEach, describe, expect, it, onTestFinished } from 'vitest';
import { createRealClock, startMaster } from '#mesos/test/conformance/master/harness';
import { unblockOptionCode } from '#protocols/devcluster/blocked-names';
import { failedLookupsPath } from '#protocols/devcluster/failed-lookups';
import { refusedConnectionsPath } from '#protocols/devcluster/refused-connections';
import { encodeServerSettings } from '#protocols/devcluster/server-settings';
import type { RunningService } from '#protocols/devcluster/service';
import { queryDns } from '#protocols/dns/query';
import { encodeMasterInfo, toMasterInfo } from '#protocols/mesos/leader';
import { createZooKeeperClient } from '#protocols/zookeeper/client';
import { createContender } from '#protocols/zookeeper/group';
import { httpCall, httpJson } from '#support/http/client';
import { createHttpServer } from '#support/http/server';
import { noLogger } from '#support/logging/logger';
import { createNetwork } from '#support/net/network';
import { deadlineMs, deadlineSeconds, timeoutUnderTest } from '#test/support/deadline';
import { eventually } from '#test/support/eventually';
import { freePorts } from '#test/support/free-ports';
import { skippedWithoutLoopbackRange } from '#test/support/loopback-addresses';
import { startUpstreamZooKeeper, withUpstreamZooKeeper } from '#test/support/real-zookeeper';
import { createNodeClock } from '#test/support/server-clocks';
import { skippedWithout } from '#test/support/skipped';
import { startStubServer } from '#test/support/stub-server';
import { start } from '../../src/index.ts';
import { createStreamSplitter, frameMessage } from '../../src/stream.ts';

const oneLoopback = skippedWithoutLoopbackRange('masters at addresses of their own');

const cleanUps: (() => unknown)[] = [];
afterEach(async () => {
  for (const cleanUp of cleanUps.splice(0).reverse()) await cleanUp();
});

interface FakeMaster {
  port: number;
  requests: number;
  /** What it answers; a redirect is an address. */
  answer: object | { redirect: string } | { status: number };
}

/** A master that shows the state it is given, at the node address `host`. */
async function fakeMaster(answer: FakeMaster['answer'], host = '127.0.0.1', port = 0): Promise<FakeMaster> {
  const master: FakeMaster = { port, requests: 0, answer };
  const server = createHttpServer({
    log: noLogger,
    routes: [
      {
        method: 'GET',
        path: /^\/master\/state$/,
        handler: () => {
          master.requests++;
          const given = master.answer as { redirect?: string; status?: number };
          if (given.redirect) return { status: 307, headers: { Location: `//${given.redirect}/master/state` } };
          return given.status ? { status: given.status } : { status: 200, body: master.answer };
        },
      },
    ],
  });
  master.port = await server.listen(port, host, createNetwork());
  cleanUps.push(() => server.close());
  return master;
}

/** A state with the app `web` of two instances, and one of 60. */
function stateOf(leader: string, extra: object = {}) {
  const task = (id: string, name: string, port: number) => ({
    id,
    name,
    slave_id: 'x-S0',
    state: 'TASK_RUNNING',
    statuses: [],
    resources: { ports: `[${port}-${port}]` },
    discovery: { name, ports: { ports: [{ number: port, name: 'http', protocol: 'tcp' }] } },
  });
  return {
    leader: `master@${leader}`,
    slaves: [{ id: 'x-S0', pid: 'slave(1)@127.0.0.5:5051' }],
    frameworks: [
      {
        name: 'marathon',
        hostname: '127.0.0.6',
        tasks: [
          task('web.1', 'web.shop', 31000),
          task('web.2', 'web.shop', 31001),
          ...Array.from({ length: 60 }, (_, i) => task(`many.${i}`, 'many', 32000 + i)),
        ],
      },
    ],
    ...extra,
  };
}

interface Started {
  service: RunningService;
  dns: number;
  http: number;
  /** A resolver shortens its timeout after quick responses, so each query needs a new one. */
  resolver(): Resolver;
}

async function mesosDns(
  settings: object,
  env: Record<string, string> = {},
  network = createNetwork(),
  log = noLogger,
): Promise<Started> {
  const folder = mkdtempSync(join(tmpdir(), 'mesos-dns-'));
  cleanUps.push(() => rmSync(folder, { recursive: true }));
  const [dns, http] = (await freePorts(2)) as [number, number];
  const file = join(folder, 'config.json');
  const defaults = {
    listener: '127.0.0.1',
    HTTPListener: '127.0.0.1',
    port: dns,
    httpPort: http,
    resolvers: [],
    ttl: 1,
    timeout: deadlineMs / 1000,
    zkDetectionTimeout: deadlineMs / 1000,
  };
  writeFileSync(file, JSON.stringify({ refreshSeconds: 1, externalOn: false, ...defaults, ...settings }));
  cleanUps.push(() => network.close());
  const service = await start({
    argv: [`-config=${file}`],
    env,
    log,
    clock: createNodeClock(),
    random: Math.random,
    network,
  });
  cleanUps.push(() => service.stop());
  const resolver = () => {
    const created = new Resolver({ timeout: deadlineMs, tries: 1 });
    created.setServers([`127.0.0.1:${dns}`]);
    return created;
  };
  return { service, dns, http, resolver };
}

describe('Mesos-DNS, asked by Node’s resolver', () => {
  it('answers for tasks, agents, frameworks and the leader', async () => {
    const master = await fakeMaster({});
    master.answer = stateOf(`127.0.0.1:${master.port}`);
    const { service, resolver } = await mesosDns({ masters: [`127.0.0.1:${master.port}`] });
    await service.ready;
    expect(await resolver().resolve4('leader.mesos', { ttl: true })).toEqual([{ address: '127.0.0.1', ttl: 1 }]);
    expect(await resolver().resolve4('web.shop.marathon.mesos')).toEqual(['127.0.0.5']);
    expect(await resolver().resolve4('web-shop.marathon.mesos')).toEqual(['127.0.0.5']);
    expect(await resolver().resolve4('marathon.mesos')).toEqual(['127.0.0.6']);
    expect(await resolver().resolve4('slave.mesos')).toEqual(['127.0.0.5']);
    const services = await resolver().resolveSrv('_web-shop._tcp.marathon.mesos');
    expect(services.map(({ port }) => port).sort()).toEqual([31000, 31001]);
    for (const { name } of services) expect(await resolver().resolve4(name)).toEqual(['127.0.0.5']);
    await expect(resolver().resolve4('nope.mesos')).rejects.toMatchObject({ code: 'ENOTFOUND' });
    await expect(resolver().resolve6('leader.mesos')).rejects.toMatchObject({ code: 'ENODATA' });
    await expect(resolver().resolve4('example.org')).rejects.toMatchObject({ code: 'EREFUSED' });
  });

  it('answers in full over TCP when a datagram is too small', async () => {
    const master = await fakeMaster({});
    master.answer = stateOf(`127.0.0.1:${master.port}`);
    const { service, resolver } = await mesosDns({ masters: [`127.0.0.1:${master.port}`] });
    await service.ready;
    expect(await resolver().resolveSrv('_many._tcp.marathon.mesos')).toHaveLength(60);
  });

  it('follows changes within a refresh, and keeps its records while no master answers', {
    tags: ['slow'],
  }, async () => {
    const master = await fakeMaster({});
    master.answer = stateOf(`127.0.0.1:${master.port}`);
    const { service, resolver } = await mesosDns({ masters: [`127.0.0.1:${master.port}`] });
    await service.ready;
    master.answer = stateOf(`127.0.0.1:${master.port}`, {
      frameworks: [{ name: 'other', hostname: '127.0.0.9', tasks: [] }],
    });
    await eventually(async () => expect(await resolver().resolve4('other.mesos')).toEqual(['127.0.0.9']));
    await expect(resolver().resolve4('web.shop.marathon.mesos')).rejects.toMatchObject({ code: 'ENOTFOUND' });
    master.answer = { status: 503 };
    const { requests } = master;
    await eventually(() => expect(master.requests).toBeGreaterThan(requests));
    expect(await resolver().resolve4('other.mesos')).toEqual(['127.0.0.9']);
  });
});

describe('Mesos-DNS and its masters', () => {
  it("learns at once what changes in a devcluster master, while agents' names are looked up too", async () => {
    const master = await startMaster([], { clock: createRealClock() });
    cleanUps.push(() => master.stop());
    const address = `127.0.0.1:${master.port}`;
    const { service, resolver } = await mesosDns({ masters: [address], refreshSeconds: 3600 });
    await service.ready;
    await master.subscribe({
      type: 'SUBSCRIBE',
      subscribe: { framework_info: { name: 'web', user: 'root', hostname: 'localhost' } },
    });
    await eventually(async () => expect(await resolver().resolve4('web.mesos')).toEqual(['127.0.0.1']));
    await expect(resolver().resolve4('slave.mesos')).rejects.toMatchObject({ code: 'ENOTFOUND' });
    await master.agent({ hostname: 'node-1', ip: '127.0.0.5' });
    await eventually(async () => expect(await resolver().resolve4('slave.mesos')).toEqual(['127.0.0.5']));
  });

  it('answers only when a master has returned its state', async () => {
    const master = await fakeMaster({ status: 503 });
    const { service, http } = await mesosDns({ masters: [`127.0.0.1:${master.port}`] });
    await eventually(() => expect(master.requests).toBeGreaterThan(2));
    await expect(httpCall(`http://127.0.0.1:${http}/v1/version`)).rejects.toMatchObject({ code: 'ECONNREFUSED' });
    master.answer = stateOf(`127.0.0.1:${master.port}`);
    await service.ready;
    expect((await httpCall(`http://127.0.0.1:${http}/v1/version`)).status).toBe(200);
  });

  it('warns of a master that fails, but not of one that is still starting', async () => {
    const warnings: string[] = [];
    const log = { ...noLogger, warn: (text: string) => void warnings.push(text) };
    const master = await fakeMaster({ status: 503 });
    const { service } = await mesosDns({ masters: [`127.0.0.1:${master.port}`] }, {}, createNetwork(), log);
    await eventually(() => expect(master.requests).toBeGreaterThan(1));
    master.answer = stateOf(`127.0.0.1:${master.port}`);
    await service.ready;
    expect(warnings).toEqual([]);
    master.answer = { status: 503 };
    await eventually(() => expect(warnings).toEqual(['no master could be read']));
  });

  it.skipIf(oneLoopback)("follows redirects, and contacts the leader's address with the same port", async () => {
    const leader = await fakeMaster({}, '127.0.0.2');
    leader.answer = stateOf(`127.0.0.2:${leader.port}`);
    const standby = await fakeMaster({ redirect: `127.0.0.2:${leader.port}` }, '127.0.0.1', leader.port);
    const { service, resolver } = await mesosDns({ masters: ['127.0.0.1:1', `127.0.0.1:${standby.port}`] });
    await service.ready;
    expect(await resolver().resolve4('leader.mesos')).toEqual(['127.0.0.2']);
    // The redirect's answer named another leader, so that one was asked.
    expect(leader.requests).toBeGreaterThanOrEqual(2);
  });

  it('refuses to start with an invalid or missing configuration', async () => {
    await expect(mesosDns({})).rejects.toThrow('Masters or Zk must be set');
    await expect(mesosDns({ zk: 'nonsense' })).rejects.toThrow("'nonsense' is not a ZooKeeper URL");
    await expect(
      start({ argv: ['-config=/nowhere.json'], env: {} } as unknown as Parameters<typeof start>[0]),
    ).rejects.toThrow("can't read the configuration file /nowhere.json");
  });

  it('exits when its port is in use', async () => {
    const taken = createSocket('udp4');
    await new Promise<void>((resolve) => taken.bind(0, '127.0.0.1', resolve));
    cleanUps.push(() => taken.close());
    const master = await fakeMaster({});
    master.answer = stateOf(`127.0.0.1:${master.port}`);
    const { service } = await mesosDns({ masters: [`127.0.0.1:${master.port}`], port: taken.address().port });
    expect(await service.exited).toMatchObject({ code: 1, reason: expect.stringContaining('EADDRINUSE') });
  });

  it('exits when no leader is found in time', async () => {
    const { service } = await mesosDns({ zk: 'zk://127.0.0.1:1/mesos', zkDetectionTimeout: timeoutUnderTest(1) });
    expect(await service.exited).toEqual({ code: 1, reason: 'no leading master was found in 1 s' });
  });
});

/** A resolver for other names that answers everything with one address, and counts. */
async function upstream(): Promise<{ address: string; asked: string[] }> {
  const asked: string[] = [];
  const answer = (message: Buffer, transport: string) => {
    const { id, questions } = dnsPacket.decode(message);
    asked.push(`${transport} ${questions?.[0]?.name}`);
    const name = questions?.[0]?.name ?? '';
    return dnsPacket.encode({
      type: 'response',
      id: id ?? 0,
      flags:
        dnsPacket.RECURSION_AVAILABLE |
        (name.startsWith('big') && transport === 'udp' ? dnsPacket.TRUNCATED_RESPONSE : 0),
      questions: questions ?? [],
      answers: name.startsWith('big') && transport === 'udp' ? [] : [{ type: 'A', name, ttl: 9, data: '192.0.2.1' }],
    });
  };
  const tcp: Server = createServer((socket) => {
    socket.on('error', () => {});
    socket.on(
      'data',
      createStreamSplitter((message) => void socket.write(frameMessage(answer(message, 'tcp')))),
    );
  });
  const [port = 0] = await freePorts(1);
  await new Promise<void>((resolve) => tcp.listen(port, '127.0.0.1', resolve));
  const udp = createSocket('udp4');
  await new Promise<void>((resolve) => udp.bind(port, '127.0.0.1', resolve));
  udp.on('message', (message, from) => udp.send(answer(message, 'udp'), from.port, from.address));
  cleanUps.push(() => {
    udp.close();
    tcp.close();
  });
  return { address: `127.0.0.1:${port}`, asked };
}

describe('names outside the domain', () => {
  it('are forwarded to the resolvers by the same transport, and to the next one if one is down', async () => {
    const { address, asked } = await upstream();
    const master = await fakeMaster({});
    master.answer = stateOf(`127.0.0.1:${master.port}`);
    const [dead] = await freePorts(1);
    const { service, resolver } = await mesosDns({
      masters: [`127.0.0.1:${master.port}`],
      externalOn: true,
      resolvers: [`127.0.0.1:${dead}`, address],
    });
    await service.ready;
    expect(await resolver().resolve4('example.org', { ttl: true })).toEqual([{ address: '192.0.2.1', ttl: 9 }]);
    expect(await resolver().resolve4('big.example.org')).toEqual(['192.0.2.1']);
    expect(asked).toEqual(['udp example.org', 'udp big.example.org', 'tcp big.example.org']);
  });

  it('fail with SERVFAIL when no resolver answers', async () => {
    const silent = createSocket('udp4');
    await new Promise<void>((resolve) => silent.bind(0, '127.0.0.1', resolve));
    cleanUps.push(() => silent.close());
    const master = await fakeMaster({});
    master.answer = stateOf(`127.0.0.1:${master.port}`);
    const { service, resolver } = await mesosDns({
      masters: [`127.0.0.1:${master.port}`],
      externalOn: true,
      resolvers: [`127.0.0.1:${silent.address().port}`],
      timeout: timeoutUnderTest(1),
    });
    await service.ready;
    await expect(resolver().resolve4('example.org')).rejects.toMatchObject({ code: 'ESERVFAIL' });
  });
});

it("relays the refused connections of an isolated cluster's router", async () => {
  const master = await fakeMaster({});
  master.answer = stateOf(`127.0.0.1:${master.port}`);
  const refusals = [{ host: 'db.test' }];
  const routerUrl = await startStubServer(() => ({ json: refusals }));
  const env = encodeServerSettings({ routerUrl });
  const { service, http } = await mesosDns({ masters: [`127.0.0.1:${master.port}`] }, env);
  await service.ready;
  expect((await httpJson(`http://127.0.0.1:${http}${refusedConnectionsPath}`)).json).toEqual(refusals);
});

it('a blocked name does not exist, except for a query with the option that unblocks it', async () => {
  const master = await fakeMaster({});
  master.answer = stateOf(`127.0.0.1:${master.port}`);
  const env = encodeServerSettings({ blockedNames: ['db.test'] });
  const { service, dns } = await mesosDns({ masters: [`127.0.0.1:${master.port}`] }, env);
  await service.ready;
  const query = async (name: string, options = {}) =>
    (await queryDns({ host: '127.0.0.1', port: dns }, { name, type: 'A' }, { timeoutMs: deadlineMs, ...options }))
      .rcode;
  const socket = createSocket('udp4');
  cleanUps.push(() => socket.close());
  socket.send(dnsPacket.encode({ type: 'query', questions: [{ name: 'db.test', type: 'A' }] }), dns, '127.0.0.1');
  const response = dnsPacket.decode(await new Promise<Buffer>((resolve) => socket.once('message', resolve)));
  // Unless the response is authoritative, Docker's resolver asks the next nameserver.
  expect(response).toMatchObject({ rcode: 'NXDOMAIN', flag_aa: true });
  // This server has no resolvers, so it refuses what it would forward.
  expect(await query('other.test')).toBe('REFUSED');
  expect(await query('db.test', { optionCode: unblockOptionCode })).toBe('REFUSED');
});

it.each([
  ['outside of Docker', undefined, '172.18.0.2'],
  ["for the cluster's nodes and tasks", '127.0.0.9', '127.0.0.7'],
  ['for the host machine, whose queries come from the gateway', '127.0.0.1', '172.18.0.2'],
])('a task in two networks has the right address %s', async (_, gateway, address) => {
  const network_infos = [{ ip_addresses: ['172.18.0.2', '127.0.0.7'].map((ip_address) => ({ ip_address })) }];
  const statuses = [{ state: 'TASK_RUNNING', timestamp: 1, container_status: { network_infos } }];
  const tasks = [{ id: 'web.1', name: 'web', slave_id: 'x-S0', state: 'TASK_RUNNING', statuses }];
  const master = await fakeMaster({});
  master.answer = stateOf(`127.0.0.1:${master.port}`, {
    frameworks: [{ name: 'marathon', hostname: '127.0.0.6', tasks }],
  });
  const env = encodeServerSettings(gateway ? { gateway } : {});
  const { service, resolver } = await mesosDns({ masters: [`127.0.0.1:${master.port}`] }, env);
  await service.ready;
  expect(await resolver().resolve4('web.marathon.mesos')).toEqual([address]);
});

describe('clients that send invalid data', () => {
  it('do no harm over UDP or TCP', async () => {
    const master = await fakeMaster({});
    master.answer = stateOf(`127.0.0.1:${master.port}`);
    const { service, dns, resolver } = await mesosDns({ masters: [`127.0.0.1:${master.port}`] });
    await service.ready;
    const udp = createSocket('udp4');
    cleanUps.push(() => udp.close());
    for (let i = 0; i < 50; i++)
      udp.send(Buffer.from(Array.from({ length: i * 3 }, (_, j) => (i * 37 + j * 11) & 255)), dns, '127.0.0.1');
    await new Promise<void>((resolve) => {
      const socket = connect(dns, '127.0.0.1', () => socket.end(Buffer.alloc(5000, 0xff)));
      socket.on('error', () => {});
      socket.on('close', () => resolve());
      socket.resume();
    });
    expect(await resolver().resolve4('leader.mesos')).toEqual(['127.0.0.1']);
  });
});

describe.skipIf(skippedWithout('dig', 'Mesos-DNS asked by dig'))('Mesos-DNS, asked by dig', () => {
  it('answers with EDNS, over TCP, and for every type', async () => {
    const master = await fakeMaster({});
    master.answer = stateOf(`127.0.0.1:${master.port}`);
    const { service, dns } = await mesosDns({ masters: [`127.0.0.1:${master.port}`] });
    await service.ready;
    const dig = async (...question: string[]) => {
      const { stdout } = await promisify(execFile)('dig', [
        '@127.0.0.1',
        '-p',
        String(dns),
        `+time=${deadlineSeconds}`,
        '+tries=1',
        ...question,
      ]);
      return stdout;
    };
    expect(await dig('_many._tcp.marathon.mesos', 'SRV', '+bufsize=4096', '+ignore')).toContain('status: NOERROR');
    expect(await dig('_many._tcp.marathon.mesos', 'SRV', '+tcp')).toContain('ANSWER: 60,');
    expect(await dig('leader.mesos', 'ANY', '+notcp', '+noedns')).toContain('AUTHORITY: 2,');
    expect(await dig('nope.mesos')).toContain('status: NXDOMAIN');
  });
});

describe('Mesos-DNS on a real ZooKeeper', withUpstreamZooKeeper(), () => {
  it.skipIf(oneLoopback)('follows the leader from master to master', async () => {
    const ensemble = await startUpstreamZooKeeper();
    cleanUps.push(() => ensemble.close());
    const join = async (ip: string, port: number) => {
      const network = createNetwork();
      const client = createZooKeeperClient({
        servers: ensemble.connect,
        sessionTimeoutMs: deadlineMs,
        network,
        clock: createNodeClock(),
        log: noLogger,
      });
      cleanUps.push(async () => {
        await client.close();
        network.close();
      });
      const info = toMasterInfo({ id: ip, ip, port, hostname: ip, version: '1.11.0' });
      await createContender({
        client,
        path: '/mesos',
        label: 'json.info',
        data: encodeMasterInfo(info),
        log: noLogger,
      }).joined;
      return client;
    };
    const { service, resolver } = await mesosDns({ zk: `zk://${ensemble.connect}/mesos`, refreshSeconds: 60 });
    const one = await fakeMaster({}, '127.0.0.1');
    const two = await fakeMaster({}, '127.0.0.2', one.port);
    one.answer = stateOf(`127.0.0.1:${one.port}`);
    two.answer = stateOf(`127.0.0.2:${two.port}`);
    const first = await join('127.0.0.1', one.port);
    await join('127.0.0.2', two.port);
    await service.ready;
    expect(await resolver().resolve4('leader.mesos')).toEqual(['127.0.0.1']);
    await eventually(async () =>
      expect((await resolver().resolve4('master.mesos')).sort()).toEqual(['127.0.0.1', '127.0.0.2']),
    );
    expect(await resolver().resolve4('master1.mesos')).toEqual(['127.0.0.2']);
    await first.close();
    await eventually(async () => expect(await resolver().resolve4('leader.mesos')).toEqual(['127.0.0.2']));
    expect(await resolver().resolve4('master.mesos')).toEqual(['127.0.0.2']);
  });
});

it('follows the file of aliases, and keeps the last ones while it is incomplete', async () => {
  const master = await fakeMaster({});
  master.answer = stateOf(`127.0.0.1:${master.port}`);
  const folder = mkdtempSync(join(tmpdir(), 'devcluster-aliases-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const aliasesFile = join(folder, 'aliases.json');
  const env = encodeServerSettings({
    aliasesFile,
    extraNames: { hasBalancer: false, aliases: { old: 'leader.mesos' } },
  });
  const { service, dns } = await mesosDns({ masters: [`127.0.0.1:${master.port}`] }, env);
  await service.ready;
  const resolves = async (name: string) =>
    (await queryDns({ host: '127.0.0.1', port: dns }, { name, type: 'A' }, { timeoutMs: deadlineMs })).answers.length >
    0;
  expect([await resolves('old'), await resolves('new')]).toEqual([true, false]);
  for (const text of ['{"new":"leader.mesos"}', '{"ol']) {
    writeFileSync(aliasesFile, text);
    expect([await resolves('old'), await resolves('new')]).toEqual([false, true]);
  }
});

describe('the list of failed look-ups', () => {
  async function startServer(settings: object = {}, network = createNetwork()) {
    const master = await fakeMaster({});
    master.answer = stateOf(`127.0.0.1:${master.port}`);
    const env = encodeServerSettings({ blockedNames: ['blocked.test'] });
    const { service, dns, http } = await mesosDns({ masters: [`127.0.0.1:${master.port}`], ...settings }, env, network);
    await service.ready;
    const query = (name: string, type: dnsPacket.RecordType = 'A', options: Parameters<typeof queryDns>[2] = {}) =>
      queryDns(
        { host: '127.0.0.1', port: dns },
        { name, type },
        { transport: 'udp', timeoutMs: deadlineMs, ...options },
      );
    return { dns, query, list: () => httpJson(`http://127.0.0.1:${http}${failedLookupsPath}`, {}) };
  }

  it('has unknown names and those that could not be forwarded', async () => {
    const upstream = await startServer({ domain: 'corp' });
    const { query, list } = await startServer({ externalOn: true, resolvers: [`127.0.0.1:${upstream.dns}`] });
    const failing = ['db.marathon.mesos', 'db.corp', 'refused.test'];
    for (const name of [...failing, 'leader.mesos', 'leader.corp']) await query(name.toUpperCase());
    const expected = failing.map((name) => ({ name, client: '127.0.0.1', lastAt: expect.any(Number) }));
    expect((await list()).json).toEqual(expected);
  });

  it('drops a name with a search domain once it has resolved without it', async () => {
    const { query, list } = await startServer();
    await query('leader.mesos.corp.test');
    expect((await list()).json).toMatchObject([{ name: 'leader.mesos.corp.test' }]);
    await query('leader.mesos');
    expect((await list()).json).toEqual([]);
  });

  it('has the names for which no resolver was reached', async () => {
    const [port] = await freePorts(1);
    const { query, list } = await startServer({ externalOn: true, resolvers: [`127.0.0.1:${port}`] });
    await query('db.test');
    expect((await list()).json).toMatchObject([{ name: 'db.test' }]);
  });

  it("leaves out other types, blocked names and devcluster's own queries", async () => {
    const { query, list } = await startServer();
    for (const type of ['AAAA', 'PTR', 'SRV'] as const) await query('db.test', type);
    await query('blocked.test');
    await query('blocked.test', 'A', { optionCode: unblockOptionCode });
    await query('probe.mesos', 'A', { transport: 'tcp' });
    expect((await list()).json).toEqual([]);
  });

  it('is refused to other users', async () => {
    let isOwner = false;
    const { list } = await startServer(
      {},
      createNetwork(undefined, async () => isOwner),
    );
    await expect(list()).rejects.toThrow();
    isOwner = true;
    expect((await list()).status).toBe(200);
  });

  it('needs the credentials of an opened cluster', async () => {
    const { list } = await startServer(
      {},
      createNetwork(undefined, undefined, undefined, { user: 'me', password: 'secret' }),
    );
    expect((await list()).status).toBe(401);
  });
});
