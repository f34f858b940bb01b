import { expect, it } from 'vitest';
import { stopAppWithoutLock } from '../../../../src/features/app-lifecycle/stop.ts';
import { withGracePeriods } from '../../../../src/features/volumes/graceful-stop.ts';
import { createApp, createFakeCluster } from '../fake-data-cluster.ts';
import { createRecordingContext } from '../recorded-progress.ts';

it.each([
  ['mesos', 1, [expect.stringMatching(/^\/db uses the volumes of 1 of its 2 instances.* scale \/db 2`/)]],
  ['mesos', 2, []],
  ['mesos', 0, []],
  ['embedded', 1, []],
])(
  'a stop on the engine %s of %i instances with two volumes warns only if they may be swapped',
  async (engine, instances, expected) => {
    const { context, warnings } = await createRecordingContext();
    const plan = { nodes: [{ units: [{ services: [{ component: 'marathon', engine }] }] }] };
    const holders = ['a', 'b'].map((id) => ({ node: 'node-1', volumes: [{ id }] }));
    const run = { context, destination: { cluster: { plan } } as never, options: { keepsGracePeriods: true } };
    await withGracePeriods(run, [{ id: '/db', definition: { id: '/db', instances }, holders }], async () => {});
    expect(warnings).toEqual(expected);
  },
);

it('a stop that requests no grace periods, as on upstream agents, warns before it sends its change', async () => {
  const tasks = ['a', 'b'].map((id) => ({
    id,
    state: 'TASK_KILLED',
    localVolumes: [{ persistenceId: `db#data#${id}` }],
  }));
  const app = { ...createApp('/db'), instances: 1, tasks };
  const { context, destination, warnings } = await createFakeCluster([app]);
  Object.assign(destination.marathon, { app: async () => app });
  Object.assign(destination.cluster.plan, {
    name: 'test',
    nodes: [{ units: [{ services: [{ component: 'marathon', engine: 'mesos' }] }] }],
  });
  const stop = stopAppWithoutLock({ context, destination, options: { timeoutSeconds: 20, wait: false } }, '/db');
  await expect(stop).rejects.toThrow('rejected');
  expect(warnings).toEqual([expect.stringContaining('uses the volumes of 1 of its 2 instances')]);
});
