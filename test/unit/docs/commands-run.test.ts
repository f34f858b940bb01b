import { globSync, readdirSync, readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { expect, it } from 'vitest';
import { compareOutput } from '../../docker/manual/output.ts';
import { readSteps } from '../../docker/manual/page.ts';
import { processPages } from '../../docker/manual/process-pages/index.ts';
import { findPage, pages } from '../../support/manual.ts';

const root = join(import.meta.dirname, '../../..');

/** The pages whose commands no test reads from the page, and why. */
const pagesNotRun: Readonly<Record<string, string>> = {
  'docs/reference/benchmarks.md': 'its commands measure time',
  'docs/reference/commands.md': 'is generated from the help, and shows no output',
  'docs/reference/upgrading.md': "needs an earlier release's cluster, and shows no output",
  'examples/stack/README.md': 'needs a registry; test/docker/stack-example.test.ts runs the example',
  'examples/vitest/README.md': 'needs a registry; test/integration/fixture-examples.test.ts runs the example',
};

const showsCommands = (page: string) => /^ *(```|~~~)(sh|bash|console)$/m.test(readFileSync(join(root, page), 'utf8'));

it("every users' page with commands is run by a test, or listed with a reason", () => {
  const stackPages = readdirSync(join(root, 'test/docker/manual-pages')).map((file) => basename(file, '.ts'));
  const tested: string[] = [...pages, ...[...stackPages, ...Object.keys(processPages), 'own-project'].map(findPage)];
  const untested = globSync(['README.md', 'docs/**/*.md', 'examples/*/README.md'], { cwd: root }).filter(
    (page) => !page.startsWith('docs/development/') && showsCommands(page) && !tested.includes(page),
  );
  expect(untested.sort()).toEqual(Object.keys(pagesNotRun));
});

it.for(Object.entries(processPages))('%s.md has each block that its test leaves out', ([name, page]) => {
  expect(() => readSteps(name, page)).not.toThrow();
});

it.for([
  ['at 127.0.0.1:4000', 'at 127.0.0.1:12392'],
  ['http://127.91.15.3:8080', 'http://127.70.250.1:8080'],
  ['A 10.210.0.128', 'A 10.214.7.129'],
  ['http://web.notes.localhost:30287/', 'http://web.notes.localhost:31001/'],
] as const)('accepts the shown line %j for the output %j', ([shown, actual]) => {
  expect(compareOutput(shown, actual).missing).toEqual([]);
});

it.for([
  ['at 127.70.250.1:4000', 'at 127.0.0.1:12392'],
  ['at 127.70.250.1', 'at 127.0.0.1'],
  ['at 10.210.0.11:80', 'at 127.70.250.1:80'],
  ['on 0.0.0.0:3000', 'on 127.0.0.1:3000'],
  ['to 203.0.113.7:80', 'to 203.0.113.8:80'],
  ['at 127.0.0.1:4000', 'at 4f2a9c1'],
] as const)('rejects the shown line %j for the output %j', ([shown, actual]) => {
  expect(compareOutput(shown, actual).missing).toEqual([shown]);
});
