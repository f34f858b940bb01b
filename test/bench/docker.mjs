// npm run bench docker [-- RUNS [--ports]]: the Docker runtime against what the engine needs for the same containers, and
// against docker-compose; the port forwarder against the engine's own proxies, and against a tunnel. With --ports, only
// the ports are measured. Nothing here passes or fails; figures are for people to compare. Needs root, to look at the
// containers' processes.
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import Docker from 'dockerode';
import { measureRestart } from './engine-restart.mjs';
import { devcluster, formatFigure, median, pss, run } from './measure.mjs';
import { compareDoors } from './port-forwarder.mjs';
import { withTunnel } from './tunnel.mjs';

const runs = Number(process.argv[2] ?? 5);
const measuresOnlyPorts = process.argv.includes('--ports');
const state = mkdtempSync(join(tmpdir(), 'bench-docker-'));
const name = `bench-${process.pid}`;
const of = (runtime) => ({
  XDG_STATE_HOME: state,
  DEVCLUSTER_NAME: name,
  DEVCLUSTER_RUNTIME: runtime,
  DEVCLUSTER_ENGINE: 'embedded',
});
const docker = new Docker();
const figures = {};
const note = (what, value, unit = 's') => {
  figures[what] = [...(figures[what] ?? []), value];
  console.error(`${what}: ${value.toFixed(2)} ${unit}`);
};

try {
  // The image is made once; that is a figure of its own.
  if (!measuresOnlyPorts) await imageSize();
  await doors();
  if (!measuresOnlyPorts) {
    for (let i = 0; i < runs; i++) await round();
    await measureRestart(note);
  }
  table();
} finally {
  for (const runtime of ['docker', 'process']) await devcluster(of(runtime), 'down', '--delete-data').catch(() => {});
  rmSync(state, { recursive: true, force: true });
}

async function imageSize() {
  const before = new Set((await docker.listImages()).map(({ Id }) => Id));
  const first = (await devcluster(of('docker'), 'up', '--no-samples')).seconds;
  const again = (await devcluster(of('docker'), 'restart')).seconds;
  const [made] = (await docker.listImages({ filters: { label: ['devcluster.image=embedded'] } })).sort(
    (a, b) => b.Created - a.Created,
  );
  console.error(`image: ${(made.Size / 1e6).toFixed(1)} MB${before.has(made.Id) ? ', was here' : ', made by this up'}`);
  console.error(`first up: ${first.toFixed(2)} s; restart: ${again.toFixed(2)} s`);
  figures.megabytes = [made.Size / 1e6];
  await devcluster(of('docker'), 'down');
}

async function round() {
  note('up, process', (await devcluster(of('process'), 'up', '--no-samples')).seconds);
  await devcluster(of('process'), 'down');
  note('up, docker', (await devcluster(of('docker'), 'up', '--no-samples')).seconds);
  note('status', (await devcluster(of('docker'), 'status')).seconds);
  note('memory', await memory(), 'MiB');
  const specs = await ownContainers();
  note('down, docker', (await devcluster(of('docker'), 'down')).seconds);
  await bareStart(specs);
  await bareRemoval();
  await compose();
}

/** Of everything that runs in the cluster's containers; memory that processes share is divided among them. */
async function memory() {
  const found = await docker.listContainers({ filters: { label: [`devcluster.cluster=${name}`] } });
  const tops = await Promise.all(found.map(({ Id }) => docker.getContainer(Id).top({ ps_args: '-eo pid' })));
  return tops.flatMap(({ Processes }) => Processes).reduce((sum, [pid]) => sum + pss(Number(pid)), 0);
}

/** A task's port by way of the forwarder, directly, by the engine's proxy for published ports, and by a tunnel. */
async function doors() {
  const file = join(state, 'source.json');
  const script = `const bytes = Buffer.alloc(1 << 20);
    require('net').createServer((socket) => {
      const more = () => { while (socket.write(bytes)); };
      socket.on('error', () => {}).on('drain', more).once('data', more).write('hello');
    }).listen(process.env.PORT0)`;
  const args = ['/usr/local/bin/node', '-e', script];
  writeFileSync(file, JSON.stringify({ id: '/source', args, cpus: 1, mem: 64, portDefinitions: [{ port: 0 }] }));
  await devcluster(of('docker'), 'up', '--no-samples');
  await devcluster(of('docker'), 'deploy', file);
  const marathon = (await devcluster(of('docker'), 'open', 'marathon')).stdout.trim();
  const { app } = await (await fetch(`${marathon}/v2/apps/source`)).json();
  const [{ host: address, ports }] = app.tasks;
  const { Config } = await docker.getContainer(`devcluster-${name}-port-forwarder`).inspect();
  await withTunnel({ name: `${name}-job`, image: Config.Image, appFile: file }, async (measureTunnel) => {
    for (let i = 0; i < runs; i++) {
      const measured = { ...(await compareDoors({ address, port: ports[0] })), ...(await measureTunnel()) };
      for (const [what, value] of Object.entries(measured)) note(what, value, what.startsWith('first') ? 'ms' : 'MB/s');
    }
  });
  await devcluster(of('docker'), 'down');
}

