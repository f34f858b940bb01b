// node .ci/summarize.mjs STATUS REPORTS ARTIFACTS: writes each test's duration to timings.tsv, and prints the counts.
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

const [status, reports, artifacts] = process.argv.slice(2);

function readReport(stage) {
  const file = join(reports, `${stage}.json`);
  return existsSync(file) ? JSON.parse(readFileSync(file, 'utf8')).map((test) => ({ ...test, stage })) : [];
}

// A test's later result replaces that it was skipped.
const suite = new Map(['quick', 'rest'].flatMap(readReport).map((test) => [test.id, test]));
const tests = [...suite.values(), ...['older-engine', 'newest-node', 'comparison'].flatMap(readReport)];
const rows = tests
  .filter(({ ms }) => ms)
  .sort((a, b) => b.ms - a.ms)
  .map(({ ms, file, name, stage }) => `${Math.round(ms)}\t${file}\t${name.replace(/\s+/g, ' ')}\t${stage}\n`);
try {
  mkdirSync(artifacts, { recursive: true });
  writeFileSync(join(artifacts, 'timings.tsv'), `ms\tfile\ttest\tstage\n${rows.join('')}`);
} catch (error) {
  console.log(`The timings are not kept: ${error.message}`);
}

const count = (state) => tests.filter((test) => test.state === state).length;
const failed = count('failed') || (status === '0' ? 0 : 1);
console.log(`tests: ${count('passed')} passed, ${failed} failed, ${count('skipped')} skipped`);
