import { expect, it } from 'vitest';
import { needsUptime } from '../../../../src/features/app-state/stay-up.ts';

const secondsAgo = (seconds: number) => new Date(Date.UTC(2030, 0) - seconds * 1000).toISOString();

const createApp = (ages: number[], fields = {}) => ({
  instances: 2,
  tasks: ages.map((age) => ({ state: 'TASK_RUNNING', startedAt: secondsAgo(age) })),
  ...fields,
});

const crashed = { lastTaskFailure: { version: secondsAgo(500) } };

it.each([
  ['has stayed up', createApp([2, 9]), false],
  ['has a task that has just started', createApp([0.5, 9]), true],
  ['lacks a task', createApp([9]), true],
  ['may be between two crashes', createApp([2, 90], crashed), true],
  ['has long recovered from a crash', createApp([70, 90], crashed), false],
])('decides whether to wait for an app that %s', (_, app, expected) => {
  expect(needsUptime({ apps: [app as never], pods: [] }, secondsAgo(0), 1000)).toBe(expected);
});

it.each([
  [2, false],
  [0.5, true],
])('decides whether to wait for a pod that has run for %d s', (age, expected) => {
  const instances = [{ statusSince: secondsAgo(age), containers: [{ status: 'TASK_RUNNING' }] }];
  const pod = { spec: { containers: [{}], scaling: { instances: 1 } }, instances, terminationHistory: [] };
  expect(needsUptime({ apps: [], pods: [pod as never] }, secondsAgo(0), 1000)).toBe(expected);
});
