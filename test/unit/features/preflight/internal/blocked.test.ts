import { describe, expect, it } from 'vitest';
import { encodeServerSettings } from '#protocols/devcluster/server-settings';
import type { Json } from '#support/values/map-strings';
import { type BlockingGap, findBlockingGap } from '../../../../../src/cluster/dns/blocking-gap.ts';
import { applyDefaults } from '../../../../../src/config/defaults.ts';
import { toDefinitions } from '../../../../../src/features/definitions/definition.ts';
import { warnOfProblems } from '../../../../../src/features/loading/problems.ts';
import { checkAddresses } from '../../../../../src/features/preflight/addresses.ts';
import { judgeBlocking } from '../../../../../src/features/preflight/internal/blocked.ts';
import { blockOutsideNames } from '../../../../../src/features/preflight/propose.ts';
import { parseDefinitions } from '../../../../../src/features/preflight/workloads.ts';
import type { ClusterPlan } from '../../../../../src/topology/types.ts';
import { app, bridged, propose } from '../check.ts';

const planWith = (runtime: string, engine: string, env = {}) =>
  ({
    runtime,
    nodes: [{ name: 'node-1', allocation: {}, units: [{ services: [{ component: 'mesos-dns', engine, env }] }] }],
  }) as unknown as ClusterPlan;

function findProblems(
  definition: object,
  plan = planWith('docker', 'embedded'),
  aliases = {},
  blockingGap?: BlockingGap,
): string[] {
  const { workloads } = parseDefinitions([toDefinitions('apps.json', [definition] as Json)]);
  const config = applyDefaults({ network: { blocked: ['*.example.com'], aliases } }, 'test');
  return checkAddresses(workloads, workloads, [], { config, plan, blockingGap }).map(({ problem }) => problem);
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

  it("reports an alias to an app that isn't deployed, and doesn't call it blocked", () => {
    expect(findProblems(app({ env }), undefined, { 'db.example.com': '/db' })).toEqual([
      "db.example.com is an alias of /db, which isn't deployed",
    ]);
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
  ])('says that nothing is stopped in a cluster with %s', async (reason, plan) => {
    expect(findProblems(app(), plan, {}, await findBlockingGap(plan))).toEqual([
      expect.stringMatching(`stops no name for any app, since .*${reason}`),
    ]);
  });
});

describe('before a deployment', () => {
  const blocked = ['*.example.com'];
  const blocking = planWith('docker', 'embedded', encodeServerSettings({ blockedNames: blocked }));
  const env = { A: 'https://a.example.com', B: 'https://b.example.com' };
  const pod = (environment: object) => ({
    id: '/pod',
    containers: [{ name: 'main', resources: { cpus: 0.1, mem: 32 }, environment }],
  });
  function warn(definition: object, cluster: object = {}) {
    const { workloads } = parseDefinitions([toDefinitions('apps.json', [definition] as Json)]);
    const config = applyDefaults({ network: { blocked } }, 'test');
    const findings = checkAddresses(workloads, workloads, [], { config, plan: blocking, ...cluster });
    const warnings: string[] = [];
    const progress = { warn: (text: string) => warnings.push(text) };
    warnOfProblems(progress as never, {} as never, { findings, warnings: [] });
    return { findings, warnings };
  }

  it.each([app({ env }), bridged({}, { env: { ...env, HTTP_PROXY: '' } }), pod(env)])(
    'a blocked host is a finding without a warning: %j',
    (definition) => {
      expect(warn(definition)).toMatchObject({ findings: { length: 2 }, warnings: [] });
    },
  );

  it("a host that the cluster's Mesos-DNS has no pattern for gets a warning", () => {
    expect(warn(app({ env }), { plan: planWith('docker', 'embedded') }).warnings).not.toEqual([]);
  });

  const volumes = [{ containerPath: '/etc/resolv.conf', hostPath: '/dns', mode: 'RO' }];
  const flags = { executor_environment_variables: '{"https_proxy": "http://localhost:3128"}' };
  const config = applyDefaults({ network: { blocked }, components: { 'mesos-agent': { flags } } }, 'test');
  it.each([
    ['a proxy', app({ env }), { config }],
    ['a proxy', app({ env: { ...env, GLOBAL_AGENT_HTTP_PROXY: 'http://localhost:3128' } }), {}],
    ['own nameserver', bridged({ parameters: [{ key: 'dns', value: '192.0.2.1' }] }, { env }), {}],
    ['a proxy', pod({ ...env, https_proxy: 'http://localhost:3128' }), {}],
    ['own resolv.conf', app({ env, container: { docker: { image: 'web' }, volumes } }), {}],
    ['/etc/hosts', app({ env }), { machineHosts: new Set(['a.example.com', 'b.example.com']) }],
    ['no DNS', app({ env }), { blockingGap: { reason: 'no DNS', remedy: 'Add it.' } }],
  ])('one warning names all hosts that resolve because of: %s', (reason, definition, cluster) => {
    const { warnings } = warn(definition, cluster);
    expect(warnings).toEqual([expect.stringContaining('a.example.com, b.example.com')]);
    expect(warnings[0]).toContain(reason);
  });
});

