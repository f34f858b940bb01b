import { describe, expect, it } from 'vitest';
import { createRefusalList, maxEntries, maxWaitMs } from '../../../src/router/refusal-list.ts';
import { listTaskSpans, type MasterState } from '../../../src/router/task-spans.ts';

const [nodeAddress, containerAddress] = ['10.0.0.11', '10.0.0.128'];
const bridged = { container: { docker: { network: 'BRIDGE' } } };
const refusal = { client: containerAddress, host: 'db.test', port: 5432, protocol: 'tcp' } as const;
/** The time of the refusal, in milliseconds. */
const at = 100_000;

/** @param seconds the time of each state, without its prefix `TASK_` */
function createTask(
  app: string,
  seconds: Record<string, number>,
  { address = nodeAddress, ...fields }: { address?: string; [field: string]: unknown } = {},
) {
  const statuses = Object.entries(seconds).map(([state, timestamp]) => ({
    state: `TASK_${state}`,
    timestamp,
    container_status: {
      network_infos: [{ ip_addresses: [{ ip_address: state === 'RUNNING' ? address : nodeAddress }] }],
    },
  }));
  return { id: `${app}.instance-552a30b5-0848-11f2-8007-5fa8b65b8c62._app.1`, slave_id: 'S1', statuses, ...fields };
}

function toSpans(...tasks: object[]) {
  const slaves = [nodeAddress, '10.0.0.12'].map((address, i) => ({ id: `S${i + 1}`, pid: `slave(1)@${address}:5051` }));
  return listTaskSpans({
    slaves,
    frameworks: [{ tasks, completed_tasks: [] }],
    completed_frameworks: [],
  } as MasterState);
}

function createList(client = containerAddress) {
  const list = createRefusalList({ allowed: [], nodes: [{ name: 'node-1', address: nodeAddress }] });
  list.add({ ...refusal, client }, at);
  return list;
}

/** @returns undefined while the refusal waits */
function findApps(client: string, ...tasks: object[]) {
  const list = createList(client);
  list.attribute(toSpans(...tasks), at + 1000);
  return list.list()[0]?.tasks.map(({ app }) => app);
}

describe("a refusal from a container's address", () => {
  const address = containerAddress;

  it('belongs to the task that had the address at that time', () => {
    const earlier = createTask('earlier', { STARTING: 1, RUNNING: 2, KILLED: 90 }, { address });
    const own = createTask('own', { STARTING: 99, RUNNING: 100.1, FAILED: 100.2 }, { address });
    const next = createTask('next', { STARTING: 99.5, RUNNING: 100.8 }, { address });
    expect(findApps(address, earlier, next, own)).toEqual(['/own']);
  });

  it('belongs to a container that has ended before it reported its address', () => {
    const quick = createTask('quick', { STARTING: 99, RUNNING: 100.1, FAILED: 100.1 }, bridged);
    const other = createTask('other', { STARTING: 1, RUNNING: 2 }, { ...bridged, address: '10.0.0.129' });
    expect(findApps(address, quick, other, createTask('host', { STARTING: 1, RUNNING: 2 }))).toEqual(['/quick']);
  });

  it('waits for the address of a task that is starting', () => {
    const list = createList();
    list.attribute(toSpans(createTask('web', { STARTING: 99 }, bridged)), at + 100);
    expect(list.list()).toEqual([]);
    list.attribute(toSpans(createTask('web', { STARTING: 99, RUNNING: 100.3 }, { address })), at + 400);
    expect(list.list()).toMatchObject([{ host: 'db.test', port: 5432, tasks: [{ app: '/web', isJob: false }] }]);
  });

  it('names the app that a job prepares', () => {
    const labels = [{ key: 'devcluster.job' }, { key: 'devcluster.job.prepare', value: '/web' }];
    expect(findApps(address, createTask('job', { STARTING: 99, RUNNING: 99.5 }, { address, labels }))).toEqual([
      '/web',
    ]);
  });
});

describe("a refusal from a node's address", () => {
  it("has the tasks that shared the node's network at that time", () => {
    const tasks = [
      createTask('host', { STARTING: 1, RUNNING: 2 }),
      createTask('ended', { STARTING: 1, RUNNING: 2, KILLED: 90 }),
      createTask('later', { STARTING: 100.5, RUNNING: 100.6 }),
      createTask('bridged', { STARTING: 1, RUNNING: 2 }, { address: containerAddress }),
      createTask('elsewhere', { STARTING: 1 }, { slave_id: 'S2' }),
    ];
    expect(findApps(nodeAddress, ...tasks)).toEqual(['/host']);
  });

  it('has a task whose launch failed right afterwards, whatever its network is', () => {
    const tasks = [createTask('fetcher', { FAILED: 100.01 }, bridged), createTask('old', { FAILED: 95 }, bridged)];
    expect(findApps(nodeAddress, ...tasks)).toEqual(['/fetcher']);
  });

  it('waits for a task that may still be fetching', () => {
    expect(findApps(nodeAddress, createTask('fetcher', {}))).toBeUndefined();
  });
});

it('lists a refusal without tasks if no master responds for long', () => {
  const list = createList(nodeAddress);
  list.attribute(undefined, at + 1);
  expect(list.list()).toEqual([]);
  list.attribute(undefined, at + maxWaitMs);
  expect(list.list()).toMatchObject([{ source: 'node-1', tasks: [] }]);
});

it('merges repeated refusals, and forgets the least recent ones', () => {
  const list = createList();
  for (let port = 1; port <= maxEntries; port++) {
    list.add({ ...refusal, port }, at);
    list.add(refusal, at + port);
    list.attribute([], at + port);
  }
  expect(list.list()).toHaveLength(maxEntries);
  expect(list.list()[0]).toMatchObject({ port: 2 });
  expect(list.list().at(-1)).toMatchObject({ port: 5432, firstAt: at, lastAt: at + maxEntries });
});

it.each([{ allowed: ['db.test:5432'] }, { allowed: [], aliases: ['db.test'] }])(
  'forgets a refusal that %j solves, and blames a later one on an outdated address',
  (settings) => {
    const list = createList();
    list.add({ ...refusal, host: 'other.test' }, at);
    list.attribute([], at);
    list.applySettings({ ...settings, nodes: [] });
    expect(list.list()).toMatchObject([{ host: 'other.test' }]);
    list.add(refusal, at);
    list.attribute([], at);
    expect(list.list().map(({ isAddressOutdated }) => isAddressOutdated)).toEqual([undefined, true]);
  },
);

it('lists a name that failed to resolve until it has resolved', () => {
  const list = createList(nodeAddress);
  list.setUnresolved([{ name: 'pay.test', client: nodeAddress, lastAt: at }]);
  list.attribute([], at);
  expect(list.list()).toMatchObject([{ host: 'db.test' }, { host: 'pay.test', port: 0, source: 'node-1' }]);
  list.setUnresolved([]);
  expect(list.list()).toMatchObject([{ host: 'db.test' }]);
});
