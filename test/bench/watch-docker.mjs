// npm run bench watch-docker [-- RUNS [CHECKOUT]]: the time from a save under `deploy --watch` until only the new version of an
// `{{image}}` app answers at its URL, beside `docker build`, `docker rm -f` and `docker run` of the same app; and a
// `deploy` of five images that changes nothing. CHECKOUT is another built version, which is measured in the same way.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { makeBusyboxImage, makePerlImage } from './images.mjs';
import { fetchText, findFreePort } from './local-http.mjs';
import { commitAll, listPrograms, median, run, sleep, until } from './measure.mjs';
import { withCluster } from './one-cluster.mjs';

const runs = Number(process.argv[2] ?? 7);
const name = `bench-watch-${process.pid}`;
const docker = (...args) => run('docker', args);
const cases = [
  { title: 'one instance', instances: 1 },
  { title: 'three instances', instances: 3 },
  { title: 'SIGTERM ignored', instances: 1, ignoresSigterm: true },
  { title: 'BusyBox', instances: 1, isBusybox: true },
  { title: 'BusyBox, after ten idle seconds', instances: 1, isBusybox: true, idleMs: 10_000 },
];

/** As PID 1 of its container, the server ignores SIGTERM unless it has a handler. */
const serverSource = (version, { ignoresSigterm }) => `use IO::Socket::INET;
${ignoresSigterm ? '' : '$SIG{TERM} = sub { exit 0 };'}
my $server = IO::Socket::INET->new(Listen => 50, LocalPort => 8080, ReuseAddr => 1);
while (my $client = $server->accept) {
  while (<$client>) { last if /^\\r?$/ }
  print $client "HTTP/1.0 200 OK\\r\\n\\r\\n${version}";
}`;
const definition = ({ instances }) => ({
  id: '/web',
  instances,
  cpus: 0.1,
  mem: 32,
  networks: [{ mode: 'container/bridge' }],
  container: { type: 'DOCKER', docker: { image: '{{image}}' }, portMappings: [{ containerPort: 8080, hostPort: 0 }] },
  healthChecks: [{ protocol: 'HTTP', path: '/' }],
});

if (await docker('version').catch(() => undefined))
  for (const bin of listPrograms(process.argv[3]))
    await withCluster('', (cluster) => measure({ ...cluster, bin }), 'docker', bin).finally(removeImages);
else console.log('Skipped the saves in Docker: there is no docker program or engine.');

async function measure(cluster) {
  console.log(cluster.bin);
  const { baseImage, busyboxImage } = await makeBaseImages(cluster.folder);
  for (const [i, each] of cases.entries()) {
    if (each.isBusybox && !busyboxImage) {
      console.log('Skipped BusyBox: there is no /bin/busybox.');
      continue;
    }
    const folder = join(cluster.folder, `case-${i}`);
    mkdirSync(folder);
    const write = (file, content) => writeFileSync(join(folder, file), content);
    // No version repeats, so that no build finds its layer in the cache.
    const save = (version) =>
      each.isBusybox ? write('index.html', version) : write('server.pl', serverSource(version, each));
    const dockerfile = each.isBusybox
      ? `FROM ${busyboxImage}\nCOPY index.html /\n`
      : `FROM ${baseImage}\nCOPY server.pl /\nCMD ["perl", "/server.pl"]\n`;
    write('Dockerfile', dockerfile);
    write('.dockerignore', '.git\n');
    write('marathon.json', JSON.stringify(definition(each)));
    await commitAll(folder);
    const byHand = await measureByHand(folder, save);
    const watched = await measureWatch(cluster, folder, save, each.idleMs);
    cluster.report(`${each.title}: docker build, rm -f and run of one`, byHand, 's');
    cluster.report(`${each.title}: save under deploy -w`, watched, 's');
    cluster.report(`${each.title}: deploy -w / by hand`, median(watched) / median(byHand), '', 'at most 0.8');
  }
  cluster.report('deploy of five images without a change', await measureNoChange(cluster, baseImage), 's');
}

