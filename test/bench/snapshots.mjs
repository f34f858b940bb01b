// npm run bench snapshots [-- RUNS [FILE]]: `snapshot save` and `restore` of a container's volume with 100 MB and 1 GB,
// beside `docker stop`, `tar` and `docker start` by hand. Both ways of saving flush their file to the disk. The commands
// also wait for the app's health check. FILE has settings for the cluster, such as `engine: mesos`. It needs Docker,
// BusyBox and GNU time.
import { randomBytes } from 'node:crypto';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { loadavg, tmpdir } from 'node:os';
import { join } from 'node:path';
import { parse } from 'yaml';
import { makeBusyboxImage } from './images.mjs';
import { bin, median, run } from './measure.mjs';

const runs = Number(process.argv[2] ?? 5);
if (!Number.isInteger(runs) || runs < 1) {
  console.error('usage: npm run bench snapshots [-- RUNS [FILE]], with at least 1 run');
  process.exit(2);
}

const settings = process.argv[3] ? parse(readFileSync(process.argv[3], 'utf8')) : {};
const name = `bench-snapshots-${process.pid}`;
const image = `${name}:busybox`;
const command = ['sh', '-c', 'trap exit TERM; busybox sleep 100000 & wait'];
const fileMegabytes = 10;

if (!(await run('docker', ['version']).catch(() => undefined))) console.log('Skipped snapshots: there is no Docker.');
else if (!['/bin/busybox', '/usr/bin/time'].every(existsSync))
  console.log('Skipped snapshots: install busybox and time.');
else await compareSizes();

async function compareSizes() {
  const folder = mkdtempSync(join(tmpdir(), 'bench-snapshots-'));
  try {
    await makeBusyboxImage(folder, image);
    await startContainers(folder);
    for (const megabytes of [100, 1000]) {
      await fillVolumes(folder, megabytes);
      printMedians(megabytes, await measureRounds(folder));
    }
    console.log(`load average: ${loadavg()[0].toFixed(1)}`);
  } finally {
    await runDevcluster(folder, 'down', '--delete-data').catch(() => {});
    await run('docker', ['rm', '--force', name]).catch(() => {});
    await run('docker', ['rmi', image]).catch(() => {});
    rmSync(folder, { recursive: true, force: true });
  }
}

async function startContainers(folder) {
  const volumes = [
    { containerPath: 'data', mode: 'RW', persistent: { size: 1100 } },
    { containerPath: '/data', hostPath: 'data', mode: 'RW' },
  ];
  const app = {
    id: '/bench/db',
    role: 'bench',
    args: command,
    cpus: 0.1,
    mem: 64,
    container: { type: 'DOCKER', docker: { image }, volumes },
    healthChecks: [{ protocol: 'COMMAND', command: { value: 'exit 0' }, intervalSeconds: 1, delaySeconds: 0 }],
  };
  const config = { runtime: 'docker', engine: 'embedded', ...settings, samples: false, apps: ['db.json'] };
  writeFileSync(join(folder, 'db.json'), JSON.stringify(app));
  writeFileSync(join(folder, 'devcluster.yml'), JSON.stringify(config));
  await runDevcluster(folder, 'up');
  mkdirSync(join(folder, 'data'));
  await run('docker', ['run', '--detach', '--name', name, '--volume', `${folder}/data:/data`, image, ...command]);
}

async function fillVolumes(folder, megabytes) {
  const count = megabytes / fileMegabytes;
  const content = randomBytes(fileMegabytes << 20);
  for (let i = 1; i <= count; i++) writeFileSync(join(folder, 'data', String(i)), content);
  const script = `busybox head -c ${content.length} /dev/urandom >/data/1
    for i in $(busybox seq 2 ${count}); do busybox cp /data/1 /data/$i; done`;
  await runDevcluster(folder, 'exec', '/bench/db', '--', 'sh', '-c', script);
}

async function measureRounds(folder) {
  const byHand = (step) => run('sh', ['-ec', `docker stop ${name}; ${step}; docker start ${name}`], { cwd: folder });
  const variants = {
    'save by hand': () => byHand('tar -C data -cf hand.tar .; sync hand.tar'),
    save: () => runDevcluster(folder, 'snapshot', 'save', 'bench'),
    'restore by hand': () => byHand('mv data old; mkdir data; tar -C data -xf hand.tar'),
    restore: () => runDevcluster(folder, 'snapshot', 'restore', 'bench'),
    'restore --file': () =>
      runDevcluster(folder, 'snapshot', 'restore', '--file', `devcluster/.snapshots/${name}/bench.tar`),
  };
  const results = Object.fromEntries(Object.keys(variants).map((title) => [title, []]));
  for (let round = 0; round < runs; round++) {
    for (const [title, measure] of Object.entries(variants)) {
      // No variant pays for writing back the files of the one before it.
      await run('sync', []);
      results[title].push(await measure());
    }
    for (const path of ['hand.tar', 'old']) rmSync(join(folder, path), { recursive: true });
    await runDevcluster(folder, 'snapshot', 'remove', 'bench');
    await runDevcluster(folder, 'trash', 'empty');
  }
  return results;
}

/** @returns the command's seconds, and its peak memory in MB */
async function runDevcluster(folder, ...args) {
  const env = { ...process.env, XDG_STATE_HOME: folder, DEVCLUSTER_NAME: name };
  const report = join(folder, 'memory');
  const timed = ['--format', '%M', '--output', report, process.execPath, bin, ...args];
  const { seconds } = await run('/usr/bin/time', timed, { env, cwd: folder });
  return { seconds, megabytes: Number(readFileSync(report, 'utf8')) / 1024 };
}

function printMedians(megabytes, results) {
  const medianOf = (title, field) => median(results[title].map((result) => result[field]));
  for (const title of Object.keys(results)) {
    const seconds = medianOf(title, 'seconds');
    const ratio = seconds / medianOf(`${title.split(' ')[0]} by hand`, 'seconds');
    const details = title.endsWith('by hand')
      ? ''
      : `${ratio.toFixed(2)} times, ${medianOf(title, 'megabytes').toFixed(0)} MB of memory`;
    console.log(`${`${megabytes} MB, ${title}`.padEnd(26)} ${seconds.toFixed(2).padStart(6)} s  ${details}`.trimEnd());
  }
}
