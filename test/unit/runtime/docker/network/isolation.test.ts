import { Readable } from 'node:stream';
import type Docker from 'dockerode';
import { describe, expect, it } from 'vitest';
import { selectRouterSettings } from '#protocols/devcluster/router';
import { readFirstFile } from '#support/tar/entries';
import { assertRouterHasRecordedList } from '../../../../../src/cluster/list-in-force.ts';
import type { ClusterRecord } from '../../../../../src/cluster/state/record.ts';
import { labels } from '../../../../../src/components/docker-names.ts';
import { applyDefaults } from '../../../../../src/config/defaults.ts';
import type { RawConfig } from '../../../../../src/config/types.ts';
import { packToBuffer } from '../../../../../src/runtime/docker/engine/archive.ts';
import type { DockerEngine } from '../../../../../src/runtime/docker/engine/engine.ts';
import { assertCanIsolate } from '../../../../../src/runtime/docker/network/isolation-check.ts';
import { ensureNamedNetworks } from '../../../../../src/runtime/docker/network/named-networks.ts';
import { ensureNetwork, hasIsolatedNetwork } from '../../../../../src/runtime/docker/network/network.ts';
import { fetchListInForce, routerContainer } from '../../../../../src/runtime/docker/network/router.ts';
import { adaptRoute } from '../../../../../src/runtime/docker/route.ts';
import {
  createRuntimeState,
  ensureRouter,
  startUnit,
  updateExistingRouter,
} from '../../../../../src/runtime/docker/units.ts';
import { statePaths } from '../../../../../src/runtime/paths.ts';
import type { Runtime } from '../../../../../src/runtime/types.ts';
import { makePlan } from '../../../../../src/topology/plan.ts';
import type { ClusterPlan } from '../../../../../src/topology/types.ts';
import { deadlineMs, timeoutUnderTest } from '../../../../support/deadline.ts';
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
    assertCanIsolate(engine as DockerEngine, settings, undefined);
  await expect(check({ dockerNetworks: ['own', 'missing'], subnet: '10.9.0.0/26' })).resolves.toBeUndefined();
  await expect(check({ dockerNetworks: ['compose'] })).rejects.toMatchObject(cannotIsolate(/'compose' has its own/));
  await expect(check({ subnet: '10.9.0.0/27' })).rejects.toMatchObject(cannotIsolate(/no room/));
  await expect(check({ publish: '0.0.0.0' })).rejects.toMatchObject(cannotIsolate(/network\.publish/));
});

it("doesn't let SELinux confine the router", () => {
  const plan = planIsolatedCluster([]);
  const context = { plan, embeddedImage: 'image', engineSocket: '/docker.sock', folder: '/', secrets: [] };
  const describeRouter = (hasSelinux: boolean) => routerContainer({ ...context, hasSelinux }, plan.router!).options;
  expect(describeRouter(true).HostConfig?.SecurityOpt).toEqual(['label=disable']);
  expect(describeRouter(false).HostConfig?.SecurityOpt).toBeUndefined();
});

it('reaches an isolated cluster without published ports, or refuses it', () => {
  expect(adaptRoute('published', {})).toBe('published');
  expect(adaptRoute('published', { isIsolated: true })).toBe('tunnel');
  expect(adaptRoute('forwarder', { isIsolated: true, publish: '0.0.0.0' })).toBe('forwarder');
  expect(() => adaptRoute('published', { isIsolated: true, publish: '0.0.0.0' })).toThrow('network.publish');
});

function planIsolatedCluster(
  allowed: string[],
  more: RawConfig = {},
  engine: ClusterPlan['engine'] = 'embedded',
): ClusterPlan {
  const config = applyDefaults({ nodes: 1, network: { allowed, resolvers: ['192.0.2.53'] }, ...more }, 'test');
  const allocation = { ...makeAllocation(config), subnet: '10.9.0.0/24' };
  return makePlan({ config, allocation, runtime: 'docker', engine });
}

it("lets Mesos-DNS ask the router instead of each nameserver that the router reaches, also for the user's zones", () => {
  const zoneResolvers = JSON.stringify({ corp: ['192.0.2.54:5353', '192.0.2.53', '[fd00::1]:53', '127.0.0.1:8600'] });
  const { router, nodes } = planIsolatedCluster([], { components: { 'mesos-dns': { flags: { zoneResolvers } } } });
  expect(router?.nameservers).toEqual([
    { host: '192.0.2.53', port: 53 },
    { host: '192.0.2.54', port: 5353 },
  ]);
  const mesosDns = nodes[0]!.units[0]!.services.find(({ component }) => component === 'mesos-dns')!;
  expect(JSON.parse(mesosDns.files[0]!.content)).toMatchObject({
    resolvers: ['10.9.0.3:5300'],
    zoneResolvers: { corp: ['10.9.0.3:5301', '10.9.0.3:5300', '[fd00::1]:53', '127.0.0.1:8600'] },
  });
});

