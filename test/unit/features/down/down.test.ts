// What the save before a removal does with a running node, if a step is slow, fails or is interrupted.
import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { beforeEach, expect, it, vi } from 'vitest';
import { DevclusterError, messageOf } from '#support/errors';
import { createClusterContext } from '../../../../src/cluster/context.ts';
import type { PlannedRecord } from '../../../../src/cluster/state/record.ts';
import { runDown } from '../../../../src/features/down/down.ts';
import { openSnapshotStore } from '../../../../src/features/snapshots/store.ts';
import type { AgentFolder } from '../../../../src/runtime/types.ts';
import { holdTime, untilTrue } from '../../../support/fake-time.ts';
import { useDockerRuntime } from '../../cli/recorded-cluster.ts';
import type { Responses } from '../../cli/stubbed-cluster.ts';
import {
  createAgentFolder,
  createClusterOnDisk,
  listSavedRows,
  stubFreeSpace,
  useUpstreamAgents,
  writeFile,
} from '../../cluster/data/cluster-on-disk.ts';
import { fakeDockerRuntime } from '../../cluster/fakes.ts';

const otherCheckout = { isShared: true };

const toInterruption = (signal: string) =>
  new DevclusterError('interrupted', 'INTERRUPTED', `Interrupted by ${signal}`, { details: { signal } });

beforeEach(() => stubFreeSpace(100));

async function setUp(edit?: (record: PlannedRecord) => void, responses?: Responses) {
  const setup = await createClusterOnDisk(edit, responses);
  const { context, cluster } = setup;
  const { runtime } = cluster;
  runtime.units.set('node-1', 'running');
  holdTime();
  const withDocker = () => ({ ...runtime, docker: fakeDockerRuntime().docker });
  const clusters = {
    ...createClusterContext(context),
    runtime: async (kind: string) => (kind === 'docker' ? withDocker() : runtime),
  };
  const store = openSnapshotStore(context.env, 'test');
  const { openAgentFolder } = runtime;
  const onTasksStop = vi.fn(async () => {});
  const readJournal = () => readFile(join(setup.folder.path, 'meta/journal'), 'utf8');
  Object.assign(runtime, { taskStopper: { readJournal, stopTasks: onTasksStop } });
  return {
    ...setup,
    runtime,
    onTasksStop,
    store,
    /** Runs `down`, and tells what has become of the data. */
    async save({ isShared = false } = {}) {
      await clusters.records.write(cluster.record);
      const request = { name: 'test', keepsData: false, isConfirmed: false, isShared, isNamed: false, wait: false };
      const { failure, isDataKept, saved } = await runDown(context, clusters, {
        ...request,
        describeWayBack: () => '',
      });
      if (failure) return { kind: 'failed', reason: messageOf(failure.cause) };
      if (isDataKept) return { kind: 'kept' };
      return { kind: saved ? 'saved' : 'unneeded' };
    },
    listRows: () => listSavedRows(store),
    changeDisk(change: (folder: AgentFolder) => Partial<AgentFolder>) {
      runtime.openAgentFolder = (...given) =>
        openAgentFolder(...given).then((folder) => ({ ...folder, ...change(folder) }));
    },
  };
}

/** Makes packing a path with this text run `action` first. */
const beforePacking = (text: string, action: () => unknown) => (folder: AgentFolder) => ({
  async *packFolder(path: string) {
    if (path.includes(text)) await action();
    yield* folder.packFolder(path);
  },
});

it.each([
  { purpose: {}, state: 'running' },
  { purpose: otherCheckout, state: 'paused' },
] as const)(
  'saves what a task of a $state node writes only as it stops, and starts nothing',
  async ({ purpose, state }) => {
    const { folder, runtime, save, listRows, onTasksStop } = await setUp();
    runtime.units.set('node-1', state);
    const volume = folder.addVolume('/redis', { isEmpty: true, isInUse: true });
    onTasksStop.mockImplementation(async () => writeFile(join(volume, 'rows'), 'rows of /redis'));
    await save(purpose);
    expect(listRows()).toEqual(['/redis']);
    expect(runtime.calls.join()).not.toContain('start');
  },
);

it("doesn't pass off the volumes of an unfinished restore as complete", async () => {
  const { folder, save, paths } = await setUp((record) => Object.assign(record, { phase: 'stopped' }));
  folder.addVolume('/db');
  writeFile(paths.cluster('test').snapshotJournal, JSON.stringify({ command: 'restore', apps: [], swap: {} }));
  expect(await save()).toEqual({ kind: 'failed', reason: expect.stringContaining('interrupted restore') });
});

