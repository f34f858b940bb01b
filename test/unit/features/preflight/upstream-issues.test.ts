import { fileURLToPath } from 'node:url';
import { describe, expect, it } from 'vitest';
import { appRules } from '#protocols/marathon/upstream-rules/apps';
import { externalVolumeRules } from '#protocols/marathon/upstream-rules/external-volumes';
import { groupRules } from '#protocols/marathon/upstream-rules/groups';
import { findUpstreamIssues } from '#protocols/marathon/upstream-rules/index';
import { podRules } from '#protocols/marathon/upstream-rules/pods';
import { sharedPartRules } from '#protocols/marathon/upstream-rules/shared-parts';
import { noProgress } from '#support/logging/progress';
import type { Json } from '#support/values/map-strings';
import { applyDefaults } from '../../../../src/config/defaults.ts';
import type { OperationContext } from '../../../../src/features/context.ts';
import { assertGroupsNotSplit } from '../../../../src/features/definitions/cross-validate.ts';
import { toDefinitions } from '../../../../src/features/definitions/definition.ts';
import { patchDefinition } from '../../../../src/features/definitions/patches.ts';
import { sampleDefinitions } from '../../../../src/features/definitions/samples.ts';
import { validateDefinitions } from '../../../../src/features/definitions/validate.ts';
import { checkWithPreflight } from '../../../../src/features/loading/check.ts';
import { formatProblems } from '../../../../src/features/loading/problems.ts';
import { describeUpdateIssues } from '../../../../src/features/preflight/upstream-issues.ts';
import { buildDestination } from '../../../support/builders.ts';
import { fakeRuntime } from '../../cluster/fakes.ts';
import { consequenceExamples, database, fileExamples, requestExamples } from './upstream-examples.ts';

interface Setup {
  isTarget?: boolean;
  flags?: object;
  apps?: object[];
  groups?: { id: string; enforceRole: boolean }[];
}

/** Returns all warnings of a deployment, and fails if the definition is rejected. */
async function listWarnings(
  document: object,
  { isTarget, flags, apps = [], groups = [] }: Setup = {},
): Promise<string[]> {
  const context = { progress: noProgress } as OperationContext;
  const marathon = {
    info: async () => ({
      version: '1.11.24',
      marathon_config: { features: ['external_volumes'], default_network_name: 'test', ...flags },
    }),
    apps: async () => apps,
    pods: async () => [],
    group: async (id: string) => (id === '/' ? { id, groups } : (groups.find((group) => group.id === id) ?? { id })),
  };
  const cluster = {
    runtime: fakeRuntime(),
    record: { name: 'test', config: applyDefaults({}, 'test') },
    plan: { runtime: 'docker', nodes: [] },
  };
  const destination = buildDestination({ marathon, ...(!isTarget && { cluster }) });
  const definitions = [{ ...toDefinitions('apps.json', document as Json), secrets: new Map() }];
  assertGroupsNotSplit(definitions);
  const problems = await checkWithPreflight(context, destination, definitions, () =>
    validateDefinitions(destination.marathon, definitions),
  );
  return formatProblems(problems);
}

const examples = [...fileExamples, ...requestExamples];

it('has an example for each rule', () => {
  const rules = [...appRules, ...externalVolumeRules, ...groupRules, ...podRules, ...sharedPartRules];
  expect(new Set([...examples, ...consequenceExamples].map(({ rule }) => rule))).toEqual(
    new Set(rules.map(({ name }) => name)),
  );
});

it.each(examples)('finds only $rule in its example on the route $route', ({ rule, route, broken, fixed }) => {
  const context = {
    findGroup: (id: string) => ({ '/shop/back': {}, '/team': { enforceRole: true } })[id],
    findApp: (id: string) => (id === '/shop/web' ? { id } : undefined),
  };
  expect(findUpstreamIssues({ route, id: '/', body: broken }, context)).toMatchObject([{ rule }]);
  expect(findUpstreamIssues({ route, id: '/', body: fixed }, context)).toEqual([]);
});

