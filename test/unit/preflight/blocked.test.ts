import { describe, expect, it } from 'vitest';
import { toDefinitions } from '../../../src/apps/definitions/definition.ts';
import type { Json } from '../../../src/apps/definitions/template.ts';
import { checkAddresses } from '../../../src/apps/preflight/addresses.ts';
import { readWorkloads } from '../../../src/apps/preflight/workloads.ts';
import { applyDefaults } from '../../../src/config/defaults.ts';
import type { ClusterPlan } from '../../../src/plan/types.ts';
import { encodeServerSettings } from '../../../src/protocols/server-settings.ts';
import { app, bridged } from './check.ts';

const planWith = (runtime: string, engine: string, env = {}) =>
  ({
    runtime,
    nodes: [{ name: 'node-1', allocation: {}, units: [{ services: [{ component: 'mesos-dns', engine, env }] }] }],
  }) as unknown as ClusterPlan;

function findProblems(definition: object, plan = planWith('docker', 'embedded'), aliases = {}): string[] {
  const { workloads } = readWorkloads([toDefinitions('apps.json', [definition] as Json)]);
  const config = applyDefaults({ network: { blocked: ['*.example.com'], aliases } }, 'test');
  return checkAddresses(workloads, workloads, [], { config, plan }).map(({ problem }) => problem);
}

describe('with network.blocked, the preflight check', () => {
  const env = { DB: 'postgres://db.example.com:5432' };

  it("says that a blocked name doesn't resolve", () => {
    expect(findProblems(app({ env }))).toEqual([
      "db.example.com is blocked, so it doesn't resolve until you remove it from network.blocked and run `devcluster up`",
    ]);
  });

  it('accepts an alias for it', () => {
    expect(findProblems(app({ env }), undefined, { 'db.example.com': '/web' })).toEqual([]);
  });

  it("says that an IP address isn't stopped", () => {
    const problems = findProblems(app({ env: { DB: 'postgres://10.1.2.3:5432' } }));
    expect(problems).toEqual([expect.stringContaining("network.blocked can't stop an IP address")]);
  });

  it("says that an app with its own nameserver isn't stopped", () => {
    const problems = findProblems(bridged({ parameters: [{ key: 'dns', value: '10.0.0.2' }] }, { env }));
    expect(problems).toEqual([expect.stringContaining("can't stop it, since the app has its own nameserver")]);
  });

  it.each([
    ['no embedded Mesos-DNS', planWith('docker', 'mesos')],
    ["your machine's nameservers", planWith('process', 'embedded', encodeServerSettings({ hostsFile: '/hosts' }))],
  ])('says that nothing is stopped in a cluster with %s', (reason, plan) => {
    expect(findProblems(app(), plan)).toEqual([expect.stringMatching(`stops no name for any app, since .*${reason}`)]);
  });
});
