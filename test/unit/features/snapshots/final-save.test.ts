// What the save before a removal does with a running node, if a step is slow, fails or is interrupted.
import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { beforeEach, expect, it, vi } from 'vitest';
import { withResolvers } from '#support/async/promises';
import { DevclusterError } from '#support/errors';
import type { PlannedRecord } from '../../../../src/cluster/state/record.ts';
import { decideDown } from '../../../../src/features/down/decide.ts';
import type { DownCall } from '../../../../src/features/down/types.ts';
import { saveFinalSnapshots } from '../../../../src/features/snapshots/final-save.ts';
import { openExpiringStore, openSnapshotStore } from '../../../../src/features/snapshots/store.ts';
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
import { inScript, inTerminal } from '../down-calls.ts';

interface Purpose {
  name: string;
  call: DownCall;
  isShared?: boolean;
}

const scripted: Purpose = { name: 'a script', call: inScript };
const undo: Purpose = { name: 'a terminal', call: inTerminal };
const otherCheckout: Purpose = { name: 'another checkout', call: inScript, isShared: true };

const toInterruption = (signal: string) =>
  new DevclusterError('interrupted', 'INTERRUPTED', `Interrupted by ${signal}`, { details: { signal } });

beforeEach(() => stubFreeSpace(100));

async function setUp(edit?: (record: PlannedRecord) => void, responses?: Responses) {
  const setup = await createClusterOnDisk(edit, responses);
  const { context, cluster } = setup;
  const { runtime } = cluster;
  runtime.units.set('node-1', 'running');
  holdTime();
  const stores = [openSnapshotStore, openExpiringStore].map((open) => open(context.env, 'test'));
  const { openAgentFolder } = runtime;
  const onTasksStop = vi.fn(async () => {});
  const readJournal = () => readFile(join(setup.folder.path, 'meta/journal'), 'utf8');
  Object.assign(runtime, { taskStopper: { readJournal, stopTasks: onTasksStop } });
  return {
    ...setup,
    runtime,
    onTasksStop,
    /** Saves the cluster, and tells what `down` would make of the outcome. */
    async save({ call, isShared = false }: Purpose) {
      const found = { cluster: 'test', isShared };
      const save = await saveFinalSnapshots(context, cluster, decideDown(call, found).snapshot!);
      const { reasonToKeep: reason, messages } = decideDown(call, { ...found, save });
      if (reason) save.discard();
      const withoutSnapshot = messages.length > 0 ? 'abandoned' : 'unneeded';
      const kind = save.hasSnapshot ? 'saved' : withoutSnapshot;
      return reason ? { kind: 'kept', reason } : { kind, warnings: messages.map(({ text }) => text) };
    },
    listRows: () => stores.flatMap(listSavedRows),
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
  { purpose: scripted, state: 'running' },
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
  expect(await save(otherCheckout)).toMatchObject({ kind: 'kept' });
  expect(await save(scripted)).toMatchObject({
    kind: 'saved',
    warnings: [expect.stringContaining('interrupted restore')],
  });
});

it.each([
  ['process', 'up', 'saved'],
  ['process', 'stopped', 'unneeded'],
  ['docker', 'stopped', 'saved'],
  ['docker', 'kept', 'kept'],
])('for another checkout, an empty volume of a %s cluster that is %s is %s', async (runtime, phase, kind) => {
  const { folder, save } = await setUp((record) => Object.assign(record, { runtime, phase }));
  folder.addVolume('/new', { isEmpty: true });
  expect((await save(otherCheckout)).kind).toBe(kind);
});

it('stops nothing for a cluster without data', async () => {
  const { folder, runtime, save } = await setUp();
  folder.addVolume('/new', { isEmpty: true });
  expect([await save(scripted), runtime.calls]).toEqual([{ kind: 'unneeded', warnings: [] }, []]);
});

