// Follows the remedies of the preflight check as a user reads them, and expects the findings to go.
import { describe, expect, it } from 'vitest';
import { parse } from 'yaml';
import { isObject } from '#support/values/is-object';
import type { Json } from '#support/values/map-strings';
import { newRecord } from '../../../../src/cluster/state/record.ts';
import { planExistingAgents } from '../../../../src/cluster/up/agent-flags.ts';
import {
  assertAgentsCanRecover,
  assertClusterCanChange,
  assertKeptDataIsUsable,
} from '../../../../src/cluster/up/config-changes.ts';
import { applyDefaults } from '../../../../src/config/defaults.ts';
import { checkRules } from '../../../../src/config/rules.ts';
import { configSchema } from '../../../../src/config/schema.ts';
import type { RawConfig } from '../../../../src/config/types.ts';
import { patchDocument } from '../../../../src/features/definitions/patches.ts';
import type { Finding } from '../../../../src/features/preflight/types.ts';
import { makeAllocation } from '../../cluster/fakes.ts';
import { app, bridged, check } from './check.ts';

function merge(existing: unknown, added: unknown): unknown {
  if (Array.isArray(existing) && Array.isArray(added)) return [...new Set([...existing, ...added])];
  if (!isObject(existing) || !isObject(added)) return added;
  const members = Object.entries(added).map(([key, value]) => [key, merge(existing[key], value)]);
  return { ...existing, ...Object.fromEntries(members) };
}

/** Reads what a remedy tells the user to add to devcluster.yml. Every example gets the app /db, and the value `x`. */
function readAddition(remedy: string): RawConfig | undefined {
  const [, yaml, isPatch] = /^Add `(.*?)` to (`patches` in )?devcluster\.yml/.exec(remedy) ?? [];
  if (yaml === undefined) return undefined;
  const addition = parse(yaml.replace(/\bAPP\b/, 'db').replace(/\{\{env\.\w+\}\}/, 'x'));
  const port = /and (\d+) to `network\.fixedPorts`/.exec(remedy)?.[1];
  return isPatch ? { patches: [addition] } : { ...addition, ...(port && { network: { fixedPorts: [Number(port)] } }) };
}

/** Expects that the commands which a remedy names bring an existing cluster to the new configuration. */
function expectCommandsToApply(remedy: string, before: RawConfig, after: RawConfig): void {
  const record = newRecord({
    name: 'test',
    runtime: 'docker',
    engine: 'embedded',
    config: applyDefaults(before, 'test'),
  });
  const config = applyDefaults(after, 'test');
  if (remedy.includes('`devcluster down --delete-data`')) {
    expect(remedy).toContain('snapshot restore');
    return;
  }
  if (remedy.includes('`devcluster down --keep-data`')) assertKeptDataIsUsable(record, config);
  else assertClusterCanChange(record, config);
  const allocated = { ...record, allocation: makeAllocation(record.config) };
  const agents = planExistingAgents(allocated, record.config).map(({ node, flags }) => [node, flags]);
  assertAgentsCanRecover(allocated, config, Object.fromEntries(agents));
}

const database = app({ id: '/db' });

const applyPatches = (apps: readonly object[], { patches = [] }: RawConfig) =>
  patchDocument(apps as Json, patches) as object[];

/** `up` creates the networks and stores the secrets that the configuration names. */
function checkAfterUp(apps: readonly object[], config: RawConfig): Finding[] {
  const provided = [
    ...(config.network?.dockerNetworks ?? []).map((name) => `Docker has no network ${name}`),
    ...Object.keys(config.secrets ?? {}).map((name) => `there is no secret '${name}'`),
  ];
  return check(applyPatches([...apps, database], config), config).filter(({ problem }) => !provided.includes(problem));
}

interface Start {
  config?: RawConfig;
  /** For a remedy in words: those words, and what a user who follows them adds to devcluster.yml. */
  byHand?: [words: string, addition: RawConfig];
}

/** Follows the first remedy until no finding is left, since one fix can uncover the next. @returns the patched apps */
function followRemedies(apps: readonly object[], { config = {}, byHand }: Start = {}): object[] {
  const followed: string[] = [];
  let current = config;
  for (let [finding] = checkAfterUp(apps, current); finding; [finding] = checkAfterUp(apps, current)) {
    const { remedy } = finding;
    expect(followed, 'a remedy that was followed comes back').not.toContain(remedy);
    followed.push(remedy);
    const addition = byHand && remedy.includes(byHand[0]) ? byHand[1] : readAddition(remedy);
    const next = merge(current, addition ?? expect.fail(`Nothing to add: ${remedy}`)) as RawConfig;
    expect([configSchema.safeParse(next).error, checkRules(next)], remedy).toEqual([undefined, []]);
    expectCommandsToApply(remedy, current, next);
    current = next;
  }
  expect(followed).not.toEqual([]);
  return applyPatches(apps, current);
}

