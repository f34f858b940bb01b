import { lookup } from 'node:dns/promises';
import { once } from 'node:events';
import { connect } from 'node:net';
import { pageEndpoints } from '#protocols/devcluster/components';
import { hasUnusedDefaultPort } from '#protocols/marathon/app-url';
import { normalizeId } from '#protocols/marathon/definition/path-id';
import type { PodStatus } from '#protocols/marathon/pods';
import { listTasks } from '#protocols/marathon/workload';
import { createTimeoutSignal } from '#support/async/timeout-signal';
import { adaptCommands } from '#support/command-lines';
import { DevclusterError, messageOf } from '#support/errors';
import { staysOpen } from '#support/net/stays-open';
import { loadExeca } from '#support/processes/load-execa';
import { spawnDetached } from '#support/processes/spawn-detached';
import { isInDevContainer } from '#support/processes/variables';
import { isWsl } from '#support/processes/wsl';
import { buildAuthHeaders } from '../../clients/http.ts';
import { findBalancerUrls } from '../../cluster/access/app-urls.ts';
import { findConsoleTokenUrl } from '../../cluster/access/console-token.ts';
import { findLocalhostAddress } from '../../cluster/access/localhost-address.ts';
import { inspectCluster } from '../../cluster/status.ts';
import { targetEndpoint } from '../../features/targets/destination.ts';
import type { NamedTarget } from '../../features/targets/targets.ts';
import { readApp } from '../../features/tasks/find-workload.ts';
import { workloadKinds } from '../../features/tasks/resolve-id.ts';
import { startStandaloneConsole } from '../../runtime/process/standalone-console.ts';
import { componentsIn } from '../../topology/services.ts';
import { taskHost } from '../../topology/task-address.ts';
import { type CliCluster, openCluster } from '../cluster/open-cluster.ts';
import type { Context } from '../commands.ts';

/** `open [APP|marathon|mesos]`: prints the address and opens it in the browser. */
export async function run(context: Context<'open'>): Promise<void> {
  const target = await context.findTarget();
  if (target) return serveTarget(context, target);
  const cluster = await openCluster(context);
  const availablePages = pageEndpoints.filter((name) => cluster.plan.endpoints[name]?.length > 0);
  // The console is the last page in the list, so it is the default if the cluster has one.
  const page = context.arguments.page ?? availablePages.at(-1);
  if (page === undefined)
    throw new DevclusterError('notFound', 'NO_PAGES', `The cluster '${cluster.plan.name}' has no web pages`, {
      hint: `It has ${componentsIn(cluster.plan).join(', ')} only.`,
    });
  const inBrowser = shouldOpenBrowser(context);
  const address = await findPageAddress(cluster, page, inBrowser);
  const { url, balancerUrl } = address;
  const windowsUrl = page === 'console' && !context.output.json && (await findWindowsUrl(cluster, url));
  if (windowsUrl) {
    context.output.result(address, windowsUrl);
    // Without Windows' programs, the browser is one in Linux, which needs no token.
    if (inBrowser && !(await openInWindows(windowsUrl))) await openInBrowser(url);
    return;
  }
  const printedUrl = balancerUrl && (await isResolvable(balancerUrl, inBrowser)) ? balancerUrl : url;
  const stableUrl = balancerUrl ?? address.named;
  if (stableUrl && printedUrl !== balancerUrl && printedUrl !== address.named)
    context.progress.warn(
      `this is the address of one task, and ends with it, because this machine doesn't resolve names below .localhost. curl and most browsers can use the app's stable URL: ${stableUrl}`,
    );
  if (isHiddenFromEditor(printedUrl, context.env))
    context.progress.note(
      adaptCommands`Your editor only forwards 127.0.0.1 from a dev container to your browser. To move the cluster there, run \`devcluster down --keep-data\`, and then \`devcluster up\` with DEVCLUSTER_ADDRESSES=port-blocks.`,
    );
  await printAndOpen(context, address, printedUrl);
}

/** VS Code sets these variables in dev containers and codespaces, and forwards no other loopback address than 127.0.0.1. */
export function isHiddenFromEditor(url: string, env: Context<'open'>['env']): boolean {
  return isInDevContainer(env) && /^https?:\/\/127\.(?!0\.0\.1[:/])/.test(url);
}

/** A browser is only opened for a user at a terminal, since scripts just need the address. */
const shouldOpenBrowser = ({ output }: Context<'open'>) => process.stdout.isTTY && !output.json;

interface Address {
  url: string;
  /** An app's address for browsers, which stays the same when its instances are replaced. */
  named?: string;
  /** The address of an app's virtual host at the load balancer. */
  balancerUrl?: string | undefined;
}

async function printAndOpen(context: Context<'open'>, address: Address, url = address.url): Promise<void> {
  context.output.result(address, url);
  if (!shouldOpenBrowser(context)) return;
  const reachesWindows = isWsl() && URL.canParse(url) && /^127\.0\.0\.1$|\.localhost$/.test(new URL(url).hostname);
  if (!reachesWindows || !(await openInWindows(url))) await openInBrowser(url);
}

/** Under WSL, finds the console's address for Windows' browser, unless that reaches the usual one. */
async function findWindowsUrl(cluster: CliCluster, url: string): Promise<string | undefined> {
  if (!isWsl() || new URL(url).hostname === '127.0.0.1') return undefined;
  return findConsoleTokenUrl(cluster, cluster.context.records.paths.cluster(cluster.plan.name).folder);
}

