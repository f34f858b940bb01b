/** @module-tag release */
import { execFileSync } from 'node:child_process';
import { cp, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, it, onTestFinished } from 'vitest';
import { openReaderShell } from '../integration/reader-shell.ts';
import { block, commandsOf, findMissingLines, parseTranscript } from '../support/manual.ts';
import { skipped, skippedWithout } from '../support/skipped.ts';
import { createDockerWorkspace, nodeImage } from './cluster.ts';
import { engineAnswers } from './test-engine.ts';

const subject = 'a repository that runs its own source';
const none =
  skipped(await engineAnswers(), subject, 'no Docker engine answers') ||
  skippedWithout('git', subject) ||
  skippedWithout('python3', subject);

it.skipIf(none)("runs a repository's own source as its README says, and the new source after an edit", async () => {
  const workspace = await createDockerWorkspace({ DEVCLUSTER_NODES: '1' });
  onTestFinished(() => workspace.close());
  const folder = join(workspace.folder, 'board');
  await cp(fileURLToPath(new URL('../../examples/repository', import.meta.url)), folder, { recursive: true });
  const edit = async (file: string, before: string, after: string) =>
    writeFile(join(folder, file), (await readFile(join(folder, file), 'utf8')).replace(before, after));
  // The nodes' image has Node.js too, and needs no registry.
  const base = await nodeImage(workspace);
  for (const service of ['web', 'quotes']) await edit(`${service}/Dockerfile`, 'node:26-alpine', base);
  const git = (...args: string[]) =>
    execFileSync('git', ['-C', folder, '-c', 'user.name=t', '-c', 'user.email=t@localhost', ...args]).toString();
  git('init', '--quiet');
  git('add', '.');
  git('commit', '--quiet', '--message', 'Add the services');

  const shell = openReaderShell(workspace, { cwd: folder });
  shell.replay(block('initBuild'));
  expect(findMissingLines(block('writtenBuild'), await readFile(join(folder, 'devcluster.yml'), 'utf8'))).toEqual([]);
  shell.replay(block('runSource'));
  await edit('quotes/server.mjs', 'Measure twice.', 'Cut once.');
  shell.replay(block('deployEdit'));
  expect(git('status', '--porcelain')).toBe(' M quotes/server.mjs\n?? devcluster.yml\n');
});

it('the main README has the same commands as the example', () => {
  const steps = parseTranscript(block('initBuild') + block('runSource') + block('deployEdit'));
  const commands = steps.map(({ command }) => command).filter((command) => command.startsWith('devcluster'));
  expect(commandsOf(block('ownRepository'))).toEqual(commands);
});
