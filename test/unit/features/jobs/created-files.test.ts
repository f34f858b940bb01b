import { statSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { listCreatedFiles } from '../../../../src/features/jobs/internal/created-files.ts';
import { createRepository } from '../../cli/init-repository.ts';

const names = [
  'var/dev.db',
  'var/dev.db-wal',
  '.web.js.swp',
  '__pycache__/a.pyc',
  'node_modules/a/index.js',
  '.git/index',
];
const createFolder = () => createRepository(Object.fromEntries(names.map((name) => [name, ''])));

it('lists new files, but none that programs create and delete by themselves, nor each of a package', async () => {
  const folder = await createFolder();
  expect(listCreatedFiles(folder, 1).sort()).toEqual(['.git', 'node_modules', 'var', 'var/dev.db']);
});

it("lists an older file only if an earlier run has created it, and it's still there", async () => {
  const folder = await createFolder();
  const afterAll = statSync(join(folder, names.at(-1)!)).ctimeMs + 1;
  expect(listCreatedFiles(folder, afterAll, ['var/dev.db', 'var/gone'])).toEqual(['var/dev.db']);
});
