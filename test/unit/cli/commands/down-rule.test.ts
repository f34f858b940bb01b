// `down` saves a snapshot first. If it can't save everything, it keeps the data and fails. --yes skips the snapshot.
import { existsSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, describe, expect, it } from 'vitest';
import { exitCodes } from '#support/errors';
import { createAgentFolder, stubFreeSpace, writeFile } from '../../cluster/data/cluster-on-disk.ts';
import { type Caller, locateRecord, type Setup, setUp } from './down-setup.ts';

beforeEach(() => stubFreeSpace(100));

const forms: [line: string, caller: Caller][] = [
  ['down', 'a terminal'],
  ['down', 'tee'],
  ['down', 'a script'],
  ['down', 'CI'],
  ['down -c test', 'CI'],
  ['down --all', 'a script'],
  ['down --quiet', 'a terminal'],
  ['down --json', 'CI'],
];

const failures: [string, (setup: Setup) => void][] = [
  ['no snapshot can be written', ({ store }) => writeFile(store.folder, '')],
  ['the disk is full', () => stubFreeSpace(0)],
  ['the record is lost', ({ paths }) => rmSync(locateRecord(paths))],
  ['the record is damaged', ({ paths }) => writeFile(locateRecord(paths), '{')],
  ['the trash is unreadable', ({ folder }) => writeFile(join(folder.path, 'trash'), '')],
  ['the secrets are unreadable', ({ paths }) => writeFile(paths.cluster('test').secretsDir, '')],
  ['a node has left with data', ({ locateFolder }) => createAgentFolder(locateFolder('node-9')).addVolume('/far')],
];

describe.each(forms)('`%s` in %s', (line, caller) => {
  it('saves a snapshot, names it, and removes the cluster', async () => {
    const { folder, run, store, listSaved } = await setUp();
    folder.addVolume('/db');
    const { code, stdout } = await run(line, caller);
    expect([code, listSaved(), existsSync(folder.path)]).toEqual([0, ['/db'], false]);
    expect(stdout).toContain(store.listNames()[0]);
    expect(stdout).not.toContain('deleted');
  });

  it('leaves no trace of a cluster without data', async () => {
    const { folder, run, paths } = await setUp();
    folder.addVolume('/new', { isEmpty: true });
    const { code, stdout, stderr } = await run(line, caller);
    expect([code, existsSync(paths.root)]).toEqual([0, false]);
    expect(stdout + stderr).not.toMatch(/snapshot/i);
  });

  it.each(failures)('keeps the data and fails if %s', async (_what, prepare) => {
    const setup = await setUp();
    const volume = setup.folder.addVolume('/db');
    prepare(setup);
    const { code, stdout, stderr } = await setup.run(line, caller);
    expect([code, existsSync(volume)]).toEqual([exitCodes.missing, true]);
    const [, advice = ''] = /devcluster (down[ \w-]* --yes)/.exec(stdout + stderr) ?? [];
    expect([(await setup.run(advice)).code, existsSync(volume)]).toEqual([0, false]);
  });

  it('saves nothing with --yes', async () => {
    const { folder, run, paths } = await setUp();
    folder.addVolume('/db');
    expect([(await run(`${line} --yes`, caller)).code, existsSync(paths.root)]).toEqual([0, false]);
  });

  it('keeps the data and saves nothing with --keep-data', async () => {
    const { folder, run, listSaved } = await setUp();
    const volume = folder.addVolume('/db');
    expect([(await run(`${line} --keep-data`, caller)).code, listSaved(), existsSync(volume)]).toEqual([0, [], true]);
  });

  it.each(['', ' --yes'])("refuses a newer version's record%s", async (option) => {
    const { folder, run, paths } = await setUp();
    const volume = folder.addVolume('/db');
    writeFile(locateRecord(paths), '{"format":2}');
    const { code, stdout, stderr } = await run(`${line}${option}`, caller);
    expect([code, existsSync(volume), readFileSync(locateRecord(paths), 'utf8')]).toEqual([1, true, '{"format":2}']);
    expect(stdout + stderr).toContain('a newer devcluster');
  });
});
