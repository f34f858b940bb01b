// node test/released/compare.mjs [OLD [NEW]]: runs the same scenarios on two builds, and reports what differs.
//
// OLD and NEW are commits or built folders. They default to the last release and this folder.
//   --only TEXT     runs the scenarios with this text in their title
//   --keep FOLDER   writes all that was observed to old.json and new.json there
//   --report FILE   writes which scenarios passed, failed and were skipped
import { existsSync, mkdtempSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { isolateSettings } from '../support/isolate-settings.mjs';
import { compareBuilds, selectScenarios, skipScenarios } from './comparison/compare-builds.mjs';
import { exitOnSignals, runInterruptibly } from './interruption.mjs';
import { buildCommit, hasCommit, listReleases, root } from './releases.mjs';

isolateSettings();
const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { only: { type: 'string' }, keep: { type: 'string' }, report: { type: 'string' } },
});
const [oldVersion = listReleases().at(-1), newVersion = root] = positionals;
const scenarios = selectScenarios(values.only);
const isBuilt = (folder) => ['bin/devcluster.js', 'dist'].every((path) => existsSync(join(folder, path)));
const isAvailable = async (version) => isBuilt(version) || (await hasCommit(version));

if (positionals.length > 2) rejectUsage('Name at most two versions: OLD and NEW');
if (scenarios.length === 0) rejectUsage(`No scenario has '${values.only}' in its title`);
for (const version of [...positionals, newVersion])
  if (!(await isAvailable(version))) rejectUsage(`${version} is neither a commit nor a built folder of devcluster`);

const work = mkdtempSync(join(tmpdir(), 'devcluster-compare-'));
process.on('exit', () => rmSync(work, { recursive: true, force: true, maxRetries: 5 }));
exitOnSignals();

const results = (await isAvailable(oldVersion))
  ? await runInterruptibly(buildAndCompare)
  : skipScenarios(scenarios, `this clone lacks the commit ${oldVersion}, which \`git fetch --unshallow\` gets`);
if (values.report) writeFileSync(values.report, JSON.stringify(results));
if (results.some(({ state }) => state === 'failed')) process.exitCode = 1;

async function buildAndCompare(signal) {
  const provideBuild = (version, name) =>
    isBuilt(version) ? realpathSync(version) : buildCommit(version, join(work, name), signal);
  const builds = [await provideBuild(oldVersion, 'old-build'), await provideBuild(newVersion, 'new-build')];
  return compareBuilds(builds, { work, signal, scenarios, keep: values.keep });
}

function rejectUsage(message) {
  console.error(message);
  process.exit(2);
}
