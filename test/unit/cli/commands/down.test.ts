// What `down` says and does beside its rule, which down-rule.test.ts has.
import { existsSync, mkdirSync, renameSync, rmSync, utimesSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it, vi } from 'vitest';
import { exitCodes } from '#support/errors';
import { createClusterContext } from '../../../../src/cluster/context.ts';
import { withClusterLock } from '../../../../src/cluster/state/lock.ts';
import { createRecordStore } from '../../../../src/cluster/state/record.ts';
import { openHandover } from '../../../../src/features/down/handover.ts';
import { finishHandover } from '../../../../src/features/down/resume.ts';
import { createAgentFolder, writeFile } from '../../cluster/data/cluster-on-disk.ts';
import { createProject } from '../recorded-cluster.ts';
import { runCommand } from '../stubbed-cluster.ts';
import { addSecret, addSnapshotOfDown, locateRecord, type Setup, setUp } from './down-setup.ts';

const temporary = { owner: { pid: process.pid } as never };

/** Adds a cluster that has a volume, but no record. @returns the volume's folder */
function addUnrecordedCluster({ folder, paths }: Setup, name: string): string {
  const path = folder.path.replace(paths.cluster('test').folder, paths.cluster(name).folder);
  return createAgentFolder(path).addVolume('/db');
}

function addEmptyCluster({ project, cluster }: Setup, name: string, fields: object = {}): Promise<void> {
  const plan = { ...cluster.plan, name, nodes: [] };
  return createRecordStore(project.env).write({ ...cluster.record, name, plan, ...fields });
}

describe('`down --all`', () => {
  async function setUpThreeClusters() {
    const setup = await setUp();
    setup.folder.addVolume('/db');
    await addEmptyCluster(setup, 'empty');
    addUnrecordedCluster(setup, 'lost');
    return setup;
  }

  it('says what it has done with each cluster', async () => {
    const { code, stdout } = await (await setUpThreeClusters()).run('down --all');
    expect([code, ...stdout.trim().split('\n')]).toEqual([
      0,
      "The cluster 'empty' is removed.",
      "The cluster 'lost' is removed. Kept for the next `up`: its data.",
      "The cluster 'test' is removed. Kept for the next `up`: its volumes.",
    ]);
  });

  it('names only the clusters with data in the error of --yes', async () => {
    const { stderr } = await (await setUpThreeClusters()).run('down --all --yes');
    expect(stderr).toContain("The data of 'lost', 'test' is kept");
  });

  it('goes on after a failure, and names every one', async () => {
    const setup = await setUp();
    writeFile(join(setup.paths.cluster('the-next').folder, 'cluster.json'), '{"format":2}');
    await addEmptyCluster(setup, 'third');
    const lock = { command: 'up', wait: false };
    const { code, stderr } = await withClusterLock(setup.paths, 'test', lock, () => setup.run('down --all'));
    expect([code, stderr]).toEqual([exitCodes.conflict, expect.stringMatching(/'the-next': .*a newer devcluster/)]);
    expect(stderr).toContain("The cluster 'third' is removed.");
  });
});

it.each([
  'data/earlier',
  'earlier',
  'data/agents/earlier',
  'agents/earlier',
  'data/mesos-agent/earlier',
  '.',
  'volumes',
  'data/volumes/agent',
  'data/slaves/earlier',
])('keeps the data that an agent has left in the work_dir %s', async (workDir) => {
  const { run, paths } = await setUp();
  const { folder, dataDir } = paths.cluster('test').node('node-1');
  createAgentFolder(join(dataDir, 'mesos-agent')).addVolume('/current', { isEmpty: true });
  const volume = createAgentFolder(join(folder, workDir)).addVolume('/db');
  await run('down');
  expect(existsSync(volume)).toBe(true);
  rmSync(locateRecord(paths));
  await run('down');
  expect(existsSync(volume)).toBe(true);
});

it('states its rule in its help', async () => {
  const { stdout } = await runCommand(await createProject(), ['down', '--help']);
  expect(stdout).toContain('Removes what `up` can make again.');
});

it('removes a damaged record beside kept data, since that record would stop `up`', async () => {
  const { folder, run, paths } = await setUp();
  const volume = folder.addVolume('/db');
  writeFile(locateRecord(paths), '{');
  await run('down');
  expect([existsSync(volume), existsSync(locateRecord(paths))]).toEqual([true, false]);
});

it.each(['down', 'down --all', 'down --yes'])('`%s` deletes the data of a temporary cluster', async (line) => {
  const setup = await setUp(temporary);
  setup.folder.addVolume('/db');
  addSecret(setup, 'KEY');
  expect([(await setup.run(line)).code, existsSync(setup.paths.root)]).toEqual([0, false]);
});

