import type Docker from 'dockerode';
import { describe, expect, it } from 'vitest';
import { applyDefaults } from '../../../../../src/config/defaults.ts';
import type { RawConfig } from '../../../../../src/config/types.ts';
import type { DockerEngine } from '../../../../../src/runtime/docker/engine/engine.ts';
import { assertCanIsolate } from '../../../../../src/runtime/docker/network/isolation-check.ts';
import { ensureNamedNetworks } from '../../../../../src/runtime/docker/network/named-networks.ts';
import { ensureNetwork, hasIsolatedNetwork } from '../../../../../src/runtime/docker/network/network.ts';
import { adaptRoute } from '../../../../../src/runtime/docker/route.ts';
import { createRuntimeState, ensureRouter, startUnit } from '../../../../../src/runtime/docker/units.ts';
import { statePaths } from '../../../../../src/runtime/paths.ts';
import { makePlan } from '../../../../../src/topology/plan.ts';
import type { ClusterPlan } from '../../../../../src/topology/types.ts';
import { makeAllocation } from '../../../cluster/fakes.ts';

const cannotIsolate = (cause: RegExp) => ({ code: 'CANNOT_ISOLATE', message: expect.stringMatching(cause) });
const failWith = (statusCode: number) => Promise.reject(Object.assign(new Error('refused'), { statusCode }));

function createNetworkEngine(networks: Docker.NetworkCreateOptions[]): Docker {
  const find = (name: string) => networks.find(({ Name }) => Name === name);
  return {
    createVolume: async () => {},
    createNetwork: async (network: Docker.NetworkCreateOptions) => networks.push({ Driver: 'bridge', ...network }),
    listNetworks: async () => networks,
    getNetwork: (name: string) => ({ inspect: async () => find(name) ?? failWith(404) }),
  } as unknown as Docker;
}

describe("the cluster's network", () => {
  const request = { cluster: 'test', folder: '/state', fixed: '10.9.0.0/24', movable: false, local: false };

  it('has the router as its gateway, and no IPv6', async () => {
    const networks: Docker.NetworkCreateOptions[] = [];
    const docker = createNetworkEngine(networks);
    expect(await hasIsolatedNetwork(docker, 'test')).toBeUndefined();
    for (const _ of ['new', 'existing']) await ensureNetwork(docker, { ...request, isIsolated: true });
    const IPAM = { Config: [{ AuxiliaryAddresses: { DefaultGatewayIPv4: '10.9.0.4' } }] };
    expect(networks).toMatchObject([{ EnableIPv6: false, IPAM }]);
    expect(await hasIsolatedNetwork(docker, 'test')).toBe(true);
  });

  it("isn't used for an isolated cluster if it was created without a router", async () => {
    const docker = createNetworkEngine([]);
    await ensureNetwork(docker, request);
    expect(await hasIsolatedNetwork(docker, 'test')).toBe(false);
    const isolating = ensureNetwork(docker, { ...request, isIsolated: true });
    await expect(isolating).rejects.toMatchObject(cannotIsolate(/has no router/));
  });

  it.each([
    ['1360', { 'com.docker.network.driver.mtu': '1360' }],
    ['1500', undefined],
    ['65535', undefined],
  ])("copies the daemon's MTU of %s only if that is below Docker's default", async (mtu, expected) => {
    const networks: Docker.NetworkCreateOptions[] = [
      { Name: 'bridge', Options: { 'com.docker.network.driver.mtu': mtu } },
    ];
    await ensureNetwork(createNetworkEngine(networks), request);
    expect(networks[1]?.Options).toEqual(expected);
  });

  it('needs room for the router', async () => {
    const creating = ensureNetwork(createNetworkEngine([]), { ...request, fixed: '10.9.0.0/27', isIsolated: true });
    await expect(creating).rejects.toMatchObject(cannotIsolate(/no room/));
  });
});

describe('named networks', () => {
  const ensure = (networks: Docker.NetworkCreateOptions[], isIsolated: boolean) =>
    ensureNamedNetworks(createNetworkEngine(networks), { cluster: 'test', folder: '/' }, ['back'], { isIsolated });

  it.each([true, false])('are only created as internal ones for an isolated cluster (%s)', async (isIsolated) => {
    const networks: Docker.NetworkCreateOptions[] = [];
    await ensure(networks, isIsolated);
    expect(networks.map(({ Internal = false }) => Internal)).toEqual([isIsolated]);
  });

  it.each([
    { Driver: 'bridge', Internal: false },
    { Driver: 'macvlan', Internal: true },
  ])('are refused with their own way out: %o', async (network) => {
    await expect(ensure([{ Name: 'back', ...network }], true)).rejects.toMatchObject(
      cannotIsolate(/'back' has its own/),
    );
  });
});

