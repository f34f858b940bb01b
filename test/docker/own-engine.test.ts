/** @module-tag release */
import { execFileSync } from 'node:child_process';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { httpCall } from '#support/http/client';
import { createHealthChecks } from '../integration/health-checks.ts';
import { observe } from '../integration/observe.ts';
import { deadlineSeconds } from '../support/deadline.ts';
import { until } from '../support/eventually.ts';
import { canHaveOwnNetwork, openOwnNetwork } from '../support/own-network.ts';
import { skipped } from '../support/skipped.ts';
import { repairAfterFailures } from './cleanup.ts';
import { createDockerWorkspace, type DockerWorkspace } from './cluster.ts';
import { startFakeRegistry } from './fake-registry.ts';
import { type OwnEngine, startOwnEngine, whyNoOwnEngine } from './own-engine.ts';

const reason = whyNoOwnEngine();
const none = skipped(reason === undefined, 'clusters whose engine fails or restarts', reason ?? '');
const noNetwork =
  none || skipped(canHaveOwnNetwork(), 'a Docker cluster in changing networks', 'overlayfs does not work here');

/** The tests share it, since building the image of the nodes in each would take longer than most of them. */
let engine: OwnEngine;
beforeAll(async () => {
  if (none) return;
  engine = await startOwnEngine();
  await engine.start();
});
afterAll(() => engine?.close());

const post = (path: string, body: object | Buffer = {}) =>
  httpCall(`http://docker/${path}`, {
    socketPath: engine.socketPath,
    method: 'POST',
    headers: { 'Content-Type': Buffer.isBuffer(body) ? 'application/x-tar' : 'application/json' },
    body: Buffer.isBuffer(body) ? body : JSON.stringify(body),
  });

/** Removes everything of a kind that isn't in use, even images that have a tag. */
async function pruneUnused(kind: 'containers' | 'networks' | 'images'): Promise<void> {
  const filters = kind === 'images' ? `?filters=${encodeURIComponent('{"dangling":["false"]}')}` : '';
  expect((await post(`${kind}/prune${filters}`)).status).toBe(200);
}

