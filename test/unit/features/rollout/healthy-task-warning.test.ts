import { describe, expect, it } from 'vitest';
import type { AppJson } from '#protocols/marathon/types';
import { DevclusterError } from '#support/errors';
import { noProgress } from '#support/logging/progress';
import { changeApps, editApp } from '../../../../src/cli/deploying/change-apps.ts';
import { confirmPlan } from '../../../../src/cli/deploying/confirm-plan.ts';
import type { MarathonClient } from '../../../../src/clients/marathon.ts';
import type { ChangeRequest } from '../../../../src/features/rollout/change.ts';
import { warnOfRiskyChange } from '../../../../src/features/rollout/healthy-task-warning.ts';
import { rollBack } from '../../../../src/features/rollout/internal/rollback.ts';
import { runDeployment } from '../../../../src/features/rollout/run-deployment.ts';
import type { Destination } from '../../../../src/features/targets/destination.ts';
import { withChangeRecovery } from '../../../../src/fixture/cluster/recovering-client.ts';
import { buildAppInfo, buildPodStatus } from '../../../support/builders.ts';
import { createScriptedMarathon, healthyApp } from '../scripted-marathon.ts';

const [v1, v2] = ['2026-01-01T00:00:00.000Z', '2026-01-02T00:00:00.000Z'];
const checkedBy = (protocol: string) => ({ healthChecks: [{ protocol, portIndex: 0 }] });
const [http, mesosHttp] = [checkedBy('HTTP'), checkedBy('MESOS_HTTP')];
const task = (version: string, alive = false) => ({
  id: `task-${version}`,
  version,
  state: 'TASK_RUNNING',
  healthCheckResults: [{ alive }],
});
const restart: ChangeRequest = { kind: 'restartApp', id: '/shop' };
const currentActions = [{ action: 'RestartApplication', app: '/shop', readinessCheckResults: [] }];
const fix = { id: '/shop', cmd: 'fixed', instances: 2 };
const warning = expect.stringMatching(/^\/shop: healthy tasks may stop.*MESOS_HTTP/s);

interface Scenario {
  old?: object;
  current?: object;
  tasks?: object[];
  /** How many instances wait for room. */
  queued?: number;
  client?: object;
  cluster?: object;
}

/** Stubs a target on which the upgrade of /shop from `v1` to `v2` has found no room. `log` has the warnings and the requests. */
function createScenario(scenario: Scenario = {}) {
  const { old = http, current = old, tasks = [task(v1, true)], queued = 1, client, cluster } = scenario;
  const log: string[] = [];
  const earlier = { id: '/shop', cmd: 'serve', instances: 2, version: v1, ...old } as AppJson;
  const versions = { version: v2, versionInfo: { lastConfigChangeAt: v2, lastScalingAt: v2 } };
  const app = buildAppInfo({ id: '/shop', cmd: 'crash', instances: 2, ...versions, ...current, tasks });
  const accept = async () => {
    log.push('sent');
    return { deploymentId: 'next', version: v2 };
  };
  const marathon = {
    leader: async () => undefined,
    app: async () => app,
    apps: async () => [app],
    appsWithTasks: async () => [app],
    pods: async () => [],
    workloads: async () => [app],
    versions: async () => [v1, v2],
    version: async (_id: string, version: string) => (version === v2 ? app : earlier),
    activity: async () => undefined,
    info: async () => ({ version: '1.11.24', buildref: 'embedded' }),
    queue: async () => [{ app, count: queued }],
    deployments: async () => [{ id: 'failed', affectedApps: ['/shop'], currentActions }],
    restartApp: accept,
    cancelDeployment: accept,
    ...client,
  } as unknown as MarathonClient;
  const ownDeployments = { begin() {}, leave() {}, end() {}, readScheduledIds: () => ({}) };
  const destination = {
    marathon,
    cluster,
    ownDeployments,
    appsAtRisk: new Set(),
    scheduledIds: new Map(),
  } as unknown as Destination;
  const progress = { ...noProgress, warn: (text: string) => void log.push(text) };
  const context = { env: {}, cwd: '/', progress, signal: new AbortController().signal };
  const check = { progress, destination };
  const warnOf = (change: ChangeRequest, rollsBack = false) =>
    warnOfRiskyChange({ ...check, rollsBack }, change).then(() => log);
  return { log, earlier, marathon, destination, context, check, warnOf };
}

