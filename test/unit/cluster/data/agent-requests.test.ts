import { expect, it } from 'vitest';
import { volumesPath } from '#protocols/devcluster/volumes';
import { fetchFromAgent } from '../../../../src/cluster/data/agent-requests.ts';
import { listAgents } from '../../../../src/cluster/data/agents/choose.ts';
import { createFakeCluster } from '../../features/fake-data-cluster.ts';

it.each([403, 404, 500])('an agent that responds with %i is unreachable, and never empty', async (failureStatus) => {
  const { destination, context } = await createFakeCluster([], { state: 'unreachable', failureStatus });
  const { cluster } = destination;
  const route = await fetchFromAgent(cluster, cluster.plan.nodes[0]!, { path: volumesPath }, context.signal);
  expect(route?.state).toBe('unreachable');
  expect(await listAgents(cluster)[0]!.list()).toMatchObject({
    volumes: { isKnown: false },
    trash: { isKnown: false },
  });
});
