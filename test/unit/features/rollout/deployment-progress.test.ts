import { describe, expect, it } from 'vitest';
import type { MarathonEvent } from '#protocols/marathon/types';
import { shortId } from '#protocols/marathon/workload';
import { DevclusterError } from '#support/errors';
import { describeEvent, isAbout } from '../../../../src/features/rollout/event-text.ts';
import { followDeployment } from '../../../../src/features/rollout/internal/events.ts';
import { createInstanceProgress } from '../../../../src/features/rollout/internal/instance-progress.ts';
import { createTaskFinder, findTask } from '../../../../src/features/tasks/app-tasks.ts';
import { appHistory, findNamedVersion, findPreviousVersion } from '../../../../src/features/versions/history.ts';
import { buildAppInfo, buildMarathonClient } from '../../../support/builders.ts';

const uuid = (n: number) => `0000000${n}-1111-2222-3333-444444444444`;
const taskId = (n: number) => `shop_web.instance-${uuid(n)}._app.1`;

const status = (n: number, taskStatus: string, appId = '/shop/web') =>
  ({
    eventType: 'status_update_event',
    timestamp: '',
    appId,
    taskId: taskId(n),
    host: 'h',
    taskStatus,
    message: '',
  }) as unknown as MarathonEvent;
const health = (n: number, healthy: boolean | null) =>
  ({
    eventType: 'instance_health_changed_event',
    runSpecId: '/shop/web',
    instanceId: `shop_web.marathon-${uuid(n)}`,
    healthy,
  }) as unknown as MarathonEvent;

describe('the progress of instances', () => {
  it('reports each transition once, and counts the instances', () => {
    const progress = createInstanceProgress((app) => app === '/shop/web');
    expect(progress.observe(status(1, 'TASK_STAGING'))?.text).toBe('/shop/web 00000001 on h: starting');
    expect(progress.observe(status(1, 'TASK_STARTING'))).toBeUndefined();
    expect(progress.observe(status(1, 'TASK_RUNNING'))?.text).toBe('/shop/web 00000001 on h: running');
    expect(progress.observe(health(1, true))?.text).toBe('/shop/web 00000001 on h: healthy');
    expect(progress.observe(health(1, true))).toBeUndefined();
    expect(progress.observe(status(2, 'TASK_STAGING'))?.text).toContain('starting');
    expect(progress.observe(status(3, 'TASK_RUNNING', '/other'))).toBeUndefined();
    expect(progress.summary()).toBe('1 running, 1 healthy, 1 starting');
    expect(progress.observe(status(2, 'TASK_FAILED'))).toEqual({
      state: 'ended',
      instance: '00000002',
      text: '/shop/web 00000002 on h: failed',
    });
    expect(progress.summary()).toBe('1 running, 1 healthy');
  });

  it('names the nodes that are known, also where all share an address', () => {
    const progress = createInstanceProgress(
      () => true,
      (host, [port]) => (host === 'h' && port === 20_001 ? 'node-2' : undefined),
    );
    const at = (n: number, port: number) => ({ ...status(n, 'TASK_RUNNING'), ports: [port] }) as MarathonEvent;
    expect(progress.observe(at(1, 20_001))?.text).toBe('/shop/web 00000001 on node-2: running');
    expect(progress.observe(health(1, true))?.text).toBe('/shop/web 00000001 on node-2: healthy');
    expect(progress.observe(at(2, 30_001))?.text).toBe('/shop/web 00000002 on h: running');
  });

  it('does not report an older instance as unhealthy, because it may be stopping', () => {
    const progress = createInstanceProgress(() => true);
    expect(progress.observe(health(1, false))).toBeUndefined();
    progress.observe(status(2, 'TASK_RUNNING'));
    expect(progress.observe(health(2, false))?.state).toBe('unhealthy');
  });

  it.each([
    ['is no update if the deployment removes its app', ['/shop/web'], false],
    ['is an update if its app stays', ['/other'], true],
  ])("a task's end %s", async (_, removed, isUpdate) => {
    const watch = {
      attached: Promise.resolve(),
      follow: (listener: (event: MarathonEvent) => void) => listener(status(1, 'TASK_KILLED')),
    };
    const options = { isOurs: () => true, removed, onInstance: () => {} };
    const progress = followDeployment(watch, { deploymentId: 'd', version: '' }, options);
    expect(await progress.waitForUpdate(0)).toBe(isUpdate);
  });

  it.each([
    ['/shop/web', true],
    ['/other', false],
  ])('after its own end, takes the success of a deployment of %s as an update: %s', async (app, isUpdate) => {
    const plan = { steps: [{ actions: [{ action: 'ScaleApplication', app }] }] };
    const success = { eventType: 'deployment_success', id: 'earlier', plan } as unknown as MarathonEvent;
    const progress = followDeployment(
      { attached: Promise.resolve(), follow: (listener) => listener(success) },
      { deploymentId: 'd', version: '', end: { state: 'success', apps: [] } },
      { isOurs: (id) => id === '/shop/web', onInstance: () => {} },
    );
    expect(await progress.waitForUpdate(0)).toBe(isUpdate);
  });

  it('tracks the uptime of the newest instance, and how observed tasks ended', () => {
    const passed = [0, 0, 300, 0, 50, 20];
    let tell: (event: MarathonEvent) => void = () => {};
    const watch = { attached: Promise.resolve(), follow: (listener: typeof tell) => void (tell = listener) };
    const course = followDeployment(
      watch,
      { deploymentId: 'd', version: '' },
      { isOurs: () => true, onInstance: () => {}, elapsedMs: () => passed.shift() ?? 0 },
    );
    tell(status(1, 'TASK_RUNNING'));
    tell(status(1, 'TASK_FAILED'));
    tell(status(2, 'TASK_RUNNING'));
    expect(course.upMs()).toBe(300);
    tell(status(3, 'TASK_RUNNING'));
    tell(status(2, 'TASK_KILLED'));
    expect([course.upMs(), course.upMs()]).toEqual([50, 70]);
    expect([1, 2, 3, 4].map((start) => course.endOf(taskId(start))?.state)).toEqual([
      'TASK_FAILED',
      'TASK_KILLED',
      undefined,
      undefined,
    ]);
  });

  it('names instances by the part that differs', () => {
    expect(shortId(taskId(7))).toBe('00000007');
    expect(shortId('custom')).toBe('custom');
  });
});