it.each([
  ['down', { name: 'test', removed: true, dataKept: true }],
  ['down --keep-data', { name: 'test', removed: true, dataKept: true }],
  ['down --delete-data', { name: 'test', removed: true }],
  ['down --all', { removed: ['test'] }],
])('`%s --json` prints %j for a cluster with data', async (line, result) => {
  const { folder, run } = await setUp();
  folder.addVolume('/db');
  expect(JSON.parse((await run(`${line} --json`)).stdout)).toEqual(result);
});

it('says that --delete-data has deleted the data', async () => {
  const { folder, run } = await setUp();
  folder.addVolume('/db');
  expect((await run('down --delete-data')).stdout).toBe("The cluster 'test' is removed. Its data is deleted.\n");
});

describe('a cluster that `down` has kept', () => {
  async function setUpKeptCluster() {
    const setup = await setUp();
    const volume = setup.folder.addVolume('/db');
    await setup.run('down');
    return { ...setup, volume };
  }

  it('is shown by `list`', async () => {
    expect((await (await setUpKeptCluster()).run('list')).stdout).toMatch(/^test .*absent, data kept/m);
  });

  it.each(['down', 'down --all', 'prune --yes'])('outlives `%s`', async (line) => {
    const { run, volume, readPhase } = await setUpKeptCluster();
    expect([(await run(line)).code, existsSync(volume), await readPhase()]).toEqual([0, true, 'kept']);
  });

  it.each([
    ['down', "The cluster 'test' was down already. Kept for the next `up`: its volumes.\n"],
    ['down --delete-data', "The kept data of 'test' is deleted.\n"],
  ])("isn't called removed again by `%s`", async (line, text) => {
    expect((await (await setUpKeptCluster()).run(line)).stdout).toBe(text);
  });
});

describe('after a signal', () => {
  const interruptAt = ({ project }: Setup, line: string, text: string, signal: string, onInterrupt = vi.fn()) =>
    runCommand(project, line.split(' '), {
      onOutput: ({ stderr }, interrupt) => stderr.includes(text) && interrupt(signal),
      onInterrupt,
    });

  it.each([
    ['down', 'SIGINT'],
    ['down', 'SIGTERM'],
    ['down --all', 'SIGTERM'],
  ])('`%s` finishes its removal despite %s, and says what it has kept', async (line, signal) => {
    const setup = await setUp();
    const volume = setup.folder.addVolume('/db');
    const onInterrupt = vi.fn();
    const { code, stderr } = await interruptAt(setup, line, 'Removing the cluster', signal, onInterrupt);
    expect([code, existsSync(volume), await setup.readPhase()]).toEqual([130, true, 'kept']);
    expect([stderr, onInterrupt.mock.calls]).toEqual([expect.stringContaining('`up`: its volumes.'), [[true]]]);
  });

  it('`down --all` ends the remaining clusters, and keeps their data', async () => {
    const setup = await setUp();
    setup.folder.addVolume('/db');
    await addEmptyCluster(setup, 'temp', temporary);
    const volume = addUnrecordedCluster(setup, 'the-next');
    const { code } = await interruptAt(setup, 'down --all', "Removing the cluster 'temp'", 'SIGTERM');
    expect([code, await setup.readPhase(), existsSync(volume)]).toEqual([130, 'kept', true]);
  });
});

describe("a cluster's secrets", () => {
  async function setUpSecrets(names: string[], fields: Parameters<typeof setUp>[0] = {}) {
    const setup = await setUp(fields);
    const { cwd } = setup.project;
    writeFile(join(cwd, 'devcluster.yml'), 'name: test\nsecrets:\n  FILED: { file: key }\n  UNSET: { env: NONE }');
    writeFile(join(cwd, 'key'), 'value');
    for (const name of names) addSecret(setup, name);
    return setup;
  }

  it('are data if no source has their value', async () => {
    const { run } = await setUpSecrets(['FILED', 'UNSET', 'db/key']);
    expect((await run('down')).stdout).toContain('Kept for the next `up`: the secrets UNSET, db/key.');
  });

  it("aren't data if their source has their value", async () => {
    const { run, paths } = await setUpSecrets(['FILED']);
    expect([(await run('down')).code, existsSync(paths.root)]).toEqual([0, false]);
  });

  it("are data in a worktree's cluster although the main checkout's has the same values", async () => {
    const { run, readPhase, paths } = await setUpSecrets(['db/key'], { worktreeOf: 'main' });
    writeFile(join(paths.cluster('main').secretsDir, 'db/key'), 'value');
    await run('down');
    expect(await readPhase()).toBe('kept');
  });
});

