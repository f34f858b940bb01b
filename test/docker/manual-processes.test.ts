// Follows the pages of the manual that don't need examples/stack, each in an empty project whose clusters are local
// processes. manual.test.ts says how pages are read.
import { describe, it } from 'vitest';
import { skipped } from '../support/skipped.ts';
import { noTerminal } from '../support/terminal.ts';
import { readSteps } from './manual/page.ts';
import { processPages } from './manual/process-pages/index.ts';
import { createProcessProject } from './manual/process-project.ts';
import { createReader, followSteps } from './manual/reader.ts';

const title = 'the manual, with local processes';
const none = skipped(noTerminal() === undefined, title, 'install python3');

describe.skipIf(none)(title, { tags: ['release'] }, () => {
  it.for(Object.entries(processPages))('%s.md works as shown', async ([name, page], { skip }) => {
    const reason = page.findSkipReason?.();
    if (skipped(reason === undefined, `${name}.md`, reason ?? '')) skip();
    const project = await createProcessProject();
    await page.prepare?.(project);
    await followSteps(project, readSteps(name, page), createReader(project, page, ''));
    await page.verify?.(project);
  });
});
