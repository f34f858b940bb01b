// Installs the packed package, and runs a cluster under another release of Node.js than the one that has built it.
// The two versions share a version of V8, which therefore accepts the other's code caches. Node.js comes from npm.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { root } from '../scripts/steps.mjs';
import { exitOnSignals, runInterruptibly } from './released/interruption.mjs';
import { hasEngine, readOutput } from './released/programs.mjs';

/** Chooses the oldest supported release, or the next patch if that is the running release. */
function chooseOtherVersion() {
  const { engines } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'));
  const minimum = engines.node.replace('>=', '');
  return `${minimum}.${process.versions.node === `${minimum}.0` ? 1 : 0}`;
}

/** Installs devcluster and the other Node.js in the folder, and returns the folder that has that Node.js. */
async function installPrograms(folder, version, signal) {
  const pack = ['pack', '--ignore-scripts', '--silent', '--pack-destination', folder];
  const tarball = (await readOutput('npm', pack, { cwd: root, signal })).split('\n').at(-1);
  const nodePackage = `node-${process.platform}-${process.arch}`.replace('darwin-arm64', 'bin-darwin-arm64');
  writeFileSync(join(folder, 'package.json'), '{}');
  const install = ['install', '--ignore-scripts', '--no-audit', `./${tarball}`, `${nodePackage}@${version}`];
  await readOutput('npm', install, { cwd: folder, signal });
  return join(folder, 'node_modules', nodePackage, 'bin');
}

/** `up` only succeeds once the sample apps are healthy, so the nodes' hosts have run too. */
async function runCluster(devcluster, runtime) {
  try {
    await devcluster('up', '--runtime', runtime, '--engine', 'embedded');
    await devcluster('list');
  } finally {
    await devcluster('down', '--delete-data');
  }
}

exitOnSignals();
await runInterruptibly(async (signal) => {
  const folder = mkdtempSync(join(tmpdir(), 'devcluster-other-node-'));
  try {
    const version = chooseOtherVersion();
    const env = {
      PATH: [await installPrograms(folder, version, signal), process.env.PATH].join(delimiter),
      HOME: folder,
      DOCKER_HOST: process.env.DOCKER_HOST,
      DEVCLUSTER_NAME: `other-node-${process.pid}`,
    };
    const devcluster = (...args) => readOutput('node_modules/.bin/devcluster', args, { cwd: folder, env });
    const { node } = JSON.parse(await devcluster('version', '--json'));
    if (node !== `v${version}`) throw new Error(`The command runs under Node.js ${node} instead of ${version}`);
    const hasDocker = await hasEngine();
    if (!hasDocker) console.log('The cluster in Docker is skipped: no Docker engine responds.');
    for (const runtime of hasDocker ? ['process', 'docker'] : ['process']) {
      signal.throwIfAborted();
      await runCluster(devcluster, runtime);
      console.log(`✔ built under ${process.version}, run under ${node}, with the runtime ${runtime}`);
    }
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
});
