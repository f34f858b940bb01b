import { setImmediate } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { catalogLabels } from '../../../../src/features/catalog/installed.ts';
import type { PreparedEntry } from '../../../../src/features/catalog/prepare.ts';
import type { OperationContext } from '../../../../src/features/context.ts';
import type { addEntry } from '../../../../src/features/deploy/add-entry.ts';
import { addEntries } from '../../../../src/features/project/add-entries.ts';
import type { Destination } from '../../../../src/features/targets/destination.ts';

interface Setup {
  runtime?: 'docker' | 'process';
  catalog?: string[];
  installed?: string[];
  parallel?: boolean;
}

/** Starts to add a project's entries. The test ends the preparation of each entry, after which the entry is changed. */
function startDeployment({ runtime = 'docker', catalog = ['postgres', 'redis'], installed = [], parallel }: Setup) {
  const preparations = new Map<string, PromiseWithResolvers<void>>();
  const changed: string[] = [];
  const addOne: typeof addEntry = async (_context, _destination, entry, { confirm }) => {
    await preparations.getOrInsert(entry, Promise.withResolvers()).promise;
    await confirm?.({} as PreparedEntry);
    changed.push(entry);
    return { id: entry, deployed: { deploymentId: entry, version: '' } };
  };
  const apps = installed.map((name) => ({ id: `/catalog/${name}`, labels: { [catalogLabels.entry]: name } }));
  const plan = { name: 'demo', domain: 'mesos', runtime, nodes: [], endpoints: { marathon: [] } };
  const result = addEntries(
    { cwd: '/project', env: {} } as OperationContext,
    { cluster: { plan }, marathon: { apps: async () => apps } } as unknown as Destination,
    catalog,
    { timeoutSeconds: 60, isParallel: parallel !== false },
    addOne,
  );
  return { preparations, changed, result };
}

it.each<[string, Setup]>([
  ['in Docker', {}],
  ['that already run as local processes', { runtime: 'process', installed: ['postgres', 'redis'] }],
])('prepares entries %s at once', async (_, setup) => {
  const { preparations } = startDeployment(setup);
  await setImmediate();
  expect([...preparations.keys()]).toEqual(['postgres', 'redis']);
});

it.each<[string, Setup]>([
  ['that chooses a port', { runtime: 'process', installed: ['postgres'] }],
  ['from git', { catalog: ['postgres', 'https://git.example.com/team.git#main:search'] }],
  ['with `parallel: false`', { parallel: false }],
])('prepares an entry %s after the earlier ones', async (_, setup) => {
  const { preparations } = startDeployment(setup);
  await setImmediate();
  expect([...preparations.keys()]).toEqual(['postgres']);
  preparations.get('postgres')!.resolve();
  await setImmediate();
  expect(preparations.size).toBe(2);
});

it("changes no entry after one that can't be prepared", async () => {
  const { preparations, changed, result } = startDeployment({ catalog: ['postgres', 'redis', 'kafka'] });
  await setImmediate();
  preparations.get('kafka')!.resolve();
  await setImmediate();
  preparations.get('redis')!.reject(new Error('redis has no such option'));
  preparations.get('postgres')!.resolve();
  await expect(result).rejects.toThrow('redis has no such option');
  expect(changed).toEqual(['postgres']);
});
