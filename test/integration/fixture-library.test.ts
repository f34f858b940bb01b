import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { trashPath } from '#protocols/devcluster/trash';
import { withEntry } from '../../src/features/catalog/find.ts';
import { findPrograms } from '../../src/features/catalog/internal/programs.ts';
import { type Cluster, type DevclusterError, type StartOptions, startCluster } from '../../src/fixture/index.ts';
import { withZooKeeper } from '../../src/fixture/reset/state.ts';
import { deadlineMs, timeoutUnderTest } from '../support/deadline.ts';
import { skipped } from '../support/skipped.ts';
import { watchUncaught } from '../support/uncaught.ts';
import { turnClockBack } from './command-clock.ts';
import { createContainerCheck } from './health-checks.ts';
import { fillVolumes, readVolumes, volumeApp } from './volume-apps.ts';
import { processesNaming } from './workspace.ts';

const run = promisify(execFile);
let stateHome: string;
const start = (options: StartOptions = {}) => startCluster({ nodes: 1, stateHome, ...options });
const job = (id: string, more: object = {}) => ({ id, cmd: 'sleep 1000', cpus: 0.1, mem: 16, ...more });
/** The default of `waitFor` is too short for a busy machine. */
const untilDeadline = { timeoutMs: deadlineMs };
const never = new AbortController().signal;
const clusters = async () => (await readdir(join(stateHome, 'devcluster')).catch(() => [])).sort();
const errorOf = (promise: Promise<unknown>): Promise<DevclusterError> =>
  promise.then(
    () => expect.fail('it should have failed'),
    (error) => error,
  );

const uncaught = watchUncaught(() => [stateHome]);
afterAll(() => uncaught.close());
beforeAll(async () => {
  stateHome = await mkdtemp(join(tmpdir(), 'fixture-library-'));
});
afterAll(() => rm(stateHome, { recursive: true, force: true }));

describe('a cluster of three nodes', { tags: ['release'] }, () => {
  let cluster: Cluster;
  beforeAll(async () => {
    cluster = await start({ nodes: 3, apps: [job('first')] });
  });
  afterEach(() => cluster.reset());
  afterAll(() => cluster.stop());

  it('returns its addresses, and has deployed its apps', async () => {
    expect(cluster.nodes.map(({ name }) => name)).toEqual(['node-1', 'node-2', 'node-3']);
    expect(cluster.environment).toMatchObject({ DEVCLUSTER_NAME: cluster.name, ZK_HOSTS: cluster.endpoints.zookeeper });
    expect((await cluster.status()).state).toBe('running');
    expect((await cluster.waitFor('first', untilDeadline)).tasksRunning).toBe(1);
  });

  it('reads the logs of a component on all nodes, and reports each node', async () => {
    const sources = new Set<string>();
    for await (const { source } of cluster.logs('marathon')) sources.add(source);
    expect([...sources].sort()).toEqual(['node-1/marathon', 'node-2/marathon', 'node-3/marathon']);
    const files = await cluster.report(join(stateHome, 'report-of-three'));
    expect(files.filter((file) => /node-\d\.log$/.test(file))).toHaveLength(3);
  });

  it('waits for a task that answers, after its node was killed or restarted', async () => {
    const serve = "http.createServer((q, s) => s.end('hi')).listen(process.env.PORT0, process.env.HOST)";
    const healthChecks = [{ protocol: 'HTTP', intervalSeconds: 1 }];
    await cluster.deploy(job('web', { cmd: `exec '${process.execPath}' -e "${serve}"`, healthChecks }));
    const waitForResponse = async () => {
      const { tasks = [] } = await cluster.waitFor('web', untilDeadline);
      expect(tasks).toHaveLength(1);
      const { host, ports, node } = tasks[0]!;
      expect(await (await fetch(`http://${host}:${ports[0]}/`)).text()).toBe('hi');
      return cluster.node(node!);
    };
    const first = await waitForResponse();
    await first.stop();
    await first.start();
    await (await waitForResponse()).kill();
    await waitForResponse();
  });

  it('replaces the addresses of a node in its environment while that is down', async () => {
    const before = cluster.environment;
    await cluster.node('node-1').kill();
    expect((await fetch(`${cluster.environment.MESOS_DNS_URL}/v1/version`)).status).toBe(200);
    expect((await fetch(`${cluster.environment.MESOS_MASTER_URL}/version`)).status).toBe(200);
    await cluster.reset();
    expect(cluster.environment).toEqual(before);
  });

  it('is repaired by a reset after its nodes were killed, cut off and paused', async () => {
    await cluster.node('node-2').kill();
    expect((await cluster.status()).nodes[1]).toMatchObject({ state: 'failed' });
    // If it had the leading master, Marathon gets no offers until another master leads.
    await cluster.waitFor(async () => {
      const { frameworks, slaves } = await cluster.mesos.state();
      return frameworks.some(({ active }) => active) && slaves.filter(({ active }) => active).length >= 2;
    }, untilDeadline);
    const there = job('there', { constraints: [['node', 'CLUSTER', 'node-2']] });
    const stderr = vi.spyOn(process.stderr, 'write').mockReturnValue(true);
    onTestFinished(() => stderr.mockRestore());
    const expireTimeout = turnClockBack();
    const failure = errorOf(cluster.deploy(there, untilDeadline));
    await expect.poll(() => stderr.mock.calls.join()).toContain('node-2 is down');
    expireTimeout();
    expect((await failure).message).toContain('node-2 is down');
    await cluster.reset();
    await cluster.node('node-3').partition();
    await cluster.node('node-1').pause();
    // A signal takes its moment.
    const states = async () => (await cluster.status()).nodes.map(({ state }) => state).join();
    await cluster.waitFor(async () => (await states()) === 'paused,running,partitioned');
    await cluster.reset();
    expect(await states()).toBe('running,running,running');
    await cluster.waitFor(async () => (await cluster.status()).state === 'running', untilDeadline);
    await cluster.node('node-2').stop();
    await cluster.node('node-2').start();
    await cluster.waitFor(async () => (await cluster.status()).state === 'running', untilDeadline);
  });
});

