// The states are those that Marathon 1.11.24 shows, where a stopping task looks like any other.
import { afterEach, describe, expect, it, vi } from 'vitest';
import type { AppInfo } from '#protocols/marathon/types';
import { DevclusterError } from '#support/errors';
import type { ChangeRequest } from '../../../../src/features/rollout/change.ts';
import { submitOnce } from '../../../../src/features/rollout/submit-once.ts';
import { buildAppInfo, buildMarathonClient } from '../../../support/builders.ts';

const [v1, v2] = ['2026-01-01T00:00:00.000Z', '2026-01-02T00:00:00.000Z'];
const id = '/db';
const container = { type: 'MESOS', volumes: [{ containerPath: 'data', mode: 'RW', persistent: { size: 5 } }] };
const upgradeStrategy = { minimumHealthCapacity: 0.5, maximumOverCapacity: 0 };
const define = (cmd: string, instances: number, protocol = 'MESOS_HTTP') => ({
  id,
  cmd,
  instances,
  role: 'data',
  container,
  upgradeStrategy,
  healthChecks: [{ protocol, portIndex: 0 }],
});

const kinds = {
  old: { state: 'TASK_RUNNING', version: v1, healthCheckResults: [{ alive: true }] },
  ready: { state: 'TASK_RUNNING', version: v2, healthCheckResults: [{ alive: true }] },
  starting: { state: 'TASK_RUNNING', version: v2 },
  sick: { state: 'TASK_RUNNING', version: v2, healthCheckResults: [{ alive: false }] },
  relapsed: { state: 'TASK_RUNNING', version: v2, healthCheckResults: [{ alive: false, firstSuccess: v2 }] },
  killed: { state: 'TASK_KILLED' },
  crashed: { state: 'TASK_FAILED' },
};

interface Scenario {
  tasks: (keyof typeof kinds)[];
  instances?: number;
  /** The number of instances before the running deployment. */
  previousInstances?: number;
  isUpgrading?: boolean;
  protocol?: string;
  delaySeconds?: number;
  queued?: number;
  buildref?: string;
}

afterEach(() => void vi.useRealTimers());

/** Nothing changes on this Marathon by itself, and a scaling ends its tasks at once. `log` has the requests. */
function createMarathon({ tasks: names, instances = names.length, isUpgrading = true, ...scenario }: Scenario) {
  const log: string[] = [];
  const tasks = names.map((name, i) => ({
    id: `${name}-${i}`,
    localVolumes: [{ persistenceId: `${i}` }],
    ...kinds[name],
  }));
  const lastTaskFailure = { taskId: tasks.find(({ state }) => state === 'TASK_FAILED')?.id, version: v2 };
  const versionInfo = { lastConfigChangeAt: v2 };
  const app = { ...define('new', instances, scenario.protocol), version: v2, versionInfo, tasks, lastTaskFailure };
  const currentActions = [{ action: 'RestartApplication', app: id, readinessCheckResults: [] }];
  let deployments = isUpgrading ? [{ id: 'upgrade', affectedApps: [id, '/web'], currentActions }] : [];
  const accept = async (request: string) => {
    log.push(request);
    return { deploymentId: 'next', version: v2 };
  };
  const scaleAway = (ids: readonly string[], remaining: number) => {
    for (const task of tasks) if (ids.includes(task.id)) task.state = 'TASK_KILLED';
    [app.instances, deployments] = [remaining, []];
  };
  const read = () => buildAppInfo(structuredClone(app));
  const marathon = buildMarathonClient({
    leader: async () => undefined,
    info: async () => ({ version: '1.11.24', buildref: scenario.buildref ?? '9ee9f3ceb' }),
    deployments: async () => deployments,
    queue: async () => [
      { app: { id }, count: scenario.queued ?? 1, delay: { timeLeftSeconds: scenario.delaySeconds ?? 0 } },
    ],
    app: async (wanted) => (wanted === id ? read() : { id: wanted, cmd: 'web', instances: 1 }),
    workloads: async () => [read()],
    versions: async () => [v2, v1],
    version: async () => define('old', scenario.previousInstances ?? instances, scenario.protocol),
    patchApp(_, fields) {
      if (fields.instances === 0)
        scaleAway(
          tasks.map((task) => task.id),
          0,
        );
      return accept(`patch to ${fields.instances}`);
    },
    killAndScale(ids) {
      scaleAway(ids, app.instances - ids.length);
      return accept(`scale away ${ids}`);
    },
    putApp: (sent) => accept(`put ${sent.id}`),
    restartApp: () => accept('restart'),
    removeApp: () => accept('remove'),
  });
  return {
    marathon,
    log,
    fix: { kind: 'putApp', app: define('fixed', instances, scenario.protocol) } as ChangeRequest,
  };
}

