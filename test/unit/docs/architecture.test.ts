import { existsSync, readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { expect, it } from 'vitest';
import { listPartFolders } from '../../../scripts/parts.mjs';

const page = new URL('../../../docs/development/architecture.md', import.meta.url);
const text = readFileSync(page, 'utf8');
const root = new URL('../../', page);
const readmes = listPartFolders(fileURLToPath(root), 'src')
  .filter((folder) => folder !== 'src')
  .map((folder) => folder.replace(/src$/, 'README.md'));

it.each(readmes)('%s is linked from the map, and names functions that are in the files beside them', (readme) => {
  expect(text).toContain(`](../../${readme})`);
  expect(listNamedFunctions(new URL(readme, root)).filter(({ file, name }) => !declares(file, name))).toEqual([]);
});

it('docs/development/architecture.md names functions that are in the files beside them', () => {
  const named = listNamedFunctions(page);
  expect(named.length).toBeGreaterThan(40);
  expect(named.filter(({ file, name }) => !declares(file, name))).toEqual([]);
});

/** Lists the names that follow a page's links to source files, as in [up.ts](…) `bringUp`. */
function listNamedFunctions(document: URL): { file: URL; name: string }[] {
  const links = readFileSync(document, 'utf8').matchAll(/\]\(([^)]+\.ts)\)((?:,? `\w+`)*)/g);
  return [...links].flatMap(([, path = '', names = '']) =>
    [...names.matchAll(/\w+/g)].map(([name]) => ({ file: new URL(path, document), name })),
  );
}

/** A function, a constant, or a method, which ends its line with its body's brace. */
function declares(file: URL, name: string): boolean {
  const declaration = new RegExp(
    `(?:function\\*?|const) ${name}\\b|^ +(?:async |private )?${name}(?:\\(.*\\{$|: )`,
    'm',
  );
  return existsSync(file) && declaration.test(readFileSync(file, 'utf8'));
}
