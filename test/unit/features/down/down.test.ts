// What `down` does with a running node, and when it has Marathon stop apps first.
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, it, vi } from 'vitest';
import { DevclusterError } from '#support/errors';
import { createClusterContext } from '../../../../src/cluster/context.ts';
import type { PlannedRecord } from '../../../../src/cluster/state/record.ts';
import { openJournal } from '../../../../src/cluster/state/snapshot-journal.ts';
import { type DownRequest, runDown } from '../../../../src/features/down/down.ts';
import { holdTime, untilTrue } from '../../../support/fake-time.ts';
import { useDockerRuntime } from '../../cli/recorded-cluster.ts';
import type { Responses } from '../../cli/stubbed-cluster.ts';
import { createAgentFolder, createClusterOnDisk, useUpstreamAgents } from '../../cluster/data/cluster-on-disk.ts';
import { fakeDockerRuntime } from '../../cluster/fakes.ts';

const [keeping, deleting] = ['remove test but its data', 'remove test'];

const toInterruption = (signal: string) =>
  new DevclusterError('interrupted', 'INTERRUPTED', `Interrupted by ${signal}`, { details: { signal } });

async function setUp(edit?: (record: PlannedRecord) => void, responses?: Responses) {
  const setup = await createClusterOnDisk(edit, responses);
  const { context, cluster } = setup;
  const { runtime } = cluster;
  runtime.units.set('node-1', 'running');
  holdTime();
  const withDocker = () => ({ ...runtime, docker: fakeDockerRuntime().docker });
  const clusters = {
    ...createClusterContext(context),
    runtime: async (kind: string) => (kind === 'docker' ? withDocker() : runtime),
  };
  const onTasksStop = vi.fn(async () => {});
  const readJournal = () => readFile(join(setup.folder.path, 'meta/journal'), 'utf8');
  Object.assign(runtime, { taskStopper: { readJournal, stopTasks: onTasksStop } });
  return {
    ...setup,
    runtime,
    onTasksStop,
    /** Runs `down`. @returns its last call of the runtime, which is the removal */
    async remove(data?: DownRequest['data']) {
      await clusters.records.write(cluster.record);
      await runDown(context, clusters, { name: 'test', data, isNamed: false, wait: false });
      return runtime.calls.at(-1);
    },
  };
}

// Tasks outlive a node host that has failed.
it.each(['running', 'paused', 'failed'] as const)(
  'keeps an empty volume that a task of a %s node may write to as it stops',
  async (state) => {
    const { folder, runtime, remove, onTasksStop } = await setUp();
    runtime.units.set('node-1', state);
    folder.addVolume('/redis', { isEmpty: true, isInUse: true });
    expect([await remove(), onTasksStop.mock.calls.length]).toEqual([keeping, 1]);
    expect(runtime.calls.join()).not.toContain('start');
  },
);

it('stops nothing in order for a cluster without data', async () => {
  const { folder, runtime, remove } = await setUp();
  folder.addVolume('/new', { isEmpty: true });
  await remove();
  expect(runtime.calls).toEqual([deleting]);
});

it("keeps the cluster of an upstream agent whose own work_dir can't be read", async () => {
  const { runtime, remove } = await setUp((record) => {
    useUpstreamAgents(record);
    record.plan.nodes[0]!.agentDir = '/var/lib/own';
  });
  runtime.openAgentFolder = () => Promise.reject(new Error('its work_dir lies elsewhere'));
  expect(await remove()).toBe(keeping);
});

it("keeps an empty volume if Docker has put its app's files outside of the cluster", async () => {
  const { folder, remove } = await setUp(({ allocation }) => Object.assign(allocation, { bindsMissVolumes: true }));
  folder.addVolume('/db', { isEmpty: true });
  expect(await remove()).toBe(keeping);
});

it('keeps what local nodes have left in the folder of a cluster in Docker', async () => {
  const { locateFolder, remove } = await setUp((record) => Object.assign(record, { runtime: 'docker' }));
  createAgentFolder(locateFolder('node-9')).addVolume('/db');
  expect(await remove()).toBe(keeping);
});