it.each([
  { purpose: otherCheckout, state: 'running', kind: 'kept' },
  { purpose: otherCheckout, state: 'stopped', kind: 'kept' },
  { purpose: undo, state: 'running', kind: 'kept' },
  { purpose: undo, state: 'stopped', kind: 'kept' },
  { purpose: scripted, state: 'running', kind: 'saved' },
  { purpose: scripted, state: 'stopped', kind: 'saved' },
] as const)(
  'with an unreadable volume on a $state node, the rest for $purpose.name is $kind',
  async ({ purpose, state, kind }) => {
    const { folder, runtime, save, listRows, changeDisk } = await setUp();
    runtime.units.set('node-1', state);
    for (const app of ['/bad', '/good']) folder.addVolume(app);
    folder.addRemoval('/old');
    changeDisk(beforePacking('bad#', () => Promise.reject(new Error('Cannot open'))));
    const reason = 'Reading the data of /bad on node-1 failed: Cannot open';
    expect([await save(purpose), listRows()]).toEqual(
      kind === 'kept'
        ? [{ kind, reason }, []]
        : [{ kind, warnings: [`The snapshot of 'test' lacks the volumes of /bad. ${reason}.`] }, ['/good', '/old']],
    );
  },
);

it('keeps what no snapshot can hold for another checkout, and in a terminal if nothing else is saved', async () => {
  const { folder, save } = await setUp();
  folder.addRemoval('/old', { restore: { startedAt: 1, instances: 1 } });
  const decide = async () => [(await save(otherCheckout)).kind, (await save(undo)).kind];
  expect(await decide()).toEqual(['kept', 'kept']);
  folder.addVolume('/db');
  expect(await decide()).toEqual(['kept', 'saved']);
});

it('fails to save what local nodes have left in the folder of a cluster in Docker', async () => {
  const { locateFolder, save } = await setUp((record) => Object.assign(record, { runtime: 'docker' }));
  createAgentFolder(locateFolder('node-9')).addVolume('/db');
  expect(await save(undo)).toEqual({ kind: 'kept', reason: expect.stringContaining('node-9 ran as a local process') });
});

it('keeps the volumes of upstream agents in place for another checkout', async () => {
  const { folder, save } = await setUp(useUpstreamAgents);
  folder.addVolume('/db');
  expect(await save(otherCheckout)).toEqual({
    kind: 'kept',
    reason: 'Upstream agents keep their volumes in place instead',
  });
});

it('removes its snapshots and starts the node again after Ctrl-C', async () => {
  const { folder, runtime, save, changeDisk, interrupt, paths } = await setUp();
  folder.addVolume('/db');
  folder.addRemoval('/old');
  changeDisk(beforePacking('trash', () => interrupt.abort(toInterruption('SIGINT'))));
  await expect(save(scripted)).rejects.toThrow('Interrupted');
  expect([existsSync(paths.expiringSnapshotsDir), runtime.calls.slice(-2)]).toEqual([
    false,
    ['stop node-1', 'start node-1'],
  ]);
});

it.each([
  { size: 50, free: 50.1, kind: 'saved' },
  { size: undefined, free: 0.1, kind: 'saved' },
  { size: 5, free: 4.9, kind: 'abandoned' },
])("a script's snapshot of $size GB with $free GB free is $kind", async ({ size, free, kind }) => {
  const { folder, save, changeDisk, listRows } = await setUp();
  folder.addVolume('/db');
  stubFreeSpace(free);
  changeDisk(() => ({ measureFolder: async () => size && size * 2 ** 30 }));
  expect([(await save(scripted)).kind, listRows()]).toEqual([kind, kind === 'saved' ? ['/db'] : []]);
});

it("gives a script's tasks and copy all the time that they take", async () => {
  const { folder, runtime, save, listRows, onTasksStop, changeDisk } = await setUp();
  folder.addVolume('/db', { isInUse: true });
  const [tasksEnded, diskRead] = [withResolvers<void>(), withResolvers<void>()];
  onTasksStop.mockReturnValue(tasksEnded.promise);
  const readSlowly = vi.fn(() => diskRead.promise);
  changeDisk(beforePacking('db#', readSlowly));
  const saving = save(scripted);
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
  const ended = withResolvers<void>();
  onTasksStop.mockReturnValue(ended.promise);
  const saving = save(scripted).catch((error: Error) => error.message);
  await untilTrue(() => onTasksStop.mock.calls.length);
  interrupt.abort(toInterruption('SIGINT'));
  await vi.advanceTimersByTimeAsync(60_000);
  await vi.dynamicImportSettled();
  expect(runtime.calls.join()).not.toMatch(/kill|start/);
  ended.resolve();
  expect([await saving, runtime.calls.at(-1)]).toEqual(['Interrupted by SIGINT', 'start node-1']);
});

