import { beforeEach, describe, expect, it } from 'vitest';
import type { MarathonEvent } from '#protocols/marathon/types';
import type { MarathonClient } from '../../../../src/clients/marathon.ts';
import type { DeploymentVerification } from '../../../../src/features/rollout/internal/deployment-state.ts';
import { applyChange } from '../../../../src/features/rollout/wait.ts';
import { buildMarathonClient } from '../../../support/builders.ts';
import { deadlineMs } from '../../../support/deadline.ts';
import { simulateTime } from '../../../support/fake-time.ts';
import { createFakeEvidence } from '../fake-evidence.ts';

const result = { version: '2026-01-01T00:00:00.000Z', deploymentId: 'd1' };

/** A Marathon whose deployment never ends, and whose event stream ends when it is closed. */
function busyMarathon(): MarathonClient {
  async function* events(signal?: AbortSignal): AsyncGenerator<MarathonEvent> {
    yield { eventType: 'event_stream_attached' } as MarathonEvent;
    if (!signal?.aborted) await new Promise((resolve) => signal?.addEventListener('abort', resolve, { once: true }));
  }
  const running = [{ id: 'd1', affectedApps: ['/a'], steps: [] }];
  return buildMarathonClient({
    events,
    deployments: async () => running,
    queue: async () => [],
    pods: async () => [],
    appsWithTasks: async () => [],
  });
}

beforeEach(simulateTime);

describe('an interrupted wait for a deployment', () => {
  const interruption = new Error('interrupted');
  const options = (signal: AbortSignal) => ({ timeoutMs: deadlineMs, onProgress: () => {}, signal });

  it('ends with the interruption before the change', async () => {
    let changed = false;
    const change = async () => {
      changed = true;
      return result;
    };
    const deploying = applyChange(busyMarathon(), change, options(AbortSignal.abort(interruption)));
    await expect(deploying).rejects.toBe(interruption);
    expect(changed).toBe(false);
  });

  it('ends with the interruption during the change', async () => {
    const controller = new AbortController();
    const change = async () => {
      controller.abort(interruption);
      return result;
    };
    await expect(applyChange(busyMarathon(), change, options(controller.signal))).rejects.toBe(interruption);
  });

  it('ends with the interruption while it waits', async () => {
    const controller = new AbortController();
    const marathon = busyMarathon();
    const queue = async () => {
      controller.abort(interruption);
      return [];
    };
    const deploying = applyChange({ ...marathon, queue }, async () => result, options(controller.signal));
    await expect(deploying).rejects.toBe(interruption);
  });
});

describe('a deployment that Marathon calls a success', () => {
  const task = (start: number, state: string) => ({
    id: `a.instance-1._app.${start}`,
    state,
    healthCheckResults: [],
  });
  const app = (tasksRunning: number, start: number) => ({
    id: '/a',
    instances: 1,
    tasksRunning,
    versionInfo: { lastConfigChangeAt: '1' },
    tasks: [task(start, tasksRunning > 0 ? 'TASK_RUNNING' : 'TASK_FAILED')],
    lastTaskFailure: { taskId: `a.instance-1._app.${start}`, message: 'Command exited with status 3', version: '1' },
  });
  const failure = {
    eventType: 'status_update_event',
    appId: '/a',
    taskId: 'a.instance-1._app.1',
    host: 'h',
    taskStatus: 'TASK_FAILED',
    message: 'Command exited with status 3',
  };
  /**
   * A Marathon that is done at once, after these tasks have failed; each look at the app shows the next of `sights`,
   * and then the last again.
   */
  function marathonAfter(failed: readonly number[], ...sights: ReturnType<typeof app>[]): MarathonClient {
    async function* events(signal: AbortSignal) {
      yield { eventType: 'event_stream_attached' };
      yield* failed.map((start) => ({ ...failure, taskId: task(start, '').id }));
      yield { eventType: 'deployment_success', id: 'd1', plan: { id: 'd1', steps: [] } };
      await new Promise((resolve) => signal.addEventListener('abort', resolve, { once: true }));
    }
    const appsWithTasks = async () => [sights.length > 1 ? sights.shift()! : sights[0]!];
    return buildMarathonClient({
      events,
      appsWithTasks,
      deployments: async () => [],
      queue: async () => [],
      pods: async () => [],
    });
  }
  const quickMarathon = (...sights: ReturnType<typeof app>[]) => marathonAfter([1], ...sights);
  const deploy = (marathon: MarathonClient, timeoutMs = deadlineMs, more: Partial<DeploymentVerification> = {}) =>
    applyChange(marathon, async () => result, {
      timeoutMs,
      onProgress: () => {},
      verification: {
        apps: ['/a'],
        stayUpMs: 1,
        evidence: createFakeEvidence({ lines: async () => ['no database'] }),
        ...more,
      },
    });

  it('succeeds when its app stays up', async () => {
    expect(await deploy(quickMarathon(app(1, 1)))).toMatchObject({ state: 'success' });
    expect(await deploy(quickMarathon(app(0, 1), app(1, 2)))).toMatchObject({ state: 'success' });
  });

  it('succeeds however often its app crashed before the deployment', async () => {
    expect(await deploy(marathonAfter([], app(0, 9), app(1, 10)))).toMatchObject({ state: 'success' });
  });

  it('fails when the app keeps crashing, even if nothing had to change', async () => {
    await expect(deploy(marathonAfter([1, 2, 3, 4, 5], app(0, 5)))).rejects.toMatchObject({
      code: 'DEPLOYMENT_FAILED',
      message: 'The deployment of /a fails:\n/a: exited with 3 (start 5): `no database`',
    });
  });

  it('succeeds despite crashes with mayEnd, and names the failed task in the outcome', async () => {
    expect(await deploy(quickMarathon(app(0, 5)), deadlineMs, { mayEnd: true })).toMatchObject({
      state: 'success',
      failedTask: { appId: '/a', taskId: failure.taskId, what: '/a on h: TASK_FAILED, Command exited with status 3' },
    });
  });

  it('times out while a crashing app runs for a moment, and reports its last crash', async () => {
    await expect(deploy(quickMarathon(app(1, 2)), 5, { stayUpMs: 60_000 })).rejects.toMatchObject({
      code: 'DEPLOYMENT_TIMEOUT',
      message: expect.stringContaining('Command exited with status 3'),
    });
  });

  it('times out if the app does not run in time', async () => {
    await expect(deploy(quickMarathon(app(0, 1)), 5)).rejects.toMatchObject({ code: 'DEPLOYMENT_TIMEOUT' });
  });
});

