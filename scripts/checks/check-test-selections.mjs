// node scripts/checks/check-test-selections.mjs: lists the tests that neither CI nor `npm run test:release` would run.
import { readdirSync } from 'node:fs';
import { join, relative } from 'node:path';
import { createVitest } from 'vitest/node';
import { findTestFiles, includesTest, selections } from '../../test/support/test-selections.mjs';
import { root } from '../steps.mjs';

/** These folders have what is installed or built, or the tests of users, which our tests run as their input. */
const foreignFolders = ['node_modules', 'dist', 'coverage', 'examples', 'fixtures', 'test-artifacts'];

/** The last run is the part `kubernetes` of `test:release`. */
const runs = [
  { config: 'vitest.config.ts', selection: selections.ci },
  { config: 'vitest.config.ts', selection: selections.release },
  { config: 'test/kubernetes/vitest.config.ts', selection: selections.all },
];

/**
 * Returns the combinations of tags with which a test would be in none of the selections.
 * @param {string[]} tags
 * @returns {string[][]}
 */
function findUnselectedTags(tags, candidates) {
  const combinations = tags.reduce((sets, tag) => sets.flatMap((set) => [set, [...set, tag]]), [[]]);
  return combinations.filter((set) => !candidates.some((selection) => includesTest(selection, set)));
}

/**
 * Returns the test files of a project's folder that none of the runs loads, and the tags that would hide a test from them.
 * @returns {Promise<string[]>}
 */
export async function findUnselectedTests(folder, candidates = runs) {
  const loaded = new Set();
  const problems = [];
  for (const config of new Set(candidates.map((run) => run.config))) {
    const ofConfig = candidates.filter((run) => run.config === config).map((run) => run.selection);
    const vitest = await createVitest('test', { root: folder, config: join(folder, config), watch: false });
    try {
      for (const selection of ofConfig)
        for (const { moduleId } of await findTestFiles(vitest, selection)) loaded.add(moduleId);
      const tags = vitest.config.tags.map(({ name }) => name);
      problems.push(...findUnselectedTags(tags, ofConfig).map((set) => `every test with the tags [${set.join(', ')}]`));
    } finally {
      await vitest.close();
    }
  }
  const unloaded = listTestFiles(folder).filter((file) => !loaded.has(file));
  return [...unloaded.map((file) => relative(folder, file)), ...problems];
}

function listTestFiles(folder) {
  return readdirSync(folder, { withFileTypes: true }).flatMap((entry) => {
    const path = join(folder, entry.name);
    if (!entry.isDirectory()) return /\.(test|spec)\.[cm]?[jt]sx?$/.test(entry.name) ? [path] : [];
    return entry.name.startsWith('.') || foreignFolders.includes(entry.name) ? [] : listTestFiles(path);
  });
}

if (import.meta.main) {
  const unselected = await findUnselectedTests(root);
  if (unselected.length > 0) {
    console.error(`Neither CI nor \`npm run test:release\` runs these tests:\n${unselected.join('\n')}`);
    console.error('Name a file *.test.ts, in a folder that a project of vitest.config.ts includes.');
    process.exitCode = 1;
  }
}