describe("the router's container", () => {
  /**
   * Creates an engine whose router prints this status. Its events name the containers that were started or removed.
   * @param emptyReads how often the router's log is still empty
   */
  function createContainerEngine(status: object, emptyReads = 0) {
    let reads = 0;
    const containers = new Map<
      string,
      { Labels: object; Env: string[]; Status: string; settings?: object | undefined; printed?: string | undefined }
    >();
    const events: string[] = [];
    const copiedFrom: string[] = [];
    const getContainer = (name: string) => ({
      async inspect() {
        const { Labels, Env, Status } = containers.get(name) ?? (await failWith(404));
        return { Id: name, State: { Status }, Config: { Labels, Env }, HostConfig: {} };
      },
      async start() {
        events.push(`start ${name}`);
        containers.get(name)!.Status = 'running';
      },
      update: async ({ RestartPolicy }: Docker.HostConfig) => RestartPolicy?.Name === 'no' && events.push('restart no'),
      stop: async () => events.push(`stop ${name}`),
      async unpause() {
        containers.get(name)!.Status = 'running';
      },
      async getArchive() {
        copiedFrom.push(name);
        const content = Buffer.from(JSON.stringify(containers.get(name)?.settings ?? (await failWith(404))));
        return Readable.from([await packToBuffer([{ path: 'file', content, mode: 0o644 }])]);
      },
      async putArchive(archive: Buffer) {
        const container = containers.get(name)!;
        if (!container.settings) return failWith(404);
        container.settings = selectRouterSettings(JSON.parse(String(await readFirstFile(Readable.from([archive])))));
        container.printed &&= JSON.stringify({ settings: container.settings });
      },
      remove: async () => containers.delete(name) && events.push(`remove ${name}`),
      async logs() {
        const text = containers.get(name)?.printed ?? JSON.stringify(status);
        const line = Buffer.from(`2027-01-01T00:00:00.000000000Z ${text}\n`);
        const header = Buffer.of(2, 0, 0, 0, 0, 0, line.length >> 8, line.length);
        return Buffer.concat(reads++ < emptyReads ? [] : [header, line]);
      },
    });
    const docker = {
      getContainer,
      listContainers: async () => [],
      async createContainer({
        _query: { name },
        _body: { Labels, Env },
      }: {
        _query: { name: string };
        _body: { Labels: object; Env: string[] };
      }) {
        if (containers.has(name)) return failWith(409);
        containers.set(name, { Labels, Env, Status: 'created' });
        return getContainer(name);
      },
    };
    const engine = { with: (work: (client: unknown) => unknown) => work(docker), machine: async () => ({}) };
    const state = createRuntimeState(engine as unknown as DockerEngine, statePaths({ XDG_STATE_HOME: '/nowhere' }));
    state.image = Promise.resolve('image');
    return { state, containers, events, copiedFrom, docker: docker as unknown as Docker };
  }

  const router = 'devcluster-test-router';
  const plan = planIsolatedCluster(['db']);
  const unit = plan.nodes[0]!.units[0]!;

  const node = 'devcluster-test-node-1';

  it('starts beside a node host', async () => {
    const { state, events } = createContainerEngine({});
    const { promise, resolve: finishRouterStart } = Promise.withResolvers<void>();
    state.routerStart = promise;
    const started = startUnit(state, plan, unit);
    await expect.poll(() => events).toEqual([`start ${node}`]);
    finishRouterStart();
    await started;
  });

  it.each([0, 2])("stops the node host if it can't enforce the list (empty logs: %i)", async (emptyReads) => {
    const { state, events } = createContainerEngine({ problem: 'Docker ignores the gateway' }, emptyReads);
    await expect(startUnit(state, plan, unit)).rejects.toMatchObject(cannotIsolate(/Docker ignores the gateway$/));
    expect(events).toEqual(expect.arrayContaining([`stop ${router}`]));
    expect(events.slice(-2)).toEqual([`stop ${node}`, 'restart no']);
  });

  it.each([
    ['perl', /^Install Perl.*DEVCLUSTER_ALLOWED=all/],
    ['kernel', /^Use a kernel.*DEVCLUSTER_ALLOWED=all/],
    [undefined, /^Try again/],
  ])('advises on a problem that is due to %s', async (cause, advice) => {
    const { state } = createContainerEngine({ problem: 'it fails', cause });
    await expect(ensureRouter(state, plan)).rejects.toMatchObject({ hint: expect.stringMatching(advice) });
  });

  it("has an error of its own if it is slow, which doesn't advise opening the cluster", async () => {
    const { state } = createContainerEngine({}, Infinity);
    await expect(ensureRouter(state, plan, { timeoutMs: timeoutUnderTest(30) })).rejects.toMatchObject({
      code: 'DOCKER_TIMEOUT',
      hint: expect.not.stringMatching(/allowed|kernel/i),
    });
  });

  it("isn't waited for after Ctrl-C", async () => {
    const { state } = createContainerEngine({}, Infinity);
    const signal = AbortSignal.abort(new Error('interrupted'));
    await expect(ensureRouter(state, plan, { timeoutMs: deadlineMs, signal })).rejects.toThrow('interrupted');
  });

  it("keeps an upstream agent from starting if it can't enforce the list", async () => {
    const { state, events } = createContainerEngine({ problem: 'Docker ignores the gateway' });
    const upstreamPlan = planIsolatedCluster(['db'], {}, 'mesos');
    const agent = upstreamPlan.nodes[0]!.units.find(({ services }) => services[0]?.component === 'mesos-agent')!;
    const services = agent.services.map(({ container: _, ...service }) => ({ ...service, files: [] }));
    await expect(startUnit(state, upstreamPlan, { ...agent, services })).rejects.toMatchObject(
      cannotIsolate(/gateway$/),
    );
    expect(events.filter((event) => event.includes('mesos-agent'))).toEqual([]);
  });

  /** Creates an engine with a router that has the list `[db]`. Only a current one has files, and one of 0.13.0 has another hash. */
  async function createEngineWithRouter(status: string, version: 'current' | 'unreported' | '0.13.0') {
    const engine = createContainerEngine({});
    await ensureRouter(engine.state, plan);
    const container = Object.assign(engine.containers.get(router)!, { Status: status });
    if (version === 'current') {
      container.settings = selectRouterSettings(plan.router!);
      container.printed = JSON.stringify({ settings: container.settings });
    } else if (version === '0.13.0') Object.assign(container.Labels, { [labels.configHash]: 'other' });
    engine.events.length = 0;
    return engine;
  }

  const otherPlan = planIsolatedCluster(['api'], { nodes: 2 });
  const replacement = [`remove ${router}`, `start ${router}`];

  it.each([
    ['running', 'current', []],
    ['running', '0.13.0', replacement],
    ['paused', 'current', replacement],
    ['exited', 'current', replacement],
  ] as const)('gets a new list from `up` (%s, %s)', async (status, version, expected) => {
    const { state, events, docker } = await createEngineWithRouter(status, version);
    await updateExistingRouter(state, otherPlan);
    expect(events).toEqual(expected);
    expect(await fetchListInForce(docker, plan.router!)).toEqual(['api']);
  });

  it("is replaced if it can't be given its list", async () => {
    const { state, events, containers } = await createEngineWithRouter('running', 'current');
    containers.get(router)!.settings = undefined;
    await updateExistingRouter(state, otherPlan);
    expect(events).toEqual(replacement);
  });

  it.each([
    ['running', 'current', []],
    ['running', '0.13.0', []],
    ['exited', 'current', [`start ${router}`]],
    ['exited', '0.13.0', [`start ${router}`]],
  ] as const)('keeps its list when a node starts (%s, %s)', async (status, version, expected) => {
    const { state, events, docker } = await createEngineWithRouter(status, version);
    await ensureRouter(state, otherPlan);
    expect(events).toEqual(expected);
    expect(await fetchListInForce(docker, otherPlan.router!)).toEqual(['db']);
  });

  it('reports the list that it was created with until it has written any', async () => {
    const { docker } = await createEngineWithRouter('exited', 'unreported');
    expect(await fetchListInForce(docker, otherPlan.router!)).toEqual(['db']);
  });

  it('reports each of its lists without a copy of its file while it runs', async () => {
    const { state, docker, copiedFrom } = await createEngineWithRouter('running', 'current');
    await ensureRouter(state, plan);
    expect(await fetchListInForce(docker, plan.router!)).toEqual(['db']);
    await updateExistingRouter(state, otherPlan);
    expect(await fetchListInForce(docker, plan.router!)).toEqual(['api']);
    expect(copiedFrom).toEqual([]);
  });

  it.each([
    ['it has ended before printing that list', 'exited', undefined],
    ['its status has no settings', 'running', '{}'],
    ['the start of its status is cut off', 'running', '{"name":"node-1"}],"masters":[]}}'],
    ['its log has no status any more', 'running', ''],
  ])('reports the list in its file if %s', async (_, status, printed) => {
    const { docker, containers } = await createEngineWithRouter(status, 'current');
    const container = containers.get(router)!;
    container.settings = selectRouterSettings(otherPlan.router!);
    container.printed = printed ?? container.printed;
    expect(await fetchListInForce(docker, plan.router!)).toEqual(['api']);
  });

  it("refuses commands while its list isn't the recorded one", async () => {
    const { docker } = await createEngineWithRouter('running', 'current');
    const runtime = { docker: { fetchListInForce: (spec) => fetchListInForce(docker, spec) } } as Runtime;
    const check = (recorded: ClusterPlan) =>
      assertRouterHasRecordedList(
        { runtime: async () => runtime },
        { name: 'test', plan: recorded } as ClusterRecord,
        'up',
      );
    await expect(check(plan)).resolves.toBeUndefined();
    await expect(check(planIsolatedCluster([]))).rejects.toMatchObject({
      code: 'ISOLATION_DIFFERS',
      message: expect.stringContaining('adds db'),
    });
  });
});