/** How the cluster's containers would be made again, but for what runs in them. */
async function ownContainers() {
  const found = await docker.listContainers({ filters: { label: [`devcluster.cluster=${name}`] } });
  return Promise.all(
    found.map(async ({ Id }) => {
      const { Config, HostConfig, NetworkSettings, Name } = await docker.getContainer(Id).inspect();
      const [[network, { IPAMConfig }]] = Object.entries(NetworkSettings.Networks);
      return {
        name: `${Name.slice(1)}-bare`,
        Image: Config.Image,
        Hostname: Config.Hostname,
        ExposedPorts: Config.ExposedPorts,
        Entrypoint: ['sleep', 'infinity'],
        HostConfig: { ...HostConfig, NetworkMode: network },
        ...(network === 'host' ? {} : { NetworkingConfig: { EndpointsConfig: { [network]: { IPAMConfig } } } }),
        network,
        address: IPAMConfig?.IPv4Address,
      };
    }),
  );
}

async function bareStart(specs) {
  const own = specs.find(({ address }) => address);
  const subnet = `${own.address.split('.').slice(0, 3).join('.')}.0/24`;
  const network = await docker.createNetwork({ Name: own.network, IPAM: { Config: [{ Subnet: subnet }] } });
  const containers = [];
  try {
    const begun = performance.now();
    await Promise.all(
      specs.map(async ({ network: _, address: __, ...options }) => {
        const container = await docker.createContainer(options);
        containers.push(container);
        await container.start();
      }),
    );
    note('bare create and start', (performance.now() - begun) / 1000);
  } finally {
    const mounts = specs.flatMap(({ HostConfig }) => HostConfig.Mounts ?? []);
    const volumes = new Set(mounts.filter(({ Type }) => Type === 'volume').map(({ Source }) => Source));
    await Promise.all(containers.map((container) => container.remove({ force: true, v: true })));
    await Promise.all(
      [network, ...[...volumes].map((volume) => docker.getVolume(volume))].map((each) => each.remove()),
    );
  }
}

/** A script removes an equal cluster. */
async function bareRemoval() {
  await devcluster(of('docker'), 'up', '--no-samples');
  const script = fileURLToPath(new URL('bare-removal.mjs', import.meta.url));
  note('bare removal', (await run(process.execPath, [script, name])).seconds);
  await devcluster(of('docker'), 'down');
}

async function compose() {
  const program = ['/usr/bin/docker-compose', 'docker-compose'].find((path) => {
    try {
      execFileSync(path, ['version'], { stdio: 'ignore' });
      return true;
    } catch {
      return false;
    }
  });
  if (!program) return;
  const file = join(state, 'docker-compose.yml');
  await devcluster({ ...of('docker'), DEVCLUSTER_ALLOWED: 'all' }, 'generate', 'compose', '-o', file, '--yes');
  note('docker-compose up -d', (await run(program, ['-f', file, '-p', name, 'up', '-d'])).seconds);
  note('docker-compose down', (await run(program, ['-f', file, '-p', name, 'down', '-v'])).seconds);
}

function table() {
  const of = (what) => (figures[what] ? median(figures[what]) : Number.NaN);
  const runsOf = (what) => figures[what] ?? Number.NaN;
  const rows = [
    ['up --no-samples, process', runsOf('up, process'), ''],
    ['bare parallel create and start of the same containers', runsOf('bare create and start'), ''],
    ['up --no-samples, docker', runsOf('up, docker'), ''],
    ['  / (process + bare)', of('up, docker') / (of('up, process') + of('bare create and start')), 'at most 1.3'],
    ['status', runsOf('status'), 'under 0.5'],
    ['memory of all containers, MiB', runsOf('memory'), 'at most 180'],
    ['first byte of a task, ms: directly', runsOf('first byte, directly'), ''],
    ['  by the port forwarder', runsOf('first byte, port forwarder'), 'at most 5 more'],
    ["  by the engine's proxy", runsOf('first byte, docker-proxy'), ''],
    ["  by a tunnel through Docker's API", runsOf('first byte, tunnel'), ''],
    ['throughput, MB/s: directly', runsOf('throughput, directly'), ''],
    ['  by the port forwarder', runsOf('throughput, port forwarder'), "not less than the engine's proxy"],
    ["  by the engine's proxy", runsOf('throughput, docker-proxy'), ''],
    ["  by a tunnel through Docker's API", runsOf('throughput, tunnel'), ''],
    ['  tunnel / forwarder', of('throughput, tunnel') / of('throughput, port forwarder'), 'at least 0.33'],
    ['a script that removes an equal cluster', runsOf('bare removal'), ''],
    ['down, docker', runsOf('down, docker'), ''],
    ['  / the script', of('down, docker') / of('bare removal'), 'at most 1.1'],
    ['engine restarted: until the containers run', runsOf('engine restarted, containers run'), ''],
    ['  until four tasks are healthy', runsOf('engine restarted, tasks healthy'), ''],
    ['  / containers', of('engine restarted, tasks healthy') / of('engine restarted, containers run'), 'at most 1.3'],
    ['docker-compose up -d', runsOf('docker-compose up -d'), 'not faster than up'],
    ['docker-compose down', runsOf('docker-compose down'), 'not faster than down'],
    ['image, MB', runsOf('megabytes'), 'at most 140'],
  ].filter(([, value]) => !measuresOnlyPorts || !Number.isNaN(value));
  const width = Math.max(...rows.map(([what]) => what.length));
  for (const [what, value, aim] of rows)
    console.log(`${what.padEnd(width)}  ${formatFigure(value, '').padEnd(32)}  ${aim}`);
}
