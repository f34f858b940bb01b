// What each form of `down` saves, says and waits for.
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, describe, expect, it, vi } from 'vitest';
import { decideDown } from '../../../../src/cli/cluster/down-decision.ts';
import type { PlannedRecord } from '../../../../src/cluster/state/record.ts';
import { openExpiringStore, openSnapshotStore } from '../../../../src/features/snapshots/store.ts';
import { holdTime } from '../../../support/fake-time.ts';
import { createClusterOnDisk, listSavedRows, stubFreeSpace, writeFile } from '../../cluster/data/cluster-on-disk.ts';
import { createProject } from '../recorded-cluster.ts';
import { enterForeground, runCautiously, runCommand, setTerminal } from '../stubbed-cluster.ts';

/** With `tee`, only stderr is a terminal. */
type Caller = 'a terminal' | 'tee' | 'a script' | 'CI' | 'a terminal in CI';

beforeEach(() => stubFreeSpace(100));

async function setUp(fields: Partial<PlannedRecord> = {}) {
  const setup = await createClusterOnDisk((record) => Object.assign(record, { phase: 'stopped' }, fields));
  const { cwd, env } = setup.project;
  holdTime();
  const run = (line: string, caller: Caller = 'a script') => {
    if (caller === 'a script' || caller === 'CI') setTerminal(process.stderr, false);
    else enterForeground();
    return runCommand({ cwd, env: { ...env, ...(caller.endsWith('CI') && { CI: 'true' }) } }, line.split(' '), {
      isTerminal: caller.startsWith('a terminal'),
      onOutput: ({ stderr }) =>
        /skips this wait(, and saves no snapshot)?\.\n$/.test(stderr) &&
        setImmediate(() => vi.advanceTimersByTime(5000)),
    });
  };
  const stores = { lasting: openSnapshotStore(env, 'test'), expiring: openExpiringStore(env, 'test') };
  const findSaved = () =>
    Object.entries(stores).flatMap(([kind, store]) => (listSavedRows(store).length > 0 ? kind : []));
  return { ...setup, run, stores, findSaved };
}

const countWaits = (stderr: string) => stderr.split('press Ctrl-C').length - 1;
const deleted = /^(The cluster 'test' is removed|Removed test)\. Its data is deleted\.\n$/;