describe('replacing an unfinished upgrade', () => {
  it.each<[string, Scenario]>([
    ['an HTTP check', {}],
    ['a TCP check', { old: checkedBy('TCP') }],
    ['no check', { old: {}, queued: 0 }],
    ['a readiness check', { old: { readinessChecks: [{}] } }],
    ['a check of Mesos in the failed version only', { current: mesosHttp }],
    ['a failed version that has dropped its check', { old: mesosHttp, current: {} }],
    ['an unreadable old version', { old: mesosHttp, client: { version: () => Promise.reject(new Error('gone')) } }],
  ])('warns of an app with %s', async (_, scenario) => {
    expect(await createScenario(scenario).warnOf(restart)).toEqual([warning]);
  });

  it.each<[string, Scenario]>([
    ['a MESOS_HTTP check', { old: mesosHttp, tasks: [task(v1, true), task(v2)] }],
    ['no waiting instance', { queued: 0, tasks: [task(v1, true), task(v2)] }],
    ['a crashed task in the queue', { tasks: [task(v1, true), { id: 'crashed', state: 'TASK_FAILED' }] }],
    ['a COMMAND check', { old: checkedBy('COMMAND') }],
    ['an HTTP check in the failed version only', { old: mesosHttp, current: http, tasks: [task(v1), task(v2, true)] }],
    ['no check before the failed version', { old: {}, current: http, tasks: [task(v1), task(v2)] }],
    ['only tasks of the current version', { tasks: [task(v2, true)] }],
    ['no old task that runs', { tasks: [{ version: v1, state: 'TASK_KILLING' }] }],
    ['tasks from before it was scaled', { current: { ...http, versionInfo: { lastConfigChangeAt: v1 } } }],
    ['unreadable tasks', { client: { appsWithTasks: () => Promise.reject(new Error('forbidden')) } }],
  ])('is silent about an app with %s', async (_, scenario) => {
    expect(await createScenario(scenario).warnOf(restart)).toEqual([]);
  });

  it.each<[string, ChangeRequest, boolean]>([
    ['a definition', { kind: 'putApp', app: fix }, true],
    ['a group', { kind: 'putGroup', group: { id: '/', apps: [fix] } }, true],
    ['an update', { kind: 'patchApp', id: '/shop', fields: { cmd: 'fixed' } }, true],
    ['an earlier version', { kind: 'restoreVersion', id: '/shop', version: v1 }, true],
    ['scaling', { kind: 'patchApp', id: '/shop', fields: { instances: 3 } }, true],
    ['stopping', { kind: 'patchApp', id: '/shop', fields: { instances: 0 } }, false],
    ['a definition without instances', { kind: 'putApp', app: { ...fix, instances: 0 } }, false],
    ['a removal', { kind: 'removeApp', id: '/shop' }, false],
  ])('knows whether %s replaces it', async (_, change, isWarned) => {
    expect(await createScenario().warnOf(change)).toEqual(isWarned ? [warning] : []);
  });

  it.each([
    ['an ordinary', 'embedded', false, []],
    ['a strict', 'embedded', true, [warning]],
    ['an upstream', 'mesos', false, [warning]],
  ])('knows whether %s cluster needs the warning', async (_, engine, strict, expected) => {
    const plan = { nodes: [{ units: [{ services: [{ component: 'marathon', engine }] }] }] };
    const cluster = { record: { config: { strict } }, plan };
    expect(await createScenario({ cluster }).warnOf(restart)).toEqual(expected);
  });

  it('is silent if the ids of the waiting instances are known', async () => {
    const { destination, warnOf } = createScenario();
    destination.scheduledIds = new Map([['/shop', new Set(['shop.instance-1'])]]);
    expect(await warnOf(restart)).toEqual([]);
  });

  it('is silent if an earlier command has left those ids', async () => {
    const { destination, warnOf } = createScenario();
    destination.ownDeployments.readScheduledIds = (id) => (id === 'failed' ? { '/shop': ['shop.instance-1'] } : {});
    expect(await warnOf(restart)).toEqual([]);
  });

  it.each([
    ['1.10.26', 1, []],
    ['1.9.109', 0, []],
    ['1.9.109', 1, [expect.stringContaining('Marathon 1.9 stops the extra instances without regard to their health')]],
    ['1.8.222', 0, [expect.stringContaining("doesn't know which tasks Marathon 1.8 stops first")]],
    ['1.12.0', 0, [expect.stringContaining("doesn't know which tasks Marathon 1.12 stops first")]],
  ])('judges a MESOS_HTTP check on Marathon %s, with %i waiting instances', async (version, queued, expected) => {
    const client = { info: async () => ({ version }) };
    expect(await createScenario({ old: mesosHttp, queued, client }).warnOf(restart)).toEqual(expected);
  });

  it('names an app only once', async () => {
    const { warnOf } = createScenario();
    await warnOf(restart);
    expect(await warnOf(restart)).toEqual([warning]);
  });

  it('leaves the warning of a replaced save to the next one', async () => {
    const { check, log, warnOf } = createScenario();
    await warnOfRiskyChange({ ...check, signal: AbortSignal.abort() }, restart);
    expect(log).toEqual([]);
    expect(await warnOf(restart)).toEqual([warning]);
  });

  it.each([
    ['without a health check', {}, 'serve', [warning]],
    ['with a health check', { healthCheck: { exec: {} } }, 'serve', []],
    ['that was only scaled', {}, 'crash', []],
  ])('judges a pod %s', async (_, checks, oldName, expected) => {
    const toPod = (version: string, name = version === v1 ? oldName : 'crash') => ({
      id: '/shop',
      version,
      scaling: { instances: 1 },
      containers: [{ name, ...checks }],
    });
    const instance = { specReference: `/v2/pods/shop::versions/${v1}`, containers: [{ status: 'TASK_RUNNING' }] };
    const pod = buildPodStatus({ id: '/shop', spec: toPod(v2), instances: [instance] } as object);
    const none = async () => [];
    const podVersion = async (_id: string, version: string) => toPod(version);
    const client = { apps: none, appsWithTasks: none, pods: async () => [pod], podVersion };
    expect(await createScenario({ client }).warnOf({ kind: 'putPod', pod: toPod(v2, 'fixed') })).toEqual(expected);
  });
});

