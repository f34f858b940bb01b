/** @module-tag extended */
import dns from 'node:dns/promises';
import { once } from 'node:events';
import { createServer as createHttpServer } from 'node:http';
import { syncBuiltinESMExports } from 'node:module';
import type { AddressInfo } from 'node:net';
import { createServer } from 'node:net';
import { beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { activityPath } from '#protocols/marathon/activity';
import { findLocalhostAddress } from '../../../../src/cluster/access/localhost-address.ts';
import type { UnitStatus } from '../../../../src/runtime/types.ts';
import { servicesOf } from '../../../../src/topology/services.ts';
import type { ClusterPlan } from '../../../../src/topology/types.ts';
import { stubMachineLoad } from '../../../support/machine-load.ts';
import { reuseRsaKeys } from '../../../support/reused-keys.ts';
import { startStubServer } from '../../../support/stub-server.ts';
import { createProject } from '../recorded-cluster.ts';
import {
  appVersion,
  type Responses,
  recordClusterAt,
  respondWith,
  runCommand,
  runningApp,
  runningTask,
  setTerminal,
  stubCluster,
  virtualHost,
} from '../stubbed-cluster.ts';

const cellsOf = (table: string) =>
  table
    .trimEnd()
    .split('\n')
    .map((line) => line.trim().split(/ {2,}/));
const withBalancer = { name: 'test', nodes: 1, loadBalancer: true };

// Each cluster with a load balancer gets a certificate authority.
beforeEach(reuseRsaKeys);

async function createCluster(responses: Responses, config: object = withBalancer) {
  const project = await createProject({ 'devcluster.yml': config });
  // No node really runs, and tasks count as lost unless their node has no agent that could be down.
  const removeAgents = ({ plan }: { plan: ClusterPlan }) => {
    for (const unit of plan.nodes.flatMap(({ units }) => units))
      Object.assign(unit, { services: unit.services.filter(({ component }) => component !== 'mesos-agent') });
  };
  return { project, ...(await stubCluster(project, responses, removeAgents)) };
}

describe('`apps`', () => {
  const shop = runningApp('/shop', {
    ...virtualHost,
    portDefinitions: [10000, 10001].map((port) => ({ port, protocol: 'tcp' })),
  });
  const at = new Date(Date.now() - 5.2 * 3_600_000).toISOString();
  const crash = {
    type: 'crash',
    app: '/web',
    version: appVersion,
    at,
    count: 2,
    message: 'Command exited with status 3',
  };
  const responses = {
    '/v2/apps': { apps: [runningApp('/web', { intercepted: true }), shop] },
    [activityPath]: (query: URLSearchParams) => ({
      entries: Date.parse(at) >= Number(query.get('since')) ? [crash] : [],
    }),
  };

  it('prints stable URLs in a pipe, and the cause of restarts beside their count', async () => {
    const { project, port } = await createCluster(responses);
    expect(cellsOf((await runCommand(project, ['apps'])).stdout)).toEqual([
      ['APP', 'RUNNING', 'HEALTH', 'WHERE', 'RESTARTS'],
      ['/shop', '1/1', '–', `http://shop.example.test.localhost:${port}/`, '–'],
      ['/web', '1/1', '–', `http://web.test.localhost:${port}/`, '2 (exited with 3, 5 h ago)', 'intercepted'],
    ]);
  });

  it('prints stable URLs in a terminal, and the cause of restarts last', async () => {
    const { project, port } = await createCluster(responses);
    expect(cellsOf((await runCommand(project, ['apps'], { isTerminal: true })).stdout)).toEqual([
      ['APP', 'RUNNING', 'HEALTH', 'RESTARTS', 'WHERE'],
      ['/shop', '1/1', '–', '–', `http://shop.example.test.localhost:${port}/`],
      [
        '/web',
        '1/1',
        '–',
        '2',
        `http://web.test.localhost:${port}/`,
        'intercepted',
        'last restart: exited with 3, 5 h ago',
      ],
    ]);
  });

  it('counts at least one restart of an app whose Marathon has no history', async () => {
    const lastTaskFailure = { ...crash, appId: '/web', taskId: 'web.0', state: 'TASK_FAILED', timestamp: at };
    const url = await startStubServer(respondWith({ '/v2/apps': { apps: [runningApp('/web', { lastTaskFailure })] } }));
    const { stdout } = await runCommand(await createProject(), ['apps', '--tasks', '--target', url]);
    expect(cellsOf(stdout).slice(1)).toEqual([
      ['/web', '1/1', '–', '127.9.9.1:31000', 'at least 1 (exited with 3, 5 h ago)'],
      ['web.1', 'running', '127.9.9.1:31000'],
    ]);
  });

  it('reports the health of each task, and explains below the table why an app is not served', async () => {
    const result = (alive: boolean) => ({ healthCheckResults: [{ alive, consecutiveFailures: 1, lastFailure: at }] });
    const tasks = [runningTask('web.1', result(true)), runningTask('web.2', result(false))];
    const counts = { instances: 2, tasksRunning: 2, tasksHealthy: 1, tasksUnhealthy: 1 };
    const app = runningApp('/web', { ...counts, tasks, healthChecks: [{ protocol: 'MESOS_HTTP', path: '/' }] });
    const { project, port } = await createCluster({ '/v2/apps': { apps: [app] } });
    expect(cellsOf((await runCommand(project, ['apps', '--tasks'])).stdout).slice(1, 6)).toEqual([
      ['/web', '2/2', '1 unhealthy', `http://web.test.localhost:${port}/`, 'unhealthy'],
      ['web.1', 'running', 'healthy', '127.9.9.1:31000', 'node-1'],
      ['web.2', 'running', 'unhealthy', '127.9.9.1:31000', 'node-1'],
      [''],
      ['✖ /web: unhealthy: GET /: no answer'],
    ]);
  });

  it.each([
    [['--tasks'], true, 'node-2'],
    [[], true, undefined],
    [['--tasks'], false, 'node-1'],
  ])('with %j and a shared address (%s) finds the node %s for a task without ports', async (args, isShared, node) => {
    const project = await createProject({ 'devcluster.yml': { name: 'test', nodes: 2 } });
    const slaves = [1, 2].map((i) => ({ id: `agent-${i}`, port: 7000 + i }));
    const apps = [
      runningApp('/web', {
        tasks: [runningTask('web.1', { ports: [], slaveId: 'agent-2', ...(isShared && { host: '127.0.0.1' }) })],
      }),
    ];
    await stubCluster(
      project,
      { '/v2/apps': { apps }, '/state': { slaves }, '/master/state': { slaves } },
      ({ plan }) => {
        for (const [i, { allocation }] of plan.nodes.entries()) {
          Object.assign(allocation.ports, { 'mesos-agent': 7001 + i });
          if (isShared) Object.assign(allocation, { address: '127.0.0.1' });
        }
      },
    );
    const [app] = JSON.parse((await runCommand(project, ['apps', '--json', ...args])).stdout);
    expect(app.tasks[0].node).toBe(node);
    expect(app.url).toMatch(/^http:\/\/web\.test\.localhost:\d+\/$/);
  });
});

describe('`open APP`', () => {
  it.each([
    [true, virtualHost, 'http://shop.example.test.localhost:PORT/', undefined],
    [true, {}, 'http://web.test.localhost:PORT/', undefined],
    [false, virtualHost, 'http://127.9.9.1:31000', 'http://shop.example.test.localhost:PORT/'],
    [false, {}, 'http://127.9.9.1:31000', 'http://web.test.localhost:PORT/'],
  ])('where .localhost resolves (%s), for an app with %j prints %s', async (resolves, fields, printed, stable) => {
    const { project, port } = await createCluster({ '/v2/apps/web': { app: runningApp('/web', fields) } });
    setTerminal(process.stdout, false);
    const spy = vi.spyOn(dns, 'lookup').mockImplementation(async () => {
      if (resolves) return { address: '127.0.0.1', family: 4 } as never;
      throw new Error('ENOTFOUND');
    });
    syncBuiltinESMExports();
    onTestFinished(() => {
      spy.mockRestore();
      syncBuiltinESMExports();
    });
    const { stdout, stderr } = await runCommand(project, ['open', 'web']);
    expect(stdout.replace(`${port}/`, 'PORT/')).toBe(`${printed}\n`);
    expect(stderr.replace(`${port}/`, 'PORT/').match(/stable URL: (.*)/)?.[1]).toBe(stable);
    expect(stderr === '').toBe(resolves);
  });
});

describe('the address below .localhost', () => {
  /** A port that takes connections, and drops them without a response. */
  async function startDeadPort(): Promise<number> {
    const server = createServer((socket) => socket.destroy());
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    onTestFinished(() => void server.close());
    return (server.address() as { port: number }).port;
  }

  it.each([
    ['is ready', true, false, 'first'],
    ['is down, but another node serves its port', false, true, 'first'],
    ['is down', false, false, 'second'],
  ])("if the first node's console %s (%s, %s) has the port of the %s node", async (_, isReady, isServed, expected) => {
    const { plan, port } = await createCluster({}, { name: 'test', nodes: 3 });
    const failing = await startStubServer(() => ({ status: 503, json: {} }));
    const firstPort = isServed ? Number(new URL(failing).port) : await startDeadPort();
    const first = plan.nodes[0]!;
    Object.assign(first.allocation.published['console-apps'], { port: firstPort });
    const { probe } = servicesOf(first).find(({ component }) => component === 'console')!;
    if (!isReady) Object.assign(probe as object, { url: failing });
    expect(await findLocalhostAddress({ plan }, 'console')).toBe(
      `test.localhost:${expected === 'first' ? firstPort : port}`,
    );
  });

  it("has the second node's port at once if the first node's process is paused", async () => {
    const { plan, port } = await createCluster({}, { name: 'test', nodes: 3 });
    // The clock stops before any timeout, so a search that waits for one never finishes.
    const paused = createHttpServer(() => vi.advanceTimersByTime(300)).listen(0, '127.0.0.1');
    await once(paused, 'listening');
    const pausedPort = (paused.address() as AddressInfo).port;
    const first = plan.nodes[0]!;
    Object.assign(first.allocation.published['console-apps'], { port: pausedPort });
    const { probe } = servicesOf(first).find(({ component }) => component === 'console')!;
    Object.assign(probe as object, { url: `http://127.0.0.1:${pausedPort}` });
    const runtime = { inspect: async () => [{ node: first.name, state: 'paused' } as UnitStatus] };
    stubMachineLoad();
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
    onTestFinished(() => {
      vi.useRealTimers();
      paused.close().closeAllConnections();
    });
    expect(await findLocalhostAddress({ plan, runtime }, 'console')).toBe(`test.localhost:${port}`);
  });

  it('does not exist without the component, or if its ports are on another machine', async () => {
    const { plan } = await createCluster({}, { name: 'test', nodes: 1 });
    expect(await findLocalhostAddress({ plan }, 'load-balancer')).toBeUndefined();
    Object.assign(plan.nodes[0]!.allocation.published['console-apps'], { host: 'engine.example' });
    expect(await findLocalhostAddress({ plan }, 'console')).toBeUndefined();
  });
});

const podSpec = { id: '/pair', version: appVersion, scaling: { kind: 'fixed', instances: 2 }, containers: [] };

it('`apps` marks a pod, and counts only the instances in which all containers run', async () => {
  const container = (status: string) => ({ name: status, status, conditions: [], endpoints: [] });
  const instance = (id: string, ...states: string[]) => ({ id, status: 'STABLE', containers: states.map(container) });
  const instances = [instance('a', 'TASK_RUNNING', 'TASK_RUNNING'), instance('b', 'TASK_RUNNING', 'TASK_STAGING')];
  const pods = [{ id: '/pair', spec: podSpec, status: 'STABLE', instances, terminationHistory: [] }];
  const { project } = await createCluster({ '/v2/pods/::status': pods });
  const { stdout, stderr } = await runCommand(project, ['apps']);
  expect(cellsOf(stdout)[1], stderr).toEqual(['/pair', '1/2', '–', 'pod starting']);
});

it.each([[['scale', 'pair', '3']], [['restart-app', 'pair']]])('%j puts the definition of a pod', async (args) => {
  const changes: string[] = [];
  const status = { id: '/pair', spec: podSpec, instances: [] };
  const respond = respondWith({
    '/v2/pods/pair': podSpec,
    '/v2/pods/::status': [status],
    '/v2/pods/pair::status': status,
  });
  const url = await startStubServer((path, method) => {
    if (method === 'GET') return respond(path);
    changes.push(`${method} ${path}`);
    return { status: 403, json: {} };
  });
  const { stderr } = await runCommand(await createProject(), [...args, '--no-wait', '--yes', '--target', url]);
  expect(changes, stderr).toEqual(['PUT /v2/pods/pair']);
});

it('`events --app` prints the live events of that app', async () => {
  const event = (eventType: string, appId?: string) =>
    `event: ${eventType}\ndata: ${JSON.stringify({ eventType, appId, timestamp: appVersion })}\n\n`;
  const server = createHttpServer((request, response) => {
    if (!request.url!.startsWith('/v2/events')) return void response.writeHead(404).end('{}');
    response.writeHead(200, { 'Content-Type': 'text/event-stream' });
    response.write(event('event_stream_attached'));
    for (const app of ['/other', '/web']) response.write(event('app_terminated_event', app));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close().closeAllConnections());
  const project = await createProject();
  await recordClusterAt(project, `http://127.0.0.1:${(server.address() as AddressInfo).port}`);
  const { stdout } = await runCommand(project, ['events', '--app', 'web', '--json'], {
    onOutput: (_, interrupt) => interrupt(),
  });
  expect(JSON.parse(stdout.split('\n')[0]!)).toMatchObject({ eventType: 'app_terminated_event', appId: '/web' });
});