describe('a signal', () => {
  async function interruptWhileReading(signal: string) {
    const setup = await setUp();
    const { folder, runtime, interrupt } = setup;
    folder.addVolume('/db');
    const { openAgentFolder } = runtime;
    runtime.openAgentFolder = (...given) => {
      interrupt.abort(toInterruption(signal));
      return openAgentFolder(...given);
    };
    return setup;
  }

  it('removes nothing if it is Ctrl-C while the data is read', async () => {
    const { remove, runtime } = await interruptWhileReading('SIGINT');
    await expect(remove()).rejects.toThrow('Interrupted by SIGINT\nNothing was removed.');
    expect(runtime.calls).toEqual([]);
  });

  it.each(['SIGTERM', 'SIGHUP'])('ends the nodes and keeps the data if it is %s while that is read', async (signal) => {
    expect(await (await interruptWhileReading(signal)).remove()).toBe(keeping);
  });

  it("doesn't shorten the time of tasks that are stopping", async () => {
    const { folder, runtime, remove, onTasksStop, interrupt } = await setUp();
    folder.addVolume('/db', { isInUse: true });
    const ended = Promise.withResolvers<void>();
    onTasksStop.mockReturnValue(ended.promise);
    const removing = remove();
    await untilTrue(() => onTasksStop.mock.calls.length);
    interrupt.abort(toInterruption('SIGINT'));
    await vi.advanceTimersByTimeAsync(3_600_000);
    expect(runtime.calls.join()).not.toMatch(/kill|remove/);
    ended.resolve();
    expect(await removing).toBe(keeping);
  });
});

describe('Marathon', () => {
  /** Marathon fails to list its apps, so each attempt to stop them ends with a warning. */
  async function setUpFailingMarathon(edit?: (record: PlannedRecord) => void) {
    const setup = await setUp(edit, { '/v2/apps': () => undefined });
    setup.folder.addVolume('/db');
    return { ...setup, hasWarned: () => setup.warnings.join().includes('The apps stop with their nodes') };
  }

  it.each([undefined, 'keep'] as const)(
    "only causes a warning if it can't stop an upstream agent's apps (data: %s)",
    async (data) => {
      const { remove, hasWarned } = await setUpFailingMarathon(useUpstreamAgents);
      expect([await remove(data), hasWarned()]).toEqual([keeping, true]);
    },
  );

  it("doesn't stop the apps of embedded agents, which give every task its time", async () => {
    const { remove, hasWarned } = await setUpFailingMarathon();
    expect([await remove(), hasWarned()]).toEqual([keeping, false]);
  });

  it("doesn't stop apps whose data is deleted", async () => {
    const { remove, hasWarned } = await setUpFailingMarathon(useUpstreamAgents);
    expect([await remove('delete'), hasWarned()]).toEqual([deleting, false]);
  });

  it("doesn't stop apps during an unfinished restore, whose journal must stay", async () => {
    const { remove, hasWarned, paths } = await setUpFailingMarathon(useUpstreamAgents);
    const file = openJournal(paths, 'test');
    const journal = { command: 'restore' as const, apps: [{ id: '/db', instances: 1 }] };
    file.write(journal);
    expect([await remove(), hasWarned(), file.read()]).toEqual([keeping, false, journal]);
  });
});

/** In Docker, a running agent is asked first. The stubbed one responds with 404. */
function moveToDocker(record: PlannedRecord): void {
  useDockerRuntime(record);
  const node = record.plan.nodes[0]!;
  node.agentDir = node.agentDir.replace('/nodes/', '/docker-volumes/');
}

it("reads the disk of a node whose agent responds with 404, and doesn't take it for empty", async () => {
  const { folder, remove } = await setUp(moveToDocker);
  folder.addVolume('/db');
  expect(await remove()).toBe(keeping);
});

it('keeps the data of a node whose agent responds with 404, if its disk fails too', async () => {
  const { runtime, remove } = await setUp(moveToDocker);
  runtime.openAgentFolder = () => Promise.reject(new Error('no engine'));
  expect(await remove()).toBe(keeping);
});
