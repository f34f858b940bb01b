// What `deploy` does around a deployment: its progress, cancelled upgrades, and `--rollback`.

import { describe, expect, it, vi } from 'vitest';
import { DevclusterError } from '#support/errors';
import type { AppInput } from '../../../../src/clients/marathon.ts';
import { toDefinitions } from '../../../../src/features/definitions/definition.ts';
import { deployDefinitions } from '../../../../src/features/deploy/deploy.ts';
import { planRollback } from '../../../../src/features/deploy/restore-version.ts';
import { listCancelledApps } from '../../../../src/features/planner/cancelled-upgrades.ts';
import { sendChange, toChange } from '../../../../src/features/rollout/change.ts';
import { findInterruptedUpgrades } from '../../../../src/features/rollout/internal/interrupted-upgrades.ts';
import { rollBack } from '../../../../src/features/rollout/internal/rollback.ts';
import { readStateBefore } from '../../../../src/features/rollout/internal/rollback-plan.ts';
import { planRemoval } from '../../../../src/features/rollout/removal.ts';
import { runDeployment } from '../../../../src/features/rollout/run-deployment.ts';
import { buildDestination } from '../../../support/builders.ts';
import { buildRequest } from '../../../support/planned-batches.ts';
import { recordProgress } from '../recorded-progress.ts';
import { crashed, createScriptedMarathon, healthyApp, idlePod, notFound, withOldTask } from '../scripted-marathon.ts';

const limits = { timeoutSeconds: 50, stayUpMs: 0 };

function setUp(initial?: Parameters<typeof createScriptedMarathon>[0]) {
  const marathon = createScriptedMarathon(initial);
  const { progress, ...output } = recordProgress();
  const controller = new AbortController();
  const context = { cwd: '/', env: {}, progress, signal: controller.signal };
  const ownDeployments = { begin() {}, end() {}, leave: vi.fn(), readScheduledIds: () => ({}) };
  const destination = buildDestination({ marathon: marathon.client, mesos: async () => {}, ownDeployments });
  const deploy = (change: () => ReturnType<typeof marathon.accept>, options = {}) =>
    runDeployment(context, destination, { title: 'web', apps: ['/web'], change }, { ...limits, ...options });
  return { ...marathon, ...output, context, controller, destination, ownDeployments, deploy };
}

describe('the step of a deployment', () => {
  it.each([
    ['is dismissed on a terminal if nothing changed', true, [], /^web: dismiss$/],
    ['is done on a terminal if an app changed', true, ['/web'], /^web: done in [\d.]+ s$/],
    ['is done in a log even if nothing changed', false, [], /^web: done in/],
  ])('%s', async (_, isBrief, apps, step) => {
    const { context, deploy, accept, steps, ownDeployments } = setUp();
    context.progress.isBrief = isBrief;
    await deploy(() => accept(apps));
    expect(steps).toEqual([expect.stringMatching(step)]);
    expect(ownDeployments.leave).not.toHaveBeenCalled();
  });

  it("is updated after each of Marathon's steps", async () => {
    const { deploy, accept, emit, steps } = setUp();
    await deploy(() => {
      emit({ eventType: 'deployment_step_success', plan: { id: 'd1' }, currentStep: { actions: [] } });
      return accept([]);
    });
    expect(steps.map((step) => step.split(' ')[1])).toEqual(['update', 'done']);
  });
});

it('a deployment that Marathon accepts after an interruption counts as abandoned', async () => {
  const { deploy, accept, controller, ownDeployments } = setUp();
  controller.abort();
  await deploy(() => accept([]), { wait: false });
  expect(ownDeployments.leave.mock.calls).toEqual([['d1']]);
});

it.each([
  ['SERVICE_UNREACHABLE', 'failed\nMarathon has stored the change, and continues with it when it is back.'],
  ['MARATHON_ERROR', 'failed'],
] as const)('the error %s after a change says that it is stored only if Marathon is gone', async (code, message) => {
  const { deploy, accept, client } = setUp();
  const change = () => {
    client.deployments = () => Promise.reject(new DevclusterError('missing', code, 'failed'));
    return accept([]);
  };
  await expect(deploy(change, { timeoutSeconds: 0 })).rejects.toMatchObject({ code, message });
});