describe('a cluster of one node', { tags: ['release'] }, () => {
  let cluster: Cluster;
  beforeAll(async () => {
    cluster = await start({ apps: [job('first')] });
  });
  afterEach(() => cluster.reset());
  afterAll(() => cluster.stop());

  it('reads the logs of tasks', async () => {
    await cluster.deploy(job('greeter', { cmd: 'echo hello from $MESOS_TASK_ID; sleep 1000' }));
    const line = await cluster.waitFor(async () => {
      for await (const { text } of cluster.logs('app:greeter')) if (text.startsWith('hello from greeter.')) return text;
      return undefined;
    }, untilDeadline);
    expect(line).toMatch(/greeter/);
  });

  it('resets apps, their deletion, znodes and sandboxes', async () => {
    await cluster.deploy([job('web', { instances: 2 }), job('first', { instances: 3 })]);
    const { directory } = await cluster.mesos.sandbox((await cluster.marathon.tasks())[0]!.id);
    expect(existsSync(directory)).toBe(true);
    await withZooKeeper({ zookeeper: cluster.endpoints.zookeeper }, never, async (client) => {
      await client.ensurePath('/mine/deep/down');
      await client.create('/mine/data', 'x');
    });
    const before = await cluster.marathon.tasks();
    await cluster.reset();
    expect((await cluster.marathon.apps()).map(({ id, instances }) => [id, instances])).toEqual([['/first', 1]]);
    await withZooKeeper({ zookeeper: cluster.endpoints.zookeeper }, never, async (client) => {
      expect((await client.getChildren('/')).sort()).toEqual(['marathon', 'mesos', 'zookeeper']);
    });
    const running = new Set((await cluster.marathon.tasks()).map(({ id }) => id));
    const gone = before.filter(({ id }) => !running.has(id));
    expect(gone.length).toBeGreaterThan(0);
    for (const { id } of gone) {
      const sandbox = await cluster.mesos.sandbox(id).catch(() => undefined);
      if (sandbox) expect(existsSync(sandbox.directory)).toBe(false);
    }
  });

  it('leaves nothing in the trash of the data that a reset removes', async () => {
    const volumes = [{ containerPath: 'data', mode: 'RW', persistent: { size: 5 } }];
    await cluster.deploy(job('/data/db', { role: 'data', container: { type: 'MESOS', volumes } }));
    const task = (await cluster.marathon.tasks()).find(({ appId }) => appId === '/data/db');
    const { agentUrl } = await cluster.mesos.sandbox(task!.id);
    await cluster.reset();
    expect(await (await fetch(`${agentUrl}${trashPath}`)).json()).toEqual({ volumes: [], entries: [] });
  });

  it('resets to a later snapshot', async () => {
    await cluster.deploy(job('kept'));
    const snapshot = await cluster.snapshot();
    await cluster.deploy(job('lost', { instances: 0 }));
    await cluster.reset(snapshot);
    expect((await cluster.marathon.apps()).map(({ id }) => id).sort()).toEqual(['/first', '/kept']);
    await cluster.reset();
    expect((await cluster.marathon.apps()).map(({ id }) => id)).toEqual(['/first']);
  });

  it('restores quotas, weights and the maintenance schedule, of which the status warns', async () => {
    const paths = ['/quota', '/weights', '/maintenance/schedule'];
    const send = (path: string, init?: RequestInit) => fetch(`${cluster.endpoints.mesos[0]}${path}`, init);
    const read = () => Promise.all(paths.map(async (path) => (await send(path)).json()));
    const listWarnings = async () => (await cluster.status()).nodes.flatMap(({ warning }) => warning ?? []).join();
    const bodies = [
      { role: 'data', guarantee: [{ name: 'cpus', type: 'SCALAR', scalar: { value: 500 } }] },
      [{ role: 'data', weight: 2 }],
      { windows: [{ machine_ids: [{ hostname: 'node-1' }], unavailability: { start: { nanoseconds: 1 } } }] },
    ];
    for (const [i, path] of paths.entries())
      await send(path, { method: path === '/weights' ? 'PUT' : 'POST', body: JSON.stringify(bodies[i]) });
    const [stored, snapshot] = [await read(), await cluster.snapshot()];
    expect(await listWarnings()).toContain("quotas, weights, maintenance windows, but they don't shape");
    await cluster.reset();
    expect(await read()).toEqual([{}, [], {}]);
    expect(await listWarnings()).not.toContain('shape');
    await cluster.reset(snapshot);
    expect(await read()).toEqual(stored);
  });

  it('removes frameworks that a test has left', async () => {
    const frameworks = async () => (await cluster.mesos.state()).frameworks.map(({ name }) => name);
    const { leader_info: leader } = await cluster.mesos.state();
    const subscribe = {
      type: 'SUBSCRIBE',
      subscribe: {
        framework_info: {
          user: 'root',
          name: 'left',
          failover_timeout: 3600,
          roles: ['mine'],
          capabilities: [{ type: 'MULTI_ROLE' }],
        },
      },
    };
    const abort = new AbortController();
    const response = await fetch(`http://${leader?.hostname}:${leader?.port}/api/v1/scheduler`, {
      method: 'POST',
      headers: { 'Content-Type': 'application/json', Accept: 'application/json' },
      body: JSON.stringify(subscribe),
      signal: abort.signal,
    });
    expect(response.status).toBe(200);
    await cluster.waitFor(async () => (await frameworks()).includes('left'), untilDeadline);
    await cluster.reset();
    expect(await frameworks()).toEqual(['marathon']);
    abort.abort();
  });

  it('names the condition of a timeout', async () => {
    await cluster.deploy(job('none', { instances: 0 }));
    const error = await errorOf(cluster.waitFor(() => false, { timeoutMs: timeoutUnderTest(50), what: 'the moon' }));
    expect([error.name, error.code, error.kind]).toEqual(['WaitTimeoutError', 'WAIT_TIMEOUT', 'timeout']);
    expect(error.message).toMatch(/^the moon: not within 0.05 s/);
    const nowhere = await errorOf(cluster.waitFor('nowhere', { timeoutMs: timeoutUnderTest(100) }));
    expect(nowhere.message).toMatch(/^The app \/nowhere: not within 0.1 s/);
    const abort = new AbortController();
    const waiting = errorOf(cluster.waitFor(() => false, { signal: abort.signal }));
    abort.abort(new Error('enough'));
    expect((await waiting).message).toBe('enough');
    expect((await errorOf(cluster.deploy({ id: 'Bad Id', cmd: 'true' }))).code).toBe('MARATHON_INVALID');
  });

  it("explains a failed deployment, which doesn't block the next one", async () => {
    const missing = await errorOf(
      cluster.deploy(job('job', { cmd: 'no-such-program', healthChecks: [{ protocol: 'TCP' }] })),
    );
    expect(missing.code).toBe('DEPLOYMENT_FAILED');
    expect(missing.message).toMatch(/^\/job: exited with 127: `.*no-such-program: not found`/m);
    const large = await errorOf(cluster.deploy(job('job', { cpus: 999 })));
    expect(large.code).toBe('DEPLOYMENT_FAILED');
    expect(large.message).toContain('/job: needs 999 cpus, no node has more than 4');
    expect((await cluster.deploy(job('job')))[0]?.state).toBe('success');
  });

  it('rejects fields that Marathon ignores', async () => {
    const app = { ...job('job'), instance: 2 };
    await expect(cluster.deploy(app)).rejects.toThrow("Marathon ignores 'instance' of /job, did you mean instances?");
  });

  const resources = { cpus: 0.1, mem: 16 };
  const container = (name: string, shell: string) => ({ name, resources, exec: { command: { shell } } });

  it('waits for a pod, and returns one task for each instance', async () => {
    const containers = ['a', 'b'].map((name) => ({
      ...container(name, 'sleep 1000'),
      endpoints: [{ name, hostPort: 0 }],
    }));
    const pod = { id: 'pod', containers, scaling: { kind: 'fixed', instances: 2 } } as const;
    const [result] = await Promise.all([cluster.waitFor('pod', untilDeadline), cluster.deploy(pod)]);
    const ports = [expect.any(Number), expect.any(Number)];
    const task = { appId: '/pod', host: expect.stringMatching(/^127/), node: expect.stringMatching(/^node-/), ports };
    expect(result).toMatchObject({ id: '/pod', instances: 2, tasksRunning: 2, mem: 32, tasks: [task, task] });
  });

  it('removes the pods of a test in a reset', async () => {
    await cluster.deploy({ id: 'pod', containers: [container('main', 'sleep 1000')] });
    await cluster.reset();
    expect(await cluster.marathon.pods()).toEqual([]);
  });

  it('waits in a reset for the pods that ran, unless they exit with 0 or may end', async () => {
    const flag = join(stateHome, 'pods-end');
    const healthCheck = createContainerCheck(`test ! -e ${flag}`);
    const pod = (id: string, exitCode: number) => {
      const main = container('main', `until [ -e ${flag} ]; do sleep 0.1; done; exit ${exitCode}`);
      return { id, containers: [{ ...main, healthCheck }] };
    };
    const fetchStates = async () => (await cluster.marathon.pods()).map(({ status }) => status);
    const endPods = async () => {
      await writeFile(flag, '');
      await cluster.waitFor(async () => !(await fetchStates()).includes('STABLE'), untilDeadline);
    };
    await Promise.all([cluster.deploy(pod('done', 0)), cluster.deploy(pod('may-end', 1), { mayEnd: true })]);
    const withoutServer = await cluster.snapshot();
    await cluster.deploy(pod('server', 1));
    const whileRunning = await cluster.snapshot();
    await endPods();
    await cluster.reset(await cluster.snapshot());
    expect(await errorOf(cluster.reset(whileRunning, { timeoutMs: timeoutUnderTest(200) }))).toMatchObject({
      code: 'RESET_TIMEOUT',
      message: expect.stringContaining('/server'),
    });
    await cluster.reset(withoutServer);
    expect(await fetchStates()).toEqual(['DEGRADED', 'DEGRADED']);
  });

  it('deploys an app that crashes on purpose, if that is expected', async () => {
    const crash = job('crash', { cmd: 'exit 3' });
    expect(await cluster.deploy(crash, { mayEnd: true })).toMatchObject([{ state: 'success', apps: ['/crash'] }]);
    await cluster.waitFor(async () => (await cluster.marathon.app('/crash'))?.lastTaskFailure, untilDeadline);
  });

  it("keeps a value from the shell out of reports and of a crashing app's diagnosis", async () => {
    vi.stubEnv('LEDGER', 'ledger-open-sesame');
    onTestFinished(() => void vi.unstubAllEnvs());
    const command = `echo '${JSON.stringify(job('linked', { env: { LINK: '@@LINK@@' } }))}'`;
    const own = await start({ apps: [{ command }], variables: { LINK: { env: 'LEDGER' } } });
    onTestFinished(() => own.stop());
    const { env, labels } = (await own.marathon.app('/linked'))!;
    await own.deploy(job('crash', { cmd: 'echo no $LINK >&2; exit 1', env, labels }), { mayEnd: true });
    const readDiagnoses = async () => JSON.stringify((await own.status()).troubles);
    await expect.poll(readDiagnoses, { interval: 200 }).toContain('no (secret)');
    const files = await own.report(join(stateHome, 'masked-report'));
    const text = (await Promise.all(files.map((file) => readFile(file, 'utf8')))).join('');
    expect(text).toContain('"LINK"');
    expect(text).not.toContain('sesame');
  });

  it('lists a crash in a report that was asked for before Marathon knew of the crash', async () => {
    const trigger = join(stateHome, 'crash-now');
    await cluster.deploy(job('brittle', { cmd: `until rm '${trigger}' 2>/dev/null; do sleep 0.1; done; exit 3` }));
    const folder = join(stateHome, 'early-report');
    // Time stands still for the report until Marathon has learnt of the crash, however busy the machine is.
    vi.useFakeTimers({ toFake: ['setTimeout'] });
    const reported = cluster.report(folder);
    try {
      await run('touch', [trigger]);
      while (!(await cluster.marathon.app('/brittle')).lastTaskFailure) await run('sleep', ['0.05']);
    } finally {
      vi.advanceTimersByTime(300);
      vi.useRealTimers();
    }
    await reported;
    expect(JSON.parse(await readFile(join(folder, 'incidents.json'), 'utf8'))).toMatchObject([
      { app: '/brittle', kind: 'ended', reason: { exitCode: 3 } },
    ]);
  });

  it('can cancel a reset that waits for a report', async () => {
    const reported = cluster.report(join(stateHome, 'slow-report'));
    const abort = new AbortController();
    const failed = errorOf(cluster.reset(undefined, { signal: abort.signal }));
    abort.abort(new Error('no time'));
    expect(await Promise.race([reported, failed])).toMatchObject({ message: expect.stringContaining('no time') });
  });

  it('lets a report finish that nobody has awaited yet before a reset', async () => {
    await cluster.deploy(job('job'));
    const folder = join(stateHome, 'report-before-reset');
    await Promise.all([cluster.report(folder), cluster.reset()]);
    expect(JSON.parse(await readFile(join(folder, 'apps.json'), 'utf8'))).toContainEqual(
      expect.objectContaining({ id: '/job' }),
    );
  });

  it('lets a program assign its environment', async () => {
    const before = cluster.environment;
    cluster.environment = { ...before, COLOR: 'red' };
    cluster.environment = { ...cluster.environment, SIZE: 'large' };
    expect(cluster.environment).toEqual({ ...before, COLOR: 'red', SIZE: 'large' });
  });

  it('writes a report with the history of calls', async () => {
    const folder = join(stateHome, 'report');
    await cluster.deploy(job('job', { env: { DB_PASSWORD: 'tell-nobody-7' } }));
    const files = await cluster.report(folder);
    const texts = await Promise.all(files.map((file) => readFile(file, 'utf8')));
    expect(texts.join('')).toContain('DB_PASSWORD');
    expect(texts.join('')).not.toContain('tell-nobody-7');
    expect(files.map((file) => file.slice(folder.length + 1))).toEqual([
      'apps.json',
      'history.json',
      'incidents.json',
      'node-1.log',
      'status.json',
      'tasks.log',
    ]);
    const history = JSON.parse(await readFile(join(folder, 'history.json'), 'utf8'));
    expect(history).toMatchObject({ cluster: cluster.name, engine: 'embedded' });
    expect(history.entries.map(({ what }: { what: string }) => what)).toContain('deploy');
  });
});

