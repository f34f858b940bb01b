// Isolated clusters in an engine of their own, whose machine has a mock of production and no other way out.
import { once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import { connect as connectSocket, createServer } from 'node:net';
import { basename, dirname, join } from 'node:path';
import { pipeline } from 'node:stream';
import { describe, expect, it, onTestFinished } from 'vitest';
import type { StatusDocument } from '../../src/cluster/status.ts';
import { connectScript, nameserver, readOutcomes, startMockProduction } from '../support/mock-production.ts';
import { skipped } from '../support/skipped.ts';
import { createDockerWorkspace, listClusterObjects } from './cluster.ts';
import { createPrefixedShell, requestUrl, writeFiles } from './job-project.ts';
import { type Json, startNewerApi } from './newer-api.ts';
import { type OwnEngine, startOwnEngine, whyNoOwnEngine } from './own-engine.ts';
import { createTestEngine } from './test-engine.ts';

const missing = whyNoOwnEngine();
const none = skipped(missing === undefined, 'isolated clusters', missing ?? '');

const [production, api] = ['tcp:db.prod.example.com:5432', 'tcp:api.example.org:443'];
const [reached, refused] = ['reached', 'ECONNREFUSED'];
const onlyApi = { [production]: refused, 'udp:192.0.2.10:5432': refused, [api]: reached };

/** The app adds a line to its volume at each start, and serves that file. */
const store = {
  id: '/data/store',
  role: 'data',
  cpus: 0.1,
  mem: 128,
  cmd: `echo started >>data/starts; exec node -e "http.createServer((_, reply) => reply.end(fs.readFileSync('data/starts'))).listen(process.env.PORT0)"`,
  container: { type: 'MESOS', volumes: [{ containerPath: 'data', mode: 'RW', persistent: { size: 10 } }] },
  healthChecks: [{ protocol: 'MESOS_HTTP', path: '/', delaySeconds: 0, intervalSeconds: 1 }],
};

async function startEngineBesideProduction(): Promise<OwnEngine> {
  const engine = await startOwnEngine({ flags: ['--dns', nameserver] });
  onTestFinished(() => engine.close());
  onTestFinished(await startMockProduction(engine.prefix));
  await engine.start();
  return engine;
}

/** Imitates a kernel without nftables: no container gets a socket for netfilter. */
async function denyNetfilter({ socketPath }: OwnEngine): Promise<void> {
  const [netlink, netfilter, protocolNotSupported] = [16, 12, 93];
  const args = [
    { index: 0, value: netlink, op: 'SCMP_CMP_EQ' },
    { index: 2, value: netfilter, op: 'SCMP_CMP_EQ' },
  ];
  const syscalls = [{ names: ['socket'], action: 'SCMP_ACT_ERRNO', errnoRet: protocolNotSupported, args }];
  const [profile, settings] = [join(dirname(socketPath), 'seccomp.json'), join(dirname(socketPath), 'daemon.json')];
  await writeFile(profile, JSON.stringify({ defaultAction: 'SCMP_ACT_ALLOW', syscalls }));
  await writeFile(settings, JSON.stringify({ 'seccomp-profile': profile }));
}

/** Starts a proxy before the engine, which can hold back the router's start. Each start begins with a request to create it. */
async function startRouterDelay(engine: OwnEngine) {
  let released: Promise<void> = Promise.resolve();
  const socketPath = join(dirname(engine.socketPath), 'delay.sock');
  const server = createServer({ allowHalfOpen: true }, (client) => {
    const delay = async function* (chunks: AsyncIterable<Buffer>) {
      for await (const chunk of chunks) {
        if (/\/containers\/create\?name=\S+-router\b/.test(String(chunk))) await released;
        yield chunk;
      }
    };
    const daemon = connectSocket({ path: engine.socketPath, allowHalfOpen: true });
    pipeline(client.iterator({ destroyOnReturn: false }), delay, daemon, (error) => error && daemon.destroy());
    daemon.on('error', () => client.destroy()).pipe(client.on('error', () => {}).once('close', () => daemon.destroy()));
  });
  await once(server.listen(socketPath), 'listening');
  onTestFinished(() => void server.close());
  return {
    socketPath,
    /** @returns a function that lets the router start */
    hold() {
      const { promise, resolve } = Promise.withResolvers<void>();
      released = promise;
      onTestFinished(() => resolve());
      return resolve;
    },
  };
}

/** @param socketPath the engine's, or that of a proxy before it */
async function openProject(engine: OwnEngine, socketPath = engine.socketPath) {
  const workspace = await createDockerWorkspace({ DOCKER_HOST: `unix://${socketPath}` }, engine.prefix);
  onTestFinished(() => workspace.close());
  const docker = createTestEngine(engine.socketPath);
  const containerPath = (name: string) => `/containers/devcluster-${workspace.cluster}-${name}`;
  return {
    workspace,
    docker,
    containerPath,
    async up(allowed: readonly string[] | 'all' | undefined) {
      const settings = {
        nodes: 1,
        samples: false,
        apps: ['store.json'],
        network: { resolvers: [nameserver], allowed },
      };
      await writeFiles(workspace.folder, { 'devcluster.yml': settings, 'store.json': store });
      return workspace.spawn('up', '--json');
    },
    /** Tries connections from the node's network. */
    async connect(...ways: string[]) {
      const { stdout } = await workspace.spawn('exec', 'node-1', '--', 'node', '-e', connectScript, ...ways);
      return readOutcomes(ways, stdout);
    },
    /** Requests the URL that `open` gives, from the user's machine. */
    async fetchPage(...page: string[]) {
      const { url, named = url } = await workspace.spawn('open', ...page, '--json').json<Record<string, string>>();
      return (await requestUrl(createPrefixedShell(engine.prefix), named!)).body;
    },
    readStatus: () => workspace.spawn('status', '--json').json<StatusDocument>(),
  };
}

describe.skipIf(none)('an isolated cluster', () => {
  it('keeps the data of an open one, and reaches nothing but its list', async () => {
    const { workspace, docker, containerPath, up, connect, fetchPage, readStatus } = await openProject(
      await startEngineBesideProduction(),
    );
    expect((await up('all')).code).toBe(0);
    expect(await connect(production)).toEqual({ [production]: reached });

    expect((await up(undefined)).code).toBe(0);
    expect(await connect(production, api)).toEqual({ [production]: refused, [api]: refused });
    await expect.poll(() => fetchPage(store.id)).toBe('started\nstarted\n');

    const readRouterId = async () =>
      (await docker.call<{ Id: string }>('GET', `${containerPath('router')}/json`)).json.Id;
    const routerId = await readRouterId();
    expect((await up(['api.example.org:443'])).code).toBe(0);
    expect(await connect(...Object.keys(onlyApi))).toEqual(onlyApi);
    expect(await readRouterId(), 'the router keeps running').toBe(routerId);

    // A task with an image has an address of its own.
    const { json: node } = await docker.call<{ Config: { Image: string } }>('GET', `${containerPath('node-1')}/json`);
    const client = {
      id: '/client',
      mem: 128,
      args: [
        '/usr/local/bin/node',
        '-e',
        connectScript.replace('process.exit()', 'setInterval(() => {}, 1e6)'),
        production,
        api,
      ],
      networks: [{ mode: 'container/bridge' }],
      container: { type: 'DOCKER', docker: { image: node.Config.Image } },
    };
    await writeFiles(workspace.folder, { 'client.json': client });
    await workspace.spawn('deploy', 'client.json', '--json').json();
    const readOutput = async () => (await workspace.spawn('logs', '/client')).stdout;
    await expect.poll(readOutput).toMatch(/ECONNREFUSED\n.*reached\n/);
    const readIncidents = async () => (await workspace.spawn('status')).stdout;
    await expect.poll(readIncidents).toMatch(/\/client: .*db\.prod\.example\.com:5432/);

    await docker.call('POST', `${containerPath('router')}/kill`);
    expect(await readStatus()).toMatchObject({ state: 'degraded', router: { state: 'failed' } });
    expect((await up(['api.example.org:443'])).code).toBe(0);
    const cachedAddress = 'tcp:192.0.2.11:443';
    expect(await connect(cachedAddress), 'the new router has no look-up yet').toEqual({ [cachedAddress]: reached });
    expect(await connect(...Object.keys(onlyApi))).toEqual(onlyApi);
    expect(await fetchPage(store.id), 'no task has restarted').toBe('started\nstarted\n');

    await workspace.spawn('down', '--delete-data', '--json').json();
    expect(await listClusterObjects(workspace.cluster, docker)).toEqual([]);
  });

  it('starts its nodes without the router, but no task', async () => {
    const engine = await startEngineBesideProduction();
    const delay = await startRouterDelay(engine);
    const { workspace, docker, containerPath, up, fetchPage } = await openProject(engine, delay.socketPath);
    const [node, router] = [containerPath('node-1'), containerPath('router')];
    const runOnNode = (...command: string[]) => docker.exec(basename(node), command);
    let starts = 1;
    /** Marathon relaunches the stored app, which only starts after `startRouter`. */
    const expectTaskToWait = async (startRouter: () => unknown) => {
      const readLog = async () => {
        const { json } = await docker.call<{ State?: { StartedAt: string } }>('GET', `${node}/json`);
        const since = Date.parse(json.State?.StartedAt ?? '') / 1000;
        return (await docker.call<string>('GET', `${node}/logs?stdout=1&stderr=1&since=${since}`)).json;
      };
      await expect.poll(readLog).toContain('a task waits for the router');
      expect(await runOnNode('node', '-e', connectScript, 'tcp:192.0.2.10:5432')).toBe('EHOSTUNREACH\n');
      expect(await runOnNode('sh', '-c', 'cat /proc/[0-9]*/cmdline')).not.toContain('data/starts');
      await startRouter();
      starts++;
      await expect.poll(() => fetchPage(store.id)).toBe('started\n'.repeat(starts));
    };
    const expectCommandToWait = async (run: () => PromiseLike<{ code: number | null }>) => {
      const release = delay.hold();
      const command = Promise.resolve(run());
      await expectTaskToWait(async () => {
        release();
        expect((await command).code).toBe(0);
      });
    };
    expect((await up(undefined)).code).toBe(0);

    await workspace.spawn('stop', '--json').json();
    await expectCommandToWait(() => workspace.spawn('start'));

    await workspace.spawn('down', '--keep-data', '--json').json();
    await expectCommandToWait(() => up(undefined));

    const restartDocker = () => engine.stop().then(engine.start);
    for (const restart of [() => docker.call('POST', `${node}/restart`), restartDocker]) {
      await docker.call('POST', `${router}/update`, { RestartPolicy: { Name: 'no' } });
      await docker.call('POST', `${router}/stop`);
      await restart();
      await expectTaskToWait(() => docker.call('POST', `${router}/start`));
    }
  });

  it('stays closed after a killed node, a stop and a restart of Docker', { tags: ['release'] }, async () => {
    const engine = await startEngineBesideProduction();
    const { workspace, up, connect, readStatus } = await openProject(engine);
    const expectOnlyApi = () => expect.poll(() => connect(...Object.keys(onlyApi))).toEqual(onlyApi);
    expect((await up(['api.example.org:443'])).code).toBe(0);
    await workspace.spawn('node', 'kill', 'node-1', '--json').json();
    await workspace.spawn('start', 'node-1', '--json').json();
    await expectOnlyApi();

    await workspace.spawn('stop', '--json').json();
    expect(await readStatus()).toMatchObject({ state: 'stopped', router: { state: 'stopped' } });
    await workspace.spawn('start', '--json').json();
    await expectOnlyApi();

    await engine.stop();
    await engine.start();
    await expect.poll(readStatus).toMatchObject({ state: 'running' });
    await expectOnlyApi();

    expect((await up('all')).code).toBe(0);
    expect(await connect(production)).toEqual({ [production]: reached });
  });

  it("serves its apps and its console with Docker Desktop's imitation", { tags: ['release'] }, async () => {
    const engine = await startEngineBesideProduction();
    const desktop = await startNewerApi(engine.socketPath, (route, message) => {
      if (route === '/info') message.Name = 'docker-desktop';
    });
    onTestFinished(() => desktop.close());
    const { up, connect, fetchPage, readStatus } = await openProject(engine, desktop.socketPath);
    expect((await up('all')).code).toBe(0);
    expect((await up(['api.example.org:443'])).code).toBe(0);
    expect(await readStatus()).toMatchObject({ state: 'running', portForwarder: { tunnel: 'running' } });
    await expect.poll(() => fetchPage(store.id)).toBe('started\nstarted\n');
    expect(await fetchPage()).toContain('<html');
    const expected = { ...onlyApi, 'tcp:host.docker.internal:443': reached };
    expect(await connect(...Object.keys(expected))).toEqual(expected);
  });

  it("isn't stopped for an isolation that the kernel can't enforce", { tags: ['release'] }, async () => {
    const engine = await startOwnEngine();
    onTestFinished(() => engine.close());
    await denyNetfilter(engine);
    await engine.start();
    const { workspace, docker, up, fetchPage } = await openProject(engine);
    const listObjects = async () => {
      const lists = ['/containers/json?all=1', '/networks'].map((path) => docker.call<{ Id: string }[]>('GET', path));
      return (await Promise.all(lists)).flatMap(({ json }) => json.map(({ Id }) => Id)).sort();
    };
    const message = expect.stringContaining('Protocol not supported');
    const error = { code: 'CANNOT_ISOLATE', message };
    expect(JSON.parse((await up(undefined)).stdout)).toMatchObject({ error });
    expect(await listClusterObjects(workspace.cluster, docker)).toEqual([]);

    expect((await up('all')).code).toBe(0);
    const objects = await listObjects();
    expect(JSON.parse((await up(undefined)).stdout)).toMatchObject({ error });
    const { checks } = JSON.parse((await workspace.spawn('doctor', '--json')).stdout);
    expect(checks).toContainEqual(
      expect.objectContaining({ name: 'docker-isolation', state: 'failure', title: message }),
    );
    expect(await listObjects()).toEqual(objects);
    expect(await fetchPage(store.id)).toBe('started\n');
  });

  it("doesn't start with a daemon that ignores the gateway", { tags: ['release'] }, async () => {
    const engine = await startEngineBesideProduction();
    const dropGateway = ({ IPAM }: Json) => delete (IPAM as { Config: Json[] }).Config[0]!.AuxiliaryAddresses;
    const ignorant = await startNewerApi(engine.socketPath, undefined, dropGateway, '/networks/create');
    onTestFinished(() => ignorant.close());
    const { workspace, docker, up } = await openProject(engine, ignorant.socketPath);
    const error = { code: 'CANNOT_ISOLATE', message: expect.stringContaining('instead of the router') };
    expect(JSON.parse((await up(undefined)).stdout)).toMatchObject({ error });
    expect(await listClusterObjects(workspace.cluster, docker)).toEqual([]);
  });
});
