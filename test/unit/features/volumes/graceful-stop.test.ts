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