describe('scaling an app with a MESOS_HTTP check', () => {
  const scaleDown: ChangeRequest = { kind: 'patchApp', id: '/shop', fields: { instances: 1 } };

  it.each<[string, ChangeRequest, object[], boolean]>([
    ['during a failed upgrade', scaleDown, [task(v1, true), task(v1, true)], true],
    ['while an instance waits', scaleDown, [task(v2, true)], true],
    [
      'by undoing a scaling that has found no room',
      { kind: 'putApps', apps: [{ id: '/shop', cmd: 'crash', instances: 1, ...mesosHttp }] },
      [task(v2, true)],
      true,
    ],
    ['while all instances run', scaleDown, [task(v2, true), task(v2, true)], false],
    ['while none runs', scaleDown, [], false],
  ])('knows whether it may stop healthy tasks %s', async (_, change, tasks, isWarned) => {
    expect(await createScenario({ old: mesosHttp, tasks }).warnOf(change)).toEqual(isWarned ? [warning] : []);
  });
});

describe('an upgrade that may be rolled back', () => {
  it.each([
    ['keeps an HTTP check', http, http, []],
    ['drops its check', mesosHttp, {}, [expect.stringContaining('is rolled back')]],
    ['keeps a MESOS_HTTP check', mesosHttp, mesosHttp, []],
    ['adds its first check', {}, mesosHttp, []],
  ])('is judged before it begins if it %s', async (_, current, checks, expected) => {
    const { warnOf } = createScenario({ current, tasks: [task(v2, true)] });
    expect(await warnOf({ kind: 'putApp', app: { ...fix, ...checks } }, true)).toEqual(expected);
  });

  it('needs no warning if it only scales the app', async () => {
    const { warnOf } = createScenario({ tasks: [task(v2, true)] });
    expect(await warnOf({ kind: 'patchApp', id: '/shop', fields: { instances: 3 } }, true)).toEqual([]);
  });

  it('needs no warning if no task runs', async () => {
    expect(await createScenario({ tasks: [] }).warnOf(restart, true)).toEqual([]);
  });

  it.each([
    [http, [warning, 'sent'], /^The earlier definition runs again.*Healthy tasks of \/shop may have been stopped/s],
    [mesosHttp, ['sent'], /^What ran before runs again/],
  ])('says after the rollback what became of tasks with %j', async (old, expected, hint) => {
    const { context, destination, earlier, log, marathon } = createScenario({ old });
    const restored = createScriptedMarathon({ apps: [healthyApp('/shop')] });
    const { events, appsWithTasks, queue } = restored.client;
    const putApps = () => {
      log.push('sent');
      Object.assign(marathon, { appsWithTasks, queue, deployments: async () => [] });
      return restored.accept(['/shop']);
    };
    Object.assign(marathon, { events, putApps });
    const details = { deployment: 'failed', apps: ['/shop'] };
    const failure = new DevclusterError('deployment', 'DEPLOYMENT_FAILED', 'It fails', { details });
    const options = {
      before: { definitions: new Map([['/shop', earlier]]), unfinishedIds: [] },
      timeoutMs: Number.POSITIVE_INFINITY,
      stayUpMs: 0,
    };
    expect((await rollBack(context, destination, failure as never, options)).hint).toMatch(hint);
    expect(log).toEqual(expected);
  });
});

