// Gives each build a home, clusters, a base image and a registry of its own, and removes them afterwards.
import { randomBytes } from 'node:crypto';
import { mkdirSync, realpathSync } from 'node:fs';
import { join } from 'node:path';
import { findProgram } from '../../support/find-program.mjs';
import { packBusybox } from '../busybox.mjs';
import { readOutput, runProgram } from '../programs.mjs';
import { startRegistry } from './registry.mjs';

/** Images inherit this label from the base image, so it also finds those that have lost their tag. */
const ownerLabel = 'devcluster-test.comparison';

const listDocker = async (...args) => [...new Set((await readOutput('docker', args)).split('\n').filter(Boolean))];

/** Calls `use` with a testbed for the old build and one for the new build. */
export async function withTestbeds(builds, { work, signal }, use) {
  const shared = { signal, cleanUps: [] };
  const errors = [];
  try {
    await use(['old', 'new'].map((side, index) => createTestbed(side, builds[index], work, shared)));
  } finally {
    for (const cleanUp of shared.cleanUps.reverse()) await cleanUp().catch((error) => errors.push(error));
    for (const error of errors) console.error(error.message);
  }
  if (errors.length > 0) throw new Error("The comparison can't remove all that it has created");
}

function createTestbed(side, build, work, shared) {
  const home = join(realpathSync(work), side);
  mkdirSync(home);
  const { PATH, DOCKER_HOST, TMPDIR } = process.env;
  return {
    side,
    home,
    shared,
    // Docker's names are shared with the other build, and with other runs.
    id: `${side}${randomBytes(4).toString('hex')}`,
    program: join(realpathSync(build), 'bin/devcluster.js'),
    env: { PATH, DOCKER_HOST, TMPDIR, HOME: home, GIT_CONFIG_NOSYSTEM: '1' },
    clusters: {},
  };
}

/** Resolves to the `name` and the `marathon` of the build's cluster of one node, which starts at the first call. */
export function provideCluster(testbed, runtime) {
  testbed.clusters[runtime] ??= startCluster(testbed, runtime);
  return testbed.clusters[runtime];
}

async function startCluster(testbed, runtime) {
  const { id, program, home, env, shared } = testbed;
  shared.signal.throwIfAborted();
  const name = `${id}-${runtime}`;
  const devcluster = (...args) => readOutput(process.execPath, [program, '-c', name, ...args], { cwd: home, env });
  const start = async () => {
    shared.cleanUps.push(() => devcluster('down', '--yes'));
    await devcluster('up', '--runtime', runtime, '--engine', 'embedded', '--nodes', '1', '--no-samples');
  };
  if (runtime === 'docker') {
    await importBaseImage(testbed);
    await trackNodeImage(shared, name, start);
  } else await start();
  return { name, marathon: JSON.parse(await devcluster('env', '--json')).MARATHON_URL };
}

/** With one base image, a build could find the other's layers in Docker's cache, and replace tasks by chance. */
async function importBaseImage(testbed) {
  const label = `${ownerLabel}=${testbed.id}`;
  testbed.baseImage = `devcluster-test/${testbed.id}:base`;
  testbed.shared.cleanUps.push(() => removeImages(label));
  const archive = packBusybox(findProgram('busybox'), testbed.home);
  await readOutput('docker', ['import', '--change', `LABEL ${label}`, archive, testbed.baseImage]);
}

/** Docker removes no image that has children, so this takes a round for each generation. */
async function removeImages(label, countBefore = Infinity) {
  const images = await listDocker('images', '--all', '--quiet', '--filter', `label=${label}`);
  if (images.length === 0) return;
  if (images.length >= countBefore) throw new Error(`Docker doesn't remove the images ${images.join(', ')}`);
  await runProgram('docker', ['rmi', '--force', ...images]);
  await removeImages(label, images.length);
}

/** If `start` builds a node image, the clean-up removes it. Docker keeps it if another cluster uses it by then. */
async function trackNodeImage({ cleanUps }, cluster, start) {
  const existing = await listDocker('images', '--format', '{{.Repository}}:{{.Tag}}', 'devcluster/node');
  let used = [];
  cleanUps.push(async () => {
    for (const image of used) if (!existing.includes(image)) await runProgram('docker', ['rmi', image]);
  });
  try {
    await start();
  } finally {
    used = await listDocker('ps', '--all', '--filter', `label=devcluster.cluster=${cluster}`, '--format', '{{.Image}}');
  }
}

/** Starts an empty registry, and resolves to its host and port. */
export async function provideRegistry({ shared }, folder) {
  const { host, close } = await startRegistry(folder);
  shared.cleanUps.push(close);
  return host;
}
