// Three network namespaces as Docker sets them up for an isolated cluster: its machine with a bridge, the router, and a task.
import { type ChildProcess, execFile, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { promisify } from 'node:util';
import { buildSync } from 'esbuild';
import { expect, onTestFinished } from 'vitest';
import {
  hostGatewayName,
  locateDnsProxy,
  type RouterProgramSpec,
  type RouterStatus,
  routerFiles,
} from '#protocols/devcluster/router';
import { valueOr } from '#support/errors';
import { connectScript, nameserver, readOutcomes, startMockProduction } from '#test/support/mock-production';

const addresses = { subnet: '10.9.0.0/24', uplink: '10.9.0.1', address: '10.9.0.3', gateway: '10.9.0.4' };
export const routerAddress = addresses.address;

/** Stands in for Mesos-DNS, since a resolver only asks port 53. */
const dnsRelayScript = `const [host, port] = process.argv.slice(1), server = dgram.createSocket('udp4');
  server.on('message', (query, from) =>
    dgram.createSocket('udp4').on('message', (reply) => server.send(reply, from.port, from.address)).send(query, +port, host));
  net.createServer((socket) => socket.pipe(net.connect(+port, host)).pipe(socket))
    .listen(53, () => server.bind(53, () => console.log('ready')));`;

const echoServerScript = `const [protocol, address] = process.argv.slice(1), socket = dgram.createSocket('udp4');
  socket.on('message', (data, from) => socket.send(data, from.port, from.address));
  if (protocol === 'udp') socket.bind(7000, address, () => console.log('ready'));
  else net.createServer((each) => each.on('error', () => {}).pipe(each)).listen(7000, address, () => console.log('ready'));`;

const echoClientScript = `const [protocol, address] = process.argv.slice(1);
  const socket = protocol === 'tcp' ? new net.Socket() : dgram.createSocket('udp4');
  for (const event of ['data', 'message']) socket.on(event, () => console.log('reached'));
  socket.on('error', ({ code }) => console.log(code));
  socket.connect(7000, address, () => process.stdin.on('data', (data) => (socket.write ?? socket.send).call(socket, data)));`;

export interface RoutedNetwork {
  status: RouterStatus;
  /** Runs a program in the task's namespace, or in the machine's. @returns its output */
  run(place: 'task' | 'machine', ...command: string[]): Promise<string>;
  /** Tries connections from the task. */
  connect(...ways: string[]): Promise<Record<string, string | undefined>>;
  /** Resolves once the router has confirmed this list, both in its file and in its status. */
  changeList(allowed: readonly string[]): Promise<void>;
  /** Kills the router's program, and starts it again with its first settings. */
  restartRouter(): Promise<void>;
  /** Connects the task to an echo server on the machine. @returns a function that sends a message, and gives the outcome */
  holdConnection(protocol: 'tcp' | 'udp', address: string): Promise<() => Promise<string>>;
  /** Returns what the router has logged so far. */
  readLog(): string;
}

export function canRouteNetworks(): boolean {
  const script = 'ip link add test type bridge && ip link add one type veth && mount -t sysfs sysfs /sys && perl -e 0';
  return spawnSync('unshare', ['--net', '--mount', 'sh', '-c', script]).status === 0;
}

interface NetworkOptions {
  /** The default route that Docker gives to containers. */
  defaultRoute?: string;
  /** The address of Docker's `host-gateway`. */
  hostGateway?: string;
}

/** Everything is removed when the test has finished. */
export async function startRoutedNetwork(
  allowed: readonly string[],
  { defaultRoute = addresses.gateway, hostGateway = '172.17.0.1' }: NetworkOptions = {},
): Promise<RoutedNetwork> {
  const folder = mkdtempSync(join(tmpdir(), 'devcluster-router-'));
  const children: ChildProcess[] = [];
  onTestFinished(() => {
    for (const child of children) child.kill();
    rmSync(folder, { recursive: true });
  });
  const createNamespace = async () => {
    const setUp = 'ip link set lo up && mount -t sysfs sysfs /sys && echo ready && exec cat';
    const holder = spawn('unshare', ['--net', '--mount', 'sh', '-c', setUp]);
    children.push(holder);
    await once(holder.stdout, 'data');
    return { pid: holder.pid, prefix: ['--target', String(holder.pid), '--net', '--mount'] };
  };
  const [machine, router, task] = [await createNamespace(), await createNamespace(), await createNamespace()];
  const run = async ({ prefix }: typeof machine, command: readonly string[]) =>
    (await promisify(execFile)('nsenter', [...prefix, ...command])).stdout;
  const runScript = (namespace: typeof machine, script: string) => run(namespace, ['sh', '-e', '-c', script]);
  /** @returns a function that writes a line to the script, and reads its next one */
  const startScript = ({ prefix }: typeof machine, script: string, ...args: string[]) => {
    const child = spawn('nsenter', [...prefix, process.execPath, '-e', script, ...args]);
    children.push(child);
    const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
    return async (): Promise<string> => {
      child.stdin.write('\n');
      return (await lines.next()).value;
    };
  };
  const replaceFile = (file: string, text: string) =>
    `echo '${text}' >'${folder}/${file}'; mount --bind '${folder}/${file}' /etc/${file}`;

  await runScript(machine, `ip link add br0 up type bridge; ip address add ${addresses.uplink}/24 dev br0`);
  for (const [i, container] of [router, task].entries()) {
    await runScript(machine, `ip link add veth${i} up master br0 type veth peer name eth0 netns ${container.pid}`);
    const address = container === router ? addresses.address : '10.9.0.130';
    await runScript(
      container,
      `ip address add ${address}/24 dev eth0; ip link set eth0 up; ip route add default via ${defaultRoute}`,
    );
  }
  await runScript(task, replaceFile('resolv.conf', 'nameserver 127.0.0.1'));
  await startScript(task, dnsRelayScript, addresses.address, String(locateDnsProxy(0)))();
  await runScript(router, replaceFile('hosts', `${hostGateway}\t${hostGatewayName}`));
  await runScript(router, 'cd /proc/sys/net/ipv4; echo 0 >ip_forward; echo 0 >icmp_ratelimit');
  onTestFinished(await startMockProduction(['nsenter', ...machine.prefix]));

  const nameservers = [{ host: nameserver, port: 53 }];
  const spec: RouterProgramSpec = {
    cluster: 'test',
    allowed,
    ...addresses,
    nameservers,
    nodes: [],
    masters: [],
    journalFile: join(folder, 'journal'),
    settingsFolder: folder,
  };
  const command = [...router.prefix, process.execPath, bundleRouter(folder), '--variable', 'SPEC'];
  let log = '';
  const startProgram = async () => {
    const child = spawn('nsenter', command, {
      env: { ...process.env, LC_ALL: 'C', SPEC: JSON.stringify(spec) },
      detached: true,
    });
    const kill = () => valueOr(() => process.kill(-child.pid!, 'SIGKILL'), false);
    onTestFinished(() => void kill());
    child.stdout.on('data', (chunk) => {
      log += chunk;
    });
    const stderr = createInterface({ input: child.stderr });
    const [statusLine] = await once(stderr, 'line');
    return { child, kill, stderr, status: JSON.parse(statusLine) };
  };
  let program = await startProgram();
  return {
    status: program.status,
    async changeList(next) {
      writeFileSync(join(folder, routerFiles.requested), JSON.stringify({ ...spec, allowed: next }));
      const [statusLine] = await once(program.stderr, 'line');
      const settings = JSON.parse(readFileSync(join(folder, routerFiles.inForce), 'utf8'));
      expect([settings.allowed, JSON.parse(statusLine)]).toEqual([next, { settings }]);
    },
    async restartRouter() {
      program.kill();
      await once(program.child, 'close');
      await runScript(
        router,
        `ip address del ${addresses.gateway}/32 dev eth0; ip route replace default via ${defaultRoute}`,
      );
      program = await startProgram();
    },
    async holdConnection(protocol, address) {
      await startScript(machine, echoServerScript, protocol, address)();
      return startScript(task, echoClientScript, protocol, address);
    },
    run: (place, ...words) => run(place === 'task' ? task : machine, words),
    connect: async (...ways) => readOutcomes(ways, await run(task, [process.execPath, '-e', connectScript, ...ways])),
    readLog: () => log,
  };
}

function bundleRouter(folder: string): string {
  const outfile = join(folder, 'router.cjs');
  const entryPoints = [join(import.meta.dirname, '../../../src/router/main.ts')];
  buildSync({ entryPoints, outfile, bundle: true, platform: 'node', logLevel: 'error' });
  return outfile;
}
