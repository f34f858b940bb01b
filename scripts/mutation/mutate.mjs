// npm run mutate -- BASE [COUNT [SEED]] [--all]: plants random faults, one at a time, in the lines of the sources that were
// added since the commit BASE, and lists those that the quick tests don't notice. With --all, every test takes part.
// It can overlook a test: it doesn't see what runs in containers, and of many tests that reach a fault it runs the
// shortest.
import { execFileSync } from 'node:child_process';
import { chmodSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, relative } from 'node:path';
import { listPartFolders } from '../parts.mjs';
import { root } from '../steps.mjs';
import { drawFaults } from './draw-faults.mjs';
import { findReachingTests, insertProbes } from './probes.mjs';
import { runTests } from './run-tests.mjs';

/** Some lines are reached by most tests. A fault there gets the shortest ones, for this long in each round. */
const roundMs = 90_000;
/** A fault may cause an endless loop, which counts as noticed. */
const roundTimeoutMs = 300_000;
const probingTimeoutMs = 3_600_000;

process.chdir(root);
// Many faults make a test wait for something that never happens, and that wait must end well before its round does.
process.env.DEVCLUSTER_TEST_DEADLINE ??= '45';
const all = process.argv.includes('--all');
const [base, count = '20', seed = '1'] = process.argv.slice(2).filter((word) => word !== '--all');
if (base === undefined || !/^\d+$/.test(count)) fail('usage: npm run mutate -- BASE [COUNT [SEED]] [--all]');
if (execFileSync('git', ['status', '--porcelain', ...listPartFolders(root, 'src')]).length > 0)
  fail('This edits the sources, so commit or stash your changes first.');

const interrupt = new AbortController();
const { signal } = interrupt;
for (const name of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(name, () => interrupt.abort());
let isBuildCurrent = false;
try {
  const faults = drawFaults(base, Number(count), seed);
  if (faults.length === 0) fail(`No fault can be planted in the lines of the sources that differ from ${base}.`);
  console.log(`Running ${all ? 'all' : 'the quick'} tests once, to see which of them reach each fault.`);
  const { passes, files } = await probeFaults(faults);
  let noticed = 0;
  for (const fault of faults) {
    const ownPasses = passes.filter(({ index }) => index === fault.index);
    const tests = findReachingTests(ownPasses, files);
    const failure = await tryFault(fault, tests);
    if (failure) noticed++;
    console.log(`${failure ? 'noticed ' : 'SURVIVED'} ${fault.file}:${fault.line}: ${fault.description}`);
    console.log(`         ${failure ?? `tests that reach it: ${tests.length}`}`);
  }
  console.log(`The tests noticed ${noticed} of ${faults.length} faults.`);
} catch (error) {
  if (!signal.aborted) throw error;
  process.exitCode = 130;
} finally {
  restoreBuild();
}

function fail(message) {
  console.error(message);
  process.exit(2);
}

function build() {
  execFileSync(process.execPath, ['scripts/build.mjs'], { stdio: 'ignore' });
}

function restoreBuild() {
  if (!isBuildCurrent) build();
  isBuildCurrent = true;
}

/** Runs `action` while each of the files has the text that `edit` makes of it. */
async function withEditedSources(files, edit, { needsBuild }, action) {
  const sources = new Map(files.map((file) => [file, readFileSync(file, 'utf8')]));
  try {
    for (const [file, source] of sources) writeFileSync(file, edit(source, file));
    if (needsBuild) {
      isBuildCurrent = false;
      build();
    }
    return await action();
  } finally {
    for (const [file, source] of sources) writeFileSync(file, source);
  }
}

async function probeFaults(faults) {
  const folder = mkdtempSync(join(tmpdir(), 'devcluster-probes-'));
  try {
    const log = join(folder, 'passes.jsonl');
    writeFileSync(log, '');
    // Some tests run commands as another user.
    chmodSync(folder, 0o711);
    chmodSync(log, 0o622);
    const faultsIn = (file) => faults.filter((fault) => fault.file === file);
    const { files, errors } = await withEditedSources(
      faults.map(({ file }) => file),
      (source, file) => insertProbes(source, faultsIn(file), log),
      { needsBuild: true },
      () => runTests({ all }, { signal, timeoutMs: probingTimeoutMs }),
    );
    if (files.length === 0) throw new Error(errors.join('\n'));
    const lines = readFileSync(log, 'utf8').split('\n').filter(Boolean);
    return { files, passes: lines.map((line) => JSON.parse(line)) };
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

/** Tries the tests that need no build first. Returns the failure that the fault causes, if there is one. */
async function tryFault(fault, reachingTests) {
  const runsSources = ({ isQuick, runsBundle }) => isQuick && !runsBundle;
  const others = reachingTests.filter((test) => !runsSources(test));
  return (
    (await runRound(fault, takeShortest(reachingTests.filter(runsSources)), { needsBuild: false })) ??
    (await runRound(fault, takeShortest(others), { needsBuild: true }))
  );
}

async function runRound(fault, tests, options) {
  if (tests.length === 0) return undefined;
  const run = (chosen) => runTests({ tests: chosen }, { signal, timeoutMs: roundTimeoutMs });
  const plant = (source) => source.slice(0, fault.start) + fault.replacement + source.slice(fault.end);
  const failure = findFailure(await withEditedSources([fault.file], plant, options, () => run(tests)));
  if (!failure) return undefined;
  // A failure only counts if the same tests pass without the fault.
  if (options.needsBuild) restoreBuild();
  const suspects = tests.filter((test) => failure.file === undefined || test.file === failure.file);
  if (!findFailure(await run(suspects))) return failure.text;
  console.log(`Left out, since it also fails without a fault: ${failure.text}`);
  const remaining = tests.filter((test) => !suspects.includes(test));
  return runRound(fault, remaining, options);
}

function takeShortest(tests) {
  const durationOf = ({ startMs, endMs }) => endMs - startMs;
  let totalMs = 0;
  return tests
    .toSorted((a, b) => durationOf(a) - durationOf(b))
    .filter((test) => {
      const fits = totalMs < roundMs;
      totalMs += durationOf(test);
      return fits;
    });
}

function findFailure({ files, errors }) {
  const failed = files.find(({ hasFailed }) => hasFailed);
  if (!failed) return errors.length > 0 ? { text: errors[0] } : undefined;
  const name = failed.tests.find(({ state }) => state === 'failed')?.name ?? 'outside of its tests';
  return { file: failed.file, text: `${relative(root, failed.file)}: ${name}` };
}
