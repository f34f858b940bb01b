import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { DevclusterError } from '#support/errors';
import { noProgress } from '#support/logging/progress';
import { buildComposeProject } from '../../../../src/cluster/compose.ts';
import type { ClusterContext } from '../../../../src/cluster/context.ts';
import { down } from '../../../../src/cluster/down.ts';
import { restart, start } from '../../../../src/cluster/lifecycle.ts';
import { createRecordStore } from '../../../../src/cluster/state/record.ts';
import { fetchClusterStatus } from '../../../../src/cluster/status.ts';
import type { RuntimeNeeds } from '../../../../src/cluster/up/choose-runtime.ts';
import { up } from '../../../../src/cluster/up.ts';
import { describeOpenCluster } from '../../../../src/config/isolation.ts';
import { loadConfig } from '../../../../src/config/load.ts';
import { toRawConfig } from '../../../../src/config/recorded.ts';
import type { DockerDetection } from '../../../../src/runtime/docker/engine/detect.ts';
import { createDockerTimeout } from '../../../../src/runtime/docker/engine/errors.ts';
import type { UnitState } from '../../../../src/runtime/types.ts';
import type { ClusterPlan } from '../../../../src/topology/types.ts';
import { type FakeRuntime, fakeDockerRuntime, fakeProbe } from '../fakes.ts';

const noDocker: DockerDetection = {
  available: false,
  reason: 'No Docker engine answers',
  error: new DevclusterError('missing', 'NO_DOCKER', 'No Docker engine answers'),
};
const docker = { available: true, version: '28.5', traits: { arch: 'amd64', cgroups: 'v2' } } as DockerDetection;

let folder: string;
let runtime: FakeRuntime;
let context: ClusterContext;
let notes: string[];
/** What the fake engine has. As in Docker, a network keeps the gateway with which it was created. */
let engine: { isNetworkIsolated?: boolean | undefined; router?: UnitState; allowed?: readonly string[] | undefined };

function createIsolatingRuntime(): FakeRuntime {
  const base = fakeDockerRuntime({
    async ensureRouter({ router }) {
      if (router) Object.assign(engine, { router: 'running', allowed: engine.allowed ?? router.allowed });
    },
    async updateRouter({ router }) {
      if (engine.router) Object.assign(engine, { router: 'running', allowed: router!.allowed });
    },
    inspectRouter: async ({ allowed }) => ({ name: 'router', state: engine.router ?? 'failed', allowed }),
    hasIsolatedNetwork: async () => engine.isNetworkIsolated,
  });
  const { reserve, remove } = base;
  return Object.assign(base, {
    async reserve(request, known) {
      engine.isNetworkIsolated ??= request.isIsolated === true;
      return { ...(await reserve(request, known)), subnet: '127.9.9.0/24' };
    },
    async remove(cluster, options) {
      engine = {};
      return remove(cluster, options);
    },
  } satisfies Partial<FakeRuntime>);
}

beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'devcluster-isolation-'));
  [engine, notes, runtime] = [{}, [], createIsolatingRuntime()];
  const records = createRecordStore({ XDG_STATE_HOME: folder });
  let plan: ClusterPlan | undefined;
  context = {
    records: {
      ...records,
      write(record) {
        plan = record.plan ?? plan;
        return records.write(record);
      },
    },
    progress: { ...noProgress, note: (text) => notes.push(text) },
    signal: new AbortController().signal,
    env: {},
    runtime: async () => runtime,
    detectDocker: async () => docker,
    probe: fakeProbe(() => plan!),
  };
});
afterEach(() => rm(folder, { recursive: true, force: true }));

/** @param allowed the key's value as YAML; undefined leaves the key out */
async function loadSettings(allowed: string | undefined, more = '') {
  const network = allowed === undefined ? '' : `network:\n  allowed: ${allowed}\n`;
  await writeFile(join(folder, 'devcluster.yml'), `name: test\nnodes: 1\n${network}${more}`);
  return loadConfig({ cwd: folder, env: context.env, flags: {} });
}

