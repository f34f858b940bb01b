import { describe, expect, it } from 'vitest';
import { megabyte } from '#protocols/devcluster/budgets';
import type { TrashEntry } from '#protocols/devcluster/trash';
import type { DevclusterError } from '#support/errors';
import { describeEvictions, type TrashChange } from '../../../../src/features/trash/evictions.ts';
import { removalsOf } from '../../../../src/features/trash/removals.ts';
import { restoreRemoval } from '../../../../src/features/trash/restore.ts';
import { createApp, createEntry, createFakeCluster, type FakeAgent, volumeOf } from '../fake-data-cluster.ts';

const volumes = [volumeOf('/db')];

async function failRestore(apps: object[], ...agents: FakeAgent[]) {
  const cluster = await createFakeCluster(apps, ...agents);
  const request = { app: '/db', id: undefined, target: '/db' };
  const error = await restoreRemoval(cluster.context, cluster.destination, request, { timeoutSeconds: 5 }).then(
    () => expect.fail('The restore has succeeded'),
    (thrown: DevclusterError) => thrown,
  );
  return { ...cluster, error };
}

describe('a restore from the trash', () => {
  const entries = [createEntry('/db')];
  const incomplete = [createEntry('/db', { volumes: 2 })];

  it.each<[string, string, object[], FakeAgent[]]>([
    [
      'a missing volume may be on a lost node',
      'NODE_NOT_RUNNING',
      [],
      [{ entries: incomplete }, { state: 'unreachable' }],
    ],
    [
      "the app's volume may be on a lost node",
      'NODE_NOT_RUNNING',
      [createApp('/db')],
      [{ entries }, { state: 'unreachable' }],
    ],
    [
      "the app's volume is on a node without a trash",
      'NO_TRASH',
      [createApp('/db')],
      [{ entries }, { state: 'upstream' }],
    ],
    ['the definition is unknown', 'NO_DEFINITION', [], [{ entries }]],
  ])('changes nothing if %s', async (_, code, apps, agents) => {
    const { error, changes } = await failRestore(apps, ...agents);
    expect([error.code, changes]).toEqual([code, []]);
  });

  it('protects the data that its hint promises if the app has other volumes now', async () => {
    const { error, changes } = await failRestore([createApp('/db', { name: 'other' })], { entries });
    expect([error.code, changes]).toEqual(['VOLUMES_DIFFER', [`PUT trash/${entries[0]!.id}`]]);
  });

  it('changes nothing without consent if it would push other data out of the trash', async () => {
    const earlier = createEntry('/other', { reason: 'replaced', removedAt: Date.now() - 600_000 });
    const agent = { volumes, entries: [...entries, earlier], volumeBytes: 1e11 };
    const { error, changes } = await failRestore([createApp('/db')], agent);
    expect([error.code, changes]).toEqual(['NEEDS_CONSENT', []]);
  });

  it("warns of an earlier restore's data that it evicts, even if the app doesn't start afterwards", async () => {
    const large = { reason: 'replaced', bytes: 4e9 } as const;
    const moved = createEntry('/db', { restore: { startedAt: 1, instances: 1, into: volumes[0] } });
    const earlier = createEntry('/db', { ...large, removedAt: Date.now() - 600_000 });
    const onChange = () => {
      agent.entries = [moved, earlier, createEntry('/db', { ...large, id: 'new' })];
      return 200;
    };
    const agent: FakeAgent = { volumes, entries: [moved, earlier], onChange };
    const { warnings } = await failRestore([createApp('/db')], agent);
    expect(warnings).toEqual([expect.stringMatching(/evicts .* \/db that an earlier restore replaced/)]);
  });

  it('keeps the journal after a failed swap, and names the command that finishes it', async () => {
    const onChange = (request: string) => (request.endsWith('swap') ? 500 : 200);
    const { error, session, warnings } = await failRestore([createApp('/db')], {
      entries: incomplete,
      volumes,
      onChange,
    });
    expect(error.message).toMatch(/No data is lost.*start` finishes the restore/);
    expect(warnings).toEqual([expect.stringContaining("1 of the volumes of /db aren't in the trash")]);
    expect(session.journal.read()?.swap?.volumes).toMatchObject([{ entry: incomplete[0]!.id }]);
  });

  it('lets eviction go on after a failed copy to another node, and names the command to repeat', async () => {
    const onChange = (request: string) => (request.endsWith('pause') ? 200 : 500);
    const { error, changes, session } = await failRestore([createApp('/db')], { entries }, { volumes, onChange });
    expect(error.message).toMatch(/still in the trash.*trash restore \/db --id/);
    expect([changes.at(-1), session.journal.read()]).toEqual(['DELETE trash/pause', undefined]);
  });
});

describe('the warning of an eviction', () => {
  const now = 3_600_000;
  const replaced = (minute: number, bytes = megabyte) =>
    createEntry('/db', { reason: 'replaced', removedAt: minute * 60_000, bytes });
  const onNode = (...entries: TrashEntry[]): TrashChange['after'] => [{ node: 'node-1', state: 'ready', entries }];
  const warn = (change: TrashChange, trash = 1) => describeEvictions(change, { trash, trashDays: 7 }, now);
  const [earlier, newer] = [replaced(10), replaced(60)];
  const [before, after] = [onNode(earlier), onNode(earlier, newer)];
  const removal = removalsOf([{ ...earlier, node: 'node-1' }])[0]!;

  it("names an earlier restore's data, also if the agent has deleted it already", () => {
    const expected = [expect.stringContaining(`data of /db that an earlier restore replaced (id ${removal.id}`)];
    expect([warn({ before, after }), warn({ before, after: onNode(newer) })]).toEqual([expected, expected]);
  });

  it('is left out if the data stays', () => {
    expect(warn({ before, after }, 2)).toEqual([]);
    expect(warn({ before, after: onNode(earlier, replaced(60, 0)) })).toEqual([]);
    expect(warn({ before, after: [{ node: 'node-1', state: 'unreachable', entries: [] }] })).toEqual([]);
  });

  it('is left out for the restored data, and for data that was due anyway', () => {
    expect(warn({ before, after, restored: removal })).toEqual([]);
    expect(warn({ before: after, after })).toEqual([]);
  });
});