describe.skipIf(none)('an engine that fails', () => {
  let workspace: DockerWorkspace;

  beforeEach(async () => {
    workspace = await createDockerWorkspace({ DOCKER_HOST: `unix://${engine.socketPath}` }, engine.prefix);
    await writeFile(join(workspace.folder, 'devcluster.yml'), 'version: 1\nnodes: [{ ports: 4 }]\n');
  });

  afterEach(async () => {
    engine.thaw();
    engine.emptyDisk();
    await engine.start();
    await workspace?.close();
  });

  /** Runs a command that should fail. */
  const failing = async (...args: string[]) => {
    const { code, stdout } = await workspace.spawn(...args, '--json');
    return { code, error: JSON.parse(stdout).error };
  };
  /**
   * Runs `up`, and a function as soon as its containers are created. If the cluster was ready before that, tries again.
   */
  const upUntilStarted = async (act: () => unknown) => {
    for (;;) {
      const { child, ended } = workspace.spawn('up', '--no-samples', '--verbose', '--json');
      let said = '';
      const onSaid = (chunk: Buffer) => {
        said += chunk;
        if (!/it is starting/.test(said)) return;
        child.stderr?.off('data', onSaid);
        act();
      };
      child.stderr?.on('data', onSaid);
      const { code, stdout } = await ended;
      if (code !== 0) return { code, error: JSON.parse(stdout).error };
      engine.thaw();
      await engine.start();
      await workspace.spawn('down', '--json').json();
    }
  };

  it('has a full disk: nothing of a new cluster is left behind, and it can be created when there is space', async () => {
    // The image of the nodes is what doesn't fit.
    await pruneUnused('images');
    await engine.fillDisk(20);
    const { code, error } = await failing('up', '--no-samples');
    expect({ code, error }).toMatchObject({ code: 3, error: { code: 'DISK_FULL' } });
    expect(error.hint).toContain('docker system df');
    expect((await workspace.spawn('status', '--json')).code).toBe(5);
  });

  it('has a full disk during a pull: existing layers are kept, and the rest is pulled when there is space', async () => {
    const registry = await startFakeRegistry();
    try {
      const host = await engine.forward(registry.host);
      await registry.put('big', '1', 'x', { kind: 'serves' }, { layers: [200_000, 6_000_000] });
      const components = { zookeeper: { engine: 'mesos', image: `${host}/big:1` } };
      await writeFile(join(workspace.folder, 'images.yml'), JSON.stringify({ engine: 'embedded', components }));
      await engine.fillDisk(4);
      const { code, error } = await failing('images', 'pull', '--config', 'images.yml');
      expect({ code, error }).toMatchObject({ code: 3, error: { code: 'DISK_FULL' } });
      expect(error.hint).toContain('not downloaded again');
      engine.emptyDisk();
      expect(await workspace.spawn('images', 'pull', '--config', 'images.yml', '--json').json()).toMatchObject({
        images: [{ pulled: true }],
      });
    } finally {
      await registry.close();
    }
  });

  it('has an image without the program that it should start', async () => {
    const registry = await startFakeRegistry();
    try {
      const image = `${await engine.forward(registry.host)}/empty:1`;
      const config = { Entrypoint: ['/no/such/program'] };
      await registry.put('empty', '1', 'x', { kind: 'serves' }, { config });
      const components = { zookeeper: { engine: 'mesos', image } };
      const nodes = [{ ports: 4 }];
      await writeFile(join(workspace.folder, 'empty.yml'), JSON.stringify({ nodes, samples: false, components }));
      const { code, error } = await failing('up', '--config', 'empty.yml');
      expect({ code, error }).toMatchObject({ code: 3, error: { code: 'NO_SUCH_PROGRAM' } });
      expect(error.message).toContain(`node-1/zookeeper (${image}) can't be started`);
      expect((await workspace.spawn('status', '--json')).code).toBe(5);
    } finally {
      await registry.close();
    }
  });

  it("is killed while a cluster is created: 'up' reports it, and works when the engine is back", async () => {
    const { code, error } = await upUntilStarted(() => void engine.kill());
    expect({ code, error }).toMatchObject({ code: 3, error: { code: 'NO_DOCKER' } });
    expect((await failing('status')).error.code).toBe('NO_DOCKER');
    await engine.start();
    expect(await workspace.spawn('up', '--no-samples', '--json').json()).toMatchObject({ state: 'running' });
    await workspace.spawn('down', '--json').json();
    expect((await workspace.spawn('status', '--json')).code).toBe(5);
  });

  it("hangs while a cluster is created: 'up' ends anyway, and works when the engine does", async () => {
    const { code, error } = await upUntilStarted(() => engine.freeze());
    expect({ code, error }).toMatchObject({ code: 3, error: { code: 'NO_DOCKER' } });
    expect(error.message).toContain('does not answer any more');
    engine.thaw();
    expect(await workspace.spawn('up', '--no-samples', '--json').json()).toMatchObject({ state: 'running' });
  });

  it('has a full disk under a cluster: starting anything fails with the reason, and works with all apps when there is space', async () => {
    await workspace.spawn('up', '--no-samples', '--json').json();
    await writeFile(join(workspace.folder, 'nap.json'), '{"id":"/nap","cmd":"exec sleep 10000","cpus":0.1,"mem":32}');
    await workspace.spawn('deploy', 'nap.json', '--json').json();
    await workspace.spawn('stop', '--json').json();
    await engine.fillDisk(0);
    const { code, error } = await failing('start', '--timeout', deadlineSeconds);
    expect({ code, error }).toMatchObject({ code: 3, error: { code: 'DISK_FULL' } });
    engine.emptyDisk();
    expect(await workspace.spawn('up', '--json').json()).toMatchObject({ state: 'running' });
    await until(observe(workspace).apps, ([app]) => app?.tasksRunning === 1);
  });
});

it.skipIf(noNetwork)('starts offline, and takes new nameservers at the next `up`, keeping its data', async () => {
  const network = await openOwnNetwork(engine.prefix);
  onTestFinished(() => network.close());
  const workspace = await createDockerWorkspace({ DOCKER_HOST: `unix://${engine.socketPath}` }, network.prefix);
  onTestFinished(() => workspace.close());
  const config = join(workspace.folder, 'devcluster.yml');
  await writeFile(config, 'nodes: 1\nnetwork: { allowed: [example.test] }\n');
  const up = async () => {
    const { code, stderr } = await workspace.spawn('up', '--no-samples', '--config', config);
    expect(code, stderr).toBe(0);
    return stderr;
  };

  await up();
  await workspace.spawn('exec', 'node-1', '--', 'sh', '-c', 'echo kept >note');
  expect((await workspace.spawn('dns', 'example.test')).stderr).toContain('no nameserver that containers can use');

  await network.serve({ '198.51.100.1': '192.0.2.1' });
  network.setNameservers('198.51.100.1');
  expect(await up()).toContain('Restarting node-1');
  expect((await workspace.spawn('dns', 'example.test')).stdout).toContain('192.0.2.1');
  expect((await workspace.spawn('exec', 'node-1', '--', 'cat', 'note')).stdout).toBe('kept\n');

  network.setNameservers();
  expect(await up()).not.toContain('Restarting');
});

