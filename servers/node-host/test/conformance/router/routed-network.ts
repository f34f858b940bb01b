// Three network namespaces as Docker sets them up for an isolated cluster: its machine with a bridge, the router, and a task.
import { type ChildProcess, execFile, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { promisify } from 'node:util';
import { buildSync } from 'esbuild';
import { onTestFinished } from 'vitest';
import { hostGatewayName, type RouterProgramSpec, type RouterStatus } from '#protocols/devcluster/router';
import { connectScript, nameserver, readOutcomes, startMockProduction } from '#test/support/mock-production';

const addresses = { subnet: '10.9.0.0/24', uplink: '10.9.0.1', address: '10.9.0.3', gateway: '10.9.0.4' };
export const routerAddress = addresses.address;

export interface RoutedNetwork {
  status: RouterStatus;
  /** Runs a program in the task's namespace, or in the machine's. @returns its output */
  run(place: 'task' | 'machine', ...command: string[]): Promise<string>;
  /** Tries connections from the task. */
  connect(...ways: string[]): Promise<Record<string, string | undefined>>;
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
  await runScript(task, replaceFile('resolv.conf', `nameserver ${nameserver}`));
  await runScript(router, replaceFile('hosts', `${hostGateway}\t${hostGatewayName}`));
  await runScript(router, 'cd /proc/sys/net/ipv4; echo 1 >ip_forward; echo 0 >icmp_ratelimit');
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
  };
  const command = [...router.prefix, process.execPath, bundleRouter(folder), '--variable', 'SPEC'];
  const program = spawn('nsenter', command, { env: { ...process.env, LC_ALL: 'C', SPEC: JSON.stringify(spec) } });
  children.push(program);
  let log = '';
  program.stdout.on('data', (chunk) => {
    log += chunk;
  });
  const [statusLine] = await once(createInterface({ input: program.stderr }), 'line');
  return {
    status: JSON.parse(statusLine),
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
