import { expect, it } from 'vitest';
import { applyDefaults } from '../../../src/config/defaults.ts';
import type { RawConfig } from '../../../src/config/types.ts';
import { makePlan } from '../../../src/topology/plan.ts';
import { makeAllocation } from '../cluster/fakes.ts';

function planOf(raw: RawConfig, resolvers: string[]) {
  const config = applyDefaults(raw, 'test');
  return makePlan({
    config,
    allocation: { ...makeAllocation(config), resolvers },
    runtime: 'docker',
    engine: 'embedded',
  });
}

it.each<RawConfig>([
  { network: { resolvers: ['10.0.0.1'] } },
  { components: { 'mesos-dns': { flags: { resolvers: '["10.0.0.1"]' } } } },
  { components: { 'mesos-dns': { flags: { Resolvers: '["10.0.0.1"]' } } } },
])("a cluster with configured resolvers doesn't depend on the machine's: %j", (raw) => {
  expect(planOf(raw, [])).toEqual(planOf(raw, ['10.9.9.9']));
});

it.each([
  [true, ['10.9.9.9']],
  [undefined, undefined],
] as const)(
  "a tunneled cluster only follows the machine's nameservers with a local daemon (%s)",
  (hasLocalDaemon, expected) => {
    const config = applyDefaults({}, 'test');
    const allocation = {
      ...makeAllocation(config),
      resolvers: ['10.9.9.9'],
      isTunneled: true,
      hasLocalDaemon,
    } as const;
    expect(makePlan({ config, allocation, runtime: 'docker', engine: 'embedded' }).hostNameservers).toEqual(expected);
  },
);
