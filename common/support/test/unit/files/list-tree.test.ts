import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { listTree, listTreeSync } from '../../../src/files/list-tree.ts';

/** @returns a folder with the file `sub/file`, beside the folder `outside` */
function createTree(): string {
  const parent = mkdtempSync(join(tmpdir(), 'devcluster-tree-'));
  onTestFinished(() => rmSync(parent, { recursive: true }));
  for (const folder of ['tree/sub', 'outside']) {
    mkdirSync(join(parent, folder), { recursive: true });
    writeFileSync(join(parent, folder, 'file'), '');
  }
  return join(parent, 'tree');
}

describe.each([listTree, listTreeSync].map((list) => ({ name: list.name, list })))('$name', ({ list }) => {
  const listPaths = async (root: string) => (await list(root)).map(({ path }) => path).sort();

  it.each([
    ['another folder', '../../outside'],
    ['its own parent', '..'],
    ['nothing', 'missing'],
  ])('lists a link to %s without entering it', async (_, target) => {
    const root = createTree();
    symlinkSync(target, join(root, 'sub/link'));
    expect(await listPaths(root)).toEqual(['sub', 'sub/file', 'sub/link']);
  });

  it('lists a folder that is itself named by a link', async () => {
    const link = `${createTree()}-link`;
    symlinkSync('tree', link);
    expect(await listPaths(link)).toEqual(['sub', 'sub/file']);
  });

  it('finds nothing in a missing folder', async () => {
    expect(await listPaths(join(createTree(), 'missing'))).toEqual([]);
  });

  it("throws if the folder can't be read", async () => {
    await expect(listPaths(join(createTree(), 'sub/file'))).rejects.toMatchObject({ code: 'ENOTDIR' });
  });
});
