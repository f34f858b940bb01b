import { expect, it } from 'vitest';
import { noProgress } from '#support/logging/progress';
import { findProblems } from '../../../../src/features/preflight/find-problems.ts';
import { buildDestination } from '../../../support/builders.ts';
import { app, check } from './check.ts';

const stopsFirst = { upgradeStrategy: { minimumHealthCapacity: 0, maximumOverCapacity: 1 } };
const http = { healthChecks: [{ protocol: 'HTTP' }] };
const overlap = { problem: expect.stringContaining('together'), remedy: expect.stringContaining('MESOS_HTTP') };

it.each([
  ['an HTTP check', http],
  ['a TCP check', { healthChecks: [{ protocol: 'TCP' }] }],
  ['a readiness check', { readinessChecks: [{}], portDefinitions: [{ name: 'http-api' }] }],
])('warns that the versions of an app with %s overlap, and lets strict mode accept it', (_, fields) => {
  const findings = check([app({ ...fields, ...stopsFirst })]);
  expect(findings).toMatchObject([overlap]);
  expect(findings[0]?.failsUpstream).toBeUndefined();
});

it.each([
  ['no check', stopsFirst],
  ['a check of Mesos', { healthChecks: [{ protocol: 'HTTP' }, { protocol: 'MESOS_HTTP' }], ...stopsFirst }],
  ['a minimum above 0', { ...http, upgradeStrategy: { minimumHealthCapacity: 0.5 } }],
  ['no spare capacity', { ...http, upgradeStrategy: { minimumHealthCapacity: 0, maximumOverCapacity: 0 } }],
  ['no instances', { ...http, ...stopsFirst, instances: 0 }],
])('finds no overlap in an app with %s', (_, fields) => {
  expect(check([app(fields)])).not.toContainEqual(expect.objectContaining(overlap));
});

it('warns of the overlap on a target', async () => {
  const context = { env: {}, cwd: '/', progress: noProgress, signal: new AbortController().signal };
  const file = { source: 'web.json', apps: [{ id: '/web', cmd: 'serve', ...http, ...stopsFirst }], groups: [] };
  expect(await findProblems(context, buildDestination({ marathon: {} }), [file])).toMatchObject([overlap]);
});
