import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { noProgress } from '#support/logging/progress';
import { removeClustersOfKilledRuns } from '../../../src/cluster/cleanup/killed-runs.ts';
import { findOrphanedClusters, removeOrphanedCluster } from '../../../src/cluster/cleanup/orphaned-clusters.ts';
import { pruneTemporaryClusters } from '../../../src/cluster/cleanup/temporary-clusters.ts';
import { type ClusterContext, createClusterContext } from '../../../src/cluster/context.ts';
import { down } from '../../../src/cluster/down.ts';
import { createProcessOwner } from '../../../src/cluster/state/owner.ts';
import { labels } from '../../../src/components/docker-names.ts';
import { parseJobLabel, storeJob } from '../../../src/runtime/docker/ci-jobs/job.ts';
import { removeClustersOfKilledJobs } from '../../../src/runtime/docker/ci-jobs/killed-jobs.ts';
import { openEngine } from '../../../src/runtime/docker/engine/engine.ts';
import { openLocalFolder } from '../../../src/runtime/process/agent-folder.ts';
import { createProject, recordCluster, useDockerRuntime } from '../cli/recorded-cluster.ts';
import { runCommand } from '../cli/stubbed-cluster.ts';
import { addJobContainer, countClusterParts, startJobCluster, startSharedDaemon } from './shared-daemon.ts';

const allParts = 4;
const endedOwner = { ...createProcessOwner(), startTime: '' };

/** The job `a` has started the cluster 'test'. Its container is gone, unless the test adds it. */
async function setUp({ isTemporary = false, hasData = true } = {}) {
  const project = await createProject();
  const daemon = await startSharedDaemon(project);
  startJobCluster(daemon, project, 'a', isTemporary);
  const agentDir = join(project.env.HOME, 'agent');
  if (hasData) {
    mkdirSync(join(agentDir, 'volumes/roles/db/data'), { recursive: true });
    writeFileSync(join(agentDir, 'volumes/roles/db/data/rows'), 'x');
  }
  const notes: string[] = [];
  const progress = { ...noProgress, note: (text: string) => notes.push(text) };
  const base = createClusterContext({ env: project.env, progress, signal: new AbortController().signal });
  const context: ClusterContext = {
    ...base,
    async runtime(kind) {
      const runtime = await base.runtime(kind);
      if (runtime.docker)
        runtime.docker.readAgentVolumes = async (_cluster, read, signal) => [
          await read('node-1', openLocalFolder(agentDir, signal)),
        ];
      return runtime;
    },
  };
  const recordTemporaryCluster = () =>
    recordCluster(project, 'http://127.0.0.1:0', (record) => {
      useDockerRuntime(record);
      record.owner = endedOwner;
    });
  return { project, daemon, context, notes, recordTemporaryCluster };
}

async function prune(context: ClusterContext): Promise<void> {
  for (const orphan of await findOrphanedClusters(context)) await removeOrphanedCluster(context, orphan);
}

describe("prune beside another container's cluster", () => {
  it.each([
    ['is only stopped', true],
    ['is gone, as after a rebuild', false],
  ])('leaves it alone if that container %s, and says how to delete it', async (_title, isStopped) => {
    const { daemon, context, notes } = await setUp();
    if (isStopped) addJobContainer(daemon, 'a');
    await prune(context);
    expect(countClusterParts(daemon)).toBe(allParts);
    expect(notes).toEqual([expect.stringMatching(/up -c test.*down -c test --delete-data/s)]);
  });

  it("removes a stopped container's cluster that is temporary", async () => {
    const { daemon, context } = await setUp({ isTemporary: true });
    addJobContainer(daemon, 'a');
    await prune(context);
    expect(countClusterParts(daemon)).toBe(0);
  });

  it("leaves a running container's cluster alone, even a temporary one without data", async () => {
    const { daemon, context, notes } = await setUp({ isTemporary: true, hasData: false });
    addJobContainer(daemon, 'a', { isRunning: true });
    expect(await findOrphanedClusters(context)).toEqual([]);
    expect(notes).toEqual([expect.stringMatching(/^'test' is left alone: .*still runs/)]);
  });

  it("names a disconnected remote job's cluster on stderr, with a remedy", async () => {
    const { project, daemon } = await setUp();
    const { Labels } = daemon.parts.find((part) => part.Labels[labels.ciJob])!;
    Labels[labels.ciJob] = JSON.stringify({ ...JSON.parse(Labels[labels.ciJob]!), isInEngine: false });
    const { stdout, stderr } = await runCommand(project, ['prune', '--yes']);
    expect([stdout, stderr]).toEqual(['There was nothing to remove.\n', expect.stringContaining('down -c test')]);
    expect(countClusterParts(daemon)).toBe(allParts);
  });

  it("doesn't take a running job with another state folder for this cluster's owner", async () => {
    const { project, daemon } = await setUp();
    const claim = daemon.parts.find(({ Labels }) => Labels[labels.ciJob])!;
    claim.Labels[labels.folder] = '/other/state/test';
    addJobContainer(daemon, 'a', { isRunning: true });
    await runCommand(project, ['down', '-c', 'test', '--delete-data']);
    expect(daemon.parts.filter(({ Labels }) => Labels[labels.cluster])).toEqual([claim]);
  });

  it('leaves a cluster that has replaced the listed one while the user was asked', async () => {
    const { project, daemon, context } = await setUp({ isTemporary: true });
    const [orphan] = await findOrphanedClusters(context);
    startJobCluster(daemon, project, 'b', true);
    expect(await removeOrphanedCluster(context, orphan!)).toBe(false);
    expect(countClusterParts(daemon)).toBe(allParts);
  });
});

