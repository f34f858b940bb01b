import dnsPacket from 'dns-packet';
import { describe, expect, it } from 'vitest';
import type { ExtraNames } from '#protocols/devcluster/extra-names';
import { hostnameOf, toSafePath } from '#protocols/marathon/definition/path-id';
import { defaults } from '../../src/config.ts';
import { respondToQuery } from '../../src/dns-server.ts';
import { addExtraRecords, findBalancerAddresses, selectHttpsAddress } from '../../src/extra-records.ts';
import { generateRecords } from '../../src/generator.ts';
import { formatHostsFile } from '../../src/hosts-file.ts';
import { listRunningTasks } from '../../src/running-tasks.ts';
import { parseMasterState } from '../../src/state.ts';

const agent = '10.0.0.2';
const balancer = '10.0.0.9';
const l4lb = 'marathon.l4lb.thisdcos.directory';
const dcos = { zookeepers: ['10.0.0.1', '10.0.0.2', '10.0.0.3'] };

interface TaskOptions {
  kind?: 'docker' | 'mesos' | 'pod' | 'host' | 'named' | 'no ports';
  vip?: string;
  /** The verdict of its Mesos health check; null before the first one. */
  healthy?: boolean | null;
}

/** A task as a master shows it. Its container port is 5432, and its host port 31000. */
function taskOf(id: string, ip: string, { kind = 'docker', vip, healthy }: TaskOptions = {}) {
  const mapped = { port_mappings: [{ host_port: 31000, container_port: 5432, protocol: 'tcp' }] };
  const labels = [
    ...(vip ? [{ key: 'VIP_0', value: vip }] : []),
    ...(kind === 'host' ? [] : [{ key: 'network-scope', value: kind === 'named' ? 'container' : 'host' }]),
  ];
  const port = { number: kind === 'named' ? 5432 : 31000, protocol: 'tcp', labels: { labels } };
  const network = { ip_addresses: [{ ip_address: ip }], ...(kind === 'pod' && mapped) };
  return {
    id: `${toSafePath(id)}.instance-${ip}`,
    name: kind === 'pod' ? 'container' : hostnameOf(id),
    slave_id: 'x-S0',
    state: 'TASK_RUNNING',
    discovery: { name: hostnameOf(id), ports: { ports: kind === 'no ports' ? [] : [port] } },
    container: { ...(kind === 'docker' && { docker: mapped }), ...(kind === 'mesos' && { network_infos: [mapped] }) },
    health_check: healthy === undefined ? undefined : {},
    statuses: [
      { state: 'TASK_RUNNING', healthy: healthy ?? undefined, container_status: { network_infos: [network] } },
    ],
  };
}

function serve(tasks: object[], given: Partial<ExtraNames>) {
  const names = { hasBalancer: false, aliases: {}, ...given };
  const slaves = [{ id: 'x-S0', pid: `slave(1)@${agent}:5051` }];
  const state = parseMasterState(
    JSON.stringify({ leader: 'master@10.0.0.1:5050', slaves, frameworks: [{ name: 'marathon', tasks }] }),
  )!;
  const records = generateRecords(state, defaults, { masters: [], resolve: () => [], interfaces: () => [] });
  const sources = { names, tasks: listRunningTasks(state, () => []), domain: 'mesos', httpsAddress: agent };
  addExtraRecords(records, { ...sources, balancer: names.hasBalancer ? [balancer] : undefined });
  const zone = () => ({ config: defaults, records, serial: 1, extraNames: names });
  const query = async (name: string, type: 'A' | 'AAAA' | 'SRV' = 'A') => {
    const message = dnsPacket.encode({ type: 'query', questions: [{ name, type }] });
    const reply = await respondToQuery(message, 'udp', { zone, forward: async () => undefined, random: () => 0 });
    return dnsPacket.decode(reply!) as dnsPacket.DecodedPacket & { rcode: string };
  };
  /** The addresses, or else the response code, which is SERVFAIL for a forwarded name. */
  const resolve = async (name: string) => {
    const { answers = [], rcode } = await query(name);
    return answers.length > 0 ? answers.map((answer) => (answer as { data: string }).data).sort() : rcode;
  };
  return { records, running: sources.tasks, query, resolve };
}

