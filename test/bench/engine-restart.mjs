// How long a cluster with tasks takes to be whole again after its engine was restarted, beside what the engine takes to
// bring the containers back. In an engine of its own, for which it needs root on Linux.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import Docker from 'dockerode';
import { build } from 'esbuild';
import { bin, run, until } from './measure.mjs';

const nodes = 3;
const tasks = 4;

/** @param {(what: string, seconds: number) => void} note is told each figure */
export async function measureRestart(note) {
  const folder = mkdtempSync(join(tmpdir(), 'bench-restart-'));
  const outfile = join(folder, 'own-engine.mjs');
  const entryPoints = [fileURLToPath(new URL('../docker/own-engine.ts', import.meta.url))];
  await build({ entryPoints, outfile, bundle: true, platform: 'node', format: 'esm', logLevel: 'error' });
  const engine = await (await import(outfile)).startOwnEngine();
  const env = {
    ...process.env,
    DOCKER_HOST: `unix://${engine.socketPath}`,
    XDG_STATE_HOME: folder,
    DEVCLUSTER_NAME: `restart-${process.pid}`,
  };
  const [prefix, ...before] = engine.prefix;
  const devcluster = async (...args) =>
    (await run(prefix, [...before, process.execPath, bin, ...args], { env, cwd: folder })).stdout;
  try {
    await engine.start();
    await devcluster('up', '--runtime', 'docker', '--engine', 'embedded', '--no-samples', '--nodes', String(nodes));
    const script = "require('http').createServer((_, answer) => answer.end('here')).listen(process.env.PORT0)";
    const args = ['/usr/local/bin/node', '-e', script];
    const app = { id: '/web', args, cpus: 0.1, mem: 32, instances: tasks, portDefinitions: [{ port: 0 }] };
    const healthChecks = [{ protocol: 'HTTP', path: '/', intervalSeconds: 1 }];
    writeFileSync(join(folder, 'web.json'), JSON.stringify({ ...app, healthChecks }));
    await devcluster('deploy', 'web.json');
    await engine.stop();
    const begun = performance.now();
    const since = () => (performance.now() - begun) / 1000;
    await engine.start();
    const docker = new Docker({ socketPath: engine.socketPath });
    await until(
      () => docker.listContainers(),
      (running) => running.length > nodes,
    );
    note('engine restarted, containers run', since());
    const apps = async () => JSON.parse(await devcluster('apps', '--json'));
    const isWhole = ([web]) => web?.tasksHealthy === tasks && web.tasks.length === tasks;
    await until(apps, isWhole);
    note('engine restarted, tasks healthy', since());
  } finally {
    await devcluster('down', '--delete-data').catch(() => {});
    await engine.close();
    rmSync(folder, { recursive: true, force: true });
  }
}