describe('a cancelled upgrade', () => {
  const again = '  /web: its upgrade was cancelled, and begins again';

  it.each([
    ['begins again after a success', 'success', 'success', { state: 'success', apps: ['/db', '/web'] }, [again]],
    [
      'fails the deployment if it is cancelled again',
      'success',
      'failed',
      { state: 'failed', apps: ['/db', '/web'] },
      [again],
    ],
    ['is left alone by a deployment that was replaced', 'failed', 'success', { state: 'failed', apps: ['/db'] }, []],
  ] as const)('%s', async (_, end, restartEnd, outcome, expectedNotes) => {
    const { client, deploy, accept, notes } = setUp({ apps: [healthyApp('/web', withOldTask)] });
    client.restartApp = (id) => accept([id], restartEnd);
    expect(await deploy(() => accept(['/db'], end))).toMatchObject(outcome);
    expect(notes).toEqual(expectedNotes);
  });

  it('includes all apps and pods of each deployment that shared an app with the change', () => {
    const earlier = [{ affectedApps: ['/a', '/b'], affectedPods: ['/pod'] }, { affectedApps: ['/c'] }];
    expect(listCancelledApps(earlier as never, ['/b'])).toEqual(['/a', '/b', '/pod']);
  });

  it('is only looked for in the given groups, among apps that no deployment is changing', async () => {
    const apps = [...['/a/old', '/a/busy', '/c/old'].map((id) => healthyApp(id, withOldTask)), healthyApp('/a/new')];
    const { client } = setUp({ apps, deployments: [{ affectedApps: ['/a/busy'] }] });
    expect([...(await findInterruptedUpgrades(client, ['/a', '/b']))]).toEqual([
      ['/a/old', { kind: 'restartApp', id: '/a/old' }],
    ]);
  });

  it('is looked for without fetching the other apps, if the deployment has only one', async () => {
    const { client } = setUp({ apps: [] });
    const appsWithTasks = vi.fn(client.appsWithTasks);
    await findInterruptedUpgrades({ ...client, appsWithTasks }, ['/a']);
    await findInterruptedUpgrades({ ...client, appsWithTasks }, ['/a', '/b']);
    expect(appsWithTasks.mock.calls).toEqual([['/a'], [undefined]]);
  });

  it('of a pod is not assumed if only its status omits a default', async () => {
    const pod = {
      ...idlePod('/pod', [{}]),
      instances: [{ status: 'STABLE', specReference: '/v2/pods/pod::versions/1' }],
    };
    const { client } = setUp({ pods: [pod] });
    client.podVersion = async () => ({ ...pod.spec, linuxInfo: {} }) as never;
    expect((await findInterruptedUpgrades(client, ['/'])).size).toBe(0);
  });

  const [scaled, changed] = [{ scaling: { instances: 3 } }, { scaling: { instances: 3 }, user: 'ann' }];
  it.each([
    ['restarts it if an instance has another definition', 'STABLE', '1', changed, true],
    ["restarts it if an instance's version is forgotten", 'STABLE', '1', undefined, true],
    ['is not assumed if it was only scaled', 'STABLE', '1', scaled, false],
    ['is not assumed if its status omits an empty placement', 'STABLE', '1', { scheduling: { placement: {} } }, false],
    ['is not assumed if the old instance has ended', 'TERMINAL', '1', changed, false],
    ['is not assumed if its instances are current', 'STABLE', '2', undefined, false],
  ])('of a pod %s', async (_, status, version, earlier, restarts) => {
    const instances = [{ status, specReference: `/v2/pods/pod::versions/${version}` }];
    const pod = { ...idlePod('/pod', [{}], { user: 'bob' }), instances };
    const { client } = setUp({ pods: [pod] });
    client.podVersion = async (_id, at) =>
      earlier ? ({ ...pod.spec, ...(at === '1' && earlier) } as never) : notFound();
    const changes = [...(await findInterruptedUpgrades(client, ['/'])).values()];
    const relabelled = { ...pod.spec, version: undefined, labels: { 'devcluster.restarted': expect.any(String) } };
    expect(changes).toEqual(restarts ? [{ kind: 'putPod', pod: relabelled }] : []);
  });
});

/** Makes each change succeed, and records it as `method ids`. */
function recordChanges({ client, accept }: ReturnType<typeof setUp>): string[] {
  const changes: string[] = [];
  for (const method of ['putApp', 'putApps', 'putPod', 'putGroup', 'removeApp', 'removePod', 'removeGroup'] as const)
    client[method] = (given: string | AppInput | readonly AppInput[]) => {
      const ids = [given].flat().map((each) => (typeof each === 'string' ? each : each.id));
      changes.push([method, ...ids].join(' '));
      return accept(ids);
    };
  return changes;
}

