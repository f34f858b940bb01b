// npm run test:laptop: installs the packed package in a machine like a user's, and runs checks.mjs there.
// The machine has Debian 13 with systemd, cgroup v2 and Docker, and no network beyond the link to this script.
//
// It needs root on Debian for amd64, 4 GB of memory, and the packages of requirements.mjs. The first run builds an
// image from apt's mirror, and later runs boot a copy offline; delete ~/.cache/devcluster-laptop to build it again. The
// machine has one CPU, and neither swap nor the cpuset controller. Its kernel doesn't boot on a processor with Intel's
// AMX (`amx_tile` in /proc/cpuinfo), and then logs "ptrace set fp regs failed".
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { constants, homedir } from 'node:os';
import { join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { ensureImage, startCommand, withMachine } from './machine.mjs';
import { listMissingRequirements } from './requirements.mjs';

/** Packing isn't interrupted, since it changes package.json and starts a cluster, and undoes both at its end. */
async function packPackage({ workspace }) {
  const cwd = fileURLToPath(new URL('../..', import.meta.url));
  await startCommand(['npm', 'pack', '--pack-destination', workspace], { cwd }).ended;
  const name = readdirSync(workspace).find((each) => each.endsWith('.tgz'));
  return readFileSync(join(workspace, name));
}

async function testPackage(run) {
  const image = await ensureImage(run);
  run.signal.throwIfAborted();
  console.log('Packing devcluster');
  const archive = await packPackage(run);
  run.signal.throwIfAborted();
  console.log('Booting the machine');
  await withMachine(run, image, async (runInMachine) => {
    console.log('Installing devcluster');
    await runInMachine('cat >package.tgz && npm install --global --offline --prefix ~/.local ./package.tgz', {
      input: archive,
    });
    await runInMachine('cat >checks.mjs && mkdir project && cd project && PATH=~/.local/bin:$PATH node ../checks.mjs', {
      input: readFileSync(new URL('checks.mjs', import.meta.url)),
      stdout: 'inherit',
    });
  });
}

const missing = listMissingRequirements();
if (missing.length > 0) {
  for (const requirement of missing) console.error(`test:laptop needs ${requirement}`);
  process.exit(1);
}

const interrupt = new AbortController();
for (const name of ['SIGINT', 'SIGTERM', 'SIGHUP'])
  process.on(name, () => {
    process.exitCode = 128 + constants.signals[name];
    interrupt.abort(new Error(`It was interrupted by ${name}.`));
  });

const cache = resolve(process.env.XDG_CACHE_HOME || join(homedir(), '.cache'), 'devcluster-laptop');
mkdirSync(cache, { recursive: true });
const workspace = mkdtempSync(join(cache, 'run-'));
try {
  await testPackage({ cache, workspace, signal: interrupt.signal });
  console.log('test:laptop passed.');
} catch (error) {
  console.error(`test:laptop failed. ${(interrupt.signal.reason ?? error).message}`);
  process.exitCode ??= 1;
} finally {
  rmSync(workspace, { recursive: true, force: true });
}
