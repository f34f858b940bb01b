import { statSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { listCreatedFiles } from '../../../../src/features/jobs/internal/created-files.ts';
import { createRepository } from '../../cli/init-repository.ts';

const names = [
  'old.sqlite3',
  'var/rows',
  'var/rows-wal',
  '.web.js.swp',
  '__pycache__/a.pyc',
  'node_modules/a/index.js',
  '.git/index',
];
const createFolder = () => createRepository(Object.fromEntries(names.map((name) => [name, ''])));

it('lists new files, but none that programs create and delete by themselves, nor each of a package', async () => {
  const folder = await createFolder();
  expect(listCreatedFiles(folder, 1).sort()).toEqual(['.git', 'node_modules', 'old.sqlite3', 'var', 'var/rows']);
});

it("lists an older file only if it's a database, or an earlier run has created it", async () => {
  const folder = await createFolder();
  const afterAll = statSync(join(folder, names.at(-1)!)).ctimeMs + 1;
  expect(listCreatedFiles(folder, afterAll, ['var/rows', 'var/gone'])).toEqual(['var/rows', 'old.sqlite3']);
});
