/** @module-tag extended */
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, describe, expect, it } from 'vitest';
import { createZooKeeperClient } from '#protocols/zookeeper/client';
import { noLogger } from '#support/logging/logger';
import { createNetwork } from '#support/net/network';
import type { Clock } from '#support/time/clock';
import { deadlineMs } from '#test/support/deadline';
import { startEmbeddedZooKeeper } from '#test/support/embedded-zookeeper';
import {
  createManualClock,
  createRealClock,
  type FakeAgent,
  type FakeScheduler,
  golden,
  startMaster,
  type TestMaster,
} from './harness.ts';

const undo: (() => Promise<unknown>)[] = [];
afterEach(async () => {
  for (let last = undo.pop(); last; last = undo.pop()) await last();
});

async function folder(): Promise<string> {
  const path = await mkdtemp(join(tmpdir(), 'mesos-master-'));
  undo.push(() => rm(path, { recursive: true, force: true }));
  return path;
}

/** A ZooKeeper and a way to start masters that contend there. */
async function begin() {
  const zookeeper = await startEmbeddedZooKeeper({ servers: 1, settings: { forceSync: 'no' } });
  undo.push(() => zookeeper.close());
  const contend = async (more: readonly string[] = [], appClock?: Clock, ready = true): Promise<TestMaster> => {
    const master = await startMaster(
      [
        `--zk=zk://${zookeeper.connect}/mesos`,
        '--quorum=1',
        '--zk_session_timeout=2secs',
        '--hostname=127.0.0.1',
        ...more,
      ],
      { clock: createRealClock(), ...(appClock ? { appClock } : {}), ...(ready ? {} : { ready: false }) },
    );
    undo.push(() => master.stop());
    return master;
  };
  return { zookeeper, contend };
}

function clientOf(servers: string) {
  const network = createNetwork();
  const client = createZooKeeperClient({
    servers,
    sessionTimeoutMs: deadlineMs,
    network,
    clock: createRealClock(),
    log: noLogger,
  });
  undo.push(async () => {
    await client.close();
    network.close();
  });
  return client;
}

async function leads(master: TestMaster): Promise<boolean> {
  const metrics = await master.json<Record<string, number>>('/metrics/snapshot');
  return metrics['master/elected'] === 1;
}

const untilLeading = (master: TestMaster) => expect.poll(() => leads(master)).toBe(true);

const framework = { user: 'me', name: 'f', checkpoint: true, failover_timeout: 3600 };

async function subscribe(master: TestMaster, id?: string): Promise<{ scheduler: FakeScheduler; id: string }> {
  const scheduler = await master.subscribe({
    type: 'SUBSCRIBE',
    ...(id === undefined ? {} : { framework_id: { value: id } }),
    subscribe: { framework_info: { ...framework, ...(id === undefined ? {} : { id: { value: id } }) } },
  });
  const subscribed = await master.until('SUBSCRIBED', () => scheduler.events.find(({ type }) => type === 'SUBSCRIBED'));
  if (subscribed.type !== 'SUBSCRIBED') throw new Error('not subscribed');
  return { scheduler, id: subscribed.subscribed.framework_id.value };
}

const registrationOf = (agent: FakeAgent, frameworkId: string) => ({
  frameworks: [{ ...framework, id: { value: frameworkId } }],
  tasks: [
    {
      framework_id: { value: frameworkId },
      executor_id: { value: 't' },
      info: {
        name: 't',
        task_id: { value: 't' },
        agent_id: { value: agent.id },
        command: { value: 'true' },
        resources: [{ name: 'cpus', type: 'SCALAR' as const, scalar: { value: 1 } }],
      },
      statuses: [{ task_id: { value: 't' }, state: 'TASK_RUNNING' as const, timestamp: 1 }],
    },
  ],
});

