import { join } from 'node:path';
import { describe, expect, it, vi } from 'vitest';
import { DevclusterError } from '#support/errors';
import type { Journal } from '../../../../src/cluster/state/snapshot-journal.ts';
import { retryDuringTakeover } from '../../../../src/features/recovery/session.ts';
import { finishEarlierCommand, runUndoably } from '../../../../src/features/recovery/stopped-writers.ts';
import { assertFreeSpace } from '../../../../src/features/snapshots/internal/copying.ts';
import { restoreSnapshot } from '../../../../src/features/snapshots/restore.ts';
import { createApp, createEntry, createFakeCluster, type FakeAgent, volumeOf } from '../fake-data-cluster.ts';
import { writeSnapshotFile } from './snapshot-files.ts';

type Cluster = Awaited<ReturnType<typeof createFakeCluster>>;

const volumes = [volumeOf('/db')];
const interruption = new DevclusterError('interrupted', 'INTERRUPTED', 'Interrupted by SIGINT');
const swapRequest = 'POST volumes/swap';
const undoCommand = /trash restore \/db --id [0-9a-f]{6}/;
const killedRestore: Journal = {
  command: 'restore',
  apps: [{ id: '/db', instances: 0, stoppedVersion: 'v1' }],
  stagingNodes: ['node-1'],
  swap: {
    snapshot: 'saved',
    replacedAt: 5,
    volumes: [{ app: '/db', node: 'node-1', volume: volumes[0]! }],
    labels: {},
  },
};

async function restore({ session, context }: Cluster, ids = ['/db']) {
  const path = await writeSnapshotFile(join(context.cwd, 'seed.tar'), ids);
  return (await restoreSnapshot(session, { path, isTrusted: true })).restored;
}

describe('a restore of a snapshot', () => {
  it('unpacks before it swaps, and names the apps that it leaves out', async () => {
    const apps = [createApp('/db'), createApp('/new')];
    const cluster = await createFakeCluster(apps, { volumes: [...volumes, volumeOf('/new')] });
    const expected = { apps: [{ id: '/db' }], notDeployed: ['/gone'], notInSnapshot: ['/new'] };
    expect(await restore(cluster, ['/db', '/gone'])).toMatchObject(expected);
    expect(cluster.changes).toEqual(['PUT volumes/staged', swapRequest, 'DELETE volumes/staged']);
    expect(cluster.warnings.join('\n')).toMatch(/\/gone isn't deployed.*\n\/new isn't in the snapshot/);
    expect(cluster.session.journal.read()).toBeUndefined();
  });

  it.each<[string, string, object[], FakeAgent]>([
    ['no app is deployed', 'NOTHING_TO_RESTORE', [], {}],
    ['a node is lost', 'NODE_NOT_RUNNING', [createApp('/db')], { state: 'unreachable' }],
    [
      'an agent responds with 404',
      'NODE_NOT_RUNNING',
      [createApp('/db')],
      { state: 'unreachable', failureStatus: 404 },
    ],
    ['an agent is upstream', 'VOLUMES_NOT_COVERED', [createApp('/db')], { state: 'upstream' }],
    ['the volume is on another disk', 'VOLUMES_DIFFER', [createApp('/db', { type: 'mount' })], { volumes }],
    ['the disk is full', 'DISK_FULL', [createApp('/db')], { volumes, freeBytes: 1000 }],
  ])('changes nothing if %s', async (_, code, apps, agent) => {
    const cluster = await createFakeCluster(apps, agent);
    await expect(restore(cluster)).rejects.toMatchObject({ code });
    expect(cluster.changes).toEqual([]);
  });

  it('names the command that adds a missing entry of the catalog', async () => {
    const { hint } = await restore(await createFakeCluster([], {}), ['/catalog/postgres', '/db']).catch(
      (error) => error,
    );
    expect(hint).toMatch(/run:\n {2}devcluster catalog add postgres$/);
  });

  async function interruptAt(step: string) {
    const onChange = (request: string) => void (request === step && cluster.interrupt.abort(interruption));
    const cluster: Cluster = await createFakeCluster([createApp('/db')], { volumes, onChange });
    const message = await restore(cluster).catch((error: Error) => error.message);
    return { ...cluster, message };
  }

  it('only deletes what it has unpacked after Ctrl-C before the swap', async () => {
    const { changes, message, context } = await interruptAt('PUT volumes/staged');
    expect(changes).toEqual(['PUT volumes/staged', 'DELETE volumes/staged']);
    expect([message, ...context.interruptMessages]).toEqual([interruption.message]);
  });

  it('says that the data is restored, and how to undo that, after Ctrl-C in the swap', async () => {
    const { message } = await interruptAt(swapRequest);
    expect(message).toContain('The data is restored.');
    expect(message).toMatch(undoCommand);
  });

  it('leaves the same message for a later Ctrl-C', async () => {
    const { context } = await interruptAt('no step');
    expect([...context.interruptMessages]).toEqual([expect.stringMatching(undoCommand)]);
  });

  describe('that would push other data out of the trash', () => {
    async function setUp(volumeBytes = 1e11) {
      const entries = [createEntry('/other', { reason: 'replaced', removedAt: Date.now() - 600_000 })];
      const cluster = await createFakeCluster([createApp('/db')], { volumes, entries, volumeBytes });
      const confirm = vi.fn(async (_question: string, _evictions: readonly string[]) => {});
      cluster.session.options.confirm = confirm;
      return { ...cluster, confirm };
    }

    it('names that data, and changes nothing if the user declines', async () => {
      const cluster = await setUp();
      cluster.confirm.mockRejectedValue(interruption);
      await expect(restore(cluster)).rejects.toBe(interruption);
      expect(cluster.confirm.mock.calls).toEqual([[expect.any(String), [expect.stringContaining('data of /other')]]]);
      expect([cluster.changes, cluster.session.journal.read()]).toEqual([[], undefined]);
    });

    it('goes on if the user agrees', async () => {
      const cluster = await setUp();
      await restore(cluster);
      expect([cluster.confirm.mock.calls.length, cluster.changes]).toEqual([1, expect.arrayContaining([swapRequest])]);
    });

    it("doesn't ask if both fit after all", async () => {
      const cluster = await setUp(10);
      await restore(cluster);
      expect(cluster.confirm).not.toHaveBeenCalled();
    });

    it("doesn't ask in a temporary cluster", async () => {
      const cluster = await setUp();
      Object.assign(cluster.destination.cluster.record, { owner: { pid: process.pid } });
      await restore(cluster);
      expect(cluster.confirm).not.toHaveBeenCalled();
    });
  });

  it("warns if it evicts an earlier restore's data", async () => {
    const large = { reason: 'replaced', bytes: 4e9 } as const;
    const entries = [createEntry('/db', { ...large, removedAt: Date.now() - 600_000 })];
    const onChange = (request: string) => void (request === swapRequest && entries.push(createEntry('/db', large)));
    const cluster = await createFakeCluster([createApp('/db')], { volumes, entries, onChange });
    await restore(cluster);
    expect(cluster.warnings).toEqual([expect.stringMatching(/evicts .* \/db that an earlier restore replaced/)]);
  });

  it.each([
    [10, expect.any(String)],
    [0, undefined],
  ])(
    'only finishes the same restore after a kill, and offers former data of %i bytes if any',
    async (bytes, trashId) => {
      const entries = [createEntry('/db', { reason: 'replaced', removedAt: 5, bytes })];
      const cluster = await createFakeCluster([createApp('/db')], { volumes, entries });
      cluster.session.journal.write(killedRestore);
      expect((await restore(cluster)).apps).toEqual([{ id: '/db', trashId }]);
      expect(cluster.changes).toEqual([swapRequest, 'DELETE volumes/staged']);
    },
  );
});

