/** @module-tag extended */
import { once } from 'node:events';
import { existsSync, readFileSync, rmSync, symlinkSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { noProgress } from '#support/logging/progress';
import { removeClustersOfKilledRuns } from '../../../src/cluster/cleanup/killed-runs.ts';
import { createClusterContext } from '../../../src/cluster/context.ts';
import { decideLocation } from '../../../src/cluster/daemon/decide.ts';
import { createProcessOwner } from '../../../src/cluster/state/owner.ts';
import type { ClusterRecord } from '../../../src/cluster/state/record.ts';
import { identifyDaemon } from '../../../src/runtime/docker/daemons.ts';
import type { DaemonContent } from '../../../src/runtime/types.ts';
import { createProject, recordCluster, startCommand, useDockerRuntime } from '../cli/recorded-cluster.ts';

const nothing = { containers: [], volumes: [] };
const clusterIn = (daemon: string) => ({ containers: [daemon], volumes: [daemon] });
const dataIn = (daemon: string) => ({ containers: [], volumes: [daemon] });

it.each([
  [nothing, clusterIn('a'), 'recorded'],
  [nothing, dataIn('a'), 'recorded'],
  [dataIn('b'), clusterIn('a'), 'recorded'],
  [nothing, nothing, 'current'],
  [clusterIn('b'), nothing, 'current'],
  [clusterIn('a'), clusterIn('a'), 'current'],
  [dataIn('a'), dataIn('a'), 'current'],
  [clusterIn('b'), clusterIn('a'), 'both'],
  [clusterIn('b'), dataIn('a'), 'both'],
  [nothing, undefined, 'unknown'],
  [clusterIn('b'), undefined, 'unknown'],
])('locates %j in the current daemon and %j in the recorded one as %s', (current, recorded, location) => {
  expect(decideLocation(current, recorded)).toBe(location);
});

type DaemonState = DaemonContent | 'gone' | 'hanging';

/** Starts a daemon that lists a stopped cluster, and accepts every change. @returns the methods of its requests */
async function startDaemon(socketPath: string, state: DaemonState): Promise<string[]> {
  const methods: string[] = [];
  if (state === 'gone') return methods;
  const server = createServer(({ method = '', url = '' }, response) => {
    methods.push(method);
    if (state === 'hanging') return;
    const node = { Names: ['/devcluster-test-node-1'], Labels: {}, Command: '', State: 'created' };
    const bodies: Record<string, object> = {
      '/containers/json': state.containers.map((Id) => ({ ...node, Id })),
      '/containers/devcluster-test-node-1/json': { State: { Running: false, ExitCode: 0 } },
      '/volumes': { Volumes: state.volumes.map((Name) => ({ Name, Mountpoint: Name, Labels: {} })) },
      '/networks': [],
      '/version': { ApiVersion: '1.41' },
    };
    response.writeHead(method === 'GET' ? 200 : 204).end(JSON.stringify(bodies[url.split('?')[0]!] ?? {}));
  });
  await once(server.listen(socketPath), 'listening');
  onTestFinished(() => server.close().closeAllConnections());
  return methods;
}

/** Records a cluster in the daemon at a.sock, which was reached by link.sock, and makes b.sock the current one. */
async function switchDaemons(recorded: DaemonState, current: DaemonState, fields: Partial<ClusterRecord> = {}) {
  const project = await createProject({ 'devcluster.yml': { name: 'test', nodes: 1, network: { allowed: 'all' } } });
  const pathOf = (name: string) => join(project.env.HOME, `${name}.sock`);
  const methods = await startDaemon(pathOf('a'), recorded);
  const currentMethods = await startDaemon(pathOf('b'), current);
  symlinkSync(pathOf('a'), pathOf('link'));
  const dockerDaemon = identifyDaemon({ kind: 'unix', socketPath: pathOf('link'), from: '' }, {});
  const { file } = await recordCluster(project, 'http://127.0.0.1:0', (record) => {
    useDockerRuntime(record);
    Object.assign(record, { dockerDaemon }, fields);
  });
  const { env } = project;
  env.DOCKER_HOST = `unix://${pathOf('b')}`;
  const run = async (line: string) => {
    const { output, exitCode } = startCommand(project, ...line.split(' '));
    return { code: await exitCode, ...output };
  };
  return { run, env, file, pathOf, methods, currentMethods, address: dockerDaemon.address };
}

const endedOwner = { ...createProcessOwner(), startTime: '' };

it('says that the runtime differs, not that Docker is stopped', async () => {
  const { run } = await switchDaemons('gone', 'gone', { dockerDaemon: undefined });
  expect(JSON.parse((await run('up --runtime process --json')).stdout).error.code).toBe('CLUSTER_DIFFERS');
});

describe('a cluster that only the recorded daemon has', () => {
  const faults = ['kill', 'pause', 'resume', 'partition', 'heal'].map((fault) => `node ${fault} node-1`);
  const removals = ['down', 'down --keep-data', 'down --all', 'down -c test'];

  it.each(['up', 'start', 'stop', 'stop node-1', 'restart', ...faults, ...removals])(
    'is refused by %s',
    async (line) => {
      const { run, file, address, methods, currentMethods } = await switchDaemons(clusterIn('a'), nothing);
      const before = readFileSync(file, 'utf8');
      const { stdout } = await run(`${line} --json`);
      expect(JSON.parse(stdout).error).toMatchObject({ code: 'OTHER_DOCKER_DAEMON', details: { daemon: address } });
      expect(readFileSync(file, 'utf8')).toBe(before);
      expect(new Set([...methods, ...currentMethods])).toEqual(new Set(['GET']));
    },
  );

  it.each<[string, Partial<ClusterRecord>]>([
    ['up', { phase: 'kept' }],
    ['down', { phase: 'kept' }],
    ['prune --yes', { phase: 'creating' }],
    ['prune --test', { owner: endedOwner }],
  ])('keeps its record in %s', async (line, fields) => {
    const { run, file, address } = await switchDaemons(dataIn('a'), nothing, fields);
    expect((await run(line)).stderr).toContain(`is in another Docker daemon, at ${address}`);
    expect(existsSync(file)).toBe(true);
  });

  it.each(['status', 'list'])('is shown by %s with its state there', async (line) => {
    const { run, address, methods } = await switchDaemons(clusterIn('a'), nothing);
    const { code, stdout, stderr } = await run(line);
    expect({ code, stdout }).toEqual({ code: 0, stdout: expect.stringMatching(/test +stopped/) });
    expect(stderr).toContain(`export DOCKER_HOST='${address}'`);
    expect(new Set(methods)).toEqual(new Set(['GET']));
  });

  it.each(['doctor', 'logs node-1'])('is named by %s', async (line) => {
    const { run, address } = await switchDaemons(clusterIn('a'), nothing);
    const { stdout, stderr } = await run(line);
    expect(stdout + stderr).toContain(`is in another Docker daemon, at ${address}`);
  });

  it('is found after another daemon has taken over the link to its socket', async () => {
    const { run, env, address, pathOf } = await switchDaemons(clusterIn('a'), nothing);
    rmSync(pathOf('link'));
    symlinkSync(pathOf('b'), pathOf('link'));
    env.DOCKER_HOST = address;
    expect((await run('down')).stderr).toMatch(/is in another Docker daemon, at .*a\.sock/);
  });

  it("is named if the current daemon doesn't run", async () => {
    const { run, address } = await switchDaemons(clusterIn('a'), 'gone');
    const { error } = JSON.parse((await run('down --json')).stdout);
    expect(error).toMatchObject({ code: 'NO_DOCKER', hint: expect.stringContaining(address) });
  });
});

it.each<[DaemonState, boolean]>([
  [clusterIn('a'), true],
  ['gone', false],
])("names the daemon (%j) of a killed run's cluster", async (recorded, isKept) => {
  const { env, file, address } = await switchDaemons(recorded, nothing, { owner: endedOwner });
  const warnings: string[] = [];
  const progress = { ...noProgress, warn: (text: string) => void warnings.push(text) };
  await removeClustersOfKilledRuns(
    createClusterContext({ env, progress, signal: new AbortController().signal }),
    'next',
  );
  expect(warnings).toEqual([expect.stringContaining(address)]);
  expect(existsSync(file)).toBe(isKept);
});

// These daemons serve no files, so a snapshot would fail.
describe('down --delete-data', () => {
  it.each<[string, DaemonState, DaemonState]>([
    ['down --delete-data', 'gone', nothing],
    ['down --all --delete-data', 'gone', nothing],
    ['down --delete-data', clusterIn('a'), clusterIn('b')],
  ])('claims no deletion in the recorded daemon: %s, %j', async (line, recorded, current) => {
    const { run, file, address, methods } = await switchDaemons(recorded, current);
    const { code, stdout, stderr } = await run(line);
    expect({ code, stderr }).toEqual({ code: 0, stderr: expect.stringContaining(address) });
    expect(stdout).toContain(`To remove what ${address} has`);
    expect(stdout).not.toContain('deleted');
    expect(methods.filter((method) => method !== 'GET')).toEqual([]);
    expect(existsSync(file)).toBe(false);
  });

  it('reports the removal of what was left behind, after the switch back', async () => {
    const { run, env, address } = await switchDaemons(clusterIn('a'), clusterIn('b'));
    await run('down --delete-data');
    env.DOCKER_HOST = address;
    expect((await run('down --delete-data -c test')).stdout).toContain('Its data is deleted.');
  });

  it('stops waiting for a recorded daemon that hangs', { tags: ['slow'] }, async () => {
    const { run, address } = await switchDaemons('hanging', nothing);
    expect(await run('down --delete-data')).toMatchObject({
      code: 0,
      stderr: expect.stringContaining(`${address}, which can't be`),
    });
  });

  it.each<[string, DaemonState, DaemonState, Partial<ClusterRecord>]>([
    ['the recorded daemon is empty', nothing, nothing, {}],
    ['both sockets lead to one daemon', clusterIn('a'), clusterIn('a'), {}],
    ['the record names no daemon', clusterIn('a'), nothing, { dockerDaemon: undefined }],
  ])('acts as usual if %s', async (_, recorded, current, fields) => {
    const { stdout, stderr } = await (await switchDaemons(recorded, current, fields)).run('down --delete-data');
    expect(stdout).toContain('Its data is deleted.');
    expect(stderr).not.toContain('daemon');
  });
});

it('makes no further request if the recorded socket is the current one', async () => {
  const { run, env, pathOf, methods } = await switchDaemons(clusterIn('a'), nothing);
  env.DOCKER_HOST = `unix://${pathOf('a')}`;
  await run('list');
  expect(methods).toEqual(['GET']);
});

it("doesn't take a stopped daemon behind a link for another one", async () => {
  const { run, env, address, pathOf } = await switchDaemons(clusterIn('a'), nothing);
  rmSync(pathOf('a'));
  env.DOCKER_HOST = address;
  const { error } = JSON.parse((await run('down --json')).stdout);
  expect(error).toMatchObject({ code: 'NO_DOCKER', message: expect.not.stringContaining('another') });
});

it("doesn't take the current daemon's volumes for those that a killed `down` has saved in another", async () => {
  const { run, file } = await switchDaemons('gone', dataIn('b'), { phase: 'kept', isSavedForRemoval: true });
  const { stdout } = await run('down');
  expect([stdout, existsSync(file)]).toEqual([expect.stringContaining('Its data is kept for the next `up`.'), true]);
});