describe('the warning', () => {
  const deployment = { title: 'restart /shop', apps: ['/shop'], change: restart };

  it("precedes a deployment's request", async () => {
    const { context, destination, log } = createScenario();
    await runDeployment(context, destination, deployment, { timeoutSeconds: 3600, wait: false, force: true });
    expect(log).toEqual([warning, 'sent']);
  });

  it.each([
    [http, [warning], 'UPGRADE_NOT_REPLACED'],
    [mesosHttp, ['sent'], undefined],
  ])(
    'becomes a refusal without --force if instances that wait for room would cost tasks with %j',
    async (old, expected, code) => {
      const { context, destination, log } = createScenario({ old, tasks: [task(v1, true), task(v1, true)] });
      destination.ownDeployments.isAbandoned = () => true;
      const running = runDeployment(context, destination, deployment, { timeoutSeconds: 3600, wait: false });
      expect([
        await running.then(
          () => undefined,
          (error: DevclusterError) => error.code,
        ),
        log,
      ]).toEqual([code, expected]);
    },
  );

  it.each<[string, (client: MarathonClient) => Promise<unknown>, unknown[]]>([
    ['precedes a restart', (client) => client.restartApp('/shop', { force: true }), [warning, 'sent']],
    ['precedes a cancellation', (client) => client.cancelDeployment('failed'), [warning, 'sent']],
    ['skips a forced cancellation', (client) => client.cancelDeployment('failed', { force: true }), ['sent']],
  ])('%s by the library', async (_, call, expected) => {
    const { marathon, check, log } = createScenario();
    await call(withChangeRecovery(marathon, undefined, check));
    expect(log).toEqual(expected);
  });

  const changes = [{ id: '/shop', change: 'update', action: { kind: 'replace', instances: { after: 2 } } }];
  it.each<[string, (context: never, destination: Destination) => Promise<unknown>]>([
    ['deploy', (context, destination) => confirmPlan(context, destination, { changes, definitions: [] } as never)],
    ['rollback', (context, destination) => changeApps(context, destination, deployment)],
    ['update', (context, destination) => editApp(context, destination, async () => deployment)],
  ])('precedes the question of %s', async (_, run) => {
    const { context, destination, log } = createScenario();
    const targetChoice = { announceChange: () => Promise.reject(new Error('about to ask')) };
    const command = { ...context, options: {}, globals: {}, output: { json: true }, targetChoice };
    await expect(run(command as never, destination)).rejects.toThrow('about to ask');
    expect(log).toEqual([warning]);
  });
});