describe('a deployment whose final event was lost in a change of the leader', () => {
  /** A Marathon whose stream ends at once; at the next request the deployment isn't listed any more. */
  function changedLeader(action: string, apps: object[]): MarathonClient {
    const deployment = { id: 'd1', affectedApps: ['/a'], steps: [{ actions: [{ action, app: '/a' }] }] };
    const listed = [[deployment]];
    async function* events() {
      yield { eventType: 'event_stream_attached' };
    }
    return buildMarathonClient({
      events,
      appsWithTasks: async () => apps,
      deployments: async () => listed.shift() ?? [],
      queue: async () => [],
      pods: async () => [],
    });
  }
  const app = (version: string) => ({ id: '/a', instances: 0, tasksRunning: 0, tasks: [], version });
  const newer = app('2026-01-01T00:00:00.000Z');
  const older = app('2025-01-01T00:00:00.000Z');

  it.each([
    ['done when its app has the new version', 'StartApplication', [newer], 'success'],
    ['cancelled when its app has another version', 'ScaleApplication', [older], 'failed'],
    ['cancelled when somebody removed its app', 'StartApplication', [], 'failed'],
    ['done when it was to remove the app', 'StopApplication', [], 'success'],
    ['cancelled when the app that it was to remove is there', 'StopApplication', [older], 'failed'],
  ])('was %s', async (_, action, apps, state) => {
    const options = { timeoutMs: deadlineMs, onProgress: () => {} };
    expect(await applyChange(changedLeader(action, apps), async () => result, options)).toMatchObject({ state });
  });
});

it('reports why an app waits, unless it only waits for its turn in this deployment', async () => {
  const waiting = { id: '/web', instances: 1, tasksRunning: 0, tasks: [], version: result.version };
  const heldBy = async (id: string) => {
    const currentActions = [{ action: 'StartApplication', app: '/db' }];
    const deployment = { id, affectedApps: ['/db', '/web'], steps: [], currentActions };
    const listed = [[{ id: 'd1', affectedApps: ['/web'], steps: [] }], [deployment, { id: 'd1', affectedApps: [] }]];
    async function* events() {
      yield { eventType: 'event_stream_attached' };
    }
    const marathon = buildMarathonClient({
      events,
      appsWithTasks: async () => [waiting],
      deployments: async () => listed.shift() ?? [],
      queue: async () => [],
      pods: async () => [],
    });
    const said: string[] = [];
    await applyChange(marathon, async () => result, { timeoutMs: deadlineMs, onProgress: (text) => said.push(text) });
    return said;
  };
  const [own, other] = await Promise.all([heldBy('d1'), heldBy('d2')]);
  expect(own).toEqual([]);
  expect(other).toEqual(['/web: waiting for the deployment of /db']);
});
