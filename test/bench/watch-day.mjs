// npm run bench watch-day [-- SAVES]: saves the files of three `{{image}}` apps in turn under one `deploy --watch` in
// Docker, 300 times by default, and shows whether saves get slower or anything keeps growing. Linux only.
import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { on, once } from 'node:events';
import { cpSync, mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { bin, cpuSeconds, median, pss, run, sleep } from './measure.mjs';
import { withCluster } from './one-cluster.mjs';

const saves = Number(process.argv[2] ?? 300);
if (!Number.isInteger(saves) || saves < 2) {
  console.error('usage: npm run bench watch-day [-- SAVES], with at least 2 saves');
  process.exit(2);
}
const comparedSaves = Math.min(20, saves >> 1);
const samplePoints = new Set([1, 2, 3, 4, 5, 6].map((sixth) => Math.ceil((saves * sixth) / 6)));
const apps = ['web', 'api', 'worker'];
const project = `bench-day-${process.pid}`;
const baseImage = `${project}-base:1`;
const docker = async (...args) => (await run('docker', args)).stdout.match(/\S+/g) ?? [];
const sum = (values) => values.reduce((a, b) => a + b, 0);
const printRow = (cells) => console.log(cells.map((cell) => String(cell).padStart(12)).join(''));

const definition = (app) => ({
  id: `/${app}`,
  cpus: 0.1,
  mem: 32,
  networks: [{ mode: 'container/bridge' }],
  container: { type: 'DOCKER', docker: { image: '{{image}}' }, portMappings: [{ containerPort: 8080, hostPort: 0 }] },
  healthChecks: [{ protocol: 'HTTP', path: '/' }],
});
const command = 'trap exit TERM; /busybox cat /www/index.html; /busybox httpd -f -p 8080 -h /www & wait';
const dockerfile = `FROM ${baseImage}\nCMD ["/busybox", "sh", "-c", "${command}"]\nCOPY index.html /www/\n`;
const busybox = (await run('sh', ['-c', 'command -v busybox']).catch(() => undefined))?.stdout.trim();

if (busybox && (await docker('version').catch(() => undefined)))
  await withCluster('', measure, 'docker').finally(removeImages);
else console.log('Skipped: this needs Docker and busybox.');

async function measure({ folder: parent, env, report }) {
  const folder = join(parent, project);
  // No version repeats, so that no build finds its layer in the cache.
  const save = (app) => writeFileSync(join(folder, app, 'index.html'), `${crypto.randomUUID()}\n`);
  makeBaseImage(join(parent, 'base'));
  await createProject(folder, save);
  const watch = spawn(process.execPath, [bin, 'deploy', '--watch', '--json', ...apps], { env, cwd: folder });
  // A deployment that fails prints no line of JSON.
  watch.stderr.on('data', (chunk) => {
    if (/^error: /m.test(chunk)) lines.throw(new Error(`${chunk}`));
  });
  const ended = once(watch, 'exit');
  const lines = on(createInterface({ input: watch.stdout }), 'line', { close: ['close'] });
  const seconds = [];
  try {
    await waitForDeployments(lines);
    printRow([
      'saves',
      'save, s',
      'open files',
      'watch, MiB',
      'nodes, MiB',
      'images',
      'containers',
      'nodes, CPU',
      'watch, CPU',
    ]);
    printRow([0, '', ...(await sampleIdleCluster(env.DEVCLUSTER_NAME, watch.pid))]);
    for (let i = 1; i <= saves; i++) {
      const startedAt = performance.now();
      save(apps[i % apps.length]);
      await waitForDeployments(lines);
      seconds.push((performance.now() - startedAt) / 1000);
      if (!samplePoints.has(i)) continue;
      const recent = median(seconds.slice(-comparedSaves)).toFixed(2);
      printRow([i, recent, ...(await sampleIdleCluster(env.DEVCLUSTER_NAME, watch.pid))]);
    }
  } finally {
    watch.kill();
    await ended;
  }
  const [first, last] = [seconds.slice(0, comparedSaves), seconds.slice(-comparedSaves)].map(median);
  report(`a save among the first ${comparedSaves}`, first, 's');
  report(`a save among the last ${comparedSaves}`, last, 's');
  report('last / first', last / first, '', 'at most 1.2');
}

function makeBaseImage(folder) {
  cpSync(busybox, join(folder, 'busybox'), { dereference: true });
  for (const library of `${spawnSync('ldd', [busybox]).stdout}`.match(/\/\S+/g) ?? [])
    cpSync(library, join(folder, library), { dereference: true });
  execFileSync('docker', ['import', '-', baseImage], {
    input: execFileSync('tar', ['-cC', folder, '.'], { maxBuffer: 1e8 }),
  });
}

async function createProject(folder, save) {
  for (const app of apps) {
    mkdirSync(join(folder, app), { recursive: true });
    writeFileSync(join(folder, app, 'Dockerfile'), dockerfile);
    writeFileSync(join(folder, app, 'marathon.json'), JSON.stringify(definition(app)));
    save(app);
  }
  const git = (...args) => run('git', ['-C', folder, '-c', 'user.name=a', '-c', 'user.email=a@example.com', ...args]);
  for (const args of [['init'], ['add', '.'], ['commit', '--no-gpg-sign', '-m', 'first']]) await git(...args);
}

/** Waits for the lines that --json prints after a save, one for each definition. */
async function waitForDeployments(lines) {
  const timer = setTimeout(() => lines.throw(new Error('a save was not deployed within two minutes')), 120_000);
  try {
    for (let count = 0; count < apps.length;) {
      const { value, done } = await lines.next();
      if (done) throw new Error('deploy --watch has ended');
      if (JSON.parse(value[0]).deployment) count++;
    }
  } finally {
    clearTimeout(timer);
  }
}

/** Lets the last save settle, and returns the cells of a row. CPU is a share of one core over ten seconds. */
async function sampleIdleCluster(cluster, watchPid) {
  await sleep(8000);
  const containers = await docker('ps', '--all', '--quiet', '--filter', `label=devcluster.cluster=${cluster}`);
  const nodePids = await listNodePids(cluster);
  const readCpu = () => [sum(nodePids.map(cpuSeconds)), cpuSeconds(watchPid)];
  const before = readCpu();
  await sleep(10_000);
  const shares = readCpu().map((after, i) => `${((after - before[i]) * 10).toFixed(1)} %`);
  const memory = [pss(watchPid), sum(nodePids.map(pss))].map(Math.round);
  return [
    readdirSync(`/proc/${watchPid}/fd`).length,
    ...memory,
    (await listImages()).length,
    containers.length,
    ...shares,
  ];
}

async function listNodePids(cluster) {
  const nodes = await docker('ps', '--quiet', '--filter', `name=${cluster}-node-`);
  const tables = await Promise.all(nodes.map((node) => docker('top', node, '-o', 'pid')));
  return tables.flatMap((table) => table.slice(1));
}

/** Lists the ids of the apps' images, also of those without a name. */
async function listImages() {
  const lists = apps.map((app) =>
    docker('images', '--quiet', '--filter', `label=devcluster.deploy.source=devcluster/${project}/${app}`),
  );
  return [...new Set((await Promise.all(lists)).flat())];
}

async function removeImages() {
  await docker('rmi', '--force', ...(await listImages()), baseImage).catch(() => {});
}
