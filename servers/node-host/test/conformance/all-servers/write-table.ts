// Every HTTP route that accepts another method than GET has a row here. `writes.test.ts` fails if one is missing.
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { TrashEntry } from '#protocols/devcluster/trash';
import type { PodStatus } from '#protocols/marathon/pods';
import type { AppInfo } from '#protocols/marathon/types';
import { dataFolder, readStoredEntry, writeEntry } from '#protocols/mesos/trash-folder';
import { httpCall, httpJson, httpStream } from '#support/http/client';
import { until } from '#test/support/eventually';
import type { ServerName, Servers } from './servers.ts';

/** A request, and how a client sees that it has taken effect. */
export interface PreparedWrite {
  /** This replaces `:id` in the path. */
  id?: string;
  body?: unknown;
  hasEffect(): boolean | Promise<boolean>;
}

/** A request is a method and a path. */
type Request = `${string} /${string}`;
type Table<Row> = Partial<Record<ServerName, Record<Request, Row>>>;
/** @param name an app id that no other row uses, without its slash */
type Prepare = (servers: Servers, name: string) => PreparedWrite | Promise<PreparedWrite>;

const getText = async (url: string) => (await httpCall(url)).body.toString();
const idleApp = (name: string) => ({ id: `/${name}`, cmd: 'exec sleep 600', cpus: 0.01, mem: 16, instances: 0 });
const idlePod = (name: string) => ({
  id: `/${name}`,
  scaling: { kind: 'fixed', instances: 0 },
  containers: [{ name: 'c', exec: { command: { shell: 'exec sleep 600' } }, resources: { cpus: 0.01, mem: 16 } }],
});
const withoutPorts = { portDefinitions: [], instances: 1 };

async function create({ mesos: { marathon } }: Servers, kind: string, definition: object): Promise<void> {
  const { status, text, headers } = await marathon.call('POST', `/v2/${kind}`, definition);
  if (status !== 201) throw new Error(text);
  await marathon.deployed(String(headers['marathon-deployment-id']));
}

/** Prepares a change of an app, pod or group, after which its definition has the word `changed`. */
function changeOf(
  kind: string,
  before: (name: string) => object | undefined,
  body: (name: string) => unknown,
): Prepare {
  return async (servers, name) => {
    const definition = before(name);
    if (definition) await create(servers, kind, definition);
    const hasEffect = async () => (await getText(`${servers.urls.marathon}/v2/${kind}/${name}`)).includes('changed');
    return { id: name, body: body(name), hasEffect };
  };
}

function removalOf(kind: string, define: (name: string) => object): Prepare {
  return async (servers, name) => {
    await create(servers, kind, define(name));
    const hasEffect = async () => (await servers.mesos.marathon.call('GET', `/v2/${kind}/${name}`)).status === 404;
    return { id: name, hasEffect };
  };
}

function killOfTask(address: (name: string, taskId: string) => Omit<PreparedWrite, 'hasEffect'>): Prepare {
  return async (servers, name) => {
    await create(servers, 'apps', { ...idleApp(name), ...withoutPorts });
    const readTaskId = async () => (await servers.mesos.marathon.app(`/${name}`)).tasks?.[0]?.id ?? '';
    const taskId = await readTaskId();
    return { ...address(name, taskId), hasEffect: async () => (await readTaskId()) !== taskId };
  };
}

function killOfInstance(address: (name: string, instanceId: string) => Omit<PreparedWrite, 'hasEffect'>): Prepare {
  return async (servers, name) => {
    await create(servers, 'pods', { ...idlePod(name), scaling: { kind: 'fixed', instances: 1 } });
    const read = async () =>
      (await servers.mesos.marathon.call<PodStatus>('GET', `/v2/pods/${name}::status`)).json.instances[0];
    const { id, containers } = (await read())!;
    const hasEffect = async () => (await read())?.containers[0]?.containerId !== containers[0]?.containerId;
    return { ...address(name, id), hasEffect };
  };
}

