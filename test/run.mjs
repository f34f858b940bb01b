// npm test [-- FILTER…]           the build, and the tests that are quick and need only Node.js
// npm run test:all [-- FILTER…]   the build, and all checks and tests
//   --shuffle SEED                runs the files and their tests in a random order, which that number determines
//
// For continuous integration, which runs the parts as different users:
//   --extended      adds the tests with that tag to those of `npm test`
//   --report FILE   writes which tests passed, failed and were skipped
//   --after FILE    runs only what that report doesn't list as passed or failed; it can be repeated
//   --built         leaves out the checks and the build
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { parseArgs } from 'node:util';
import { createVitest } from 'vitest/node';
import { checks } from '../scripts/check.mjs';
import { installLinters } from '../scripts/linters/install.mjs';
import { root, runSteps } from '../scripts/steps.mjs';
import { isolateSettings } from './support/isolate-settings.mjs';
import { precompile } from './support/precompile.mjs';
import { ShortReporter } from './support/short-reporter.mjs';

const { values, positionals: filters } = parseArgs({
  allowPositionals: true,
  options: {
    all: { type: 'boolean' },
    extended: { type: 'boolean' },
    built: { type: 'boolean' },
    report: { type: 'string' },
    shuffle: { type: 'string' },
    after: { type: 'string', multiple: true, default: [] },
  },
});
if (values.shuffle !== undefined && !/^\d{1,9}$/.test(values.shuffle)) {
  console.error('The seed of --shuffle is a number of up to nine digits, as in `--shuffle 3`.');
  process.exit(1);
}
// A test's later result replaces that it was skipped.
const earlier = [...new Map(values.after.flatMap(readReport).map((test) => [test.id, test])).values()];
const doneIds = new Set(earlier.filter(({ state }) => state !== 'skipped').map(({ id }) => id));
const leftOutTags = values.all ? [] : ['slow', ...(values.extended ? [] : ['extended'])];
// The download needs the user's settings for npm.
if (values.all && !values.built) installLinters();
isolateSettings();
// With the code caches of an installed package, each of the many clusters starts with less work.
const build = values.all ? 'node scripts/build.mjs --rehearse && npm run --silent types' : 'node scripts/build.mjs';
if (!values.built && !(await runSteps({ build }))) process.exit(1);
// Beside the tests, which leave the cores idle while they wait for servers and timers.
const checked = values.built || !values.all || runSteps(checks);

mkdirSync(join(root, '.tmp'), { recursive: true });
const precompiled = mkdtempSync(join(root, '.tmp', 'precompiled-'));
process.on('exit', () => rmSync(precompiled, { recursive: true, force: true }));
await precompile(root, precompiled);

process.env.DEVCLUSTER_TEST_PRECOMPILED = precompiled;
if (values.shuffle !== undefined) process.env.DEVCLUSTER_TEST_SHUFFLE = values.shuffle;
process.env.NODE_ENV = 'test';
const vitest = await createVitest('test', {
  root,
  watch: false,
  reporters: [new ShortReporter(leftOutTags, doneIds)],
  ...(!values.all && { project: ['main'], tagsFilter: leftOutTags.map((tag) => `!${tag}`) }),
});
try {
  await vitest.standalone();
  const findFiles = async (patterns) => (await vitest.globTestSpecifications(patterns)).filter(isWorthLoading);
  // Each filter must match, since a list of files would otherwise lose a renamed one silently.
  for (const filter of filters) {
    if ((await findFiles([filter])).length > 0) continue;
    const hint = values.all ? '' : ' Slower tests run with `npm run test:all -- FILE`.';
    console.error(`No test file matches ${filter}.${hint}`);
    process.exit(1);
  }
  const specifications = (await findFiles(filters)).flatMap(withoutEarlier);
  const { testModules, unhandledErrors } = await vitest.runTestSpecifications(specifications, true);
  if (unhandledErrors.length > 0 || !testModules.every((module) => module.ok())) process.exitCode = 1;
  if (!(await checked)) {
    console.error('✖ A check has failed; see above, or run `npm run check`.');
    process.exitCode = 1;
  }
  if (values.report !== undefined) writeFileSync(values.report, JSON.stringify(testModules.flatMap(resultsOf)));
} finally {
  await vitest.exit();
}

function readReport(file) {
  return JSON.parse(readFileSync(file, 'utf8'));
}

/** Vitest would load a file even if its `@module-tag` leaves out all of its tests. */
function isWorthLoading({ moduleId }) {
  const source = readFileSync(moduleId, 'utf8');
  return !leftOutTags.some((tag) => source.includes(`@module-tag ${tag}`));
}

function withoutEarlier(specification) {
  const { project, moduleId } = specification;
  const tests = earlier.filter(({ file }) => file === relative(root, moduleId));
  if (tests.length === 0) return [specification];
  const testIds = tests.filter(({ state }) => state === 'skipped').map(({ id }) => id);
  return testIds.length === 0 ? [] : [project.createSpecification(moduleId, { testIds })];
}

/** A test that had an earlier result keeps it. A file that fails outside of its tests counts as one more. */
function resultsOf(module) {
  const file = relative(root, module.moduleId);
  const tests = [...module.children.allTests()]
    .filter(({ id }) => !doneIds.has(id))
    .map((test) => ({
      id: test.id,
      file,
      name: test.fullName,
      state: test.result().state,
      ms: test.diagnostic()?.duration,
    }));
  const isExplained = module.ok() || tests.some(({ state }) => state === 'failed');
  return isExplained ? tests : [...tests, { id: module.id, file, name: file, state: 'failed' }];
}