describe("DC/OS' names", () => {
  it.each(['docker', 'mesos', 'pod', 'named'] as const)("lead from a VIP to a %s task's container", async (kind) => {
    const tasks = ['10.0.0.21', '10.0.0.22'].map((ip) => taskOf('/db', ip, { kind, vip: '/shop/db:5432' }));
    const { resolve } = serve(tasks, { dcos, hasBalancer: true });
    expect(await resolve(`ShopDB.${l4lb}`)).toEqual(['10.0.0.21', '10.0.0.22']);
  });

  it('lead from a VIP to the agent at the host port, and to the balancer at any other', async () => {
    const tasks = [taskOf('/a', '10.0.0.21', { vip: 'a:31000' }), taskOf('/b', agent, { kind: 'host', vip: 'b:8786' })];
    const { resolve } = serve(tasks, { dcos, hasBalancer: true });
    expect(await resolve(`a.${l4lb}`)).toEqual([agent]);
    expect(await resolve(`b.${l4lb}`)).toEqual([balancer]);
    expect(await serve(tasks, { dcos }).resolve(`b.${l4lb}`)).toEqual([agent]);
  });

  it("leave tasks that haven't passed their check out of a VIP, unless all are such", async () => {
    const tasks = [true, false, null].map((healthy, i) => taskOf('/db', `10.0.0.2${i}`, { vip: 'db:5432', healthy }));
    expect(await serve(tasks, { dcos }).resolve(`db.${l4lb}`)).toEqual(['10.0.0.20']);
    expect(await serve(tasks.slice(1), { dcos }).resolve(`db.${l4lb}`)).toEqual(['10.0.0.21', '10.0.0.22']);
  });

  it.each([
    ['docker', agent],
    ['pod', agent],
    ['named', '10.0.0.21'],
  ] as const)('include agentip, containerip and autoip of a %s task', async (kind, autoip) => {
    const { resolve } = serve([taskOf('/shop/db', '10.0.0.21', { kind })], { dcos });
    const found = ['agentip', 'containerip', 'autoip'].map((x) =>
      resolve(`db-shop.marathon.${x}.dcos.thisdcos.directory`),
    );
    expect(await Promise.all(found)).toEqual([[agent], ['10.0.0.21'], [autoip]]);
  });

  it('include five ZooKeeper servers, and live for five seconds', async () => {
    const { resolve, query } = serve([], { dcos });
    const found = await Promise.all([1, 2, 3, 4, 5].map((n) => resolve(`zk-${n}.zk`)));
    expect(found.flat()).toEqual([...dcos.zookeepers, '10.0.0.1', '10.0.0.2']);
    expect((await query('zk-1.zk')).answers).toMatchObject([{ ttl: 5 }]);
    expect((await query('leader.mesos')).answers).toMatchObject([{ ttl: 60 }]);
  });

  it.each([`nope.${l4lb}`, 'zk-6.zk'])('never forward %s, unless they are off', async (name) => {
    expect(await serve([], { dcos }).resolve(name)).toBe('NXDOMAIN');
    expect(await serve([], {}).resolve(name)).toBe('SERVFAIL');
  });
});