describe.each([{ isTarget: false }, { isTarget: true }])('with isTarget: $isTarget', (setup) => {
  it.each(fileExamples)('warns of $rule, and of nothing new once the advice is followed', async ({ broken, fixed }) => {
    const before = await listWarnings(broken, setup);
    const isUpstream = (warning: string) => /^\S+: Marathon 1\.11 (refuses|ignores|mishandles) /.test(warning);
    expect(before.filter(isUpstream)).toEqual([expect.stringMatching(/\/shop\/(web|pair)/)]);
    const unrelated = before.filter((warning) => !isUpstream(warning));
    expect((await listWarnings(fixed, setup)).filter((warning) => !unrelated.includes(warning))).toEqual([]);
  });
});

const shop = { id: '/shop', apps: [database] };
const enforcing = { groups: [{ id: '/shop', enforceRole: true }] };
const withoutRole = { ...database, role: undefined };
const nested = { id: '/shop/back', apps: [{ ...database, id: 'db' }] };
const pod = {
  id: '/pair',
  containers: [{ name: 'main', resources: { cpus: 0.1 }, exec: { command: { shell: 'serve' } } }],
};

it.each<[string, object, Setup]>([
  ["Marathon's own role", shop, { flags: { mesos_role: 'shop' } }],
  ['a role that Marathon enforces by default', shop, { flags: { new_group_enforce_role: 'Top' } }],
  ['the role that the app has on the target', shop, { isTarget: true, apps: [database] }],
  ['a nested group in one that enforces the role', nested, enforcing],
  ['a volume whose role the file enforces', { ...shop, enforceRole: true, apps: [withoutRole] }, {}],
  ['a volume whose role the deployed group enforces', withoutRole, enforcing],
  ['a pod that a patch has scaled', patchDefinition(pod, pod.id, [{ app: '*', set: { instances: 2 } }]), {}],
])("doesn't warn of %s", async (_, document, setup) => {
  expect(await listWarnings(document, setup)).toEqual([]);
});

it.each<[string, Setup]>([
  ['the app runs locally', { apps: [database] }],
  ['the deployed group enforces it', enforcing],
])("warns of a role that the group's file doesn't enforce, although %s", async (_, setup) => {
  expect(await listWarnings(shop, setup)).toEqual([expect.stringContaining('`enforceRole: true`')]);
});

it.each([undefined, 'samples:1'])('finds no issue in the samples with the image %s', async (image) => {
  const templates = fileURLToPath(new URL('../../../../templates', import.meta.url));
  const values = { cluster: { name: 'test', domain: 'mesos' }, node: 'node', samplesDir: '/samples', nodes: 3, image };
  const body = await sampleDefinitions(templates, values);
  expect(findUpstreamIssues({ route: 'group', id: body.id, body })).toEqual([]);
});

it('warns only of the rules that an update newly breaks', () => {
  const fields = { healthChecks: [{ protocol: 'MESOS_TCP', portIndex: 1 }] };
  expect(describeUpdateIssues(database, fields)).toEqual([
    expect.objectContaining({ text: expect.stringContaining('/shop/web: Marathon 1.11 refuses healthChecks[0]') }),
  ]);
  expect(describeUpdateIssues({ ...database, ...fields }, { mem: 64 })).toEqual([]);
});

it('checks an update whose legacy fields replace the stored networks', () => {
  const stored = { id: '/web', cmd: 'serve', networks: [{ mode: 'host' }], portDefinitions: [{ port: 10_000 }] };
  const container = { docker: { image: 'web', network: 'HOST' } };
  expect(describeUpdateIssues(stored, { container, healthChecks: [{ protocol: 'MESOS_TCP', portIndex: 1 }] })).toEqual([
    expect.objectContaining({ text: expect.stringContaining('refuses healthChecks[0]') }),
  ]);
});

it.each([
  ['a top-level group', { id: '/shop' }, 0],
  ['a nested group', { id: '/shop/back' }, 1],
  ['the root group', { id: '/' }, 1],
  ['a group with a subgroup', { id: '/shop', groups: [{ id: 'back' }] }, 1],
])('warns of what sending %s in parts would drop', async (_, group, count) => {
  const apps = [{ id: 'web', cmd: 'serve', executorResources: { cpus: 0.2, mem: 40 }, uris: ['http://files/a.tar'] }];
  const warnings = await listWarnings({ ...group, apps }, { isTarget: true });
  expect(warnings.filter((warning) => warning.includes('ignores executorResources'))).toHaveLength(count);
  expect(warnings.filter((warning) => warning.includes('mishandles uris'))).toHaveLength(1);
});
