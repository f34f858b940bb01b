/** @module-tag extended */
import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { DevclusterError } from '#support/errors';
import { noProgress } from '#support/logging/progress';
import { removeClustersOfKilledRuns } from '../../../src/cluster/cleanup/killed-runs.ts';
import {
  describeOrphanedCluster,
  findOrphanedClusters,
  removeOrphanedCluster,
} from '../../../src/cluster/cleanup/orphaned-clusters.ts';
import { pruneTemporaryClusters } from '../../../src/cluster/cleanup/temporary-clusters.ts';
import type { ClusterContext } from '../../../src/cluster/context.ts';
import { createSecretStore } from '../../../src/cluster/data/secret-store.ts';
import { down } from '../../../src/cluster/down.ts';
import { createProcessOwner } from '../../../src/cluster/state/owner.ts';
import { openOwnerSocket } from '../../../src/cluster/state/owner-socket.ts';
import { type ClusterRecord, createRecordStore } from '../../../src/cluster/state/record.ts';
import { undoUp } from '../../../src/cluster/up/undo.ts';
import { up } from '../../../src/cluster/up.ts';
import { loadConfig } from '../../../src/config/load.ts';
import { skipped } from '../../support/skipped.ts';
import { type FakeRuntime, fakeDockerRuntime, fakeProbe, fakeRuntime } from './fakes.ts';

let folder: string;
let runtime: FakeRuntime;
let context: ClusterContext;
let warnings: string[];
let notes: string[];

beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'devcluster-clean-up-'));
  runtime = fakeRuntime();
  warnings = [];
  notes = [];
  const records = createRecordStore({ XDG_STATE_HOME: folder });
  let plan: ClusterRecord['plan'];
  context = {
    records: {
      ...records,
      write(record) {
        plan = record.plan ?? plan;
        return records.write(record);
      },
    },
    progress: { ...noProgress, warn: (text) => warnings.push(text), note: (text) => notes.push(text) },
    signal: new AbortController().signal,
    runtime: async () => runtime,
    env: {},
    detectDocker: async () => undefined,
    probe: fakeProbe(() => plan!),
  };
});
afterEach(() => rm(folder, { recursive: true, force: true }));

async function bringUp(keepFailed = false) {
  const loaded = await loadConfig({ cwd: folder, env: {}, flags: { name: 'test', runtime: 'process' } });
  return up(context, { loaded, keepFailed, wait: false });
}

async function failToBringUp(keepFailed = false): Promise<void> {
  runtime.onStart = () => {
    throw new DevclusterError('unexpected', 'UNEXPECTED', 'it does not start');
  };
  await expect(bringUp(keepFailed)).rejects.toMatchObject({ code: 'UNEXPECTED' });
  runtime.onStart = () => {};
}

const recordFile = () => join(folder, 'devcluster/test/cluster.json');
const volume = () => join(folder, 'devcluster/test/nodes/node-1/data/mesos-agent/volumes/roles/data/db');
const phase = async () => (await context.records.read('test'))?.phase;
const addVolume = () => mkdir(volume(), { recursive: true });

async function keepData(): Promise<void> {
  await bringUp();
  await addVolume();
  await down(context, 'test', { keepData: true, wait: false });
}

describe('an up that is undone after the cluster was ready', () => {
  it('removes a new cluster', async () => {
    await undoUp(context, await bringUp());
    expect(await context.records.names()).toEqual([]);
  });

  it('goes back to kept data', async () => {
    await keepData();
    await undoUp(context, await bringUp());
    expect([await phase(), existsSync(volume())]).toEqual(['kept', true]);
  });

  it('leaves a cluster that existed', async () => {
    await bringUp();
    await undoUp(context, await bringUp());
    expect(await phase()).toBe('up');
  });

  it('leaves a cluster that another command has created since', async () => {
    const first = await bringUp();
    await down(context, 'test', { keepData: false, wait: false });
    await bringUp();
    await undoUp(context, first);
    expect(await phase()).toBe('up');
  });
});