/** @returns the requests, the reports of a stall, and the reason for a refusal */
async function submit({ marathon, log, fix }: ReturnType<typeof createMarathon>, request = fix): Promise<string[]> {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] });
  let hasEnded = false;
  const onStall = () => log.push('stalls');
  void submitOnce(marathon, request, { force: true }, { waitForVolumes: (wait) => wait({ onStall }) })
    .catch((error: Error) => log.push(/\/db ([\w ]+),/.exec(error.message)?.[1] ?? error.message))
    .finally(() => (hasEnded = true));
  while (!hasEnded) {
    await vi.dynamicImportSettled();
    await vi.advanceTimersByTimeAsync(10_000);
  }
  return log;
}

const [stopping, waiting, put] = ['may still be stopping', 'waits for its next task', 'put /db'];

describe('a forced upgrade', () => {
  it.each<[string, Scenario, string[]]>([
    ['is refused while the only old task stops', { tasks: ['old'] }, [stopping]],
    ['is refused while the first of three stops', { tasks: ['old', 'old', 'old'] }, [stopping]],
    ['is refused while the second of three stops', { tasks: ['ready', 'old', 'old'] }, [stopping]],
    ['is refused after a new task was healthy for a while', { tasks: ['relapsed', 'old', 'old'] }, [stopping]],
    [
      'is refused if an added instance is ready',
      { tasks: ['old', 'ready', 'starting'], previousInstances: 1 },
      [stopping],
    ],
    ['is refused between two tasks', { tasks: ['killed'] }, [waiting]],
    ['is refused just before a crashed task is launched again', { tasks: ['crashed'], delaySeconds: 1 }, [waiting]],
    ['is sent if the upgrade has stalled on an HTTP check', { tasks: ['old'], protocol: 'HTTP' }, [put]],
    ['is sent if all is well', { tasks: ['ready'], isUpgrading: false }, [put]],
    ['first stops an unhealthy task', { tasks: ['sick'] }, ['patch to 0', put]],
    [
      'first stops an unhealthy task without a deployment',
      { tasks: ['sick'], isUpgrading: false },
      ['patch to 0', put],
    ],
    ['first stops a task that is starting', { tasks: ['starting'] }, ['patch to 0', put]],
    [
      'first stops a crashed task whose launch is delayed',
      { tasks: ['crashed'], delaySeconds: 9 },
      ['patch to 0', put],
    ],
    ['stops only the unhealthy one of three', { tasks: ['sick', 'old', 'old'] }, ['scale away sick-0', put]],
    ['is sent if the upgrade has stalled without queueing a launch', { tasks: ['killed', 'old'], queued: 0 }, [put]],
    [
      'is refused after such a stall if a new task has been ready',
      { tasks: ['ready', 'killed', 'old', 'old'], queued: 0 },
      [stopping],
    ],
    ['stops no task for which a new leader has no results', { tasks: ['starting'], isUpgrading: false }, [put]],
    ['stops nothing on the embedded Marathon', { tasks: ['sick'], buildref: 'embedded' }, [put]],
  ])('%s', async (_, scenario, expected) => {
    expect(await submit(createMarathon(scenario))).toEqual(expected);
  });

  it('is sent once the old task has ended, and the new one has been launched', async () => {
    const created = createMarathon({ tasks: ['starting'] });
    const { workloads } = created.marathon;
    const earlier = [kinds.old, kinds.killed];
    created.marathon.workloads = async () => {
      const [app] = (await workloads()) as AppInfo[];
      const state = earlier.shift();
      if (state) created.log.push(state.state);
      return [buildAppInfo({ ...app, tasks: app!.tasks!.map((task) => ({ ...task, ...state })) })];
    };
    expect(await submit(created)).toEqual(['TASK_RUNNING', 'TASK_KILLED', 'patch to 0', put]);
  });

  it('is refused if another deployment has begun during the wait', async () => {
    const created = createMarathon({ tasks: ['old'] });
    const rival = createMarathon({ tasks: ['sick'] }).marathon;
    const [first] = await rival.deployments();
    const [replaced] = await rival.workloads();
    const onWait = () => {
      [deployments, app] = [[{ ...first!, id: 'rival' }], replaced!];
    };
    let deployments = [first!];
    let app = (await created.marathon.workloads())[0]!;
    const marathon = { ...created.marathon, deployments: async () => deployments, workloads: async () => [app] };
    const submission = submitOnce(
      marathon,
      created.fix,
      { force: true },
      { waitForVolumes: (wait) => wait({ onWait }) },
    );
    await expect(submission).rejects.toThrow('another deployment of /db, /web has begun meanwhile');
    expect(created.log).toEqual([]);
  });

  it('is refused at once if another command has started the stopped instances', async () => {
    const created = createMarathon({ tasks: ['sick'] });
    // The rival's app still has its instance after the scaling.
    created.marathon.workloads = createMarathon({ tasks: ['sick'] }).marathon.workloads;
    expect(await submit(created)).toEqual([
      'patch to 0',
      "The change wasn't sent: another deployment of /db has begun meanwhile",
    ]);
  });

  it('is refused between two tasks, also if it scales another app with a volume to 0', async () => {
    const created = createMarathon({ tasks: ['killed'], isUpgrading: false });
    const [db] = (await created.marathon.workloads()) as AppInfo[];
    const other = buildAppInfo({ ...db, id: '/other' });
    Object.assign(created.marathon, {
      app: async (wanted: string) => (wanted === id ? db : other),
      apps: async () => [db, other],
      pods: async () => [],
    });
    const apps = [define('fixed', 1), { ...define('new', 0), id: '/other' }];
    expect(await submit(created, { kind: 'putApps', apps })).toEqual([waiting]);
  });

  it('starts the stopped instances again if Marathon refuses it', async () => {
    const created = createMarathon({ tasks: ['sick'] });
    created.marathon.putApp = () => Promise.reject(new DevclusterError('usage', 'BAD_APP_ID', 'invalid'));
    expect(await submit(created)).toEqual(['patch to 0', 'patch to 1', 'invalid']);
  });
});

