import { mkdir, mkdtemp, readdir, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, relative } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { createReportFolder, indexReport, removeReports } from '../../../../src/features/reports/folders.ts';

let folder: string;
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'report-folders-'));
});
afterEach(() => rm(folder, { recursive: true, force: true }));

const create = async (file: string, name: string) => relative(folder, await createReportFolder(folder, file, name));
/** Writes a report of one file. */
async function write(file: string, name: string): Promise<void> {
  const path = join(await createReportFolder(folder, file, name), 'status.json');
  await writeFile(path, '{}');
  await indexReport(folder, file, [path]);
}

it('tests have folders of their own, whatever their names and files, and however often they are repeated', async () => {
  expect([
    await create('a/test/x.test.ts', 'deploys an app'),
    await create('b/test/x.test.ts', 'deploys an app'),
    await create('b/test/x.test.ts', 'deploys an app'),
    await create('../x.test.ts', '日本語'),
    await create('../x.test.ts', '中文'),
    await create('x.test.ts', '?'),
    await create('x.test.ts', '!'),
  ]).toEqual([
    'a/test/x.test.ts/deploys-an-app',
    'b/test/x.test.ts/deploys-an-app',
    'b/test/x.test.ts/deploys-an-app-2',
    'x.test.ts/日本語',
    'x.test.ts/中文',
    'x.test.ts/test',
    'x.test.ts/test-2',
  ]);
  const long = await create('x.test.ts', '語'.repeat(500));
  expect(Buffer.byteLength(long)).toBeLessThan(255);
});

it("old reports are removed, but nobody else's files", async () => {
  await write('a/x.test.ts', 'one');
  await write('b.test.ts', 'two');
  await writeFile(join(folder, 'a', 'notes.txt'), 'mine');
  await mkdir(join(folder, 'empty'));
  await removeReports(folder, 'b.test.ts');
  expect((await readdir(folder)).sort()).toEqual(['.devcluster', 'a', 'empty']);
  await removeReports(folder);
  expect((await readdir(folder, { recursive: true })).sort()).toEqual(['a', 'a/notes.txt', 'empty']);
  await removeReports(join(folder, 'absent'));
});