/** The images share one context, whose `node_modules` of 60,000 files is listed in .dockerignore. */
async function measureNoChange({ bin, env, folder }, baseImage) {
  const cwd = join(folder, name);
  for (let i = 0; i < 60_000; i++) {
    if (i % 20 === 0) mkdirSync(join(cwd, `node_modules/p${i / 20}`), { recursive: true });
    writeFileSync(join(cwd, `node_modules/p${Math.floor(i / 20)}/${i}.js`), '');
  }
  const write = (file, content) => writeFileSync(join(cwd, file), content);
  const ids = ['a', 'b', 'c', 'd', 'e'];
  for (const id of ids) write(`${id}.Dockerfile`, `FROM ${baseImage}\nCOPY ${id}.Dockerfile /\n`);
  write('apps.json', JSON.stringify(ids.map((id) => ({ ...definition({ instances: 0 }), id }))));
  const build = ids.map((id) => ({ app: `/${id}`, dockerfile: `${id}.Dockerfile` }));
  write('devcluster.yml', JSON.stringify({ apps: ['apps.json'], build }));
  write('.dockerignore', 'node_modules\n.git\n');
  write('.gitignore', 'node_modules\n');
  await commitAll(cwd);
  const seconds = [];
  for (let i = 0; i <= runs; i++)
    seconds.push((await run(process.execPath, [bin, 'deploy', '-c', env.DEVCLUSTER_NAME], { env, cwd })).seconds);
  return seconds.slice(1);
}

async function measureByHand(folder, save) {
  const port = await findFreePort();
  const replace = async () => {
    const image = `${name}:${crypto.randomUUID()}`;
    await docker('build', '--tag', image, folder);
    await docker('rm', '--force', name);
    await docker('run', '--detach', '--name', name, '--publish', `127.0.0.1:${port}:8080`, image);
  };
  try {
    save(crypto.randomUUID());
    await replace();
    return await measureSaves(new URL(`http://127.0.0.1:${port}`), (version) => {
      save(version);
      return replace();
    });
  } finally {
    await docker('rm', '--force', name);
  }
}

async function measureWatch({ bin, env }, cwd, save, idleMs) {
  const devcluster = (...args) => run(process.execPath, [bin, ...args], { env, cwd });
  const watch = spawn(process.execPath, [bin, 'deploy', '--watch', '--json', '--image', name], { env, cwd });
  watch.stderr.resume();
  try {
    await once(createInterface({ input: watch.stdout }), 'line', { signal: AbortSignal.timeout(60_000) });
    const { named } = JSON.parse((await devcluster('open', '/web', '--json')).stdout);
    return await measureSaves(new URL(named), save, idleMs);
  } finally {
    watch.kill();
    await devcluster('remove', '/web', '--force');
  }
}

/** Returns the seconds from each save to the first response after which only its version has answered for a second. */
async function measureSaves(url, save, idleMs = 200) {
  const seconds = [];
  for (let i = 0; i < runs; i++) {
    await sleep(idleMs);
    const version = crypto.randomUUID();
    const startedAt = performance.now();
    const saved = save(version);
    let onlyNewSince;
    const isSettled = (body) => {
      onlyNewSince = body === version ? (onlyNewSince ?? performance.now()) : undefined;
      return performance.now() - onlyNewSince > 1000;
    };
    await Promise.all([saved, until(() => fetchText(url).catch(() => ''), isSettled)]);
    seconds.push((onlyNewSince - startedAt) / 1000);
  }
  return seconds;
}

/** Makes the tests' image with Perl, and one with only BusyBox, from this machine's files, so that nothing is pulled. */
async function makeBaseImages(folder) {
  const baseImage = await makePerlImage(folder);
  if (!existsSync('/bin/busybox')) return { baseImage };
  return { baseImage, busyboxImage: await makeBusyboxImage(folder, `${name}:busybox`) };
}

async function removeImages() {
  const filters = [name, `devcluster/${name}/*`].map((pattern) => `--filter=reference=${pattern}`);
  const images = (await docker('images', '--format', '{{.Repository}}:{{.Tag}}', ...filters)).stdout.match(/\S+/g);
  if (images) await docker('rmi', '--force', ...images);
}
