import { existsSync } from 'node:fs';
import { chown, mkdir, mkdtemp, readdir, readFile, rm, stat, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { defaultAgentFolder } from '#protocols/mesos/agent-folder';
import { DevclusterError } from '#support/errors';
import { noProgress } from '#support/logging/progress';
import { credentialsOf } from '../../../src/cluster/access/credentials.ts';
import { clusterEnvironment } from '../../../src/cluster/access/environment.ts';
import { type ClusterContext, openCluster } from '../../../src/cluster/context.ts';
import { runChecks } from '../../../src/cluster/doctor/doctor.ts';
import { down } from '../../../src/cluster/down.ts';
import { applyNodeFault, restart, start, stop } from '../../../src/cluster/lifecycle.ts';
import { listClusters } from '../../../src/cluster/list.ts';
import { type ClusterRecord, createRecordStore, type PlannedRecord } from '../../../src/cluster/state/record.ts';
import { fetchClusterStatus } from '../../../src/cluster/status.ts';
import { type UpOptions, up } from '../../../src/cluster/up.ts';
import { type ConfigSources, loadConfig } from '../../../src/config/load.ts';
import { openSecretStore } from '../../../src/features/secrets/cluster-secrets.ts';
import { canIdentifyPeers } from '../../../src/runtime/process/access.ts';
import { timeoutUnderTest } from '../../support/deadline.ts';
import { reuseRsaKeys } from '../../support/reused-keys.ts';
import { skipped } from '../../support/skipped.ts';
import { recordProgress } from '../features/recorded-progress.ts';
import { createAgentFolder } from './data/cluster-on-disk.ts';
import { fakeDockerRuntime, fakeProbe } from './fakes.ts';

let folder: string;
let runtime: ReturnType<typeof fakeDockerRuntime>;
let context: ClusterContext;
const noDocker = {
  available: false as const,
  reason: 'No Docker engine answers',
  error: new DevclusterError('missing', 'NO_DOCKER', 'No Docker engine answers'),
};
let abort: AbortController;
let notReady: Map<string, string>;
let notes: string[];

beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'devcluster-up-'));
  runtime = fakeDockerRuntime();
  abort = new AbortController();
  notReady = new Map();
  notes = [];
  const records = createRecordStore({ XDG_STATE_HOME: folder });
  let plan: ClusterRecord['plan'];
  context = {
    records: {
      ...records,
      write: (record) => {
        plan = record.plan ?? plan;
        return records.write(record);
      },
    },
    progress: { ...noProgress, note: (text) => notes.push(text), warn: (text) => notes.push(text) },
    signal: abort.signal,
    runtime: async (kind) => (kind === 'docker' ? runtime : { ...runtime, kind, docker: undefined }),
    env: {},
    detectDocker: async () => noDocker,
    probe: fakeProbe(() => plan!, notReady),
  };
});
afterEach(() => rm(folder, { recursive: true, force: true }));

/** Without a file, `auto` chooses local processes here. */
const runtimeOfFile = () => (existsSync(join(folder, 'devcluster.yml')) ? { runtime: 'process' } : {});

async function bringUp(flags: ConfigSources['flags'] = {}, options: Partial<UpOptions> = {}) {
  const loaded = await loadConfig({ cwd: folder, env: {}, flags: { name: 'test', ...runtimeOfFile(), ...flags } });
  return up(context, { loaded, keepFailed: false, wait: false, ...options });
}

const record = () => context.records.read('test');

/** Makes the record look like one of the first release. */
async function removeStamp(): Promise<void> {
  const file = join(context.records.paths.cluster('test').folder, 'cluster.json');
  await writeFile(file, JSON.stringify({ ...JSON.parse(await readFile(file, 'utf8')), writtenBy: undefined }));
}

/** Gives Docker the volume of a cluster without a record, whose agent's folder has these files. */
function leaveAgentVolume(...files: string[]): void {
  context.detectDocker = async () => ({ available: true, version: '28', traits: {}, images: new Set() }) as never;
  runtime.found = [{ name: 'test', parts: '1 volume', hasVolumes: true }];
  const agentFolder = { readFile: async (path: string) => (files.includes(path) ? Buffer.alloc(0) : undefined) };
  runtime.docker.readAgentVolumes = async (_cluster, read) => [await read('node-1', agentFolder as never)];
}

const slaveInfo = 'meta/slaves/latest/slave.info';

