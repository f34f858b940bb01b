import { describe, expect, it } from 'vitest';
import type { Component } from '#protocols/devcluster/components';
import { readServerSettings } from '#protocols/devcluster/server-settings';
import { balancerVariable } from '#protocols/marathon-lb/settings';
import { readTaskNameResolution } from '#protocols/mesos/task-name-resolution';
import { applyDefaults } from '../../../src/config/defaults.ts';
import type { Engine, RawConfig } from '../../../src/config/types.ts';
import { statePaths } from '../../../src/runtime/paths.ts';
import { accessTo, canIdentifyPeers } from '../../../src/runtime/process/access.ts';
import { makePlan } from '../../../src/topology/plan.ts';
import { servicesOf } from '../../../src/topology/services.ts';
import { nodeOfTask } from '../../../src/topology/task-address.ts';
import type { Allocation, ClusterPlan, ServicePlan } from '../../../src/topology/types.ts';
import { skipped } from '../../support/skipped.ts';
import { makeAllocation } from '../cluster/fakes.ts';

function planOf(raw: RawConfig = {}, engine: Engine = 'embedded'): ClusterPlan {
  const config = applyDefaults(raw, 'test');
  return makePlan({ config, allocation: makeAllocation(config), runtime: 'process', engine });
}

function service(plan: ClusterPlan, node: string, component: Component): ServicePlan {
  const found = plan.nodes
    .find((each) => each.name === node)
    ?.units.flatMap((unit) => unit.services)
    .find((each) => each.component === component);
  if (!found) throw new Error(`no ${node}/${component}`);
  return found;
}

const flag = ({ args }: ServicePlan, name: string): string | undefined => {
  const at = args.findIndex((arg) => arg === `--${name}` || arg.startsWith(`--${name}=`));
  if (at < 0) return undefined;
  const inline = args[at]!.slice(name.length + 3);
  return inline || args[at + 1];
};

describe('the plan of three nodes', () => {
  const plan = planOf();

  it('hosts all services of a node in one unit', () => {
    expect(plan.nodes.map((node) => node.units.map((unit) => unit.id))).toEqual([['node-1'], ['node-2'], ['node-3']]);
    expect(plan.nodes[0]?.units[0]?.services.map(({ component }) => component)).toEqual([
      'zookeeper',
      'mesos-master',
      'mesos-agent',
      'marathon',
      'mesos-dns',
      'console',
    ]);
  });

  it('gives every server of the ensemble the same list and its own id', () => {
    const files = plan.nodes.map(({ name }) => service(plan, name, 'zookeeper').files);
    const peers = files.map(([config]) => config?.content.split('\n').filter((line) => line.startsWith('server.')));
    expect(peers[0]).toEqual([
      'server.1=127.9.9.1:2888:3888',
      'server.2=127.9.9.2:2888:3888',
      'server.3=127.9.9.3:2888:3888',
    ]);
    expect(peers[1]).toEqual(peers[0]);
    expect(files.map(([, myid]) => myid?.content.trim())).toEqual(['1', '2', '3']);
    expect(files[0]?.[1]?.path).toMatch(/\/data\/myid$/);
  });

  it('points masters, agents and Marathon at the whole ensemble', () => {
    const hosts = '127.9.9.1:2181,127.9.9.2:2181,127.9.9.3:2181';
    expect(flag(service(plan, 'node-2', 'mesos-master'), 'zk')).toBe(`zk://${hosts}/mesos`);
    expect(flag(service(plan, 'node-2', 'mesos-agent'), 'master')).toBe(`zk://${hosts}/mesos`);
    expect(flag(service(plan, 'node-2', 'marathon'), 'zk')).toBe(`zk://${hosts}/marathon`);
    expect(flag(service(plan, 'node-2', 'mesos-master'), 'quorum')).toBe('2');
    expect(plan.endpoints.zookeeper).toBe(hosts);
  });

  it('declares what agents offer', () => {
    const agent = service(plan, 'node-1', 'mesos-agent');
    expect(flag(agent, 'resources')).toBe('cpus:4;mem:4096;disk:10000;ports:[20000-20019]');
    expect(flag(agent, 'attributes')).toBe('node:node-1');
    expect(flag(agent, 'executor_environment_variables')).toBe('{"MESOS_DNS_SERVER":"127.9.9.1:53"}');
  });

  it('tells Mesos-DNS the masters as IP:port', () => {
    const config = JSON.parse(service(plan, 'node-3', 'mesos-dns').files[0]!.content);
    expect(config).toMatchObject({
      masters: ['127.9.9.1:5050', '127.9.9.2:5050', '127.9.9.3:5050'],
      domain: 'mesos',
      listener: '127.9.9.3',
      port: 53,
      httpPort: 8123,
    });
  });

  it('is pure: the same input gives the same plan', () => {
    expect(planOf()).toEqual(plan);
    expect(JSON.parse(JSON.stringify(plan))).toEqual(plan);
  });
});