const none = () => undefined;
const labels = { changed: 'yes' };
const groupWith = (name: string, more = {}) => ({ id: `/${name}`, apps: [{ ...idleApp(`${name}/app`), ...more }] });

const marathonWrites: Record<Request, Prepare> = {
  'POST /v2/apps': changeOf('apps', none, (name) => ({ ...idleApp(name), labels })),
  'PUT /v2/apps': changeOf('apps', none, (name) => [{ ...idleApp(name), labels }]),
  'PATCH /v2/apps': changeOf('apps', idleApp, (name) => [{ id: `/${name}`, labels }]),
  'PUT /v2/apps/:id': changeOf('apps', idleApp, () => ({ labels })),
  'PATCH /v2/apps/:id': changeOf('apps', idleApp, () => ({ labels })),
  'DELETE /v2/apps/:id': removalOf('apps', idleApp),
  'POST /v2/apps/:id/restart': killOfTask((id) => ({ id })),
  'DELETE /v2/apps/:id/tasks': killOfTask((id) => ({ id })),
  'DELETE /v2/apps/:id/tasks/:id': killOfTask((name, taskId) => ({ id: `${name} ${taskId}` })),
  'POST /v2/tasks/delete': killOfTask((_name, taskId) => ({ body: { ids: [taskId] } })),
  'POST /v2/pods': changeOf('pods', none, (name) => ({ ...idlePod(name), labels })),
  'PUT /v2/pods/:id': changeOf('pods', idlePod, (name) => ({ ...idlePod(name), labels })),
  'DELETE /v2/pods/:id': removalOf('pods', idlePod),
  'DELETE /v2/pods/:id::instances': killOfInstance((id, instanceId) => ({ id, body: [instanceId] })),
  'DELETE /v2/pods/:id::instances/:id': killOfInstance((name, instanceId) => ({ id: `${name} ${instanceId}` })),
  'POST /v2/groups': changeOf('groups', none, (name) => groupWith(name, { labels })),
  'PUT /v2/groups/:id': changeOf('groups', groupWith, (name) => groupWith(name, { labels })),
  'DELETE /v2/groups/:id': removalOf('groups', groupWith),
  async 'PATCH /v2/groups/:id'(servers, name) {
    await create(servers, 'groups', { id: `/${name}` });
    const hasEffect = async () => (await servers.mesos.marathon.call('GET', `/v2/groups/${name}`)).json.enforceRole;
    return { id: name, body: { enforceRole: true }, hasEffect: async () => (await hasEffect()) === true };
  },
  async 'DELETE /v2/deployments/:id'({ mesos: { marathon } }, name) {
    const { json } = await marathon.call<AppInfo>('POST', '/v2/apps', { ...idleApp(name), ...withoutPorts, cpus: 99 });
    const hasEffect = async () => (await marathon.call('GET', `/v2/apps/${name}`)).status === 404;
    return { id: json.deployments![0]!.id, hasEffect };
  },
  async 'DELETE /v2/queue/:id/delay'({ mesos: { marathon } }, name) {
    await marathon.call('POST', '/v2/apps', { ...idleApp(name), ...withoutPorts, cmd: 'exit 1', backoffSeconds: 300 });
    const readFailedTask = async () => (await marathon.app(`/${name}`)).lastTaskFailure?.taskId;
    const first = await until(readFailedTask, Boolean);
    return { id: name, hasEffect: async () => (await readFailedTask()) !== first };
  },
  'POST /logging': ({ urls }, name) => ({
    body: { logger: name, level: 'debug' },
    hasEffect: async () => (await getText(`${urls.marathon}/logging`)).includes(name),
  }),
  async 'PATCH /devcluster/activity?app=:id'(servers, name) {
    const crashing = { ...idleApp(name), ...withoutPorts, cmd: 'exit 1', backoffSeconds: 3600 };
    await servers.mesos.marathon.call('POST', '/v2/apps', crashing);
    const readCrashes = () => getText(`${servers.urls.marathon}/devcluster/activity?app=${name}&type=crash`);
    await until(readCrashes, (text) => text.includes(name));
    return { id: name, hasEffect: async () => (await readCrashes()).includes('isExcused') };
  },
  async 'DELETE /devcluster/activity?app=:id'(servers, name) {
    await create(servers, 'apps', idleApp(name));
    const url = `${servers.urls.marathon}/devcluster/activity?app=${name}`;
    return { id: name, hasEffect: async () => !(await getText(url)).includes(name) };
  },
};

