// npm run test:released [-- COMMIT…]: clusters of released versions, opened with this one. The default is all releases.
//
// Builds each commit in CHANGELOG.md from this repository's history, makes clusters with it (as processes, and in
// Docker where an engine answers; running, stopped, and removed with their data kept) and checks after `up` of this
// version that everything is there. From 0.14.0 on, it also follows the catalog's databases into new clusters. For
// 0.15.0, it restores the snapshot that a plain `down` has saved.
import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { isolateSettings } from '../support/isolate-settings.mjs';
import { checkDatabases, hasDatabases } from './catalog.mjs';
import { check, checkSnapshotOfDown, fill, tasksOf } from './contents.mjs';
import { exitOnSignals, runInterruptibly } from './interruption.mjs';
import { hasEngine } from './programs.mjs';
import { buildCommit, listReleases, root } from './releases.mjs';

isolateSettings();
const released = listReleases();
const wanted = process.argv.length > 2 ? process.argv.slice(2) : released;
const unknown = wanted.find((version) => !released.includes(version));
if (unknown) {
  console.error(`${unknown} isn't in CHANGELOG.md, which has ${released.join(', ')}`);
  process.exit(2);
}

const work = mkdtempSync(join(tmpdir(), 'devcluster-released-'));
process.on('exit', () => rmSync(work, { recursive: true, force: true }));
exitOnSignals();

/** What the old version does to a cluster, and what this one does to open it. */
const meetings = {
  running: { left: [], opened: ['up'] },
  stopped: { left: ['stop'], opened: ['up'] },
  kept: { left: ['down', '--keep-data'], opened: ['up'] },
  // Only `up` isolates a cluster, so `start` refuses an open one in Docker without the variable.
  'without node-2': { left: ['node', 'kill', 'node-2'], opened: ['start'], variables: { DEVCLUSTER_ALLOWED: 'all' } },
};
const runtimes = ['process', ...((await hasEngine()) ? ['docker'] : [])];
if (runtimes.length === 1) console.log('- Docker: skipped, since no engine answers');

for (const version of wanted) await checkRelease(version);

async function checkRelease(commit) {
  const clone = await runInterruptibly((signal) => buildCommit(commit, join(work, commit), signal));
  for (const runtime of runtimes)
    for (const [state, meeting] of Object.entries(meetings))
      await report(`${commit} ${runtime}, ${state}`, () => open(clone, runtime, meeting, commit));
  if (commit === '39961f8')
    for (const runtime of runtimes)
      await report(`${commit} ${runtime}, removed with a snapshot`, () => openRemoved(clone, runtime));
  if (released.indexOf(commit) < released.indexOf('04177ef')) return;
  for (const runtime of runtimes) {
    const title = `${commit} ${runtime}, the catalog's databases`;
    const home = mkdtempSync(join(work, 'home-'));
    const programs = { old: programIn(clone, home), current: programIn(root, home) };
    if (await hasDatabases(runtime)) await report(title, () => checkDatabases(programs, home, runtime));
    else console.log(`- ${title}: skipped, since PostgreSQL or Redis is missing`);
  }
}

async function report(title, run) {
  try {
    await run();
    console.log(`✔ ${title}`);
  } catch (error) {
    console.log(`✖ ${title}\n  ${error.message.trim().replaceAll('\n', '\n  ')}`);
    process.exitCode = 1;
  }
}

async function open(clone, runtime, { left, opened, variables }, commit) {
  const home = mkdtempSync(join(work, 'home-'));
  const [old, current] = [programIn(clone, home), programIn(root, home, variables)];
  try {
    await old(['up', '--runtime', runtime, '--engine', 'embedded']);
    await fill(old);
    const { MARATHON_URL: marathon } = await old(['env']);
    const before = await tasksOf(marathon);
    if (left.length > 0) await old(left);
    await current(opened);
    await check(current);
    // Tasks outlive their nodes' replacement; nodes from before 0.14.0 stop with their tasks.
    const isRolling = released.indexOf(commit) >= released.indexOf('04177ef');
    const kept = runtime === 'process' && left.length === 0 && isRolling;
    const after = kept ? await tasksOf(marathon) : before;
    if (after.join() !== before.join())
      throw new Error(`other tasks run now:\n${before.join('\n')}\n→\n${after.join('\n')}`);
  } finally {
    await current(['down', '--delete-data']);
  }
}

async function openRemoved(clone, runtime) {
  const home = mkdtempSync(join(work, 'home-'));
  const [old, current] = [programIn(clone, home), programIn(root, home, { DEVCLUSTER_RUNTIME: runtime })];
  try {
    await old(['up', '--runtime', runtime, '--engine', 'embedded']);
    await fill(old);
    await checkSnapshotOfDown(old, current);
  } finally {
    await current(['down', '--delete-data']);
  }
}

/** @returns runs commands of the devcluster in a folder, on a cluster in the given home */
function programIn(folder, home, variables = {}) {
  const env = { PATH: process.env.PATH, HOME: home, XDG_STATE_HOME: join(home, 'state'), ...variables };
  return (args, input = '') =>
    new Promise((done, failed) => {
      const all = [
        join(folder, 'bin/devcluster.js'),
        '-c',
        // Docker's names are shared with other runs of this script.
        `released-${process.pid}`,
        ...(args[0] === 'exec' ? [] : ['--json']),
        // Up to 0.15.0, --yes makes a plain `down` delete the data.
        ...(args[0] === 'exec' || args.join() === 'down' ? [] : ['--yes']),
        ...args,
      ];
      const child = execFile(process.execPath, all, { cwd: home, env, timeout: 300_000 }, (error, stdout, stderr) => {
        const message = `devcluster ${args.join(' ')}: ${error?.code}\n${stdout}${stderr}`;
        if (error) failed(Object.assign(new Error(message), { exitCode: error.code }));
        else done(args[0] === 'exec' ? stdout : JSON.parse(stdout || 'null'));
      });
      child.stdin.end(input);
    });
}
