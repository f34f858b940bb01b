/** @module-tag extended */
// Starts a cluster in a fake runtime, for a project whose image a scripted `docker` builds.
import { existsSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { DevclusterError } from '#support/errors';
import { noProgress, type Progress } from '#support/logging/progress';
import type { ClusterContext } from '../../../../src/cluster/context.ts';
import { createRecordStore } from '../../../../src/cluster/state/record.ts';
import { loadConfig } from '../../../../src/config/load.ts';
import type { OperationContext } from '../../../../src/features/context.ts';
import { loadAndStart } from '../../../../src/features/project/load-and-start.ts';
import type { DockerDetection } from '../../../../src/runtime/docker/engine/detect.ts';
import type { ClusterPlan } from '../../../../src/topology/types.ts';
import { eventually } from '../../../support/eventually.ts';
import { fakeDockerRuntime, fakeProbe } from '../../cluster/fakes.ts';
import { createScriptedDocker } from '../builds/scripted-docker.ts';

const web = { id: '/web', container: { docker: { image: 'web' } } };
const detection = { available: true, version: '28.5', traits: { arch: 'amd64', cgroups: 'v2' } } as DockerDetection;

async function createProject({ app = {}, build = {}, settings = {} } = {}) {
  const config = { nodes: 1, network: { allowed: 'all' }, apps: ['web.json'], build: [{ app: '/web', ...build }] };
  const docker = await createScriptedDocker({
    Dockerfile: '',
    'web.json': { ...web, ...app },
    'devcluster.yml': JSON.stringify({ name: 'test', ...config, ...settings }),
  });
  const env = { XDG_CACHE_HOME: docker.engine, XDG_STATE_HOME: docker.engine };
  const [runtime, records, interrupt] = [fakeDockerRuntime(), createRecordStore(env), new AbortController()];
  /** How the steps of the builds have ended. */
  const buildEnds: string[] = [];
  const createStep = (title: string) => {
    const end = (how: string) => () => void (title.startsWith('image') && buildEnds.push(how));
    return { update() {}, done: end('done'), fail: end('failed'), dismiss: end('stopped') };
  };
  const progress: Progress = { ...noProgress, steps: (titles) => titles.map(createStep) };
  let plan: ClusterPlan | undefined;
  const createContext = (context: OperationContext): ClusterContext => ({
    ...context,
    records: {
      ...records,
      write(record) {
        plan = record.plan ?? plan;
        return records.write(record);
      },
    },
    runtime: async () => runtime,
    detectDocker: async () => detection,
    probe: fakeProbe(() => plan!),
  });
  const start = async () => {
    const loaded = await loadConfig({ cwd: docker.folder, env: {}, flags: {} });
    const context = { cwd: docker.folder, env, progress, signal: interrupt.signal };
    return loadAndStart(context, { loaded, keepFailed: false, wait: false }, createContext);
  };
  /** Makes the build wait, and calls `then` when a node starts during the build. */
  const holdBuild = (then: () => void) => {
    docker.set('held');
    runtime.onStart = async () => {
      await eventually(() => expect(docker.readArguments()).toContain('--tag'));
      then();
    };
  };
  const releaseBuild = () => rmSync(join(docker.engine, 'held'), { force: true });
  return { ...docker, runtime, records, interrupt, buildEnds, start, holdBuild, releaseBuild };
}

it("builds the images while a new cluster's nodes start", async () => {
  const { start, holdBuild, releaseBuild, buildEnds } = await createProject();
  holdBuild(releaseBuild);
  expect((await start()).started.outcome).toBe('created');
  expect(buildEnds).toEqual(['done']);
});

it('keeps the new cluster if a build fails, since another command may have stored data in it', async () => {
  const { start, set, holdBuild, releaseBuild, records } = await createProject();
  set('offline');
  holdBuild(releaseBuild);
  await expect((await start()).project).rejects.toMatchObject({ code: 'IMAGE_BUILD_FAILED' });
  expect(await records.names()).toEqual(['test']);
});

it('stops the builds if a node fails', async () => {
  const { start, holdBuild, buildEnds, records } = await createProject();
  holdBuild(() => {
    throw new DevclusterError('missing', 'DISK_FULL', 'The disk is full');
  });
  await expect(start()).rejects.toMatchObject({ code: 'DISK_FULL' });
  expect([buildEnds, await records.names()]).toEqual([['stopped'], []]);
});

it('stops the builds and removes the new cluster on Ctrl-C', async () => {
  const { start, holdBuild, interrupt, buildEnds, runtime, records } = await createProject();
  holdBuild(() => interrupt.abort(new DevclusterError('interrupted', 'INTERRUPTED', 'Interrupted')));
  await expect(start()).rejects.toMatchObject({ kind: 'interrupted' });
  expect([buildEnds, runtime.calls.at(-1), await records.names()]).toEqual([['stopped'], 'remove test', []]);
});

it.each([
  ['an invalid template', { app: { cmd: '{{unknown}}' } }, /unknown/],
  ['an unknown catalog entry', { settings: { catalog: ['nonesuch'] } }, /nonesuch/],
  ['a failed command of `before`', { build: { before: 'exit 3' } }, /exit 3/],
])('starts and builds nothing after %s', async (_, parts, message) => {
  const { start, runtime, engine } = await createProject(parts);
  await expect(start()).rejects.toThrow(message);
  expect([runtime.calls, existsSync(join(engine, 'arguments'))]).toEqual([[], false]);
});

it("doesn't touch an existing cluster if a build fails", async () => {
  const { start, set, runtime, folder } = await createProject();
  await start();
  writeFileSync(join(folder, 'Dockerfile'), 'FROM other');
  set('offline');
  runtime.calls.length = 0;
  await expect(start()).rejects.toMatchObject({ code: 'IMAGE_BUILD_FAILED' });
  expect(runtime.calls).toEqual([]);
});
