import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { noProgress } from '#support/logging/progress';
import type { Json } from '#support/values/map-strings';
import { toDefinitions } from '../../../../src/features/definitions/definition.ts';
import { findProblems } from '../../../../src/features/preflight/find-problems.ts';
import { warnOfStallingEdit } from '../../../../src/features/preflight/stalling-edits.ts';
import { app, check, propose } from './check.ts';

const checkedBy = (...protocols: string[]) => ({ healthChecks: protocols.map((protocol) => ({ protocol })) });
const sized = (instances: number, maximumOverCapacity: number, minimumHealthCapacity = 0) => ({
  instances,
  upgradeStrategy: { minimumHealthCapacity, maximumOverCapacity },
});
const volume = {
  container: { type: 'MESOS', volumes: [{ containerPath: 'data', mode: 'RW', persistent: { size: 1 } }] },
};
const isStall = ({ kind }: { kind: string }) => kind === 'upgrade';

it.each([
  ['an HTTP check', { ...checkedBy('HTTP'), ...sized(1, 0) }, /maximumOverCapacity` to 1, or .* to MESOS_HTTP\./],
  ['a share below one instance', { ...checkedBy('TCP'), ...sized(4, 0.2) }, /to MESOS_TCP\./],
  ['a volume', { ...checkedBy('HTTP'), ...volume }, /^In its definition, or the patch that overrides it, change/],
  [
    'a readiness check',
    { readinessChecks: [{}], portDefinitions: [{ name: 'http-api' }], ...sized(1, 0) },
    /add a MESOS_HTTP/,
  ],
  ['a `check`', { check: { exec: { command: { shell: 'true' } } }, ...sized(1, 0) }, /add a MESOS_HTTP/],
])('warns of an app with %s, and neither blocks nor patches it', (_, fields, remedy) => {
  const findings = check([app(fields)]).filter(isStall);
  expect(findings.map((each) => [each.remedy, each.blocks, each.fix])).toEqual([
    [expect.stringMatching(remedy), undefined, undefined],
  ]);
});

it.each([
  ['no check', sized(1, 0)],
  ['one check of Mesos among others', { ...checkedBy('HTTP', 'MESOS_TCP'), ...sized(1, 0) }],
  ['the default strategy', checkedBy('HTTP')],
  ['one extra instance', { ...checkedBy('HTTP'), ...sized(5, 0.2, 1) }],
  ['no instances', { ...checkedBy('HTTP'), ...sized(0, 0) }],
])('accepts an app with %s', (_, fields) => {
  expect(check([app(fields)])).toEqual([]);
});

it.each([{ instances: 10 }, sized(10, 0.2, 0.5)])('proposes no stalling strategy when it limits %j', (fields) => {
  const { solved, unsolved } = propose([
    app({ ...checkedBy('HTTP'), ...fields, constraints: [['hostname', 'UNIQUE']] }),
  ]);
  expect(solved).toMatchObject([
    { fix: { edits: { set: { instances: 3, upgradeStrategy: { maximumOverCapacity: 1 } } } } },
  ]);
  expect(unsolved).toEqual([]);
});

it('finds no stall in the samples or the production example', () => {
  const root = join(import.meta.dirname, '../../../..');
  const examples = readdirSync(join(root, 'examples/production/marathon')).map(
    (name) => `examples/production/marathon/${name}`,
  );
  for (const file of ['templates/samples/samples.json', ...examples])
    expect(check([JSON.parse(readFileSync(join(root, file), 'utf8'))]).filter(isStall), file).toEqual([]);
});

it.each([
  ['the same check', 'HTTP', 1, 'abc', ['never finishes']],
  ['a new check', 'MESOS_HTTP', 1, 'abc', ['this upgrade will stall']],
  ['a new check for a stopped app', 'MESOS_HTTP', 0, 'abc', []],
  ['a new check on the embedded Marathon', 'MESOS_HTTP', 1, 'embedded', []],
])('judges %s on a target', async (_, protocol, instances, buildref, problems) => {
  const marathon = {
    apps: async () => [app({ ...checkedBy('HTTP'), instances })],
    info: async () => ({ buildref, version: '1.11.24' }),
  };
  const file = toDefinitions('web.json', app({ ...checkedBy(protocol), ...sized(1, 0) }) as Json);
  const findings = await findProblems({} as never, { marathon } as never, [file]);
  expect(findings.map(({ problem }) => problem)).toEqual(problems.map((text) => expect.stringContaining(text)));
});

it.each([
  ['a crashing deployment', {}, 1],
  ['a crash of an earlier version', { lastTaskFailure: { version: '2026-01-01T00:00:00.000Z' } }, 0],
  ['no deployment', { deployments: [] }, 0],
  ['one instance', { instances: 1 }, 0],
  ['no health check', { healthChecks: [] }, 0],
  ['room for an extra task', { upgradeStrategy: { minimumHealthCapacity: 1, maximumOverCapacity: 0.5 } }, 0],
  ['no minimum of healthy tasks', sized(2, 0), 0],
])('judges the correction of an app with %s', async (_, fields, count) => {
  const upgradeStrategy = { minimumHealthCapacity: 1, maximumOverCapacity: 0 };
  const version = '2026-01-02T00:00:00.000Z';
  const state = { version, lastTaskFailure: { version }, deployments: [{ id: 'a' }] };
  const running = { ...checkedBy('MESOS_TCP'), instances: 2, upgradeStrategy, ...state, ...fields };
  const marathon = {
    apps: async () => [app({ ...running, lastTaskFailure: undefined })],
    app: async () => app(running),
    info: async () => ({ buildref: 'embedded', version: '1.11.24' }),
  };
  const findings = await findProblems({} as never, { marathon } as never, [
    toDefinitions('web.json', app(running) as Json),
  ]);
  expect(findings.map(({ remedy }) => remedy)).toEqual(
    Array(count).fill(expect.stringContaining('restart-app /web --force')),
  );
});

it.each([
  ['a restart', 'replace', 'HTTP', ['never finishes']],
  ['a scaling', 'scale', 'HTTP', []],
  ['a sound restart', 'replace', 'MESOS_HTTP', []],
] as const)('judges %s on an upstream Marathon that lists no apps', async (_, kind, protocol, expected) => {
  const marathon = { apps: async () => undefined, info: async () => ({ buildref: 'abc', version: '1.11.24' }) };
  const current = app({ ...checkedBy(protocol), ...sized(1, 0) }) as never;
  const warnings: string[] = [];
  const progress = { ...noProgress, warn: (text: string) => void warnings.push(text) };
  await warnOfStallingEdit({ progress }, marathon as never, { kind, current, next: current });
  expect(warnings).toEqual(expected.map((text) => expect.stringContaining(text)));
});
