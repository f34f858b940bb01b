import { expect, it } from 'vitest';
import { withGracePeriods } from '../../../../src/features/volumes/graceful-stop.ts';
import { createFakeCluster, type FakeAgent, volumeOf } from '../fake-data-cluster.ts';

it.each([
  [false, [expect.stringContaining('/db may have been killed')]],
  [true, []],
])(
  'with keepsGracePeriods: %s, an agent that forgets the request causes the warnings %j',
  async (keepsGracePeriods, expected) => {
    const agent: FakeAgent = { volumes: [volumeOf('/db')] };
    const { session, warnings } = await createFakeCluster([], agent);
    const app = {
      id: '/db',
      definition: { id: '/db' },
      holders: [{ node: 'node-1', volumes: [{ id: volumeOf('/db') }] }],
    };
    const options = { ...session.options, keepsGracePeriods };
    await withGracePeriods({ ...session, options }, [app], async () => (agent.volumes = []));
    expect(warnings).toEqual(expected);
  },
);

it.each([
  ['a Docker task', { container: { type: 'DOCKER' } }, true, []],
  ['a command', {}, true, [expect.stringContaining("/db gets only Mesos' default time")]],
  ['a pod', { containers: [] }, true, [expect.stringContaining('`lifecycle.killGracePeriodSeconds`')]],
  ['a command with its own time', { taskKillGracePeriodSeconds: 20 }, true, []],
  ['a stopped command', {}, false, []],
])("warns only of what a sidecar can't give time to: %s", async (_, fields, isInUse, expected) => {
  const { session, warnings } = await createFakeCluster([], { volumes: [volumeOf('/db')], hasSidecar: true, isInUse });
  const holders = [{ node: 'node-1', volumes: [{ id: volumeOf('/db') }] }];
  await withGracePeriods(
    session,
    [{ id: '/db', definition: { id: '/db', ...fields } as never, holders }],
    async () => {},
  );
  expect(warnings).toEqual(expected);
});