describe('an event', () => {
  it('is formatted as a line that begins with its subject', () => {
    expect(describeEvent(status(1, 'TASK_RUNNING'))).toBe('/shop/web 00000001 on h: TASK_RUNNING');
    expect(describeEvent(health(1, null))).toBe('/shop/web 00000001: health unknown');
    expect(describeEvent({ eventType: 'scheduler_disconnected_event', timestamp: '' })).toBe('');
  });

  it('matches its app and the groups that contain the app', () => {
    const event = status(1, 'TASK_RUNNING');
    expect([isAbout(event, '/shop/web'), isAbout(event, '/shop'), isAbout(event, '/')]).toEqual([true, true, true]);
    expect([isAbout(event, '/sho'), isAbout(event, '/other')]).toEqual([false, false]);
  });
});

describe('the tasks selected for logs', () => {
  const mesosTask = (n: number, time: number, id = taskId(n)) => ({
    id,
    statuses: [{ timestamp: time }, { timestamp: time + 1 }],
  });
  const finder = (running: number[], ended: ReturnType<typeof mesosTask>[], finished = false, id = '/shop/web') => {
    const world = { running, ended };
    const marathon = buildMarathonClient({
      tasks: async () => world.running.map((n) => ({ id: taskId(n), appId: '/shop/web' })),
      pods: async () => [],
      apps: async () => [],
      app: async () => Promise.reject(new DevclusterError('notFound', 'NO_SUCH_TASK', 'no app')),
      group: async () => Promise.reject(new DevclusterError('notFound', 'NO_SUCH_TASK', 'no group')),
    });
    const state = async () => ({ frameworks: [{ tasks: [], completed_tasks: world.ended }], completed_frameworks: [] });
    const request = async () => ({ tasks: world.ended.slice(-1) });
    const find = createTaskFinder(marathon, { state, request } as never, [id], { finished });
    return { world, ids: async () => (await find()).map((task) => task.id) };
  };

  it('are the running ones, or else the one that ended last', async () => {
    expect(await finder([1, 2], [mesosTask(3, 10)]).ids()).toEqual([taskId(1), taskId(2)]);
    expect(await finder([], [mesosTask(4, 20), mesosTask(3, 10)]).ids()).toEqual([taskId(4)]);
    expect(await finder([1], [mesosTask(4, 20), mesosTask(3, 10)], true).ids()).toEqual([
      taskId(3),
      taskId(4),
      taskId(1),
    ]);
  });

  it('are not those of apps with a longer name', async () => {
    const other = mesosTask(5, 10, `shop_web2.instance-${uuid(5)}._app.1`);
    await expect(finder([], [other]).ids()).rejects.toThrow('no app');
  });

  it('are not those of an app whose name continues with a dot', async () => {
    const other = mesosTask(5, 10, `shop_web.v2.instance-${uuid(5)}._app.1`);
    await expect(finder([], [other]).ids()).rejects.toThrow('no app');
  });

  it('include tasks that started and ended between two polls', async () => {
    const { world, ids } = finder([], [mesosTask(1, 10)]);
    expect(await ids()).toEqual([taskId(1)]);
    world.ended.push(mesosTask(2, 12));
    expect(await ids()).toEqual([taskId(2)]);
  });

  it('may be named by a part of an id that only one has', async () => {
    const state = async () =>
      ({
        frameworks: [{ tasks: [mesosTask(1, 0), mesosTask(2, 0)], completed_tasks: [] }],
        completed_frameworks: [],
      }) as never;
    expect(await findTask({ state }, '00000002')).toBe(taskId(2));
    await expect(findTask({ state }, 'shop_web')).rejects.toMatchObject({
      message: "2 tasks have 'shop_web' in their id",
    });
    await expect(findTask({ state }, 'none')).rejects.toMatchObject({ code: 'NO_SUCH_TASK' });
  });
});

