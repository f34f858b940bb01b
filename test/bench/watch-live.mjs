// npm run bench watch-live [-- RUNS]: the time from a save in a live folder until the app's URL answers with it, beside
// `docker compose watch` with the same app, whose Dockerfile has a step of two seconds after its COPY. It needs Docker,
// Compose 2.23 or later, /bin/busybox, and npm's registry for nodemon.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { findCompose, findSkipReason } from './compose.mjs';
import { makeNodeImage } from './images.mjs';
import { fetchText, findFreePort } from './local-http.mjs';
import { bin, commitAll, median, run, sleep, until } from './measure.mjs';
import { withCluster } from './one-cluster.mjs';

const runs = Number(process.argv[2] ?? 7);
const name = `bench-live-${process.pid}`;
const reloader = 'exec node /node_modules/nodemon/bin/nodemon.js --watch /app/src /app/src/server.js';
const cases = [
  { title: 'nodemon', cmd: reloader, action: 'sync', aim: 'at most 0.45' },
  { title: 'no reloader', action: 'sync+restart', aim: 'at most 1' },
];
const definition = {
  id: '/web',
  cpus: 1,
  mem: 256,
  networks: [{ mode: 'container/bridge' }],
  container: { type: 'DOCKER', docker: { image: 'web:1' }, portMappings: [{ containerPort: 8080, hostPort: 0 }] },
  healthChecks: [{ protocol: 'HTTP', path: '/' }],
};
const dockerfile = `FROM ${name}:node\nCOPY src /app/src\nRUN busybox sleep 2\nCMD ["node", "/app/src/server.js"]\n`;
const serverSource = (version) => `process.on('SIGTERM', () => process.exit());
require('node:http').createServer((request, response) => response.end('${version}')).listen(8080);\n`;

const compose = await findCompose();
const skipReason = await findSkipReason(compose);
if (skipReason) console.log(`Skipped the live saves: ${skipReason}.`);
else await withCluster('', measure, 'docker').finally(removeImages);

async function measure(cluster) {
  const tools = join(cluster.folder, 'tools');
  await run('npm', ['install', '--prefix', tools, '--install-strategy=nested', '--prefer-offline', 'nodemon@3']);
  await makeNodeImage(cluster.folder, `${name}:node`, join(tools, 'node_modules/nodemon'));
  for (const [i, each] of cases.entries()) {
    const folder = join(cluster.folder, `${name}-${i}`);
    mkdirSync(join(folder, 'src'), { recursive: true });
    const write = (file, content) => writeFileSync(join(folder, file), content);
    const save = (version) => write('src/server.js', serverSource(version));
    const port = await findFreePort();
    const develop = { watch: [{ action: each.action, path: 'src', target: '/app/src' }] };
    const command = each.cmd && ['sh', '-c', each.cmd];
    write(
      'compose.yml',
      JSON.stringify({ services: { web: { build: '.', command, ports: [`127.0.0.1:${port}:8080`], develop } } }),
    );
    write(
      'devcluster.yml',
      JSON.stringify({ build: [{ app: '/web', live: { folders: { src: '/app/src' }, cmd: each.cmd } }] }),
    );
    write('marathon.json', JSON.stringify(definition));
    write('Dockerfile', dockerfile);
    write('.dockerignore', '.git\n');
    save('first');
    await commitAll(folder);
    const ours = await measureDevcluster(cluster, folder, save);
    save('first');
    const theirs = await measureCompose(folder, port, save);
    cluster.report(`${each.title}: save under deploy --watch`, ours, 's');
    cluster.report(`${each.title}: docker compose watch, ${each.action}`, theirs, 's');
    cluster.report(`${each.title}: devcluster / Compose`, median(ours) / median(theirs), '', each.aim);
  }
}

async function measureDevcluster({ env }, cwd, save) {
  const devcluster = (...args) => run(process.execPath, [bin, ...args, '-c', env.DEVCLUSTER_NAME], { env, cwd });
  const watch = spawn(process.execPath, [bin, 'deploy', '--watch', '--json', '-c', env.DEVCLUSTER_NAME], {
    env,
    cwd,
    stdio: ['ignore', 'pipe', 'ignore'],
  });
  try {
    await once(watch.stdout, 'data', { signal: AbortSignal.timeout(120_000) });
    return await measureSaves(new URL(JSON.parse((await devcluster('open', '/web', '--json')).stdout).named), save);
  } finally {
    watch.kill();
    await devcluster('remove', '/web', '--force');
  }
}

async function measureCompose(cwd, port, save) {
  const [program, ...prefix] = compose.commandLine;
  // `watch` builds too, but a failure of that build would only show as a timeout.
  await compose(cwd, 'build');
  const watch = spawn(program, [...prefix, 'watch'], { cwd, stdio: 'ignore', detached: true });
  try {
    return await measureSaves(new URL(`http://127.0.0.1:${port}`), save);
  } finally {
    process.kill(-watch.pid);
    await compose(cwd, 'down', '--rmi', 'local', '--timeout', '0');
  }
}

/** The pause before each save lets the previous one end. It varies, so that no save keeps step with a poll. */
async function measureSaves(url, save) {
  const waitFor = (version) =>
    until(
      () => fetchText(url).catch(() => ''),
      (body) => body === version,
    );
  await waitFor('first');
  const seconds = [];
  for (let i = 0; i < runs; i++) {
    await sleep(2000 + 1000 * Math.random());
    const version = crypto.randomUUID();
    const startedAt = performance.now();
    save(version);
    await waitFor(version);
    seconds.push((performance.now() - startedAt) / 1000);
  }
  return seconds;
}

async function removeImages() {
  const filters = [name, `devcluster/${name}-*`].map((pattern) => `--filter=reference=${pattern}`);
  const images = (await run('docker', ['images', '--format', '{{.Repository}}:{{.Tag}}', ...filters])).stdout.match(
    /\S+/g,
  );
  if (images) await run('docker', ['rmi', '--force', ...images]);
}
