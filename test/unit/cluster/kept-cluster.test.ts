/** @module-tag extended */
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, rm } from 'node:fs/promises';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeEach, expect, it, onTestFinished } from 'vitest';
import { noProgress } from '#support/logging/progress';
import { formatStatus } from '../../../src/cli/status/text.ts';
import type { Style } from '../../../src/cli/table/spec.ts';
import { findEndedSandboxes, removeEndedSandboxes } from '../../../src/cluster/cleanup/ended-sandboxes.ts';
import { type ClusterContext, openCluster } from '../../../src/cluster/context.ts';
import { down } from '../../../src/cluster/down.ts';
import { type ClusterRecord, createRecordStore } from '../../../src/cluster/state/record.ts';
import { fetchClusterStatus } from '../../../src/cluster/status.ts';
import { up } from '../../../src/cluster/up.ts';
import { loadConfig } from '../../../src/config/load.ts';
import { writeClaims } from '../../../src/runtime/allocation/claims.ts';
import { reserveAllocation } from '../../../src/runtime/allocation/reserve.ts';
import { noSmallDisk, openSmallDisk } from '../../support/small-disk.ts';
import { freePorts } from '../runtime/allocations.ts';
import { fakeProbe, fakeRuntime } from './fakes.ts';

let folder: string;

beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'devcluster-kept-'));
  return () => rm(folder, { recursive: true, force: true });
});

/** A cluster after `down --keep-data`, with real ports and fake nodes. */
async function keptCluster(stateHome = folder) {
  const records = createRecordStore({ XDG_STATE_HOME: stateHome });
  const runtime = fakeRuntime();
  const places = { paths: records.paths.cluster('test'), claimsFolder: join(folder, 'claims') };
  const options = { ...places, nodeBinary: 'node', samplesDir: '/', standard: await freePorts() };
  runtime.reserve = (request, known) => reserveAllocation(request, known, { ...options, isRunning: async () => false });
  let plan: ClusterRecord['plan'];
  const write = (record: ClusterRecord) => {
    plan = record.plan ?? plan;
    return records.write(record);
  };
  const context: ClusterContext = {
    env: {},
    records: { ...records, write },
    progress: noProgress,
    signal: new AbortController().signal,
    runtime: async () => runtime,
    detectDocker: async () => undefined,
    probe: fakeProbe(() => plan!),
  };
  const loaded = await loadConfig({ cwd: folder, env: {}, flags: { name: 'test', runtime: 'process' } });
  const bringUp = async () => (await up(context, { loaded, keepFailed: false, wait: false })).record.allocation.nodes;
  const nodes = await bringUp();
  await down(context, 'test', { keepData: true, wait: false });
  return { context, nodes, bringUp };
}

/** If that fails, the port is taken already. */
async function take(port: number, host: string): Promise<void> {
  const server = createServer().listen(port, host);
  onTestFinished(() => void server.close());
  await once(server, 'listening').catch(() => {});
}

it('moves away from a taken port with the task ports that its agents need', async () => {
  const { nodes, bringUp } = await keptCluster();
  const { published, taskPorts } = nodes[0]!;
  await take(published.marathon.port, published.marathon.host);
  await take(taskPorts.begin, '127.0.0.1');
  const moved = await bringUp();
  expect(moved[0]!.published.marathon).not.toEqual(published.marathon);
  expect(moved.map((node) => node.taskPorts)).toEqual(nodes.map((node) => node.taskPorts));
});

it('stays as it is while another cluster has its task ports', async () => {
  const { context, nodes, bringUp } = await keptCluster();
  const rival = join(folder, 'rival');
  await mkdir(rival);
  await writeClaims(join(folder, 'claims'), rival, [nodes[0]!.taskPorts]);
  await expect(bringUp()).rejects.toMatchObject({ code: 'TASK_PORTS_IN_USE' });
  expect(await context.records.read('test')).toMatchObject({ phase: 'kept', allocation: { nodes } });
});

it('is reported as kept by commands that need it to run', async () => {
  const { context } = await keptCluster();
  await expect(openCluster(context, 'test')).rejects.toMatchObject({
    code: 'NO_SUCH_CLUSTER',
    message: "The cluster 'test' is down",
    hint: 'Its data is kept: `devcluster up` starts it with that.',
  });
});

it('is reported as kept by `status` until `down` removes the data', async () => {
  const { context } = await keptCluster();
  const shown = async () => formatStatus(await fetchClusterStatus(context, 'test'), {} as Style);
  expect(await shown()).toBe("The cluster 'test' is down. Its data is kept: `devcluster up` starts it with that.");
  await down(context, 'test', { keepData: false, wait: false });
  expect(await shown()).toContain("There is no cluster 'test'");
});

it('can get fixed ports but not lose them, since its agents would not start', async () => {
  const { context } = await keptCluster();
  const loaded = await loadConfig({ cwd: folder, env: {}, flags: { name: 'test', runtime: 'process' } });
  const bringUp = (fixedPorts: number[]) => {
    const raw = { ...loaded.raw, network: { fixedPorts } };
    return up(context, { loaded: { ...loaded, raw }, keepFailed: false, wait: false });
  };
  await bringUp([31310]);
  await expect(bringUp([])).rejects.toThrow('the fixed port 31310');
});

it("can get DC/OS' roles but not lose them, since its agents would not start", async () => {
  const { context } = await keptCluster();
  const loaded = await loadConfig({ cwd: folder, env: {}, flags: { name: 'test', runtime: 'process' } });
  const bringUp = (platform: 'mesos' | 'dcos') =>
    up(context, { loaded: { ...loaded, raw: { ...loaded.raw, platform } }, keepFailed: false, wait: false });
  await bringUp('dcos');
  await expect(bringUp('mesos')).rejects.toThrow('`platform: dcos`');
});

it.skipIf(noSmallDisk)('has its sandboxes pruned on a disk that is too full for a lock', async () => {
  const disk = await openSmallDisk({ inodes: 100 });
  onTestFinished(disk.close);
  const { context, nodes } = await keptCluster(disk.outside);
  const workDir = join(nodes[0]!.dataDir, 'mesos-agent');
  const sandbox = join(workDir, 'slaves/a/frameworks/f/executors/e/runs/r');
  await mkdir(sandbox, { recursive: true });
  // The path by which this process sees the disk resolves to the folder under it.
  await mkdir(workDir.replace(disk.outside, disk.path), { recursive: true });
  onTestFinished(() => rm(join(disk.path, 'devcluster'), { recursive: true }));
  disk.fill('inodes');
  const [found] = await findEndedSandboxes(context, []);
  expect(await removeEndedSandboxes(found!, context.signal)).toMatchObject({ count: 1, failures: [] });
  expect(existsSync(sandbox)).toBe(false);
});