it('finds beforehand what keeps an existing cluster from being isolated', async () => {
  const own = { Name: 'own', Driver: 'bridge', Labels: { 'devcluster.kind': 'named-network' } };
  const docker = createNetworkEngine([own, { Name: 'compose', Driver: 'bridge' }]);
  const engine = { with: (work: (client: Docker) => unknown) => work(docker), machine: async () => ({}) };
  const check = (settings: Parameters<typeof assertCanIsolate>[1]) =>
    assertCanIsolate(engine as DockerEngine, settings);
  await expect(check({ dockerNetworks: ['own', 'missing'], subnet: '10.9.0.0/26' })).resolves.toBeUndefined();
  await expect(check({ dockerNetworks: ['compose'] })).rejects.toMatchObject(cannotIsolate(/'compose' has its own/));
  await expect(check({ subnet: '10.9.0.0/27' })).rejects.toMatchObject(cannotIsolate(/no room/));
  await expect(check({ publish: '0.0.0.0' })).rejects.toMatchObject(cannotIsolate(/network\.publish/));
});

it('reaches an isolated cluster without published ports, or refuses it', () => {
  expect(adaptRoute('published', {})).toBe('published');
  expect(adaptRoute('published', { isIsolated: true })).toBe('tunnel');
  expect(adaptRoute('forwarder', { isIsolated: true, publish: '0.0.0.0' })).toBe('forwarder');
  expect(() => adaptRoute('published', { isIsolated: true, publish: '0.0.0.0' })).toThrow('network.publish');
});

function planIsolatedCluster(allowed: string[], more: RawConfig = {}): ClusterPlan {
  const config = applyDefaults({ nodes: 1, network: { allowed, resolvers: ['192.0.2.53'] }, ...more }, 'test');
  const allocation = { ...makeAllocation(config), subnet: '10.9.0.0/24' };
  return makePlan({ config, allocation, runtime: 'docker', engine: 'embedded' });
}

it("lets the router intercept every IPv4 nameserver of Mesos-DNS, including the user's zones", () => {
  const zoneResolvers = JSON.stringify({ corp: ['192.0.2.54:5353', '192.0.2.53', '[fd00::1]:53'] });
  const { router } = planIsolatedCluster([], { components: { 'mesos-dns': { flags: { zoneResolvers } } } });
  expect(router?.nameservers).toEqual([
    { host: '192.0.2.53', port: 53 },
    { host: '192.0.2.54', port: 5353 },
  ]);
});

describe("the router's container", () => {
  /**
   * Creates an engine whose router prints this status. Its events name the containers that were started or removed.
   * @param emptyReads how often the router's log is still empty
   */
  function createContainerEngine(status: object, emptyReads = 0) {
    let reads = 0;
    const containers = new Map<string, { Labels: object; Status: string }>();
    const events: string[] = [];
    const line = Buffer.from(`2027-01-01T00:00:00.000000000Z ${JSON.stringify(status)}\n`);
    const getContainer = (name: string) => ({
      async inspect() {
        const { Labels, Status } = containers.get(name) ?? (await failWith(404));
        return { Id: name, State: { Status }, Config: { Labels }, HostConfig: {} };
      },
      async start() {
        events.push(`start ${name}`);
        containers.get(name)!.Status = 'running';
      },
      remove: async () => containers.delete(name) && events.push(`remove ${name}`),
      logs: async () => Buffer.concat(reads++ < emptyReads ? [] : [Buffer.of(2, 0, 0, 0, 0, 0, 0, line.length), line]),
    });
    const docker = {
      getContainer,
      listContainers: async () => [],
      async createContainer({ _query: { name }, _body: { Labels } }: Record<string, { name: string; Labels: object }>) {
        if (containers.has(name)) return failWith(409);
        containers.set(name, { Labels, Status: 'created' });
        return getContainer(name);
      },
    };
    const engine = { with: (work: (client: unknown) => unknown) => work(docker), machine: async () => ({}) };
    const state = createRuntimeState(engine as unknown as DockerEngine, statePaths({ XDG_STATE_HOME: '/nowhere' }));
    state.image = Promise.resolve('image');
    return { state, containers, events };
  }

  const router = 'devcluster-test-router';
  const plan = planIsolatedCluster(['db']);
  const unit = plan.nodes[0]!.units[0]!;

  it('runs before a node starts', async () => {
    const { state, events } = createContainerEngine({});
    await Promise.all([startUnit(state, plan, unit), ensureRouter(state, plan)]);
    expect(events).toEqual([`start ${router}`, 'start devcluster-test-node-1']);
  });

  it.each([0, 2])("keeps nodes from starting if it can't enforce the list (empty logs: %i)", async (emptyReads) => {
    const { state, events } = createContainerEngine({ problem: 'Docker ignores the gateway' }, emptyReads);
    await expect(startUnit(state, plan, unit)).rejects.toMatchObject(cannotIsolate(/Docker ignores the gateway$/));
    expect(events).toEqual([`start ${router}`]);
  });

  it.each([
    ['running', ['db'], []],
    ['running', [], [`remove ${router}`, `start ${router}`]],
    ['paused', ['db'], [`remove ${router}`, `start ${router}`]],
    ['exited', ['db'], [`remove ${router}`, `start ${router}`]],
  ])('is only kept while it runs with the same list (%s, %j)', async (status, allowed, expected) => {
    const { state, containers, events } = createContainerEngine({});
    await ensureRouter(state, plan);
    containers.get(router)!.Status = status;
    events.length = 0;
    await ensureRouter(state, planIsolatedCluster(allowed));
    expect(events).toEqual(expected);
  });
});