describe.each<[line: string, caller: Caller, saves: string[], waits: number]>([
  ['down', 'a terminal', ['lasting'], 1],
  ['down', 'a terminal in CI', ['lasting'], 1],
  ['down', 'tee', ['expiring'], 1],
  ['down -c test', 'a terminal', ['expiring'], 1],
  ['down --all', 'a terminal', ['expiring'], 1],
  ['down --quiet', 'a terminal', ['expiring'], 0],
  ['down', 'a script', ['expiring'], 0],
  ['down -c test', 'a script', ['expiring'], 0],
  ['down --all', 'a script', ['expiring'], 0],
  ['down --yes', 'a terminal', [], 0],
  ['down --all --yes', 'a script', [], 0],
  ['down', 'CI', [], 0],
  ['down -c test', 'a terminal in CI', [], 1],
])('`%s` in %s', (line, caller, saves, waits) => {
  it(`saves ${saves[0] ?? 'no'} snapshots`, async () => {
    const { folder, run, findSaved } = await setUp();
    folder.addVolume('/db');
    const { code, stdout, stderr } = await run(line, caller);
    expect([code, findSaved(), countWaits(stderr), existsSync(folder.path)]).toEqual([0, saves, waits, false]);
    expect(stdout).toMatch(saves[0] === 'lasting' ? /snapshot restore down-/ : deleted);
    expect(stderr.includes('snapshot restore undo-')).toBe(saves[0] === 'expiring' && !line.includes('--quiet'));
    if (waits > 0) expect(stderr).toContain(saves.length > 0 ? 'can be undone' : "can't be undone");
  });

  it('leaves no trace without volumes', async () => {
    const { run, paths } = await setUp();
    const { stdout, stderr } = await run(line, caller);
    expect([stdout, existsSync(paths.root)]).toEqual([expect.stringMatching(deleted), false]);
    expect(stderr).not.toMatch(/snapshot|Ctrl-C/);
  });

  it('deletes the data even if no snapshot can be written', async () => {
    const { folder, run, stores } = await setUp();
    folder.addVolume('/db');
    for (const store of Object.values(stores)) writeFile(store.folder, 'no folder');
    const { code, stdout, stderr } = await run(line, caller);
    expect([code, stdout, existsSync(folder.path)]).toEqual([0, expect.stringMatching(deleted), false]);
    expect(countWaits(stderr)).toBe(saves[0] === 'lasting' ? 2 : waits);
    expect(/No snapshot.*Can't write/.test(stderr)).toBe(saves.length > 0);
  });
});

it.each<[string, string, string[]]>([
  ['a temporary cluster', 'down', []],
  ['a temporary cluster', 'down --all', []],
  ['a cluster of two checkouts', 'down --yes', ['lasting']],
  ['a cluster of two checkouts', 'down -c test', ['expiring']],
  ['a cluster of two checkouts', 'down --keep-data', []],
])('for %s, `%s` saves %j', async (kind, line, saves) => {
  const other = await createProject();
  const { folder, run, findSaved } = await setUp(
    kind.includes('temporary') ? { owner: { pid: process.pid } as never } : { configFolders: [other.cwd] },
  );
  folder.addVolume('/db');
  expect([(await run(line)).code, findSaved()]).toEqual([0, saves]);
});

it.each([
  ['down --json', (name: string) => ({ name: 'test', removed: true, undoSnapshot: name })],
  ['down --all --json', (name: string) => ({ removed: ['test'], undoSnapshot: { test: name } })],
])('`%s` names the snapshot, and has no countdown', async (line, toResult) => {
  const { folder, run, stores } = await setUp();
  folder.addVolume('/db');
  const { stdout, stderr } = await run(line, 'a terminal');
  const [name] = stores.expiring.listNames();
  expect([JSON.parse(stdout), countWaits(stderr)]).toEqual([toResult(name!), 0]);
  expect(stderr).toContain(`snapshot restore ${name}${line.includes('--all') ? ' -c test' : ''}\n`);
  expect(stderr).toContain('kept for up to 7 days, or until the cluster has 3 newer ones.\n');
});

it('lists an expiring snapshot only in a terminal or with --all, and removes it by its name', async () => {
  const { folder, run, paths } = await setUp();
  folder.addVolume('/db');
  const { undoSnapshot } = JSON.parse((await run('down --json')).stdout);
  const isListed = async (line: string, caller?: Caller) => (await run(line, caller)).stdout.includes(undoSnapshot);
  expect([await isListed('snapshot list'), await isListed('snapshot list --json', 'a terminal')]).toEqual([
    false,
    false,
  ]);
  expect([await isListed('snapshot list', 'a terminal'), await isListed('snapshot list --all --json')]).toEqual([
    true,
    true,
  ]);
  expect([(await run(`snapshot remove ${undoSnapshot}`)).code, existsSync(paths.root)]).toEqual([0, false]);
});

it('leads to an expiring snapshot from a mistyped name, and from another cluster', async () => {
  const { folder, run, stores } = await setUp();
  folder.addVolume('/db');
  const { undoSnapshot: name } = JSON.parse((await run('down --json')).stdout);
  for (const [line, hint] of [
    [`restore ${name.slice(0, -1)} -c test`, `Did you mean '${name}'?`],
    [`restore ${name} -c other`, `snapshot restore --file ${stores.expiring.pathOf(name)}`],
    [`remove ${name} -c other`, `snapshot remove ${name} -c test`],
    ['restore undo-1 -c other', 'snapshot list --all'],
    ['restore undo-1.tar -c other', 'write --file undo-1.tar'],
  ])
    expect(await run(`snapshot ${line}`)).toMatchObject({ code: 5, stderr: expect.stringContaining(hint!) });
});

it("names the project's folder in the way back, if it is called elsewhere", async () => {
  const { folder, project } = await setUp();
  folder.addVolume('/db');
  const { stderr } = await runCommand({ ...project, cwd: project.env.HOME }, ['down', '-c', 'test', '--json']);
  expect(stderr).toContain(`To bring it back:\n  cd ${project.cwd}\n`);
});

it('sets no limit for `down` in a terminal, even if empty volumes have needed no countdown', () => {
  const form = { target: 'own', keepsData: false, isWatched: true, showsResult: true } as const;
  expect(decideDown(form, []).purpose).toEqual({ kind: 'expiringUndo' });
  expect(decideDown({ ...form, target: 'named' }, []).purpose).toMatchObject({ budget: { remainingMs: 10_000 } });
});

type Setup = Awaited<ReturnType<typeof setUp>>;

it.each<[string, (setup: Setup) => void, RegExp]>([
  [
    'too little space',
    () => stubFreeSpace(1),
    /can't be undone\. Less than 2 GB.*\n.*\n.* start -c test\n.* snapshot save -c test/,
  ],
  [
    'an unreadable trash',
    ({ folder }) => writeFile(join(folder.path, 'trash'), ''),
    /can't cover the unreadable part of the trash on node-1/,
  ],
  [
    'a secret',
    ({ paths }) => writeFile(join(paths.cluster('test').secretsDir, 'KEY'), 'value'),
    /the secret KEY\nDeleting secrets can't be undone/,
  ],
  ['unreadable secrets', ({ paths }) => writeFile(paths.cluster('test').secretsDir, ''), /any secrets that it has/],
  [
    'a damaged record',
    ({ paths }) => writeFile(join(paths.cluster('test').folder, 'cluster.json'), '{'),
    /can't be listed.*\n.*can't be undone/,
  ],
])('names the loss from %s while Ctrl-C still keeps the data', async (_what, prepare, text) => {
  const setup = await setUp();
  const volume = setup.folder.addVolume('/db');
  prepare(setup);
  enterForeground();
  expect((await runCautiously(setup.project, 'down', '-c', 'test')).stderr).toMatch(text);
  expect([existsSync(volume), setup.findSaved()]).toEqual([true, []]);
});
