// Runs commands against a cluster that only exists as a record, and whose services are a test's stub server.
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import { DevclusterError } from '#support/errors';
import { noProgress } from '#support/logging/progress';
import { claimCluster } from '../../../src/cli/cluster/owner.ts';
import { runCli } from '../../../src/cli/run-cli.ts';
import type { ClusterContext } from '../../../src/cluster/context.ts';
import { type ClusterRecord, createRecordStore, type PlannedRecord } from '../../../src/cluster/state/record.ts';
import { up } from '../../../src/cluster/up.ts';
import { loadConfig } from '../../../src/config/load.ts';
import { makePlan } from '../../../src/topology/plan.ts';
import { fakeProbe, fakeRuntime } from '../cluster/fakes.ts';
import { createRepository, type Files } from './init-repository.ts';

export type Project = Awaited<ReturnType<typeof createProject>>;

/** Creates a project's folder, and an environment with its own state and without a Docker engine. */
export async function createProject(files: Files = {}) {
  const cwd = await createRepository({ 'devcluster.yml': { name: 'test', nodes: 1 }, ...files });
  const home = join(cwd, '..');
  return { cwd, env: { HOME: home, XDG_STATE_HOME: home, DOCKER_HOST: `unix://${home}/none.sock`, NO_COLOR: '1' } };
}

/** @param url the server that stands in for all of the cluster's HTTP services */
export async function recordCluster({ cwd, env }: Project, url: string, edit?: (record: PlannedRecord) => void) {
  const records = createRecordStore(env);
  const runtime = fakeRuntime();
  let plan: ClusterRecord['plan'];
  const write = (record: ClusterRecord) => {
    plan = record.plan ?? plan;
    return records.write(record);
  };
  const context: ClusterContext = {
    records: { ...records, write },
    progress: noProgress,
    signal: new AbortController().signal,
    runtime: async () => runtime,
    env: {},
    detectDocker: async () => undefined,
    probe: fakeProbe(() => plan!),
  };
  const loaded = await loadConfig({ cwd, env: {}, flags: { runtime: 'process' } });
  // `up` would try whether this machine lets local processes use `network.blocked`, so that setting is planned afterwards.
  const { blocked, ...network } = loaded.config.network;
  const withoutBlocked = { ...loaded, config: { ...loaded.config, network } };
  const claim = async (stored: ClusterRecord | undefined) =>
    claimCluster({ progress: noProgress }, loaded.scope, stored ?? {});
  const { record: created } = await up(context, { loaded: withoutBlocked, keepFailed: false, wait: false, claim });
  if (blocked) {
    created.config.network = { ...created.config.network, blocked };
    created.plan = makePlan({ ...created, usesOwnMounts: false });
  }
  const record: PlannedRecord = JSON.parse(JSON.stringify(created).replace(/http:\/\/[\d.]+:\d+/g, url));
  edit?.(record);
  await records.write(record);
  return { file: join(records.paths.cluster(record.name).folder, 'cluster.json') };
}

export function useDockerRuntime(record: PlannedRecord): void {
  const config = { ...record.config, network: { ...record.config.network, allowed: 'all' } };
  Object.assign(record, { runtime: 'docker', config, plan: { ...record.plan, runtime: 'docker' } });
}

/** Starts a command whose output can be read while it runs. It is interrupted when the test ends. */
export function startCommand({ cwd, env }: Project, ...args: string[]) {
  const interrupt = new AbortController();
  const output = { stdout: '', stderr: '' };
  const exitCode = runCli(args, {
    programName: 'devcluster',
    cwd,
    env,
    stdout: { write: (text) => (output.stdout += text) },
    stderr: { write: (text) => (output.stderr += text) },
    setCommandAdapter() {},
    handleInterrupts: () => interrupt.signal,
  });
  onTestFinished(async () => {
    interrupt.abort(new DevclusterError('interrupted', 'INTERRUPTED', 'Interrupted'));
    await exitCode;
  });
  return { output, exitCode };
}
