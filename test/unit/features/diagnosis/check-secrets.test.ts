import { expect, it } from 'vitest';
import type { PodHealthCheck } from '#protocols/marathon/pods';
import type { AppHealthCheck } from '#protocols/marathon/types';
import { describeCheck, describePodCheck } from '../../../../src/features/diagnosis/check-failure.ts';

it.each([
  [{ exec: { command: { shell: 'redis-cli -a hunter ping' } } }, '`redis-cli -a (removed) ping`'],
  [{ exec: { command: { argv: ['redis-cli', '-a', 'two words', 'ping'] } } }, '`redis-cli -a (removed) ping`'],
  [{ http: { endpoint: 'web', path: '/health?token=hunter' } }, 'GET /health?token=(removed)'],
])("quotes the pod's check %j without its secret", (check, expected) => {
  expect(describePodCheck(check as PodHealthCheck, {})).toBe(expected);
});

it("quotes no part of a password from the user's shell", () => {
  const check = { protocol: 'COMMAND', command: { value: 'redis-cli -a two words ping' } } as AppHealthCheck;
  const labels = { 'devcluster.shell': '[[["healthChecks",0,"command","value"],13,22]]' };
  const app = { labels, healthChecks: [check] };
  expect(describeCheck(check, app)).toBe('`redis-cli -a (removed) ping`');
});