describe('a request for an app with a failed upgrade', () => {
  function createUpgrade(scenario: Scenario = {}) {
    const tasks = [task(v1, true), task(v2)];
    const created = createScenario({ tasks, queued: 0, ...scenario });
    const wipeTasks = async (ids: string[]) => {
      created.log.push(`wiped ${ids}`);
      tasks.pop();
    };
    const send = created.marathon.restartApp;
    const senders = { putApp: send, patchApp: send, removeApp: send, putGroup: send, group: async () => ({}) };
    Object.assign(created.marathon, { wipeTasks, ...senders }, scenario.client);
    return { ...created, client: withChangeRecovery(created.marathon, undefined, created.check) };
  }
  const force = { force: true };
  const wiped = `wiped task-${v2}`;

  it.each<[string, (client: MarathonClient) => Promise<unknown>, unknown[]]>([
    ['a definition', (client) => client.putApp(fix, force), [wiped, 'sent']],
    ['a restart', (client) => client.restartApp('/shop', force), [wiped, 'sent']],
    ['a cancellation', (client) => client.cancelDeployment('failed'), [wiped, 'sent']],
    ['no change', (client) => client.patchApp('/shop', { cmd: 'crash' }, force), ['sent']],
    ['a removal', (client) => client.removeApp('/shop', force), ['sent']],
    ['scaling', (client) => client.patchApp('/shop', { instances: 3 }, force), [warning, 'sent']],
  ])('knows whether %s needs a wipe', async (_, call, expected) => {
    const { client, log } = createUpgrade();
    await call(client);
    expect(log).toEqual(expected);
  });

  it.each<[string, (client: MarathonClient) => Promise<unknown>]>([
    ['a definition', (client) => client.putApp(fix)],
    ['a group', (client) => client.putGroup({ id: '/', apps: [fix] })],
    ['scaling', (client) => client.patchApp('/shop', { instances: 3 })],
    ['a restart', (client) => client.restartApp('/shop')],
    ['a removal', (client) => client.removeApp('/shop')],
  ])("doesn't send %s without force", async (_, call) => {
    const { client, log } = createUpgrade();
    const conflict = { code: 'MARATHON_CONFLICT', details: { deployments: [{ id: 'failed' }] } };
    await expect(call(client)).rejects.toMatchObject(conflict);
    expect(log).toEqual([]);
  });

  it.each(['1.9.109', '1.10.17'])('wipes them on Marathon %s', async (version) => {
    const { client, log } = createUpgrade({ client: { info: async () => ({ version }) } });
    await client.putApp(fix, force);
    expect(log).toEqual([wiped, 'sent']);
  });

  it("leaves a restart's tasks alone at a cancellation", async () => {
    const { client, log } = createUpgrade({ current: { ...http, cmd: 'serve' } });
    await client.cancelDeployment('failed');
    expect(log).toEqual(['sent']);
  });

  it('wipes them if it cancels their deployment for another app', async () => {
    const deployments = async () => [{ id: 'failed', affectedApps: ['/shop', '/other'], currentActions }];
    const { client, marathon, log } = createUpgrade({ client: { deployments } });
    const { app } = marathon;
    marathon.app = async (id) => (id === '/other' ? buildAppInfo({ id }) : app(id));
    await client.removeApp('/other', force);
    expect(log).toEqual([wiped, 'sent']);
  });

  it('sends what changes nothing without force', async () => {
    const { client, log } = createUpgrade();
    await client.patchApp('/shop', { cmd: 'crash' });
    expect(log).toEqual(['sent']);
  });

  const volumes = [{ containerPath: 'data', mode: 'RW', persistent: { size: 5 } }];
  const withVolume = { ...http, container: { type: 'MESOS', volumes } };
  it.each<[string, Scenario]>([
    ['the new version has a volume', { current: withVolume }],
    ['the old version has a volume', { old: withVolume, current: http }],
    ['an ended task has a volume', { tasks: [task(v1, true), { state: 'TASK_FAILED', localVolumes: [{}] }] }],
    ['Marathon has another version', { client: { info: async () => ({ version: '1.8.222' }) } }],
    [
      'the deployment is at another step',
      { client: { deployments: async () => [{ id: 'failed', affectedApps: ['/shop'], currentActions: [] }] } },
    ],
    ['the deployment has ended', { client: { deployments: async () => [] } }],
  ])('wipes nothing if %s', async (_, scenario) => {
    const { client, log } = createUpgrade(scenario);
    await client.restartApp('/shop', force);
    expect(log.filter((line) => !line.includes('may stop'))).toEqual(['sent']);
  });

  it.each(['wipeTasks', 'version'])('sends nothing more if %s fails, and says what runs', async (name) => {
    const { client, log } = createUpgrade({ client: { [name]: () => Promise.reject(new Error('forbidden')) } });
    const message = expect.stringMatching(/forbidden\n\/shop has 1 of 2 healthy tasks/);
    await expect(client.restartApp('/shop', force)).rejects.toMatchObject({ code: 'UPGRADE_NOT_REPLACED', message });
    expect(log).toEqual([]);
  });

  it("sends nothing if the deployments can't be read", async () => {
    const { client, log } = createUpgrade({ client: { deployments: () => Promise.reject(new Error('busy')) } });
    await expect(client.restartApp('/shop', force)).rejects.toThrow('busy');
    expect(log).toEqual([]);
  });

  it('sends nothing if an old task is still stopping at the timeout', async () => {
    const { marathon, check, log } = createUpgrade({ tasks: [task(v1, true), task(v1, true), task(v2, true)] });
    const client = withChangeRecovery(marathon, undefined, { ...check, deadline: 0 });
    await expect(client.restartApp('/shop', force)).rejects.toMatchObject({ code: 'UPGRADE_NOT_REPLACED' });
    expect(log).toEqual([]);
  });
});