describe('an up that fails', () => {
  it('leaves what an earlier one kept with --keep-failed', async () => {
    await failToBringUp(true);
    await addVolume();
    await failToBringUp();
    expect([await phase(), existsSync(volume())]).toEqual(['creating', true]);
  });

  it('keeps data whose record is lost', async () => {
    await keepData();
    await rm(recordFile());
    await failToBringUp();
    expect([await phase(), existsSync(volume())]).toEqual(['kept', true]);
  });

  it('with --keep-failed recommends no command that deletes kept data', async () => {
    await keepData();
    await failToBringUp(true);
    expect(warnings).toEqual([expect.stringContaining('`devcluster down --keep-data -c test`')]);
  });
});

it('down --keep-data keeps data whose record is lost', async () => {
  await keepData();
  await rm(recordFile());
  await down(context, 'test', { keepData: true, wait: false });
  expect(existsSync(volume())).toBe(true);
});

describe('prune', () => {
  const addSecret = () => createSecretStore(context.records.paths.cluster('test').secretsDir).set('KEY', 'value');
  const loseRecord = () => rm(recordFile());

  it.each<[string, (() => Promise<unknown>)[], string]>([
    ['kept data whose up was killed', [keepData, () => failToBringUp(true)], 'down -c test '],
    ['a volume of an unfinished cluster', [() => failToBringUp(true), addVolume], 'down -c test '],
    ['a volume whose record is lost', [bringUp, addVolume, loseRecord], 'down -c test --delete-data'],
    ['a secret whose record is lost', [bringUp, addSecret, loseRecord], 'down -c test --delete-data'],
    [
      'a volume whose record is damaged',
      [bringUp, addVolume, () => writeFile(recordFile(), '{')],
      'down -c test --delete-data',
    ],
  ])('spares %s, and names `down`', async (_title, steps, advice) => {
    for (const step of steps) await step();
    expect(await findOrphanedClusters(context)).toEqual([]);
    expect(notes.at(-1)).toContain(advice);
  });

  it('spares own host folders whose record is damaged', async () => {
    await bringUp();
    await mkdir(join(folder, 'devcluster/test/host-folders/srv'), { recursive: true });
    await writeFile(recordFile(), '{');
    expect(await findOrphanedClusters(context)).toEqual([]);
  });

  it('removes an unfinished cluster without data', async () => {
    await failToBringUp(true);
    const orphans = await findOrphanedClusters(context);
    expect(orphans.map(describeOrphanedCluster)).toEqual(['test: its `up` did not finish']);
    expect([await removeOrphanedCluster(context, orphans[0]!), await context.records.names()]).toEqual([true, []]);
  });

  it("says that an ended test's volumes would be deleted", async () => {
    await context.records.write({ ...(await bringUp()).record, owner: { ...createProcessOwner(), startTime: '' } });
    await addVolume();
    const lines = (await findOrphanedClusters(context)).map(describeOrphanedCluster);
    expect(lines).toEqual([expect.stringContaining('its persistent volumes will be deleted')]);
  });

  it('leaves a cluster that has got data while the user was asked', async () => {
    await failToBringUp(true);
    const [orphan] = await findOrphanedClusters(context);
    await addVolume();
    expect([await removeOrphanedCluster(context, orphan!), existsSync(volume())]).toEqual([false, true]);
  });

  it('leaves a cluster that became ready while the user was asked', async () => {
    await failToBringUp(true);
    const [remnant] = await findOrphanedClusters(context);
    await bringUp();
    expect(await removeOrphanedCluster(context, remnant!)).toBe(false);
    expect(await phase()).toBe('up');
  });

  it("leaves a newer version's cluster", async () => {
    await bringUp();
    await writeFile(recordFile(), '{"format":2,"name":"test"}');
    expect(await findOrphanedClusters(context)).toEqual([]);
    expect(warnings).toEqual([expect.stringContaining("'test' is left alone: ")]);
  });
});