describe('election through ZooKeeper', () => {
  it('creates the same znodes as the real masters', async () => {
    const { zookeeper, contend } = await begin();
    const master = await contend();
    const client = clientOf(zookeeper.connect);
    expect((await client.getChildren('/mesos')).sort()).toEqual(['json.info_0000000000', 'registry']);
    const { data, stat } = await client.getData('/mesos/json.info_0000000000');
    const info = JSON.parse(data!.toString());
    expect(Object.keys(info)).toEqual(['address', 'capabilities', 'hostname', 'id', 'ip', 'pid', 'port', 'version']);
    expect(info).toMatchObject({
      address: { hostname: '127.0.0.1', ip: '127.0.0.1', port: master.port },
      ip: 16777343,
      pid: `master@127.0.0.1:${master.port}`,
    });
    expect(stat.ephemeralOwner).not.toBe(0n);
  });

  it("doesn't wait for the old session of a master at the same address", async () => {
    const { zookeeper, contend } = await begin();
    const client = clientOf(zookeeper.connect);
    const former = await contend();
    await untilLeading(former);
    const { data } = await client.getData('/mesos/json.info_0000000000');
    await former.stop();
    await client.create('/mesos/json.info_', data, { mode: 'ephemeralSequential' });
    await untilLeading(await contend([`--port=${former.port}`]));
  });

  it("makes masters that don't lead answer like the real ones", async () => {
    const { contend } = await begin();
    const leader = await contend();
    const follower = await contend();
    type Entry = { title: string; request: string[]; response_head: string[]; response_body_raw: string };
    for (const { title, request, response_head } of golden<Entry[]>('errors/non-leading-master.json')) {
      const [method, path] = request[0]!.split(' ') as [string, string];
      const body = request.slice(request.indexOf('') + 1).join('');
      const reply = await follower.request(path, {
        method,
        ...(method === 'POST' ? { body, headers: { 'Content-Type': 'application/json' } } : {}),
      });
      const location = response_head.find((line) => line.startsWith('Location: '))?.slice('Location: '.length);
      expect([title, reply.status, reply.headers.location]).toEqual([
        title,
        Number(response_head[0]!.split(' ')[1]),
        location?.replace('//node-1:5050', `//127.0.0.1:${leader.port}`),
      ]);
    }
    const redirected = await leader.request('/redirect');
    expect(redirected.headers.location).toBe(`//127.0.0.1:${leader.port}`);
  });

  it('answers 503 while nobody leads', async () => {
    const master = await startMaster(['--zk=zk://127.0.0.1:1/mesos', '--quorum=1'], {
      clock: createRealClock(),
      ready: false,
    });
    undo.push(() => master.stop());
    for (const path of ['/state', '/redirect', '/master/tasks']) {
      const reply = await master.request(path);
      expect([reply.status, reply.body.toString()]).toEqual([503, 'No leader elected']);
    }
    expect((await master.request('/health')).status).toBe(200);
  });

  it('ends a leader that loses its session, and another one leads', { tags: ['slow'] }, async () => {
    const { zookeeper, contend } = await begin();
    const first = await contend();
    const second = await contend();
    expect([await leads(first), await leads(second)]).toEqual([true, false]);
    const { scheduler } = await subscribe(first);
    first.network.cut(zookeeper.connect.split(','));
    expect(await first.service.exited).toMatchObject({ code: 1 });
    // mesos-rxjava looks for another master only then.
    expect(await second.until('the end of the stream', () => scheduler.ended)).toBe('broken off');
    await untilLeading(second);
  });
});