it('stops nothing for a cluster without data, even for another checkout', async () => {
  const { folder, runtime, save } = await setUp();
  folder.addVolume('/new', { isEmpty: true });
  expect(await save(otherCheckout)).toEqual({ kind: 'unneeded' });
  expect(runtime.calls.join()).not.toContain('stop');
});

it.each(['running', 'stopped'] as const)('saves nothing if the trash of a %s node is unreadable', async (state) => {
  const { folder, runtime, save, listRows, changeDisk } = await setUp();
  runtime.units.set('node-1', state);
  folder.addVolume('/good');
  folder.addRemoval('/old');
  changeDisk(beforePacking('trash', () => Promise.reject(new Error('Cannot open'))));
  const reason = 'Reading the data of /old on node-1 failed: Cannot open';
  expect([await save(), listRows()]).toEqual([{ kind: 'failed', reason }, []]);
});

it.each([
  { localVolumes: [], kind: 'unneeded' },
  { localVolumes: [{ persistenceId: 'db#data#1' }], kind: 'failed' },
])("with an upstream agent's own work_dir and the volumes $localVolumes, a save is $kind", async (row) => {
  const tasks = [{ id: 'db.1', state: 'TASK_RUNNING', localVolumes: row.localVolumes }];
  const moveAgent = (record: PlannedRecord) => {
    useUpstreamAgents(record);
    record.plan.nodes[0]!.agentDir = '/var/lib/own';
  };
  const { runtime, save } = await setUp(moveAgent, { '/v2/apps': { apps: [{ id: '/db', tasks }] } });
  runtime.openAgentFolder = () => Promise.reject(new Error('its work_dir lies elsewhere'));
  expect((await save()).kind).toBe(row.kind);
});

it('fails to save what local nodes have left in the folder of a cluster in Docker', async () => {
  const { locateFolder, save } = await setUp((record) => Object.assign(record, { runtime: 'docker' }));
  createAgentFolder(locateFolder('node-9')).addVolume('/db');
  expect(await save()).toEqual({ kind: 'failed', reason: expect.stringContaining('node-9 ran as a local process') });
});

it.each([
  ['the volumes of upstream agents', useUpstreamAgents],
  ['kept data', (record: PlannedRecord) => void Object.assign(record, { phase: 'kept' })],
])('leaves %s in place for another checkout', async (_title, edit) => {
  const { folder, save } = await setUp(edit);
  const volume = folder.addVolume('/db');
  expect([await save(otherCheckout), existsSync(volume)]).toEqual([{ kind: 'kept' }, true]);
});

it('removes its snapshots and starts the node again after Ctrl-C', async () => {
  const { folder, runtime, save, changeDisk, interrupt, store } = await setUp();
  folder.addVolume('/db');
  folder.addRemoval('/old');
  changeDisk(beforePacking('trash', () => interrupt.abort(toInterruption('SIGINT'))));
  await expect(save()).rejects.toThrow('Interrupted');
  expect([existsSync(store.folder), runtime.calls.slice(-2)]).toEqual([false, ['stop node-1', 'start node-1']]);
});

it.each([
  { size: 50, free: 50.1, kind: 'saved' },
  { size: undefined, free: 0.1, kind: 'saved' },
  { size: 5, free: 4.9, kind: 'failed' },
])('a snapshot of $size GB with $free GB free is $kind', async ({ size, free, kind }) => {
  const { folder, save, changeDisk, listRows } = await setUp();
  folder.addVolume('/db');
  stubFreeSpace(free);
  changeDisk(() => ({ measureFolder: async () => size && size * 2 ** 30 }));
  expect([(await save()).kind, listRows()]).toEqual([kind, kind === 'saved' ? ['/db'] : []]);
});

it('gives the tasks and the copy all the time that they take', async () => {
  const { folder, runtime, save, listRows, onTasksStop, changeDisk } = await setUp();
  folder.addVolume('/db', { isInUse: true });
  const [tasksEnded, diskRead] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  onTasksStop.mockReturnValue(tasksEnded.promise);
  const readSlowly = vi.fn(() => diskRead.promise);
  changeDisk(beforePacking('db#', readSlowly));
  const saving = save();
  for (const [step, end] of [
    [onTasksStop, tasksEnded],
    [readSlowly, diskRead],
  ] as const) {
    await untilTrue(() => step.mock.calls.length);
    await vi.advanceTimersByTimeAsync(3_600_000);
    end.resolve();
  }
  expect([(await saving).kind, listRows()]).toEqual(['saved', ['/db']]);
  expect(runtime.calls.join()).not.toContain('kill');
});

