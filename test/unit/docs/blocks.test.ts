import { readdirSync, readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { parse } from 'yaml';
import { blocksOf, findMissingLines, notRun, pages, parseTranscript, runBlocks } from '../../support/manual.ts';

const read = (path: string) => readFileSync(new URL(`../../../${path}`, import.meta.url), 'utf8');

it.each(pages)('every block of %s is run or listed in test/support/manual.ts', (page) => {
  const texts = [...Object.values(runBlocks), ...notRun].filter(([of]) => of === page).map(([, text]) => text);
  const blocks = blocksOf(page);
  expect(blocks.filter((block) => texts.filter((text) => block.includes(text)).length !== 1)).toEqual([]);
  expect(texts.filter((text) => blocks.filter((block) => block.includes(text)).length !== 1)).toEqual([]);
});

it('every block that is said to run is used by a test', () => {
  const tests = ['newcomer', 'fixture-examples', 'production', 'ansible', 'scripting-page'].map((name) =>
    read(`test/integration/${name}.test.ts`),
  );
  tests.push(
    read('test/unit/features/diagnosis/internal/rules/rules.test.ts'),
    read('test/docker/repository.test.ts'),
    read('test/docker/stack-example.test.ts'),
    read('test/docker/job-container.test.ts'),
  );
  expect(Object.keys(runBlocks).filter((name) => !tests.join().includes(`('${name}')`))).toEqual([]);
});

it('checks the blocks of every page in docs/testing', () => {
  const names = readdirSync(new URL('../../../docs/testing', import.meta.url));
  expect(pages).toEqual(expect.arrayContaining(names.map((name) => `docs/testing/${name}`)));
});

it('splits a transcript into commands and their output', () => {
  expect(parseTranscript('$ one\nfirst\n$ two "$X"\n')).toEqual([
    { command: 'one', shown: 'first\n' },
    { command: 'two "$X"', shown: '' },
  ]);
});

it.each([
  ['other addresses and times', 'at 127.1.2.3:80 in 1.5 s', 'at  127.9.9.9:8080 in 20 s', []],
  ["127.0.0.1 for a node's address", 'at 127.1.2.3:80', 'at 127.0.0.1:80', ['at 127.1.2.3:80']],
  ['lines that the page leaves out', 'a\nc', 'a\nb\nc', []],
  ['a later start', 'exited (start 5)', 'exited (start 6, next try in 9 s)', []],
  ['another count', '/web 1/1', '/web 0/1', ['/web 1/1']],
  ['another order', 'a\nb', 'b\na', ['b']],
])('compares a transcript with output that has %s', (_difference, shown, actual, missing) => {
  expect(findMissingLines(shown, actual)).toEqual(missing);
});

it('docs/testing/ci.md uses the file that npm pack writes', () => {
  const { name, version } = JSON.parse(read('package.json'));
  expect(new Set(read('docs/testing/ci.md').match(/\w[\w.-]*\.tgz/g))).toEqual(new Set([`${name}-${version}.tgz`]));
});

it('docs/debugging/troubleshooting.md has no block that removes a cluster', () => {
  expect(blocksOf('docs/debugging/troubleshooting.md').join()).not.toContain('devcluster down');
});

it('docs/testing/testing.md shows the test of examples/stack', () => {
  expect(blocksOf('docs/testing/testing.md')).toContain(read('examples/stack/notes.test.js'));
});

it('docs/start/own-project.md mounts only the folder from which the image of examples/stack runs its server', () => {
  expect(read('docs/start/own-project.md')).toContain('live: { folders: { src: /app/src } } # add this line');
  expect(read('examples/stack/web/Dockerfile')).toContain('CMD ["node", "src/server.js"]');
});

it('docs/testing/ci.md only calls scripts that examples/stack has', () => {
  const { scripts } = JSON.parse(read('examples/stack/package.json'));
  const called = [...read('docs/testing/ci.md').matchAll(/npm run ([\w:-]+)/g)].map(([, name]) => name);
  expect(called).toContain('test:e2e');
  expect(Object.keys(scripts)).toEqual(expect.arrayContaining(['test', ...called]));
});

it("docs/testing/ci.md lists the GitHub action's inputs and outputs", () => {
  const { inputs, outputs } = parse(read('action.yml'));
  const page = read('docs/testing/ci.md');
  // The action ignores `version`, and only accepts it so that older workflows keep running.
  const names = Object.keys({ ...inputs, ...outputs }).filter((name) => name !== 'version');
  expect(names.filter((name) => !page.includes(`\n|\`${name}\`|`))).toEqual([]);
});