describe('a new leader', () => {
  it('gets frameworks, agents and tasks back, and calls no task unknown before its agent had its time', async () => {
    const { contend } = await begin();
    const first = await contend([`--work_dir=${await folder()}`]);
    const second = await contend([`--work_dir=${await folder()}`]);
    const agent = await first.agent({ hostname: 'node-1', ip: '127.0.0.9' });
    const { id } = await subscribe(first);
    await first.vanish();
    await untilLeading(second);
    const slaves = await second.json<{ slaves: unknown[]; recovered_slaves: { id: string }[] }>('/slaves');
    expect([slaves.slaves, slaves.recovered_slaves.map((known) => known.id)]).toEqual([[], [agent.id]]);

    const { scheduler } = await subscribe(second, id);
    const reconcile = (agentId?: string) =>
      second.post(
        '/api/v1/scheduler',
        {
          type: 'RECONCILE',
          framework_id: { value: id },
          reconcile: { tasks: [{ task_id: { value: 't' }, ...(agentId ? { agent_id: { value: agentId } } : {}) }] },
        },
        { 'Mesos-Stream-Id': scheduler.streamId },
      );
    await reconcile(agent.id);
    await reconcile();
    await second.agent({
      hostname: 'node-1',
      ip: '127.0.0.9',
      id: agent.id,
      registration: registrationOf(agent, id),
    });
    await reconcile(agent.id);
    const update = await second.until('an answer', () => scheduler.events.find(({ type }) => type === 'UPDATE'));
    expect(update).toMatchObject({ update: { status: { task_id: { value: 't' }, state: 'TASK_RUNNING' } } });
    expect(scheduler.events.filter(({ type }) => type === 'UPDATE')).toHaveLength(1);
    expect(await second.json('/slaves')).toMatchObject({ slaves: [{ id: agent.id }], recovered_slaves: [] });
  });

  it('reports agents that have not come back in time, and their tasks as lost when it is asked', async () => {
    const { contend } = await begin();
    const workDir = await folder();
    const first = await contend([`--work_dir=${workDir}`]);
    const agent = await first.agent({ hostname: 'node-1', ip: '127.0.0.9' });
    const { id } = await subscribe(first);
    await first.stop();

    const appClock = createManualClock();
    const second = await contend([`--work_dir=${workDir}`], appClock);
    const { scheduler } = await subscribe(second, id);
    const ask = () =>
      second.post(
        '/api/v1/scheduler',
        {
          type: 'RECONCILE',
          framework_id: { value: id },
          reconcile: { tasks: [{ task_id: { value: 't' }, agent_id: { value: agent.id } }] },
        },
        { 'Mesos-Stream-Id': scheduler.streamId },
      );
    appClock.advance(10 * 60_000 - 1);
    await ask();
    appClock.advance(1);
    await ask();
    await second.until('an answer', () => scheduler.events.some(({ type }) => type === 'UPDATE'));
    expect(scheduler.events.filter(({ type }) => type === 'FAILURE' || type === 'UPDATE')).toMatchObject([
      { failure: { agent_id: { value: agent.id } } },
      { update: { status: { task_id: { value: 't' }, state: 'TASK_LOST' } } },
    ]);
  });

  it('knows its agents after all masters were restarted', async () => {
    const { contend } = await begin();
    const workDir = await folder();
    const first = await contend([`--work_dir=${workDir}`]);
    const agent = await first.agent({ hostname: 'node-1', ip: '127.0.0.9' });
    await first.stop();
    const again = await contend([`--work_dir=${workDir}`]);
    expect(await again.json('/slaves')).toMatchObject({ slaves: [], recovered_slaves: [{ id: agent.id }] });
    // A new agent at the address of an old one: the old one is not waited for any more.
    await again.agent({ hostname: 'node-1', ip: '127.0.0.9' });
    expect(await again.json('/slaves')).toMatchObject({ slaves: [{}], recovered_slaves: [] });
  });

  it('keeps to what operators were promised, even if the last leader dies at once', { tags: ['slow'] }, async () => {
    const { contend } = await begin();
    const masters = [await contend(), await contend(), await contend()];
    const decide = (master: TestMaster, type: string, id: string) =>
      master.post('/api/v1', { type, [type.toLowerCase()]: { agent_id: { value: id } } });
    const [first, second, third] = masters as [TestMaster, TestMaster, TestMaster];
    const { id } = await first.agent({ hostname: 'node-1', ip: '127.0.0.9' });
    const gone = await first.agent({ hostname: 'node-2', ip: '127.0.0.10' });
    expect((await decide(first, 'MARK_AGENT_GONE', gone.id)).status).toBe(200);
    expect((await decide(first, 'DEACTIVATE_AGENT', id)).status).toBe(200);
    await first.vanish();
    await untilLeading(second);
    await second.agent({ hostname: 'node-1', ip: '127.0.0.9', id });
    expect(await second.json('/slaves')).toMatchObject({ slaves: [{ id, active: false, deactivated: true }] });
    const refused = await second.agent({ hostname: 'node-2', ip: '127.0.0.10', id: gone.id });
    expect(refused.received).toMatchObject([{ type: 'SHUTDOWN', message: 'Agent has been marked gone' }]);

    expect((await decide(second, 'REACTIVATE_AGENT', id)).status).toBe(200);
    await second.vanish();
    await untilLeading(third);
    await third.agent({ hostname: 'node-1', ip: '127.0.0.9', id });
    expect(await third.json('/slaves')).toMatchObject({ slaves: [{ id, active: true, deactivated: false }] });
  });

  it('has the weights that the last leaders have confirmed', { tags: ['slow'] }, async () => {
    const { contend } = await begin();
    const masters = [await contend(), await contend(), await contend()];
    for (const [index, weight] of [2, 3].entries()) {
      const weights = [{ role: 'data', weight }];
      await masters[index]!.request('/weights', { method: 'PUT', body: JSON.stringify(weights) });
      await masters[index]!.vanish();
      await untilLeading(masters[index + 1]!);
      expect(await masters[index + 1]!.json('/weights')).toEqual(weights);
    }
  });

  it('ignores agents in the registry that are none', async () => {
    const { zookeeper, contend } = await begin();
    const first = await contend();
    const agent = await first.agent({ hostname: 'node-1', ip: '127.0.0.9' });
    await first.stop();
    const client = clientOf(zookeeper.connect);
    await client.create('/mesos/registry/agents/other', '{"registered":{}}');
    const second = await contend();
    expect(await second.json('/slaves')).toMatchObject({ recovered_slaves: [{ id: agent.id }] });
  });
});