it.each(['SIGTERM', 'SIGHUP'])('kills a node that is still stopping after %s, and keeps the data', async (signal) => {
  const { folder, runtime, save, onTasksStop, interrupt, listRows } = await setUp();
  folder.addVolume('/db', { isInUse: true });
  const killed = withResolvers<void>();
  onTasksStop.mockReturnValue(killed.promise);
  runtime.kill = async () => killed.resolve();
  const saving = save(scripted);
  await untilTrue(() => onTasksStop.mock.calls.length);
  interrupt.abort(toInterruption(signal));
  expect([(await saving).kind, listRows()]).toEqual(['kept', []]);
  expect(runtime.calls.join()).not.toContain('start');
});

it("doesn't wait after SIGTERM for a step that the kill hasn't ended", async () => {
  const { folder, runtime, save, onTasksStop, interrupt } = await setUp();
  folder.addVolume('/db', { isInUse: true });
  onTasksStop.mockReturnValue(new Promise(() => {}));
  const saving = save(scripted);
  await untilTrue(() => onTasksStop.mock.calls.length);
  interrupt.abort(toInterruption('SIGTERM'));
  await untilTrue(() => runtime.calls.includes('kill node-1'));
  await vi.advanceTimersByTimeAsync(1000);
  expect((await saving).kind).toBe('kept');
});

it.each([
  { purpose: scripted, kind: 'saved' },
  { purpose: undo, kind: 'kept' },
])(
  "has the data for $purpose.name $kind if Marathon can't stop an upstream agent's apps",
  async ({ purpose, kind }) => {
    // Marathon lists its apps only once.
    const listApps = vi.fn().mockReturnValueOnce({ apps: [] });
    const { folder, save, listRows } = await setUp(useUpstreamAgents, { '/v2/apps': listApps });
    folder.addVolume('/db');
    expect([(await save(purpose)).kind, listRows()]).toEqual([kind, kind === 'saved' ? ['/db'] : []]);
  },
);

it.each([
  { title: 'embedded agents, which give every task its time', edit: undefined, hasJournal: false },
  {
    title: 'upstream agents with an unfinished restore, whose journal must stay',
    edit: useUpstreamAgents,
    hasJournal: true,
  },
])("doesn't have Marathon stop the apps of $title", async ({ edit, hasJournal }) => {
  // Marathon lists its apps only once, so an attempt to stop them would fail with a warning.
  const listApps = vi.fn().mockReturnValueOnce({ apps: [] });
  const { folder, save, paths } = await setUp(edit, { '/v2/apps': listApps });
  folder.addVolume('/db');
  if (hasJournal) writeFile(paths.cluster('test').snapshotJournal, JSON.stringify({ command: 'restore', apps: [] }));
  expect(await save(scripted)).toEqual({ kind: 'saved', warnings: [] });
});

it('drops a finished part of the copy after SIGTERM', async () => {
  const { folder, save, changeDisk, interrupt, paths } = await setUp();
  folder.addVolume('/db');
  folder.addRemoval('/old');
  changeDisk(beforePacking('trash', () => interrupt.abort(toInterruption('SIGTERM'))));
  expect([(await save(scripted)).kind, existsSync(paths.expiringSnapshotsDir)]).toEqual(['kept', false]);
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
  expect([(await save(scripted)).kind, onTasksStop.mock.calls.length > 0]).toEqual(['saved', isStopped]);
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
  expect(await save(undo)).toEqual({ kind: 'saved', warnings: [] });
  expect(listRows()).toEqual(['/db']);
});

it('keeps the data of a node whose agent responds with 404, if its disk fails too', async () => {
  const { runtime, save } = await setUp(moveToDocker);
  runtime.openAgentFolder = () => Promise.reject(new Error('no engine'));
  expect(await save(undo)).toMatchObject({ kind: 'kept' });
});
