// npm run bench isolation [-- RUNS]: `up`, and a connection from a node, in an open and an isolated cluster, in turns.
// It needs Docker on this machine. The connection goes to Docker's `host-gateway`, which is behind the router too.
import { once } from 'node:events';
import { createServer } from 'node:net';
import { median, run } from './measure.mjs';
import { report, withCluster } from './one-cluster.mjs';

const runs = Number(process.argv[2] ?? 9);
const megabytes = 1000;
const settings = { open: 'network: { allowed: all }', isolated: '{}' };

/** Prints how many seconds it takes until the server has read everything. */
const sendScript = `
  const [host, port] = process.argv.slice(1);
  const started = performance.now();
  const socket = net.connect(port, host).on('close', () => console.log((performance.now() - started) / 1000)).resume();
  stream.Readable.from(Array(${megabytes}).fill(Buffer.alloc(1e6))).pipe(socket);`;

const inspect = ['network', 'inspect', 'bridge', '--format', '{{json (index .IPAM.Config 0)}}'];
const { Gateway, Subnet } = JSON.parse((await run('docker', inspect)).stdout);
// After its first start, Docker 20.10 names only the subnet.
const hostGateway = Gateway ?? Subnet.replace(/\.0\/\d+$/, '.1');
const sink = createServer((socket) => socket.resume()).listen(0, hostGateway);
await once(sink, 'listening');

const figures = { open: { up: [], throughput: [] }, isolated: { up: [], throughput: [] } };
for (let i = 0; i < runs; i++)
  for (const [kind, config] of Object.entries(settings)) {
    const measure = async ({ devcluster }) => {
      const send = ['node', '-e', sendScript, hostGateway, String(sink.address().port)];
      figures[kind].throughput.push(megabytes / Number((await devcluster('exec', 'node-1', '--', ...send)).stdout));
      await devcluster('down', '--delete-data');
      figures[kind].up.push((await devcluster('up', '--no-samples')).seconds);
    };
    await withCluster(config, measure, 'docker');
  }
sink.close();

for (const [what, unit] of Object.entries({ up: 's', throughput: 'MB/s' })) {
  for (const kind of Object.keys(settings)) report(`${what}, ${kind}`, figures[kind][what], unit);
  report(`${what}, isolated / open`, median(figures.isolated[what]) / median(figures.open[what]), '');
}