describe("an app's history", () => {
  const versions = ['1', '2', '3', '4'].map((n) => ({
    id: '/a',
    version: `2026-01-0${n}T00:00:00.000Z`,
    instances: n === '1' ? 1 : 2,
    env: { N: n === '4' ? '3' : n },
    labels: { 'devcluster.commit': `c0ffee${n}`, 'devcluster.branch': 'main' },
  }));
  const marathon = buildMarathonClient({
    app: async () => versions[3],
    activity: async () => undefined,
    pods: async () => [],
    versions: async () => versions.map(({ version }) => version),
    version: async (_: string, wanted: string) => versions.find(({ version }) => version === wanted),
  });

  it('lists versions newest first, with their commits and changes', async () => {
    const history = await appHistory(marathon, '/a', 3);
    expect(history.map(({ commit, current }) => [commit, current])).toEqual([
      ['c0ffee4', true],
      ['c0ffee3', false],
      ['c0ffee2', false],
    ]);
    expect(history[2]?.differences?.map(({ path }) => path)).toEqual([
      'instances',
      'env.N',
      'labels.devcluster.commit',
    ]);
  });

  it('is available for pods too', async () => {
    const pods = [2, 1].map((instances) => ({
      id: '/p',
      version: `v${instances}`,
      scaling: { instances },
      containers: [],
    }));
    const marathon = buildMarathonClient({
      pods: async () => [{ id: '/p', spec: pods[0] }],
      activity: async () => undefined,
      podVersions: async () => ['v2', 'v1'],
      podVersion: async (_: string, wanted: string) => pods.find(({ version }) => version === wanted),
    });
    expect(await appHistory(marathon, '/p', 5)).toMatchObject([
      { version: 'v2', current: true, instances: 2 },
      { version: 'v1', current: false, instances: 1 },
    ]);
  });

  it('finds a version to restore by version, by commit, or as the previous one', async () => {
    const findPrevious = async () => findPreviousVersion(marathon, await marathon.app('/a'));
    expect((await findPrevious()).restored).toEqual(versions[2]);
    expect((await findNamedVersion(marathon, '/a', versions[0]!.version)).restored).toEqual(versions[0]);
    expect((await findNamedVersion(marathon, '/a', 'c0ffee2')).restored).toEqual(versions[1]);
    await expect(findNamedVersion(marathon, '/a', 'dead')).rejects.toMatchObject({ kind: 'notFound' });
  });

  it('searches back from the current version, even if a later one was refused', async () => {
    const { restored } = await findPreviousVersion(marathon, buildAppInfo(versions[1]!));
    expect(restored.version).toBe(versions[0]?.version);
  });
});

it("hides the credentials of a URI in an event's message", () => {
  const event = { ...status(1, 'TASK_FAILED'), message: "Failed to fetch 'https://anna:hunter2@example.com/a'" };
  expect(describeEvent(event as MarathonEvent)).toContain("'https://anna:(removed)@example.com/a'");
});
