import { rmSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { httpJson } from '#support/http/client';
import { signalPid } from '#support/processes/process';
import { timeoutUnderTest } from '../support/deadline.ts';
import { until } from '../support/eventually.ts';
import { processesBelow } from '../support/task-processes.ts';
import { type AppDocument, observe, type Status, untilSlowly } from './observe.ts';
import { createWorkspace, type Workspace } from './workspace.ts';

let workspace: Workspace;
let observed: ReturnType<typeof observe>;

// Each test has its own cluster, since a fault outlasts the recovery: Marathon may kill a task seconds after its node is
// back, and a node that was paused extends its timeouts for a minute.
beforeEach(async () => {
  workspace = await createWorkspace();
  observed = observe(workspace);
});
afterEach(() => workspace.close());

async function startCluster(nodeCount: number): Promise<void> {
  await workspace.run('up', '--nodes', String(nodeCount), '--no-samples', '--json').json();
}

/** The sample app with a task on each node. The other samples would only slow down each restart. */
const hello = {
  id: '/samples/hello',
  args: [process.execPath, fileURLToPath(new URL('../../templates/samples/hello.mjs', import.meta.url))],
  instances: 3,
  cpus: 0.1,
  mem: 64,
  constraints: [['node', 'UNIQUE']],
  healthChecks: [{ protocol: 'HTTP', path: '/health', intervalSeconds: 1 }],
};

/** Its tasks may run anywhere. */
const movable = { id: '/movable', cmd: 'sleep 1000000', instances: 8, cpus: 0.01, mem: 16 };

async function deploy(...apps: object[]): Promise<void> {
  await writeFile(join(workspace.folder, 'apps.json'), JSON.stringify(apps));
  await workspace.run('deploy', 'apps.json', '--json').json();
}

/** The node with the leading Mesos master, whose failure is the hardest: the next master must find the lost agents. */
interface Victim {
  name: string;
  /** The ids of the sample's tasks on the other nodes. */
  otherTaskIds: string[];
}

async function findVictim(): Promise<Victim> {
  const { nodes } = await observed.statusUntil((status) => status.nodes.some(leads('mesos-master')));
  const { name } = nodes.find(leads('mesos-master'))!;
  const otherTasks = (await observed.hello())!.tasks.filter(({ node }) => node !== name);
  return { name, otherTaskIds: otherTasks.map(({ id }) => id).sort() };
}

async function expectAppsToRunWithout(victim: Victim): Promise<void> {
  const elsewhere = (app: AppDocument) =>
    app.tasks.filter(({ node, state }) => state === 'TASK_RUNNING' && node !== victim.name);
  const runningOf = (apps: readonly AppDocument[], name: string) =>
    apps.flatMap((app) => (app.id === name ? elsewhere(app) : [])).map(({ id }) => id);
  const apps = await untilSlowly(
    // For a moment, no Marathon may lead.
    () => observed.apps().catch(() => []),
    (found) =>
      found.some(({ id, tasksRunning }) => id === '/samples/hello' && tasksRunning === 2) &&
      runningOf(found, movable.id).length === movable.instances,
  );
  // Nothing has happened to the tasks of other nodes.
  const now = runningOf(apps, '/samples/hello').sort();
  const logs =
    now.join() === victim.otherTaskIds.join() ? undefined : (await workspace.run('logs', '--tail', '40')).stdout;
  expect(now, logs).toEqual(victim.otherTaskIds);
}

async function expectNewLeaders(victim: Victim, { victimState }: { victimState: unknown }): Promise<void> {
  const found = await observed.statusUntil((status) =>
    (['zookeeper', 'mesos-master', 'marathon'] as const).every((component) =>
      status.nodes.some((node) => node.name !== victim.name && leads(component)(node)),
    ),
  );
  expect(found.state).toBe('degraded');
  expect(found.nodes.find(({ name }) => name === victim.name)!.state).toEqual(victimState);
}

const leads = (component: string) => (node: Status['nodes'][number]) =>
  node.services.some((service) => service.component === component && service.leader && service.ready);

const untilHelloRuns = () => until(observed.hello, (app) => app?.tasksRunning === 3 && app.tasksHealthy === 3);

const untilWhole = async () => {
  await observed.statusUntil(({ state }) => state === 'running');
  await untilHelloRuns();
};

it('`up` counts a deactivated agent as ready', async () => {
  await startCluster(1);
  const { mesos } = (await observed.status()).endpoints;
  const [agent] = (await httpJson<{ slaves: { id: string }[] }>(`${mesos}/slaves`)).json!.slaves;
  const json = { type: 'DEACTIVATE_AGENT', deactivate_agent: { agent_id: { value: agent!.id } } };
  expect((await httpJson(`${mesos}/api/v1`, { method: 'POST', json })).status).toBe(200);
  expect((await workspace.run('up', '--no-samples')).code).toBe(0);
});

it('names a live console and the outdated variables when it kills a node', async () => {
  await startCluster(3);
  const env = await workspace.run('env', '--json').json<Record<string, string>>();
  const { stderr } = await workspace.with({ env }).run('node', 'kill', 'node-1');
  expect(stderr).toMatch(/lost address in .*MESOS_DNS_URL.*devcluster env/);
  expect((await httpJson(`${/The console is at (\S+)/.exec(stderr)?.[1]}/api/cluster`)).status).toBe(200);
});

describe('when the node with the leading master fails, its apps run elsewhere', () => {
  let victim: Victim;
  beforeEach(async () => {
    await startCluster(3);
    await deploy(hello, movable);
    victim = await findVictim();
  });

  it('after it was killed, and up repairs it', async () => {
    expect((await workspace.run('node', 'kill', victim.name)).code).toBe(0);
    await expectAppsToRunWithout(victim);
    await expectNewLeaders(victim, { victimState: expect.not.stringMatching(/^running$/) });
    expect((await workspace.run('up', '--no-samples')).code).toBe(0);
    await untilWhole();
  });

  it('while it is cut off, and the cluster recovers by itself with the same processes', async () => {
    const before = (await observed.hosts()).sort();
    expect((await workspace.run('node', 'partition', victim.name)).code).toBe(0);
    await expectAppsToRunWithout(victim);
    await expectNewLeaders(victim, { victimState: 'partitioned' });
    expect((await workspace.run('node', 'heal', victim.name)).code).toBe(0);
    await untilWhole();
    expect((await observed.hosts()).sort()).toEqual(before);
  });

  it('while it is paused, and the cluster recovers by itself', { tags: ['release'] }, async () => {
    expect((await workspace.run('node', 'pause', victim.name)).code).toBe(0);
    await expectAppsToRunWithout(victim);
    await expectNewLeaders(victim, { victimState: 'paused' });
    expect((await workspace.run('node', 'resume', victim.name)).code).toBe(0);
    await untilWhole();
  });
});

describe('a laptop that was suspended', { tags: ['release'] }, () => {
  beforeEach(async () => {
    await startCluster(3);
    await deploy(hello);
  });

  it('has a working cluster again by itself, with the same tasks', async () => {
    await untilHelloRuns();
    const before = (await observed.hello())!.tasks.map(({ id }) => id).sort();
    const pids = [...(await observed.hosts()), ...(await processesBelow(workspace.stateHome)).map(({ pid }) => pid)];
    // Health checks may have ended since.
    for (const pid of pids) signalPid(pid, 'SIGSTOP');
    // Longer than every session and ping in the development timing, since this test is about being suspended.
    await new Promise((resolve) => setTimeout(resolve, 7000));
    for (const pid of pids) signalPid(pid, 'SIGCONT');
    await untilWhole();
    expect((await observed.hello())!.tasks.map(({ id }) => id).sort()).toEqual(before);
  });
});

describe('stop and start', { tags: ['release'] }, () => {
  it("records neither failed health checks nor crashes for a stopped node's tasks", async () => {
    await startCluster(2);
    const readFailures = async () => {
      const { stdout } = await workspace.run('events', '--since', '1h', '--app', '/samples/hello');
      return stdout.split('\n').filter((line) => /health/.test(line));
    };
    await deploy({ ...hello, instances: 2 });
    const before = await readFailures();
    const { nodes } = await observed.status();
    const { name } = nodes.find((node) => !leads('marathon')(node))!;
    await workspace.run('stop', name, '--json').json();
    await until(
      () => observed.hello().catch(() => undefined),
      (app) => app !== undefined && app.tasksHealthy < 2,
    );
    await workspace.run('start', name, '--json').json();
    expect(await readFailures()).toEqual(before);
  });

  describe('with an app that needs time to listen', () => {
    const serve = "http.createServer((q, s) => s.end('hi')).listen(process.env.PORT0, process.env.HOST)";
    const slow = async () => (await observed.apps<SlowApp>()).find(({ id }) => id === '/slow')!;
    type SlowApp = { id: string; tasks: { host: string; node: string; ports: number[] }[] };

    async function startSlowApp(nodeCount: number): Promise<void> {
      await startCluster(nodeCount);
      const cmd = `cd ${workspace.folder} && test ! -e broken || exit 127; until [ ! -e held ]; do sleep 0.1; done; exec '${process.execPath}' -e "${serve}"`;
      const check = { protocol: 'HTTP', intervalSeconds: 1 };
      await deploy({ id: '/slow', cmd, cpus: 0.1, mem: 64, healthChecks: [check] });
    }

    /** Runs a command that starts nodes. The app only listens once that command says that it waits for it. */
    async function expectAnswerAfter(...args: string[]): Promise<void> {
      const held = join(workspace.folder, 'held');
      await writeFile(held, '');
      const { child, ended } = workspace.spawn(...args, '--verbose');
      child.stderr?.on('data', (text) => {
        if (/Waiting for the apps: .*\/slow/.test(String(text))) rmSync(held, { force: true });
      });
      expect(await ended).toMatchObject({ code: 0, stderr: expect.not.stringContaining('/slow is not back') });
      const { host, ports } = (await slow()).tasks[0]!;
      expect(await (await fetch(`http://${host}:${ports[0]}/`)).text()).toBe('hi');
    }

    it('`stop` ends all tasks but keeps the app, which answers as soon as `start` has ended', async () => {
      await startSlowApp(3);
      expect((await workspace.run('stop')).code).toBe(0);
      expect((await observed.status()).state).toBe('stopped');
      expect(await processesBelow(workspace.stateHome)).toEqual([]);
      await expectAnswerAfter('start');
    });

    it('the app answers as soon as `restart` has ended', async () => {
      await startSlowApp(1);
      await expectAnswerAfter('restart');
    });

    it('the app answers as soon as `up` has repaired its killed node', async () => {
      await startSlowApp(3);
      const { node } = (await slow()).tasks[0]!;
      // Another node may launch the app's next task before `up` begins.
      await writeFile(join(workspace.folder, 'held'), '');
      await workspace.run('node', 'kill', node, '--json').json();
      await expectAnswerAfter('up', '--no-samples');
    });

    it('does not wait out the timeout for a task that was unhealthy before', async () => {
      await startSlowApp(1);
      const sick = join(workspace.folder, 'sick');
      const command = { value: `test ! -e '${sick}'` };
      // The task must stay. For a check that Mesos runs, a limit of 0 would kill it at its first failure.
      const check = { protocol: 'COMMAND', command, intervalSeconds: 1, delaySeconds: 0, maxConsecutiveFailures: 999 };
      await deploy({ id: '/sick', cmd: 'exec sleep 100000', cpus: 0.1, mem: 32, healthChecks: [check] });
      await writeFile(sick, '');
      await expect.poll(async () => (await workspace.run('apps')).stdout, { interval: 250 }).toMatch(/\/sick: /);
      const { code, stderr } = await workspace.run('start', '-q', '--timeout', timeoutUnderTest('3600'));
      expect({ code, stderr }).toEqual({
        code: 7,
        stderr: expect.stringMatching(/^error: \/sick is not back: unhealthy/),
      });
    });

    it('fails if an app does not return', async () => {
      await startSlowApp(1);
      await writeFile(join(workspace.folder, 'broken'), '');
      const { code, stderr } = await workspace.run('restart', '-q');
      expect({ code, stderr }).toEqual({
        code: 7,
        stderr: expect.stringMatching(/^error: \/slow is not back: .*127/),
      });
    });
  });
});

describe('clean-up', () => {
  it('down removes everything after somebody killed some of the processes', async () => {
    await startCluster(3);
    await deploy(hello);
    for (const fault of ['pause', 'kill']) expect((await workspace.run('node', fault, 'node-3')).code).toBe(0);
    const [first, second] = await observed.hosts();
    process.kill(first!, 'SIGKILL');
    process.kill(second!, 'SIGSTOP');
    const [task] = await processesBelow(workspace.stateHome);
    if (task) signalPid(task.pid, 'SIGKILL');
    expect((await workspace.run('down')).code).toBe(0);
    expect(workspace.leftovers()).toEqual([]);
  });
});