describe('stop', { tags: ['release'] }, () => {
  it('lets a report finish that nobody has awaited yet', async () => {
    const cluster = await start();
    onTestFinished(() => cluster.stop());
    await cluster.deploy(job('job'));
    const folder = join(stateHome, 'report-before-stop');
    await Promise.all([cluster.report(folder), cluster.stop()]);
    expect(JSON.parse(await readFile(join(folder, 'apps.json'), 'utf8'))).toMatchObject([{ id: '/job' }]);
  });

  it('ends calls, can be called twice, leaves nothing behind, and later calls fail with a special error', async () => {
    const cluster = await start();
    onTestFinished(() => cluster.stop());
    const unhealthy = job('job', { healthChecks: [{ protocol: 'COMMAND', command: { value: 'false' } }] });
    const ended = Promise.all([cluster.waitFor('absent', untilDeadline), cluster.deploy(unhealthy)].map(errorOf));
    await cluster.waitFor(async () => (await cluster.marathon.app('/job')).tasksRunning === 1, untilDeadline);
    await Promise.all([cluster.stop(), cluster.stop()]);
    await cluster.stop();
    // They say what they were waiting for, and where they were made.
    for (const [i, reason] of [/^waitFor\(\) .* the app \/absent/, /^deploy\(\) .* \/job/].entries()) {
      const error = (await ended)[i]!;
      expect([error.name, error.code]).toEqual(['ClusterStoppedError', 'CLUSTER_STOPPED']);
      expect(error.message).toMatch(reason);
      expect(error.message).toContain('was ended by stop(); it was waiting for');
      expect(error.stack).toMatch(/fixture-library\.test\.[jt]s:/);
    }
    const errors = await Promise.all(
      [
        cluster.deploy(job('more')),
        cluster.reset(),
        cluster.status(),
        cluster.waitFor('job', untilDeadline),
        (async () => cluster.marathon.apps())(),
        (async () => cluster.node('node-1'))(),
      ].map(errorOf),
    );
    for (const error of errors) expect([error.name, error.code]).toEqual(['ClusterStoppedError', 'CLUSTER_STOPPED']);
    expect(await clusters()).not.toContain(cluster.name);
    expect(processesNaming(`${stateHome}/devcluster/${cluster.name}/`)).toEqual([]);
  });
});

