import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { type Journal, openJournal } from '../../../src/cluster/state/snapshot-journal.ts';
import { statePaths } from '../../../src/runtime/paths.ts';
import { createProject } from '../cli/recorded-cluster.ts';

const trashRestore: Journal = {
  command: 'restore',
  apps: [{ id: '/db', instances: 1 }],
  swap: { replacedAt: 2, volumes: [{ app: '/db', node: 'node-1', volume: 'data', entry: 'a' }], labels: {} },
  removal: { app: '/db', id: 'a', removedAt: 1, target: '/db', volumes: 1, instances: 1 },
};

async function createJournal(file: 'snapshotJournal' | 'swappedJournal') {
  const paths = statePaths({ XDG_STATE_HOME: (await createProject()).cwd });
  mkdirSync(paths.cluster('shop').folder, { recursive: true });
  return { journal: openJournal(paths, 'shop', file), path: paths.cluster('shop')[file] };
}

it.each(['snapshotJournal', 'swappedJournal'] as const)('reads the nested %s of 0.14.0 whole', async (file) => {
  const { journal, path } = await createJournal(file);
  writeFileSync(path, `{"command":"restore","apps":[],"trashRestore":${JSON.stringify(trashRestore)}}`);
  expect(journal.read()).toEqual(trashRestore);
});

it('stores the journal of a `trash restore` as it is', async () => {
  const { journal, path } = await createJournal('snapshotJournal');
  journal.write(trashRestore);
  expect([JSON.parse(readFileSync(path, 'utf8')), journal.read()]).toEqual([trashRestore, trashRestore]);
});
