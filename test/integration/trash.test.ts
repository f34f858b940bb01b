import { execFileSync } from 'node:child_process';
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { mkdir, readdir, readFile, stat, writeFile } from 'node:fs/promises';
import type { ClientRequest } from 'node:http';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { selectEntriesToEvict } from '#protocols/devcluster/trash-eviction';
import { noProgress } from '#support/logging/progress';
import { createClusterContext } from '../../src/cluster/context.ts';
import { putEntry, readTrashes } from '../../src/cluster/data/trash.ts';
import type { PlannedRecord } from '../../src/cluster/state/record.ts';
import { createClusterDestination } from '../../src/features/targets/destination.ts';
import { restoreRemoval } from '../../src/features/trash/restore.ts';
import { deadlineSeconds } from '../support/deadline.ts';
import { skipped } from '../support/skipped.ts';
import { createContainerCheck, sleepAfter } from './health-checks.ts';
import { follow, postgres, testLostData } from './lost-data.ts';
import { createWorkspace, type Workspace } from './workspace.ts';

let workspace: Workspace;

const write = (name: string, value: object) => writeFile(join(workspace.folder, name), JSON.stringify(value));

describe.skipIf(skipped(postgres !== undefined, 'restoring a PostgreSQL', "Debian's postgresql is missing"))(
  'PostgreSQL',
  () => {
    beforeAll(async () => {
      workspace = await createWorkspace();
    });
    afterAll(() => workspace.close());

    testLostData({
      workspace: () => workspace,
      prepare: `[ "$(id -u)" != 0 ] || as='unshare --user --map-user=65534 --map-group=65534'`,
      container: (volume) => ({ type: 'MESOS', volumes: [volume] }),
    });
  },
);