function createTrashEntry(name: string, more: Partial<TrashEntry> = {}): TrashEntry {
  const id = Buffer.from(name.padStart(8, '-').slice(-8)).toString('hex');
  return { id, volume: name, instance: name, reason: 'removed', removedAt: Date.now(), trashedAt: Date.now(), ...more };
}

function removalFromTrash(more?: Partial<TrashEntry>): Prepare {
  return ({ mesos: { agentFolder } }, name) => {
    const entry = createTrashEntry(name, more);
    writeEntry(agentFolder, entry);
    return { id: entry.id, hasEffect: () => !readStoredEntry(agentFolder, entry.id) };
  };
}

const agentWrites: Record<Request, Prepare> = {
  async 'DELETE /devcluster/ended-sandboxes'(servers, name) {
    await create(servers, 'apps', { ...idleApp(name), ...withoutPorts });
    const { tasks } = await servers.mesos.marathon.app(`/${name}`);
    const roots = (await httpJson<Record<string, string>>(`${servers.urls.agent}/files/debug`)).json ?? {};
    const sandbox = Object.values(roots).find((path) => path.includes(tasks![0]!.id))!;
    await servers.mesos.marathon.call('DELETE', `/v2/apps/${name}`);
    const listExecutors = () =>
      httpJson<{ get_executors: { executors?: unknown[] } }>(`${servers.urls.agent}/api/v1`, {
        method: 'POST',
        json: { type: 'GET_EXECUTORS' },
      });
    await until(listExecutors, ({ json }) => !JSON.stringify(json?.get_executors.executors ?? []).includes(name));
    return { hasEffect: () => !existsSync(sandbox) };
  },
  'PUT /devcluster/trash/:id'({ mesos: { agentFolder } }, name) {
    const entry = createTrashEntry(name);
    return { id: entry.id, body: entry, hasEffect: () => readStoredEntry(agentFolder, entry.id) !== undefined };
  },
  'PUT /devcluster/trash/:id/data'({ mesos: { agentFolder } }, name) {
    const entry = createTrashEntry(name);
    writeEntry(agentFolder, entry);
    const source = join(agentFolder, name);
    mkdirSync(source);
    writeFileSync(join(source, 'file'), name);
    const copy = join(dataFolder(agentFolder, entry.id), 'file');
    const hasEffect = () => existsSync(copy) && readFileSync(copy, 'utf8') === name;
    return { id: entry.id, body: execFileSync('tar', ['-C', source, '-cf', '-', '.']), hasEffect };
  },
  'DELETE /devcluster/trash/:id': removalFromTrash(),
  'DELETE /devcluster/trash/:id/mark': removalFromTrash({ restore: { into: 'volume' } as TrashEntry['restore'] & {} }),
};

/** Subscribes a framework that gets no offers. Its stream ends with the master. */
export async function subscribeFramework({ urls }: Servers, name: string) {
  const framework_info = { user: 'me', name, roles: [], capabilities: [{ type: 'MULTI_ROLE' }] };
  const stream = await httpStream(`${urls.master}/api/v1/scheduler`, {
    method: 'POST',
    headers: { 'Content-Type': 'application/json' },
    body: JSON.stringify({ type: 'SUBSCRIBE', subscribe: { framework_info } }),
  });
  stream.on('error', () => {}).resume();
  const findId = async () => {
    const { json } = await httpJson<{ frameworks: { id: string; name: string }[] }>(`${urls.master}/frameworks`);
    return json?.frameworks.find((each) => each.name === name)?.id;
  };
  return { id: await until(findId, Boolean), isRemoved: async () => (await findId()) === undefined };
}