/** The registry of a master of an earlier version. */
function earlier(hostname: string, revision: { elected: number; count: number }) {
  const agent = { id: hostname, info: { hostname }, pid: `slave(1)@${hostname}:5051`, version: '1.11.0' };
  return JSON.stringify({
    revision,
    agents: [{ ...agent, capabilities: [], registeredTime: 1 }],
    unreachable: {},
    gone: {},
    deactivated: [hostname],
  });
}

describe('the first leader after an update', () => {
  const known = (hostname: string) => ({ recovered_slaves: [{ hostname }] });
  const withFile = async (content: string) => {
    const workDir = await folder();
    await writeFile(join(workDir, 'registry.json'), content);
    return [`--work_dir=${workDir}`, '--quorum=2'];
  };

  it('takes over the latest file of a majority of the masters', { tags: ['slow'] }, async () => {
    const { contend } = await begin();
    const older = await contend(await withFile(earlier('older', { elected: 1, count: 2 })), undefined, false);
    const newer = await contend(await withFile(earlier('newer', { elected: 2, count: 1 })));
    await older.service.ready;
    const [first, second] = (await leads(older)) ? [older, newer] : [newer, older];
    expect(await first.json('/slaves')).toMatchObject(known('newer'));
    // From then on, the files don't count.
    await first.vanish();
    await untilLeading(second);
    const agent = await second.agent({ hostname: 'newer', ip: '127.0.0.9', id: 'newer' });
    expect(await second.json('/slaves')).toMatchObject({ slaves: [{ id: agent.id, deactivated: true }] });
    await second.post('/api/v1', { type: 'MARK_AGENT_GONE', mark_agent_gone: { agent_id: { value: 'newer' } } });
    await second.stop();
    const third = await contend(await withFile(earlier('latest', { elected: 3, count: 1 })));
    expect(await third.json('/slaves')).toMatchObject({ slaves: [], recovered_slaves: [] });
  });
});

describe('a master without ZooKeeper', () => {
  const begin = async (workDir: string) => {
    const master = await startMaster([`--work_dir=${workDir}`]);
    undo.push(() => master.stop());
    return master;
  };

  it('has a file of its agents', async () => {
    const workDir = await folder();
    const first = await begin(workDir);
    const { id } = await first.agent({ hostname: 'node-1', ip: '127.0.0.9' });
    const call = { type: 'DEACTIVATE_AGENT', deactivate_agent: { agent_id: { value: id } } };
    expect((await first.post('/api/v1', call)).status).toBe(200);
    const stored = JSON.parse(await readFile(join(workDir, 'registry.json'), 'utf8'));
    expect(stored).toMatchObject({ agents: [{ id }], deactivated: [id] });
    await first.stop();
    const again = await begin(workDir);
    expect(await again.json('/slaves')).toMatchObject({ recovered_slaves: [{ id }] });
    await again.agent({ hostname: 'node-1', ip: '127.0.0.9', id });
    expect(await again.json('/slaves')).toMatchObject({ slaves: [{ id, deactivated: true }] });
  });

  it('keeps weights in that file', async () => {
    const workDir = await folder();
    const first = await begin(workDir);
    await first.request('/weights', { method: 'PUT', body: '[{"role":"data","weight":2}]' });
    await first.stop();
    expect(await (await begin(workDir)).json('/weights')).toEqual([{ role: 'data', weight: 2 }]);
  });

  it("doesn't confirm what it can't store", async () => {
    const workDir = await folder();
    const master = await begin(workDir);
    const { id } = await master.agent({ hostname: 'node-1', ip: '127.0.0.9' });
    await rm(workDir, { recursive: true });
    await writeFile(workDir, 'in the way');
    const call = { type: 'DEACTIVATE_AGENT', deactivate_agent: { agent_id: { value: id } } };
    expect((await master.post('/api/v1', call)).status).toBe(500);
  });

  it("keeps a registry that it can't read", async () => {
    const workDir = await folder();
    await writeFile(join(workDir, 'registry.json'), '{"of":"another program"}');
    const master = await begin(workDir);
    await master.agent({ hostname: 'node-1', ip: '127.0.0.9' });
    expect(await readFile(join(workDir, 'registry.json.unreadable'), 'utf8')).toBe('{"of":"another program"}');
  });
});