describe('a start that fails', { tags: ['release'] }, () => {
  it('leaves nothing behind after an abort', async () => {
    const abort = new AbortController();
    const starting = errorOf(start({ name: 'aborted', signal: abort.signal }));
    abort.abort(new Error('never mind'));
    expect((await starting).message).toBe('never mind');
    expect(await clusters()).not.toContain('aborted');
  });

  it('names a fixed port that is in use, and leaves nothing behind', async () => {
    const server = createServer().listen(0, '0.0.0.0');
    await new Promise((resolve) => server.once('listening', resolve));
    const { port } = server.address() as { port: number };
    const error = await errorOf(start({ name: 'no-port', ports: { marathon: port } }));
    expect([error.kind, error.message]).toEqual(['conflict', expect.stringContaining(String(port))]);
    expect(await clusters()).not.toContain('no-port');
    server.close();
  });

  it('names a mistake in the options, in an app or in a duration', async () => {
    const wrong = {
      components: { 'mesos-agent': { engine: 'mesos' }, 'mesos-master': { engine: 'embedded' } },
    } as const;
    expect((await errorOf(start(wrong))).code).toBe('CONFIG_INVALID');
    expect((await errorOf(start({ nodes: 0 }))).message).toMatch(/^nodes: must be at least 1\n/);
    expect((await errorOf(start({ name: 'Bad Name' }))).code).toBe('BAD_CLUSTER_NAME');
    expect((await errorOf(start({ apps: [{ id: 'x' }] }))).code).toBe('MARATHON_INVALID');
    expect((await errorOf(start({ apps: ['/no/such/file.json'] }))).kind).toBe('usage');
    expect(await clusters()).toEqual([]);
  });
});

