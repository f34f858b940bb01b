import { expect, it } from 'vitest';
import { createListing, createUnknownListing } from '../../../../src/cluster/data/listing.ts';
import { describeUncovered, takeInventory } from '../../../../src/features/recovery/inventory.ts';
import { addStrayVolumes } from '../../../../src/features/recovery/stray-volumes.ts';
import { buildAppInfo } from '../../../support/builders.ts';

const idOf = (instance: number, app = 'db') => `${app}#data#${String(instance).repeat(36)}`;

/** @param listed the instances that Marathon lists @param present the volumes on the cluster's only node */
function account(listed: number[], present: string[], removed: { node: string; volumes: string[] | undefined }[] = []) {
  const app = buildAppInfo({
    id: '/db',
    instances: 1,
    container: { volumes: [{ containerPath: 'data', mode: 'RW', persistent: { size: 5 } }] },
    tasks: listed.map((instance) => ({ localVolumes: [{ persistenceId: idOf(instance) }] })),
  });
  const volumes = present.map((id) => ({ id, isInUse: false, isOnRootDisk: true }));
  const nodes = [{ node: 'node-1', state: 'ready' as const, volumes }];
  const removedNodes = removed.map(({ node, volumes }) => ({
    node,
    ids: volumes ? createListing(volumes) : createUnknownListing('it is gone'),
  }));
  const { apps, uncovered } = addStrayVolumes(takeInventory([app], nodes), { workloads: [app], nodes, removedNodes });
  return { saved: apps.map(({ id }) => id), gaps: uncovered.map(describeUncovered) };
}

const onRemovedNode = "the volume 'data' of /db on node-2, which has left the cluster";

it('leaves out an app whose only volume is on a removed node', () => {
  expect(account([1], [], [{ node: 'node-2', volumes: [idOf(1)] }])).toEqual({ saved: [], gaps: [onRemovedNode] });
});

it("saves the app's other instances, and names a volume once", () => {
  expect(account([1], [idOf(1)], [{ node: 'node-2', volumes: [idOf(2), idOf(3)] }])).toEqual({
    saved: ['/db'],
    gaps: [onRemovedNode],
  });
});

it("names a removed node whose volumes aren't known, with those that Marathon misses", () => {
  const unknown = [{ node: 'node-2', volumes: undefined }];
  expect(account([1], [], unknown).gaps).toEqual([onRemovedNode]);
  expect(account([1], [idOf(1)], unknown).gaps).toEqual(['any data on node-2, which has left the cluster']);
});

it('names a volume that its app no longer lists', () => {
  expect(account([1], [idOf(1), idOf(2)]).gaps).toEqual(["a volume 'data' of /db that none of its instances has"]);
});

it('is silent about a volume that is being released, or that belongs to a removed app', () => {
  expect(account([1, 2], [idOf(1), idOf(3, 'removed')])).toEqual({ saved: ['/db'], gaps: [] });
});