describe('a plan of more nodes', () => {
  it('puts only an agent and Mesos-DNS on those without control services', () => {
    const plan = planOf({ nodes: 4 });
    expect(plan.nodes[3]?.control).toBe(false);
    expect(plan.nodes[3]?.units[0]?.services.map(({ component }) => component)).toEqual(['mesos-agent', 'mesos-dns']);
    expect(plan.endpoints.mesos).toHaveLength(3);
    expect(plan.endpoints.dns).toHaveLength(4);
  });

  it('lets a single ZooKeeper stand alone', () => {
    const [config] = service(planOf({ nodes: 1 }), 'node-1', 'zookeeper').files;
    expect(config?.content).not.toContain('server.');
  });

  it('puts control services where the configuration says', () => {
    const plan = planOf({ nodes: [{}, { control: true }, {}] });
    expect(plan.nodes.map((node) => node.control)).toEqual([false, true, false]);
    expect(flag(service(plan, 'node-1', 'mesos-agent'), 'master')).toBe('zk://127.9.9.2:2181/mesos');
    expect(service(plan, 'node-2', 'zookeeper').files[1]?.content).toBe('1\n');
  });
});

describe('a plan of some components', () => {
  it('runs and names only these', () => {
    const plan = planOf({ only: ['zookeeper'] });
    expect(plan.nodes.flatMap(servicesOf).map(({ component }) => component)).toEqual(Array(3).fill('zookeeper'));
    expect(plan.endpoints).toEqual({
      zookeeper: '127.9.9.1:2181,127.9.9.2:2181,127.9.9.3:2181',
      mesos: [],
      marathon: [],
      mesosDns: [],
      dns: [],
      console: [],
    });
  });

  it('sends no task to a missing Mesos-DNS', () => {
    const plan = planOf({ components: { 'mesos-dns': false } });
    expect(flag(service(plan, 'node-1', 'mesos-agent'), 'executor_environment_variables')).toBeUndefined();
  });
});

describe('timing', () => {
  it('for development uses flags that the upstream programs have too', () => {
    const plan = planOf();
    expect(service(plan, 'node-1', 'zookeeper').files[0]?.content).toContain('tickTime=1000\n');
    expect(flag(service(plan, 'node-1', 'mesos-master'), 'zk_session_timeout')).toBe('2secs');
    expect(flag(service(plan, 'node-1', 'mesos-master'), 'agent_ping_timeout')).toBe('2secs');
    expect(flag(service(plan, 'node-1', 'marathon'), 'min_revive_offers_interval')).toBe('100');
    expect(flag(service(plan, 'node-1', 'marathon'), 'max_instances_per_offer')).toBe('100');
  });

  it('for development lets a new leading master wait for agents for seconds only, unless it is the upstream one', () => {
    const waits = (raw: RawConfig, engine?: Engine) =>
      readServerSettings(service(planOf(raw, engine), 'node-1', 'mesos-master').env).agentReturnMs;
    expect([waits({}), waits({ timing: 'production' }), waits({}, 'mesos')]).toEqual([6000, undefined, undefined]);
  });

  it.each(['mesos-agent', 'marathon'] as const)('for development lets an embedded %s send extra probes', (name) => {
    const sends = (raw: RawConfig, engine?: Engine) =>
      readServerSettings(service(planOf(raw, engine), 'node-1', name).env).extraProbes;
    expect([sends({}), sends({ timing: 'production' }), sends({}, 'mesos')]).toEqual([true, undefined, undefined]);
  });

  it("for production leaves the programs' own defaults", () => {
    const plan = planOf({ timing: 'production' });
    expect(flag(service(plan, 'node-1', 'mesos-master'), 'zk_session_timeout')).toBeUndefined();
    expect(flag(service(plan, 'node-1', 'mesos-master'), 'allocation_interval')).toBeUndefined();
    expect(flag(service(plan, 'node-1', 'marathon'), 'min_revive_offers_interval')).toBeUndefined();
    expect(flag(service(plan, 'node-1', 'marathon'), 'launch_tokens')).toBeUndefined();
  });
});