describe('the start of a temporary cluster', () => {
  const ended = { ...createProcessOwner(), startTime: '' };
  const { pidNamespace: _, hostname: __, ...ofEarlierRelease } = ended;
  const inContainer = { ...ended, pidNamespace: 'pid:[1]' };
  const clusterFolder = () => context.records.paths.cluster('test').folder;
  const leaveCluster = async (fields: Partial<ClusterRecord>) =>
    context.records.write({ ...(await bringUp()).record, ...fields });
  const listSurvivors = () => removeClustersOfKilledRuns(context, 'next').then(() => context.records.names());

  it.each([
    ['has ended', ended],
    ['ran before a reboot', { ...inContainer, boot: 'earlier' }],
  ])('removes a cluster whose owner %s', async (_title, owner) => {
    await leaveCluster({ owner });
    expect(await listSurvivors()).toEqual([]);
  });

  it.each<[string, Partial<ClusterRecord>]>([
    ['a cluster without an owner', {}],
    ['kept data', { owner: ended, phase: 'kept' }],
    ["a running owner's cluster", { owner: createProcessOwner() }],
    ["an earlier release's cluster", { owner: ofEarlierRelease }],
    ["another machine's cluster", { owner: { ...ended, boot: 'other', hostname: 'other' } }],
  ])('leaves %s', async (_title, fields) => {
    await leaveCluster(fields);
    expect(await listSurvivors()).toEqual(['test']);
  });

  it('only warns if a removal fails', async () => {
    await leaveCluster({ owner: ended });
    runtime.remove = () => Promise.reject(new Error('no engine'));
    expect(await listSurvivors()).toEqual(['test']);
    expect(warnings).toEqual([expect.stringContaining('was not removed: no engine')]);
  });

  const notLinux = skipped(process.platform === 'linux', 'owners in other containers', 'it needs Linux');

  describe.skipIf(notLinux)('with an owner in another container', () => {
    beforeEach(() => leaveCluster({ owner: inContainer }));

    it('leaves the cluster if the owner has no socket', async () => {
      expect(await listSurvivors()).toEqual(['test']);
    });

    it('leaves the cluster while the owner listens, as prune does', async ({ onTestFinished }) => {
      const finished = new AbortController();
      onTestFinished(() => finished.abort());
      openOwnerSocket(clusterFolder(), finished.signal);
      expect(await findOrphanedClusters(context)).toEqual([]);
      await pruneTemporaryClusters(context);
      expect(await listSurvivors()).toEqual(['test']);
    });

    it('removes the cluster after the owner was killed', async () => {
      const program = "net.createServer().listen('owner.sock', () => process.kill(process.pid, 'SIGKILL'))";
      spawnSync(process.execPath, ['-e', program], { cwd: clusterFolder() });
      expect(await listSurvivors()).toEqual([]);
    });
  });
});

it("keeps the data of an unfinished cluster whose volumes can't be listed", async () => {
  await failToBringUp(true);
  await mkdir(join(volume(), '../..'), { recursive: true });
  await symlink('data', join(volume(), '..'));
  expect(await findOrphanedClusters(context)).toEqual([]);
});

it('deletes nothing in a failed up if Docker fails to list earlier volumes', async () => {
  const error = new DevclusterError('unexpected', 'DOCKER_REFUSED', 'Docker refuses', { details: { status: 500 } });
  runtime = fakeDockerRuntime();
  runtime.clusters = () => Promise.reject(error);
  runtime.onStart = () => Promise.reject(error);
  const loaded = await loadConfig({ cwd: folder, env: {}, flags: { name: 'test', runtime: 'docker' } });
  await expect(up(context, { loaded, keepFailed: false, wait: false })).rejects.toThrow('Docker refuses');
  expect(runtime.calls).not.toContain('remove test');
});
