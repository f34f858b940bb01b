import { expect, it } from 'vitest';
import { describeIgnoredDnsSettings } from '../../../../src/cluster/up/dns-settings.ts';
import type { ClusterConfig } from '../../../../src/config/types.ts';
import type { ClusterPlan } from '../../../../src/topology/types.ts';

const aliases = { 'db.example.com': '/db' };
const blocked = ['*.example.com'];

function describeFor(engine: string, network: object): string | undefined {
  const plan = { nodes: [{ units: [{ services: [{ component: 'mesos-dns', engine }] }] }] };
  return describeIgnoredDnsSettings({ network } as ClusterConfig, plan as unknown as ClusterPlan);
}

it.each([{ aliases }, { blocked }, { blocked, aliases }])('names %o, and the setting that helps', (network) => {
  const warning = describeFor('mesos', network);
  expect(warning?.match(/(?<=network\.)\w+/g)).toEqual(Object.keys(network));
  expect(warning).toContain('components: {mesos-dns: {engine: embedded}}');
});

it('says nothing of empty settings, or with the embedded Mesos-DNS', () => {
  expect(describeFor('mesos', { aliases: {}, blocked: [] })).toBeUndefined();
  expect(describeFor('embedded', { aliases, blocked })).toBeUndefined();
});
