// How long `applyChange` waits, and what it reports meanwhile. Time is faked.

import { beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { createDeploymentError } from '../../../../src/features/rollout/deployment-error.ts';
import type {
  DeploymentState,
  DeploymentWaitOptions,
} from '../../../../src/features/rollout/internal/deployment-state.ts';
import {
  applyChange,
  createWait,
  finishDeployment,
  trackDeployment,
  waitForEventStream,
} from '../../../../src/features/rollout/wait.ts';
import { timeoutUnderTest } from '../../../support/deadline.ts';
import { createFakeEvidence } from '../fake-evidence.ts';
import { crashed, createScriptedMarathon, healthyApp, idlePod, withOldTask } from '../scripted-marathon.ts';

beforeEach(() => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] });
  return () => void vi.useRealTimers();
});

interface Scenario extends NonNullable<Parameters<typeof createScriptedMarathon>[0]> {
  end?: 'failed' | 'never';
  stayUpMs?: number;
  mayEnd?: boolean;
  options?: Partial<DeploymentWaitOptions>;
}

/** Deploys the group /shop and the app /other. By default, instances without a health check never stay up long enough. */
function deploy({ end, stayUpMs = 3_600_000, mayEnd, options, ...initial }: Scenario) {
  const marathon = createScriptedMarathon(initial);
  const controller = new AbortController();
  onTestFinished(() => controller.abort());
  const reports: string[] = [];
  const evidence = createFakeEvidence();
  let outcome: unknown = 'waiting';
  applyChange(marathon.client, () => marathon.accept(['/shop/web'], end), {
    timeoutMs: timeoutUnderTest(10_000),
    signal: controller.signal,
    readLoad: () => 1,
    onProgress: (text) => reports.push(text),
    verification: { apps: ['/shop', '/other'], stayUpMs, mayEnd, evidence },
    ...options,
  }).then(
    ({ state }) => (outcome = state),
    (error: unknown) => (outcome = error),
  );
  const outcomeAfter = (ms: number) => vi.advanceTimersByTimeAsync(ms).then(() => outcome);
  return { ...marathon, controller, reports, outcomeAfter };
}

const web = (fields: object = {}) => healthyApp('/shop/web', fields);
const db = healthyApp('/shop/db');
const [unchecked, down, deploying] = [{ healthChecks: [] }, { tasksRunning: 0 }, { deployments: [{ id: 'd0' }] }];
const elsewhere = healthyApp('/elsewhere', down);
const podElsewhere = { ...idlePod('/elsewhere', [{}], { scaling: { instances: 1 } }), terminationHistory: [] };
const partlyCheckedPod = {
  ...idlePod('/shop/b', [{}, undefined], { scaling: { instances: 1 } }),
  status: 'STABLE',
  instances: [{ status: 'STABLE', specReference: '', containers: [{ status: 'TASK_RUNNING', conditions: [] }] }],
  terminationHistory: [],
};

it.each<[string, Scenario]>([
  ['a pod without a health check has stayed up', { pods: [partlyCheckedPod], stayUpMs: 0 }],
  ['all apps are healthy', { apps: [web(), db] }],
  ['only an app without instances lacks a health check', { apps: [web({ ...unchecked, instances: 0 }), db] }],
  ['all containers of a pod have health checks', { pods: [idlePod('/shop/pod', [{}, {}])] }],
  ['apps may end', { apps: [web(down)], mayEnd: true }],
  [
    "only another deployment's app is down",
    { apps: [elsewhere], deployments: [{ id: 'd0', affectedApps: ['/elsewhere'], steps: [] }] },
  ],
  ['only an unrelated pod is down', { apps: [web()], pods: [podElsewhere] }],
  ['nothing is replacing an old task', { apps: [web(withOldTask)] }],
  ['another deployment has no old task to replace', { apps: [web(deploying)] }],
])('a finished deployment succeeds at once if %s', async (_, scenario) => {
  const { outcomeAfter, countSubscribers } = deploy(scenario);
  expect([await outcomeAfter(0), countSubscribers()]).toEqual(['success', 0]);
});

it.each<[string, Scenario]>([
  ['one app has no health check', { apps: [web(unchecked), db] }],
  ['one container has no health check', { pods: [idlePod('/shop/a'), partlyCheckedPod] }],
  ['an app is down', { apps: [web(down)], stayUpMs: 0 }],
  [
    'an app that only its plan names is down',
    { apps: [elsewhere], deployments: [{ id: 'd1', affectedApps: ['/elsewhere'], steps: [] }] },
  ],
  ['another deployment replaces an old task', { apps: [web({ ...withOldTask, ...deploying }), db] }],
  ["Marathon hasn't announced its end", { apps: [web()], end: 'never' }],
])('a deployment goes on while %s', async (_, scenario) => {
  expect(await deploy(scenario).outcomeAfter(1500)).toBe('waiting');
});

