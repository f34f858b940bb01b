import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { fetchLeavingVolumes, listRemovedNodeData } from '../../../../src/cluster/data/removed-nodes.ts';
import type { PlannedRecord } from '../../../../src/cluster/state/record.ts';
import { dataFolder, writeEntry } from '../../../../src/protocols/mesos/trash-folder.ts';
import { type TrashEntry, trashPath } from '../../../../src/protocols/trash.ts';
import { statePaths } from '../../../../src/runtime/paths.ts';
import { createProject } from '../../cli/recorded-cluster.ts';
import { stubCluster } from '../../cli/stubbed-cluster.ts';

it('finds the volumes and the trash of removed local nodes on the disk', async () => {
  const project = await createProject();
  const { record } = await stubCluster(project);
  const paths = statePaths(project.env);
  const workDirOf = (node: string) => join(paths.cluster('test').node(node).dataDir, 'mesos-agent');
  for (const node of ['node-1', 'filled', 'empty', 'trashed'])
    mkdirSync(join(workDirOf(node), 'volumes/roles/data/db'), { recursive: true });
  for (const node of ['node-1', 'filled']) writeFileSync(join(workDirOf(node), 'volumes/roles/data/db/rows'), '');
  writeEntry(workDirOf('trashed'), { id: 'a', volume: 'old' } as TrashEntry);
  mkdirSync(dataFolder(workDirOf('trashed'), 'a'));
  expect(listRemovedNodeData(record, paths)).toEqual([
    { node: 'filled', volumes: ['db'] },
    { node: 'trashed', volumes: ['old'] },
  ]);
});

it('takes a removed container for filled, unless its agent has said otherwise', () => {
  const record = {
    name: 'test',
    plan: { runtime: 'docker', nodes: [{ name: 'returned' }] },
    removedNodeAllocations: ['silent', 'empty'].map((name) => ({ name })),
    removedNodeVolumes: { empty: [], filled: ['db'], returned: ['db'] },
  } as unknown as PlannedRecord;
  expect(listRemovedNodeData(record, statePaths({ HOME: '/none' }))).toEqual([
    { node: 'silent', volumes: undefined },
    { node: 'filled', volumes: ['db'] },
  ]);
});

it.each([
  [{ volumes: ['db'], entries: [{ volume: 'old' }, { volume: 'empty', bytes: 0 }] }, { 'node-1': ['db', 'old'] }],
  [undefined, {}],
])('records of a leaving agent that responds with %j: %j', async (trash, expected) => {
  const { plan } = await stubCluster(await createProject(), { [trashPath]: trash });
  expect(await fetchLeavingVolumes({ plan, runtime: {} }, ['node-1'], new AbortController().signal)).toEqual(expected);
});