const onPort = (hostPort: number, fields = {}) => bridged({ portMappings: [{ containerPort: 80, hostPort }] }, fields);
const withParameter = (key: string, value: string) => bridged({ parameters: [{ key, value }] });
const withVolume = (volume: object, fields = {}) =>
  app({ container: { type: 'MESOS', volumes: [{ containerPath: 'data', mode: 'RW', ...volume }] }, ...fields });
const withVip = (fields = {}) => app({ portDefinitions: [{ port: 0, labels: { VIP_0: '/web:81' } }], ...fields });
const pod = (container: object, fields = {}) => ({
  id: '/pod',
  containers: [
    { name: 'main', exec: { command: { shell: 'serve' } }, resources: { cpus: 0.1, mem: 32 }, ...container },
  ],
  ...fields,
});
const placed = (constraint: object) => ({ scheduling: { placement: { constraints: [constraint] } } });
const balanced = { labels: { HAPROXY_GROUP: 'external' } };
const setting = (set: object, id = '/web'): RawConfig => ({ patches: [{ app: id, set }] }) as RawConfig;
const threeNodes = (node: object): RawConfig => ({ nodes: [node, node, node] });

describe('a remedy that quotes what to add', () => {
  it.each<[string, object | object[], RawConfig?]>([
    ['conflicting fields', app({ uris: ['http://localhost/a'], fetch: [{ uri: 'http://localhost/a' }] })],
    ['an unsupported field', app({ killSelection: 'YoungestFirst' })],
    ['an external volume', withVolume({ external: { name: 'a', provider: 'dvdi' } })],
    ['an old constraint', app({ constraints: [['hostname', 'unique', '']] })],
    ['a number as a variable', app({ env: { WORKERS: 2 } })],
    ['a placeholder in the id', app({ id: '/$STAGE/web' })],
    ['a placeholder in the image', bridged({ image: 'web:$TAG' })],
    ['the public role', app({ acceptedResourceRoles: ['slave_public'] })],
    ['another role', app({ role: 'batch' })],
    ['other accepted roles', app({ acceptedResourceRoles: ['batch'] })],
    ['a role without reservations', app({ id: '/batch/web', role: 'batch', acceptedResourceRoles: ['batch'] })],
    ['a volume without a role', withVolume({ persistent: { size: 1 } })],
    ['a volume with the role *', withVolume({ persistent: { size: 1 } }, { role: '*' })],
    ['a volume on a disk of its own', withVolume({ persistent: { size: 1, type: 'mount' } })],
    ['a host name', app({ constraints: [['hostname', 'CLUSTER', 'prod-1']] })],
    ["a pod's host name", pod({}, placed({ fieldName: 'hostname', operator: 'IS', value: 'prod-1' }))],
    ['too few nodes', app({ instances: 5, constraints: [['hostname', 'UNIQUE']] })],
    [
      "a pod's too few nodes",
      pod({}, { scaling: { kind: 'fixed', instances: 5 }, ...placed({ fieldName: 'hostname', operator: 'UNIQUE' }) }),
    ],
    ['too few groups', app({ instances: 8, constraints: [['hostname', 'GROUP_BY', '4']] })],
    ['a host port', onPort(31_000)],
    ["a pod's host port", pod({ endpoints: [{ name: 'http', hostPort: 81 }] })],
    ['a host port of too many instances', onPort(7000, { instances: 5 })],
    ['a host port of too many apps', ['a', 'b', 'c', 'd'].map((id) => onPort(7000, { id }))],
    ['a host port on too few nodes', onPort(7000, { instances: 2, constraints: [['node', 'IS', 'node-1']] })],
    ["Marathon's port", onPort(8080)],
    ["DNS' port", onPort(53)],
    ["the load balancer's port", app({ cmd: 'serve 80', portDefinitions: [{ port: 80 }] }), { loadBalancer: true }],
    ['a network', bridged({ network: 'USER' }, { ipAddress: { networkName: 'backend' } })],
    ['a missing file', app({ uris: ['file:///opt/app.zip'] })],
    ['a registry login', bridged({}, { fetch: [{ uri: 'http://localhost/docker.tar.gz' }] })],
    ['a secret', app({ env: { A: { secret: 'a' } }, secrets: { a: { source: 'shop/db' } } })],
    ['a rejected parameter', withParameter('restart', 'always')],
    ['a log driver', withParameter('log-driver', 'gelf')],
    ['another DNS server', withParameter('dns', '192.0.2.53')],
    ['labels of the load balancer', app(balanced)],
    ['a VIP', withVip()],
    ['a VIP with the upstream Mesos-DNS', withVip(), { components: { 'mesos-dns': { engine: 'mesos' } } }],
    ['a name in DC/OS', app({ env: { DB_HOST: 'db.marathon.autoip.dcos.thisdcos.directory' } })],
    ['a name in Consul', app({ env: { DB_HOST: 'db.service.consul' } })],
    ["the load balancer's name", app({ env: { API: 'http://marathon-lb.marathon.mesos' } })],
    ['the name of an unknown app', app({ cmd: 'serve --db store.marathon.mesos' })],
    ['an outside name', app({ cmd: 'serve --db db.example.com:5432' })],
    ['an IP address in another domain', app({ env: { DB_HOST: '192.0.2.7' } }), { network: { domain: 'dev' } }],
  ])('solves %s, and keeps the command', (_, definitions, config = {}) => {
    const apps = [definitions].flat();
    const commandsOf = (list: readonly { cmd?: string }[]) => list.map(({ cmd }) => cmd);
    expect(commandsOf(followRemedies(apps, { config }))).toEqual(commandsOf(apps));
  });

  it('keeps the scheme and the port of an IP address', () => {
    expect(followRemedies([app({ env: { DB: 'pg://192.0.2.7:5432' } })])).toMatchObject([
      { env: { DB: 'pg://db.marathon.mesos:5432' } },
    ]);
  });
});