describe('several clusters', { tags: ['release'] }, () => {
  it('start at once without conflicts, and have their own snapshots and names', async () => {
    const four = await Promise.all(Array.from({ length: 4 }, () => start()));
    for (const cluster of four) onTestFinished(() => cluster.stop());
    expect(new Set(four.flatMap(({ endpoints }) => endpoints.marathon)).size).toBe(4);
    const [one, other] = four as [Cluster, Cluster];
    expect((await errorOf(one.reset(await other.snapshot()))).code).toBe('FOREIGN_SNAPSHOT');
    await Promise.all(four.slice(1).map((cluster) => cluster.stop()));
    expect((await one.status()).state).toBe('running');
    // As by `await using`.
    await one[Symbol.asyncDispose]();
    expect(await clusters()).toEqual([]);
  });
});

describe('a snapshot with data', { tags: ['release'] }, () => {
  it('removes an added app with data, which a deployment of its group has kept', async () => {
    await using cluster = await start({});
    await cluster.deploy({ id: '/data', enforceRole: true, apps: [volumeApp('/data/db')] });
    await cluster.deploy({ id: '/data', enforceRole: true, apps: [] });
    expect(await cluster.marathon.apps()).toMatchObject([{ id: '/data/db', tasksRunning: 1 }]);
    await cluster.reset();
    expect(await cluster.marathon.apps()).toEqual([]);
  });

  it('brings back the data of apps that a test has changed, broken or removed, and ends with the cluster', async () => {
    const check = {
      protocol: 'COMMAND',
      command: { value: '! grep -q broken data/rows' },
      intervalSeconds: 1,
      delaySeconds: 0,
    };
    await using cluster = await start({
      apps: [volumeApp('/data/changed', { healthChecks: [check] }), volumeApp('/data/removed')],
    });
    const place = { stateHome, cluster: cluster.name };
    const rows = fillVolumes(place, 'seeded');
    const [withData, withoutData] = [await cluster.snapshot({ data: true }), await cluster.snapshot()];
    const changedRows = fillVolumes(place, 'changed');
    await cluster.reset(withoutData);
    expect(readVolumes(place)).toEqual(changedRows);

    fillVolumes(place, 'broken');
    await cluster.marathon.restartApp('/data/changed');
    await cluster.marathon.removeApp('/data/removed');
    await cluster.reset(withData);
    expect(readVolumes(place)).toEqual(rows);
    expect((await cluster.marathon.apps()).map(({ tasksHealthy }) => tasksHealthy)).toEqual([1, 1]);

    await cluster.marathon.removeApp('/data/removed');
    await cluster.waitFor(async () => (await cluster.marathon.deployments()).length === 0, untilDeadline);
    await cluster.deploy(volumeApp('/data/removed', { mem: 32 }));
    await cluster.reset(withData);
    expect(readVolumes(place)).toEqual(rows);
    await cluster.stop();
    expect(await clusters()).toEqual([]);
  });
});

