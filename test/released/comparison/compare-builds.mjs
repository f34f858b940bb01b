// Runs each scenario on two builds side by side, and prints what differs.
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { findProgram } from '../../support/find-program.mjs';
import { hasEngine, readOutput } from '../programs.mjs';
import { intendedDifferences } from './intended-differences.mjs';
import { createProject } from './project.mjs';
import { findDifferences, listProblems } from './rules.mjs';
import { folderScenarios } from './scenarios/folders.mjs';
import { imageScenarios } from './scenarios/images.mjs';
import { migrationScenarios } from './scenarios/migrations.mjs';
import { setupScenarios } from './scenarios/setup.mjs';
import { tableScenarios } from './scenarios/tables.mjs';
import { withTestbeds } from './testbeds.mjs';

export function selectScenarios(text = '') {
  return [...setupScenarios, ...folderScenarios, ...migrationScenarios, ...tableScenarios, ...imageScenarios].filter(
    ({ title }) => title.includes(text),
  );
}

export function skipScenarios(scenarios, reason) {
  for (const { title } of scenarios) console.log(`- comparison of ${title}: skipped, since ${reason}`);
  return scenarios.map(({ title }) => ({ name: title, state: 'skipped' }));
}

/**
 * Resolves to the `name` and `state` of each scenario.
 * @param builds the folders of the old and the new build
 */
export async function compareBuilds(builds, { work, signal, scenarios = selectScenarios(), keep }) {
  const [oldCommit, newCommit] = await Promise.all(builds.map(readCommit));
  console.log(`Comparing ${oldCommit} with ${newCommit}`);
  const intended = intendedDifferences[oldCommit] ?? {};
  const results = [];
  const observations = { old: {}, new: {} };
  await withTestbeds(builds, { work, signal }, async (testbeds) => {
    for (const scenario of scenarios) {
      const { title } = scenario;
      const reason = await findReasonToSkip(scenario);
      if (reason) {
        results.push(...skipScenarios([scenario], reason));
        continue;
      }
      const [before, after] = await Promise.all(testbeds.map((testbed) => runScenario(scenario, testbed)));
      signal.throwIfAborted();
      observations.old[title] = before.steps;
      observations.new[title] = after.steps;
      const errors = [before.error, after.error].filter(Boolean);
      const problems =
        errors.length > 0 ? errors : listProblems(findDifferences(before.steps, after.steps), intended[title]);
      results.push(reportResult(title, problems));
    }
  });
  if (keep) writeObservations(keep, observations);
  if (results.some(({ state }) => state === 'failed'))
    console.log('List a difference that corrects a wrong result in test/released/comparison/intended-differences.mjs.');
  return results;
}

async function readCommit(build) {
  const output = await readOutput(process.execPath, [join(build, 'bin/devcluster.js'), 'version', '--json']);
  return JSON.parse(output).commit?.slice(0, 7) ?? build;
}

async function findReasonToSkip({ runtime, needsRegistry }) {
  if (runtime !== 'docker') return undefined;
  if (!(await hasEngine())) return 'no Docker engine responds';
  const missing = ['busybox', ...(needsRegistry ? ['docker-registry'] : [])].find((name) => !findProgram(name));
  return missing && `there is no ${missing} in the PATH`;
}

/** Never rejects, so that the clean-up can't begin while the other build still runs commands. */
async function runScenario(scenario, testbed) {
  const steps = {};
  try {
    await scenario.run(await createProject(scenario, testbed, steps));
    return { steps };
  } catch (error) {
    return { steps, error: `with the ${testbed.side} build: ${error.message.trim()}` };
  }
}

function reportResult(title, problems) {
  console.log(`${problems.length > 0 ? '✖' : '✔'} comparison of ${title}`);
  for (const problem of problems) console.log(problem.replace(/^/gm, '  '));
  return { name: title, state: problems.length > 0 ? 'failed' : 'passed' };
}

function writeObservations(folder, observations) {
  mkdirSync(folder, { recursive: true });
  for (const [side, scenarios] of Object.entries(observations))
    writeFileSync(join(folder, `${side}.json`), JSON.stringify(scenarios, undefined, 2));
}
