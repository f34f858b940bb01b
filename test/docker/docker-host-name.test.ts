/** @module-tag release */
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFile, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { skipped } from '../support/skipped.ts';
import { createDockerWorkspace } from './cluster.ts';
import { startNewerApi } from './newer-api.ts';
import { type OwnEngine, startOwnEngine, whyNoOwnEngine } from './own-engine.ts';

const missing = whyNoOwnEngine();
const [ignorantServer, desktopServer] = ['192.0.2.6', '192.0.2.7'];

/** One nameserver knows no name, and the other resolves each name to 192.0.2.254. */
const nameservers = `
  const serve = (host, knows) => new Promise((listening) => {
    const dns = require('dgram').createSocket('udp4').on('message', (query, { port, address }) => {
      const end = query.indexOf(0, 12) + 5;
      const isA = knows && query.readUInt16BE(end - 4) === 1;
      const header = Buffer.from([query[0], query[1], 0x81, knows ? 0x80 : 0x83, 0, 1, 0, Number(isA), 0, 0, 0, 0]);
      const answer = Buffer.from(isA ? [0xc0, 12, 0, 1, 0, 1, 0, 0, 0, 0, 0, 4, 192, 0, 2, 254] : []);
      dns.send(Buffer.concat([header, query.subarray(12, end), answer]), port, address);
    }).bind(53, host, listening);
  });
  Promise.all([serve('${ignorantServer}', false), serve('${desktopServer}', true)]).then(() => console.log('ready'));`;

/** Gives the engine nameservers that this machine doesn't use, as Docker Desktop's virtual machine has. */
async function imitateResolvers(
  { prefix: [nsenter, ...network], socketPath }: OwnEngine,
  dns: string[],
): Promise<void> {
  for (const address of [ignorantServer, desktopServer])
    execFileSync(nsenter!, [...network, 'ip', 'address', 'add', `${address}/32`, 'dev', 'lo']);
  const servers = spawn(nsenter!, [...network, process.execPath, '-e', nameservers]);
  onTestFinished(() => void servers.kill());
  await once(servers.stdout, 'data');
  const file = join(dirname(socketPath), 'daemon.json');
  await writeFile(file, JSON.stringify({ ...JSON.parse(await readFile(file, 'utf8')), dns }));
}

it.skipIf(skipped(missing === undefined, 'host.docker.internal', missing ?? ''))(
  "a node resolves host.docker.internal by the engine's nameserver that knows it",
  async () => {
    const engine = await startOwnEngine();
    onTestFinished(() => engine.close());
    await imitateResolvers(engine, [ignorantServer, desktopServer]);
    await engine.start();
    const workspace = await createDockerWorkspace({ DOCKER_HOST: `unix://${engine.socketPath}` }, engine.prefix);
    onTestFinished(() => workspace.close());
    await workspace.spawn('up', '--nodes', '1', '--no-samples', '--json').json();
    const script = "dns.lookup('host.docker.internal.', (error, address) => console.log(error?.code ?? address))";
    expect((await workspace.spawn('exec', 'node-1', '--', 'node', '-e', script)).stdout).toBe('192.0.2.254\n');
  },
);

it.skipIf(skipped(missing === undefined, "a virtual machine's nameservers", missing ?? ''))(
  'a node resolves a name that only the nameserver of an engine in a virtual machine knows',
  async () => {
    const engine = await startOwnEngine();
    onTestFinished(() => engine.close());
    await imitateResolvers(engine, [desktopServer]);
    await engine.start();
    const api = await startNewerApi(engine.socketPath, (route, message) => {
      if (route === '/info') message.Name = 'docker-desktop';
    });
    onTestFinished(() => api.close());
    const workspace = await createDockerWorkspace({ DOCKER_HOST: `unix://${api.socketPath}` }, engine.prefix);
    onTestFinished(() => workspace.close());
    await writeFile(join(workspace.folder, 'devcluster.yml'), 'network: { allowed: [api.example.com] }\n');
    await workspace.spawn('up', '--nodes', '1', '--no-samples', '--json').json();
    const script = "dns.lookup('api.example.com.', (error, address) => console.log(error?.code ?? address))";
    expect((await workspace.spawn('exec', 'node-1', '--', 'node', '-e', script)).stdout).toBe('192.0.2.254\n');
  },
);
