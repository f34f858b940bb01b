import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { type Cluster, type DevclusterError, type StatusDocument, startCluster } from '../../src/fixture/index.ts';
import { deadlineMs } from '../support/deadline.ts';
import { watchUncaught } from '../support/uncaught.ts';

/** The default of `waitFor` is too short for a busy machine. */
const untilDeadline = { timeoutMs: deadlineMs };

let stateHome: string;
const uncaught = watchUncaught(() => [stateHome]);
afterAll(() => uncaught.close());
beforeAll(async () => {
  stateHome = await mkdtemp(join(tmpdir(), 'fixture-determinism-'));
});
afterAll(() => rm(stateHome, { recursive: true, force: true }));

/** What a seed decides: ids, and ports out of the same offers. */
async function choices(cluster: Cluster) {
  const app = { id: 'ports', cmd: 'sleep 1000', cpus: 0.1, mem: 16, instances: 2, portDefinitions: [{ port: 0 }] };
  await cluster.deploy(app);
  const { slaves } = await cluster.mesos.state();
  const tasks = await cluster.marathon.tasks();
  const [begin] = cluster.nodes.length > 0 ? [await firstPort(cluster)] : [0];
  return {
    agents: slaves.map(({ id }) => id),
    ports: tasks
      .flatMap(({ ports }) => ports ?? [])
      .map((port) => port - begin)
      .sort((a, b) => a - b),
    // The other half of a time-based id is the time.
    ids: tasks.map(({ id }) => /-[0-9a-f]{4}-([0-9a-f]{12})\./.exec(id)?.[1]).sort(),
  };
}

async function firstPort({ mesos }: Cluster): Promise<number> {
  const { slaves } = await mesos.state();
  const { resources } = slaves[0] as unknown as { resources: { ports: string } };
  return Number(/\[(\d+)-/.exec(resources.ports)?.[1]);
}

describe('a seed', () => {
  it('repeats the same choices; another one leads to others', async () => {
    const made = [];
    for (const seed of ['first', 'first', 'second']) {
      await using cluster = await startCluster({ nodes: 1, stateHome, seed });
      made.push(await choices(cluster));
    }
    expect(made[1]).toEqual(made[0]);
    expect(made[2]).not.toEqual(made[0]);
  });
});

describe('the clock of apps', () => {
  let cluster: Cluster;
  beforeAll(async () => {
    cluster = await startCluster({ nodes: 3, stateHome });
  });
  afterEach(() => cluster.reset());
  afterAll(() => cluster.stop());

  it('can be advanced: apps that wait for their backoff are started, on whichever node leads', async () => {
    // Five minutes are the longest that Marathon waits.
    const app = { id: 'flaky', cmd: 'exit 1', cpus: 0.1, mem: 16, backoffSeconds: 280, backoffFactor: 1 };
    await cluster.deploy(app, { mayEnd: true });
    const failures = async () =>
      (await cluster.mesos.state()).frameworks[0]!.completed_tasks.filter(({ name }) => name === app.id).length;
    const isWaiting = async () => ((await cluster.marathon.queue())[0]?.delay.timeLeftSeconds ?? 0) > 200;
    await cluster.waitFor(async () => (await failures()) === 1 && (await isWaiting()), untilDeadline);
    await cluster.advance('290s');
    await cluster.waitFor(async () => (await failures()) === 2 && (await isWaiting()), untilDeadline);
    await cluster.advance(290_000);
    await cluster.waitFor(async () => (await failures()) === 3, untilDeadline);
  });

  it("can be advanced: health checks run, and sessions aren't affected", async () => {
    const leader = await cluster.marathon.leader();
    const { frameworks } = await cluster.mesos.state();
    const checked = {
      id: 'checked',
      cmd: 'sleep 1000',
      cpus: 0.1,
      mem: 16,
      healthChecks: [
        {
          protocol: 'COMMAND',
          command: { value: 'test ! -e sick' },
          delaySeconds: 0,
          gracePeriodSeconds: 0,
          intervalSeconds: 3600,
          maxConsecutiveFailures: 3,
        },
      ],
    };
    await cluster.deploy(checked, untilDeadline);
    const [task] = await cluster.marathon.tasks();
    const { directory } = await cluster.mesos.sandbox(task!.id);
    await writeFile(join(directory, 'sick'), '');
    await cluster.advance('1h');
    const unhealthy = async () => (await cluster.marathon.app(cluster.id('checked'))).tasksUnhealthy === 1;
    await cluster.waitFor(unhealthy, untilDeadline);
    expect(await cluster.marathon.leader()).toBe(leader);
    expect((await cluster.mesos.state()).frameworks.map(({ id }) => id)).toEqual(frameworks.map(({ id }) => id));
    expect((await cluster.status()).state).toBe('running');
  });

  it("can be advanced: a framework's time to fail over passes, and agents stay connected", async () => {
    const { leader, slaves } = await cluster.mesos.state();
    const framework_info = { user: 'root', name: 'gone', failover_timeout: 1200 };
    const abort = new AbortController();
    await fetch(`http://${leader!.replace(/^.*@/, '')}/api/v1/scheduler`, {
      method: 'POST',
      headers: { 'Content-Type': 'application/json', Accept: 'application/json' },
      body: JSON.stringify({ type: 'SUBSCRIBE', subscribe: { framework_info } }),
      signal: abort.signal,
    });
    const named = async () => (await cluster.mesos.state()).frameworks.find(({ name }) => name === 'gone');
    expect(await named()).toMatchObject({ connected: true });
    abort.abort();
    await cluster.waitFor(async () => (await named())?.connected === false, untilDeadline);
    await cluster.advance('19m');
    expect(await named()).toBeDefined();
    await cluster.advance('1m');
    await cluster.waitFor(async () => (await named()) === undefined, untilDeadline);
    const now = await cluster.mesos.state();
    expect(now.slaves.map(({ id, active }) => [id, active])).toEqual(slaves.map(({ id }) => [id, true]));
  });

  it("can be advanced: the next leading master doesn't wait ten minutes for the agent of the last one", async () => {
    // Shorter sessions only hasten the elections.
    const components = {
      'mesos-master': { flags: { zk_session_timeout: '4secs' } },
      marathon: { flags: { zk_session_timeout: 4000 } },
    };
    await using production = await startCluster({ nodes: 3, stateHome, timing: 'production', components });
    const app = { id: 'movable', cmd: 'sleep 1000000', cpus: 0.01, mem: 16, instances: 8 };
    await production.deploy(app);
    const isLeading = ({ services }: StatusDocument['nodes'][number]) =>
      services.some(({ component, leader, ready }) => component === 'mesos-master' && leader && ready);
    const victim = (await production.status()).nodes.find(isLeading)!;
    const { slaves } = await production.mesos.state();
    const lost = slaves.find(({ attributes }) => attributes.node === victim.name)!.id;
    await production.node(victim.name).kill();
    await production.waitFor(async () => {
      const others = (await production.status()).nodes.filter(({ name }) => name !== victim.name);
      return others.some(isLeading) && others.every(({ services }) => services.every(({ ready }) => ready));
    }, untilDeadline);
    await production.advance('10m');
    await production.waitFor(async () => {
      const tasks = await production.marathon.tasks();
      const running = tasks.filter(({ slaveId, state }) => slaveId !== lost && state === 'TASK_RUNNING');
      return running.length === app.instances;
    }, untilDeadline);
  });

  it('only accepts durations', async () => {
    const error: DevclusterError = await cluster.advance('soon').catch((thrown) => thrown);
    expect([error.kind, error.code]).toEqual(['usage', 'BAD_DURATION']);
  });
});
