// node .ci/summarize.mjs STATUS REPORTS STAGES ARTIFACTS: writes each test's duration to timings.tsv, and prints the
// slowest files, what each stage has cost, and the counts.
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { formatCounts, mergeReports } from '../test/support/test-reports.mjs';
import { formatRatio, formatSlowestFiles, formatStages } from './format-summary.mjs';

const [status, reports, stagesFile, artifacts] = process.argv.slice(2);

function readReport(stage) {
  const file = join(reports, `${stage}.json`);
  return existsSync(file) ? JSON.parse(readFileSync(file, 'utf8')).map((test) => ({ ...test, stage })) : [];
}

function readMarks() {
  return readFileSync(stagesFile, 'utf8')
    .trimEnd()
    .split('\n')
    .map((line) => line.split('\t'))
    .map(([seconds, nodes, name]) => ({ seconds: Number(seconds), nodes: Number(nodes), name }));
}

function writeTimings(tests) {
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
}

const suite = mergeReports(['quick', 'extended', 'rest'].map(readReport));
const tests = [...suite, ...['older-engine', 'port-blocks'].flatMap(readReport)];
const marks = readMarks();
writeTimings(tests);
const counts = formatCounts(tests, { hasFailed: status !== '0' });
console.log([...formatSlowestFiles(tests), ...formatStages(marks), ...formatRatio(marks), counts].join('\n'));