it("a replaced deployment doesn't wait for its apps", async () => {
  expect(await deploy({ apps: [web(down)], end: 'failed' }).outcomeAfter(0)).toBe('failed');
});

it('the end that `finishDeployment` is given counts', async () => {
  const { client, accept } = createScriptedMarathon();
  const wait = createWait(client, { timeoutMs: timeoutUnderTest(10_000), readLoad: () => 1, onProgress() {} });
  onTestFinished(wait.close);
  await waitForEventStream(wait);
  const state = await trackDeployment(wait, accept([]));
  expect(await finishDeployment(state, { state: 'failed', apps: [] })).toMatchObject({ state: 'failed' });
});

it('a request that never returns ends in a timeout with the earlier diagnoses', async () => {
  const { client, outcomeAfter } = deploy({ apps: [web(crashed(3))] });
  await outcomeAfter(0);
  client.queue = () => new Promise(() => {});
  expect(await outcomeAfter(12_000)).toMatchObject({
    code: 'DEPLOYMENT_TIMEOUT',
    details: { troubles: [{ kind: 'ended' }] },
  });
});

it.each([
  [2, 1000],
  [8, 4000],
])('with %i processes for each core, an app has to stay up for %i ms', async (load, ms) => {
  const { outcomeAfter } = deploy({ apps: [web(unchecked)], stayUpMs: 1000, options: { readLoad: () => load } });
  expect([await outcomeAfter(ms - 1), await outcomeAfter(1)]).toEqual(['waiting', 'success']);
});

it('an app without a health check succeeds soon after it has stayed up', async () => {
  expect(await deploy({ apps: [web(unchecked)], stayUpMs: 0.001 }).outcomeAfter(100)).toBe('success');
});

it("an app that crashes while Marathon's answer is delayed hasn't stayed up", async () => {
  const { client, state, emit, outcomeAfter } = deploy({ apps: [web(unchecked)], stayUpMs: 0.001 });
  vi.spyOn(client, 'queue').mockImplementationOnce(() => new Promise((resolve) => setTimeout(resolve, 300, [])));
  await outcomeAfter(0);
  state.apps = [web({ ...unchecked, ...crashed(127) })];
  emit({ eventType: 'status_update_event', appId: '/shop/web', taskId: 'task', taskStatus: 'TASK_FAILED' });
  expect(await outcomeAfter(1000)).toMatchObject({ code: 'DEPLOYMENT_FAILED' });
});

it('an app that stays up during a slow check needs no second one before the deadline', async () => {
  const { client, outcomeAfter } = deploy({ apps: [web(unchecked)], stayUpMs: 0.001, options: { timeoutMs: 1000 } });
  vi.spyOn(client, 'queue').mockImplementation(() => new Promise((resolve) => setTimeout(resolve, 600, [])));
  expect(await outcomeAfter(600)).toBe('success');
});

it.each([
  ['every 700 ms while one is down', down, 4],
  ['only once more while all run', unchecked, 1],
])('after the end, the apps are checked %s', async (_, fields, checks) => {
  const { state, outcomeAfter } = deploy({ apps: [web(fields)] });
  await outcomeAfter(0);
  state.checks = 1;
  await outcomeAfter(2100);
  expect(state.checks).toBe(checks);
});

it('an interrupted wait no longer checks the apps', async () => {
  const { state, controller, outcomeAfter } = deploy({ end: 'never' });
  await outcomeAfter(0);
  controller.abort('interrupted');
  expect([await outcomeAfter(1500), state.checks]).toEqual(['interrupted', 0]);
});

it('a starting app is reported once, after five seconds', async () => {
  const { reports, outcomeAfter } = deploy({ apps: [web(down)] });
  await outcomeAfter(4900);
  expect(reports).toEqual([]);
  await outcomeAfter(2000);
  expect(reports).toEqual([expect.stringMatching(/^\/shop\/web: .*its start/)]);
});

it.each([
  ['its own deployment is not reported', 'd1', []],
  ['another deployment is reported', 'd0', ['/shop/web: waiting for the deployment of /db']],
])('an app that waits for %s', async (_, id, expected) => {
  const deployments = [{ id, affectedApps: ['/shop/web'], steps: [], currentActions: [{ app: '/db' }] }];
  const { reports, outcomeAfter } = deploy({ apps: [web(down)], deployments });
  await outcomeAfter(0);
  expect(reports).toEqual(expected);
});

