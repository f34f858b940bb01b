import { afterEach, beforeEach, expect, it, onTestFinished, vi } from 'vitest';
import { DevclusterError } from '#support/errors';
import type { OperationContext } from '../../../../../src/features/context.ts';
import { type Attempt, waitForRecovery } from '../../../../../src/features/watch/internal/recovery.ts';
import { buildDestination } from '../../../../support/builders.ts';

const crashedTaskId = 'api.instance-5a1d0c3e-0000-4000-8000-000000000000._app.1';

// The app's first task has crashed after ten seconds.
const statuses = [
  { state: 'TASK_RUNNING', timestamp: 100 },
  { state: 'TASK_FAILED', timestamp: 110 },
];
const frameworks = [{ completed_tasks: [{ id: crashedTaskId, state: 'TASK_FAILED', statuses }] }];
const mesos = {
  state: async () => ({ frameworks, completed_frameworks: [] }),
  sandbox: () => Promise.reject(new Error('The sandbox is gone')),
};

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

const definition = { id: '/api', cmd: 'serve' };

function createRunningApp(fields: { cmd?: string; hasCrashed?: boolean } = {}) {
  const { cmd = definition.cmd, hasCrashed } = fields;
  const version = new Date().toISOString();
  const id = hasCrashed ? crashedTaskId.replace(/1$/, '2') : crashedTaskId;
  return {
    ...definition,
    cmd,
    version,
    instances: 1,
    tasksRunning: 1,
    tasks: [{ id, version, state: 'TASK_RUNNING', startedAt: version, healthCheckResults: [] }],
    ...(hasCrashed && { lastTaskFailure: { taskId: crashedTaskId, version, state: 'TASK_FAILED', message: 'exit 1' } }),
  };
}

/** @returns a function that lets time pass, and tells whether the app has recovered */
function followRecovery(error: Error, readApp: () => object) {
  const stop = new AbortController();
  onTestFinished(() => stop.abort());
  const none = async () => [];
  const activity = async () => ({ entries: [] });
  const marathon = { appsWithTasks: async () => [readApp()], pods: none, queue: none, deployments: none, activity };
  const attempt = { error, changes: [], plan: { kind: 'app', id: '/api', definition, jobs: [] } };
  let hasRecovered = false;
  waitForRecovery(
    { signal: stop.signal } as OperationContext,
    buildDestination({ marathon, mesos: async () => mesos }),
    attempt as unknown as Attempt,
  ).then(
    () => (hasRecovered = true),
    () => {},
  );
  return (ms: number) => vi.advanceTimersByTimeAsync(ms).then(() => hasRecovered);
}

it('takes a crashed app for recovered only when it has outlived its crashed task', async () => {
  const app = createRunningApp({ hasCrashed: true });
  const hasRecoveredAfter = followRecovery(new DevclusterError('deployment', 'DEPLOYMENT_FAILED', 'crash'), () => app);
  expect(await hasRecoveredAfter(9000)).toBe(false);
  expect(await hasRecoveredAfter(9000)).toBe(true);
});

it("ends a job's failure when another command has deployed that definition", async () => {
  let app = createRunningApp();
  const hasRecoveredAfter = followRecovery(new DevclusterError('deployment', 'PREPARE_FAILED', 'job'), () => app);
  expect(await hasRecoveredAfter(9000)).toBe(false);
  app = createRunningApp({ cmd: 'other' });
  expect(await hasRecoveredAfter(9000)).toBe(false);
  app = createRunningApp();
  expect(await hasRecoveredAfter(9000)).toBe(true);
});