const quotaOf = (role: string) => ({ role, guarantee: [{ name: 'cpus', type: 'SCALAR', scalar: { value: 1 } }] });
const shows = (url: string, name: string) => async () => (await getText(url)).includes(name);

/** These writes succeed, and a client can see their effect. */
export const effectiveWrites: Table<Prepare> = {
  marathon: marathonWrites,
  agent: agentWrites,
  master: {
    async 'POST /teardown'(servers, name) {
      const { id, isRemoved } = await subscribeFramework(servers, name);
      return { body: `frameworkId=${id}`, hasEffect: isRemoved };
    },
    'POST /quota': ({ urls }, name) => ({ body: quotaOf(name), hasEffect: shows(`${urls.master}/quota`, name) }),
    async 'DELETE /quota/:id'({ urls }, name) {
      await httpJson(`${urls.master}/quota`, { method: 'POST', json: quotaOf(name) });
      return { id: name, hasEffect: async () => !(await getText(`${urls.master}/quota`)).includes(name) };
    },
    'PUT /weights': ({ urls }, role) => ({
      body: [{ role, weight: 2 }],
      hasEffect: shows(`${urls.master}/weights`, role),
    }),
    'POST /maintenance/schedule': ({ urls }, hostname) => ({
      body: { windows: [{ machine_ids: [{ hostname }], unavailability: { start: { nanoseconds: 1 } } }] },
      hasEffect: shows(`${urls.master}/maintenance/schedule`, hostname),
    }),
  },
  zookeeper: {
    'GET /commands/set_trace_mask?traceMask=7': ({ urls }) => ({
      hasEffect: async () => (await getText(`${urls.zookeeper}/commands/get_trace_mask`)).includes('"tracemask": 7'),
    }),
  },
  console: {
    'POST /api/marathon/v2/apps': marathonWrites['POST /v2/apps']!,
    async 'POST /api/mesos/api/v1'(servers, name) {
      const { id, isRemoved } = await subscribeFramework(servers, name);
      return { body: { type: 'TEARDOWN', teardown: { framework_id: { value: id } } }, hasEffect: isRemoved };
    },
  },
};

const switches = { 'POST /logging/toggle': [501], 'POST /profiler/start': [501] } as const;

/** These writes are refused with this status. It is 501 if upstream supports them. The default body is `{}`. */
export const refusedWrites: Table<readonly [status: number, body?: unknown]> = {
  master: {
    ...switches,
    'PUT /quota': [405],
    'PUT /master/weights': [400, 'no JSON'],
    'POST /weights': [405, [{ role: 'data', weight: 2 }]],
    'POST /master/maintenance/schedule': [400, 'no JSON'],
    'DELETE /maintenance/schedule': [405],
    'POST /maintenance/status': [405],
    'POST /machine/down': [501, [{ hostname: 'node-1' }]],
    'POST /machine/up': [501, [{ hostname: 'node-1' }]],
    'POST /reserve': [501],
    'POST /unreserve': [501],
    'POST /create-volumes': [501],
    'POST /destroy-volumes': [501],
  },
  agent: { ...switches, 'POST /api/v1/resource_provider': [501] },
  dns: { 'PUT /v1/config': [405], 'POST /v1/hosts/web.marathon.mesos': [405] },
  zookeeper: { 'POST /commands/stat_reset': [405] },
  balancer: { 'POST /health': [405] },
  console: {
    'PUT /api/zookeeper?path=/': [405],
    'DELETE /api/zookeeper?path=/': [405],
    'PUT /api/cluster': [405],
    'DELETE /api/activity': [405],
    'DELETE /api/events': [405],
    'DELETE /api/logs/node-1/marathon': [405],
    'PUT /index.html': [405],
    'POST /ready': [405],
    'POST /api/mesos/machine/down': [501],
    'POST /api/agents/unknown/api/v1': [404],
    'PUT /api/dns/unknown/v1/config': [404],
    'POST /api/nodes/node-1/kill': [501],
  },
};

