import { expect, it } from 'vitest';
import { applyDefaults } from '../../../src/config/defaults.ts';
import { listChangedSettings, toRawConfig } from '../../../src/config/recorded.ts';
import { checkRules } from '../../../src/config/rules.ts';
import type { ClusterConfig, RawConfig } from '../../../src/config/types.ts';

const record = (raw: RawConfig): ClusterConfig => JSON.parse(JSON.stringify(applyDefaults(raw, 'name')));

it.each<RawConfig>([
  {},
  { nodes: 5, loadBalancer: true, platform: 'dcos', timing: 'production', seed: 'a' },
  {
    nodes: [
      { control: true, ports: 20 },
      { name: 'big', cpus: 8, attributes: { rack: 2 } },
    ],
  },
  { only: ['zookeeper'] },
  { only: ['zookeeper', 'mesos-master'], nodes: 4 },
  { components: { console: false, marathon: { env: { A: 1 }, flags: { b: null } } } },
  { network: { blocked: ['db.example.com'], aliases: { db: '/db' }, publish: '0.0.0.0' }, ports: { marathon: 18080 } },
  { runtime: 'process', engine: 'embedded', network: { addresses: 'port-blocks' }, timeouts: { up: 900 } },
])('makes valid settings with the same meaning of the record of %j', (raw) => {
  const settings = toRawConfig(record(raw));
  expect(checkRules(settings)).toEqual([]);
  expect(record(settings)).toEqual(record(raw));
});

it("doesn't keep the short timeout of an earlier command", () => {
  expect(record(toRawConfig(record({ timeouts: { up: 1 } })))).toEqual(record({}));
});

it('lists only the settings that differ', () => {
  const before = record({ loadBalancer: true, network: { blocked: ['db.example.com'] } });
  expect(listChangedSettings(before, record({}))).toEqual(['loadBalancer', 'network.blocked']);
});

it('lets --only add a component that was left out', () => {
  const only = ['zookeeper', 'mesos-master'] as const;
  expect(record({ ...toRawConfig(record({ only: ['zookeeper'] })), only })).toEqual(record({ only }));
});