describe('an alias', () => {
  const db = taskOf('/shop/db', '10.0.0.21');

  it('leads to the containers of its app, with or without ports, also in a hosts file', async () => {
    const tasks = [db, taskOf('/db.shop', '10.0.0.66'), taskOf('/store', '10.0.0.22', { kind: 'no ports' })];
    const { resolve, query, records } = serve(tasks, { aliases: { db: '/shop/db', 'store.service.consul': '/store' } });
    expect(await resolve('DB')).toEqual(['10.0.0.21']);
    expect(await resolve('store.service.consul')).toEqual(['10.0.0.22']);
    expect(await query('db', 'AAAA')).toMatchObject({ rcode: 'NOERROR', answers: [] });
    expect(formatHostsFile('', records)).toContain('\n10.0.0.21 db\n');
  });

  it('prefers a catalog entry to an app with its name', async () => {
    const tasks = [taskOf('/redis', '10.0.0.21'), taskOf('/catalog/redis', '10.0.0.22')];
    const aliases = { cache: 'redis' };
    expect(await serve(tasks, { aliases }).resolve('cache')).toEqual(['10.0.0.22']);
    expect(await serve(tasks.slice(0, 1), { aliases }).resolve('cache')).toEqual(['10.0.0.21']);
  });

  it('has the agent and the host port in an SRV record', async () => {
    const { query } = serve([db], { aliases: { 'db.service.consul': '/shop/db' } });
    const reply = await query('db.service.consul', 'SRV');
    expect(reply).toMatchObject({ answers: [{ data: { port: 31000 } }], additionals: [{ data: agent }] });
  });

  it("can stand for another of the cluster's names", async () => {
    expect(await serve([db], { aliases: { db: 'db.shop.marathon.slave.mesos' } }).resolve('db')).toEqual([agent]);
  });

  it('overrides a name of Mesos-DNS, but not for other aliases', async () => {
    const aliases = { 'db-shop.marathon.mesos': '/marathon-lb', db: 'db-shop.marathon.mesos' };
    const { resolve } = serve([db], { hasBalancer: true, aliases });
    expect(await resolve('db-shop.marathon.mesos')).toEqual([balancer]);
    expect(await resolve('db')).toEqual(['10.0.0.21']);
  });

  it("isn't forwarded while its app doesn't run, unlike other names", async () => {
    const { resolve } = serve([], { aliases: { 'db.example.com': '/shop/db' } });
    expect(await resolve('db.example.com')).toBe('NXDOMAIN');
    for (const other of ['www.example.com', 'constructor']) expect(await resolve(other)).toBe('SERVFAIL');
  });

  it('matches one label with `*`, and loses to an exact alias and to the name of a task', async () => {
    const aliases = { '*.s3.test': '/a', 'b.s3.test': '/b', 'gone.s3.test': '/gone', '*.marathon.mesos': '/a' };
    const { resolve, records } = serve([taskOf('/a', '10.0.0.21'), taskOf('/b', '10.0.0.22')], { aliases });
    for (const name of ['X.s3.test', 'x.marathon.mesos']) expect(await resolve(name)).toEqual(['10.0.0.21']);
    for (const name of ['b.s3.test', 'b.marathon.mesos']) expect(await resolve(name)).toEqual(['10.0.0.22']);
    expect(await resolve('gone.s3.test')).toBe('NXDOMAIN');
    for (const name of ['s3.test', 'x.y.s3.test']) expect(await resolve(name)).toBe('SERVFAIL');
    expect(formatHostsFile('', records)).not.toContain('*');
  });

  it('leads to the own node if it begins with https://, even while its app does not run', async () => {
    const { resolve } = serve([], { aliases: { 'https://pay.test:8443': '/mock', 'https://*.s3.test': 'minio' } });
    for (const name of ['pay.test', 'x.s3.test']) expect(await resolve(name)).toEqual([agent]);
  });
});

describe("the load balancer's names", () => {
  it('exist only if it is configured', async () => {
    for (const name of ['marathon-lb.marathon.mesos', 'marathon-lb-internal.marathon.slave.mesos']) {
      expect(await serve([], { hasBalancer: true }).resolve(name)).toEqual([balancer]);
      expect(await serve([], { dcos }).resolve(name)).toBe('NXDOMAIN');
    }
  });

  it('lead to the own node, unless a task has port 80 there', () => {
    const { records, running } = serve([taskOf('/web', '10.0.0.21', { kind: 'pod' })], {});
    records.A.get('slave.mesos.')!.add('10.0.0.3');
    const find = () => findBalancerAddresses(running, records, { Listener: agent, Domain: 'mesos' });
    expect(find()).toEqual([agent]);
    running[0]!.discovery!.ports[0]!.number = 80;
    expect(find()).toEqual(['10.0.0.3']);
  });

  it("belong to the user's own marathon-lb while that runs", async () => {
    const tasks = [taskOf('/marathon-lb', agent, { kind: 'host' })];
    const { resolve } = serve(tasks, { hasBalancer: true, aliases: { lb: '/marathon-lb' } });
    for (const name of ['marathon-lb.marathon.mesos', 'lb']) expect(await resolve(name)).toEqual([agent]);
  });
});

it("sends the https:// aliases to the own node if that has a console, and otherwise to the leader's", () => {
  const masters = ['10.0.0.3:5050', '10.0.0.1:5050'];
  expect(selectHttpsAddress('10.0.0.1', masters)).toBe('10.0.0.1');
  expect(selectHttpsAddress('10.0.0.4', masters)).toBe('10.0.0.3');
});
