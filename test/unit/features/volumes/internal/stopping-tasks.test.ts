import { expect, it } from 'vitest';
import {
  isAppStopping,
  type ObservedApp,
  type StopObservation,
} from '../../../../../src/features/volumes/internal/stopping-tasks.ts';

const users = ['a', 'b'].map((id) => ({ tasks: [{ id }] }));
const unreported = { reportsKills: false };
const replaced = (alive: boolean) => ({
  activeTaskIds: ['b', 'new'],
  workloads: [
    { id: '/db', healthChecks: [{}], tasks: [{ id: 'new', state: 'TASK_RUNNING', healthCheckResults: [{ alive }] }] },
  ],
});
const unready = { currentActions: [{ app: '/db', readinessCheckResults: [{ ready: false }] }] };

it.each<[string, boolean, Partial<ObservedApp>, object]>([
  ['no kill has begun', false, {}, {}],
  ['a signalled task runs', true, {}, { signalledTaskIds: ['a'] }],
  ['the signalled task has ended', false, {}, { signalledTaskIds: ['a'], activeTaskIds: ['b'] }],
  ['a pod is scaled down', true, { isRolling: false }, { currentActions: [{ pod: '/db' }] }],
  ['only kept instances run', false, { isRolling: false, keptInstances: 1 }, { activeTaskIds: ['b'] }],
  ['an unreported upgrade has begun', true, unreported, {}],
  ['it waits for another app', false, unreported, { currentActions: [{ app: '/other' }] }],
  ['it waits for an unhealthy replacement', false, unreported, replaced(false)],
  ['it waits for an unready replacement', false, unreported, { ...replaced(true), ...unready }],
  ['the replacement is healthy', true, unreported, replaced(true)],
])('if %s, an app counts as stopping: %s', (_, expected, fields, observed) => {
  const app = { id: '/db', users, keptInstances: 0, isRolling: true, reportsKills: true, ...fields };
  const usual = { activeTaskIds: ['a', 'b'], signalledTaskIds: [], workloads: [], currentActions: [{ app: '/db' }] };
  expect(isAppStopping(app, { ...usual, ...observed } as unknown as StopObservation)).toBe(expected);
});