describe("a component's own settings", () => {
  const plan = planOf({
    components: {
      marathon: {
        flags: { max_instances_per_offer: 3, 'min-revive-offers-interval': null, ha: false, store_cache: true },
        env: { MARATHON_HTTP_ADDRESS: '0.0.0.0', OTHER: 'x' },
      },
      zookeeper: { flags: { tickTime: 700, 'admin.enableServer': null } },
      'mesos-dns': { flags: { ttl: 9, resolvers: '["10.0.0.1"]', SOAMname: 'ns.example' } },
    },
  });

  it('win over those of the plan', () => {
    expect(flag(service(plan, 'node-1', 'marathon'), 'max_instances_per_offer')).toBe('3');
    expect(service(plan, 'node-1', 'zookeeper').files[0]?.content).toContain('tickTime=700\n');
    const dns = JSON.parse(service(plan, 'node-1', 'mesos-dns').files[0]!.content);
    expect(dns).toMatchObject({ ttl: 9, resolvers: ['10.0.0.1'], SOAMname: 'ns.example' });
  });

  it('can remove a setting', () => {
    expect(flag(service(plan, 'node-1', 'marathon'), 'min_revive_offers_interval')).toBeUndefined();
    expect(service(plan, 'node-1', 'zookeeper').files[0]?.content).not.toContain('admin.enableServer');
  });

  it('are never given twice, by a variable and by a flag, which Marathon refuses', () => {
    const marathon = service(plan, 'node-1', 'marathon');
    expect(flag(marathon, 'http_address')).toBeUndefined();
    expect(marathon.env).toMatchObject({ MARATHON_HTTP_ADDRESS: '0.0.0.0', OTHER: 'x' });
  });

  it("turn Marathon's switches on and off", () => {
    const { args } = service(plan, 'node-1', 'marathon');
    expect(args).toContain('--store_cache');
    expect(args).toContain('--disable_ha');
  });
});

describe('the upstream ZooKeeper as a local process', () => {
  const raw: RawConfig = { components: { zookeeper: { engine: 'mesos', version: '3' } } };
  const config = applyDefaults(raw, 'test');
  const command = ['/usr/bin/java', 'Main'] as const;
  const allocation = { ...makeAllocation(config), programs: { zookeeper: { command, version: '3.8.0' } } };
  const plan = makePlan({ config, allocation, runtime: 'process', engine: 'embedded' });

  it('is one of the services of its node, in the same unit and in the same order', () => {
    expect(plan.engine).toBe('mixed');
    expect(plan.nodes.map((node) => node.units.map((unit) => unit.id))).toEqual([['node-1'], ['node-2'], ['node-3']]);
    expect(plan.nodes[0]!.units[0]!.services.map(({ component, engine }) => [component, engine])).toEqual([
      ['zookeeper', 'mesos'],
      ['mesos-master', 'embedded'],
      ['mesos-agent', 'embedded'],
      ['marathon', 'embedded'],
      ['mesos-dns', 'embedded'],
      ['console', 'embedded'],
    ]);
  });

  it('is the program that was found, given the same files as the embedded server', () => {
    const real = service(plan, 'node-2', 'zookeeper');
    const { files, args, probe } = service(planOf(), 'node-2', 'zookeeper');
    expect(real).toMatchObject({ command, version: '3.8.0', files, args, probe });
    expect(real.files[0]?.content).toContain('admin.enableServer=false\n');
    expect(service(planOf(), 'node-2', 'zookeeper').command).toBeUndefined();
  });

  it('is a unit of its own in containers', () => {
    const inContainers = makePlan({ config, allocation, runtime: 'docker', engine: 'embedded' });
    expect(inContainers.nodes[0]?.units.map(({ id }) => id)).toEqual(['node-1', 'node-1/zookeeper']);
    expect(service(inContainers, 'node-1', 'zookeeper').command).toBeUndefined();
  });
});

