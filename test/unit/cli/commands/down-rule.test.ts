// What each form of `down` saves, keeps and waits for, with a save that succeeds and with those that fail.
import { existsSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, describe, expect, it } from 'vitest';
import { createAgentFolder, stubFreeSpace, writeFile } from '../../cluster/data/cluster-on-disk.ts';
import { type Caller, countWaits, locateRecord, type Setup, setUp } from './down-setup.ts';

beforeEach(() => stubFreeSpace(100));

type Form = [line: string, caller: Caller, saves: 'lasting' | 'expiring' | 'no', waits: number, onFailure: string];

const forms: Form[] = [
  ['down', 'a terminal', 'lasting', 1, 'keeps'],
  ['down -c test', 'a terminal', 'expiring', 1, 'keeps'],
  ['down --all', 'a terminal', 'expiring', 1, 'keeps'],
  ['down --quiet', 'a terminal', 'expiring', 0, 'keeps'],
  ['down --json', 'a terminal', 'expiring', 0, 'deletes'],
  ['down', 'tee', 'expiring', 1, 'deletes'],
  ['down', 'the background', 'expiring', 0, 'deletes'],
  ['down', 'a script', 'expiring', 0, 'deletes'],
  ['down -c test', 'a script', 'expiring', 0, 'deletes'],
  ['down --all', 'a script', 'expiring', 0, 'deletes'],
  ['down --quiet', 'a script', 'expiring', 0, 'deletes'],
  ['down --yes', 'a terminal', 'no', 0, 'deletes'],
  ['down --all --yes', 'a script', 'no', 0, 'deletes'],
  ['down', 'CI', 'no', 0, 'deletes'],
  ['down --all', 'CI', 'no', 0, 'deletes'],
  ['down', 'a terminal in CI', 'lasting', 1, 'keeps'],
  ['down -c test', 'a terminal in CI', 'no', 1, 'deletes'],
  ['down --all', 'a terminal in CI', 'no', 1, 'deletes'],
  ['down --quiet', 'a terminal in CI', 'no', 0, 'deletes'],
];

const failures: [string, (setup: Setup) => void][] = [
  ['no snapshot can be written', ({ stores }) => Object.values(stores).map(({ folder }) => writeFile(folder, ''))],
  ['the disk is full', () => stubFreeSpace(0)],
  ['the record is lost', ({ paths }) => rmSync(locateRecord(paths))],
  ['the record is damaged', ({ paths }) => writeFile(locateRecord(paths), '{')],
  ['the trash is unreadable', ({ folder }) => writeFile(join(folder.path, 'trash'), '')],
];

const deleted = /^(The cluster 'test' is removed|Removed test)\. Its data is deleted\.\n$|^{.*"removed": ?true/s;

describe.each(forms)('`%s` in %s', (line, caller, saves, waits, onFailure) => {
  const savedKinds = saves === 'no' ? [] : [saves];

  it(`saves ${saves} snapshots`, async () => {
    const { folder, run, findSaved } = await setUp();
    folder.addVolume('/db');
    const { code, stdout, stderr } = await run(line, caller);
    expect([code, findSaved(), countWaits(stderr), existsSync(folder.path)]).toEqual([0, savedKinds, waits, false]);
    expect(stdout.includes('snapshot restore down-')).toBe(saves === 'lasting');
    expect(stderr.includes('snapshot restore undo-')).toBe(saves === 'expiring' && !line.includes('--quiet'));
    if (waits > 0) expect(stderr).toContain(saves === 'no' ? "can't be undone" : 'can be undone');
  });

  it("doesn't contradict itself", async () => {
    const { folder, run } = await setUp();
    folder.addVolume('/db');
    const { stdout, stderr, screen } = await run(line, caller);
    const isBrief = saves !== 'no' && /^a terminal|background/.test(caller) && !line.includes('--json');
    expect(stdout).toMatch(isBrief ? /^(The cluster 'test' is removed|Removed test)\.\n/ : deleted);
    expect(screen).not.toMatch(/data is deleted\..*is saved/s);
    if (stderr.includes('To restore it')) expect(stderr).toContain("A copy of the data of 'test' is saved");
  });

  it('leaves no trace without volumes', async () => {
    const { run, paths } = await setUp();
    const { stdout, stderr } = await run(line, caller);
    expect([stdout, existsSync(paths.root)]).toEqual([expect.stringMatching(deleted), false]);
    expect(stderr).not.toMatch(/snapshot|Ctrl-C/);
  });

  it.each(failures)(`${onFailure} the data if %s`, async (_what, prepare) => {
    const setup = await setUp();
    const volume = setup.folder.addVolume('/db');
    prepare(setup);
    const { code, stdout, stderr } = await setup.run(line, caller);
    expect([code, existsSync(volume)]).toEqual([0, onFailure === 'keeps']);
    expect(
      /No snapshot (of 'test' )?(can|could) be saved(\.|, so its data is kept)|without a copy|'test' lacks/.test(
        stderr,
      ),
    ).toBe(saves !== 'no');
    if (onFailure === 'deletes') return expect(stdout).not.toContain('kept');
    const [, advice = ''] = /is kept for the next `up`\.\n`devcluster (down.* --yes)` deletes it/.exec(stdout) ?? [];
    expect([(await setup.run(advice)).code, existsSync(volume)]).toEqual([0, false]);
  });

  it('names and deletes a volume that no snapshot can hold', async () => {
    const { folder, locateFolder, run, findSaved } = await setUp();
    folder.addVolume('/db');
    const volume = createAgentFolder(locateFolder('node-9')).addVolume('/far');
    const { code, stderr } = await run(line, caller);
    expect([code, findSaved(), existsSync(volume)]).toEqual([0, savedKinds, false]);
    expect(stderr.includes("the volume 'data' of /far on node-9")).toBe(saves !== 'no');
  });

  it('keeps the data and saves nothing with --keep-data', async () => {
    const { folder, run, findSaved } = await setUp();
    const volume = folder.addVolume('/db');
    const { code, stderr } = await run(`${line} --keep-data`, caller);
    expect([code, findSaved(), countWaits(stderr), existsSync(volume)]).toEqual([0, [], 0, true]);
  });
});
