import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { trashPath } from '#protocols/devcluster/trash';
import { volumesPath } from '#protocols/devcluster/volumes';
import { findVolumeOwner } from '#protocols/marathon/persistence-id';
import { readClusterData } from '../../../../src/cluster/data/inventory.ts';
import { createListing, listFound } from '../../../../src/cluster/data/listing.ts';
import {
  type ClusterData,
  hasDataOutsideNodes,
  mayGetFiles,
  mayHaveTrash,
  mayHaveVolumes,
} from '../../../../src/cluster/data/stored-data.ts';
import { describeMovedAgentFolder } from '../../../../src/cluster/up/moved-agent-folder.ts';
import { upgradeClusterRecord } from '../../../../src/compatibility/cluster-record.ts';
import { makePlan } from '../../../../src/topology/plan.ts';
import { useDockerRuntime } from '../../cli/recorded-cluster.ts';
import { volumeOf } from '../../features/fake-data-cluster.ts';
import { createAgentFolder, createClusterOnDisk, useUpstreamAgents, writeFile } from './cluster-on-disk.ts';

type Setup = Awaited<ReturnType<typeof createClusterOnDisk>>;

const read = ({ cluster, paths, context }: Setup) => readClusterData(cluster, { paths, signal: context.signal });

const mayHaveData = (data: ClusterData) =>
  mayHaveVolumes(data.nodes, mayGetFiles) || mayHaveTrash(data.nodes) || hasDataOutsideNodes(data);

async function listVolumeOwners(setup: Setup): Promise<string> {
  const volumes = (await read(setup)).nodes.flatMap((node) => listFound(node.volumes));
  return volumes
    .map(({ id }) => findVolumeOwner(id))
    .sort()
    .join(', ');
}

describe.each<[string, (folder: string) => void]>([
  ['unreadable volumes', (folder) => writeFile(join(folder, 'volumes/roles/data'), '')],
  ['an unreadable trash', (folder) => writeFile(join(folder, 'trash'), '')],
  [
    'a damaged entry in its trash',
    (folder) => {
      for (const file of ['entry.json', 'data/rows']) writeFile(join(folder, 'trash/a', file), '{');
    },
  ],
])('a node with %s', (_name, damage) => {
  it.each(['node-1', 'left'])('counts as having data: %s', async (node) => {
    const setup = await createClusterOnDisk();
    expect(mayHaveData(await read(setup))).toBe(false);
    damage(setup.locateFolder(node));
    expect(mayHaveData(await read(setup))).toBe(true);
  });
});

it('finds the volumes that a damaged journal lacks', async () => {
  const setup = await createClusterOnDisk(useDockerRuntime);
  setup.folder.addVolume('/db');
  writeFile(join(setup.folder.path, 'meta/journal'), '{\n{\n');
  expect(await listVolumeOwners(setup)).toBe('/db');
});

it("counts a sidecar's clone that hasn't reached the trash, if it has its record", async () => {
  const setup = await createClusterOnDisk(useUpstreamAgents);
  writeFile(join(setup.folder.path, 'clones/a/data/rows'), '');
  expect(mayHaveData(await read(setup))).toBe(false);
  writeFile(join(setup.folder.path, 'clones/a/clone.json'), '{}');
  expect(mayHaveData(await read(setup))).toBe(true);
});

describe('in Docker', () => {
  const responses = {
    [volumesPath]: { volumes: [{ id: volumeOf('/listed') }] },
    [trashPath]: { volumes: [volumeOf('/destroyed')], entries: [] },
  };

  it.each([
    ['running', responses, '/destroyed, /listed'],
    ['running', {}, '/on-disk'],
    ['paused', responses, '/on-disk'],
    ['stopped', responses, '/on-disk'],
    ['failed', responses, '/on-disk'],
  ] as const)('a %s node is read from its disk unless its agent responds (%#)', async (state, routes, apps) => {
    const setup = await createClusterOnDisk(useDockerRuntime, routes);
    setup.cluster.runtime.units.set('node-1', state);
    setup.folder.addVolume('/on-disk');
    expect(await listVolumeOwners(setup)).toBe(apps);
  });

  it('a node whose disk fails too is unknown', async () => {
    const setup = await createClusterOnDisk(useDockerRuntime);
    setup.cluster.runtime.openAgentFolder = () => Promise.reject(new Error('no engine'));
    expect(mayHaveData(await read(setup))).toBe(true);
  });

  it('a node that has left is unknown, unless the record lists its data', async () => {
    const setup = await createClusterOnDisk(useDockerRuntime);
    Object.assign(setup.cluster.record, {
      removedNodeAllocations: [{ name: 'unlisted' }, { name: 'empty' }],
      removedNodeVolumes: { empty: [], filled: ['db'], 'node-1': ['returned'] },
    });
    expect((await read(setup)).removedNodes).toMatchObject([
      { node: 'unlisted', ids: { isKnown: false } },
      { node: 'filled', ids: { items: ['db'] } },
    ]);
  });
});

it.each([
  { volumes: [{ isEmpty: true }], hasData: false },
  { volumes: [{ isEmpty: true }, {}], hasData: true },
  { volumes: [{ isEmpty: true, isInUse: true }], hasData: true },
])('detects data in any volume of any node: $volumes', async ({ volumes, hasData }) => {
  const setup = await createClusterOnDisk();
  const [emptyNode] = (await read(setup)).nodes;
  for (const [i, options] of volumes.entries()) setup.folder.addVolume(`/app-${i}`, options);
  const data = await read(setup);
  expect(mayHaveData({ ...data, nodes: [emptyNode!, ...data.nodes] })).toBe(hasData);
});

it('finds the volumes and the trash of local nodes that have left', async () => {
  const setup = await createClusterOnDisk();
  createAgentFolder(setup.locateFolder('empty')).addVolume('/new', { isEmpty: true });
  createAgentFolder(setup.locateFolder('filled')).addVolume('/db');
  createAgentFolder(setup.locateFolder('trashed')).addRemoval('/old');
  expect((await read(setup)).removedNodes).toEqual([
    { node: 'filled', ids: createListing([volumeOf('/db')]) },
    { node: 'trashed', ids: createListing([volumeOf('/old')]) },
  ]);
});

it.each([
  ['process', {}, '/nowhere/node-1/data/mesos-agent'],
  ['process', { flags: { work_dir: 'own' } }, '/nowhere/node-1/own'],
  ['docker', { flags: { '--work-dir': '/var/lib/mesos/' } }, '/var/lib/mesos'],
  ['docker', { env: { MESOS_WORK_DIR: '/var/lib/mesos' } }, '/var/lib/mesos'],
] as const)(
  "a plan has its agent's folder, even one of an earlier release: %s, %j",
  async (runtime, settings, folder) => {
    const { record } = (await createClusterOnDisk()).cluster;
    Object.assign(record.config.components['mesos-agent'], settings);
    const plan = makePlan({ ...record, runtime });
    const earlier = { ...record, plan: { ...plan, nodes: plan.nodes.map(({ agentDir: _, ...node }) => node) } };
    for (const { nodes } of [plan, upgradeClusterRecord(earlier).plan])
      expect(nodes).toMatchObject([{ agentDir: folder }]);
    expect(describeMovedAgentFolder(plan)).toEqual(
      folder.includes('/data/') ? undefined : expect.stringContaining(folder),
    );
  },
);