async function findPageAddress(cluster: CliCluster, page: string, inBrowser: boolean): Promise<Address> {
  const endpoint = pageEndpoints.find((name) => name === page);
  if (endpoint) {
    const { endpoints } = await inspectCluster(cluster.record, cluster.runtime);
    const url = endpoints?.[endpoint];
    if (url) return { url };
  }
  const id = normalizeId(page);
  const pod = (await cluster.marathon.pods()).find((each) => each.id === id);
  const address = pod ? findPodAddress(cluster, pod) : await findAppAddress(cluster, id, inBrowser);
  if (address) return address;
  throw new DevclusterError('notFound', 'NO_ADDRESS', `${id} has no running task with a port`, {
    hint: adaptCommands('See `devcluster apps --tasks`.'),
  });
}

/** Returns the address of the pod's first running container that has a host port. */
function findPodAddress({ plan }: CliCluster, pod: PodStatus): Address | undefined {
  const task = listTasks(pod).find(({ state, host, ports }) => state === 'TASK_RUNNING' && host && ports[0]);
  return task && { url: `http://${taskHost(plan, task.host)}:${task.ports[0]}` };
}

/** @throws DevclusterError notFound */
async function findAppAddress(cluster: CliCluster, id: string, inBrowser: boolean): Promise<Address | undefined> {
  const app = await readApp(cluster.marathon, id, workloadKinds);
  const runningTasks = (app.tasks ?? []).filter(({ state }) => state === 'TASK_RUNNING');
  if (runningTasks.length === 0) return undefined;
  const balancerUrl = (await findBalancerUrls(cluster, [app])).get(id);
  const task = runningTasks.find(({ host, ports }) => host && ports[0]);
  // The load balancer also reaches a task in a named network that has no host port.
  if (!task) return balancerUrl === undefined ? undefined : { url: balancerUrl, balancerUrl };
  const [host, port] = [taskHost(cluster.plan, task.host), task.ports[0]!];
  // A program may read its port from the environment although its definition doesn't show that.
  if (hasUnusedDefaultPort(app) && !(await isListening(host, port))) return undefined;
  const taskUrl = `http://${host}:${port}`;
  const appProxy = await findLocalhostAddress(cluster, 'console');
  if (!appProxy) return { url: taskUrl, balancerUrl };
  const proxyUrl = `http://${[...id.split('/').slice(1).reverse(), appProxy].join('.')}/`;
  return { url: (await isResolvable(proxyUrl, inBrowser)) ? proxyUrl : taskUrl, named: proxyUrl, balancerUrl };
}

/** In Docker, a task's port accepts every connection, and closes it within this time if the task doesn't listen. */
const refusalDelayMs = 500;

async function isListening(host: string, port: number): Promise<boolean> {
  const socket = connect(port, host).on('error', () => {});
  try {
    await once(socket, 'connect', { signal: createTimeoutSignal(5_000) });
    return await staysOpen(socket, refusalDelayMs);
  } catch {
    return false;
  } finally {
    socket.destroy();
  }
}

/**
 * Whether the host of a URL below .localhost resolves. Most browsers know all such names. Safari asks the system, like
 * other programs, and not every system knows them; macOS does since version 26.
 */
async function isResolvable(url: string, inBrowser: boolean): Promise<boolean> {
  if (inBrowser && process.platform !== 'darwin') return true;
  const host = URL.canParse(url) && new URL(url).hostname;
  const resolved = host ? await lookup(host).catch(() => undefined) : undefined;
  return resolved?.address === '127.0.0.1';
}

/** Makes a target's Marathon and Mesos available on this machine, for as long as this command runs. */
async function serveTarget(context: Context<'open'>, target: NamedTarget): Promise<void> {
  if (context.arguments.page !== undefined)
    throw new DevclusterError('usage', 'USAGE', 'For a target, only the console can be opened', {
      hint: 'Leave out the page.',
    });
  const { urls, credentials, ca, proxy } = await targetEndpoint(context, target);
  const { Authorization } = buildAuthHeaders(credentials);
  const { url, ended } = await startStandaloneConsole(target.name, (url) => ({
    cluster: {
      name: target.name,
      target: target.url,
      nodes: [],
      consoles: [url],
      faults: 'Only the nodes of your own clusters can be killed, paused or cut off.',
    },
    marathon: urls,
    mesos: [],
    ...(Authorization === undefined ? {} : { authorization: Authorization }),
    ...(ca === undefined ? {} : { ca }),
    proxy,
  }));
  context.progress.note(`showing ${target.url} until Ctrl-C`);
  // The address is still useful if there is no browser here.
  await printAndOpen(context, { url }).catch((error: unknown) => context.progress.warn(messageOf(error)));
  throw new DevclusterError('unexpected', 'CONSOLE_FAILED', `The console has stopped: ${await ended}`);
}

/**
 * Opens an address in Windows' browser. PowerShell reads it from stdin, since all users can read a program's arguments.
 * @returns whether it has succeeded
 */
async function openInWindows(url: string): Promise<boolean> {
  const execa = await loadExeca();
  // An app's labels may shape the address. `href` has only ASCII, so this is the only quote that could end the string.
  const quoted = `'${new URL(url).href.replaceAll("'", "''")}'`;
  const options = { input: `Start-Process ${quoted}\n`, stdout: 'ignore', stderr: 'ignore', reject: false } as const;
  const { failed } = await execa('powershell.exe', ['-NoProfile', '-NonInteractive', '-Command', '-'], options);
  return !failed;
}

/** Returns once the program has started, since it may run for as long as the browser does. */
async function openInBrowser(url: string): Promise<void> {
  const program = process.platform === 'darwin' ? 'open' : 'xdg-open';
  const child = spawnDetached(program, [url], { stdio: ['ignore', 'ignore', 'ignore'] });
  if (child.pid === undefined)
    throw new DevclusterError('missing', 'NO_BROWSER', `There is no '${program}' to open ${url} with`, {
      hint: 'Open the address yourself.',
      cause: (await once(child, 'error'))[0],
    });
  child.unref();
}