it("the apps' state tells the end if the event stream has ended", async () => {
  const { client, accept } = createScriptedMarathon();
  client.events = async function* () {
    yield { eventType: 'event_stream_attached' } as never;
  };
  const outcome = applyChange(client, () => accept([], 'never'), {
    timeoutMs: timeoutUnderTest(10_000),
    readLoad: () => 1,
    onProgress() {},
  });
  await Promise.all([
    expect(outcome).resolves.toMatchObject({ state: 'success' }),
    vi.advanceTimersByTimeAsync(10_000),
  ]);
});

it('each crash is reported once', async () => {
  const { state, reports, outcomeAfter } = deploy({ apps: [web(crashed(3, 'first'))] });
  await outcomeAfter(1500);
  state.apps = [web(crashed(4, 'second'))];
  await outcomeAfter(1500);
  expect(reports.map((text) => /exited with \d/.exec(text)?.[0])).toEqual(['exited with 3', 'exited with 4']);
});

it.each([
  [false, { code: 'DEPLOYMENT_FAILED' }],
  [
    true,
    {
      code: 'DEPLOYMENT_TIMEOUT',
      hint: expect.stringMatching(/^The deployment continues in the background.* use --timeout/),
    },
  ],
])('a missing program during a deployment with mayEnd: %s ends it with %j', async (mayEnd, error) => {
  expect(await deploy({ apps: [web(crashed(127))], end: 'never', mayEnd }).outcomeAfter(10_000)).toMatchObject(error);
});

it('a deployment times out with a hint of its own if Marathon stops responding', async () => {
  const { client, outcomeAfter } = deploy({});
  client.queue = () => Promise.reject(new Error('no leader'));
  expect(await outcomeAfter(10_000)).toMatchObject({ hint: expect.stringMatching(/^No Marathon responds/) });
});

describe('the error of a timeout', () => {
  const crash = (...lines: string[]) => ({ app: '/a', kind: 'ended', sentence: 'exited', lines });
  const starting = { app: '/b', kind: 'starting', reason: { type: 'start' }, sentence: 'starts' };
  const createError = ({
    affected = ['/a'],
    progress = {},
    troubles = [] as object[],
    blockingFindings = [] as object[],
  }) =>
    createDeploymentError('DEPLOYMENT_TIMEOUT', {
      result: {},
      affected,
      progress,
      lastCheck: { diagnoses: troubles, blockingFindings },
      hasResponded: true,
      options: { timeoutMs: 1500, verification: { apps: ['/group'] } },
    } as unknown as DeploymentState);
  const failedTask = { what: 'it failed' };

  it.each([
    ["the apps of Marathon's plan", { progress: { end: { apps: ['/b'] } } }, '/a is not done after 1.5 s'],
    [
      'the apps of the final event',
      { affected: [], progress: { end: { apps: ['/b'] } } },
      '/b is not done after 1.5 s',
    ],
    ['the group, if nothing changed', { affected: [] }, '/group is not done after 1.5 s'],
    ['the last failure', { progress: { failedTask } }, '/a is not done after 1.5 s:\nit failed'],
    [
      'only the diagnoses, if there are any',
      { progress: { failedTask }, troubles: [starting, crash('one')] },
      '/a is not done after 1.5 s:\n/b: starts\n/a: exited',
    ],
    [
      'each of several lines of output once',
      { troubles: [{ ...crash('one', 'two'), sentence: 'exited: `two`' }] },
      '/a is not done after 1.5 s:\n/a: exited: `two`\n  one',
    ],
  ])('names %s', (_, state, text) => {
    expect(createError(state).message).toBe(`The deployment of ${text}`);
  });

  it("has the remedies for apps that can't be placed, without repeating its message", () => {
    const finding = (app: string, problem: string, type = 'size') => ({
      app,
      problem,
      remedy: 'Shrink it.',
      fix: { type },
      blocks: 'placement',
    });
    const blockingFindings = [
      finding('/a', 'it needs 9 cpus'),
      finding('/a', 'it is large', 'patch'),
      finding('/c', 'it exited'),
    ];
    const tooLarge = { app: '/a', kind: 'unplaced', sentence: 'needs 9 cpus', tooLarge: 'needs 9 cpus' };
    const { message, hint } = createError({ troubles: [starting, tooLarge, crash()], blockingFindings });
    expect(message).toMatch(/^The deployment of \/a can't succeed:/);
    expect(hint?.split('\n')).toEqual([
      '/a: it is large.',
      '/c: it exited. Shrink it.',
      'The deployment stays queued in Marathon; the next one replaces it.',
      '`devcluster logs /a` has its output.',
    ]);
  });
});
