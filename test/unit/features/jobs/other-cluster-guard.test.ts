import { once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { thisBuild } from '#support/package/build-info';
import { bootId, identifyProcess } from '#support/processes/process';
import type { Json } from '#support/values/map-strings';
import { createProcessOwner } from '../../../../src/cluster/state/owner.ts';
import { type ClusterRecord, createRecordStore, newRecord } from '../../../../src/cluster/state/record.ts';
import { applyDefaults } from '../../../../src/config/defaults.ts';
import { toDefinitions } from '../../../../src/features/definitions/definition.ts';
import { createAppJob } from '../../../../src/features/jobs/app-job.ts';
import { warnOfForeignEntries } from '../../../../src/features/jobs/foreign-entry-warning.ts';
import { assertNoSiblingEntry } from '../../../../src/features/jobs/other-cluster-guard.ts';
import { openSecretStore } from '../../../../src/features/secrets/cluster-secrets.ts';
import { createClusterDestination } from '../../../../src/features/targets/destination.ts';
import { locateStateFile } from '../../../../src/runtime/background-state.ts';
import { statePaths } from '../../../../src/runtime/paths.ts';
import { makePlan } from '../../../../src/topology/plan.ts';
import { makeAllocation } from '../../cluster/fakes.ts';
import { createRecordingContext } from '../recorded-progress.ts';

interface ClusterOptions {
  address?: string;
  record?: Partial<ClusterRecord>;
  taskState?: string;
  isPaused?: boolean;
  isDocker?: boolean;
}

const postgres = 'postgres.catalog.marathon.mesos';
const mainUrl = `postgres://postgres:hunter2@${postgres}:5432/app`;
const subnet = '10.210.0.0/24';

function createEntryApp(entry: string, port: number, hostPort: number, options: ClusterOptions) {
  const { address: host = '127.0.0.1', taskState: state = 'TASK_RUNNING', isDocker } = options;
  const url = `${entry}://user:hunter2@${entry}.catalog.marathon.mesos:${port}`;
  return {
    id: `/catalog/${entry}`,
    labels: { 'devcluster.catalog': entry, 'devcluster.catalog.url': url },
    networks: [{ mode: isDocker ? 'container/bridge' : 'host' }],
    container: { volumes: [], ...(isDocker && { portMappings: [{ containerPort: port, hostPort: 0 }] }) },
    tasks: [{ state, host, ports: isDocker ? [hostPort] : [], ipAddresses: [{ ipAddress: '10.210.0.130' }] }],
  };
}

/** Records a cluster whose Marathon lists a PostgreSQL and a Redis at their usual ports plus `offset`. */
async function addCluster(env: Record<string, string>, name: string, offset: number, options: ClusterOptions) {
  const apps = [
    createEntryApp('postgres', 5432 + offset, 31_000 + offset, options),
    createEntryApp('redis', 6379 + offset, 31_010 + offset, options),
  ];
  const requests: unknown[] = [];
  const server = createServer(({ url }, response) => {
    requests.push(url);
    if (!options.isPaused) response.setHeader('content-type', 'application/json').end(JSON.stringify({ apps }));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close().closeAllConnections());
  const config = applyDefaults({ name, nodes: 1, catalog: ['postgres'] }, name);
  const { address = '127.0.0.1', isDocker } = options;
  const initial = makeAllocation(config);
  const nodes = initial.nodes.map((node) => ({ ...node, address, taskPorts: { begin: 31_000, end: 31_099 } }));
  const allocation = { ...initial, nodes, ...(isDocker && { subnet }) };
  const planned = makePlan({ config, allocation, runtime: 'process', engine: 'embedded' });
  const marathon = [`http://127.0.0.1:${(server.address() as AddressInfo).port}`];
  const runtime = isDocker ? ('docker' as const) : ('process' as const);
  const plan = { ...planned, runtime, endpoints: { ...planned.endpoints, marathon } };
  const base = newRecord({ name, runtime, engine: 'embedded', config });
  const record = { ...base, phase: 'up' as const, ...options.record, allocation, plan };
  await createRecordStore(env).write(record);
  return { record, requests };
}

/** By default, the user is in a worktree whose cluster shares its address with that of the main checkout. */
async function setUp(other: ClusterOptions = {}, own: ClusterOptions = { record: { worktreeOf: 'shop' } }) {
  const { context, warnings } = await createRecordingContext();
  const { requests } = await addCluster(context.env, 'shop', 0, other);
  const { record } = await addCluster(context.env, 'search', 1, own);
  const destination = createClusterDestination(context, { record, runtime: undefined as never });
  const deploy = async (definition: object) => {
    await warnOfForeignEntries(context, destination, [toDefinitions('web.json', definition as Json)]);
    return warnings;
  };
  const prepare = (fields: object, { run = './migrate', allow = [] as string[] } = {}) => {
    const request = { command: ['/bin/sh', '-c', run], env: [], folder: context.cwd };
    const job = createAppJob(destination, createApp(fields), request);
    return assertNoSiblingEntry(context, destination, job, allow).catch((error) => error);
  };
  return { context, destination, deploy, prepare, requests, warnings };
}

const createApp = (fields: object) => ({ id: '/web', cmd: './serve', ...fields });
const refusal = { code: 'OUTSIDE_DATABASE' };

it("refuses the stable address of another cluster's entry", async () => {
  const { context, prepare } = await setUp(
    { address: '127.70.1.1' },
    { address: '127.70.2.1', record: { worktreeOf: 'shop' } },
  );
  const forwarder = { ...identifyProcess(process.pid), boot: bootId(), version: thisBuild().version };
  const stateFile = locateStateFile(statePaths(context.env).cluster('shop').folder, 'entry-forwarder');
  await writeFile(stateFile, JSON.stringify({ ...forwarder, ports: { '/catalog/postgres': 16_510 } }));
  expect(await prepare({ env: { DATABASE_URL: 'postgres://127.0.0.1:16510/app' } })).toMatchObject(refusal);
});

describe('on a shared address', () => {
  it.each([
    { DATABASE_URL: mainUrl },
    { DATABASE_URL: `postgres://${postgres}/app` },
    { DATABASE_URL: 'jdbc:postgresql://localhost/app', DB_PORT: '5433' },
    { STORE: 'host=127.0.0.1 port=5432 dbname=app' },
    { SETTINGS: '{"db":{"host":"localhost","port":5432}}' },
    { DB_HOST: 'localhost', DB_PORT: '5432' },
    { DB_HOST: postgres },
    { PGHOST: '::1' },
    { POSTGRES_HOST_NAME: '127.0.0.1' },
    { CACHE: 'redis://:hunter2@localhost' },
    { REDIS_HOST: 'localhost', DB_PORT: '5433' },
    { QUEUE: 'localhost:6379' },
  ])('%j is warned of and refused', async (env) => {
    const { deploy, prepare } = await setUp();
    expect(await deploy(createApp({ env }))).toEqual([
      expect.stringMatching(/^\/web: \w+ leads to \S+ of the cluster 'shop'\. .* is at \S+:(5433|6380)\.$/),
    ]);
    expect(await prepare({ env })).toMatchObject(refusal);
  });

  it.each([
    { DATABASE_URL: mainUrl.replace('5432', '5433') },
    { DATABASE_URL: `postgres://${postgres}/app`, PGPORT: '5433' },
    { DATABASE_URL: 'postgres://localhost/app?port=5433' },
    { DATABASE_URL: 'postgres://localhost:$UNKNOWN/app' },
    { PGHOST: 'localhost', PGPORT: '5433' },
    { Redis__Host: 'localhost', Redis__Port: '6380' },
    { DATABASE_URL: 'postgres://db.example.com:5432/app' },
    { PUBLIC_HOST: 'localhost', SITE: 'http://localhost/' },
  ])('%j is accepted without a request to the other cluster', async (env) => {
    const { deploy, prepare, requests } = await setUp();
    expect(await prepare({ env })).toBeUndefined();
    expect(await deploy(createApp({ env }))).toEqual([]);
    expect(requests).toEqual([]);
  });

  it("accepts a host alone if a variable of any name has this cluster's port", async () => {
    const { prepare } = await setUp();
    expect(await prepare({ env: { POSTGRES_HOST: postgres, DB_PORT: '5433' } })).toBeUndefined();
  });

  it('only warns of a host whose port nothing tells', async () => {
    const { deploy, prepare } = await setUp();
    const env = { DB_HOST: 'localhost' };
    expect(await deploy(createApp({ env }))).toEqual([expect.stringContaining('may lead to')]);
    expect(await prepare({ env })).toBeUndefined();
  });

  it('gives each command of a script its own port', async () => {
    const { prepare } = await setUp();
    expect(await prepare({}, { run: 'psql -h localhost -p5433 && redis-cli -h localhost -p 6380' })).toBeUndefined();
    expect(await prepare({}, { run: 'psql -h localhost -p 5433 && redis-cli -h localhost' })).toMatchObject(refusal);
  });

  it("only warns of a command that doesn't pass on the variable with this cluster's port", async () => {
    const { prepare, warnings } = await setUp();
    const env = { DB_HOST: 'localhost', DB_PORT: '5433' };
    expect(await prepare({ env }, { run: 'psql -h $DB_HOST' })).toBeUndefined();
    expect(warnings).toEqual([expect.stringContaining('the command may lead to')]);
  });

  it('checks the containers of a pod in a group', async () => {
    const { deploy } = await setUp();
    const containers = [{ name: 'a', resources: { cpus: 1, mem: 32 }, environment: { DB_PORT: '5432' } }];
    const pod = { id: '/shop/pod', environment: { DB_HOST: 'localhost' }, containers };
    expect(await deploy({ id: '/shop', pods: [pod] })).toEqual([expect.stringContaining('/shop/pod: DB_HOST leads')]);
  });
});

describe('the refusal', () => {
  it('shows the line of `allow` that permits the job, and no password', async () => {
    const { prepare } = await setUp();
    const env = { DATABASE_URL: mainUrl };
    const { message, hint } = await prepare({ env }, { run: 'psql $DATABASE_URL' });
    expect(`${message}${hint}`).not.toMatch(/hunter2|the command/);
    expect(hint).toContain(`allow: [${postgres}]`);
    expect(await prepare({ env }, { run: 'psql $DATABASE_URL', allow: [postgres] })).toBeUndefined();
  });

  it('shows nothing of a secret', async () => {
    const { context, deploy, prepare } = await setUp();
    await openSecretStore(context, 'search').set('url', 'postgres://anna:hunter2@localhost:5432/app');
    const fields = { env: { STORE: { secret: 'url' } }, secrets: { url: { source: 'url' } } };
    const { message, hint } = await prepare(fields);
    expect([message, hint, await deploy(createApp(fields))].join()).not.toMatch(/anna|hunter2|localhost|5432/);
    expect(hint).toContain('allow: [STORE]');
    expect(await prepare(fields, { allow: ['STORE'] })).toBeUndefined();
  });
});

describe('the other cluster', () => {
  const env = { DATABASE_URL: mainUrl };

  it.each<[string, ClusterOptions, ClusterOptions, number, object | undefined]>([
    ["this checkout's worktree", { record: { worktreeOf: 'search' } }, {}, 1, refusal],
    ['another worktree', { record: { worktreeOf: 'x' } }, { record: { worktreeOf: 'x' } }, 1, refusal],
    ['unrelated', {}, {}, 1, undefined],
    ['stopped', { record: { phase: 'stopped' } }, { record: { worktreeOf: 'shop' } }, 0, undefined],
    ['without a running entry', { taskState: 'TASK_STAGING' }, { record: { worktreeOf: 'shop' } }, 0, undefined],
  ])('is %s', async (_, other, own, warningCount, error) => {
    const { deploy, prepare } = await setUp(other, own);
    expect(await deploy(createApp({ env }))).toHaveLength(warningCount);
    expect((await prepare({ env }))?.code).toBe(error && refusal.code);
  });

  it("is of a temporary cluster's project only if that keeps its clusters apart", async () => {
    const { context, destination, prepare } = await setUp({}, { record: { owner: createProcessOwner() } });
    const file = join(context.cwd, 'devcluster.yml');
    destination.cluster.record.configFile = file;
    await writeFile(file, 'name: shop\n');
    expect(await prepare({ env })).toMatchObject(refusal);
    await writeFile(file, 'name: shop\nworktrees: shared\n');
    expect(await prepare({ env })).toBeUndefined();
  });

  it("causes only a warning if it doesn't respond", async () => {
    const { prepare, warnings } = await setUp({ isPaused: true });
    expect(await prepare({}, { run: `psql ${mainUrl}` })).toBeUndefined();
    expect(warnings).toEqual([expect.stringContaining("'shop', which doesn't respond")]);
  });

  it.each<[string, ClusterOptions, boolean]>([
    ['127.70.1.1:5432', { address: '127.70.1.1' }, true],
    ['localhost:5432', { address: '127.70.1.1' }, false],
    [`${postgres}:5432`, { address: '127.70.1.1' }, false],
    ['10.210.0.11:31000', { address: '10.210.0.11', isDocker: true }, true],
    ['10.210.0.130:5432', { address: '10.210.0.11', isDocker: true }, true],
    ['localhost:31000', { address: '10.210.0.11', isDocker: true }, true],
    ['localhost:5432', { address: '10.210.0.11', isDocker: true }, false],
  ])('is reached at %s if it is %j: %s', async (address, other, isReached) => {
    const { deploy } = await setUp(other, { address: '127.70.2.1' });
    expect(await deploy(createApp({ env: { DB: `postgres://${address}/app` } }))).toHaveLength(Number(isReached));
  });

  it.each([
    ['localhost', 0],
    ['host.docker.internal', 1],
  ])('causes for %s in a container %i warnings', async (host, count) => {
    const { deploy } = await setUp({}, { address: '10.210.0.11', isDocker: true });
    expect(await deploy(createApp({ env: { DB: `postgres://${host}:5432/app` } }))).toHaveLength(count);
  });
});