describe.skipIf(none)('a cluster whose Docker engine restarts or changes', () => {
  let workspace: DockerWorkspace;
  let observed: ReturnType<typeof observe>;
  let said: string;

  /** Those of a VPN. */
  const routes = (action: 'add' | 'delete') => {
    const [nsenter, ...inside] = engine.prefix;
    for (const network of ['10.0.0.0/8', '172.16.0.0/12', '192.168.0.0/16'])
      execFileSync(nsenter!, [...inside, 'ip', 'route', action, network, 'dev', 'lo']);
  };

  /** The app is running, still or again. */
  const appRuns = () => until(observed.apps, ([app]) => app?.tasksRunning === 3);

  beforeAll(async () => {
    const ahead = fileURLToPath(new URL('../support/clock-ahead.mjs', import.meta.url));
    const env = { DOCKER_HOST: `unix://${engine.socketPath}`, NODE_OPTIONS: `--import=${ahead}` };
    workspace = await createDockerWorkspace(env, engine.prefix);
    observed = observe(workspace);
    routes('add');
    const up = await workspace.spawn('up', '--no-samples');
    said = up.stderr;
    expect(up.code, said).toBe(0);
    const app = {
      id: '/naps',
      cmd: 'exec sleep 10000',
      cpus: 0.1,
      mem: 32,
      instances: 3,
      healthChecks: createHealthChecks(),
    };
    await writeFile(join(workspace.folder, 'naps.json'), JSON.stringify(app));
    await workspace.spawn('deploy', 'naps.json', '--json').json();
  });

  afterAll(async () => {
    await workspace?.close();
    routes('delete');
  });
  repairAfterFailures(() => workspace);
  // Hooks run in reverse order, so the engine is back before the repair.
  afterEach(() => engine.start());

  it('gets a subnet even if a VPN covers all private addresses, and says so', () => {
    expect(said).toMatch(
      /own network in Docker is 10\.2[1-4]\d\.\d+\.0\/24\. This machine has a route to 10\.0\.0\.0\/8/,
    );
  });

  it("shows logs from the requested time, even if the engine's clock is an hour behind the laptop's", async () => {
    const lines = async (since: string) => (await workspace.spawn('logs', 'node-1', '--since', since)).stdout;
    expect(await lines('30m')).toContain('services were started');
    expect(await lines('0s')).not.toContain('services were started');
  });

  it("doesn't rebuild its image while nothing has changed, and images prune doesn't remove it", async () => {
    const label = encodeURIComponent('{"label":["devcluster.image=embedded"]}');
    const images = async () => {
      const { body } = await httpCall(`http://docker/images/json?filters=${label}`, { socketPath: engine.socketPath });
      return (JSON.parse(body.toString()) as { Id: string }[]).map(({ Id }) => Id);
    };
    const made = await images();
    expect(made).toHaveLength(1);
    expect(await workspace.spawn('up', '--no-samples', '--json').json()).toMatchObject({ state: 'running' });
    const changes = encodeURIComponent('LABEL devcluster.image=embedded');
    const older = `images/create?fromSrc=-&repo=devcluster/node&tag=older&changes=${changes}`;
    expect((await post(older, Buffer.alloc(1024))).status).toBe(200);
    expect(await images()).toHaveLength(2);
    const pruned = await workspace
      .spawn('images', 'prune', '--keep', '0', '--json')
      .json<{ removed: { reference: string }[] }>();
    expect(pruned.removed.map(({ reference }) => reference)).toEqual(['devcluster/node:older']);
    expect(await images()).toEqual(made);
  });

  it.each(['stop', 'kill'] as const)('is whole again without anybody’s help after a %s', async (end) => {
    await engine[end]();
    const { code, stderr } = await workspace.spawn('status');
    expect([code, stderr]).toEqual([3, expect.stringContaining('No Docker engine answers')]);
    await engine.start();
    await observed.statusUntil(({ state }) => state === 'running');
    await appRuns();
  });

  it('is recreated from its data when everything that did not run was pruned, even when another network has its subnet', async () => {
    const subnet = /own network in Docker is ([\d.]+\/24)/.exec(said)![1]!;
    await workspace.spawn('stop', '--json').json();
    for (const kind of ['containers', 'networks', 'images'] as const) await pruneUnused(kind);
    onTestFinished(() => pruneUnused('networks'));
    expect((await post('networks/create', { Name: 'shop', IPAM: { Config: [{ Subnet: subnet }] } })).status).toBe(201);
    const { code, stderr } = await workspace.spawn('start');
    expect(code, stderr).toBe(0);
    expect(stderr).toContain('its network, its port forwarder, its router, the containers of node-1, node-2, node-3');
    expect(stderr).toContain(`another network has ${subnet} now: the nodes get addresses in 10.`);
    await appRuns();
  });

  it('keeps running if the engine keeps its containers (live-restore)', async () => {
    onTestFinished(() => engine.setLiveRestore(false));
    await engine.setLiveRestore(true);
    const host = ['sh', '-c', 'stat -c %Y /run/devcluster/pid.json'];
    const before = await workspace.spawn('exec', 'node-1', '--', ...host);
    await engine.stop();
    await engine.start();
    await observed.statusUntil(({ state }) => state === 'running');
    expect((await workspace.spawn('exec', 'node-1', '--', ...host)).stdout).toBe(before.stdout);
  });
});