describe.each([
  ['prune', prune],
  ['prune --test', (context: ClusterContext) => pruneTemporaryClusters(context)],
  ['the start of a run', (context: ClusterContext) => removeClustersOfKilledRuns(context, 'next')],
])('%s', (_title, cleanUp) => {
  it("removes an ended test's record, but not a stopped container's cluster of that name", async () => {
    const { daemon, context, recordTemporaryCluster } = await setUp();
    addJobContainer(daemon, 'a');
    await recordTemporaryCluster();
    await cleanUp(context);
    expect([await context.records.names(), countClusterParts(daemon)]).toEqual([[], allParts]);
  });
});

describe('down', () => {
  type Setup = Awaited<ReturnType<typeof setUp>>;
  const record = ({ project }: Setup) => recordCluster(project, 'http://127.0.0.1:0', useDockerRuntime);
  /** Replaces the claim, as if the cluster had been started outside a container. */
  const unclaim = ({ daemon }: Setup, ownerId?: string) => {
    const { Labels } = daemon.parts.at(-1)!;
    delete Labels[labels.ciJob];
    if (ownerId) Labels[labels.owner] = ownerId;
  };

  describe.each<[string, (setup: Setup) => unknown]>([
    ["a removed container's cluster", () => {}],
    ["a stopped container's cluster", ({ daemon }) => addJobContainer(daemon, 'a')],
    ['an unclaimed cluster without a record', unclaim],
    ['a cluster that another state folder has taken over', (setup) => record(setup).then(() => unclaim(setup, 'b'))],
  ])('%s', (_title, arrange) => {
    it.each(['--yes', '--keep-data', '-c test', '--all --yes'])('stays after down %s', async (options) => {
      const setup = await setUp();
      await arrange(setup);
      const { stderr } = await runCommand(setup.project, ['down', ...options.split(' ')]);
      expect(countClusterParts(setup.daemon)).toBe(allParts);
      if (!options.includes('--all')) expect(stderr).toContain('down -c test --delete-data');
    });

    it('is deleted by name', async () => {
      const setup = await setUp();
      await arrange(setup);
      await runCommand(setup.project, ['down', '-c', 'test', '--delete-data']);
      expect(countClusterParts(setup.daemon)).toBe(0);
    });
  });

  it('deletes a cluster of 0.14.0, which has no owner id, with its own record', async () => {
    const setup = await setUp();
    unclaim(setup);
    await record(setup);
    await runCommand(setup.project, ['down', '--delete-data']);
    expect(countClusterParts(setup.daemon)).toBe(0);
  });

  it("doesn't claim to have removed a cluster of 0.14.0 of which only the folder is left here", async () => {
    const setup = await setUp();
    unclaim(setup);
    mkdirSync(setup.context.records.paths.cluster('test').folder, { recursive: true });
    const { stdout } = await runCommand(setup.project, ['down', '--delete-data', '--json']);
    expect([JSON.parse(stdout).removed, countClusterParts(setup.daemon)]).toEqual([false, allParts]);
  });

  it("deletes a former container's cluster of 0.14.0 with its own state folder", async () => {
    const setup = await setUp();
    await record(setup);
    storeJob(setup.context.records.paths.cluster('test').folder, parseJobLabel(setup.daemon.parts.at(-1)!.Labels)!);
    await runCommand(setup.project, ['down', '--delete-data']);
    expect(countClusterParts(setup.daemon)).toBe(0);
  });

  it("leaves a running job's cluster, even by name", async () => {
    const { project, daemon } = await setUp();
    addJobContainer(daemon, 'a', { isRunning: true });
    await runCommand(project, ['down', '-c', 'test', '--delete-data']);
    expect(countClusterParts(daemon)).toBe(allParts);
  });
});