describe('other data', { tags: ['release'] }, () => {
  const config = { samples: false, nodes: [{ control: true }, { control: false }] };
  // Each test has its own cluster, since these tests fill and empty its trash, kill its nodes, or remove it.
  beforeEach(async () => {
    workspace = await createWorkspace();
    await write('devcluster.yml', config);
    await workspace.run('up', '--json').json();
  });
  afterEach(() => workspace.close());

  /** Writes a word of its own into both of its volumes, unless they have one. */
  const pod = (node: string) => ({
    id: '/pods/pair',
    role: 'pods',
    scaling: { kind: 'fixed', instances: 2 },
    scheduling: { placement: { constraints: [{ fieldName: 'node', operator: 'IS', value: node }] } },
    volumes: ['a', 'b'].map((name) => ({ name, persistent: { size: 5 } })),
    containers: [
      {
        name: 'main',
        resources: { cpus: 0.1, mem: 16 },
        exec: { command: { shell: 'for v in a b; do [ -f $v/word ] || echo $$ > $v/word; done; exec sleep 100000' } },
        healthCheck: createContainerCheck('test -s a/word && test -s b/word'),
        volumeMounts: ['a', 'b'].map((name) => ({ name, mountPath: name })),
      },
    ],
  });

  async function deployPod(node: string): Promise<void> {
    await write('pod.json', pod(node));
    await workspace.run('deploy', 'pod.json', '--json').json();
  }

  async function open(signal: AbortSignal) {
    const context = { env: workspace.environment, cwd: workspace.folder, progress: noProgress, signal };
    const clusters = createClusterContext(context);
    const record = (await clusters.records.read(workspace.cluster)) as PlannedRecord;
    const cluster = { record, plan: record.plan, runtime: await clusters.runtime('process') };
    return { context, destination: createClusterDestination(context, cluster) };
  }

  /** For each instance of the pod, the words in its volumes. */
  async function wordsOn(node: number, role = 'pods'): Promise<string[]> {
    const { marathon, cluster } = (await open(new AbortController().signal)).destination;
    const folder = join(cluster.plan.nodes[node]!.allocation.dataDir, 'mesos-agent/volumes/roles', role);
    const read = ({ persistenceId }: { persistenceId: string }) =>
      readFile(join(folder, persistenceId, 'word'), 'utf8');
    const { instances } = (await marathon.pods())[0]!;
    const words = await Promise.all(instances.map(({ localVolumes }) => Promise.all(localVolumes.map(read))));
    return words.map((pair) => pair.join()).sort();
  }

  /** Restores the pod, and is interrupted when its nth change of anything has been answered. */
  async function restoreUntil(changes: number): Promise<boolean> {
    const kill = new AbortController();
    let left = changes;
    const count = (message: unknown) => {
      if ((message as { request: ClientRequest }).request.method !== 'GET' && --left === 0) kill.abort();
    };
    const { context, destination } = await open(kill.signal);
    subscribe('http.client.response.finish', count);
    const app = '/pods/pair';
    try {
      await restoreRemoval(
        context,
        destination,
        { app, id: undefined, target: app },
        { timeoutSeconds: Number(deadlineSeconds) },
      );
      return true;
    } catch (error) {
      if (kill.signal.aborted) return false;
      throw error;
    } finally {
      unsubscribe('http.client.response.finish', count);
    }
  }

  test('a restore of several instances and volumes to another node survives an interrupt after every change', async () => {
    await deployPod('node-1');
    const words = await wordsOn(0);
    await workspace.run('remove', '/pods/pair', '--json').json();
    await deployPod('node-2');
    expect((await workspace.run('trash', 'empty', '')).code).toBe(2);
    const [volumeCount, presentWords] = [words.flatMap((pair) => pair.split(',')).length, await wordsOn(1)];
    let changes = 1;
    for (; !(await restoreUntil(changes)); changes++) expect([presentWords, words]).toContainEqual(await wordsOn(1));
    // Each entry is at least protected and moved, so fewer changes would mean that the interrupts have missed steps.
    expect(changes).toBeGreaterThan(2 * volumeCount);
    expect(await wordsOn(1)).toEqual(words);
    expect(await workspace.run('trash', 'list', '/pods', '--json').json()).toMatchObject({
      removals: [{ reason: 'replaced', nodes: ['node-2'], state: 'complete' }],
    });
  });

  test('data on a node that is down stays in the trash, also through `down --keep-data`, until it is restored', async () => {
    await deployPod('node-2');
    const words = await wordsOn(1);
    await workspace.run('remove', '/pods', '--json').json();
    await workspace.run('trash', '--json').json();
    await workspace.run('node', 'kill', 'node-2', '--json').json();
    const refused = await workspace.run('trash', 'restore', '/pods/pair');
    expect([refused.code, refused.stderr]).toEqual([3, expect.stringContaining('needs node-2')]);
    await write('devcluster.yml', { ...config, components: { console: false } });
    await follow(workspace, await workspace.run('up'), /^down --keep-data/);
    await follow(workspace, refused, /^up$/);
    await workspace.run('trash', 'restore', '/pods/pair', '--json').json();
    expect(await wordsOn(1)).toEqual(words);
  });

  test('the hint after a failed change of a catalog entry brings it back with its data', async () => {
    await mkdir(join(workspace.folder, 'notes'));
    const volumes = [{ containerPath: 'data', mode: 'RW', persistent: { size: 5 } }];
    const entry = { id: 'notes', role: 'catalog', mem: 16, backoffSeconds: 0, container: { type: 'MESOS', volumes } };
    await write('notes/marathon.json', { ...entry, ...sleepAfter('echo row >> data/rows') });
    await workspace.run('catalog', 'add', './notes', '--json').json();
    await write('notes/marathon.json', { ...entry, cmd: 'exit 1' });
    const failed = await workspace.run('catalog', 'add', './notes');
    expect(failed.stderr).not.toContain('remove');
    await follow(workspace, failed, /^rollback/);
    expect((await workspace.spawn('exec', '/catalog/notes', '--', 'cat', 'data/rows')).stdout).toBe('row\nrow\n');
  });

  test('an app that runs from its folder is restored with the label of the files that are there now', async () => {
    const git = (...args: string[]) =>
      execFileSync('git', ['-c', 'user.name=t', '-c', 'user.email=t@t', ...args], {
        cwd: join(workspace.folder, 'site'),
      });
    const commit = async (version: number) => {
      await write('site/version.json', { version });
      git('add', '.');
      git('commit', '-qm', 'next');
    };
    await mkdir(join(workspace.folder, 'site'));
    const container = { type: 'MESOS', volumes: [{ containerPath: 'data', mode: 'RW', persistent: { size: 5 } }] };
    const task = sleepAfter('ls {{folder}} > data/files');
    await write('site/marathon.json', { id: '/site/app', role: 'site', mem: 16, ...task, container });
    git('init', '-q');
    await commit(1);
    await workspace.run('deploy', 'site/marathon.json', '--json').json();
    await workspace.run('remove', '/site/app', '--json').json();
    await commit(2);
    expect((await workspace.run('trash', 'restore', '/site/app')).stderr).toContain("not at that version's");
    const { labels } = await (await open(new AbortController().signal)).destination.marathon.app('/site/app');
    expect(Object.values(labels ?? {}).join()).toContain(git('rev-parse', 'HEAD').toString().slice(0, 7));
  });

  const keeper = (id: string, cmd: string, more: object = {}, containerPath = 'data') => {
    const container = { type: 'MESOS', volumes: [{ containerPath, mode: 'RW', persistent: { size: 5 } }] };
    return write('keeper.json', {
      id,
      role: 'keep',
      cpus: 0.1,
      mem: 16,
      ...sleepAfter(cmd),
      container,
      ...more,
    });
  };
  const readMarathon = async () => (await open(new AbortController().signal)).destination.marathon;

  test('an app with an empty volume is restored on its node, and `rollback` skips the steps of that', async () => {
    await keeper('/keep/empty', 'true');
    await workspace.run('deploy', 'keeper.json', '--json').json();
    const marathon = await readMarathon();
    const hostOf = async () => (await marathon.app('/keep/empty')).tasks?.[0]?.host;
    const host = await hostOf();
    await workspace.run('update', '/keep/empty', '--set', 'env.V=2', '--json').json();
    const restored = await follow(workspace, await workspace.run('remove', '/keep/empty'), /^trash restore/);
    expect([await hostOf(), restored.stderr]).toEqual([host, expect.not.stringContaining('has moved')]);
    await workspace.run('rollback', '/keep/empty');
    expect((await marathon.app('/keep/empty')).instances).toBe(1);
  });

  test("a renamed app gets its data by the notice's command, also in a volume with another name", async () => {
    const deployAs = async (id: string, containerPath: string) => {
      const container = { type: 'MESOS', volumes: [{ containerPath, mode: 'RW', persistent: { size: 5 } }] };
      const app = { id, role: 'keep', mem: 16, ...sleepAfter(`echo ${id} >> ${containerPath}/rows`), container };
      await write('group.json', { id: '/keep', enforceRole: true, apps: [app] });
      return workspace.run('deploy', 'group.json');
    };
    const readRows = async () => (await workspace.spawn('exec', '/keep/new', '--', 'cat', 'db/rows')).stdout;
    const restoreAsNew = () => workspace.run('trash', 'restore', '/keep/old', '--as', '/keep/new');
    await deployAs('old', 'data');
    await workspace.run('remove', '/keep/old', '--json').json();
    await deployAs('old', 'data');
    expect((await restoreAsNew()).stderr).toContain('/keep/old is still deployed');
    const { stderr } = await deployAs('new', 'db');
    expect(stderr).toMatch(/remove \/keep\/old.*trash restore \/keep\/old --as NEW_ID/);
    await workspace.run('remove', '/keep/old', '--json').json();
    await expect.poll(async () => (await restoreAsNew()).code).toBe(0);
    expect(await readRows()).toBe('old\nnew\n');
    // The trash still has the first removal of the old app, which a repetition must not take.
    expect((await restoreAsNew()).stderr).toContain('/keep/new has been restored since');
    const { removals } = await workspace
      .run('trash', 'list', '/keep/new', '--json')
      .json<{ removals: { id: string }[] }>();
    await workspace.run('trash', 'restore', '/keep/new', '--id', removals[0]!.id, '--json').json();
    expect(await readRows()).toBe('new\nnew\n');
  });

  test("`--as` creates a pod that isn't deployed, with the role of its new group", async () => {
    await deployPod('node-1');
    const words = await wordsOn(0);
    await workspace.run('remove', '/pods', '--json').json();
    const restored = await workspace.run('trash', 'restore', '/pods/pair', '--as', 'other/twins', '--json').json();
    expect(restored).toMatchObject({ app: '/other/twins', volumes: 4, instances: 2 });
    expect(await wordsOn(0, 'other')).toEqual(words);
  });

  test('a restore to another node says so, and keeps holes and exact times', async () => {
    const on = (node: string) => ({ constraints: [['node', 'IS', node]] });
    const inspect = async (index: number) => {
      const { cluster, marathon } = (await open(new AbortController().signal)).destination;
      const volume = (await marathon.app('/keep/sparse')).tasks?.[0]?.localVolumes?.[0]?.persistenceId ?? '';
      const roles = join(cluster.plan.nodes[index]!.allocation.dataDir, 'mesos-agent/volumes/roles');
      const { size, blocks, mtimeMs } = await stat(join(roles, 'keep', volume, 'sparse'));
      return { size, isSparse: blocks < 1000, mtimeMs };
    };
    await keeper('/keep/sparse', 'dd if=/dev/null of=data/sparse bs=1048576 seek=20', on('node-1'));
    await workspace.run('deploy', 'keeper.json', '--json').json();
    const before = await inspect(0);
    await workspace.run('remove', '/keep/sparse', '--json').json();
    await keeper('/keep/sparse', 'true', on('node-2'));
    await workspace.run('deploy', 'keeper.json', '--json').json();
    const { stderr } = await workspace.run('trash', 'restore', '/keep/sparse');
    // Only GNU tar is told to keep fractions of seconds.
    expect(await inspect(1)).toMatchObject(process.platform === 'linux' ? before : { size: before.size });
    expect(stderr).toContain('has moved to node-2, so its address changes');
  });

  test('the hint for a volume that an app no longer has protects the data from eviction, and brings it back', async () => {
    await keeper('/keep/renamed', 'echo row >> data/rows');
    await workspace.run('deploy', 'keeper.json', '--json').json();
    await workspace.run('remove', '/keep/renamed', '--json').json();
    await keeper('/keep/renamed', 'echo row >> db/rows', {}, 'db');
    await workspace.run('deploy', 'keeper.json', '--json').json();
    const refused = await workspace.run('trash', 'restore', '/keep/renamed');
    const { signal } = new AbortController();
    const trashes = await readTrashes((await open(signal)).destination.cluster, signal);
    const wanted = trashes.flatMap(({ entries }) => entries).filter(({ volume }) => volume.startsWith('keep_renamed'));
    expect(wanted).toHaveLength(1);
    expect(selectEntriesToEvict(wanted, { maxAgeMs: 0, maxBytes: 0 }, Date.now() + 3_600_000)).toEqual([]);
    await follow(workspace, refused, /^remove/);
    await follow(workspace, refused, /^trash restore/);
    expect((await workspace.spawn('exec', '/keep/renamed', '--', 'cat', 'data/rows')).stdout).toBe('row\nrow\n');
  });

  test('a restore needs consent to push other data out of the trash', async () => {
    await write('devcluster.yml', { ...config, budgets: { trash: 1 } });
    await workspace.run('up', '--json').json();
    await keeper('/keep/large', 'head -c 2000000 /dev/urandom > data/large; echo row > data/rows');
    await workspace.run('deploy', 'keeper.json', '--json').json();
    await workspace.run('snapshot', 'save', 'seed', '--json').json();
    await workspace.run('snapshot', 'restore', 'seed', '--json').json();
    // The trash spares all of the last minute's data, so the replaced data is made older.
    const { signal } = new AbortController();
    for (const trash of await readTrashes((await open(signal)).destination.cluster, signal))
      for (const entry of trash.entries) {
        const time = entry.removedAt - 600_000;
        await putEntry(trash, { ...entry, removedAt: time, trashedAt: time }, signal);
      }
    const refused = await workspace.run('snapshot', 'restore', 'seed');
    expect([refused.code, refused.stderr]).toEqual([2, expect.stringMatching(/evicts .*\/keep\/large.*--yes/s)]);
    expect(await workspace.run('trash', 'list', '--json').json()).toMatchObject({ removals: [{ app: '/keep/large' }] });
    expect((await workspace.run('snapshot', 'restore', 'seed', '--yes')).code).toBe(0);
  });

  test('`trash empty` deletes it all, also on a node that is down', async () => {
    await keeper('/keep/deleted', 'echo row > data/rows', { constraints: [['node', 'IS', 'node-1']] });
    await workspace.run('deploy', 'keeper.json', '--json').json();
    await workspace.run('remove', '/keep/deleted', '--json').json();
    await deployPod('node-2');
    await workspace.run('remove', '/pods', '--json').json();
    await workspace.run('trash', '--json').json();
    await workspace.run('node', 'kill', 'node-2', '--json').json();
    expect((await workspace.run('trash', 'restore', '/unknown')).stderr).toContain('not all nodes could be asked');
    expect((await workspace.run('trash', 'empty')).stdout).toMatch(/^Deleted from the trash: .*\/pods\/pair/);
    const { nodes } = (await open(new AbortController().signal)).destination.cluster.plan;
    for (const { allocation } of nodes)
      expect(await readdir(join(allocation.dataDir, 'mesos-agent/trash'))).toEqual([]);
    expect((await workspace.run('down', '--delete-data')).stdout).toContain('Its data is deleted.');
  });
});