/** @returns the outcome, and the runtime's calls that start, stop or remove anything */
async function bringUp(allowed: string | undefined, more?: string) {
  [runtime.calls.length, notes.length] = [0, 0];
  const { outcome } = await up(context, { loaded: await loadSettings(allowed, more), keepFailed: false, wait: false });
  return { outcome, calls: runtime.calls.filter((call) => !call.startsWith('reserve')) };
}

const isolatedWith = (...allowed: string[]) => ({ isNetworkIsolated: true, router: 'running', allowed });
const replaced = { outcome: 'changed', calls: ['remove test but its data', 'start node-1'] };
const cannotIsolate = (cause: RegExp) => ({ code: 'CANNOT_ISOLATE', message: expect.stringMatching(cause) });

describe('up', () => {
  it.each([undefined, '[]', '# db.example.org'])('isolates a new cluster with `allowed: %s`', async (allowed) => {
    await bringUp(allowed);
    expect(engine).toEqual(isolatedWith());
  });

  it('leaves a new cluster open with `all`', async () => {
    await bringUp('all');
    expect(await bringUp('all')).toEqual({ outcome: 'unchanged', calls: [] });
    expect(notes).toEqual([]);
    expect(engine).toEqual({ isNetworkIsolated: false });
  });

  it('isolates an existing cluster, and keeps its data', async () => {
    await bringUp('all');
    expect(await bringUp('[db]')).toEqual(replaced);
    expect(engine).toEqual(isolatedWith('db'));
  });

  it('isolates a cluster that an earlier release has left open', async () => {
    await bringUp('all');
    const record = (await context.records.read('test'))!;
    const network = { ...record.config.network, allowed: undefined };
    await context.records.write({ ...record, config: { ...record.config, network } });
    expect([await bringUp(undefined), engine]).toEqual([replaced, isolatedWith()]);
  });

  it.each([false, true])("changes nothing of a cluster that can't be isolated (only data: %s)", async (isKept) => {
    await bringUp('all');
    if (isKept) await down(context, 'test', { keepData: true, wait: false });
    const before = await context.records.read('test');
    runtime.docker!.assertCanIsolate = () =>
      Promise.reject(new DevclusterError('missing', 'CANNOT_ISOLATE', 'open network'));
    await expect(bringUp(undefined)).rejects.toMatchObject(cannotIsolate(/open network/));
    expect([await context.records.read('test'), runtime.calls]).toEqual([before, []]);
  });

  it('restarts no node for other entries', async () => {
    await bringUp('[db]');
    expect(await bringUp('[db]')).toEqual({ outcome: 'unchanged', calls: [] });
    expect(await bringUp('[api]')).toEqual({ outcome: 'changed', calls: [] });
    expect(engine).toEqual(isolatedWith('api'));
    expect(notes).toEqual(['The new network.allowed adds api, and removes db']);
  });

  it.each(['[db]', 'all'])(
    'restarts no node for other aliases, and stores them for the nodes (%s)',
    async (allowed) => {
      const readAliases = () => readFile(join(context.records.paths.cluster('test').folder, 'aliases.json'), 'utf8');
      await bringUp(allowed);
      expect(await bringUp(allowed, '  aliases: { Pay.example.com: /pay }')).toEqual({
        outcome: 'changed',
        calls: [],
      });
      expect(await readAliases()).toBe('{"pay.example.com":"/pay"}');
      expect(await bringUp(allowed)).toEqual({ outcome: 'changed', calls: [] });
      expect(await readAliases()).toBe('{}');
    },
  );

  it.each(['[db]', 'all'])('takes a missing key for an empty list, also after `allowed: %s`', async (allowed) => {
    await bringUp(allowed);
    await bringUp(undefined);
    expect(engine).toEqual(isolatedWith());
  });

  it('opens the cluster for `all`', async () => {
    await bringUp('[db]');
    expect([await bringUp('all'), engine]).toEqual([replaced, { isNetworkIsolated: false }]);
  });

  describe.each([
    ['without any file', {}],
    ['with the recorded settings', { isRecorded: true }],
  ])('%s', (_title, fields) => {
    async function bringUpWithoutFile(): Promise<void> {
      await rm(join(folder, 'devcluster.yml'));
      const recorded = 'isRecorded' in fields ? toRawConfig((await context.records.read('test'))!.config) : {};
      const loaded = await loadConfig({ cwd: folder, env: {}, flags: { name: 'test', nodes: 1 } }, recorded);
      await up(context, { loaded: { ...loaded, ...fields }, keepFailed: false, wait: false });
    }

    it.each([
      ['[db]', isolatedWith('db')],
      ['all', { isNetworkIsolated: false }],
    ])('keeps `allowed: %s`', async (allowed, expected) => {
      await bringUp(allowed);
      await bringUpWithoutFile();
      expect(engine).toEqual(expected);
    });

    it("doesn't remember that DEVCLUSTER_ALLOWED has overridden the file", async () => {
      context.env = { DEVCLUSTER_ALLOWED: 'all' };
      await bringUp('[db]');
      expect(engine).toEqual({ isNetworkIsolated: false });
      await bringUpWithoutFile();
      expect(engine).toEqual(isolatedWith());
    });
  });

  it('takes no list from DEVCLUSTER_ALLOWED', async () => {
    context.env = { DEVCLUSTER_ALLOWED: 'db' };
    await expect(bringUp(undefined)).rejects.toThrow("must be 'all'");
  });

  it('gives a cluster whose record is lost an empty list', async () => {
    await bringUp('[db]');
    await context.records.remove('test');
    runtime.found = [{ name: 'test', parts: '1 volume', hasVolumes: true }];
    await bringUp(undefined);
    expect(engine).toEqual(isolatedWith());
  });

  it("keeps the stored list if the router can't take the new one", async () => {
    await bringUp('[db]');
    runtime.docker!.updateRouter = () => Promise.reject(new Error('interrupted'));
    await expect(bringUp('[]')).rejects.toThrow('interrupted');
    expect((await fetchClusterStatus(context, 'test')).router?.allowed).toEqual(['db']);
  });

  it('replaces a network that an older release has created without the router', async () => {
    await bringUp('[db]');
    engine.isNetworkIsolated = false;
    expect((await bringUp('[db]')).calls).toEqual(replaced.calls);
    expect(engine).toEqual(isolatedWith('db'));
  });

  it('repairs a dead router, which `status` names', async () => {
    await bringUp('[db]');
    engine.router = 'failed';
    const router = { name: 'router', state: 'failed', allowed: ['db'] };
    expect(await fetchClusterStatus(context, 'test')).toMatchObject({ state: 'degraded', router });
    expect(await bringUp('[db]')).toEqual({ outcome: 'repaired', calls: [] });
    expect(await fetchClusterStatus(context, 'test')).toMatchObject({ state: 'running' });
  });

  describe("if the router can't start", () => {
    beforeEach(() => {
      const error = new DevclusterError('missing', 'CANNOT_ISOLATE', 'no nftables');
      runtime.docker!.ensureRouter = async ({ router }) => (router ? Promise.reject(error) : undefined);
    });

    it.each([
      ['[]', ''],
      [undefined, 'runtime: docker'],
      [undefined, ''],
    ])('fails with the list %s and `%s`', async (allowed, more) => {
      await expect(bringUp(allowed, more)).rejects.toMatchObject(cannotIsolate(/no nftables/));
      expect(await context.records.names()).toEqual([]);
    });

    it('names local processes as a way out', async () => {
      await expect(bringUp(undefined)).rejects.toMatchObject({ hint: expect.stringContaining('`runtime: process`') });
    });

    it('gives a new cluster with `runtime: auto` local processes', async () => {
      await bringUp(undefined, 'runtime: auto');
      const { runtime: kind, config } = (await context.records.read('test'))!;
      expect([kind, config.runtime, config.network.allowed]).toEqual(['process', 'auto', undefined]);
      expect(notes.at(-1)).toMatch(/^Using local processes \(no nftables/);
    });
  });
});

it.each(['[db]', undefined])('starts a cluster whose plan agrees with its list (%s)', async (allowed) => {
  await bringUp(allowed);
  await expect(start(context, 'test', { wait: false })).resolves.toBeDefined();
});

describe('a cluster whose record has a list, but whose plan has no router', () => {
  async function interruptIsolation(): Promise<void> {
    await bringUp('all');
    const { remove } = runtime;
    runtime.remove = () => Promise.reject(new Error('interrupted'));
    await expect(bringUp('[db]')).rejects.toThrow('interrupted');
    runtime.remove = remove;
  }

  async function rewriteAsOlderRelease(): Promise<void> {
    await bringUp('[db]');
    const file = join(context.records.paths.cluster('test').folder, 'cluster.json');
    const stored = JSON.parse(await readFile(file, 'utf8'));
    // 0.13.0 stored this copy, which is all that the `up` of 0.12.0 leaves of the list.
    stored.allowedHosts = stored.config.network.allowed;
    delete stored.config.network.allowed;
    delete stored.plan.router;
    await writeFile(file, JSON.stringify(stored));
  }

  it.each([interruptIsolation, rewriteAsOlderRelease])(
    'only starts by `up`, which isolates it (%#)',
    async (prepare) => {
      await prepare();
      for (const command of [start, restart])
        await expect(command(context, 'test', { wait: false })).rejects.toMatchObject(cannotIsolate(/has no router/));
      await bringUp('[db]');
      expect(engine).toEqual(isolatedWith('db'));
    },
  );
});

describe('a file without `runtime`', () => {
  const upWith = async (needs: RuntimeNeeds) =>
    up(context, {
      loaded: await loadSettings(undefined),
      keepFailed: false,
      wait: false,
      findNeeds: async () => needs,
    });

  it('starts nothing while Docker is stopped', async () => {
    context.detectDocker = async () => noDocker;
    await expect(bringUp(undefined)).rejects.toBe(noDocker.error);
    expect([runtime.calls, await context.records.names()]).toEqual([[], []]);
  });

  it('gets Docker where that needs a tunnel', async () => {
    context.detectDocker = async () => ({ ...docker, needsTunnel: true });
    await bringUp(undefined);
    expect(engine).toEqual(isolatedWith());
  });

  it('starts nothing if an app without an image uses {{folder}}', async () => {
    await expect(upWith({ process: '{{folder}} in /web' })).rejects.toMatchObject({
      code: 'NEEDS_LOCAL_PROCESSES',
      hint: expect.stringContaining('`runtime: process`'),
    });
    expect([runtime.calls, await context.records.names()]).toEqual([[], []]);
  });

  it.each([false, true])('leaves alone the local processes that `auto` has chosen (only data: %s)', async (isKept) => {
    context.detectDocker = async () => noDocker;
    await bringUp(undefined, 'runtime: auto');
    if (isKept) await down(context, 'test', { keepData: true, wait: false });
    const record = await context.records.read('test');
    await expect(bringUp(undefined)).rejects.toMatchObject({
      code: 'CLUSTER_DIFFERS',
      hint: expect.stringContaining('`runtime: process`'),
    });
    expect([runtime.calls, await context.records.read('test')]).toEqual([[], record]);
    await bringUp(undefined, 'runtime: process');
  });

  it('keeps the local processes that an option has asked for', async () => {
    await loadSettings(undefined);
    const loaded = await loadConfig({ cwd: folder, env: {}, flags: { runtime: 'process' } });
    await up(context, { loaded, keepFailed: false, wait: false });
    expect(await bringUp(undefined)).toMatchObject({ outcome: 'unchanged' });
  });
});

describe('with `runtime: auto`, a slow Docker leads to no local processes', () => {
  const error = createDockerTimeout('Docker is slow', 'Wait');

  it.each<[string, () => unknown]>([
    ['at its detection', () => (context.detectDocker = async () => ({ available: false, reason: '', error }))],
    ["at the image's check", () => (runtime.reserve = () => Promise.reject(error))],
    ["at the router's start", () => (runtime.docker!.ensureRouter = () => Promise.reject(error))],
  ])('%s', async (_, slowDown) => {
    slowDown();
    await expect(bringUp(undefined, 'runtime: auto')).rejects.toBe(error);
    expect(await context.records.names()).toEqual([]);
  });
});

it.each([
  ['all', '', {}, '`network.allowed` is `all`'],
  ['[db]', '', { DEVCLUSTER_ALLOWED: 'all' }, 'DEVCLUSTER_ALLOWED'],
  [undefined, 'runtime: process', {}, 'The runtime is `process`'],
])('says why a cluster with the list %s, `%s` and %j is open', async (allowed, more, env, reason) => {
  context.env = env;
  await bringUp(allowed, more);
  expect(describeOpenCluster((await context.records.read('test'))!)).toContain(reason);
});

describe("what can't enforce the list", () => {
  it('refuses local processes', async () => {
    await expect(bringUp('[]', 'runtime: process')).rejects.toMatchObject(cannotIsolate(/local processes/));
    expect(runtime.calls).toEqual([]);
  });

  it("doesn't choose local processes without Docker", async () => {
    context.detectDocker = async () => noDocker;
    await expect(bringUp('[]', 'runtime: auto')).rejects.toMatchObject(
      cannotIsolate(/needs Docker, and no Docker engine answers/),
    );
  });

  it("doesn't fall back to local processes if Docker fails", async () => {
    runtime.reserve = () => Promise.reject(new DevclusterError('missing', 'NO_SUBNET_LEFT', 'no subnet'));
    await expect(bringUp('[]')).rejects.toMatchObject({ code: 'NO_SUBNET_LEFT' });
    expect(notes.join()).not.toContain('local processes');
  });

  it('chooses Docker also where that needs a tunnel', async () => {
    context.detectDocker = async () => ({ ...docker, needsTunnel: true });
    await bringUp('[]', 'runtime: auto');
    expect(notes[0]).toMatch(/^Using Docker 28\.5 \(for `network\.allowed`\)/);
  });

  it.each([false, true])('leaves existing local processes and their data alone (only data: %s)', async (isKept) => {
    await bringUp(undefined, 'runtime: process');
    if (isKept) await down(context, 'test', { keepData: true, wait: false });
    await expect(bringUp('[]')).rejects.toMatchObject(cannotIsolate(/tasks of 'test' are local processes/));
    expect(runtime.calls).toEqual([]);
  });

  it.each(['[]', undefined])('refuses a Compose file without `all` (key: %s)', async (allowed) => {
    const { config } = await loadSettings(allowed);
    await expect(buildComposeProject(context, config, {})).rejects.toMatchObject(cannotIsolate(/Compose/));
  });

  it('rejects names without Mesos-DNS, and entries that are no hosts', async () => {
    const withoutDns = 'components: { mesos-dns: false }';
    await expect(loadSettings('[db]', withoutDns)).rejects.toThrow('only work with the component mesos-dns');
    await expect(loadSettings('[10.4.0.0/16]', withoutDns)).resolves.toBeDefined();
    await expect(loadSettings('[https://db]')).rejects.toThrow('network.allowed[0]: must be a name');
    await expect(loadSettings('[all]')).rejects.toThrow('write `allowed: all`');
  });
});