describe('the problem of an outside address', () => {
  const findAddressProblem = (fields: object, plan?: ClusterPlan) => {
    const { workloads } = parseDefinitions([toDefinitions('apps.json', fields as Json)]);
    const config = applyDefaults({ network: { blocked: ['*.example.com'] } }, 'test');
    return (host: string) => judgeBlocking('it leaves', host, workloads[0]!, { config, plan }).problem;
  };
  const labels = { 'devcluster.names': 'host' };
  const processes = planWith('process', 'embedded');
  const blocked = /^db\.example\.com is blocked/;

  it("stays as it is if the name isn't blocked", () => {
    expect(findAddressProblem(app())('db.example.org')).toBe('it leaves');
  });

  it.each([
    ['before the cluster exists', app(), undefined, blocked],
    ['with the label for host names in Docker', app({ labels }), planWith('docker', 'embedded'), blocked],
    ['with other parameters', bridged({ parameters: [{ key: 'init', value: 'true' }] }), undefined, blocked],
    [
      'with a nameserver among them',
      bridged({ parameters: ['init', 'dns'].map((key) => ({ key, value: 'a' })) }),
      undefined,
      /its own nameserver$/,
    ],
  ])('says whether the name is blocked %s', (_, fields, plan, problem) => {
    expect(findAddressProblem(fields, plan)('db.example.com')).toMatch(problem);
  });

  it.each([
    [{}, blocked],
    [labels, /since the label devcluster\.names makes/],
  ])('says whether the name is blocked for a process with the labels %j', (labels, problem) => {
    expect(findAddressProblem(app({ labels }), processes)('db.example.com')).toMatch(problem);
  });
});

describe('a proposal', () => {
  const proposeBlocking = (blocked: string[], isExample: boolean) => {
    const proposal = propose([app({ env: { DB: 'postgres://db.example.com:5432' } })]);
    const { solved, unsolved } = blockOutsideNames(
      proposal,
      applyDefaults({ network: { blocked } }, 'test'),
      isExample,
    );
    return { fixes: solved.map(({ fix }) => fix), isListed: unsolved[0]?.problem.includes('listed under') };
  };
  const fix = { type: 'setting', path: ['network', 'blocked'], value: ['db.example.com'] };

  it.each([
    ['blocks an outside name', [], false, { fixes: [fix], isListed: true }],
    ["doesn't call a name listed that is only in a comment", [], true, { fixes: [fix], isListed: false }],
    ["doesn't repeat a name that a pattern blocks", ['*.example.com'], false, { fixes: [], isListed: false }],
  ])('%s', (_, blocked, isExample, expected) => {
    expect(proposeBlocking(blocked, isExample)).toEqual(expected);
  });
});
