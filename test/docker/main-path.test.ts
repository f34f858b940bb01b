/** @module-tag release */
// Follows the manual's main path, docs/start/own-project.md, from top to bottom. manual.test.ts says how pages are read.
import { existsSync, mkdirSync, readFileSync, rmSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { parse } from 'yaml';
import { bin } from '../integration/workspace.ts';
import { block, parseTranscript } from '../support/manual.ts';
import { skipped } from '../support/skipped.ts';
import { noTerminal } from '../support/terminal.ts';
import { postgresVersion } from './guide-images.ts';
import { type PageOptions, readSteps } from './manual/page.ts';
import { createProject, driver, type Project, type ProjectFolder } from './manual/project.ts';
import { createReader } from './manual/reader.ts';
import { engineAnswers } from './test-engine.ts';

const title = "the manual's main path";
const none =
  skipped(await engineAnswers(), title, 'no Docker engine answers') ||
  skipped(postgresVersion !== undefined && noTerminal() === undefined, title, 'install postgresql and python3') ||
  skipped(existsSync(driver), title, 'run `npm install --prefix test/runners`');

const notRun: PageOptions['notRun'] = [
  ['cp -R', 'writes to the home folder; the test makes its own copy'],
  ['npm install', 'needs a registry; the test provides the driver'],
];

const readFile = ({ folder }: ProjectFolder, path: string) => readFileSync(join(folder, path), 'utf8');

/** Stands in for `npm install`. */
function linkPackages({ folder }: Project): void {
  const root = join(import.meta.dirname, '../..');
  mkdirSync(join(folder, 'node_modules/.bin'), { recursive: true });
  symlinkSync(root, join(folder, 'node_modules/devcluster'));
  symlinkSync(join(root, 'node_modules/vitest'), join(folder, 'node_modules/vitest'));
  symlinkSync(bin, join(folder, 'node_modules/.bin/devcluster'));
  symlinkSync('../vitest/vitest.mjs', join(folder, 'node_modules/.bin/vitest'));
}

/** Returns what the reader does under each `deploy --watch`: save the next response of /health, and call the app. */
function createSaver(): NonNullable<PageOptions['whileRunning']> {
  const responses = ['ok', 'fine'];
  return async ({ command }, readScreen, project) => {
    if (!command.includes('--watch')) return;
    await expect.poll(readScreen).toMatch(/✔ \/web +running +http/);
    const [url] = /http:\S+\.localhost:\d+\//.exec((await readScreen()).replaceAll('.notes.', `.${project.cluster}.`))!;
    const response = responses.shift()!;
    const source = readFile(project, 'web/src/server.js');
    project.writeFile('web/src/server.js', source.replace(/response\.end\(('\w+')?\)/, `response.end('${response}')`));
    await expect.poll(() => project.runShell(`curl -s ${url}health || true`)).toBe(response);
  };
}

it.skipIf(none)("leads from the definitions to passing tests, and to the example's configuration", async () => {
  const project = await createProject();
  onTestFinished(() => project.close());
  const exampleConfig = parse(readFile(project, 'devcluster.yml'));
  rmSync(join(project.folder, 'devcluster.yml'));
  const options: PageOptions = {
    interrupted: ['--watch', 'intercept'],
    // The app reconnects to its database a moment after that has restarted.
    repeated: ['curl "'],
    whileRunning: createSaver(),
  };
  const runCommand = createReader(project, options, '');
  const steps = readSteps('own-project', { notRun });
  // Before its last step, which removes the cluster, the page says that the project is ready for the commands of ci.md.
  steps.splice(-1, 0, ...parseTranscript(block('testCommands')));
  for (const step of steps) {
    // The page tells its reader to pin devcluster before this file is written.
    if ('path' in step && step.path === '.gitignore') linkPackages(project);
    if ('content' in step) project.writeFile(step.path, step.content);
    else if ('excerpt' in step) project.editFile(step.path, step.excerpt);
    else await runCommand(step);
  }
  expect(JSON.parse(project.runShell('devcluster list --json'))).toMatchObject([{ state: 'absent', dataKept: true }]);
  // The topic pages start from the example's own file, so the guide must arrive at the same settings.
  expect(parse(readFile(project, 'devcluster.yml'))).toEqual(exampleConfig);
});
