import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { noProgress } from '#support/logging/progress';
import { type ClusterContext, createClusterContext } from '../../../../src/cluster/context.ts';
import { mayHaveOwnMounts } from '../../../../src/cluster/data/own-mounts.ts';
import { type ClusterRecord, newRecord } from '../../../../src/cluster/state/record.ts';
import { applyDefaults } from '../../../../src/config/defaults.ts';
import type { DockerDetection } from '../../../../src/runtime/docker/engine/detect.ts';
import { createProject } from '../../cli/recorded-cluster.ts';
import { fakeDockerRuntime } from '../fakes.ts';

const inDocker = { runtime: 'docker', hasOwnMounts: true } as const;

/** @param volumes is undefined if Docker is unavailable */
async function createCluster(record: Partial<ClusterRecord> | 'damaged' | 'missing', volumes?: string[]) {
  const { env } = await createProject();
  const abort = new AbortController();
  const base = createClusterContext({ env, progress: noProgress, signal: abort.signal });
  const { folder } = base.records.paths.cluster('test');
  const config = applyDefaults({}, 'test');
  const initial = newRecord({ name: 'test', runtime: 'process', engine: 'embedded', config });
  if (record !== 'missing') await base.records.write({ ...initial, ...(record !== 'damaged' && record) });
  if (record === 'damaged') await writeFile(join(folder, 'cluster.json'), '{');
  const runtime = fakeDockerRuntime({ listOwnVolumes: async () => volumes ?? [] });
  const context: ClusterContext = {
    ...base,
    detectDocker: async () => ({ available: volumes !== undefined }) as DockerDetection,
    runtime: async () => runtime,
  };
  return { context, folder, docker: runtime.docker, abort, search: () => mayHaveOwnMounts(context, 'test') };
}

describe.each([{ hasOwnMounts: true }, 'damaged', 'missing'] as const)('local nodes with the record %j', (record) => {
  it('have own mounts once they have an own folder', async () => {
    const { folder, search } = await createCluster(record);
    expect(await search()).toBe(false);
    await mkdir(join(folder, 'host-folders/srv'), { recursive: true });
    expect(await search()).toBe(true);
  });
});

it.each([
  [inDocker, ['rows'], true],
  [{ ...inDocker, phase: 'kept' as const }, ['rows'], true],
  [inDocker, [], false],
  [inDocker, undefined, true],
  ['damaged' as const, ['rows'], true],
  ['missing' as const, ['rows'], true],
  ['damaged' as const, [], false],
])('a cluster with the record %j and the own volumes %j may have own mounts: %s', async (record, volumes, expected) => {
  expect(await (await createCluster(record, volumes)).search()).toBe(expected);
});

it('leaves Docker alone for a cluster that shares its mounts', async () => {
  const { context, search } = await createCluster({ runtime: 'docker', worktreeOf: 'shop' });
  context.detectDocker = () => Promise.reject(new Error('Docker was queried'));
  expect(await search()).toBe(false);
});

it("ignores the volumes of another job's cluster", async () => {
  const { docker, search } = await createCluster('missing', ['rows']);
  docker.daemons.describeOtherOwner = async () => 'It is left alone.';
  expect(await search()).toBe(false);
});

it("assumes own mounts if the cluster's data is in another daemon", async () => {
  const address = 'unix:///nowhere/other.sock';
  const { docker, search } = await createCluster(
    { ...inDocker, dockerDaemon: { address, resolvedAddress: address } },
    [],
  );
  docker.daemons.probeOther = async () => ({ address, env: {}, switchCommand: '', content: undefined });
  expect(await search()).toBe(true);
});

it('assumes own mounts if Docker fails, and throws only after an interruption', async () => {
  const { docker, abort, search } = await createCluster(inDocker, []);
  docker.listOwnVolumes = () => Promise.reject(new Error('no response'));
  expect(await search()).toBe(true);
  abort.abort(new Error('interrupted'));
  await expect(search()).rejects.toThrow('interrupted');
});
