// node .ci/summarize.mjs STATUS REPORTS STAGES ARTIFACTS: writes each test's duration to timings.tsv, and prints what each
// stage has cost, and the counts.
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

const [status, reports, stagesFile, artifacts] = process.argv.slice(2);

function readReport(stage) {
  const file = join(reports, `${stage}.json`);
  return existsSync(file) ? JSON.parse(readFileSync(file, 'utf8')).map((test) => ({ ...test, stage })) : [];
}

/** The file has a line for the start of each stage and for the end, with the seconds and the nodes so far. */
function printStages() {
  const marks = readFileSync(stagesFile, 'utf8')
    .trimEnd()
    .split('\n')
    .map((line) => line.split('\t'))
    .map(([seconds, nodes, name]) => ({ seconds: Number(seconds), nodes: Number(nodes), name }));
  const printRow = (time, nodes, name) => console.log(`${time.padStart(6)}  ${String(nodes).padStart(13)}  ${name}`);
  const formatTime = (seconds) => `${Math.floor(seconds / 60)}:${String(seconds % 60).padStart(2, '0')}`;
  printRow('time', 'nodes started', 'stage');
  for (const [i, end] of marks.slice(1).entries())
    printRow(formatTime(end.seconds - marks[i].seconds), end.nodes - marks[i].nodes, marks[i].name);
  printRow(formatTime(marks.at(-1).seconds), marks.at(-1).nodes, 'In all');
}

// A test's later result replaces that it was skipped.
const suite = new Map(['quick', 'extended', 'rest'].flatMap(readReport).map((test) => [test.id, test]));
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

printStages();
const count = (state) => tests.filter((test) => test.state === state).length;
const failed = count('failed') || (status === '0' ? 0 : 1);
console.log(`tests: ${count('passed')} passed, ${failed} failed, ${count('skipped')} skipped`);
