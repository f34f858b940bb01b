import { expect, it } from 'vitest';
import type { TrashEntry } from '#protocols/devcluster/trash';
import type { Workload } from '#protocols/marathon/workload';
import type { StoredVolume } from '../../../../../src/cluster/data/agents/types.ts';
import { createListing } from '../../../../../src/cluster/data/listing.ts';
import {
  assessCoverage,
  type Coverage,
  type MarathonState,
} from '../../../../../src/features/snapshots/internal/down/coverage.ts';
import { createEntry } from '../../fake-data-cluster.ts';

const idOf = (number: number, name = 'data') => `db#${name}#${`${number}`.repeat(36)}`;
const createVolume = (id: string, fields: object = {}) => ({ id, isOnRootDisk: true, isInUse: false, ...fields });

function assess(volumes: StoredVolume[], trash: TrashEntry[] = [], marathon?: MarathonState) {
  const node = { node: 'node-1', volumes: createListing(volumes), trash: createListing(trash) };
  return assessCoverage({ nodes: [node], removedNodes: [] }, marathon);
}

const listInstances = ({ apps }: Coverage) =>
  apps.flatMap(({ holders }) => holders.map(({ volumes }) => volumes.map(({ id }) => id)));

it.each<[string, StoredVolume[], TrashEntry[]]>([
  ["the volume 'data' of /db, which is on a path or mount disk", [createVolume(idOf(1), { isOnRootDisk: false })], []],
  ["the volume 'kafka-0' of a framework other than Marathon", [createVolume('kafka-0')], []],
  [
    'the trash with the data of /old',
    [],
    [createEntry('/old', { restore: { startedAt: 1, instances: 1, into: 'v' } })],
  ],
  ['the trash with the data of kafka-0', [], [createEntry('/old', { volume: 'kafka-0' })]],
])('names as a gap %s', (gap, volumes, trash) => {
  expect(assess(volumes, trash).problems).toEqual([`Snapshots can't cover ${gap}`]);
});

it('covers a removal that a restore has only marked', () => {
  const marked = createEntry('/old', { restore: { startedAt: 0, instances: 1 } });
  expect(assess([], [marked])).toMatchObject({ problems: [], removals: [{ app: '/old' }] });
});

it('ignores an empty volume that no snapshot could hold', () => {
  expect(assess([createVolume('kafka-0', { isEmpty: true })]).problems).toEqual([]);
});

it('fails for volumes whose instances only Marathon knows', () => {
  const volumes = [idOf(1, 'a'), idOf(2, 'b'), idOf(3, 'a'), idOf(4, 'b')].map((id) => createVolume(id));
  expect(assess(volumes).problems).toEqual([expect.stringContaining('which instances the volumes of /db')]);
});

it('has only the removals with data', () => {
  expect(assess([], [createEntry('/empty', { bytes: 0 }), createEntry('/old')]).removals).toMatchObject([
    { app: '/old' },
  ]);
});

it.each([[[[idOf(1)], [idOf(2)]]], [[[idOf(1, 'a'), idOf(2, 'b')]]]])(
  "tells instances by their volumes' names (%#)",
  (instances) => {
    const coverage = assess(instances.flat().map((id) => createVolume(id)));
    expect([listInstances(coverage), coverage.apps[0]?.running]).toEqual([instances, instances.length]);
  },
);

it('puts the instance that would run first, and then the one that ran last', () => {
  const uses = [1, 2, 0].map((usedAt) => ({ isActive: usedAt === 0, usedAt }));
  const coverage = assess(uses.map((use, i) => createVolume(idOf(i), { use })));
  expect([listInstances(coverage).flat(), coverage.apps[0]?.running]).toEqual([[idOf(2), idOf(1), idOf(0)], 1]);
});

it('believes Marathon rather than the journal of a node that has missed a removal or a scaling', () => {
  const volumes = [0, 1, 2].map((i) => createVolume(idOf(i), { use: { isActive: true, usedAt: 9 - i } }));
  const tasks = [1, 2].map((i) => ({ id: `task-${i}`, localVolumes: [{ persistenceId: idOf(i) }] }));
  const workloads = [{ id: '/db', instances: 1, tasks }] as unknown as Workload[];
  const coverage = assess(volumes, [], { workloads, stopTimes: { [idOf(1)]: 5 } });
  expect([listInstances(coverage).flat(), coverage.apps[0]?.running]).toEqual([[idOf(2), idOf(1), idOf(0)], 1]);
});