it.each<[string, Scenario, ChangeRequest, string[]]>([
  ['a removal is sent while a task stops', { tasks: ['old'] }, { kind: 'removeApp', id }, ['remove']],
  [
    'a scaling to 0 is sent while a task stops',
    { tasks: ['old'] },
    { kind: 'patchApp', id, fields: { instances: 0 } },
    ['patch to 0'],
  ],
  [
    'a start is refused while the task outlasts its scaling to 0',
    { tasks: ['old'], instances: 0, isUpgrading: false },
    { kind: 'patchApp', id, fields: { instances: 1 } },
    [stopping],
  ],
  [
    "another app's change is refused if it would cancel the stop",
    { tasks: ['old'] },
    { kind: 'putApp', app: { id: '/web', cmd: 'other' } },
    [stopping],
  ],
  [
    "another app's removal is refused if it would cancel the stop",
    { tasks: ['old'] },
    { kind: 'removeApp', id: '/web' },
    [stopping],
  ],
  [
    'a rollback to 0 instances is refused between two tasks',
    { tasks: ['killed'] },
    { kind: 'putApp', app: define('new', 0), options: { purpose: 'rollback' } },
    [waiting],
  ],
  [
    'an update gets back the instances that were stopped for it',
    { tasks: ['sick'] },
    { kind: 'patchApp', id, fields: { cmd: 'fixed' } },
    ['patch to 0', 'patch to 1'],
  ],
  [
    'a restart of an unhealthy task names its stall',
    { tasks: ['sick'] },
    { kind: 'restartApp', id },
    ['stalls', 'restart'],
  ],
])('%s', async (_, scenario, request, expected) => {
  expect(await submit(createMarathon(scenario), request)).toEqual(expected);
});