describe('secrets that wait for a cluster', () => {
  /** Leaves no cluster, and a handover as the `down` of 0.15.0 wrote it. */
  async function setUpHandover() {
    const setup = await setUp();
    const { project, paths } = setup;
    await setup.run('down');
    writeFile(join(project.cwd, 'devcluster.yml'), 'name: test');
    const folder = join(paths.handoversDir, 'test');
    const info = { projectFolder: project.cwd, configFolders: [project.cwd] };
    writeFile(join(folder, 'handover.json'), JSON.stringify(info));
    writeFile(join(folder, 'secrets/KEY'), 'value');
    const listWaiting = async () => (await openHandover(project.env, 'test').secrets.list()).map(({ name }) => name);
    return { ...setup, listWaiting };
  }

  it.each(['down', 'down --all'])('are kept and named by `%s`', async (line) => {
    const { run, listWaiting } = await setUpHandover();
    const text = "There was no cluster 'test'. Kept for the next `up`: the secret KEY.\n";
    expect([await run(line), await listWaiting()]).toMatchObject([{ code: 0, stdout: text }, ['KEY']]);
  });

  it.each(['down --yes', 'down --all --yes'])('make `%s` fail', async (line) => {
    const { run, listWaiting } = await setUpHandover();
    expect([(await run(line)).code, await listWaiting()]).toEqual([exitCodes.conflict, ['KEY']]);
  });

  it('outlive `prune`, and are listed as kept data', async () => {
    const { run, listWaiting } = await setUpHandover();
    await run('prune --yes');
    expect([await listWaiting(), JSON.parse((await run('list --json')).stdout)]).toMatchObject([
      ['KEY'],
      [{ name: 'test', state: 'absent', dataKept: true }],
    ]);
  });

  it.each(['down --delete-data', 'down --all --delete-data'])('go with `%s`', async (line) => {
    const { run, paths } = await setUpHandover();
    expect((await run(line)).stdout).toContain("The secrets that were kept for 'test' are deleted.");
    expect(existsSync(paths.root)).toBe(false);
  });

  it.each([false, true])('outlive an `up` that ends after a `down` (which was killed: %s)', async (isKilled) => {
    const { listWaiting, context, cluster } = await setUpHandover();
    if (isKilled) await createRecordStore(context.env).write({ ...cluster.record, isSavedForRemoval: true });
    await finishHandover(createClusterContext(context), cluster.record);
    expect(await listWaiting()).toEqual(['KEY']);
  });

  it.each([['up'], ['down', '--delete-data']])("aren't reached by `%s` in another repository", async (...line) => {
    const { listWaiting, project } = await setUpHandover();
    const { cwd } = await createProject();
    writeFile(join(cwd, 'devcluster.yml'), 'name: blog\nruntime: docker');
    const { stdout } = await runCommand({ cwd, env: { ...project.env, DEVCLUSTER_NAME: 'test' } }, [...line, '--json']);
    expect([JSON.parse(stdout).error.code, await listWaiting()]).toEqual(['OTHER_PROJECT', ['KEY']]);
  });
});

describe('what the `down` of an earlier release has left', () => {
  it('is removed if that `down` was killed while it deleted the data that it had saved', async () => {
    const setup = await setUp({ phase: 'kept', isSavedForRemoval: true });
    const volume = setup.folder.addVolume('/db');
    const name = await addSnapshotOfDown(setup);
    const { code } = await setup.run('down');
    expect([code, existsSync(volume), setup.store.listNames()]).toEqual([0, false, [name]]);
  });

  it('outlives --delete-data if it is a snapshot, and a note says so', async () => {
    const setup = await setUp();
    const name = await addSnapshotOfDown(setup);
    const { stderr } = await setup.run('down --delete-data');
    expect([stderr, setup.store.listNames()]).toEqual([expect.stringContaining('snapshot list -c test'), [name]]);
  });

  it('may be a snapshot named undo-…, which is listed, outlives `down` and `prune`, and can be removed', async () => {
    const setup = await setUp();
    const { run, paths, store } = setup;
    const file = join(paths.root, '.undo/test/undo-1.tar');
    mkdirSync(join(file, '..'), { recursive: true });
    renameSync(store.pathOf(await addSnapshotOfDown(setup)), file);
    utimesSync(file, 0, 0);
    for (const line of ['down --delete-data', 'prune --yes']) await run(line);
    const { snapshots } = JSON.parse((await run('snapshot list --json')).stdout);
    expect(snapshots).toMatchObject([{ name: 'undo-1', automatic: true, file }]);
    expect([(await run('snapshot remove undo-1')).code, existsSync(file)]).toEqual([0, false]);
  });
});