describe('fixed ports', () => {
  const config = applyDefaults({ network: { fixedPorts: [31310, 20005, 31311] } }, 'test');
  const portsOf = (plan: ClusterPlan, node: string) =>
    flag(service(plan, node, 'mesos-agent'), 'resources')?.split('ports:')[1];

  it("are offered besides each node's own, without overlaps", () => {
    const plan = makePlan({ config, allocation: makeAllocation(config), runtime: 'process', engine: 'embedded' });
    expect(portsOf(plan, 'node-1')).toBe('[20000-20019, 31310-31311]');
    expect(portsOf(plan, 'node-2')).toBe('[20005-20005, 20100-20119, 31310-31311]');
  });

  it('are known to Marathon, which keeps them for apps that name them', () => {
    const { env } = service(planOf({ network: { fixedPorts: [80, 31310] } }), 'node-1', 'marathon');
    expect(readServerSettings(env).fixedPorts).toEqual([80, 31310]);
  });

  it('belong to the first of the nodes that share an address', () => {
    const allocation = makeAllocation(config);
    const nodes = allocation.nodes.map((node) => ({ ...node, address: '127.0.0.1' }));
    const plan = makePlan({ config, allocation: { ...allocation, nodes }, runtime: 'process', engine: 'embedded' });
    expect(portsOf(plan, 'node-2')).toBe('[20100-20119]');
    expect(nodeOfTask(plan, '127.0.0.1', [31310])?.name).toBe('node-1');
  });
});

it("platform: dcos gives Marathon DC/OS' role, and offers each node once to each role", () => {
  const plan = planOf({ platform: 'dcos', nodes: [{ cpus: 2, gpus: 1 }], network: { fixedPorts: [80] } });
  expect(flag(service(plan, 'node-1', 'marathon'), 'mesos_role')).toBe('slave_public');
  expect(flag(service(plan, 'node-1', 'mesos-agent'), 'resources')?.split(';')).toEqual([
    'cpus(*):2',
    'mem(*):4096',
    'disk(*):10000',
    'gpus(*):1',
    'ports(*):[80-80, 20000-20019]',
    'cpus(slave_public):2',
    'mem(slave_public):4096',
    'disk(slave_public):10000',
    'ports(slave_public):[80-80, 20000-20019]',
  ]);
});

it("keeps local processes from asking the machine's nameservers only if names are blocked", () => {
  const readResolution = (blocked: string[]) =>
    readTaskNameResolution(service(planOf({ network: { blocked } }), 'node-1', 'mesos-agent').env);
  expect(readResolution(['db.example.com'])).toMatchObject({ isExclusive: true });
  expect(readResolution([])).toMatchObject({ isExclusive: false });
});

