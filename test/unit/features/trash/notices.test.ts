import { describe, expect, it } from 'vitest';
import { deleteRemovals, readTrash, removalsIn } from '../../../../src/features/trash/content.ts';
import { findLosses, noteEarlierData } from '../../../../src/features/trash/notices.ts';
import { createApp, createEntry, createFakeCluster, type FakeAgent, volumeOf } from '../fake-data-cluster.ts';

const volumes = [volumeOf('/shop/db')];

describe('the data of a removed app', () => {
  it.each<[string, FakeAgent[], Parameters<typeof createApp>[1]]>([
    ['trash', [{ volumes }, { state: 'unreachable' }], {}],
    ['later', [{}, { state: 'unreachable' }], {}],
    ['noSidecar', [{ state: 'upstream' }], { hasRun: false }],
    ['disk', [{ volumes }], { type: 'mount' }],
  ])('has the outcome %s', async (outcome, agents, options) => {
    const { context, destination } = await createFakeCluster([createApp('/shop/db', options)], ...agents);
    expect(await findLosses(context, destination, ['/shop'])).toMatchObject([{ app: '/shop/db', outcome }]);
  });

  it('is deleted on a target', async () => {
    const { context, destination } = await createFakeCluster([createApp('/shop/db')]);
    const { cluster: _, ...target } = destination;
    expect(await findLosses(context, target, ['/shop/db'])).toMatchObject([{ outcome: 'target' }]);
  });

  it("isn't mentioned for an app that never ran, or for one outside of the removed group", async () => {
    const apps = [createApp('/shop/db', { hasRun: false }), createApp('/shopping/db')];
    const { context, destination } = await createFakeCluster(apps, {});
    expect(await findLosses(context, destination, ['/shop'])).toEqual([]);
  });
});

describe('deploying an app', () => {
  const restore = { startedAt: 1, instances: 1 };
  it.each([
    ['names its data in the trash', [], {}, [/starts empty.*trash restore \/shop\/db/]],
    ['says nothing of empty data', [], { bytes: 0 }, []],
    ['says nothing if the app exists', [createApp('/shop/db')], {}, []],
    ['warns of an unfinished restore', [createApp('/shop/db')], { restore }, [/restore of \/shop\/db is unfinished/]],
  ])('%s', async (_, apps, fields, expected) => {
    const cluster = await createFakeCluster(apps, { entries: [createEntry('/shop/db', fields)] });
    await noteEarlierData(cluster.context, cluster.destination, [{ apps: [createApp('/shop/db')], groups: [] }]);
    expect([...cluster.notes, ...cluster.warnings]).toEqual(expected.map((text) => expect.stringMatching(text)));
  });
});

describe('the trash', () => {
  async function open(agent: FakeAgent) {
    const { destination, context, changes } = await createFakeCluster([], agent);
    const source = destination;
    return { source, signal: context.signal, changes };
  }

  it("is read again until a removed app's volume has arrived", async () => {
    const agent: FakeAgent = { volumes };
    const { source, signal } = await open(agent);
    source.marathon.pods = async () => {
      Object.assign(agent, { volumes: [], entries: [createEntry('/shop/db')] });
      return [];
    };
    expect(await readTrash(source, '/shop', signal)).toMatchObject({
      isSettled: true,
      removals: [{ app: '/shop/db' }],
    });
  });

  it("doesn't wait for the volumes of another group, or without Marathon", async () => {
    const { source, signal } = await open({ volumes });
    expect(await readTrash(source, '/other', signal)).toMatchObject({ isSettled: true });
    source.marathon.pods = () => Promise.reject(new Error('down'));
    expect(await readTrash(source, '/shop', signal)).toMatchObject({ isSettled: true });
  });

  it('is emptied only within the named group', async () => {
    const entries = [createEntry('/shop/db', { id: 'inside' }), createEntry('/shopping/db', { id: 'outside' })];
    const { source, signal, changes } = await open({ entries });
    const trash = await readTrash(source, '/', signal);
    await deleteRemovals(trash, removalsIn(trash, '/shop'), signal);
    expect(changes).toEqual(['DELETE trash/inside']);
  });
});
