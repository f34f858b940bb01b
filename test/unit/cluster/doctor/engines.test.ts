import { mkdtemp, rm } from 'node:fs/promises';
import { createServer, type RequestListener } from 'node:http';
import { hostname, release, tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { readVmStat, runChecks } from '../../../../src/cluster/doctor/doctor.ts';
import { applyDefaults } from '../../../../src/config/defaults.ts';
import { makePlan } from '../../../../src/topology/plan.ts';
import { asMac } from '../../../support/as-mac.ts';
import { makeAllocation } from '../fakes.ts';

/** The output of `doctor` if there is something else than a working engine. */
describe('doctor', () => {
  let folder: string;
  let engines = 0;
  beforeEach(async () => {
    folder = await mkdtemp(join(tmpdir(), 'doctor-'));
  });
  afterEach(async () => {
    await rm(folder, { recursive: true, force: true });
  });
  const checksOf = (DOCKER_HOST: string, network = false) =>
    runChecks({ root: folder, env: { DOCKER_HOST, HOME: folder }, network });
  /** The findings for an engine with these answers. */
  const checksOfEngine = async (answer: RequestListener, network = false) => {
    const server = createServer(answer);
    // Each at a place of its own: connections are kept.
    const path = join(folder, `engine-${++engines}.sock`);
    await new Promise<void>((resolve) => server.listen(path, resolve));
    try {
      return await checksOf(`unix://${path}`, network);
    } finally {
      server.close();
      server.closeAllConnections();
    }
  };
  const version = { Version: '28.5.2', ApiVersion: '1.51', Os: 'linux', Arch: 'amd64' };

  it("advises credentials if the system doesn't reveal a connection's owner", async () => {
    asMac();
    const checks = await checksOf(`unix://${folder}/none.sock`);
    expect(checks.find(({ name }) => name === 'access')?.hint).toContain('set network.credentials');
  });

  it("reports an engine that accepts connections but doesn't answer", { tags: ['slow'] }, async () => {
    const checks = await checksOfEngine(() => {});
    expect(checks.find(({ name }) => name === 'docker')).toMatchObject({
      state: 'note',
      title: expect.stringContaining('does not answer'),
      hint: expect.stringContaining('docker version'),
    });
  });

  it.each<[string, unknown]>([
    ['no JSON', 'it works!'],
    ['nothing', null],
    ['a list', []],
    ['a number', 42],
    ['a refusal', { message: 'no' }],
    ['fields of other kinds', { MemTotal: 'much', NCPU: {}, SecurityOptions: 'none', HttpProxy: 7, Driver: [] }],
    ['options that are no texts', { SecurityOptions: [null, 3], DockerRootDir: 5 }],
    ['images without names', [{ RepoTags: null }, null, { RepoTags: 'x' }]],
  ])('never fails when all that the engine answers is %s', async (_, answer) => {
    const body = typeof answer === 'string' ? answer : JSON.stringify(answer);
    for (const own of [undefined, version]) {
      const checks = await checksOfEngine((request, response) => {
        const isVersion = request.url === '/version' && own !== undefined;
        response.setHeader('content-type', 'application/json');
        response.end(isVersion ? JSON.stringify(own) : body);
      }, true);
      expect(checks.find(({ name }) => name === 'docker')).toMatchObject({ state: own ? 'ok' : 'note' });
      for (const { title, hint = '' } of checks)
        expect(`${title} ${hint}`).not.toMatch(/is not a function|of (undefined|null)|NaN|\[object/);
    }
  });

  it.each([
    ['this machine', hostname(), true],
    ['a virtual machine', 'colima', false],
  ])("reports free disk space only if it is Docker's: %s", async (_, Name, isReported) => {
    const info = { Name, KernelVersion: release(), DockerRootDir: folder };
    const checks = await checksOfEngine((request, response) => {
      response.setHeader('content-type', 'application/json');
      response.end(JSON.stringify({ '/version': version, '/info': info }[request.url ?? ''] ?? []));
    });
    expect(checks.some(({ name }) => name === 'docker-disk')).toBe(isReported);
  });

  it('reports the DNS port that an existing cluster has, whatever this user could open', async () => {
    const config = applyDefaults({}, 'test');
    const allocation = makeAllocation(config);
    const dns = { host: '127.9.0.1', port: 53 };
    const nodes = allocation.nodes.map((node) => ({ ...node, published: { ...node.published, dns } }));
    const inDocker = { ...allocation, nodes, forwarded: true, subnet: '10.210.0.0/24' };
    const plan = makePlan({ config, allocation: inDocker, runtime: 'docker', engine: 'embedded' });
    const checks = await runChecks({ root: folder, env: { DOCKER_HOST: `unix://${folder}/none` }, plan });
    expect(checks).toContainEqual({ name: 'dns-port', state: 'ok', title: "Mesos-DNS of 'test' has port 53" });
  });

  it("reports registries that the engine can't reach", async () => {
    const checks = await checksOfEngine((request, response) => {
      response.setHeader('content-type', 'application/json');
      if (request.url === '/version') return void response.end(JSON.stringify(version));
      if (request.url?.startsWith('/distribution/')) {
        response.statusCode = 500;
        return void response.end(JSON.stringify({ message: 'dial tcp: lookup registry-1.docker.io: no such host' }));
      }
      response.end(request.url === '/info' ? JSON.stringify({ CgroupVersion: '2', MemTotal: 8e9, NCPU: 4 }) : '[]');
    }, true);
    expect(checks.find(({ name }) => name === 'registry')).toMatchObject({
      state: 'warning',
      hint: expect.stringContaining('no such host'),
    });
    expect(checks.find(({ name }) => name === 'images-clusterd')).toMatchObject({ state: 'ok' });
  });
});

it('counts memory that macOS uses for files as free', () => {
  const text = `Mach Virtual Memory Statistics: (page size of 16384 bytes)
Pages free:                                6021.
Pages active:                            371202.
Pages inactive:                          365511.
Pages speculative:                         4468.
Pages throttled:                              0.
Pages wired down:                        118209.
"Translation faults":                 913375112.
`;
  expect(readVmStat(text)).toBe(16384 * (6021 + 365511 + 4468));
});
