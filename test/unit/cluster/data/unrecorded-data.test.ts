import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { noProgress } from '#support/logging/progress';
import { type ClusterContext, createClusterContext } from '../../../../src/cluster/context.ts';
import { mayHaveUnrecordedData } from '../../../../src/cluster/data/unrecorded-data.ts';
import type { DockerDetection } from '../../../../src/runtime/docker/engine/detect.ts';
import { openLocalFolder } from '../../../../src/runtime/process/agent-folder.ts';
import { createProject } from '../../cli/recorded-cluster.ts';
import { fakeDockerRuntime } from '../fakes.ts';

const rows = { 'volumes/roles/db/db#data#1/rows': 'x' };

async function createCluster(runtime: 'process' | 'docker', files: Record<string, string>) {
  const { env } = await createProject();
  const abort = new AbortController();
  const base = createClusterContext({ env, progress: noProgress, signal: abort.signal });
  const dataDir = runtime === 'process' ? base.records.paths.cluster('test').node('node-1').dataDir : env.HOME;
  const agentDir = join(dataDir, 'mesos-agent');
  for (const [path, content] of Object.entries(files)) {
    mkdirSync(dirname(join(agentDir, path)), { recursive: true });
    writeFileSync(join(agentDir, path), content);
  }
  const dockerRuntime = fakeDockerRuntime({
    readAgentVolumes: async (_cluster, read, signal) => [await read('node-1', openLocalFolder(agentDir, signal))],
  });
  const { docker } = dockerRuntime;
  const context: ClusterContext = {
    ...base,
    detectDocker: async () => ({ available: runtime === 'docker' }) as DockerDetection,
    runtime: async () => dockerRuntime,
  };
  return { docker, abort, search: () => mayHaveUnrecordedData(context, 'test') };
}

describe.each(['process', 'docker'] as const)('a cluster without a record in the runtime %s', (runtime) => {
  it.each([
    ['has no data without files', {}, false],
    ['has no data in a sandbox', { 'slaves/1/stdout': 'x' }, false],
    ['has data in a volume', rows, true],
    ['has data in the trash', { 'trash/1/entry.json': '{}', 'trash/1/data/rows': 'x' }, true],
    ["may have data if its volumes can't be listed", { 'volumes/roles': 'no folder' }, true],
  ])('%s', async (_title, files, hasData) => {
    expect(await (await createCluster(runtime, files)).search()).toBe(hasData);
  });
});

it("finds an upstream agent's clone of a removed volume", async () => {
  const { search } = await createCluster('docker', { 'clones/1/clone.json': '{}', 'clones/1/data/rows': 'x' });
  expect(await search()).toBe(true);
});

it("ignores the data of another job's cluster", async () => {
  const { docker, search } = await createCluster('docker', rows);
  Object.assign(docker, { daemons: { describeOtherOwner: async () => 'It is left alone.' } });
  expect(await search()).toBe(false);
});

it('assumes data if Docker fails, and throws only after an interruption', async () => {
  const { docker, abort, search } = await createCluster('docker', {});
  docker.readAgentVolumes = () => Promise.reject(new Error('no response'));
  expect(await search()).toBe(true);
  abort.abort(new Error('interrupted'));
  await expect(search()).rejects.toThrow('interrupted');
});
