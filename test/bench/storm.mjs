// npm run bench storm [-- --minutes 5 --clusters 6 --no-real]: clusters at work on a machine that has no time for them.
// Beside them short Node.js processes are started without end and files are written with fsync, as builds and installs
// do. A real ZooKeeper with the same ticks goes through the same, as the yardstick. Ends by itself, whatever happens.
import { spawn } from 'node:child_process';
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { loadavg, tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { writeUntil } from './acknowledged-writes.mjs';
import { devcluster, sleep } from './measure.mjs';
import { hasRealZooKeeper, startRealEnsemble } from './real-zookeeper.mjs';

const { values } = parseArgs({
  options: {
    minutes: { type: 'string', default: '5' },
    clusters: { type: 'string', default: '6' },
    realPath: { type: 'boolean', default: true },
    keep: { type: 'boolean', default: false },
  },
  allowNegative: true,
});
const seconds = Number(values.minutes) * 60;
const processes = 16;
const syncers = 6;
/** For what is under way when the storm is over. */
const lastAnswersMs = 90_000;

const state = mkdtempSync(join(tmpdir(), 'storm-'));
const names = Array.from({ length: Number(values.clusters) }, (_, i) => `storm-${i + 1}`);
const environment = (name) => ({ XDG_STATE_HOME: state, DEVCLUSTER_NAME: name, DEVCLUSTER_RUNTIME: 'process' });
let ended = false;
const results = [];
let real;
let load = [];
process.once('SIGINT', () => (ended = true));

try {
  for (const name of names) await devcluster(environment(name), 'up');
  real = values.realPath && hasRealZooKeeper() ? await startRealEnsemble(['forceSync=no']) : undefined;
  const clusters = await Promise.all(names.map(describe));
  // Elections of the start are none of the storm's.
  const before = clusters.map(({ name }) => countLosses(name));
  load = startLoad();
  const clock = setTimeout(() => (ended = true), seconds * 1000);
  const loads = [];
  const sampler = setInterval(() => loads.push(loadavg()[0]), 5000);
  const [realResult] = await within(seconds * 1000 + lastAnswersMs, [
    real && writeUntil(real.hosts.join(','), () => ended),
    ...clusters.map(work),
  ]);
  clearTimeout(clock);
  clearInterval(sampler);
  await endLoad();
  for (const [i, result] of results.entries()) result.losses = difference(countLosses(result.name), before[i]);
  print(results, realResult, loads);
} finally {
  ended = true;
  await endLoad();
  await real?.stop();
  if (!values.keep) {
    for (const name of names)
      await devcluster(environment(name), 'down', '--delete-data').catch((error) => console.error(error.message));
    rmSync(state, { recursive: true, force: true });
  }
}

/** Nothing that hangs may keep the machine busy. */
async function within(ms, work) {
  let timer;
  const tooLong = new Promise((_, reject) => {
    timer = setTimeout(() => reject(new Error('the storm did not end in time')), ms);
  });
  return Promise.race([tooLong, Promise.all(work)]).finally(() => clearTimeout(timer));
}

async function describe(name) {
  const status = JSON.parse((await devcluster(environment(name), 'status', '--json')).stdout);
  const urls = (component) =>
    status.nodes.flatMap(({ services }) => services.filter((s) => s.component === component).map(({ url }) => url));
  return { name, hosts: status.endpoints.zookeeper, marathons: urls('marathon'), masters: urls('mesos-master') };
}

/** All that is asked of one cluster while the storm lasts. */
async function work(cluster) {
  const result = { name: cluster.name, requests: 0, refusals: new Map(), longestMs: 0 };
  results.push(result);
  const [writes] = await Promise.all([
    writeUntil(cluster.hosts, () => ended),
    deploy(cluster, result),
    read(cluster, result),
  ]);
  Object.assign(result, writes);
}

/** A deployment every few seconds, through any of the Marathons. */
async function deploy({ marathons }, result) {
  for (let round = 0; !ended; round++) {
    const app = { cmd: 'exec sleep 1000', cpus: 0.01, mem: 8, instances: 2, env: { ROUND: String(round) } };
    await request(result, `${marathons[round % marathons.length]}/v2/apps//storm?force=true`, {
      method: 'PUT',
      headers: { 'Content-Type': 'application/json' },
      body: JSON.stringify(app),
    });
    await pause(3000 + Math.random() * 2000);
  }
}

async function read({ marathons, masters }, result) {
  const urls = [...marathons.map((url) => `${url}/v2/apps`), ...masters.map((url) => `${url}/state`)];
  for (let round = 0; !ended; round++) {
    await request(result, urls[round % urls.length]);
    await pause(500);
  }
}

async function request(result, url, options) {
  const started = performance.now();
  result.requests++;
  let refusal;
  try {
    const answer = await fetch(url, { ...options, signal: AbortSignal.timeout(60_000) });
    const text = await answer.text();
    if (!answer.ok) refusal = `${answer.status} ${text.slice(0, 100)}`;
  } catch (error) {
    refusal = error.cause?.code ?? error.message;
  }
  result.longestMs = Math.max(result.longestMs, performance.now() - started);
  if (refusal === undefined) return;
  const reason = `${options?.method ?? 'GET'} ${new URL(url).pathname}: ${refusal}`;
  console.error(new Date().toISOString(), result.name, reason);
  result.refusals.set(reason, (result.refusals.get(reason) ?? 0) + 1);
}

/** What the services' own logs say about leaderships that ended. */
function countLosses(name) {
  const signs = {
    zookeeper: / not leading any more/g,
    'mesos-master': / Lost (candidacy|leadership)|mesos-master ended/g,
    marathon: / ending.*(leadership|loading)/g,
  };
  const nodes = join(state, 'devcluster', name, 'nodes');
  const count = (component, sign) => {
    let found = 0;
    for (const node of readdirSync(nodes)) {
      const folder = join(nodes, node, 'logs');
      for (const file of readdirSync(folder).filter((log) => log.startsWith(`${component}.log`)))
        found += readFileSync(join(folder, file), 'utf8').match(sign)?.length ?? 0;
    }
    return found;
  };
  return Object.fromEntries(Object.entries(signs).map(([component, sign]) => [component, count(component, sign)]));
}

function difference(now, before) {
  return Object.fromEntries(Object.entries(now).map(([component, count]) => [component, count - before[component]]));
}

function startLoad() {
  const shell = (script) =>
    spawn('timeout', [`${seconds + 30}`, 'sh', '-c', script], { stdio: 'ignore', detached: true });
  const start = `while :; do '${process.execPath}' -e 0; done`;
  const write = (i) => `while :; do dd if=/dev/zero of='${state}/sync-${i}' bs=64k count=64 conv=fsync; done`;
  return [
    ...Array.from({ length: processes }, () => shell(start)),
    ...Array.from({ length: syncers }, (_, i) => shell(write(i))),
  ];
}

async function endLoad() {
  const ending = load;
  load = [];
  for (const { pid } of ending) {
    try {
      process.kill(-pid, 'SIGKILL');
    } catch {
      // It has ended.
    }
  }
}

/** Ends early when the storm does. */
async function pause(ms) {
  const until = performance.now() + ms;
  while (!ended && performance.now() < until) await sleep(Math.min(100, until - performance.now()));
}

function print(clusters, realResult, loads) {
  const sum = (values) => values.reduce((a, b) => a + b, 0);
  const row = (what, ...cells) => console.log(what.padEnd(44), ...cells.map((cell) => String(cell).padStart(12)));
  console.log(`${seconds} s, ${clusters.length} clusters, load average ${loads.map((x) => x.toFixed(0)).join(' ')}`);
  row('', 'devcluster', 'real, one');
  for (const component of ['zookeeper', 'mesos-master', 'marathon'])
    row(`leaderships lost: ${component}`, sum(clusters.map(({ losses }) => losses[component])), '');
  const compare = (what, of, combine) =>
    row(what, combine(clusters.map(of)), realResult ? combine([of(realResult)]) : '-');
  const most = (values) => Math.round(Math.max(...values));
  compare('connections lost by a ZooKeeper client', (r) => r.disconnects, sum);
  compare('its sessions lost', (r) => r.expired, sum);
  compare('its writes acknowledged', (r) => r.written, sum);
  compare('acknowledged writes lost', (r) => r.lost, sum);
  compare('longest time between two writes, ms', (r) => r.gapMs, most);
  row('requests to Marathon and Mesos', sum(clusters.map((r) => r.requests)), '');
  row('longest of them, ms', most(clusters.map((r) => r.longestMs)), '');
  const refusals = clusters.flatMap((r) => [...r.refusals].map(([reason, count]) => `${count} x ${r.name} ${reason}`));
  row('requests refused', refusals.length, '');
  for (const refusal of refusals) console.log(`  ${refusal}`);
}
