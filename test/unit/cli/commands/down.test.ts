// What `down` says and does beside its rule, which down-rule.test.ts has.
import { existsSync, mkdirSync, readFileSync, renameSync, rmSync, statfsSync, utimesSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { exitCodes } from '#support/errors';
import { createClusterContext } from '../../../../src/cluster/context.ts';
import { withClusterLock } from '../../../../src/cluster/state/lock.ts';
import { createRecordStore } from '../../../../src/cluster/state/record.ts';
import { openHandover } from '../../../../src/features/down/handover.ts';
import { finishHandover } from '../../../../src/features/down/resume.ts';
import { createAgentFolder, stubFreeSpace, writeFile } from '../../cluster/data/cluster-on-disk.ts';
import { createProject } from '../recorded-cluster.ts';
import { runCommand } from '../stubbed-cluster.ts';
import { fillAndRemove, locateRecord, type Setup, setUp } from './down-setup.ts';

beforeEach(() => stubFreeSpace(100));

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
  it('says what it has done with each cluster, and fails for the one that it has to keep', async () => {
    const setup = await setUp();
    setup.folder.addVolume('/db');
    await addEmptyCluster(setup, 'empty');
    const volume = addUnrecordedCluster(setup, 'lost');
    const { code, stderr } = await setup.run('down --all');
    expect([code, existsSync(volume), setup.listSaved()]).toEqual([exitCodes.missing, true, ['/db']]);
    expect(stderr).toContain("The cluster 'empty' is removed. Its data is deleted.");
    expect(stderr).toMatch(/snapshot restore down-\S+ -c test\n/);
    expect(stderr).toMatch(/The data of 'lost' can't be saved.*Its record is missing.*down -c lost --delete-data/s);
  });

  it('names every failure', async () => {
    const setup = await setUp();
    addUnrecordedCluster(setup, 'the-next');
    const lock = { command: 'up', wait: false };
    const { code, stderr } = await withClusterLock(setup.paths, 'test', lock, () => setup.run('down --all'));
    expect([code, stderr]).toEqual([exitCodes.conflict, expect.stringContaining("'the-next' can't be saved")]);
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
  createAgentFolder(join(dataDir, 'mesos-agent')).addVolume('/current');
  const volume = createAgentFolder(join(folder, workDir)).addVolume('/db');
  expect((await run('down')).stderr).toContain('node-1 has left data in an earlier work_dir');
  expect(existsSync(volume)).toBe(true);
  rmSync(locateRecord(paths));
  await run('down');
  expect(existsSync(volume)).toBe(true);
});

it('states its rule in its help', async () => {
  const { stdout } = await runCommand(await createProject(), ['down', '--help']);
  expect(stdout.replace(/\s+/g, ' ')).toContain("If it can't save everything, it keeps the data and fails.");
});

it('removes a damaged record beside kept data, since that record would stop `up`', async () => {
  const { folder, run, paths } = await setUp();
  const volume = folder.addVolume('/db');
  writeFile(locateRecord(paths), '{');
  await run('down');
  expect([existsSync(volume), existsSync(locateRecord(paths))]).toEqual([true, false]);
});

it('removes a cluster without a record and without data', async () => {
  const { folder, run, paths } = await setUp();
  folder.addVolume('/db', { isEmpty: true });
  rmSync(locateRecord(paths));
  expect([(await run('down')).code, existsSync(paths.root)]).toEqual([0, false]);
});

it('saves the kept data of a failed save once the cause is gone', async () => {
  const { folder, run, store, listSaved, project } = await setUp();
  folder.addVolume('/db');
  writeFile(store.folder, '');
  await run('down');
  expect((await createRecordStore(project.env).read('test'))?.phase).toBe('kept');
  rmSync(store.folder);
  expect([(await run('down')).code, listSaved()]).toEqual([0, ['/db']]);
});

describe('after a signal', () => {
  const interruptAt = ({ project }: Setup, line: string, text: string, onInterrupt = vi.fn()) =>
    runCommand(project, line.split(' '), {
      onOutput: ({ stderr }, interrupt) => stderr.includes(text) && interrupt('SIGTERM'),
      onInterrupt,
    });

  it.each(['down', 'down --all'])('`%s` keeps the data that it was copying, and fails', async (line) => {
    const setup = await setUp();
    const volume = setup.folder.addVolume('/db');
    const { code, stdout, stderr } = await interruptAt(setup, line, 'copy the volumes');
    expect([code, stdout, existsSync(volume), setup.listSaved()]).toEqual([130, '', true, []]);
    expect(stderr).toContain('Its data is kept for the next `up`.');
  });

  it.each(['down', 'down --all'])('`%s` finishes its removal, and names the snapshot', async (line) => {
    const setup = await setUp();
    setup.folder.addVolume('/db');
    const onInterrupt = vi.fn();
    const { code, stderr } = await interruptAt(setup, line, 'Removing the cluster', onInterrupt);
    expect([code, existsSync(setup.folder.path), setup.listSaved()]).toEqual([130, false, ['/db']]);
    expect([stderr, onInterrupt.mock.calls]).toEqual([expect.stringContaining('snapshot restore down-'), [[true]]]);
  });

  it('`down --all` ends the remaining clusters, and keeps their data', async () => {
    const setup = await setUp();
    setup.folder.addVolume('/db');
    await addEmptyCluster(setup, 'temp', { owner: { pid: process.pid } });
    const volume = addUnrecordedCluster(setup, 'the-next');
    const { code } = await interruptAt(setup, 'down --all', "Removing the cluster 'temp'");
    const phase = (await createRecordStore(setup.project.env).read('test'))?.phase;
    expect([code, phase, existsSync(volume)]).toEqual([130, 'kept', true]);
  });
});

it.each<[string, string, string[]]>([
  ['a temporary cluster', 'down', []],
  ['a temporary cluster', 'down --all', []],
  ['a cluster of two checkouts', 'down --delete-data', ['/db']],
  ['a cluster of two checkouts', 'down -c test --delete-data', []],
  ['a cluster of two checkouts', 'down --keep-data', []],
])('for %s, `%s` saves %j', async (kind, line, saved) => {
  const other = await createProject();
  const { folder, run, listSaved } = await setUp(
    kind.includes('temporary') ? { owner: { pid: process.pid } as never } : { configFolders: [other.cwd] },
  );
  folder.addVolume('/db');
  expect([(await run(line)).code, listSaved()]).toEqual([0, saved]);
});

it.each([
  [
    'down --json',
    (name: string) => ({ name: 'test', removed: true, snapshot: name, trashSnapshots: [], undoSnapshot: name }),
  ],
  ['down --all --json', (name: string) => ({ removed: ['test'], undoSnapshot: { test: name } })],
])('`%s` names the snapshot', async (line, toResult) => {
  const { folder, run, store } = await setUp();
  folder.addVolume('/db');
  expect(JSON.parse((await run(line)).stdout)).toEqual(toResult(store.listNames()[0]!));
});

it('has the result beside the error in the JSON of a failed save', async () => {
  const { folder, run } = await setUp();
  folder.addVolume('/db');
  stubFreeSpace(0);
  const result = { name: 'test', removed: true, dataKept: true, error: { code: 'DATA_NOT_SAVED' } };
  expect(JSON.parse((await run('down --json')).stdout)).toMatchObject(result);
});

describe('the snapshots of `down`', () => {
  it('all stay, and `prune` is named once there are more than three', async () => {
    const setup = await setUp();
    const runs = [];
    for (let count = 0; count < 4; count++) runs.push(await fillAndRemove(setup));
    expect(setup.store.listNames()).toEqual(runs.map(({ name }) => name).sort());
    expect(runs.map(({ stderr }) => /4 snapshots .*devcluster prune/.test(stderr))).toEqual([
      false,
      false,
      false,
      true,
    ]);
  });

  it("don't replace one that another command has saved under the same name meanwhile", async () => {
    const { folder, run, store } = await setUp();
    const volume = folder.addVolume('/db');
    vi.useFakeTimers({ toFake: ['Date'] });
    onTestFinished(() => void vi.useRealTimers());
    const file = store.pathOf(store.chooseName('down-'));
    // The free space is checked after the name is chosen.
    vi.mocked(statfsSync).mockImplementation(() => {
      writeFile(file, 'other');
      return { bavail: 100, bsize: 2 ** 30 } as never;
    });
    const { code } = await run('down');
    expect([code, readFileSync(file, 'utf8'), existsSync(volume)]).toEqual([exitCodes.missing, 'other', true]);
  });

  it('include an old one named undo-…, which is listed, outlives `down` and `prune`, and can be removed', async () => {
    const setup = await setUp();
    const { run, paths, store } = setup;
    const file = join(paths.root, '.undo/test/undo-1.tar');
    mkdirSync(join(file, '..'), { recursive: true });
    renameSync(store.pathOf((await fillAndRemove(setup)).name), file);
    utimesSync(file, 0, 0);
    for (const line of ['down --delete-data', 'prune --yes']) await run(line);
    const { snapshots } = JSON.parse((await run('snapshot list --json')).stdout);
    expect(snapshots).toMatchObject([{ name: 'undo-1', automatic: true, file }]);
    expect([(await run('snapshot remove undo-1')).code, existsSync(file)]).toEqual([0, false]);
  });

  it("are found with -c, if -c has removed a worktree's cluster", async () => {
    const { folder, run } = await setUp({ worktreeOf: 'main' });
    folder.addVolume('/db');
    const { snapshot } = JSON.parse((await run('down -c test --json')).stdout);
    expect((await run('snapshot list -c test')).stdout).toContain(snapshot);
  });
});

describe('secrets', () => {
  async function setUpSecrets(fields: Parameters<typeof setUp>[0] = {}) {
    const setup = await setUp(fields);
    const { project, paths } = setup;
    writeFile(
      join(project.cwd, 'devcluster.yml'),
      'name: test\nsecrets:\n  FILED: { file: key }\n  UNSET: { env: NONE }',
    );
    writeFile(join(project.cwd, 'key'), 'value');
    for (const name of ['FILED', 'UNSET', 'db/key']) writeFile(join(paths.cluster('test').secretsDir, name), 'value');
    const listKept = async () => (await openHandover(project.env, 'test').secrets.list()).map(({ name }) => name);
    return { ...setup, listKept };
  }

  it('stay if no source has their value, even through a second `down`, and are no cluster', async () => {
    const { run, listKept } = await setUpSecrets();
    expect((await run('down')).stdout).toContain('gets the secrets UNSET, db/key again');
    for (const line of ['down', 'down --all', 'prune --yes']) await run(line);
    expect([await listKept(), JSON.parse((await run('list --json')).stdout)]).toEqual([['UNSET', 'db/key'], []]);
  });

  it.each(['down --delete-data', 'down --all --delete-data'])('go with a later `%s`', async (line) => {
    const { run, paths } = await setUpSecrets();
    await run('down');
    expect((await run(line)).stdout).toContain("The secrets that were kept for 'test' are deleted.");
    expect(existsSync(paths.root)).toBe(false);
  });

  it('stay despite --yes if another checkout uses the cluster', async () => {
    const { run, listKept } = await setUpSecrets({ configFolders: [(await createProject()).cwd] });
    for (const line of ['down --delete-data', 'down --delete-data']) await run(line);
    expect(await listKept()).toEqual(['UNSET', 'db/key']);
  });

  it("stay in a worktree's cluster although the main checkout's has the same values", async () => {
    const { run, listKept, paths } = await setUpSecrets({ worktreeOf: 'main' });
    writeFile(join(paths.cluster('main').secretsDir, 'db/key'), 'value');
    await run('down');
    expect(await listKept()).toContain('db/key');
  });

  it.each([false, true])('outlive an `up` that ends after a `down` (which was killed: %s)', async (isKilled) => {
    const { run, listKept, context, cluster } = await setUpSecrets();
    await run('down');
    if (isKilled) await createRecordStore(context.env).write({ ...cluster.record, isSavedForRemoval: true });
    await finishHandover(createClusterContext(context), cluster.record);
    expect(await listKept()).toContain('db/key');
  });

  it.each([['up'], ['down', '--delete-data']])("aren't reached by `%s` in another repository", async (...line) => {
    const { run, listKept, project } = await setUpSecrets();
    await run('down');
    const { cwd } = await createProject();
    writeFile(join(cwd, 'devcluster.yml'), 'name: blog\nruntime: docker');
    const { stdout } = await runCommand({ cwd, env: { ...project.env, DEVCLUSTER_NAME: 'test' } }, [...line, '--json']);
    expect([JSON.parse(stdout).error.code, await listKept()]).toEqual(['OTHER_PROJECT', ['UNSET', 'db/key']]);
  });

  it('of a temporary cluster go with it', async () => {
    const { run, paths } = await setUpSecrets({ owner: { pid: process.pid } as never });
    await run('down');
    expect(existsSync(paths.root)).toBe(false);
  });
});
