import { execFileSync } from 'node:child_process';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { httpCall } from '../../src/support/http-client.ts';
import { observe } from '../integration/observe.ts';
import { until } from '../support/eventually.ts';
import { skipped } from '../support/skipped.ts';
import { createDockerWorkplace, type DockerWorkplace } from './cluster.ts';
import { type OwnEngine, startOwnEngine, whyNoOwnEngine } from './own-engine.ts';

const reason = whyNoOwnEngine();
const none = skipped(reason === undefined, 'clusters to whose engine something happens', reason ?? '');

describe.skipIf(none)('a cluster whose Docker engine restarts or changes', () => {
  let engine: OwnEngine;
  let place: DockerWorkplace;
  let observed: ReturnType<typeof observe>;
  let said: string;

  const post = (path: string, body: object | Buffer = {}) =>
    httpCall(`http://docker/${path}`, {
      socketPath: engine.socketPath,
      method: 'POST',
      headers: { 'Content-Type': Buffer.isBuffer(body) ? 'application/x-tar' : 'application/json' },
      body: Buffer.isBuffer(body) ? body : JSON.stringify(body),
    });

  /** The app is running, still or again. */
  const appRuns = () => until(observed.apps, ([app]) => app?.tasksRunning === 3);

  beforeAll(async () => {
    engine = await startOwnEngine();
    await engine.start();
    const ahead = fileURLToPath(new URL('../support/clock-ahead.mjs', import.meta.url));
    const env = { DOCKER_HOST: `unix://${engine.socketPath}`, NODE_OPTIONS: `--import=${ahead}` };
    place = await createDockerWorkplace(env, engine.prefix);
    observed = observe(place);
    const [nsenter, ...inside] = engine.prefix;
    for (const network of ['10.0.0.0/8', '172.16.0.0/12', '192.168.0.0/16'])
      execFileSync(nsenter!, [...inside, 'ip', 'route', 'add', network, 'dev', 'lo']);
    const up = await place.run('up', '--no-samples');
    said = up.stderr;
    expect(up.code, said).toBe(0);
    const app = { id: '/naps', cmd: 'exec sleep 10000', cpus: 0.1, mem: 32, instances: 3 };
    await writeFile(join(place.folder, 'naps.json'), JSON.stringify(app));
    await place.json('deploy', 'naps.json');
  });

  afterAll(async () => {
    await place?.close();
    await engine?.close();
  });

  it('gets a subnet even if a VPN covers all private addresses, and says so', () => {
    expect(said).toMatch(
      /own network in Docker is 10\.2[1-4]\d\.\d+\.0\/24\. This machine has a route to 10\.0\.0\.0\/8/,
    );
  });

  it("shows logs from the requested time, even if the engine's clock is an hour behind the laptop's", async () => {
    const lines = async (since: string) => (await place.run('logs', 'node-1', '--since', since)).stdout;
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
    expect(await place.json('up', '--no-samples')).toMatchObject({ state: 'running' });
    const changes = encodeURIComponent('LABEL devcluster.image=embedded');
    const older = `images/create?fromSrc=-&repo=devcluster/node&tag=older&changes=${changes}`;
    expect((await post(older, Buffer.alloc(1024))).status).toBe(200);
    expect(await images()).toHaveLength(2);
    const pruned = await place.json<{ removed: { reference: string }[] }>('images', 'prune', '--keep', '0');
    expect(pruned.removed.map(({ reference }) => reference)).toEqual(['devcluster/node:older']);
    expect(await images()).toEqual(made);
  });

  it.each(['stop', 'kill'] as const)('is whole again without anybody’s help after a %s', async (end) => {
    await engine[end]();
    const { code, stderr } = await place.run('status');
    expect([code, stderr]).toEqual([3, expect.stringContaining('No Docker engine answers')]);
    await engine.start();
    await observed.statusUntil(({ state }) => state === 'running');
    await appRuns();
  });

  it('is recreated from its data when everything that did not run was pruned, even when another network has its subnet', async () => {
    const subnet = /own network in Docker is ([\d.]+\/24)/.exec(said)![1]!;
    await place.json('stop');
    for (const what of ['containers', 'networks', 'images']) {
      const filters = what === 'images' ? `?filters=${encodeURIComponent('{"dangling":["false"]}')}` : '';
      expect((await post(`${what}/prune${filters}`)).status).toBe(200);
    }
    expect((await post('networks/create', { Name: 'shop', IPAM: { Config: [{ Subnet: subnet }] } })).status).toBe(201);
    const { code, stderr } = await place.run('start');
    expect(code, stderr).toBe(0);
    expect(stderr).toContain('its network, its port forwarder, the containers of node-1, node-2, node-3');
    expect(stderr).toContain(`another network has ${subnet} now: the nodes get addresses in 10.`);
    await appRuns();
  });

  it('keeps running if the engine keeps its containers (live-restore)', async () => {
    await engine.stop();
    await engine.start('--live-restore');
    await observed.statusUntil(({ state }) => state === 'running');
    const host = ['sh', '-c', 'stat -c %Y /run/devcluster/pid.json'];
    const before = await place.run('exec', 'node-1', '--', ...host);
    await engine.stop();
    await engine.start('--live-restore');
    await observed.statusUntil(({ state }) => state === 'running');
    expect((await place.run('exec', 'node-1', '--', ...host)).stdout).toBe(before.stdout);
  });
});
