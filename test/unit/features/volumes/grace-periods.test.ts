import { expect, it } from 'vitest';
import { describeForcedKills, planGracefulStop } from '../../../../src/features/volumes/grace-periods.ts';

const createApp = (id: string, node: string, fields: object = {}) => ({
  id,
  definition: { id, ...fields },
  holders: [{ node, volumes: [{ id: `${id}#data`, name: 'data', bytes: 0 }] }],
});
const entry = createApp('/catalog/redis', 'node-1', { labels: { 'devcluster.catalog': 'redis' } });
const app = createApp('/db', 'node-1');
const pod = createApp('/pair', 'node-2', { containers: [] });

it("requests 60 s for a node's catalog entries, and 10 s for its other apps", () => {
  expect(planGracefulStop([entry, app, pod], 'node-1').volumes).toEqual([
    { id: '/catalog/redis#data', graceMs: 60_000 },
    { id: '/db#data', graceMs: 10_000 },
  ]);
});

it('warns only of the app that was killed, with the time that it had', () => {
  const stops = [{ id: '/catalog/redis#data' }, { id: '/db#data', killedAfterMs: 15_000 }];
  expect(describeForcedKills([entry, app, pod], 'node-1', stops)).toEqual([
    expect.stringMatching(/^\/db was killed on node-1.* 15 s .*taskKillGracePeriodSeconds/),
  ]);
});

it("names a pod's own setting", () => {
  expect(describeForcedKills([pod], 'node-2', [{ id: '/pair#data', killedAfterMs: 10_000 }])).toEqual([
    expect.stringContaining('lifecycle.killGracePeriodSeconds'),
  ]);
});

it("warns if the agent doesn't know how an app has ended", () => {
  expect(describeForcedKills([app], 'node-1', [])).toEqual([expect.stringContaining('/db may have been killed')]);
});
