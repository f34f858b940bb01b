/** @module-tag extended */
import { afterAll, afterEach, beforeAll, expect, test } from 'vitest';
import { encodeServerSettings } from '#protocols/devcluster/server-settings';
import { purposeParameter } from '#protocols/marathon/activity';
import { findUpstreamIssues } from '#protocols/marathon/upstream-rules/index';
import { consequenceExamples, type Example, fileExamples } from '#test/unit/features/preflight/upstream-examples';
import { startAll } from './harness.ts';

let all: Awaited<ReturnType<typeof startAll>>;
beforeAll(async () => {
  all = await startAll(
    { enable_features: 'external_volumes', default_network_name: 'test' },
    encodeServerSettings({ isStrict: true }),
  );
});
afterEach(() => all.marathon.call('DELETE', '/v2/groups/shop?force=true'));
afterAll(() => all.close());

const paths = {
  replace: '/v2/apps/shop/web?force=true&partialUpdate=false',
  partial: '/v2/apps?force=true',
  group: '/v2/groups/shop?force=true',
  pod: '/v2/pods/shop/pair?force=true',
};

/** A lenient Marathon would have stored such a definition. */
const asStoredEarlier = `&${purposeParameter}=recreate`;

async function put(route: Example['route'], body: object, query = ''): Promise<number | 'accepted'> {
  const { status } = await all.marathon.call('PUT', paths[route] + query, route === 'partial' ? [body] : body);
  return status < 300 ? 'accepted' : status;
}

const get = async (path: string) => (await all.marathon.call('GET', path)).json;
const refusedExamples = fileExamples
  .map((each) => ({
    ...each,
    status: findUpstreamIssues({ route: each.route, id: '/', body: each.broken })[0]?.status,
  }))
  .filter(({ status }) => status !== undefined);

test.each(refusedExamples)('refuses $rule with $status, and stores nothing', async ({ route, broken, status }) => {
  expect(await put(route, broken)).toBe(status);
  expect(await get('/v2/groups')).toMatchObject({ groups: [] });
});

test.each(consequenceExamples)(
  'refuses $rule until the advice is followed',
  async ({ route, stored, broken, fixed }) => {
    expect(await put('group', stored)).toBe('accepted');
    expect(await put(route, broken)).toBe(422);
    expect(await put(route, fixed)).toBe('accepted');
  },
);

test('keeps a field that the upstream Marathon ignores', async () => {
  const healthChecks = [{ ignoreHttp1xx: true }];
  expect(await put('replace', { cmd: 'serve', healthChecks })).toBe('accepted');
  expect(await get('/v2/apps/shop/web')).toMatchObject({ app: { healthChecks } });
});

test.each(refusedExamples.filter(({ route }) => route === 'replace'))(
  'stops, rolls back and restores an app that has $rule already',
  async ({ broken }) => {
    const id = '/shop/web';
    expect(await put('replace', broken, asStoredEarlier)).toBe('accepted');
    const [version] = (await get(`/v2/apps${id}/versions`)).versions;
    const exported = await get(`/v2/apps${id}/versions/${version}`);
    expect(await put('partial', { id, instances: 0 })).toBe('accepted');
    expect(await put('replace', exported)).toBe('accepted');
    expect(await put('group', { scaleBy: 0 })).toBe('accepted');
    expect(await put('partial', { id, version })).toBe('accepted');
  },
);

test('takes a corrected fault back only as a stored version', async () => {
  const { broken, fixed } = fileExamples.find(({ rule }) => rule === 'endpoint-port-zero')!;
  await put('pod', broken, asStoredEarlier);
  const exported = await get('/v2/pods/shop/pair');
  expect(await put('pod', { ...broken, scaling: { kind: 'fixed', instances: 0 } })).toBe('accepted');
  expect(await put('pod', fixed)).toBe('accepted');
  expect(await put('pod', broken)).toBe(422);
  expect(await put('pod', exported)).toBe('accepted');
});

test('refuses a new fault beside an old one', async () => {
  await put('replace', { cmd: 'serve', fetch: [{ uri: 'http://h/a[1]' }] }, asStoredEarlier);
  expect(await put('partial', { id: '/shop/web', healthChecks: [{ protocol: 'MESOS_TCP', portIndex: 1 }] })).toBe(422);
});