/** These routes need more than one request to show an effect. Each row names a file, and its test that shows the effect. */
export const writesTestedElsewhere: Table<[file: string, test: string]> = {
  master: {
    'POST /api/v1': ['servers/node-host/test/conformance/all-servers/calls.test.ts', 'carries out TEARDOWN'],
    'POST /api/v1/scheduler': [
      'servers/mesos/test/conformance/master/operator.test.ts',
      'reports when a framework subscribes and leaves',
    ],
    'POST /master/mesos.scheduler.Call': [
      'servers/mesos/test/conformance/master/libprocess.test.ts',
      'a scheduler with libmesos’ driver gets offers, runs a task, and is disconnected when it goes',
    ],
    'POST /internal/agent': [
      'servers/mesos/test/conformance/master/operator.test.ts',
      'reports changes of frameworks, tasks and agents, in the form of the recorded events',
    ],
  },
  agent: {
    'POST /api/v1': [
      'servers/mesos/test/conformance/agent/sessions.test.ts',
      'streams its output and reports its exit status',
    ],
    'POST /api/v1/executor': [
      'servers/mesos/test/conformance/agent/executors.test.ts',
      'gets its tasks, kills, messages and acknowledgements, and ends on request',
    ],
    'POST /mesos.internal.StatusUpdateMessage': [
      'servers/mesos/test/conformance/agent/executors.test.ts',
      'may use libmesos’ driver, which a restarted agent calls back',
    ],
    'PUT /devcluster/trash/pause': [
      'servers/mesos/test/unit/agent/trash/trash.test.ts',
      'nothing is evicted between PUT and DELETE /pause',
    ],
    'DELETE /devcluster/trash/pause': [
      'servers/mesos/test/unit/agent/trash/trash.test.ts',
      'nothing is evicted between PUT and DELETE /pause',
    ],
    'POST /devcluster/file-changes': [
      'servers/mesos/test/conformance/agent/file-changes.test.ts',
      'responds when a file grows, and names only that file',
    ],
    'PUT /devcluster/graceful-stops/:id': [
      'servers/mesos/test/conformance/agent/graceful-stops.test.ts',
      'outlasts the requests of other commands',
    ],
    'DELETE /devcluster/graceful-stops/:id': [
      'servers/mesos/test/conformance/agent/graceful-stops.test.ts',
      'outlasts the requests of other commands',
    ],
    'PUT /devcluster/volumes/staged': [
      'test/integration/snapshots.test.ts',
      'restores the volumes of apps and pods, leaves other apps running, and can be undone',
    ],
    'POST /devcluster/volumes/swap': [
      'test/integration/snapshots.test.ts',
      'restores the volumes of apps and pods, leaves other apps running, and can be undone',
    ],
    'DELETE /devcluster/volumes/staged': [
      'test/integration/snapshots.test.ts',
      'refuses a damaged file before it stops an app, and leaves nothing of it',
    ],
    'POST /devcluster/trash/0123456789abcdef/swap': [
      'test/integration/trash.test.ts',
      'a restore to another node says so, and keeps holes and exact times',
    ],
  },
  marathon: {
    'DELETE /v2/leader': [
      'servers/marathon/test/conformance/failover.test.ts',
      'DELETE /v2/leader hands over: the leader ends, a standby takes its place',
    ],
  },
};

const commonReads = ['/health', '/version', '/flags', '/metrics/snapshot', '/state'];
const fileReads = ['browse', 'read', 'download', 'debug'].map((name) => `/files/${name}`);
const masterReads = ['/redirect', '/state-summary', '/slaves', '/frameworks', '/tasks', '/roles'];

/** As upstream, these endpoints are read with any method. Neither has a write there. */
export const readsWithAnyMethod: Partial<Record<ServerName, readonly string[]>> = {
  master: [...commonReads, ...fileReads, ...masterReads],
  agent: [...commonReads, ...fileReads, '/containers', '/monitor/statistics'],
};
