import { setImmediate } from 'node:timers/promises';
import { expect, it, vi } from 'vitest';
import { catalogLabels } from '../../../../src/features/catalog/installed.ts';
import type { PreparedEntry } from '../../../../src/features/catalog/prepare.ts';
import type { OperationContext } from '../../../../src/features/context.ts';
import { addEntry } from '../../../../src/features/deploy/add-entry.ts';
import type { PlannedDeployment } from '../../../../src/features/deploy/types.ts';
import { deployProject } from '../../../../src/features/project/deploy-project.ts';
import type { Project } from '../../../../src/features/project/project.ts';
import type { Destination } from '../../../../src/features/targets/destination.ts';

vi.mock('../../../../src/features/deploy/add-entry.ts', () => ({ addEntry: vi.fn(), entryTimeoutSeconds: 600 }));
vi.mock('../../../../src/features/deploy/deploy.ts', () => ({ deployDefinitions: async () => [] }));
vi.mock('../../../../src/features/jobs/foreign-entry-warning.ts', () => ({ warnOfForeignEntries: async () => {} }));

interface Setup {
  runtime?: 'docker' | 'process';
  catalog?: string[];
  installed?: string[];
  parallel?: boolean;
}

/** Starts to deploy a project. The test ends the preparation of each entry, after which the entry is changed. */
function startDeployment({ runtime = 'docker', catalog = ['postgres', 'redis'], installed = [], parallel }: Setup) {
  const preparations = new Map<string, PromiseWithResolvers<void>>();
  const changed: string[] = [];
  vi.mocked(addEntry).mockImplementation(async (_context, _destination, entry, { confirm }) => {
    await preparations.getOrInsert(entry, Promise.withResolvers()).promise;
    await confirm?.({} as PreparedEntry);
    changed.push(entry);
    return { id: entry, deployed: { deploymentId: entry, version: '' } };
  });
  const apps = installed.map((name) => ({ id: `/catalog/${name}`, labels: { [catalogLabels.entry]: name } }));
  const plan = { name: 'demo', domain: 'mesos', runtime, nodes: [], endpoints: { marathon: [] } };
  const result = deployProject(
    { cwd: '/project', env: {} } as OperationContext,
    { cluster: { plan }, marathon: { apps: async () => apps } } as unknown as Destination,
    { settings: { catalog, parallel } } as unknown as Project,
    {} as PlannedDeployment,
    { timeoutSeconds: 60 },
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
