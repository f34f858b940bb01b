// Follows each page of the manual that has a file in manual-pages/, in a fresh copy of examples/stack after `up`.
//
// - A code block below a line like **`web/src/server.js`** is written to that file.
// - A block below Part of **`devcluster.yml`** must be in that file. Its lines that end in `# add this line` are added.
// - The commands of `console` and `sh` blocks run in a terminal. They must succeed, unless they show `error:`.
// - The lines that a `console` block shows must appear in that order. Times, ports and ids may differ, and `…` is any text.
//   A host may only differ if both are addresses that a cluster picks for its nodes.
import { existsSync, readdirSync } from 'node:fs';
import { basename, join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { skipped } from '../support/skipped.ts';
import { noTerminal } from '../support/terminal.ts';
import { postgresVersion } from './guide-images.ts';
import { applyExcerpt, type PageOptions, readSteps } from './manual/page.ts';
import { createProject, driver, type Project } from './manual/project.ts';
import { createReader, followSteps } from './manual/reader.ts';
import { engineAnswers } from './test-engine.ts';

const title = 'the manual';
const none =
  skipped(await engineAnswers(), title, 'no Docker engine answers') ||
  skipped(postgresVersion !== undefined && noTerminal() === undefined, title, 'install postgresql and python3') ||
  skipped(existsSync(driver), title, 'run `npm install --prefix test/runners`');

const pagesFolder = join(import.meta.dirname, 'manual-pages');
const pages = readdirSync(pagesFolder).map((file) => basename(file, '.ts'));

describe('an excerpt', () => {
  const content = 'a:\n  b: 1\nc: 2\n';

  it('adds its marked lines, and keeps the rest of the file', () => {
    expect(applyExcerpt(content, 'a:\n  d: 3 # add this line\n')).toBe('a:\n  d: 3 # add this line\n  b: 1\nc: 2\n');
  });

  it.for(['c: 3\n', 'b: 1\n', 'a:\nc: 2\n'])('is rejected if the file lacks its lines: %j', (excerpt) => {
    expect(() => applyExcerpt(content, excerpt)).toThrow('The file lacks');
  });
});

describe.skipIf(none)(title, { tags: ['release'] }, () => {
  let project: Project;

  beforeAll(async () => {
    project = await createProject();
  });
  afterAll(() => project?.close());

  it.for(pages)('%s.md works as shown', async (page, { skip }) => {
    const { options }: { options: PageOptions } = await import(`./manual-pages/${page}.ts`);
    if (options.needsRoot && skipped(process.getuid?.() === 0, `${page}.md`, 'it needs root')) skip();
    const steps = readSteps(page, options);
    const runCommand = createReader(project, options, await project.reset());
    await followSteps(project, steps, runCommand);
  });
});