describe('a catalog entry that apps need', async () => {
  const find = (name: string) =>
    withEntry(name, { cwd: '.', signal: never }, async (entry) => Object.keys(findPrograms(entry, process.env)).length);
  const here = (await Promise.all(['redis', 'postgres'].map(find))).every((found) => found > 0);
  const lacks = skipped(
    here,
    'PostgreSQL and Redis of the catalog',
    'needs the programs of postgresql and redis-server',
  );

  it.skipIf(lacks)('is running before the apps, and has its data again after its node was killed', async () => {
    await using cluster = await start({
      catalog: [{ entry: 'postgres', options: { database: 'shop' } }, 'redis'],
      apps: [job('app')],
    });
    const psql = async (sql: string) =>
      (await run('psql', [cluster.environment.POSTGRES_URL!, '-Atc', sql])).stdout.trim();
    const redis = async (...command: string[]) =>
      (await run('redis-cli', ['--no-auth-warning', '-u', cluster.environment.REDIS_URL!, ...command])).stdout.trim();
    expect(await psql('select current_database()')).toBe('shop');
    await psql('create table colours as select 42 as green');
    expect(await redis('set', 'colour', 'green')).toBe('OK');

    await cluster.node('node-1').kill();
    await cluster.node('node-1').start();
    expect(await cluster.waitFor(() => psql('select green from colours'), untilDeadline)).toBe('42');
    expect(await cluster.waitFor(() => redis('get', 'colour'), untilDeadline)).toBe('green');
  });

  it('is refused with a hint if it is unknown, and leaves nothing behind', async () => {
    const before = await clusters();
    expect(await errorOf(start({ catalog: ['postgers'] }))).toMatchObject({ hint: 'Did you mean postgres?' });
    expect(await errorOf(start({ catalog: [{ entry: 'postgres', options: { databse: 'shop' } }] }))).toMatchObject({
      message: expect.stringContaining("postgres has no option 'databse'"),
      hint: expect.stringContaining('options: { database: … }'),
    });
    expect(await clusters()).toEqual(before);
  });
});

it('starts and resets a cluster whose master wants credentials for writes', { tags: ['release'] }, async () => {
  const credentials = join(stateHome, 'credentials.json');
  await writeFile(credentials, JSON.stringify({ credentials: [{ principal: 'operator', secret: 'secret' }] }));
  const flags = { authenticate_http_readwrite: true, credentials };
  const cluster = await start({ components: { 'mesos-master': { flags } } });
  try {
    expect((await fetch(`${cluster.endpoints.mesos[0]}/quota`)).status).toBe(401);
    await cluster.reset();
  } finally {
    await cluster.stop();
  }
});
