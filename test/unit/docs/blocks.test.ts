import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { blocksOf, notRun, pages, runBlocks } from '../../support/manual.ts';

const read = (path: string) => readFileSync(new URL(`../../../${path}`, import.meta.url), 'utf8');

it.each(pages)('every block of %s is run or listed in test/support/manual.ts', (page) => {
  const texts = [...Object.values(runBlocks), ...notRun].filter(([of]) => of === page).map(([, text]) => text);
  const blocks = blocksOf(page);
  expect(blocks.filter((block) => texts.filter((text) => block.includes(text)).length !== 1)).toEqual([]);
  expect(texts.filter((text) => blocks.filter((block) => block.includes(text)).length !== 1)).toEqual([]);
});

it('every block that is said to run is used by a test', () => {
  const tests = ['newcomer', 'fixture-examples', 'ansible'].map((name) => read(`test/integration/${name}.test.ts`));
  expect(Object.keys(runBlocks).filter((name) => !tests.join().includes(`block('${name}')`))).toEqual([]);
});

it('docs/testing.md installs the file that npm pack writes', () => {
  const { name, version } = JSON.parse(read('package.json'));
  expect(read('docs/testing.md')).toContain(`/${name}-${version}.tgz`);
});