describe('a remedy in words', () => {
  const sameValue = 'to the same value, but with APP.marathon.mesos in place of 192.0.2.7';

  it.each<[string, object, string, RawConfig]>([
    ['a large app', app({ mem: 5000 }), 'Raise `cpus`, `mem`', threeNodes({ mem: 5000 })],
    ['too many instances', app({ cpus: 3, instances: 4 }), 'Raise `cpus`', threeNodes({ cpus: 6 })],
    ['a GPU', app({ gpus: 1 }), '`gpus` under `nodes`', threeNodes({ gpus: 1 })],
    [
      'an attribute',
      app({ constraints: [['tier', 'IS', 'blue']] }),
      'the attribute tier',
      threeNodes({ attributes: { tier: 'blue' } }),
    ],
    [
      'a URI',
      app({ uris: ['s3a://bucket/app.zip'] }),
      'remove the URI',
      { patches: [{ app: '/web', remove: ['uris'] }] },
    ],
    [
      'an IP address in a command',
      app({ cmd: 'serve --db 192.0.2.7:5432' }),
      `set cmd of /web ${sameValue}`,
      setting({ cmd: 'serve --db db.marathon.mesos:5432' }),
    ],
    [
      'an IP address in arguments',
      app({ cmd: undefined, args: ['serve', '192.0.2.7'] }),
      `set args of /web ${sameValue}`,
      setting({ args: ['serve', 'db.marathon.mesos'] }),
    ],
    [
      "an IP address in a pod's command",
      pod({ exec: { command: { shell: 'serve 192.0.2.7' } } }),
      `set containers[name=main].exec of /pod ${sameValue}`,
      setting({ 'containers[name=main].exec': { command: { shell: 'serve db.marathon.mesos' } } }, '/pod'),
    ],
    [
      'an IP address beside a password',
      app({ env: { DB: 'pg://me:hunter2@192.0.2.7/shop' } }),
      `set env.DB of /web ${sameValue}`,
      setting({ 'env.DB': 'pg://me:hunter2@db.marathon.mesos/shop' }),
    ],
  ])('solves %s', (_, definition, words, addition) => {
    expect(check([definition])[0]?.remedy).toContain(words);
    followRemedies([definition], { byHand: [words, addition] });
  });
});

it.each([
  [true, ['labels.HAPROXY_0_VHOST']],
  [false, []],
])('reports a virtual host without a group only with a load balancer: %s', (loadBalancer, fields) => {
  const findings = check([app({ labels: { HAPROXY_0_VHOST: 'shop.example.com' } })], { loadBalancer });
  expect(findings.map(({ field }) => field)).toEqual(fields);
});

it.each([
  [{}, true],
  [{ HAPROXY_0_FRONTEND_HEAD: '' }, false],
])("reports a service port that is Marathon's, unless the labels close it: %j", (labels, isReported) => {
  const served = app({ portDefinitions: [{ port: 8080 }], labels: { HAPROXY_GROUP: 'external', ...labels } });
  const findings = check([served], { loadBalancer: true });
  expect(findings.some(({ field }) => field === 'servicePort')).toBe(isReported);
});

it('gives an example of a stand-in for an IP address', () => {
  expect(check([app({ env: { DB: '10.1.2.3:5432' } })])).toMatchObject([
    { remedy: expect.stringMatching(/stands in for it, such as db\.shop for \/shop\/db\.$/) },
  ]);
});
