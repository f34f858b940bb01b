// npm run bench parallel [-- RUNS]: `up` of twelve container apps in twelve files, each of which listens after two seconds,
// with default settings, beside `docker compose up --wait` of the same containers. Both run the same health check
// in the container: devcluster with Marathon's default times, and Compose every second. It needs Docker, BusyBox, and
// Compose 2 or later as a plugin or in the PATH.
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { loadavg, tmpdir } from 'node:os';
import { join } from 'node:path';
import { findCompose, findSkipReason } from './compose.mjs';
import { makeBusyboxImage } from './images.mjs';
import { bin, median, run } from './measure.mjs';

const runs = Number(process.argv[2] ?? 5);
if (!Number.isInteger(runs) || runs < 1) {
  console.error('usage: npm run bench parallel [-- RUNS], with at least 1 run');
  process.exit(2);
}

const name = `bench-parallel-${process.pid}`;
const image = `${name}:busybox`;
const appNames = Array.from({ length: 12 }, (_, i) => `app-${i + 1}`);
const script = 'trap exit TERM; busybox sleep 2; echo ok >/index.html; busybox httpd -f -p 8080 -h / & wait';
const command = ['sh', '-c', script];
const check = 'busybox wget -q -O /dev/null http://127.0.0.1:8080/';
const variants = [
  { title: 'docker compose up --wait', measure: measureCompose },
  { title: 'up from no cluster', measure: measureUp },
  { title: 'up on a running cluster', measure: measureUp, isRunning: true },
];

const compose = await findCompose();
const skipReason = await findSkipReason(compose);
if (skipReason) console.log(`Skipped the parallel start: ${skipReason}.`);
else await compareVariants();

async function compareVariants() {
  const folder = mkdtempSync(join(tmpdir(), 'bench-parallel-'));
  try {
    await makeBusyboxImage(folder, image);
    writeDefinitions(folder);
    // The first cluster builds the nodes' image, which must not be measured.
    await runUp(folder, {});
    await runDevcluster(folder, 'down', '--delete-data');
    printMedians(await measureRounds(folder));
  } finally {
    await runDevcluster(folder, 'down', '--delete-data').catch(() => {});
    await run('docker', ['rmi', image]).catch(() => {});
    rmSync(folder, { recursive: true, force: true });
  }
}

/** Each round starts with another variant, so that a change of the machine's load affects all of them alike. */
async function measureRounds(folder) {
  const results = variants.map((variant) => ({ ...variant, times: [] }));
  for (let round = 0; round < runs; round++)
    for (const i of results.keys()) {
      const result = results[(round + i) % results.length];
      const seconds = await result.measure(folder, result);
      result.times.push(seconds);
      console.error(`${result.title}: ${seconds.toFixed(2)} s`);
    }
  return results;
}

function writeDefinitions(folder) {
  const app = {
    args: command,
    cpus: 0.1,
    mem: 32,
    networks: [{ mode: 'container/bridge' }],
    container: { type: 'DOCKER', docker: { image }, portMappings: [{ containerPort: 8080, hostPort: 0 }] },
    healthChecks: [{ protocol: 'COMMAND', command: { value: check } }],
  };
  const service = {
    image,
    command,
    cpu_shares: Math.round(app.cpus * 1024),
    mem_limit: `${app.mem}m`,
    ports: ['127.0.0.1::8080'],
    healthcheck: { test: check, interval: '1s', retries: 300 },
  };
  mkdirSync(join(folder, 'apps'));
  for (const id of appNames)
    writeFileSync(join(folder, 'apps', `${id}.json`), JSON.stringify({ id: `/${id}`, ...app }));
  const services = Object.fromEntries(appNames.map((id) => [id, service]));
  writeFileSync(join(folder, 'compose.yaml'), JSON.stringify({ name: `${name}-compose`, services }));
}

async function measureCompose(folder) {
  try {
    return (await compose(folder, 'up', '--wait')).seconds;
  } finally {
    await compose(folder, 'down', '--timeout', '0');
  }
}

async function measureUp(folder, { isRunning }) {
  if (isRunning) await runUp(folder, {});
  const { seconds } = await runUp(folder, { apps: appNames.map((id) => `apps/${id}.json`) });
  const apps = JSON.parse((await runDevcluster(folder, 'apps', '--json')).stdout);
  if (apps.filter((app) => app.tasksHealthy === 1).length !== appNames.length)
    throw new Error(`up has ended before all apps were healthy: ${JSON.stringify(apps)}`);
  await runDevcluster(folder, 'down', '--delete-data');
  return seconds;
}

function runUp(folder, settings) {
  const config = { runtime: 'docker', samples: false, ...settings };
  writeFileSync(join(folder, 'devcluster.yml'), JSON.stringify(config));
  return runDevcluster(folder, 'up');
}

function runDevcluster(folder, ...args) {
  const env = { ...process.env, XDG_STATE_HOME: folder, DEVCLUSTER_NAME: name };
  return run(process.execPath, [bin, ...args], { env, cwd: folder });
}

function printMedians(results) {
  const composeSeconds = median(results[0].times);
  for (const { title, times } of results) {
    const seconds = median(times);
    const ratio = (seconds / composeSeconds).toFixed(2);
    console.log(`${title.padEnd(34)} ${seconds.toFixed(2).padStart(6)} s  ${ratio} times Compose`);
  }
  console.log(`load average: ${loadavg()[0].toFixed(1)}`);
}
