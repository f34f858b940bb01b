// `down` removes what `up` can make again. Only --delete-data removes the rest.
import { existsSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { exitCodes } from '#support/errors';
import { createAgentFolder, writeFile } from '../../cluster/data/cluster-on-disk.ts';
import { addSecret, type Caller, locateRecord, type Setup, setUp } from './down-setup.ts';

const forms: [line: string, caller: Caller][] = [
  ['down', 'a terminal'],
  ['down', 'a script'],
  ['down -c test', 'CI'],
  ['down --all', 'a script'],
  ['down --json', 'CI'],
];

describe.each(forms)('`%s` in %s', (line, caller) => {
  it('keeps a cluster with data in place, and saves no snapshot', async () => {
    const { folder, run, store, readPhase } = await setUp();
    const volume = folder.addVolume('/db');
    const { code } = await run(line, caller);
    expect([code, existsSync(volume), await readPhase(), store.listNames()]).toEqual([0, true, 'kept', []]);
  });

  it.each(['', ' --yes'])('leaves no trace of a cluster without data%s', async (option) => {
    const { folder, run, paths } = await setUp();
    folder.addVolume('/new', { isEmpty: true });
    const { code, stdout } = await run(`${line}${option}`, caller);
    expect([code, existsSync(paths.root)]).toEqual([0, false]);
    expect(stdout).not.toMatch(/kept/i);
  });

  it('keeps a cluster without data with --keep-data', async () => {
    const { run, readPhase } = await setUp();
    expect([(await run(`${line} --keep-data`, caller)).code, await readPhase()]).toEqual([0, 'kept']);
  });

  it('deletes the volumes, the trash and the secrets with --delete-data', async () => {
    const setup = await setUp();
    setup.folder.addVolume('/db');
    setup.folder.addRemoval('/old');
    addSecret(setup, 'KEY');
    expect([(await setup.run(`${line} --delete-data`, caller)).code, existsSync(setup.paths.root)]).toEqual([0, false]);
  });

  it('keeps the data with --yes, and then fails', async () => {
    const { folder, run, readPhase } = await setUp();
    const volume = folder.addVolume('/db');
    const { code } = await run(`${line} --yes`, caller);
    expect([code, existsSync(volume), await readPhase()]).toEqual([exitCodes.conflict, true, 'kept']);
  });

  it.each(['', ' --delete-data'])("refuses a newer version's record%s", async (option) => {
    const { folder, run, paths } = await setUp();
    const volume = folder.addVolume('/db');
    writeFile(locateRecord(paths), '{"format":2}');
    const { code, stdout, stderr } = await run(`${line}${option}`, caller);
    expect([code, existsSync(volume), readFileSync(locateRecord(paths), 'utf8')]).toEqual([1, true, '{"format":2}']);
    expect(stdout + stderr).toContain('a newer devcluster');
  });
});

const addVolume = ({ folder }: Setup) => folder.addVolume('/db');
const addRemoval = ({ folder }: Setup) => folder.addRemoval('/old');
const addKey = (setup: Setup) => addSecret(setup, 'KEY');

it.each<[string, ((setup: Setup) => unknown)[]]>([
  ['its volumes', [addVolume]],
  ['its trash', [addRemoval]],
  ['the secret KEY', [addKey]],
  ['its volumes, its trash, the secret KEY', [addVolume, addRemoval, addKey]],
])('keeps a cluster for %s, and says so in one line', async (names, additions) => {
  const setup = await setUp();
  for (const add of additions) add(setup);
  const { code, stdout } = await setup.run('down');
  const line = `The cluster 'test' is removed. Kept for the next \`up\`: ${names}.\n`;
  expect([code, stdout, await setup.readPhase()]).toEqual([0, line, 'kept']);
});

it.each<[string, (setup: Setup) => void]>([
  ['the trash is unreadable', ({ folder }) => writeFile(join(folder.path, 'trash'), '')],
  ['the volumes are unreadable', ({ folder }) => writeFile(join(folder.path, 'volumes'), '')],
  ['the secrets are unreadable', ({ paths }) => writeFile(paths.cluster('test').secretsDir, '')],
  ['a node has left with data', ({ locateFolder }) => createAgentFolder(locateFolder('node-9')).addVolume('/far')],
])('keeps a cluster until --delete-data if %s', async (_what, prepare) => {
  const setup = await setUp();
  prepare(setup);
  const { code, stdout } = await setup.run('down');
  expect([code, stdout, await setup.readPhase()]).toEqual([0, expect.stringContaining('Kept for the next'), 'kept']);
  expect([(await setup.run('down --delete-data')).code, existsSync(setup.paths.root)]).toEqual([0, false]);
});

describe.each<[string, (file: string) => void]>([
  ['lost', (file) => rmSync(file)],
  ['damaged', (file) => writeFile(file, '{')],
])('if the record is %s', (_state, spoil) => {
  it.each([
    ['a volume', addVolume],
    ['the trash', addRemoval],
    ['a secret', addKey],
  ])('keeps %s until --delete-data', async (_what, add) => {
    const setup = await setUp();
    add(setup);
    spoil(locateRecord(setup.paths));
    const { folder } = setup.paths.cluster('test');
    const { code, stdout } = await setup.run('down');
    expect([code, stdout, existsSync(folder)]).toEqual([0, expect.stringContaining('Kept for the next'), true]);
    expect([(await setup.run('down --delete-data')).code, existsSync(setup.paths.root)]).toEqual([0, false]);
  });

  it('removes a cluster without data', async () => {
    const { folder, run, paths } = await setUp();
    folder.addVolume('/db', { isEmpty: true });
    spoil(locateRecord(paths));
    expect([(await run('down')).code, existsSync(paths.root)]).toEqual([0, false]);
  });
});

it('rejects --keep-data together with --delete-data, and changes nothing', async () => {
  const { run, readPhase } = await setUp();
  const { code, stderr } = await run('down --keep-data --delete-data');
  expect([code, await readPhase()]).toEqual([exitCodes.usage, 'stopped']);
  expect(stderr).toContain("--keep-data and --delete-data can't be used together");
});

describe('--yes', () => {
  it.each([
    { line: 'down', choice: '--delete-data', isKept: false },
    { line: 'down', choice: '--keep-data', isKept: true },
    { line: 'down --all', choice: '--delete-data', isKept: false },
    { line: 'down --all', choice: '--keep-data', isKept: true },
  ])('advises `$line $choice`, which succeeds even beside --yes', async ({ line, choice, isKept }) => {
    const { folder, run } = await setUp();
    const volume = folder.addVolume('/db');
    const { stdout, stderr } = await run(`${line} --yes`);
    expect(stdout).toContain('Kept for the next `up`: its volumes.');
    expect(stderr).toContain(`devcluster ${line} ${choice} `);
    expect([(await run(`${line} ${choice} --yes`)).code, existsSync(volume)]).toEqual([0, isKept]);
  });

  it('fails for data that an earlier `down` has kept', async () => {
    const { folder, run } = await setUp();
    folder.addVolume('/db');
    await run('down');
    expect((await run('down --yes')).code).toBe(exitCodes.conflict);
  });

  it.each([
    ['down', { name: 'test', removed: true, dataKept: true }],
    ['down --all', { removed: ['test'] }],
  ])('has the result of `%s --json` beside the error', async (line, result) => {
    const { folder, run } = await setUp();
    folder.addVolume('/db');
    const error = expect.objectContaining({ code: 'DATA_KEPT' });
    expect(JSON.parse((await run(`${line} --json --yes`)).stdout)).toEqual({ ...result, error });
  });
});
