import { mkdir, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { createSecretStore } from '../../../../src/cluster/data/secret-store.ts';
import { applyDefaults } from '../../../../src/config/defaults.ts';
import { type Interception, withInterception } from '../../../../src/features/intercept/intercept.ts';
import { warnOfInterceptions } from '../../../../src/features/rollout/run-deployment.ts';
import type { ClusterDestination } from '../../../../src/features/targets/destination.ts';
import { statePaths } from '../../../../src/runtime/paths.ts';
import { untilTrue } from '../../../support/fake-time.ts';
import { createRecordingContext, recordProgress } from '../recorded-progress.ts';
import { startFakeLeader } from './fake-leader.ts';

/** A cluster whose Marathon has the app /api and the pod /pod, and starts relays at once. */
async function createCluster(fields: object = {}, network: object = {}) {
  const { context, ...output } = await createRecordingContext();
  const paths = statePaths(context.env).cluster('test');
  await mkdir(paths.folder, { recursive: true });
  // A cluster whose record can't be read counts as existing.
  await writeFile(join(paths.folder, 'cluster.json'), '{');
  const leader = await startFakeLeader();
  leader.onTunnel = (socket) => socket.write('{"type":"status","isReady":true}\n');
  const app = { id: '/api', instances: 1, version: '1', cpus: 1, mem: 32, disk: 0, gpus: 0, labels: {}, ...fields };
  const marathon = {
    app: vi.fn(async () => ({ networks: [], ...app, intercepted: false })),
    apps: async () => [],
    appsWithTasks: async () => [app],
    queue: async () => [],
    deployments: async () => [],
    pods: async () => [{ id: '/pod', instances: [], spec: { id: '/pod', containers: [], scaling: { instances: 0 } } }],
  };
  const nodes = [
    {
      name: 'node-1',
      allocation: { address: '127.0.0.1' },
      units: [{ services: [{ component: 'zookeeper', engine: 'mesos' }] }],
    },
  ];
  const endpoints = { marathon: [leader.url], mesos: [], dns: [] };
  const plan = { name: 'test', runtime: 'process', domain: 'mesos', nodes, endpoints };
  const defaults = applyDefaults({}, 'test');
  const record = { name: 'test', plan, config: { ...defaults, network: { ...defaults.network, ...network } } };
  const cluster = { plan, record, runtime: { inspect: () => Promise.reject(new Error('no nodes')) } };
  const destination = { name: 'test', marathon, mesos: async () => {}, cluster } as unknown as ClusterDestination;
  const intercept = (work = async (each: Interception) => each, id = '/api') =>
    withInterception(context, destination, { id, command: [] }, work);
  return { intercept, context, leader, marathon, paths, plan, ...output };
}

it.each(['marathon', 'mesos-agent'])('refuses to intercept with the upstream %s', async (component) => {
  const { plan, intercept } = await createCluster();
  plan.nodes[0]!.units[0]!.services.push({ component, engine: 'mesos' });
  await expect(intercept()).rejects.toMatchObject({
    code: 'INTERCEPT_NOT_POSSIBLE',
    message: `Apps can't be intercepted with the upstream ${component}`,
  });
});

it.each([
  ['warns of an intercepted app', ['/db', '/shop/web'], {}, true],
  ['warns of an intercepted app in its group', ['/shop'], {}, true],
  ['of the root group warns of an intercepted app', ['/'], {}, true],
  ["doesn't warn of an intercepted app with a similar id", ['/shop/we'], {}, false],
  ["to a target doesn't look for interceptions", ['/shop/web'], undefined, false],
])('a deployment %s', async (_, ids, cluster, warns) => {
  const { progress, warnings } = recordProgress();
  const marathon = { apps: async () => [{ id: '/shop/web', intercepted: true }, { id: '/shop/api' }] };
  await warnOfInterceptions({ progress } as never, { marathon, cluster } as never, ids);
  const warning = '/shop/web is intercepted, so a new version runs only when the interception ends';
  expect(warnings).toEqual(warns ? [warning] : []);
});

it('a deployment of one app looks for its interception without fetching the other apps', async () => {
  const apps = vi.fn(async () => []);
  await warnOfInterceptions(recordProgress() as never, { marathon: { apps }, cluster: {} } as never, ['/shop/web']);
  expect(apps.mock.calls).toEqual([['/shop/web']]);
});

it('refuses to intercept a pod', async () => {
  const { intercept } = await createCluster();
  await expect(intercept(undefined, '/pod')).rejects.toThrow('/pod is a pod, and only apps can be intercepted');
});

describe('an interception', () => {
  const notProvided = "Not provided on this machine: the cluster's names in configuration files and code";

  it("runs the work once relays are ready, and then waits for the app's own tasks", async () => {
    const { intercept, leader, marathon, notes, warnings, steps } = await createCluster();
    await intercept(async (interception) => {
      expect([steps, notes]).toEqual([['Intercepting /api: done'], [notProvided]]);
      marathon.app.mockClear().mockResolvedValueOnce({ intercepted: true } as never);
      return interception;
    });
    expect([notes, warnings]).toEqual([[notProvided, '/api is no longer intercepted'], []]);
    expect(marathon.app).toHaveBeenCalledTimes(2);
    expect(leader.reads).toContain('/v2/apps');
    const { socket } = leader.tunnels[0]!;
    await untilTrue(() => socket.resume().readableEnded || socket.destroyed);
  });

  it("warns if it can't see the app return", async () => {
    const { intercept, marathon, warnings } = await createCluster();
    await intercept(async (interception) => {
      marathon.app.mockRejectedValueOnce(new Error('unreachable'));
      return interception;
    });
    expect(warnings).toEqual(['/api is not back yet; see `devcluster apps`.']);
  });

  it("warns in one line that the command isn't isolated", async () => {
    const { intercept, plan, warnings } = await createCluster({}, { blocked: ['example.com'] });
    Object.assign(plan, { router: { allowed: [] } });
    await intercept();
    expect(warnings).toEqual([expect.stringContaining('`network.allowed` applies only to tasks')]);
  });

  it("refuses an outside database that isolation keeps from the tasks, and doesn't name a secret host", async () => {
    const fields = { env: { DATABASE_URL: { secret: 'db' } }, secrets: { db: { source: 'db' } } };
    const { intercept, plan, paths } = await createCluster(fields);
    Object.assign(plan, { router: { allowed: [] } });
    await createSecretStore(paths.secretsDir).set('db', 'postgres://203.0.113.7/shop');
    await expect(intercept()).rejects.toMatchObject({
      code: 'OUTSIDE_DATABASE',
      message: expect.stringContaining('DATABASE_URL names a secret host, which is outside the cluster'),
    });
  });

  it("gives the work the values of the app's secrets", async () => {
    const env = { PLAIN: 'text', PASSWORD: { secret: 'db' } };
    const { intercept, paths } = await createCluster({ env, secrets: { db: { source: 'db/password' } } });
    await createSecretStore(paths.secretsDir).set('db/password', 'sesame');
    expect((await intercept()).variables).toMatchObject({ PLAIN: 'text', PASSWORD: 'sesame' });
  });

  it.each([
    [
      'an app without instances',
      { instances: 0 },
      {},
      '/api has no instances, so its addresses lead nowhere until you scale it',
    ],
    [
      'blocked hosts',
      {},
      { blocked: ['example.com'] },
      '`network.blocked` applies only to tasks, so the app can reach those hosts from this machine',
    ],
    [
      'paths that this machine lacks',
      { env: { ROOT_DIR: tmpdir(), CLASSPATH: `${tmpdir()}:/no/such.jar`, KEY_FILE: '/no/such.pem' } },
      {},
      "This machine lacks paths in the app's CLASSPATH, KEY_FILE. To use your own value, start the command with `env CLASSPATH=…`",
    ],
  ])('warns of %s', async (_, fields, network, warning) => {
    const { intercept, warnings } = await createCluster(fields, network);
    await intercept();
    expect(warnings).toEqual([warning]);
  });

  it("passes a variable's path unchanged, even if this machine lacks it", async () => {
    const { intercept } = await createCluster({ env: { JAVA_HOME: '/opt/jdk-of-the-image' } });
    expect((await intercept()).variables.JAVA_HOME).toBe('/opt/jdk-of-the-image');
  });

  it("names the app's files that the command lacks", async () => {
    const { intercept, notes } = await createCluster({ fetch: [{ uri: 'a' }], container: { docker: { image: 'b' } } });
    await intercept();
    expect(notes[0]).toContain(": the files of `fetch`; the image's files and variables; the cluster's");
  });

  it("that is interrupted before it is held doesn't wait for the app", async () => {
    const { intercept, context, leader, notes } = await createCluster();
    leader.status = 503;
    context.signal = AbortSignal.abort('interrupted');
    await expect(intercept()).rejects.toBe('interrupted');
    expect(notes).toEqual([notProvided]);
  });

  it("that Marathon rejects fails, and doesn't wait for the app", async () => {
    const { intercept, leader, notes } = await createCluster();
    leader.status = 409;
    await expect(intercept()).rejects.toMatchObject({ code: 'ALREADY_INTERCEPTED' });
    expect(notes).toEqual([notProvided]);
  });

  it.each([
    [0, expect.stringMatching(/^Why: .*its start/)],
    [1, 'See `devcluster status` and `devcluster logs /api`.'],
  ])('times out if no relay starts while %i tasks run', async (tasksRunning, hint) => {
    const { intercept, leader, plan } = await createCluster({ tasksRunning, taskKillGracePeriodSeconds: 5 });
    plan.nodes = [];
    leader.onTunnel = () => {};
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
    onTestFinished(() => void vi.useRealTimers());
    const failure = intercept().catch((error: unknown) => error);
    await untilTrue(() => leader.tunnels.length > 0);
    vi.advanceTimersByTime(65_000);
    expect(await failure).toMatchObject({ code: 'INTERCEPT_TIMEOUT', hint });
  });
});
