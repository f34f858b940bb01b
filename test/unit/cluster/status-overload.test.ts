import { expect, it } from 'vitest';
import { type probe, timeoutReason } from '../../../src/cluster/readiness/probes.ts';
import type { PlannedRecord } from '../../../src/cluster/state/record.ts';
import { inspectCluster } from '../../../src/cluster/status.ts';
import type { Health } from '../../../src/components/definition.ts';
import { applyDefaults } from '../../../src/config/defaults.ts';
import { makePlan } from '../../../src/topology/plan.ts';
import { stubMachineLoad } from '../../support/machine-load.ts';
import { fakeRuntime, makeAllocation } from './fakes.ts';

it.each<[Health, RegExp]>([
  [{ ready: true, leader: false }, /^$/],
  [{ ready: false, reason: 'it does not listen yet' }, /^$/],
  [{ ready: false, reason: timeoutReason }, /programs wait for the disk 90 % of the time/],
  [{ ready: true, leader: false, lostMs: 30_000 }, /this node/],
])('on a busy machine, a node whose agent reports %j gets the warning %s', async (health, warning) => {
  stubMachineLoad({ diskStallPercent: 90 });
  // The upstream ZooKeeper is a second unit, which is stopped.
  const config = applyDefaults({ nodes: 1, components: { zookeeper: { engine: 'mesos' } } }, 'test');
  const allocation = { ...makeAllocation(config), imageSet: 'clusterd' as const };
  const plan = makePlan({ config, allocation, runtime: 'docker', engine: 'embedded' });
  const runtime = fakeRuntime();
  for (const { id, services } of plan.nodes[0]!.units)
    if (services.some(({ engine }) => engine === 'embedded')) runtime.units.set(id, 'running');
  const probeService: typeof probe = async ({ component }) =>
    component === 'mesos-agent' ? health : { ready: true, leader: false };
  const { nodes } = await inspectCluster({ config, plan } as PlannedRecord, runtime, { probe: probeService });
  expect(nodes[0]?.warning ?? '').toMatch(warning);
});

it.each([
  ['running', 1, 3000, 'running', true],
  ['running', 1, 8000, 'degraded', false],
  ['running', 4, 8000, 'running', true],
  ['running', 20, 10_001, 'degraded', false],
  ['paused', 1, 900, 'degraded', false],
  ['paused', 4, 900, 'degraded', true],
  ['paused', 20, 2000, 'degraded', true],
  ['paused', 20, 2001, 'degraded', false],
] as const)(
  'beside a %s node at a load of %d, services that need %d ms leave the cluster %s',
  async (other, load, neededMs, state, ready) => {
    const config = applyDefaults({ nodes: 3 }, 'test');
    const plan = makePlan({ config, allocation: makeAllocation(config), runtime: 'process', engine: 'embedded' });
    const runtime = fakeRuntime();
    for (const [i, { units }] of plan.nodes.entries()) runtime.units.set(units[0]!.id, i === 2 ? other : 'running');
    const slowProbe: typeof probe = async (_service, _node, { timeoutMs }) =>
      timeoutMs >= neededMs ? { ready: true, leader: false } : { ready: false, reason: timeoutReason };
    const status = await inspectCluster({ config, plan } as PlannedRecord, runtime, {
      probe: slowProbe,
      readLoad: () => load,
    });
    expect([status.state, status.nodes[0]!.services[0]!.ready]).toEqual([state, ready]);
  },
);