describe('finishing a killed restore', () => {
  async function finish(app: object, agent: FakeAgent, journal = killedRestore) {
    const cluster = await createFakeCluster([app], agent);
    cluster.session.journal.write(journal);
    const result = await finishEarlierCommand(cluster.session).catch((error: Error) => error.message);
    return { ...cluster, result, journal: cluster.session.journal.read() };
  }

  it('says how to undo it', async () => {
    const { notes, journal } = await finish(createApp('/db'), { volumes });
    expect(notes.join('\n')).toMatch(undoCommand);
    expect(journal).toBeUndefined();
  });

  it('leaves the data of an app that somebody has changed since', async () => {
    const { changes } = await finish({ ...createApp('/db'), version: 'v2' }, { volumes });
    expect(changes).toEqual(['DELETE volumes/staged']);
  });

  it.each<FakeAgent>([{ state: 'unreachable' }, { volumes, onChange: () => 500 }])(
    'keeps the journal and the unpacked data if the swap fails (%#)',
    async (agent) => {
      const { result, journal, changes } = await finish(createApp('/db'), agent);
      expect(result).toMatch(/No data is lost.*finishes the restore/);
      expect(journal).toEqual(killedRestore);
      expect(changes).not.toContain('DELETE volumes/staged');
    },
  );

  it("remembers a node that can't delete its unpacked data", async () => {
    const unpacking: Journal = { command: 'restore', apps: [], stagingNodes: ['node-1'] };
    const { journal, warnings } = await finish(createApp('/db'), { state: 'unreachable' }, unpacking);
    expect([journal, warnings]).toEqual([unpacking, [expect.stringContaining('may be left on node-1')]]);
  });
});

it.each([
  ['save', 'Nothing was saved.'],
  ['restore', 'No data was changed.'],
] as const)('a %s that fails while apps are stopped says "%s"', async (command, outcome) => {
  const { session } = await createFakeCluster([createApp('/db')], { volumes });
  const running = runUndoably(session, { command, apps: killedRestore.apps }, () => Promise.reject(interruption));
  await expect(running).rejects.toThrow(outcome);
});

it.each([
  [1, 1000],
  [600, 30_000],
])('with a timeout of %i s, a takeover is awaited for %i ms', async (timeoutSeconds, expectedMs) => {
  const { session } = await createFakeCluster([]);
  const earliest = performance.now() + expectedMs;
  const deadline = await retryDuringTakeover({ ...session, options: { timeoutSeconds } }, async (end) => end);
  expect(deadline).toBeGreaterThanOrEqual(earliest);
  expect(deadline).toBeLessThanOrEqual(performance.now() + expectedMs);
});

it('a request is only repeated while Marathon is unreachable', async () => {
  const { session } = await createFakeCluster([]);
  const errors = [new DevclusterError('missing', 'SERVICE_UNREACHABLE', 'down'), new Error('rejected')];
  await expect(retryDuringTakeover(session, () => Promise.reject(errors.shift()))).rejects.toThrow('rejected');
});

it("data must leave some space for the cluster's services", () => {
  expect(() => assertFreeSpace(100, 100 + 2 ** 24, 'the disk')).not.toThrow();
  expect(() => assertFreeSpace(101, 100 + 2 ** 24, 'the disk')).toThrow(expect.objectContaining({ code: 'DISK_FULL' }));
});