describe('a change', () => {
  const { spec: pod } = idlePod('/pod', [{}], { user: 'ann' });

  it.each<[string, AppInput | undefined, string]>([
    ['a group', undefined, 'putGroup /shop'],
    ['a new pod', { ...pod, id: '/new' }, 'putPod /new'],
    ['a changed pod', { ...pod, user: 'bob' }, 'putPod /pod'],
    ['an unchanged pod', pod, 'putApps'],
  ])('of %s is sent as the right request', async (_, app, request) => {
    const marathon = setUp({ pods: [{ id: '/pod', spec: pod }] });
    const changes = recordChanges(marathon);
    await sendChange(marathon.client, toChange({ apps: app ? [app] : [], groups: app ? [] : [{ id: '/shop' }] }), {});
    expect(changes).toEqual([request]);
  });

  it('that restarts a pod is sent although the pod is unchanged', async () => {
    const marathon = setUp({ pods: [{ id: '/pod', spec: pod }] });
    const changes = recordChanges(marathon);
    await sendChange(marathon.client, { kind: 'putPod', pod }, {});
    expect(changes).toEqual(['putPod /pod']);
  });

  it.each([
    ['/web', 'removeApp'],
    ['/pod', 'removePod'],
    ['/shop', 'removeGroup'],
  ] as const)('that removes %s by %s succeeds if that is gone by then', async (id, kind) => {
    const marathon = setUp({ apps: [healthyApp('/web')], pods: [idlePod('/pod')] });
    const changes = recordChanges(marathon);
    const client = { ...marathon.client, group: async () => ({}) as never, [kind]: notFound };
    await sendChange(client, await planRemoval(client, id), {});
    expect(changes).toEqual(['putApps']);
  });
});

describe('the rollback of a deployment', () => {
  type Workloads = NonNullable<Parameters<typeof setUp>[0]>;
  const restored = 'What ran before runs again. Correct the app, then deploy it again.';

  async function prepare(earlier: Workloads, now: Workloads) {
    const before = await readStateBefore(setUp(earlier).client);
    const marathon = setUp(now);
    marathon.client.cancelDeployment = notFound;
    const run = (apps: string[], timeoutMs = 50_000) => {
      const error = new DevclusterError('deployment', 'DEPLOYMENT_FAILED', 'fails', { details: { apps } });
      return rollBack(marathon.context, marathon.destination, error as never, { before, timeoutMs, stayUpMs: 0 });
    };
    return { ...marathon, changes: recordChanges(marathon), run };
  }

  const [oldApp, newApp] = [healthyApp('/web', { cmd: 'old' }), healthyApp('/web', { cmd: 'new' })];
  const [oldPod, newPod] = [idlePod('/pod', [{}], { user: 'old' }), idlePod('/pod', [{}], { user: 'new' })];

  it('sends the earlier definition instead of cancelling it', async () => {
    const { client, accept, changes, run } = await prepare({ apps: [oldApp] }, { apps: [newApp] });
    client.cancelDeployment = () => accept(['/web']);
    expect(await run(['/web'])).toMatchObject({ code: 'ROLLED_BACK', hint: restored });
    expect(changes).toEqual(['putApps /web']);
  });

  it('cancels it if it has only added apps', async () => {
    const { client, accept, changes, run } = await prepare({}, { apps: [newApp] });
    client.cancelDeployment = () => accept(['/web']);
    expect(await run(['/web'])).toMatchObject({ code: 'ROLLED_BACK' });
    expect(changes).toEqual([]);
  });

  it('sends nothing if the upgrade to the only earlier version was unfinished', async () => {
    const upgrade = { affectedApps: ['/web'], currentActions: [{ action: 'RestartApplication', app: '/web' }] };
    const { client, changes, run } = await prepare({ apps: [oldApp], deployments: [upgrade] }, { apps: [newApp] });
    Object.assign(client, { versions: async () => ['2'], version: async () => oldApp });
    const hint = expect.stringContaining("/web isn't rolled back, since none of its earlier versions has worked.");
    expect(await run(['/web'])).toMatchObject({ code: 'DEPLOYMENT_FAILED', hint });
    expect(changes).toEqual([]);
  });

  it('leaves its own deployment to the next command if that runs out of time', async () => {
    const { run, ownDeployments } = await prepare({ apps: [oldApp] }, { apps: [{ ...newApp, tasksRunning: 0 }] });
    await run(['/web'], 0);
    expect(ownDeployments.leave).toHaveBeenCalledWith('d1');
  });

  it('removes new apps first, and then restores the others, if Marathon has finished it', async () => {
    const now = { apps: [newApp, healthyApp('/added')], pods: [newPod] };
    const { changes, run } = await prepare({ apps: [oldApp], pods: [oldPod] }, now);
    expect(await run(['/web', '/pod', '/added'])).toMatchObject({ code: 'ROLLED_BACK', hint: restored });
    expect(changes).toEqual(['removeApp /added', 'putApps /web', 'putPod /pod']);
  });

  it('says so if it has only removed a new app', async () => {
    const { changes, run } = await prepare({}, { apps: [newApp] });
    expect((await run(['/web'])).hint).toBe('It was removed again. Correct the app, then deploy it again.');
    expect(changes).toEqual(['removeApp /web']);
  });

  const unreachable = { tasks: [{ id: 'task', state: 'TASK_UNREACHABLE', host: 'h', ports: [], localVolumes: [{}] }] };
  it.each([
    [
      "succeeds if the app's node is unreachable",
      unreachable,
      'ROLLED_BACK',
      /^What ran before is restored, but waits. \/web: /,
    ],
    ["fails if the app doesn't start", {}, 'DEPLOYMENT_FAILED', /^It could not be rolled back either/],
  ])('that runs out of time %s', async (_, fields, code, hint) => {
    const { run } = await prepare({ apps: [oldApp] }, { apps: [{ ...newApp, tasksRunning: 0, ...fields }] });
    expect(await run(['/web'], 0)).toMatchObject({ code, hint: expect.stringMatching(hint) });
  });
});

