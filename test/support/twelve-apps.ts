// A project of twelve apps with one group file, of which /shop/web needs two. It is tried in both runtimes.
import { appendFileSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished } from 'vitest';
import type { Shell } from '../integration/shell.ts';
import { listRunningTasks } from '../integration/volume-apps.ts';
import { commitAndAddWorktrees } from './worktrees.ts';

/** Returns the fields by which an app runs the file `serve` of a folder, and listens on $PORT0. */
type DefineApp = (name: string) => object;

/** A check without a port is what Marathon completes differently for an app alone and in its group. */
const healthChecks = [{ protocol: 'MESOS_TCP', intervalSeconds: 1, timeoutSeconds: 1, delaySeconds: 0 }];
const server = `use IO::Socket::INET; $SIG{TERM} = sub { exit 0 };
$s = IO::Socket::INET->new(Listen => 5, LocalPort => $ENV{PORT0}, ReuseAddr => 1) or die $!; close $c while $c = $s->accept;\n`;

export const neededIds = ['/infra/db', '/shop/api', '/shop/web'];

export function writeTwelveApps(folder: string, defineApp: DefineApp, settings: object = {}): void {
  const write = (path: string, value: unknown) => writeFileSync(join(folder, path), JSON.stringify(value));
  const app = (id: string, fields: object = {}) => {
    const name = id.split('/').at(-1)!;
    mkdirSync(join(folder, name), { recursive: true });
    writeFileSync(join(folder, name, 'serve'), `# ${name}\n${server}`);
    return { id, cpus: 0.01, mem: 32, healthChecks, ...defineApp(name), ...fields };
  };
  const members = [
    app('web', { env: { API_URL: 'http://api.shop.marathon.mesos/v1' } }),
    app('api', { dependencies: ['/infra/db'] }),
    ...['cart', 'search', 'mail', 'admin'].map((name) => app(name)),
  ];
  write('shop.json', { id: '/shop', enforceRole: true, apps: members });
  write(
    'infra.json',
    ['db', 'cache', 'queue', 'report', 'billing', 'audit'].map((name) => app(`/infra/${name}`)),
  );
  write('devcluster.yml', { nodes: 1, samples: false, apps: ['infra.json', 'shop.json'], ...settings });
  commitAndAddWorktrees(folder);
}

/** Runs a command or other work, and lists the apps whose tasks it has started, and those whose tasks it has ended. */
export async function observeTasks(shell: Shell, work: () => Promise<unknown>) {
  const before = await listRunningTasks(shell);
  await work();
  const after = await listRunningTasks(shell);
  const listOwners = (tasks: typeof before, others: typeof before) =>
    Object.keys(tasks)
      .filter((id) => tasks[id]!.some((task) => !others[id]?.includes(task)))
      .sort();
  return { started: listOwners(after, before), ended: listOwners(before, after) };
}

/** Saves the code of /shop/web under `deploy --watch /shop/web`. */
export async function saveUnderWatch(shell: Shell, folder: string): Promise<void> {
  const { child, ended } = shell.spawn('deploy', '--watch', '/shop/web');
  onTestFinished(() => void child.kill('SIGINT'));
  let stderr = '';
  child.stderr!.on('data', (chunk) => (stderr += chunk));
  const countDeployments = () => stderr.split('deploy /shop/web in').length - 1;
  await expect.poll(countDeployments).toBe(1);
  appendFileSync(join(folder, 'web/serve'), '# saved\n');
  await expect.poll(countDeployments).toBe(2);
  child.kill('SIGINT');
  await ended;
}
