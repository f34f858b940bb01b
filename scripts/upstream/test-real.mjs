// Runs the suite of the real engine on images that are given, instead of those that stand in for them:
//
//   npm run test:real -- --set NAME      the published images of a set (`devcluster images list`)
//   npm run test:real -- --images FILE
//
// FILE is YAML: a reference for each component (zookeeper, mesos-master, mesos-agent, marathon, mesos-dns) and, if an
// upgrade is to be tried, others under `upgrade`. Images of a registry are pulled, those built on this machine are taken
// as they are, and a component without one is embedded. Without either the stand-ins are used. Needs a Docker engine.
// What came of it is in test-artifacts/real-programs.md.
// One of its frameworks uses libmesos, if PYTHON2 names a Python that can import `mesos.scheduler`.
import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { readImagesFile } from './images-file.mjs';
import { reportOf } from './real-report.mjs';

const root = fileURLToPath(new URL('../..', import.meta.url));
const [flag, value, ...rest] = process.argv.slice(2);
if (flag !== undefined && (!['--images', '--set'].includes(flag) || value === undefined || rest.length > 0))
  fail('usage: npm run test:real -- --set NAME | --images FILE');

const work = mkdtempSync(join(tmpdir(), 'devcluster-real-'));
process.on('exit', () => rmSync(work, { recursive: true, force: true }));
const file = flag === '--set' ? writeImages(value) : value;
const { references = {}, errors } = file === undefined ? { errors: [] } : readImagesFile(file);
if (errors.length > 0)
  fail(
    [
      `${file} can't be used:`,
      ...errors.map((mistake) => `  ${mistake}`),
      'Mend it and try again; docs/development/tests.md shows one.',
    ].join('\n'),
  );
requireBuild();

const resultsFile = join(work, 'results.json');
const { status } = spawnSync(
  process.execPath,
  [
    resolve(root, 'node_modules/vitest/vitest.mjs'),
    ...['run', 'test/docker/real-engine.test.ts', 'test/docker/upstream-day.test.ts', '--no-file-parallelism'],
    ...['--reporter=default', '--reporter=json', `--outputFile.json=${resultsFile}`],
  ],
  {
    cwd: root,
    stdio: 'inherit',
    env: { ...process.env, ...(file === undefined ? {} : { DEVCLUSTER_TEST_IMAGES: resolve(file) }) },
  },
);
if (existsSync(resultsFile)) {
  const { version } = JSON.parse(readFileSync(resolve(root, 'package.json'), 'utf8'));
  const report = resolve(root, 'test-artifacts/real-programs.md');
  mkdirSync(resolve(root, 'test-artifacts'), { recursive: true });
  writeFileSync(
    report,
    reportOf({
      results: JSON.parse(readFileSync(resultsFile, 'utf8')),
      images: references,
      about: `devcluster ${version}, Node.js ${process.version}`,
      doctor: devcluster('doctor', '--verbose').stdout,
    }),
  );
  process.stdout.write(`\nWhat came of it, to send back: ${report}\n`);
}
process.exitCode = status ?? 1;

function devcluster(...args) {
  return spawnSync(process.execPath, [resolve(root, 'bin/devcluster.js'), ...args], { cwd: work, encoding: 'utf8' });
}

function requireBuild() {
  if (!existsSync(resolve(root, 'dist/node-host.cjs'))) fail('dist/ is missing: run `npm run build` first.');
}

/** The images of a set as a file. */
function writeImages(set) {
  requireBuild();
  const { status: code, stdout, stderr } = devcluster('images', 'list', '--set', set, '--json');
  if (code !== 0) fail(stderr.trim() || JSON.parse(stdout).error.message);
  const path = join(work, 'images.yml');
  const images = JSON.parse(stdout).images.map(({ component, reference }) => [component, reference]);
  writeFileSync(path, JSON.stringify(Object.fromEntries(images)));
  return path;
}

function fail(text) {
  process.stderr.write(`${text}\n`);
  process.exit(2);
}