describe('who may use a cluster', () => {
  const accessWith = (network: RawConfig['network'] & {}) =>
    accessTo(planOf({ network }).nodes[0]!.units[0]!, statePaths({ XDG_STATE_HOME: '/state' }).cluster('test')).to;

  describe.skipIf(skipped(canIdentifyPeers(), 'the owners of connections', 'it needs Linux'))('on Linux', () => {
    it.each([
      [{}, 'owner'],
      [{ publish: '127.0.0.1' }, 'owner'],
      [{ publish: '0.0.0.0', share: false }, 'owner'],
      [{ publish: '0.0.0.0' }, 'everybody'],
      [{ share: true }, 'everybody'],
    ])('with the network settings %j is: %s', (network, who) => {
      expect(accessWith(network)).toBe(who);
    });
  });

  it.each(['mesos-master', 'mesos-agent'] as const)(
    "by the JSONP of %s are the masters' pages, and those in `network.pages`",
    (component) => {
      const listPages = (raw: RawConfig) =>
        readServerSettings(service(planOf(raw), 'node-1', component).env).jsonpPages ?? [];
      const masters = listPages({});
      expect(masters).toEqual(expect.arrayContaining([...planOf().endpoints.mesos]));
      expect(listPages({ network: { pages: ['http://localhost:3000'] } })).toEqual([
        ...masters,
        'http://localhost:3000',
      ]);
    },
  );
});

function planWith(raw: RawConfig, runtime: 'process' | 'docker', edit: (allocation: Allocation) => void = () => {}) {
  const config = applyDefaults(raw, 'test');
  const allocation = makeAllocation(config);
  edit(allocation);
  return makePlan({ config, allocation, runtime, engine: 'embedded' });
}

describe('the load balancers of a cluster', () => {
  const shareAddress = (count: number) => (allocation: Allocation) => {
    for (const node of allocation.nodes.slice(0, count)) Object.assign(node, { address: '127.0.0.1' });
  };
  const settingsOf = (plan: ClusterPlan) =>
    plan.nodes.map(({ name }) => JSON.parse(service(plan, name, 'load-balancer').env[balancerVariable]!));

  it.each([
    [0, [true, true, true], undefined],
    [2, [true, false, true], undefined],
    [3, [true, true, true], true],
  ])("with %i of three at one address may open marathon-lb's ports: %j", (count, expected, sharesAddress) => {
    const settings = settingsOf(planWith({ loadBalancer: true }, 'process', shareAddress(count)));
    expect(settings.map(({ ports }) => ports !== undefined)).toEqual(expected);
    expect(settings.map((each) => each.sharesAddress)).toEqual(Array(3).fill(sharesAddress));
  });

  it.each([
    [3, 'process', false, { index: 0, isPublished: undefined }],
    [3, 'docker', false, { index: 0, isPublished: true }],
    [3, 'docker', true, undefined],
    [1, 'process', false, undefined],
  ] as const)(
    'on %i nodes with %s and a port forwarder (%s) fail over with %j',
    (nodes, runtime, forwarded, expected) => {
      const plan = planWith({ nodes, loadBalancer: true }, runtime, (each) => Object.assign(each, { forwarded }));
      const [{ failover }] = settingsOf(plan);
      expect(failover && { index: failover.index, isPublished: failover.isPublished }).toEqual(expected);
    },
  );
});

describe('the settings of servers in Docker', () => {
  const settingsOf = (raw: RawConfig, component: Component) => {
    const plan = planWith(raw, 'docker', (each) => Object.assign(each, { subnet: '10.231.7.0/24' }));
    return readServerSettings(service(plan, 'node-1', component).env);
  };
  const network = { blocked: ['db.example'] };
  const upstreamDns = { network, components: { 'mesos-dns': { engine: 'mesos' } } } as const;

  it.each<[Component, string, RawConfig, unknown]>([
    ['mesos-agent', 'overlayNetworks', { network: { dockerNetworks: ['shop'] } }, ['shop']],
    ['mesos-agent', 'blockedNames', { network }, ['db.example']],
    ['mesos-dns', 'gateway', {}, '10.231.7.1'],
    ['marathon', 'subnet', {}, '10.231.7.0/24'],
    ['mesos-agent', 'blockedNames', upstreamDns, undefined],
    ['mesos-dns', 'blockedNames', upstreamDns, undefined],
  ])('give %s its %s for %j', (component, key, raw, expected) => {
    expect(settingsOf(raw, component)[key as never]).toEqual(expected);
  });
});
