// npm run bench watch-docker [-- RUNS]: the time from a save under `deploy --watch` until only the new version of an
// `{{image}}` app answers at its URL, beside `docker build`, `docker rm -f` and `docker run` of the same app.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, writeFileSync } from 'node:fs';
import { get } from 'node:http';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { text } from 'node:stream/consumers';
import { pathToFileURL } from 'node:url';
import { build } from 'esbuild';
import { bin, median, run, sleep, until } from './measure.mjs';
import { withCluster } from './one-cluster.mjs';

const runs = Number(process.argv[2] ?? 7);
const name = `bench-watch-${process.pid}`;
const docker = (...args) => run('docker', args);
const cases = [
  { title: 'one instance', instances: 1, aim: 'at most 1.3' },
  { title: 'three instances', instances: 3, aim: 'at most 2' },
  { title: 'SIGTERM ignored', instances: 1, ignoresSigterm: true, aim: 'at most 1.3' },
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

if (await docker('version').catch(() => undefined)) await withCluster('', measure, 'docker').finally(removeImages);
else console.log('Skipped the saves in Docker: there is no docker program or engine.');

async function measure(cluster) {
  const baseImage = await makeBaseImage(cluster.folder);
  for (const [i, each] of cases.entries()) {
    const folder = join(cluster.folder, `case-${i}`);
    mkdirSync(folder);
    const write = (file, content) => writeFileSync(join(folder, file), content);
    // No version repeats, so that no build finds its layer in the cache.
    const save = (version) => write('server.pl', serverSource(version, each));
    write('Dockerfile', `FROM ${baseImage}\nCOPY server.pl /\nCMD ["perl", "/server.pl"]\n`);
    write('.dockerignore', '.git\n');
    write('marathon.json', JSON.stringify(definition(each)));
    const git = (...args) => run('git', ['-C', folder, '-c', 'user.name=a', '-c', 'user.email=a@example.com', ...args]);
    for (const args of [['init'], ['add', '.'], ['commit', '--no-gpg-sign', '-m', 'first']]) await git(...args);
    const byHand = median(await measureByHand(folder, save));
    const watched = median(await measureWatch(cluster, folder, save));
    cluster.report(`${each.title}: docker build, rm -f and run of one`, byHand, 's');
    cluster.report(`${each.title}: save under deploy -w`, watched, 's');
    cluster.report(`${each.title}: deploy -w / by hand`, watched / byHand, '', each.aim);
  }
}

async function measureByHand(folder, save) {
  const probe = createServer().listen(0, '127.0.0.1');
  await once(probe, 'listening');
  const { port } = probe.address();
  probe.close();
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

async function measureWatch({ env }, cwd, save) {
  const devcluster = (...args) => run(process.execPath, [bin, ...args], { env, cwd });
  const watch = spawn(process.execPath, [bin, 'deploy', '--watch', '--json', '--image', name], { env, cwd });
  watch.stderr.resume();
  try {
    await once(createInterface({ input: watch.stdout }), 'line', { signal: AbortSignal.timeout(60_000) });
    const { named } = JSON.parse((await devcluster('open', '/web', '--json')).stdout);
    return await measureSaves(new URL(named), save);
  } finally {
    watch.kill();
    await devcluster('remove', '/web', '--force');
  }
}

/** Returns the seconds from each save to the first response after which only its version has answered for a second. */
async function measureSaves(url, save) {
  const seconds = [];
  for (let i = 0; i < runs; i++) {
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
    await sleep(200);
  }
  return seconds;
}

/** Not every system resolves names below .localhost. */
async function fetchText({ host, port }) {
  const [response] = await once(get({ host: '127.0.0.1', port, headers: { host }, agent: false }), 'response');
  return text(response);
}

/** Makes the tests' image with Perl from this machine's files, so that nothing is pulled. */
async function makeBaseImage(folder) {
  const contents = "export * from '../docker/tiny-image.ts'; export * from '../docker/test-engine.ts';";
  const outfile = join(folder, 'tiny-image.mjs');
  const banner = { js: `import { createRequire as c } from 'node:module'; const require = c(import.meta.url);` };
  const stdin = { contents, resolveDir: import.meta.dirname };
  await build({ stdin, outfile, banner, bundle: true, platform: 'node', format: 'esm' });
  const { makeTinyImage, testEngine, tinyImage } = await import(pathToFileURL(outfile));
  await makeTinyImage(testEngine);
  return tinyImage;
}

async function removeImages() {
  const images = (await docker('images', '--format', '{{.Repository}}:{{.Tag}}', name)).stdout.match(/\S+/g);
  if (images) await docker('rmi', '--force', ...images);
}