it('gives tasks their whole time after Ctrl-C, since the cluster stays', async () => {
  const { folder, runtime, save, onTasksStop, interrupt } = await setUp();
  folder.addVolume('/db', { isInUse: true });
  const ended = Promise.withResolvers<void>();
  onTasksStop.mockReturnValue(ended.promise);
  const saving = save().catch((error: Error) => error.message);
  await untilTrue(() => onTasksStop.mock.calls.length);
  interrupt.abort(toInterruption('SIGINT'));
  await vi.advanceTimersByTimeAsync(60_000);
  await vi.dynamicImportSettled();
  expect(runtime.calls.join()).not.toMatch(/kill|start/);
  ended.resolve();
  expect([await saving, runtime.calls.at(-1)]).toEqual(['Interrupted by SIGINT\nNothing was removed.', 'start node-1']);
});

it.each(['SIGTERM', 'SIGHUP'])('kills a node that is still stopping after %s, and keeps the data', async (signal) => {
  const { folder, runtime, save, onTasksStop, interrupt, listRows } = await setUp();
  const volume = folder.addVolume('/db', { isInUse: true });
  onTasksStop.mockReturnValueOnce(new Promise(() => {}));
  const saving = save();
  await untilTrue(() => onTasksStop.mock.calls.length);
  interrupt.abort(toInterruption(signal));
  await vi.advanceTimersByTimeAsync(1000);
  expect([(await saving).kind, listRows(), existsSync(volume)]).toEqual(['failed', [], true]);
  expect(runtime.calls).toContain('kill node-1');
  expect(runtime.calls.join()).not.toContain('start');
});

it("fails if Marathon can't stop an upstream agent's apps", async () => {
  // Marathon lists its apps only once.
  const listApps = vi.fn().mockReturnValueOnce({ apps: [] });
  const { folder, save, listRows } = await setUp(useUpstreamAgents, { '/v2/apps': listApps });
  folder.addVolume('/db');
  expect([(await save()).kind, listRows()]).toEqual(['failed', []]);
});

it.each([
  { title: 'embedded agents, which give every task its time', edit: undefined, hasJournal: false },
  {
    title: 'upstream agents with an unfinished restore, whose journal must stay',
    edit: useUpstreamAgents,
    hasJournal: true,
  },
])("doesn't have Marathon stop the apps of $title", async ({ edit, hasJournal }) => {
  // Marathon lists its apps only once, so an attempt to stop them would fail.
  const listApps = vi.fn().mockReturnValueOnce({ apps: [] });
  const { folder, save, paths } = await setUp(edit, { '/v2/apps': listApps });
  folder.addVolume('/db');
  const journal = { command: 'restore', apps: [{ id: '/db', instances: 1 }] };
  if (hasJournal) writeFile(paths.cluster('test').snapshotJournal, JSON.stringify(journal));
  expect(await save()).toEqual({ kind: 'saved' });
});

it('drops a finished part of the copy after SIGTERM', async () => {
  const { folder, save, changeDisk, interrupt, store } = await setUp();
  folder.addVolume('/db');
  folder.addRemoval('/old');
  changeDisk(beforePacking('trash', () => interrupt.abort(toInterruption('SIGTERM'))));
  expect([(await save()).kind, existsSync(store.folder)]).toEqual(['failed', false]);
});

it.each([
  { cause: 'crashed', isStopped: true },
  { cause: 'killed', isStopped: false },
])('stops the tasks of a node whose host has $cause before the copy: $isStopped', async ({ cause, isStopped }) => {
  const { folder, runtime, save, onTasksStop } = await setUp();
  folder.addVolume('/db', { isInUse: true });
  runtime.units.set('node-1', 'failed');
  const failures = [
    { unit: 'node-1', cause },
    { unit: 'node-2', cause: 'killed' },
  ];
  Object.assign(runtime, { inspectFailures: async () => failures });
  expect([(await save()).kind, onTasksStop.mock.calls.length > 0]).toEqual(['saved', isStopped]);
});

/** In Docker, a running agent is asked first. The stubbed one responds with 404. */
function moveToDocker(record: PlannedRecord): void {
  useDockerRuntime(record);
  const node = record.plan.nodes[0]!;
  node.agentDir = node.agentDir.replace('/nodes/', '/docker-volumes/');
}

it("saves the disk of a node whose agent responds with 404, and doesn't take it for empty", async () => {
  const { folder, save, listRows } = await setUp(moveToDocker);
  folder.addVolume('/db');
  expect(await save()).toEqual({ kind: 'saved' });
  expect(listRows()).toEqual(['/db']);
});

it('keeps the data of a node whose agent responds with 404, if its disk fails too', async () => {
  const { runtime, save } = await setUp(moveToDocker);
  runtime.openAgentFolder = () => Promise.reject(new Error('no engine'));
  expect(await save()).toMatchObject({ kind: 'failed' });
});