describe('up', () => {
  it('starts local processes again for their data if the record is lost, although Docker runs', async () => {
    context.detectDocker = async () => ({ available: true, version: '28', traits: {}, images: new Set() }) as never;
    createAgentFolder(defaultAgentFolder(context.records.paths.cluster('test').node('node-1').dataDir)).addVolume(
      '/db',
    );
    await bringUp({ nodes: 1 });
    expect(await record()).toMatchObject({ runtime: 'process' });
  });

  it.each(['data', 'processes'])('refuses Docker while local nodes without a record have left %s', async (left) => {
    const { dataDir } = context.records.paths.cluster('test').node('node-1');
    createAgentFolder(defaultAgentFolder(dataDir)).addVolume('/db', { isEmpty: left !== 'data' });
    runtime.clusters = async () => (left === 'processes' ? [{ name: 'test', parts: '1 process' }] : []);
    await expect(bringUp({ runtime: 'docker' })).rejects.toMatchObject({
      code: 'CLUSTER_DIFFERS',
      hint: expect.stringMatching(/--runtime process.*down -c test --delete-data/s),
    });
    expect(await record()).toBeUndefined();
  });

  it.each([
    ['mesos', [slaveInfo]],
    ['embedded', [slaveInfo, 'meta/journal']],
    ['embedded', []],
  ])('takes the engine %s if the record is lost, and an agent has left %j', async (engine, files) => {
    leaveAgentVolume(...files);
    await bringUp({ nodes: 1 });
    expect(await record()).toMatchObject({ runtime: 'docker', engine, config: { engine: 'auto' } });
  });

  it('keeps the embedded servers beside upstream agents that the configuration names', async () => {
    leaveAgentVolume(slaveInfo);
    const components = { 'mesos-master': { engine: 'mesos' }, 'mesos-agent': { engine: 'mesos' } };
    await writeFile(join(folder, 'devcluster.yml'), JSON.stringify({ components }));
    await bringUp({ nodes: 1, runtime: 'docker' });
    expect(await record()).toMatchObject({ engine: 'embedded' });
  });

  it('refuses the embedded servers while upstream agents without a record have left data', async () => {
    leaveAgentVolume(slaveInfo);
    await expect(bringUp({ engine: 'embedded' })).rejects.toMatchObject({
      code: 'CLUSTER_DIFFERS',
      hint: expect.stringMatching(/--engine mesos.*down -c test --delete-data/s),
    });
    expect(await record()).toBeUndefined();
  });

  it('creates a cluster, and changes nothing when it is repeated', async () => {
    const first = await bringUp();
    expect(first.outcome).toBe('created');
    expect(runtime.calls).toEqual(['reserve', 'start node-1', 'start node-2', 'start node-3']);
    expect(await record()).toMatchObject({ phase: 'up', runtime: 'process', engine: 'embedded' });
    runtime.calls.length = 0;
    const second = await bringUp();
    expect(second.outcome).toBe('unchanged');
    expect(runtime.calls).toEqual(['reserve known']);
    expect((await record())?.readyInSeconds).toBe(first.record.readyInSeconds);
  });

  it('reports with --verbose how the time was spent, if anything was done', async () => {
    const details: string[] = [];
    context.progress.detail = (text) => details.push(text);
    await bringUp();
    const begin = details.findIndex((line) => line.startsWith('Ready '));
    const services = details.slice(begin + 1).filter((line) => /^ {2}node-\d\/[a-z-]+ +\d/.test(line));
    expect(services).toHaveLength(18);
    expect(details.slice(-2)).toEqual([
      expect.stringMatching(/^The slowest chain: \d+\.\d\d s \(/),
      expect.stringMatching(/^devcluster's own: \d+\.\d\d s \(/),
    ]);
    details.length = 0;
    await bringUp();
    expect(details.filter((line) => line.startsWith('Ready '))).toEqual([]);
  });

  it('says in one line what auto picked', async () => {
    await bringUp();
    expect(notes).toEqual(['Using local processes (no Docker engine answers) and the embedded servers']);
  });

  describe('where a Docker engine answers', () => {
    const docker = fakeDockerRuntime();
    const engine = { version: '28.5', traits: { arch: 'amd64', cgroups: 'v2' as const }, images: new Set<string>() };
    beforeEach(() => {
      const processes = runtime;
      docker.calls.length = 0;
      docker.reserve = async () => {
        throw new DevclusterError('missing', 'NO_SUBNET_LEFT', 'There is no free subnet for the cluster');
      };
      context.runtime = async (kind) => (kind === 'docker' ? docker : processes);
      context.detectDocker = async () => ({ available: true, ...engine });
    });

    it('falls back to processes when Docker has no addresses for the cluster, and says why', async () => {
      expect((await bringUp()).record).toMatchObject({ runtime: 'process', engine: 'embedded' });
      expect(notes.at(-1)).toContain('Using local processes (there is no free subnet for the cluster');
      expect(docker.calls).toEqual(['remove test']);
      expect((await bringUp()).outcome).toBe('unchanged');
    });

    it.each([
      ['Docker', { runtime: 'docker' }],
      ['what only runs there', { engine: 'mesos' }],
    ])('fails when %s was asked for', async (_, flags) => {
      await expect(bringUp(flags)).rejects.toMatchObject({ code: 'NO_SUBNET_LEFT' });
      expect(await context.records.names()).toEqual([]);
    });

    it("doesn't fall back after a failed `up` that has left its record", async () => {
      const findNeeds = async () => ({ docker: 'the image of /web' });
      await expect(bringUp({}, { findNeeds, keepFailed: true })).rejects.toMatchObject({ code: 'NO_SUBNET_LEFT' });
      await expect(bringUp({}, { findNeeds })).rejects.toMatchObject({ code: 'NO_SUBNET_LEFT' });
    });

    it("doesn't fall back if the project needs Docker, and says what needs it", async () => {
      const findNeeds = async () => ({ docker: 'the image of /web' });
      await expect(bringUp({}, { findNeeds })).rejects.toMatchObject({ code: 'NO_SUBNET_LEFT' });
      expect(notes).toEqual([expect.stringMatching(/^Using Docker \S+ \(for the image of \/web\)/)]);
    });
  });

  it('writes its record before anything is started', async () => {
    runtime.onStart = async () => {
      expect(await record()).toMatchObject({ phase: 'creating', name: 'test', plan: { name: 'test' } });
    };
    await bringUp();
  });

  it.each([
    ['docker', { runtime: 'docker' }, 'NO_DOCKER'],
    ['the real programs', { engine: 'mesos' }, 'ENGINE_MISSING'],
  ])('refuses %s with what is missing, and leaves nothing behind', async (_, flags, code) => {
    await expect(bringUp(flags)).rejects.toMatchObject({ kind: 'missing', code });
    expect(await context.records.names()).toEqual([]);
  });

  it('repairs a node that has failed', async () => {
    await bringUp();
    runtime.units.set('node-2', 'failed');
    runtime.calls.length = 0;
    expect((await bringUp()).outcome).toBe('repaired');
    expect(runtime.calls).toEqual(['reserve known', 'start node-2']);
  });

  it('resumes paused and disconnected nodes, and starts stopped services', async () => {
    await bringUp();
    await applyNodeFault(context, 'test', 'pause', 'node-1', { wait: false });
    await applyNodeFault(context, 'test', 'partition', 'node-3', { wait: false });
    await stop(context, 'test', { part: 'node-2/marathon', wait: false });
    runtime.calls.length = 0;
    expect((await bringUp()).outcome).toBe('repaired');
    expect(runtime.calls.sort()).toEqual(['heal node-3', 'reserve known', 'resume node-1', 'start node-2/marathon']);
  });

  it.each([
    ['up', () => bringUp()],
    ['start', () => start(context, 'test', { wait: false })],
    ['start of the node', () => start(context, 'test', { part: 'node-2', wait: false })],
    [
      'up with a node to renew',
      () => {
        runtime.others.set('node-1', { age: 'older' });
        return bringUp();
      },
    ],
  ])('starts the stopped services of a paused node: %s', async (_, command) => {
    await bringUp();
    await stop(context, 'test', { part: 'node-2/marathon', wait: false });
    await applyNodeFault(context, 'test', 'pause', 'node-2', { wait: false });
    runtime.calls.length = 0;
    await command();
    const onNode = runtime.calls.filter((call) => call.includes('node-2'));
    expect(onNode.slice(0, 2)).toEqual(['resume node-2', 'start node-2/marathon']);
  });

  it('starts added agents only', async () => {
    await bringUp({ nodes: 3 });
    runtime.calls.length = 0;
    expect((await bringUp({ nodes: 4 })).outcome).toBe('changed');
    expect(runtime.calls).toEqual(['reserve known', 'start node-4']);
  });

  it('restarts units with a changed configuration, one after the other', async () => {
    await bringUp();
    runtime.calls.length = 0;
    expect((await bringUp({ timing: 'production' })).outcome).toBe('changed');
    expect(runtime.calls).toEqual([
      'reserve known',
      'stop node-1',
      'start node-1',
      'stop node-2',
      'start node-2',
      'stop node-3',
      'start node-3',
    ]);
  });

  it('restarts nodes of an older devcluster, one after the other, and leaves newer ones alone', async () => {
    await bringUp();
    runtime.calls.length = 0;
    runtime.others.set('node-1', { age: 'older' });
    runtime.others.set('node-2', { age: 'newer', build: { version: '9.0.0', time: 1 } });
    runtime.others.set('node-3', { age: 'older' });
    const { outcome } = await bringUp();
    expect(outcome).toBe('changed');
    expect(runtime.calls).toEqual(['reserve known', 'stop node-1', 'start node-1', 'stop node-3', 'start node-3']);
    const { nodes } = await fetchClusterStatus(context, 'test');
    expect(nodes.map(({ warning }) => warning)).toEqual([
      undefined,
      'it runs devcluster 9.0.0, which is newer than this one',
      undefined,
    ]);
  });

  it('has a status that gives the latest reason for a node that ends meanwhile', async () => {
    await bringUp();
    runtime.inspectFailures = async () => [
      runtime.units.get('node-2') === 'failed'
        ? { unit: 'node-2', cause: 'unknown', restart: 'none' }
        : { unit: 'node-2', cause: 'internal-error', restart: 'done' },
    ];
    const probe = async () => {
      runtime.units.set('node-2', 'failed');
      return { ready: false as const, reason: 'it does not listen' };
    };
    const { nodes } = await fetchClusterStatus({ ...context, probe }, 'test');
    expect(nodes[1]).toMatchObject({ state: 'failed', failure: { cause: 'unknown', restart: 'none' } });
  });

  it('brings back nodes that are down before a rolling restart', async () => {
    await bringUp({ nodes: 5 });
    await applyNodeFault(context, 'test', 'partition', 'node-2', { wait: false });
    await applyNodeFault(context, 'test', 'pause', 'node-3', { wait: false });
    await stop(context, 'test', { part: 'node-4/zookeeper', wait: false });
    runtime.units.set('node-5', 'failed');
    for (const node of ['node-1', 'node-2']) runtime.others.set(node, { age: 'older' });
    runtime.calls.length = 0;
    expect((await bringUp({ nodes: 5 })).outcome).toBe('changed');
    const renewed = ['stop node-1', 'start node-1', 'start node-5', 'stop node-2', 'start node-2'];
    expect(runtime.calls.slice(0, -1)).toEqual([
      'reserve known',
      'heal node-2',
      'resume node-3',
      'start node-4/zookeeper',
      ...renewed,
    ]);
  });

  it('remembers a change that a node of a newer devcluster has not got', async () => {
    await bringUp();
    runtime.others.set('node-2', { age: 'newer', build: { version: '9.0.0', time: 1 } });
    await writeFile(join(folder, 'devcluster.yml'), 'components: { marathon: { flags: { logging_level: debug } } }');
    await bringUp();
    expect((await bringUp()).outcome).toBe('unchanged');
    expect(runtime.calls).not.toContain('stop node-2');
    runtime.others.clear();
    runtime.calls.length = 0;
    expect((await bringUp()).outcome).toBe('changed');
    expect(runtime.calls).toEqual(['reserve known', 'stop node-2', 'start node-2']);
  });

  it('restarts the whole cluster if a node is incompatible', async () => {
    await bringUp();
    for (const command of [() => bringUp(), () => start(context, 'test', { part: 'node-1', wait: false })]) {
      runtime.calls.length = 0;
      notes.length = 0;
      runtime.units.set('node-1', 'failed');
      runtime.others.set('node-3', { age: 'incompatible' });
      await command();
      const whole = runtime.calls.filter((call) => /^(start|stop) node-\d$/.test(call)).sort();
      expect(whole).toEqual([
        'start node-1',
        'start node-2',
        'start node-3',
        'stop node-1',
        'stop node-2',
        'stop node-3',
      ]);
      expect(notes).toContainEqual(expect.stringContaining('all of them restart, with their apps'));
    }
  });

  it.each([
    ['up', () => bringUp()],
    ['start', () => start(context, 'test', { wait: false })],
  ])('replaces a paused incompatible node in `%s`', async (_, command) => {
    await bringUp();
    await removeStamp();
    runtime.units.set('node-3', 'paused');
    runtime.others.set('node-3', { age: 'incompatible' });
    await command();
    expect(runtime.others.size).toBe(0);
    expect(notes).toContain("The nodes of 'test' are from before 0.14.0, so all of them restart, with their apps");
  });

  it('leaves an unknown node paused when another one is started', async () => {
    await bringUp();
    await removeStamp();
    runtime.units.set('node-3', 'paused');
    await start(context, 'test', { part: 'node-1', wait: false });
    expect(runtime.units.get('node-3')).toBe('paused');
  });

  it.skipIf(!canIdentifyPeers())("says once that it closes the first release's local nodes", async () => {
    await bringUp();
    await removeStamp();
    await bringUp();
    await bringUp();
    expect(notes.filter((note) => note.includes('`network.share: true`'))).toHaveLength(1);
  });

  it('is named by `doctor` while an incompatible node runs', async () => {
    await bringUp();
    await removeStamp();
    const findWarning = async () => {
      const cluster = await openCluster(context, 'test', { allowsIncompatibleNodes: true });
      const checks = await runChecks({ root: folder, env: { DOCKER_HOST: `unix://${folder}/none` }, cluster });
      return checks.find(({ name }) => name === 'cluster-nodes');
    };
    expect(await findWarning()).toBeUndefined();
    runtime.others.set('node-3', { age: 'incompatible' });
    expect(await findWarning()).toMatchObject({ state: 'warning', hint: expect.stringContaining('`devcluster up`') });
  });

  it('names the version when it restarts an older node whose plan has changed too', async () => {
    const { record } = await bringUp({ nodes: 1 });
    await context.records.write({ ...record, outdatedUnits: ['node-1'] });
    runtime.others.set('node-1', { age: 'older' });
    const { progress, steps } = recordProgress();
    context = { ...context, progress };
    await bringUp({ nodes: 1 });
    expect(steps).toEqual([expect.stringMatching(/^Restarting node-1 with devcluster \d/)]);
  });

  it('reports a change when it has restarted incompatible nodes', async () => {
    await bringUp();
    runtime.others.set('node-3', { age: 'incompatible' });
    expect((await bringUp()).outcome).toBe('changed');
  });

  it('refuses other commands than `status` and `stop` while an incompatible node runs', async () => {
    const { record } = await bringUp();
    await context.records.write({ ...record, outdatedUnits: [] });
    runtime.others.set('node-3', { age: 'incompatible' });
    await expect(openCluster(context, 'test')).rejects.toMatchObject({
      code: 'NODES_OUTDATED',
      hint: expect.stringContaining('`devcluster up`'),
    });
    expect((await fetchClusterStatus(context, 'test')).state).toBe('running');
    await stop(context, 'test', { wait: false });
    await expect(openCluster(context, 'test')).resolves.toBeDefined();
  });

  it('shows at which node a rolling restart has failed', async () => {
    await bringUp();
    const { progress, steps } = recordProgress();
    context = { ...context, progress };
    runtime.onStart = (unit) => {
      if (unit === 'node-2') throw new DevclusterError('missing', 'DISK_FULL', 'no room');
    };
    await expect(bringUp({ timing: 'production' })).rejects.toMatchObject({ code: 'DISK_FULL' });
    expect(steps).toEqual([
      'Restarting node-1 with its new configuration: done',
      'Restarting node-2 with its new configuration: fail',
    ]);
  });

  it('goes on where an interrupted change left off', async () => {
    await bringUp();
    runtime.onStart = (unit) => {
      if (unit === 'node-2') throw new DevclusterError('missing', 'DISK_FULL', 'no room');
    };
    await expect(bringUp({ timing: 'production' })).rejects.toMatchObject({ code: 'DISK_FULL' });
    expect((await record())?.outdatedUnits).toEqual(['node-2', 'node-3']);
    runtime.onStart = () => {};
    runtime.calls.length = 0;
    expect((await bringUp()).outcome).toBe('changed');
    expect(runtime.calls).toEqual(['reserve known', 'stop node-3', 'start node-3', 'start node-2']);
    expect((await record())?.outdatedUnits).toBeUndefined();
    expect((await bringUp()).outcome).toBe('unchanged');
  });

  it('stops nodes that are not configured any more', async () => {
    await bringUp({ nodes: 4 });
    runtime.calls.length = 0;
    expect((await bringUp({ nodes: 3 })).outcome).toBe('changed');
    expect(runtime.calls).toEqual(['reserve known', 'stop node-4']);
  });

  it('keeps the allocations of nodes that left for when they come back', async () => {
    const known: (string[] | undefined)[] = [];
    const { reserve } = runtime;
    runtime.reserve = (request, allocation) => {
      known.push(allocation?.nodes.map(({ name }) => name));
      return reserve(request, allocation);
    };
    for (const nodes of [4, 3, 3, 4, 4]) await bringUp({ nodes });
    const [three, four] = [
      ['node-1', 'node-2', 'node-3'],
      ['node-1', 'node-2', 'node-3', 'node-4'],
    ];
    expect(known).toEqual([undefined, four, four, four, four]);
    expect((await record())?.removedNodeAllocations).toBeUndefined();
    await bringUp({ nodes: 3 });
    expect((await record())?.allocation?.nodes.map(({ name }) => name)).toEqual(three);
  });

  it('refuses another engine of a component, also over data that was kept', async () => {
    await bringUp();
    const refused = { kind: 'conflict', code: 'CLUSTER_DIFFERS' };
    await writeFile(join(folder, 'devcluster.yml'), 'components: { zookeeper: { engine: mesos } }\n');
    await expect(bringUp()).rejects.toMatchObject(refused);
    await down(context, 'test', { keepData: true, wait: false });
    await expect(bringUp()).rejects.toMatchObject(refused);
    expect((await record())?.phase).toBe('kept');
    await writeFile(join(folder, 'devcluster.yml'), 'components: { zookeeper: { engine: embedded } }\n');
    expect((await bringUp()).outcome).toBe('created');
  });

  it('refuses other components', async () => {
    await bringUp({ only: 'zookeeper' });
    expect((await bringUp()).outcome).toBe('unchanged');
    await expect(bringUp({ only: 'zookeeper,mesos-master' })).rejects.toMatchObject({
      kind: 'conflict',
      message: expect.stringContaining('created with the components zookeeper'),
    });
  });

  it('rejects a configuration that shrinks agents, before it changes any node', async () => {
    const configure = (node: string) => writeFile(join(folder, 'devcluster.yml'), `nodes: [${node}]`);
    await configure('{ name: node-1, cpus: 4, mem: 2048, attributes: { rack: a } }');
    await bringUp();
    runtime.calls.length = 0;
    for (const [node, what] of [
      ['{ name: node-1, cpus: 2, mem: 2048, attributes: { rack: a } }', 'cpus: 4 on node-1'],
      ['{ name: node-1, cpus: 4, mem: 2048, attributes: { rack: b } }', 'rack: a on node-1'],
    ] as const) {
      await configure(node);
      await expect(bringUp()).rejects.toThrow(what);
    }
    expect(runtime.calls).toEqual([]);
    await configure('{ name: node-1, cpus: 8, mem: 2048, attributes: { rack: a, disk: ssd } }');
    expect((await bringUp()).outcome).toBe('changed');
  });

  const configureAgents = (settings: string) =>
    writeFile(join(folder, 'devcluster.yml'), `nodes: 1\ncomponents: { mesos-agent: ${settings} }`);

  it.each([
    ['running', async () => {}],
    ['stopped', () => stop(context, 'test', { wait: false })],
    ['kept', () => down(context, 'test', { keepData: true, wait: false })],
  ])("rejects flags that a %s cluster's agent would refuse, and changes nothing", async (_, leave) => {
    await bringUp({ nodes: 1 });
    await leave();
    const before = await record();
    runtime.calls.length = 0;
    await configureAgents('{ flags: { resources: "cpus:2;mem:1024" } }');
    await expect(bringUp()).rejects.toMatchObject({ code: 'CLUSTER_DIFFERS' });
    expect([runtime.calls, await record()]).toEqual([[], before]);
  });

  it('accepts the earlier flags again after a change with which the agent never started', async () => {
    await bringUp({ nodes: 1 });
    await configureAgents('{ env: { MESOS_ATTRIBUTES: "node:node-1;rack:a" } }');
    notReady.set('node-1/mesos-agent', 'it is not registered');
    await expect(bringUp({ 'timeouts.up': 0.05 })).rejects.toMatchObject({ code: 'NOT_READY' });
    notReady.clear();
    await configureAgents('{ env: { MESOS_ATTRIBUTES: "rack:a" } }');
    await expect(bringUp()).rejects.toThrow('the attribute node: node-1');
    await configureAgents('{}');
    expect((await bringUp({ 'timeouts.up': 60 })).outcome).toBe('changed');
  });

  it('rejects a node that returns smaller than it left', async () => {
    const configure = (agent: string) =>
      writeFile(join(folder, 'devcluster.yml'), `nodes: [{ control: true }, ${agent}]`);
    for (const agent of ['{ cpus: 4 }', '']) {
      await configure(agent);
      await bringUp();
    }
    await configure('{ cpus: 2 }');
    await expect(bringUp()).rejects.toThrow('cpus: 4 on node-2');
  });

  it('lets nodes without agents shrink', async () => {
    await bringUp({ only: 'zookeeper' });
    await writeFile(join(folder, 'devcluster.yml'), 'nodes: [{ cpus: 1 }, { cpus: 1 }, { cpus: 1 }]');
    await expect(bringUp()).resolves.toMatchObject({ record: { phase: 'up' } });
  });

  it('refuses other control nodes', async () => {
    await bringUp({ nodes: 3 });
    await expect(bringUp({ nodes: 1 })).rejects.toMatchObject({ kind: 'conflict', code: 'CLUSTER_DIFFERS' });
    await expect(bringUp({ nodes: 5 })).rejects.toMatchObject({ kind: 'conflict' });
    expect((await record())?.phase).toBe('up');
  });

  it('names the present and the configured control nodes when they differ', async () => {
    await bringUp({ nodes: 3 });
    await expect(bringUp({ nodes: 1 })).rejects.toThrow(/nodes node-1, node-2, node-3\b.*configuration has node-1$/);
  });

  it('keeps what flags decided when they are not repeated', async () => {
    await bringUp({ nodes: 1 });
    expect((await bringUp()).outcome).toBe('unchanged');
    expect((await record())?.config.nodes).toHaveLength(1);
  });

  it('gives each cluster a password of its own, and keeps it', async () => {
    await writeFile(join(folder, 'devcluster.yml'), 'network: { credentials: true }\n');
    const password = async (name: string) => credentialsOf((await bringUp({ name })).record.plan)?.password;
    const first = await password('test');
    expect(first).toMatch(/^[0-9a-f]{32}$/);
    expect(await password('test')).toBe(first);
    expect(await password('other')).not.toBe(first);
  });

  it("puts a cluster's login into the variables for its clients", async () => {
    await writeFile(join(folder, 'devcluster.yml'), 'network: { credentials: true }\n');
    const { plan } = (await bringUp({ nodes: 1 })).record;
    const login = `devcluster:${credentialsOf(plan)?.password}`;
    expect(clusterEnvironment(plan, { marathon: 'http://127.0.0.1:8080' })).toMatchObject({
      MARATHON_URL: `http://${login}@127.0.0.1:8080`,
      ZK_AUTH: login,
    });
  });

  it('refuses to run beside another command on the same cluster, naming it', async () => {
    runtime.onStart = async () => {
      runtime.onStart = () => {};
      await expect(down(context, 'test', { keepData: false, wait: false })).rejects.toMatchObject({
        kind: 'conflict',
        code: 'CLUSTER_LOCKED',
        message: expect.stringContaining(`devcluster up, pid ${process.pid}`),
      });
    };
    await bringUp({ nodes: 1 });
  });

  it('waits for the other command with --wait', async () => {
    const loaded = await loadConfig({ cwd: folder, env: {}, flags: { name: 'test', nodes: 1 } });
    let second: Promise<unknown> | undefined;
    runtime.onStart = () => {
      second ??= up(context, { loaded, keepFailed: false, wait: true });
    };
    await bringUp({ nodes: 1 });
    expect(await second).toMatchObject({ outcome: 'unchanged' });
  });
});

describe('up that fails', { tags: ['extended'] }, () => {
  it('removes what it created, and shows the last log lines of the service at fault', async () => {
    runtime.onStart = (unit) => {
      if (unit !== 'node-2') return;
      const exit = { type: 'service-exited', unit, component: 'zookeeper', code: 2, reason: 'bad zoo.cfg' } as const;
      for (let i = 0; i < 3; i++) runtime.emit(exit);
    };
    const error = (await bringUp().catch((thrown: unknown) => thrown)) as DevclusterError;
    expect(error).toMatchObject({
      code: 'SERVICE_FAILED',
      kind: 'timeout',
      details: { service: 'node-2/zookeeper', reason: 'bad zoo.cfg', log: ['the last words'] },
    });
    expect(error.message).toContain('node-2/zookeeper keeps exiting: bad zoo.cfg');
    expect(error.message).toContain('the last words');
    expect(runtime.calls.at(-1)).toBe('remove test');
    expect(await context.records.names()).toEqual([]);
  });

  it('reports a port conflict as such', async () => {
    runtime.onStart = (unit) => {
      const reason = 'listen EADDRINUSE: address already in use 127.9.9.1:8080';
      for (let i = 0; i < 3; i++)
        runtime.emit({ type: 'service-exited', unit, component: 'marathon', code: 1, reason });
    };
    await expect(bringUp({ nodes: 1 })).rejects.toMatchObject({ kind: 'conflict', code: 'PORT_IN_USE' });
  });

  it('names the service that was not ready when the time is up', async () => {
    notReady.set('node-3/zookeeper', 'it has not joined a quorum');
    // Time only passes in the probes of this service, so the others are always ready before it is up.
    vi.useFakeTimers({ toFake: ['performance'] });
    onTestFinished(() => void vi.useRealTimers());
    const { probe } = context;
    context.probe = async (...given) => {
      const health = await probe(...given);
      if (!health.ready) vi.advanceTimersByTime(100);
      return health;
    };
    await expect(bringUp({ 'timeouts.up': timeoutUnderTest(0.3) })).rejects.toMatchObject({
      kind: 'timeout',
      code: 'NOT_READY',
      message: expect.stringContaining(
        'node-3/zookeeper did not get ready in time, 0.3 s for everything: it has not joined a quorum',
      ),
      hint: expect.stringContaining('--timeout'),
    });
    expect(await context.records.names()).toEqual([]);
  });

  it('keeps a failed cluster with --keep-failed, and the next up repairs it', async () => {
    notReady.set('zookeeper', 'it has not joined a quorum');
    await expect(bringUp({ 'timeouts.up': 0.3 }, { keepFailed: true })).rejects.toMatchObject({ code: 'NOT_READY' });
    expect(await record()).toMatchObject({ phase: 'creating' });
    expect(runtime.units.get('node-1')).toBe('running');
    notReady.clear();
    expect((await bringUp()).outcome).toBe('created');
    expect((await record())?.phase).toBe('up');
  });

  it('waits until units have started before it removes everything', async () => {
    let release: () => void = () => {};
    runtime.onStart = (unit) => {
      if (unit === 'node-1') throw new DevclusterError('missing', 'DISK_FULL', 'no room');
      return new Promise<void>((resolve) => {
        release = resolve;
      });
    };
    const failing = bringUp({ nodes: 2 }).catch((error: unknown) => error);
    await expect.poll(() => runtime.calls).toContain('start node-2');
    expect(runtime.calls).not.toContain('remove test');
    release();
    expect(await failing).toMatchObject({ code: 'DISK_FULL' });
    expect(runtime.calls.at(-1)).toBe('remove test');
  });

  it('cleans up when it is interrupted', async () => {
    notReady.set('zookeeper', 'it has not joined a quorum');
    runtime.onStart = () => abort.abort(new DevclusterError('interrupted', 'INTERRUPTED', 'Interrupted by SIGINT'));
    await expect(bringUp()).rejects.toMatchObject({ kind: 'interrupted' });
    expect(runtime.calls.at(-1)).toBe('remove test');
    expect(await context.records.names()).toEqual([]);
  });

  it('never removes a cluster that was ready before', async () => {
    await bringUp();
    runtime.units.set('node-2', 'failed');
    runtime.onStart = () => {
      throw new DevclusterError('missing', 'DISK_FULL', 'no room');
    };
    await expect(bringUp()).rejects.toMatchObject({ code: 'DISK_FULL' });
    expect(runtime.calls).not.toContain('remove test');
    expect((await record())?.phase).toBe('up');
  });

  it('says that the state folder can not be written', async () => {
    await writeFile(join(folder, 'devcluster'), 'a file where the folder should be');
    await expect(bringUp()).rejects.toMatchObject({ kind: 'missing', code: 'STATE_NOT_WRITABLE' });
    expect(runtime.calls).toEqual([]);
  });
});

describe.skipIf(skipped(process.getuid?.() === 0, "another user's clusters", 'it needs root'))(
  "root in another user's state folder",
  () => {
    it('starts nothing that would belong to root, and can remove what is there', async () => {
      await bringUp();
      await chown(join(folder, 'devcluster'), 54321, 54321);
      runtime.calls.length = 0;
      await expect(bringUp()).rejects.toMatchObject({ kind: 'conflict', code: 'OTHERS_FOLDER' });
      await expect(start(context, 'test', { wait: false })).rejects.toMatchObject({ code: 'OTHERS_FOLDER' });
      expect(runtime.calls).toEqual([]);
      await expect(
        openSecretStore({ env: { XDG_STATE_HOME: folder } }, 'test').set('PASSWORD', 'x'),
      ).rejects.toMatchObject({
        code: 'OTHERS_FOLDER',
      });
      await expect(down(context, 'test', { keepData: true, wait: false })).rejects.toMatchObject({
        code: 'OTHERS_FOLDER',
      });
      expect(await down(context, 'test', { keepData: false, wait: false })).toBe(true);
    });
  },
);

describe('down', () => {
  it('succeeds without a cluster', async () => {
    expect(await down(context, 'test', { keepData: false, wait: false })).toBe(false);
  });

  it('removes everything', async () => {
    await bringUp();
    // Of an `up` that was killed while it made the image; no process has this id.
    const { locksDir } = context.records.paths;
    await mkdir(locksDir, { recursive: true });
    await writeFile(join(locksDir, 'abcdef012345.000000001.99999999.a'), '');
    expect(await down(context, 'test', { keepData: false, wait: false })).toBe(true);
    expect(runtime.calls.at(-1)).toBe('remove test');
    expect(await context.records.names()).toEqual([]);
    expect(await readdir(folder)).toEqual([]);
  });

  it('works with a damaged record, unless the data has to be kept', async () => {
    const [text, code] = ['{"format":1,', 'RECORD_DAMAGED'];
    await bringUp();
    await writeFile(join(folder, 'devcluster', 'test', 'cluster.json'), text);
    await expect(fetchClusterStatus(context, 'test')).rejects.toMatchObject({ code });
    await expect(down(context, 'test', { keepData: true, wait: false })).rejects.toMatchObject({ code });
    expect(await context.records.names()).toEqual(['test']);
    expect(await down(context, 'test', { keepData: false, wait: false })).toBe(true);
    expect(await context.records.names()).toEqual([]);
  });

  it('can keep the data, and the next up uses the same addresses and ports', async () => {
    await bringUp();
    await down(context, 'test', { keepData: true, wait: false });
    expect(runtime.calls.at(-1)).toBe('remove test but its data');
    expect((await fetchClusterStatus(context, 'test')).state).toBe('absent');
    runtime.calls.length = 0;
    expect((await bringUp()).outcome).toBe('created');
    expect(runtime.calls[0]).toBe('reserve known');
  });

  it('can keep the data, which a failing up leaves alone', async () => {
    await bringUp();
    await down(context, 'test', { keepData: true, wait: false });
    runtime.onStart = () => {
      throw new DevclusterError('missing', 'DISK_FULL', 'no room');
    };
    await expect(bringUp()).rejects.toMatchObject({ code: 'DISK_FULL' });
    expect(runtime.calls.at(-1)).toBe('remove test but its data');
    expect((await record())?.phase).toBe('kept');
  });

  it('keeps the data even if the next up is killed, and the one after that fails', async () => {
    await bringUp();
    await down(context, 'test', { keepData: true, wait: false });
    const kept = await record();
    await context.records.write({ ...kept!, phase: 'creating', hasData: true });
    runtime.onStart = () => {
      throw new DevclusterError('unexpected', 'UNEXPECTED', 'it does not start');
    };
    await expect(bringUp()).rejects.toMatchObject({ code: 'UNEXPECTED' });
    expect(runtime.calls.at(-1)).toBe('remove test but its data');
    expect(await record()).toMatchObject({ phase: 'kept', allocation: kept!.allocation });
  });

  it('keeps the data where it is, whatever auto would choose now', async () => {
    await bringUp();
    await down(context, 'test', { keepData: true, wait: false });
    context.detectDocker = async () => ({ available: true, version: '28', traits: {}, images: new Set() }) as never;
    expect((await bringUp()).record.runtime).toBe('process');
    await down(context, 'test', { keepData: true, wait: false });
    await expect(bringUp({ runtime: 'docker' })).rejects.toMatchObject({ code: 'CLUSTER_DIFFERS' });
  });

  it.each([
    [2, 3],
    [3, 1],
    [3, 5],
  ])('refuses to open the data of %i nodes with %i, whose control nodes differ', async (before, after) => {
    await bringUp({ nodes: before });
    await down(context, 'test', { keepData: true, wait: false });
    await expect(bringUp({ nodes: after })).rejects.toMatchObject({
      code: 'CLUSTER_DIFFERS',
      message: expect.stringContaining('the control nodes node-1'),
    });
    expect((await bringUp({ nodes: before })).outcome).toBe('created');
  });

  it('opens kept data whose record has the control nodes of a failed up', async () => {
    await bringUp({ nodes: 3 });
    await down(context, 'test', { keepData: true, wait: false });
    const { readyInSeconds: _, ...neverReady } = (await record())!;
    await context.records.write(neverReady);
    expect((await bringUp({ nodes: 2 })).outcome).toBe('created');
  });
});

describe('stop, start and restart', { tags: ['extended'] }, () => {
  it('recreates missing parts of the cluster, with another subnet if necessary', async () => {
    await bringUp();
    await stop(context, 'test', { wait: false });
    const made = (await record()) as PlannedRecord;
    const { components } = made.config;
    const real = { ...components, zookeeper: { ...components.zookeeper, engine: 'mesos' as const } };
    const allocation = { ...made.allocation, subnet: '10.1.0.0/24' };
    await context.records.write({
      ...made,
      allocation,
      config: { ...made.config, components: real },
      configFolder: '/here',
    });
    context.runtime = async () => runtime;
    runtime.docker.missingParts = async () => ({ parts: ['its network'], nodesWithoutData: [] });
    runtime.reserve = async () => ({
      ...allocation,
      subnet: '10.2.0.0/24',
      nodes: allocation.nodes.map((node, i) => ({ ...node, address: `10.2.0.${i + 1}` })),
    });
    const fetched: unknown[] = [];
    runtime.docker.ensureImages = async ({ images, configFolder }) =>
      fetched.push(images[0]?.reference, configFolder) > 0;
    const { record: after } = await start(context, 'test', { wait: false });
    expect(fetched).toEqual(['zookeeper:3.9', '/here']);
    expect(after.plan.nodes.map((node) => node.allocation.address)).toEqual(['10.2.0.1', '10.2.0.2', '10.2.0.3']);
    expect(await record()).toEqual(JSON.parse(JSON.stringify(after)));
    expect(notes.at(-1)).toContain('another network has 10.1.0.0/24 now: the nodes get addresses in 10.2.0.0/24');
  });

  it('of the whole cluster keeps its data', async () => {
    await bringUp();
    await stop(context, 'test', { wait: false });
    expect((await fetchClusterStatus(context, 'test')).state).toBe('stopped');
    await start(context, 'test', { wait: false });
    expect((await fetchClusterStatus(context, 'test')).state).toBe('running');
  });

  it.each([start, restart])('%o ends a partition', async (command) => {
    await bringUp();
    await applyNodeFault(context, 'test', 'partition', 'node-2', { wait: false });
    runtime.calls.length = 0;
    await command(context, 'test', { part: 'node-2', wait: false });
    expect(runtime.calls[0]).toBe('heal node-2');
    expect((await fetchClusterStatus(context, 'test')).state).toBe('running');
  });

  it("of a node or a service doesn't affect the others", async () => {
    await bringUp();
    runtime.calls.length = 0;
    await restart(context, 'test', { part: 'node-2', wait: false });
    await restart(context, 'test', { part: 'node-1/marathon', wait: false });
    expect(runtime.calls).toEqual(['stop node-2', 'start node-2', 'stop node-1/marathon', 'start node-1/marathon']);
  });

  it("of a node or a service doesn't record the whole cluster as stopped", async () => {
    await bringUp();
    for (const part of ['node-1/marathon', 'node-2']) await stop(context, 'test', { part, wait: false });
    expect((await record())?.phase).toBe('up');
    await stop(context, 'test', { wait: false });
    expect((await record())?.phase).toBe('stopped');
  });

  it('suggests the nearest name for a mistyped part', async () => {
    await bringUp();
    await expect(stop(context, 'test', { part: 'node2', wait: false })).rejects.toMatchObject({
      kind: 'notFound',
      hint: 'Did you mean node-2?',
    });
    await expect(stop(context, 'test', { part: 'node-2/maraton', wait: false })).rejects.toMatchObject({
      kind: 'notFound',
      hint: 'Did you mean node-2/marathon?',
    });
  });

  it('lists the existing clusters if the name is wrong', async () => {
    await bringUp({ name: 'other', nodes: 1 });
    await expect(stop(context, 'test', { wait: false })).rejects.toMatchObject({
      kind: 'notFound',
      code: 'NO_SUCH_CLUSTER',
      hint: expect.stringContaining('other'),
    });
  });
});

describe('status', { tags: ['extended'] }, () => {
  it('of an absent cluster is a document too', async () => {
    expect(await fetchClusterStatus(context, 'test')).toEqual({ name: 'test', state: 'absent', nodes: [] });
  });

  it('says what runs, where, and who leads', async () => {
    await bringUp();
    const status = await fetchClusterStatus(context, 'test');
    expect(status).toMatchObject({
      name: 'test',
      state: 'running',
      runtime: 'process',
      engine: 'embedded',
      endpoints: {
        zookeeper: '127.9.9.1:2181,127.9.9.2:2181,127.9.9.3:2181',
        mesos: 'http://127.9.9.1:5050',
        marathon: 'http://127.9.9.1:8080',
        mesosDns: 'http://127.9.9.1:8123',
        dns: '127.9.9.1:53',
        console: 'http://127.9.9.1:8090',
      },
      mesos: { leader: 'node-1', agents: 3, frameworks: 1, tasksRunning: 2 },
      marathon: { leader: 'node-1' },
    });
    expect(status.readyInSeconds).toBeGreaterThanOrEqual(0);
    expect(status.nodes).toHaveLength(3);
    expect(status.nodes[0]?.services.map(({ component, ready, leader }) => [component, ready, leader])).toEqual([
      ['zookeeper', true, true],
      ['mesos-master', true, true],
      ['mesos-agent', true, false],
      ['marathon', true, true],
      ['mesos-dns', true, false],
      ['console', true, false],
    ]);
  });

  it('names only what the cluster has', async () => {
    await bringUp({ only: 'zookeeper' });
    const status = await fetchClusterStatus(context, 'test');
    expect(status.state).toBe('running');
    expect(status.endpoints).toEqual({ zookeeper: '127.9.9.1:2181,127.9.9.2:2181,127.9.9.3:2181' });
    expect([status.mesos, status.marathon]).toEqual([undefined, undefined]);
  });

  it('is degraded when a node has failed or a service is not ready, and says why', async () => {
    await bringUp();
    runtime.units.set('node-3', 'failed');
    notReady.set('node-2/mesos-dns', 'it does not answer');
    const status = await fetchClusterStatus(context, 'test');
    expect(status.state).toBe('degraded');
    expect(status.nodes.map((node) => node.state)).toEqual(['running', 'running', 'failed']);
    const dns = status.nodes[1]?.services.find(({ component }) => component === 'mesos-dns');
    expect(dns).toMatchObject({ ready: false, reason: 'it does not answer' });
    expect(status.nodes[2]?.services.every((service) => !service.ready && service.state === 'failed')).toBe(true);
  });

  it('shows deliberate faults as such', async () => {
    await bringUp();
    await applyNodeFault(context, 'test', 'pause', 'node-1', { wait: false });
    await applyNodeFault(context, 'test', 'partition', 'node-2', { wait: false });
    await stop(context, 'test', { part: 'node-3/marathon', wait: false });
    notReady.set('node-3/marathon', 'connection refused');
    const status = await fetchClusterStatus(context, 'test');
    expect(status.nodes.map((node) => node.state)).toEqual(['paused', 'partitioned', 'running']);
    const marathon = status.nodes[2]?.services.find(({ component }) => component === 'marathon');
    expect(marathon).toMatchObject({ state: 'stopped', ready: false });
  });
});

describe('list', { tags: ['extended'] }, () => {
  it('shows every cluster of the user', async () => {
    await bringUp({ name: 'a', nodes: 1 });
    await bringUp({ name: 'b', nodes: 1 });
    const clusters = await listClusters(context);
    expect(clusters.map(({ name, state, nodes }) => [name, state, nodes])).toEqual([
      ['a', 'running', 1],
      ['b', 'running', 1],
    ]);
  });

  it.each([
    ['a service', 'degraded', 'node-1/marathon'],
    ['a node', 'degraded', 'node-2'],
    ['all nodes', 'stopped', undefined],
  ])('after a stop of %s shows the cluster as %s', async (_what, state, part) => {
    await bringUp();
    await stop(context, 'test', { part, wait: false });
    expect(await listClusters(context)).toMatchObject([{ name: 'test', state }]);
  });

  it('shows one whose record is damaged', async () => {
    await bringUp();
    await writeFile(join(folder, 'devcluster', 'test', 'cluster.json'), 'x');
    expect(await listClusters(context)).toMatchObject([{ name: 'test', state: 'unknown' }]);
  });
});

describe('the record', () => {
  it('is only readable by its owner, in a folder that others cannot enter', async () => {
    await bringUp({ nodes: 1 });
    const modeOf = async (name: string) => (await stat(join(folder, 'devcluster', 'test', name))).mode & 0o777;
    expect([await modeOf('.'), await modeOf('cluster.json')]).toEqual([0o700, 0o600]);
  });

  it('has a format and an id', async () => {
    await bringUp({ nodes: 1 });
    const text = await readFile(join(folder, 'devcluster', 'test', 'cluster.json'), 'utf8');
    expect(JSON.parse(text)).toMatchObject({ format: 1, id: expect.stringMatching(/^[0-9a-f-]{36}$/) });
  });
});

describe('a timeout that the user gave', { tags: ['extended'] }, () => {
  it('holds for `up` when a node does not answer and the command gets little CPU time', async () => {
    await bringUp();
    notReady.set('node-1/zookeeper', 'it does not answer in time');
    const { probe } = context;
    const now = performance.now.bind(performance);
    let skippedMs = 0;
    const clock = vi.spyOn(performance, 'now').mockImplementation(() => now() + skippedMs);
    context.probe = (...given) => {
      skippedMs = 60_000;
      return probe(...given);
    };
    try {
      await expect(bringUp({ 'timeouts.up': 59 })).rejects.toThrow('in time, 59 s for everything');
    } finally {
      clock.mockRestore();
    }
  });

  it('holds for `start` when a node hangs', async () => {
    await bringUp();
    const options = { part: 'node-1/marathon', timeoutSeconds: 0.01, wait: false };
    runtime.startService = () => new Promise(() => {});
    await expect(start(context, 'test', options)).rejects.toMatchObject({ code: 'NOT_READY' });
  });

  it.each([
    ['restart', () => restart(context, 'test', { timeoutSeconds: 30, wait: false })],
    ['an `up` that restarts the nodes', () => bringUp({ timing: 'production', 'timeouts.up': 30 })],
  ])('does not count the time for which %s stops them', async (_, command) => {
    await bringUp();
    const now = performance.now.bind(performance);
    let skippedMs = 0;
    const clock = vi.spyOn(performance, 'now').mockImplementation(() => now() + skippedMs);
    const { stop: stopNode } = runtime;
    runtime.stop = (...given) => {
      skippedMs += 60_000;
      return stopNode(...given);
    };
    await command().finally(() => clock.mockRestore());
    expect([...runtime.units.values()]).toEqual(['running', 'running', 'running']);
  });
});

describe('the warnings of an allocation', () => {
  it.each([
    [false, ['Port 80 is taken.', "The cluster's own network in Docker is 10.1.0.0/24."]],
    [true, ['Port 80 is taken.']],
  ])('are reported once, in brief output (%s) as %j', async (isBrief, expected) => {
    const { reserve } = runtime;
    const warnings = ['Port 80 is taken.', "The cluster's own network in Docker is 10.1.0.0/24."];
    runtime.reserve = async (...args) => ({ ...(await reserve(...args)), subnet: '10.1.0.0/24', warnings });
    Object.assign(context.progress, { isBrief });
    await bringUp({ nodes: 1, runtime: 'process', engine: 'embedded' });
    await bringUp();
    expect(notes).toEqual(expected);
  });
});

it("keeps the tag of clusterd's image that a cluster was created with", { tags: ['extended'] }, async () => {
  const { reserve } = runtime;
  const tags = ['first', 'second'];
  runtime.reserve = async (...args) => ({ ...(await reserve(...args)), imageSet: 'clusterd' });
  context.runtime = async () => runtime;
  runtime.docker.chooseClusterdTag = async () => tags.shift()!;
  await bringUp({ nodes: 1 });
  expect((await bringUp()).record.allocation.clusterdTag).toBe('first');
});

it("keeps the tag `latest` of clusterd's image for a cluster that was stored without one, as by 0.4.0", async () => {
  const { reserve } = runtime;
  runtime.reserve = async (...args) => ({ ...(await reserve(...args)), imageSet: 'clusterd' });
  await bringUp({ nodes: 1 });
  runtime.docker.chooseClusterdTag = async () => 'newer';
  expect((await bringUp()).record.allocation.clusterdTag).toBe('latest');
});

it('keeps the certificate authority of a cluster with a load balancer, and repairs its ca.pem', {
  tags: ['extended'],
}, async () => {
  const pathOf = (name: string) => join(context.records.paths.cluster('test').folder, name);
  const read = (name: string) => readFile(pathOf(name), 'utf8');
  await bringUp({ nodes: 1, loadBalancer: true });
  const { certificate } = JSON.parse(await read('authority.json'));
  expect(await read('ca.pem')).toBe(certificate);
  await writeFile(pathOf('ca.pem'), 'damaged');
  await bringUp({ nodes: 1, loadBalancer: true });
  expect(await read('ca.pem')).toBe(certificate);
});

describe("a proxy's password in the agent's env", () => {
  const read = (name: string) => readFile(join(context.records.paths.cluster('test').folder, name), 'utf8');
  const configure = (https_proxy: string) =>
    writeFile(
      join(folder, 'devcluster.yml'),
      JSON.stringify({ components: { 'mesos-agent': { env: { https_proxy } } } }),
    );

  it('is kept out of the record, and reaches running nodes without a restart', async () => {
    await configure('http://anna:first-word@proxy.test');
    await bringUp({ nodes: 1 });
    expect(await read('cluster.json')).not.toContain('first-word');
    context.runtime = async () => runtime;
    runtime.docker.copyFilesToNodes = vi.fn(async () => {});
    await configure('http://anna:second-word@proxy.test');
    expect((await bringUp()).outcome).toBe('unchanged');
    expect(await read('proxy-passwords.json')).toContain('anna:second-word@');
    expect(runtime.docker.copyFilesToNodes).toHaveBeenCalledOnce();
  });

  it('survives an `up` with the recorded configuration', async () => {
    await configure('http://anna:first-word@proxy.test');
    const { config } = (await bringUp({ nodes: 1 })).record;
    await bringUp(
      {},
      {
        loaded: {
          config,
          raw: { components: { 'mesos-agent': config.components['mesos-agent'] } },
          overrides: {},
          file: undefined,
        } as UpOptions['loaded'],
      },
    );
    expect(await read('proxy-passwords.json')).toContain('anna:first-word@');
  });
});

it("generates the certificate authority's keys while the runtime reserves addresses", async () => {
  const { countKeys } = reuseRsaKeys();
  const { reserve } = runtime;
  runtime.reserve = async (...args) => {
    await expect.poll(countKeys).toBe(2);
    return reserve(...args);
  };
  await bringUp({ nodes: 1, loadBalancer: true });
  expect(countKeys()).toBe(2);
});

it('asks only nodes with an unready service which services are stopped', async () => {
  await bringUp();
  const { plan } = (await record()) as PlannedRecord;
  await runtime.stopService(plan, plan.nodes[1]!, 'marathon');
  await runtime.stop(plan, plan.nodes[2]!);
  notReady.set('node-2/marathon', 'it does not listen yet');
  const inspect = vi.spyOn(runtime, 'inspect');
  const { nodes } = await fetchClusterStatus(context, 'test');
  expect(inspect.mock.calls.flatMap(([, options]) => options?.servicesOn?.map(({ name }) => name))).toEqual(['node-2']);
  const marathons = nodes.map(({ services }) => services.filter(({ component }) => component === 'marathon'));
  expect(marathons).toMatchObject([
    [{ state: 'running' }],
    [{ state: 'stopped', reason: 'stopped on request' }],
    [{ state: 'stopped', reason: 'it is stopped' }],
  ]);
});