describe('prune --test', () => {
  it.each([
    ["removes a removed job's temporary cluster", { isTemporary: true, isRunning: false }, ['test']],
    ["leaves a removed job's lasting cluster", { isTemporary: false, isRunning: false }, []],
    ["leaves a running job's temporary cluster", { isTemporary: true, isRunning: true }, []],
  ])('%s', async (_title, { isTemporary, isRunning }, removed) => {
    const { project, daemon } = await setUp({ isTemporary });
    if (isRunning) addJobContainer(daemon, 'a', { isRunning });
    const { stdout } = await runCommand(project, ['prune', '--test', '--json']);
    expect(JSON.parse(stdout)).toMatchObject({ removed, failed: [] });
    expect(countClusterParts(daemon)).toBe(removed.length > 0 ? 0 : allParts);
  });

  it("leaves the data in Docker if the cluster's folder is empty", async () => {
    const { daemon, context } = await setUp();
    daemon.parts.pop();
    mkdirSync(context.records.paths.cluster('test').folder, { recursive: true });
    await pruneTemporaryClusters(context);
    expect(countClusterParts(daemon)).toBe(allParts - 1);
  });

  it.each([
    ['has replaced the judged one', { id: 'later' }],
    ['has lost its owner meanwhile', { owner: undefined }],
  ])('leaves a cluster that %s', async (_title, fields) => {
    const { context, recordTemporaryCluster } = await setUp();
    await recordTemporaryCluster();
    const { records } = context;
    const changeRecord = async () => records.write(Object.assign((await records.read('test'))!, fields));
    const { removed } = await pruneTemporaryClusters(context, () => changeRecord().then(() => true));
    expect([removed, await records.names()]).toEqual([[], ['test']]);
  });
});

describe.each([
  [
    "the removal of killed jobs' clusters",
    ({ project, context }: Awaited<ReturnType<typeof setUp>>) =>
      openEngine(project.env).with((docker) => removeClustersOfKilledJobs(docker, context.records.paths, noProgress)),
  ],
  ['prune', ({ context }: Awaited<ReturnType<typeof setUp>>) => prune(context)],
  ['down', ({ context }: Awaited<ReturnType<typeof setUp>>) => down(context, 'test', { keepData: false, wait: false })],
])('%s', (_title, cleanUp) => {
  it('removes the cluster of an ended job', async () => {
    const setup = await setUp({ isTemporary: true });
    await cleanUp(setup);
    expect(countClusterParts(setup.daemon)).toBe(0);
  });

  it.each([
    ['a job', 'b', 'GET /networks/devcluster-test'],
    ['a job', 'b', 'DELETE /containers/containers-of-a'],
    ['the restarted container', 'a', 'GET /networks/devcluster-test'],
  ])('spares the cluster that %s (%s) starts during %s', async (_who, job, slowRequest) => {
    const setup = await setUp({ isTemporary: true });
    const { project, daemon } = setup;
    daemon.onRequest = (request) => {
      if (request !== slowRequest) return;
      daemon.onRequest = () => {};
      addJobContainer(daemon, job, { isRunning: true });
      startJobCluster(daemon, project, job, true);
    };
    await cleanUp(setup);
    expect(countClusterParts(daemon)).toBe(allParts);
  });
});

describe('status without a record', () => {
  const notice = "Docker still has the cluster 'test'";
  const absent = { stdout: expect.stringContaining('There is no cluster'), stderr: '' };

  it('says that up takes the cluster back', async () => {
    const { code, stdout } = await runCommand((await setUp()).project, ['status']);
    expect([code, stdout]).toEqual([5, expect.stringMatching(new RegExp(`^${notice}.*devcluster up`, 's'))]);
  });

  it('says so on stderr with --json', async () => {
    const { stdout, stderr } = await runCommand((await setUp()).project, ['status', '--json']);
    expect([JSON.parse(stdout).state, stderr]).toEqual(['absent', expect.stringContaining(notice)]);
  });

  it("doesn't offer a running job's cluster", async () => {
    const { project, daemon } = await setUp();
    addJobContainer(daemon, 'a', { isRunning: true });
    expect(await runCommand(project, ['status'])).toMatchObject(absent);
  });

  it('says nothing of Docker if that has no such cluster', async () => {
    expect(await runCommand((await setUp()).project, ['status', '-c', 'other'])).toMatchObject(absent);
  });
});