const container = { name: 'main', resources: { cpus: 0.1, mem: 32 }, exec: { command: { shell: 'serve' } } };
const idlePod = (fields: object = {}, ofContainer: object = {}) => ({
  id: '/shop/pair',
  scaling: { kind: 'fixed', instances: 0 },
  containers: [{ ...container, ...ofContainer }],
  ...fields,
});
const idleApp = (fields: object) => ({ cmd: 'serve', instances: 0, ...fields });
const networks = [{ mode: 'container', name: 'my_net' }];
const mapping = { containerPort: 80, networkNames: ['my_net'] };

test.each<[string, Example['route'], object]>([
  ['only inactiveAfterSeconds', 'pod', idlePod({ scheduling: { unreachableStrategy: { inactiveAfterSeconds: 300 } } })],
  ['a protocol in capitals', 'pod', idlePod({}, { endpoints: [{ name: 'a', hostPort: 0, protocol: ['TCP'] }] })],
  ['a container without CPUs', 'pod', idlePod({}, { resources: { cpus: 0, mem: 32 } })],
  ['a small executor', 'pod', idlePod({ executorResources: { cpus: 0.01 } })],
  ['a check of an endpoint', 'pod', idlePod({}, { endpoints: [{ name: 'a' }], check: { tcp: { endpoint: 'a' } } })],
  [
    "an endpoint's network with an underscore",
    'pod',
    idlePod({ networks }, { endpoints: [{ name: 'a', ...mapping }] }),
  ],
  [
    "a mapping's network with an underscore",
    'replace',
    idleApp({ networks, container: { type: 'MESOS', portMappings: [mapping] } }),
  ],
  [
    'any ready status',
    'replace',
    idleApp({
      portDefinitions: [{ name: 'http' }],
      readinessChecks: [{ portName: 'http', httpStatusCodesForReady: [1000] }],
    }),
  ],
  ['a dependency with capitals', 'group', { dependencies: ['/My_DB'] }],
  [
    'the same Mesos check twice',
    'replace',
    idleApp({
      healthChecks: [
        { protocol: 'MESOS_HTTP', port: 80 },
        { port: 80, protocol: 'MESOS_HTTP' },
      ],
    }),
  ],
  ['a health check of the default mapping', 'partial', idleApp({ id: '/shop/web', networks, healthChecks: [{}] })],
  ['a `check` of the default mapping', 'replace', idleApp({ networks, check: { tcp: { portIndex: 0 } } })],
])('accepts %s, as the upstream Marathon does', async (_, route, body) => {
  expect(await put(route, body)).toBe('accepted');
});

test('refuses a health check of the default mapping in a complete definition', async () => {
  const { status } = await all.marathon.call('PUT', '/v2/apps/shop/web', idleApp({ networks, healthChecks: [{}] }));
  expect(status).toBe(422);
});

test('moves an app with a readiness check to a bridge network', async () => {
  await put('replace', idleApp({ readinessChecks: [{ portName: 'default' }] }));
  expect(await put('partial', { id: '/shop/web', networks: [{ mode: 'container/bridge' }] })).toBe('accepted');
});

test('creates the groups between a group and a nested one', async () => {
  const groups = ['x/y/z', 'x'].map((id) => ({ id, apps: [idleApp({ id: 'web' })] }));
  expect(await put('group', { groups })).toBe('accepted');
  expect(await get('/v2/groups/shop/x')).toMatchObject({
    apps: [{ id: '/shop/x/web' }],
    groups: [{ id: '/shop/x/y', groups: [{ id: '/shop/x/y/z', apps: [{ id: '/shop/x/y/z/web' }] }] }],
  });
});

test('changes enforceRole along with the apps of a group without an id', async () => {
  await put('group', {});
  expect(await put('group', { enforceRole: true, apps: [idleApp({ id: 'web' })] })).toBe('accepted');
});

test('leaves a pod as it is when its group is read and put back', async () => {
  await put('pod', idlePod());
  const pod = await get('/v2/pods/shop/pair');
  const { version: _, ...group } = await get('/v2/groups/shop');
  expect(await put('group', group)).toBe('accepted');
  expect(await get('/v2/pods/shop/pair')).toEqual(pod);
});

test('keeps the pods that a group was read without', async () => {
  await put('pod', idlePod());
  await all.marathon.call('POST', '/v2/pods', idlePod({ id: '/shop/inner/pair' }));
  const { version: _, ...group } = await get('/v2/groups/shop');
  const withoutInnerPods = { ...group, groups: [{ id: '/shop/inner', pods: [] }] };
  // The parameter lifts the strict rule against nested groups, which would hide the fault.
  expect(await put('group', withoutInnerPods, asStoredEarlier)).toBe('accepted');
  expect(await get('/v2/pods/shop/inner/pair')).toMatchObject({ id: '/shop/inner/pair' });
});