describe('a group that removes an app with data from a target', () => {
  const db = healthyApp('/shop/db', { container: { volumes: [{ containerPath: 'data', persistent: { size: 1 } }] } });
  const group = toDefinitions('shop.json', { id: '/shop', apps: [{ id: 'web', cmd: 'serve' }] });

  function prepare() {
    const marathon = setUp({ apps: [db] });
    const { client, state, accept, context, destination } = marathon;
    const changeTo = (apps: typeof state.apps, end?: 'failed') => {
      state.apps = apps;
      return accept(['/shop/db', '/shop/web'], end);
    };
    client.group = async () => ({ id: '/shop', apps: [db] }) as never;
    client.putGroup = () => changeTo([healthyApp('/shop/web', crashed(127))]);
    client.removeApp = () => changeTo([]);
    client.putApps = () => changeTo([db]);
    const run = (rollback: boolean) =>
      deployDefinitions(context, destination, buildRequest([group]), { ...limits, rollback });
    return { ...marathon, changeTo, run };
  }

  it('warns of the loss, and returns the outcome', async () => {
    const { client, changeTo, run, warnings } = prepare();
    client.putGroup = () => changeTo([]);
    expect(await run(false)).toMatchObject([{ id: 'd1', state: 'success' }]);
    expect(warnings).toEqual([expect.stringContaining('/shop/db')]);
  });

  it.each([
    ['names the lost data after a rollback', true, undefined, 'ROLLED_BACK', true],
    ['names the lost data after a failed rollback', true, 'failed', 'DEPLOYMENT_FAILED', true],
    ["doesn't name the data again without a rollback", false, undefined, 'DEPLOYMENT_FAILED', false],
  ] as const)('%s', async (_, rollback, rollbackEnd, code, namesLoss) => {
    const { client, changeTo, run } = prepare();
    client.putApps = () => changeTo([db], rollbackEnd);
    const error = (await run(rollback).catch((thrown: unknown) => thrown)) as DevclusterError;
    expect([error.code, error.message.includes('\n/shop/db has lost its data.')]).toEqual([code, namesLoss]);
  });

  it("loses nothing if the group doesn't exist yet", async () => {
    const { client, changeTo, run, warnings } = prepare();
    Object.assign(client, { group: notFound, putGroup: () => changeTo([]) });
    await run(false);
    expect(warnings).toEqual([]);
  });

  it('loses nothing if Marathon refuses it', async () => {
    const { client, run } = prepare();
    const refusal = new DevclusterError('usage', 'MARATHON_INVALID', 'refused');
    client.putGroup = () => Promise.reject(refusal);
    await expect(run(true)).rejects.toBe(refusal);
  });
});

it.each([
  ['has a role of its own', 'shop', 'slave_public', 'slave_public', undefined],
  ['has the role * as the app still has', '*', '*', 'slave_public', undefined],
  ['has the role * as Marathon still has', '*', 'shop', '*', undefined],
  ['has the role * that Marathon no longer has', '*', 'slave_public', 'slave_public', 'slave_public'],
])('`rollback` gets a valid role for a version that %s', async (_, role, currentRole, defaultRole, newRole) => {
  const { client, context } = setUp({ apps: [healthyApp('/web', { role: currentRole })] });
  Object.assign(client, {
    versions: async () => ['1', '2'],
    version: async () => ({ id: '/web', role, version: '1' }),
    info: async () => ({ marathon_config: { mesos_role: defaultRole } }),
  });
  expect((await planRollback(context, client, '/web', '1')).change).toEqual(
    newRole
      ? { kind: 'putApp', app: { id: '/web', role: newRole }, options: { isDefinitionRollback: true } }
      : { kind: 'restoreVersion', id: '/web', version: '1' },
  );
});
